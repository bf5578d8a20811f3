//! The bytes of an export as UTF-8, within bounds. It may be too large to decode at once.

use std::cell::Cell;
use std::io::{self, BufReader, Cursor, Read};

use flate2::read::MultiGzDecoder;

use crate::spelling::as_utf8;

const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// The largest entry has some 100 KB when it is indented.
const MAX_ENTRY_BYTES: u64 = 4 << 20;

/// A million connections with busy windows take 3 GB.
pub const MAX_FILE_BYTES: u64 = 8 << 30;

/// How far the parser has read.
#[derive(Debug, Default)]
pub(super) struct Position {
    line_ends: Cell<usize>,
    bytes: Cell<u64>,
    entry_began_at: Cell<u64>,
}

impl Position {
    pub(super) fn line(&self) -> usize {
        self.line_ends.get() + 1
    }

    pub(super) fn begin_entry(&self) {
        self.entry_began_at.set(self.bytes.get());
    }

    fn advance(&self, read: &[u8]) -> io::Result<()> {
        let ends = read.iter().filter(|byte| **byte == b'\n').count();
        self.line_ends.set(self.line_ends.get() + ends);
        self.bytes.set(self.bytes.get() + read.len() as u64);
        if self.bytes.get() - self.entry_began_at.get() > MAX_ENTRY_BYTES {
            let line = self.line();
            let most = MAX_ENTRY_BYTES >> 20;
            return Err(invalid(format!(
                "the entry at line {line} has more than {most} MiB, the maximum: export again"
            )));
        }
        if self.bytes.get() > MAX_FILE_BYTES { Err(too_large()) } else { Ok(()) }
    }
}

pub fn too_large() -> io::Error {
    let most = MAX_FILE_BYTES >> 30;
    invalid(format!("it has more than {most} GiB, the maximum: export with a longer --min-window"))
}

fn invalid(problem: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, problem)
}

/// Reads a text file, which may be compressed by gzip.
pub(super) struct Input<'a> {
    source: BufReader<Box<dyn Read + 'a>>,
    position: &'a Position,
}

impl<'a> Input<'a> {
    pub(super) fn new(mut source: impl Read + 'a, position: &'a Position) -> io::Result<Self> {
        // A pipe may deliver the first bytes one by one.
        let mut start = Vec::new();
        source.by_ref().take(GZIP_MAGIC.len() as u64).read_to_end(&mut start)?;
        let is_compressed = start == GZIP_MAGIC;
        let source = Cursor::new(start).chain(source);
        let source: Box<dyn Read> = if is_compressed {
            Box::new(as_utf8(MultiGzDecoder::new(source)))
        } else {
            Box::new(as_utf8(source))
        };
        Ok(Self { source: BufReader::new(source), position })
    }
}

impl Read for Input<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.source.read(buffer)?;
        self.position.advance(buffer.get(..count).unwrap_or_default())?;
        Ok(count)
    }
}
