//! Small files that are replaced atomically, such as the identity, the vote and the snapshot.
//!
//! ```text
//!   magic (8) │ version u32 │ crc32 u32 │ length u64 │ body          all little-endian
//! ```
//!
//! The checksum covers everything except itself.
//!
//! Promises: after a crash, a reader finds either the old or the new content, never a mixture. When
//! [`write()`] returns, the new content survives a power loss.

use std::fs::{self, File, OpenOptions};
use std::io::{BufRead, BufReader, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::Path;

use super::disk_length;
use super::error::StorageError;
use super::files;

const VERSION: u32 = 1;
const HEADER: usize = 24;

/// The size of the length field at the end of the header, in bytes.
const LENGTH: usize = 8;

/// The number of bytes after which a file is synced while it is written. It is small because a sync
/// of the log waits until this sync ends.
const SYNC_EVERY: u64 = 1 << 20;

/// The size of the read buffer in bytes.
const BUFFER: usize = 1 << 18;

/// The small files of a data directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SmallFile {
    Identity,
    Vote,
    Purged,
    Snapshot,
    Probe,
    Founding,
    Lapse,
}

impl SmallFile {
    pub(super) const ALL: [Self; 7] = [
        Self::Identity,
        Self::Vote,
        Self::Purged,
        Self::Snapshot,
        Self::Probe,
        Self::Founding,
        Self::Lapse,
    ];

    /// The file's name in the data directory.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Identity => "identity",
            Self::Vote => "vote",
            Self::Purged => "purged",
            Self::Snapshot => "snapshot",
            Self::Probe => "probe",
            Self::Founding => "founding",
            Self::Lapse => "lapse",
        }
    }

    /// The name of the new content until it is complete.
    pub(super) fn temporary_name(self) -> String {
        format!("{}.tmp", self.name())
    }

    /// Differs for each file, so that a file copied over another is detected.
    const fn magic(self) -> [u8; 8] {
        match self {
            Self::Identity => *b"TsIdent\n",
            Self::Vote => *b"TsVote.\n",
            Self::Purged => *b"TsPurge\n",
            Self::Snapshot => *b"TsSnaps\n",
            Self::Probe => *b"TsProbe\n",
            Self::Founding => *b"TsFound\n",
            Self::Lapse => *b"TsLapse\n",
        }
    }
}

/// Replaces the file's content with the concatenated parts.
///
/// Each part is written before the next is requested, so the content may exceed the memory.
///
/// # Errors
/// Fails with the first error of a part or of the disk. The old content then remains.
pub(super) fn write(
    directory: &Path,
    file: SmallFile,
    parts: impl IntoIterator<Item = Result<impl AsRef<[u8]>, StorageError>>,
) -> Result<(), StorageError> {
    let temporary = directory.join(file.temporary_name());
    let target = directory.join(file.name());
    let written = || {
        let opened =
            files::open(&temporary, OpenOptions::new().write(true).create(true).truncate(true));
        let out = opened.map_err(StorageError::io("create", &temporary))?;
        let write =
            |bytes: &[u8]| (&out).write_all(bytes).map_err(StorageError::io("write", &temporary));
        // Reserve room for the header, which is known only after the body is written.
        write(&[0; HEADER])?;
        let mut checksum = crc32fast::Hasher::new();
        let mut length = 0;
        let mut synced = 0;
        for part in parts {
            let part = part?;
            write(part.as_ref())?;
            checksum.update(part.as_ref());
            length += disk_length(part.as_ref().len());
            if length - synced >= SYNC_EVERY {
                out.sync_data().map_err(StorageError::io("sync", &temporary))?;
                synced = length;
            }
        }
        let header = Header { length, body: checksum }.into_bytes(file);
        (&out).seek(SeekFrom::Start(0)).map_err(StorageError::io("write", &temporary))?;
        (&out).write_all(&header).map_err(StorageError::io("write", &temporary))?;
        out.sync_all().map_err(StorageError::io("sync", &temporary))?;
        fs::rename(&temporary, &target).map_err(StorageError::io("rename into place", &temporary))
    };
    written().inspect_err(|_| {
        // An incomplete file only takes up space. The next start removes it if this fails.
        fs::remove_file(&temporary).ok();
    })?;
    sync_directory(directory)
}

