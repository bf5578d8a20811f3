//! Compares Turnstile with other rate limiters on this machine.
//!
//! ```text
//! each round, load and limiter:   start its servers ─► the same callers ─► end them
//! ```
//!
//! The limiters take turns, so that a disturbance of the machine does not meet one of them only.
//! A ratio is the median of the ratios in each round. Clients and servers share the processors.
//!
//! `LOAD` and `LIMITER` select rows by their names, separated by `|`, for example under a profiler.

#![allow(clippy::disallowed_methods, reason = "a benchmark reads the clock")]

mod chart;
mod etcd;
mod limiter;
mod load;
mod node;
#[path = "../../../src/cli/lab/demo/ports.rs"]
mod ports;
mod report;
mod servers;

use std::path::PathBuf;
use std::time::Duration;

use limiter::Limiter;
use load::{LOADS, Sample};
use report::Report;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// The whole number in an environment variable.
fn number(name: &str, default: u32) -> Result<u32, Error> {
    let Ok(text) = std::env::var(name) else { return Ok(default) };
    match text.parse() {
        Ok(number) if number > 0 => Ok(number),
        _ => Err(format!("{name} is {text:?}; it must be a whole number, at least 1").into()),
    }
}

/// Whether an environment variable lists this name, or is not set.
fn is_selected(variable: &str, name: &str) -> bool {
    std::env::var(variable).ok().is_none_or(|names| names.split('|').any(|listed| listed == name))
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let (rounds, seconds) = (number("ROUNDS", 5)?, number("SECONDS", 3)?);
    let program = PathBuf::from(std::env::args().nth(1).ok_or("the turnstile program is missing")?);
    let mut limiters = limiter::installed();
    limiters.retain(|limiter| is_selected("LIMITER", limiter.name()));
    let mut report = Report::default();
    for round in 1..=rounds {
        for load in LOADS.iter().filter(|load| is_selected("LOAD", load.name)) {
            for &limiter in limiters.iter().filter(|limiter| limiter.takes(load)) {
                eprint!("\x1b[2K\rround {round} of {rounds}: {}, {}", load.name, limiter.name());
                let sample = measure(limiter, load, &program, seconds).await?;
                report.add(load, limiter, sample);
            }
        }
    }
    eprintln!("\x1b[2K\r");
    print!("{report}");
    if let Some(path) = std::env::args().nth(2) {
        std::fs::write(path, chart::draw(&report))?;
    }
    Ok(())
}

/// Starts the servers of a limiter, and puts them under load.
async fn measure(
    limiter: Limiter,
    load: &load::Load,
    program: &std::path::Path,
    seconds: u32,
) -> Result<Sample, Error> {
    let servers = limiter.start(program)?;
    if let Some(package) = limiter.node_package().filter(|_| load.in_node) {
        return node::run(package, &servers, (load.callers, load.limit), seconds).await;
    }
    let clients = limiter.connect(&servers, load.limit).await?;
    load.run(&clients, Duration::from_secs(1)).await?;
    let before = servers.processor_time()?;
    let mut sample = load.run(&clients, Duration::from_secs(seconds.into())).await?;
    sample.processor_time = servers.processor_time()?.saturating_sub(before);
    Ok(sample)
}
