//! `turnstile check`: judges a history that clients recorded, without any knowledge of the cluster.
//!
//! ```text
//! run.jsonl ─► history ─► attempts ─► limit, turn, answer, gap ─► verdict
//!                                  ├► places, quota, progress ──┤
//!                                  ├► headroom, tickets, scopes ┤
//!                                  ├► counts ─► following ─────┤
//!                                  └► slots, usage, failover ───┘
//! ```
//!
//! Promises: what messages on their way may explain is not called a violation, and every violation
//! is named with its time.

mod answer;
mod attempts;
mod calendar;
mod counts;
mod failover;
mod following;
mod gap;
mod headroom;
pub(crate) mod history;
mod limit;
mod order;
mod places;
mod progress;
mod quota;
mod scopes;
mod slots;
mod stated;
#[cfg(test)]
mod tests;
mod tickets;
mod turn;
mod usage;
mod verdict;

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use crate::spelling::{self, FileBound};
use history::BadLine;

pub(crate) use failover::Failover;
pub(crate) use gap::LONGEST_GAP;
pub(crate) use usage::{SteadyUsage, Usage};
pub(crate) use verdict::{Finding, Guarantee, Outcome, Verdict};

/// A history is judged as a whole, in memory.
const HISTORY: FileBound = FileBound { kind: "a history", mebibytes: 2_048 };

/// The exit code if the history does not show whether all guarantees hold.
const INCONCLUSIVE: u8 = 2;

/// Flags of `turnstile check`.
#[derive(Debug, clap::Args)]
pub(crate) struct CheckArgs {
    /// The history, one JSON object a line; - reads standard input
    #[arg(value_name = "HISTORY.jsonl", value_parser = spelling::path)]
    history: PathBuf,
    /// Print the verdict as one JSON object
    #[arg(long)]
    json: bool,
}

/// Why there is no verdict.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CheckError {
    #[error("cannot read {}", path.display())]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{} is not a history", path.display())]
    Parse {
        path: PathBuf,
        #[source]
        source: BadLine,
    },
    #[error("cannot write the verdict")]
    Write {
        #[source]
        source: io::Error,
    },
}

/// Judges a history and prints the verdict.
///
/// # Errors
/// When the history cannot be read, or the verdict not be written.
pub(crate) fn run(args: &CheckArgs) -> Result<ExitCode, CheckError> {
    let verdict = judge_file(&args.history)?;
    let answer = if args.json {
        serde_json::to_string(&verdict.summary())
            .map(|line| format!("{line}\n"))
            .map_err(io::Error::from)
    } else {
        Ok(verdict.to_string())
    };
    let mut stdout = io::stdout().lock();
    let written =
        answer.and_then(|answer| stdout.write_all(answer.as_bytes())).and_then(|()| stdout.flush());
    written.map_err(|source| CheckError::Write { source })?;
    Ok(match verdict.outcome() {
        Outcome::Holds => ExitCode::SUCCESS,
        Outcome::Violated => ExitCode::FAILURE,
        Outcome::Inconclusive => ExitCode::from(INCONCLUSIVE),
    })
}

/// Judges the history in a file, or on standard input if the path is `-`.
///
/// # Errors
/// When it cannot be read or is not a history.
pub(crate) fn judge_file(path: &Path) -> Result<Verdict, CheckError> {
    let text = if path.as_os_str() == "-" {
        HISTORY.text_of(io::stdin().lock())
    } else {
        HISTORY.read_text(path)
    };
    let text = text.map_err(|source| CheckError::Read { path: path.to_owned(), source })?;
    judge(&text).map_err(|source| CheckError::Parse { path: path.to_owned(), source })
}

/// Judges the lines of a history.
fn judge(text: &str) -> Result<Verdict, BadLine> {
    Ok(verdict::judge(&attempts::assemble(history::parse(text)?)?))
}