/// Verifies the file, and opens it at the start of its body. Also returns the body's length in
/// bytes. Returns `None` if the file does not exist.
///
/// # Errors
/// Fails when the file cannot be read, is damaged, or has an unknown version.
pub(super) fn open(
    directory: &Path,
    file: SmallFile,
) -> Result<Option<(BufReader<File>, u64)>, StorageError> {
    let path = directory.join(file.name());
    let content = match files::read(&path) {
        Ok(content) => content,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(StorageError::io("read", &path)(error)),
    };
    let mut content = BufReader::with_capacity(BUFFER, content);
    let length = verify(&path, file, &mut content)?;
    content.seek(SeekFrom::Start(disk_length(HEADER))).map_err(StorageError::io("read", &path))?;
    Ok(Some((content, length)))
}

/// Reads the file's body. Returns `None` if the file does not exist.
///
/// # Errors
/// Fails like [`open`].
pub(super) fn read(directory: &Path, file: SmallFile) -> Result<Option<Vec<u8>>, StorageError> {
    let Some((mut content, _)) = open(directory, file)? else { return Ok(None) };
    let mut body = Vec::new();
    content
        .read_to_end(&mut body)
        .map_err(StorageError::io("read", &directory.join(file.name())))?;
    Ok(Some(body))
}

/// Verifies the whole file and returns the length of its body.
fn verify(path: &Path, file: SmallFile, content: &mut impl BufRead) -> Result<u64, StorageError> {
    let corrupt = |rule| StorageError::CorruptFile { path: path.to_owned(), rule };
    let mut found = [0; HEADER];
    content.read_exact(&mut found).map_err(|error| {
        let is_short = error.kind() == ErrorKind::UnexpectedEof;
        if is_short {
            corrupt("the file is shorter than its header")
        } else {
            StorageError::io("read", path)(error)
        }
    })?;
    let (magic, rest) = found.split_at(file.magic().len());
    if *magic != file.magic() {
        return Err(corrupt("the magic number is wrong"));
    }
    if let Some(&version) = rest.first_chunk().filter(|version| **version != VERSION.to_le_bytes())
    {
        return Err(StorageError::UnknownVersion {
            path: path.to_owned(),
            found: u32::from_le_bytes(version),
            known: VERSION,
        });
    }
    let mut checksum = crc32fast::Hasher::new();
    let mut length = 0;
    loop {
        let part = content.fill_buf().map_err(StorageError::io("read", path))?;
        let read = part.len();
        if read == 0 {
            break;
        }
        checksum.update(part);
        length += disk_length(read);
        content.consume(read);
    }
    let expected = Header { length, body: checksum }.into_bytes(file);
    if found.last_chunk::<LENGTH>() != expected.last_chunk() {
        return Err(corrupt("the length does not match the one in the header"));
    }
    if found != expected {
        return Err(corrupt("the checksum does not match"));
    }
    Ok(length)
}

/// The variable fields of a header.
struct Header {
    length: u64,
    /// The checksum of the body.
    body: crc32fast::Hasher,
}

impl Header {
    fn into_bytes(self, file: SmallFile) -> [u8; HEADER] {
        let mut checksum = crc32fast::Hasher::new();
        checksum.update(&file.magic());
        checksum.update(&VERSION.to_le_bytes());
        checksum.update(&self.length.to_le_bytes());
        checksum.combine(&self.body);
        let mut header = [0; HEADER];
        let parts = [
            &file.magic()[..],
            &VERSION.to_le_bytes(),
            &checksum.finalize().to_le_bytes(),
            &self.length.to_le_bytes(),
        ];
        for (byte, part) in header.iter_mut().zip(parts.into_iter().flatten()) {
            *byte = *part;
        }
        header
    }
}

/// Syncs a directory, which makes created, renamed and removed names durable.
pub(super) fn sync_directory(directory: &Path) -> Result<(), StorageError> {
    let handle = files::read(directory).map_err(StorageError::io("open", directory))?;
    handle.sync_all().map_err(StorageError::io("sync", directory))
}
