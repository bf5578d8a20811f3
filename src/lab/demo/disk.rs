//! Measures the disk that the nodes use. They commit nothing while it is stalled, which other
//! programs of the machine can cause.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use crate::load::Recorder;
use turnstile_cli::time::{self, Stopwatch};

/// The time between two writes.
const PERIOD: Duration = Duration::from_millis(100);

/// Writes to a file again and again, and records how long it takes. Runs until it is dropped, or
/// until the file cannot be written: then the nodes will say so.
pub(super) async fn measure(path: PathBuf, recorder: Arc<Recorder>) {
    loop {
        let path = path.clone();
        let began = Stopwatch::start();
        let written = tokio::task::spawn_blocking(move || -> io::Result<()> {
            let mut file = File::create(path)?;
            file.write_all(b"probe")?;
            file.sync_data()
        });
        if !matches!(written.await, Ok(Ok(()))) {
            return;
        }
        recorder.wrote(began.elapsed());
        time::sleep(PERIOD).await;
    }
}
