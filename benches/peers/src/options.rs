//! The arguments and environment variables of a run, and the rows that they select.
//!
//! | variable | meaning |
//! |---|---|
//! | `ROUNDS`, `SECONDS` | How often and how long each row is measured. A fleet runs once. |
//! | `MAX_ROUNDS` | The most rounds of a row that may be a tenth worse than a former build. |
//! | `LOAD`, `LIMITER` | The names of the rows to measure, separated by a vertical bar. |
//! | `BEFORE` | Former `turnstile` programs, likewise. They take turns with the present one. |
//! | `BEFORE_PYTHON` | The folders `clients/python` of former checkouts, in the same order. |
//!
//! Paths are relative to the working directory. The clients in Rust and Node.js are always the
//! present ones.

use std::path::PathBuf;
use std::time::Duration;

use crate::Error;
use crate::load::LOADS;
use crate::row::{MAX_FORMER_BUILDS, Row, Version};

const PYTHON_CLIENT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../clients/python");

#[derive(Debug)]
pub struct Options {
    pub rounds: u32,
    /// At least `rounds`.
    pub max_rounds: u32,
    pub duration: Duration,
    pub chart: Option<PathBuf>,
    program: PathBuf,
    former_programs: Vec<PathBuf>,
    former_python_clients: Vec<PathBuf>,
    loads: Vec<&'static str>,
    limiters: Vec<&'static str>,
}

/// The parts of Turnstile that a row runs.
#[derive(Debug)]
pub struct Build {
    pub program: PathBuf,
    /// The folder that contains the package `turnstile`.
    pub python_path: PathBuf,
}

impl Options {
    pub fn read() -> Result<Self, Error> {
        let mut arguments = std::env::args().skip(1).map(PathBuf::from);
        let program = arguments.next().ok_or("usage: turnstile-bench-peers PROGRAM [CHART]")?;
        let (former_programs, former_python_clients) = (paths("BEFORE")?, paths("BEFORE_PYTHON")?);
        let package = former_python_clients.iter().map(|client| client.join("src/turnstile"));
        // A wrong path is reported now, and not after minutes of other rows.
        for path in package.chain(former_programs.clone()).chain([program.clone()]) {
            path.metadata().map_err(|error| format!("{}: {error}", path.display()))?;
        }
        let limiters = LOADS.iter().flat_map(|load| load.limiters);
        let rounds = number("ROUNDS", 5)?;
        Ok(Self {
            rounds,
            max_rounds: number("MAX_ROUNDS", rounds)?.max(rounds),
            duration: Duration::from_secs(number("SECONDS", 3)?.into()),
            chart: arguments.next(),
            program,
            former_programs,
            former_python_clients,
            loads: selected("LOAD", LOADS.iter().map(|load| load.name).collect())?,
            limiters: selected("LIMITER", limiters.map(|limiter| limiter.name()).collect())?,
        })
    }

    /// The selected rows, in the order of the table.
    pub fn rows(&self) -> Vec<Row> {
        let mut rows = Vec::new();
        for load in LOADS.iter().filter(|load| self.loads.contains(&load.name)) {
            let clients = self.former_python_clients.len();
            let clients = if load.callers.are_in_python() { clients } else { 0 };
            let builds = self.former_programs.len().max(clients);
            for &limiter in load.limiters {
                let before = |index| Row { load, limiter, version: Version::Before(index) };
                rows.extend((0..builds).map(before).filter(|_| limiter.is_turnstile()));
                rows.push(Row { load, limiter, version: Version::Now });
            }
        }
        rows.retain(|row| self.limiters.contains(&row.limiter.name()));
        rows
    }

    /// A former build has the present parts where no former one is given.
    pub fn build(&self, version: Version) -> Build {
        let choose = |former: &[PathBuf], present| match version {
            Version::Now => present,
            Version::Before(index) => former.get(index).cloned().unwrap_or(present),
        };
        Build {
            program: choose(&self.former_programs, self.program.clone()),
            python_path: choose(&self.former_python_clients, PYTHON_CLIENT.into()).join("src"),
        }
    }
}

/// An empty variable counts as not set, as it does in make.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|text| !text.is_empty())
}

/// The paths that an environment variable lists.
fn paths(name: &str) -> Result<Vec<PathBuf>, Error> {
    let text = variable(name).unwrap_or_default();
    let paths: Vec<PathBuf> = text.split_terminator('|').map(PathBuf::from).collect();
    if paths.len() > MAX_FORMER_BUILDS {
        let count = paths.len();
        return Err(format!("{name} has {count} paths; list at most {MAX_FORMER_BUILDS}").into());
    }
    Ok(paths)
}

/// The whole number in an environment variable.
fn number(name: &str, default: u32) -> Result<u32, Error> {
    let Some(text) = variable(name) else { return Ok(default) };
    match text.parse() {
        Ok(number) if number > 0 => Ok(number),
        _ => Err(format!("{name} is {text:?}; it must be a whole number, at least 1").into()),
    }
}

/// The names that an environment variable lists, or all if it is not set.
fn selected(name: &str, mut all: Vec<&'static str>) -> Result<Vec<&'static str>, Error> {
    let Some(text) = variable(name) else { return Ok(all) };
    all.sort_unstable();
    all.dedup();
    let find = |listed: &str| {
        let unknown = || format!("{name} has {listed:?}; the names are:\n  {}", all.join("\n  "));
        Ok(*all.iter().find(|known| **known == listed).ok_or_else(unknown)?)
    };
    text.split('|').map(find).collect()
}
