//! The arguments and environment variables of a run, and the rows that they select.
//!
//! | variable | meaning |
//! |---|---|
//! | `ROUNDS`, `SECONDS` | How often and how long each row is measured. |
//! | `LOAD`, `LIMITER` | The names of the rows to measure, separated by a vertical bar. |
//! | `BEFORE` | A former `turnstile` program, which is measured in turns with the present one. |
//! | `BEFORE_PYTHON` | The folder `clients/python` of a former checkout, likewise. |
//!
//! Paths are relative to the working directory. The clients in Rust and Node.js are always the
//! present ones.

use std::path::PathBuf;
use std::time::Duration;

use crate::Error;
use crate::load::LOADS;
use crate::row::{Row, Version};

const PYTHON_CLIENT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../clients/python");

#[derive(Debug)]
pub struct Options {
    pub rounds: u32,
    pub duration: Duration,
    pub chart: Option<PathBuf>,
    program: PathBuf,
    former_program: Option<PathBuf>,
    former_python_client: Option<PathBuf>,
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
        let path = |name| variable(name).map(PathBuf::from);
        let (former_program, former_python_client) = (path("BEFORE"), path("BEFORE_PYTHON"));
        let package = former_python_client.iter().map(|client| client.join("src/turnstile"));
        // A wrong path is reported now, and not after minutes of other rows.
        for path in package.chain(former_program.clone()).chain([program.clone()]) {
            path.metadata().map_err(|error| format!("{}: {error}", path.display()))?;
        }
        let limiters = LOADS.iter().flat_map(|load| load.limiters);
        Ok(Self {
            rounds: number("ROUNDS", 5)?,
            duration: Duration::from_secs(number("SECONDS", 3)?.into()),
            chart: arguments.next(),
            program,
            former_program,
            former_python_client,
            loads: selected("LOAD", LOADS.iter().map(|load| load.name).collect())?,
            limiters: selected("LIMITER", limiters.map(|limiter| limiter.name()).collect())?,
        })
    }

    /// The selected rows, in the order of the table.
    pub fn rows(&self) -> Vec<Row> {
        let mut rows = Vec::new();
        for load in LOADS.iter().filter(|load| self.loads.contains(&load.name)) {
            let has_former_build = self.former_program.is_some()
                || (self.former_python_client.is_some() && load.callers.are_in_python());
            for &limiter in load.limiters {
                if limiter.is_turnstile() && has_former_build {
                    rows.push(Row { load, limiter, version: Version::Before });
                }
                rows.push(Row { load, limiter, version: Version::Now });
            }
        }
        rows.retain(|row| self.limiters.contains(&row.limiter.name()));
        rows
    }

    /// A former build has the present parts where no former one is given.
    pub fn build(&self, version: Version) -> Build {
        let choose = |former: &Option<PathBuf>, present| {
            former.clone().filter(|_| version == Version::Before).unwrap_or(present)
        };
        Build {
            program: choose(&self.former_program, self.program.clone()),
            python_path: choose(&self.former_python_client, PYTHON_CLIENT.into()).join("src"),
        }
    }
}

/// An empty variable counts as not set, as it does in make.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|text| !text.is_empty())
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
