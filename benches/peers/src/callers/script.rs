//! Callers in Node.js and Python, for the libraries of these languages.
//!
//! Both scripts take the arguments `LIBRARY CALLERS SECONDS LIMIT ADDRESS...`, and use one key.
//! They print `ready` after their warm-up, and at last the number of calls and the median in ms.

use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use crate::Error;
use crate::limiter::Limiter;
use crate::load::{Callers, Load};
use crate::options::Build;
use crate::row::Row;
use crate::sample::Sample;
use crate::servers::Servers;

/// The folder with the script for Node.js, and with its packages after `npm install`.
pub const NODE_FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/node");

const PYTHON_SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/python/load.py");

/// The command for Node.js, up to the library.
pub fn node(row: Row) -> Command {
    let library = match row.limiter {
        Limiter::BullMq => "bullmq",
        Limiter::Bottleneck => "bottleneck",
        _ => "turnstile",
    };
    let mut command = Command::new("node");
    command.arg(format!("{NODE_FOLDER}/load.mjs")).arg(library);
    command
}

/// The command for Python, up to the library.
pub fn python(row: Row, build: &Build) -> Command {
    let package = if row.limiter == Limiter::Limits { "limits" } else { "turnstile" };
    let suffix = if row.load.callers == Callers::PythonTasks { ".aio" } else { "" };
    let mut command = Command::new("python3");
    // The client is not installed, so that a former one runs with the same dependencies.
    command.env("PYTHONPATH", &build.python_path).env("PYTHONDONTWRITEBYTECODE", "1");
    command.arg(PYTHON_SCRIPT).arg(format!("{package}{suffix}"));
    command
}

pub async fn run(
    mut command: Command,
    load: &Load,
    servers: &Servers,
    duration: Duration,
) -> Result<Sample, Error> {
    let seconds = duration.as_secs().to_string();
    command.args([load.concurrency.to_string(), seconds, load.limit.to_string()]);
    command.args(servers.addresses.iter().map(ToString::to_string));
    let mut process = command.stdout(Stdio::piped()).kill_on_drop(true).spawn()?;
    let output = process.stdout.take().ok_or("the script has no output")?;
    let mut lines = BufReader::new(output).lines();
    let ended = "the script has ended early";
    while lines.next_line().await?.ok_or(ended)? != "ready" {}
    let before = servers.processor_time()?;
    let result = lines.next_line().await?.ok_or(ended)?;
    let processor_time = servers.processor_time()?.saturating_sub(before);
    // It would complain if its servers ended first.
    process.kill().await?;
    let (calls, median) = result.split_once(' ').ok_or(ended)?;
    Ok(Sample {
        decisions: calls.parse()?,
        elapsed: duration,
        median_wait: Duration::from_secs_f64(median.parse::<f64>()? / 1e3),
        processor_time,
        ..Sample::default()
    })
}
