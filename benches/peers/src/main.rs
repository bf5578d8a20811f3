//! Compares Turnstile with other rate limiters on this machine.
//!
//! ```text
//! each round, load and limiter:   start its servers ─► the same callers ─► end them
//! ```
//!
//! The limiters take turns, so that a disturbance of the machine does not meet one of them only.
//! A ratio is the median of the ratios in each round. Clients and servers share the processors.
//!
//! Single rounds differ by more than most changes of the code. So a row gets further rounds beside
//! its former builds while the rounds do not show whether the row has become a tenth worse.
//!
//! [`load`] lists the rows, and [`options`] the variables that select them or add a former build.

#![allow(clippy::disallowed_methods, reason = "a benchmark reads the clock")]

mod callers;
mod chart;
mod limiter;
mod load;
mod options;
#[path = "../../../src/lab/ports.rs"]
mod ports;
mod report;
mod row;
mod sample;
mod servers;
mod table;
mod tools;

use std::process::ExitCode;

use options::Options;
use report::Report;
use row::Row;
use sample::Sample;
use servers::Servers;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// Lets the next text replace the line that shows the progress.
const CLEAR_LINE: &str = "\x1b[2K\r";

fn main() -> ExitCode {
    let ended = match callers::Worker::of_arguments() {
        Some(worker) => worker.and_then(callers::Worker::run),
        None => compare(),
    };
    let Err(error) = ended else { return ExitCode::SUCCESS };
    eprintln!("{CLEAR_LINE}error: {error}");
    ExitCode::FAILURE
}

#[tokio::main]
async fn compare() -> Result<(), Error> {
    let options = Options::read()?;
    let mut rows = options.rows();
    if rows.is_empty() {
        return Err("no limiter of LIMITER takes a load of LOAD".into());
    }
    let skipped = tools::skip_missing(&mut rows);
    skipped.iter().for_each(|notice| eprintln!("{notice}"));
    let mut report = Report::default();
    for round in 1..=options.max_rounds {
        if round > options.rounds {
            rows.retain(|&row| report.is_undecided(row));
        }
        for &row in rows.iter().filter(|row| round == 1 || !row.load.is_fleet()) {
            let name = format!("{}: {}", row.load.name, row.name());
            eprint!("{CLEAR_LINE}round {round} of {}: {name}", options.max_rounds);
            let sample =
                measure(row, &options).await.map_err(|error| format!("{name}: {error}"))?;
            report.add(row, sample);
        }
        // Otherwise a machine that is getting slower would favour the same rows in every round.
        rows.reverse();
    }
    eprint!("{CLEAR_LINE}");
    print!("{}", table::Table(&report));
    // Again, because the table is long, and may be saved alone.
    skipped.iter().for_each(|notice| println!("{notice}"));
    if let Some(path) = &options.chart {
        std::fs::write(path, chart::draw(&report))?;
    }
    Ok(())
}

/// Starts the servers of a row, and puts them under its load.
async fn measure(row: Row, options: &Options) -> Result<Sample, Error> {
    let build = options.build(row.version);
    let servers = Servers::start(row.limiter, &build.program, row.load.limit)?;
    let sample = callers::run(row, &build, &servers, options.duration).await?;
    if sample.decisions == 0 {
        return Err("no call was answered".into());
    }
    Ok(sample)
}
