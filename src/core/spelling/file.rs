//! Reads the files that people name, which may be huge, or pipes and devices without an end.
//!
//! Promises: no more than the bound is read, and nothing of a regular file that is larger.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use encoding_rs_io::DecodeReaderBytesBuilder;

/// The beginning of a file that shows whether it is text.
const FIRST_BYTES: u64 = 4_096;

/// The content of a file as UTF-8 without a byte order mark. A mark may announce UTF-16, as
/// PowerShell writes it. All other bytes pass unchanged, so the caller must validate them.
pub fn as_utf8(source: impl Read) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(source)
}

/// The largest size of a kind of file. `docs/values.md` lists them.
#[derive(Debug, Clone, Copy)]
pub struct FileBound {
    /// The kind with its article, such as `a settings file`.
    pub kind: &'static str,
    pub mebibytes: u64,
}

impl FileBound {
    /// Reads a text file.
    ///
    /// # Errors
    /// If it cannot be read or decoded, or is too large.
    pub fn read_text(self, path: &Path) -> io::Result<String> {
        self.text_of(self.open(path)?)
    }

    /// Reads a text to its end.
    ///
    /// # Errors
    /// If it cannot be read or decoded, or is too large.
    pub fn text_of(self, source: impl Read) -> io::Result<String> {
        let not_text =
            || io::Error::new(io::ErrorKind::InvalidData, "it is not text: save it as UTF-8");
        let mut source = as_utf8(source);
        let mut first = Vec::new();
        source.by_ref().take(FIRST_BYTES).read_to_end(&mut first)?;
        if first.contains(&0) {
            return Err(not_text());
        }
        String::from_utf8(self.bytes_of(first.as_slice().chain(source))?).map_err(|_| not_text())
    }

    /// Reads a file in any encoding.
    ///
    /// # Errors
    /// If it cannot be read, or is too large.
    pub fn read_bytes(self, path: &Path) -> io::Result<Vec<u8>> {
        self.bytes_of(self.open(path)?)
    }

    fn open(self, path: &Path) -> io::Result<File> {
        let file = File::open(path)?;
        self.check(file.metadata()?.len()).map(|()| file)
    }

    fn bytes_of(self, source: impl Read) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let count = source.take((self.mebibytes << 20) + 1).read_to_end(&mut bytes)?;
        self.check(u64::try_from(count).unwrap_or(u64::MAX)).map(|()| bytes)
    }

    fn check(self, bytes: u64) -> io::Result<()> {
        let Self { kind, mebibytes } = self;
        if bytes <= mebibytes << 20 {
            return Ok(());
        }
        let rule =
            format!("it is too large: {kind} has at most {mebibytes} MiB; is it the right file?");
        Err(io::Error::new(io::ErrorKind::FileTooLarge, rule))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_read_up_to_its_bound() {
        let bound = FileBound { kind: "a list", mebibytes: 1 };
        assert_eq!(bound.text_of(io::repeat(b'x').take(1 << 20)).unwrap().len(), 1 << 20);
        let endless = bound.text_of(io::repeat(b'x')).unwrap_err().to_string();
        assert!(endless.contains("a list has at most 1 MiB"), "{endless}");
        assert_eq!(bound.text_of(io::repeat(0)).unwrap_err().kind(), io::ErrorKind::InvalidData);
    }

    #[test]
    fn a_file_has_the_same_text_in_each_usual_encoding() {
        let bound = FileBound { kind: "a list", mebibytes: 1 };
        // One of the characters lies across the end of the first bytes.
        let text = format!("a{}", "é🙂".repeat(2_000));
        let marked = format!("\u{feff}{text}");
        let little: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big: Vec<u8> = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for bytes in [text.as_bytes(), marked.as_bytes(), &little, &big] {
            assert_eq!(bound.text_of(bytes).unwrap(), text);
        }
        for bytes in [b"\xe9=1".as_slice(), &little[2..]] {
            let error = bound.text_of(bytes).unwrap_err();
            assert_eq!(error.to_string(), "it is not text: save it as UTF-8");
        }
    }
}
