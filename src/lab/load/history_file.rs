//! A history that is written to a file while it happens.

use std::fs::File;
use std::io::{self, BufWriter, Write as _};
use std::path::{Path, PathBuf};

use super::recorder::RecordError;
use crate::check::history::Line;

#[derive(Debug)]
pub(super) struct HistoryFile {
    path: PathBuf,
    file: BufWriter<File>,
    /// The first failure. Nothing is written after it.
    failure: Option<io::Error>,
}

impl HistoryFile {
    /// Creates the file, or empties the one that exists.
    ///
    /// # Errors
    /// When the file cannot be created.
    pub(super) fn create(path: &Path) -> Result<Self, RecordError> {
        let path = path.to_owned();
        match File::create(&path) {
            Ok(file) => Ok(Self { path, file: BufWriter::new(file), failure: None }),
            Err(source) => Err(RecordError::History { path, source }),
        }
    }

    /// Writes a line. [`HistoryFile::finish`] reports a failure.
    pub(super) fn write(&mut self, line: &Line) {
        if self.failure.is_none() {
            let written = serde_json::to_writer(&mut self.file, line).map_err(io::Error::from);
            self.failure = written.and_then(|()| self.file.write_all(b"\n")).err();
        }
    }

    /// # Errors
    /// The first failure of all writes.
    pub(super) fn finish(mut self) -> Result<(), RecordError> {
        let written = self.failure.map_or_else(|| self.file.flush(), Err);
        written.map_err(|source| RecordError::History { path: self.path, source })
    }
}
