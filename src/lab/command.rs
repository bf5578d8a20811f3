//! The lab's subcommands of the binary.

use std::process::ExitCode;

use clap::{ArgMatches, FromArgMatches as _, Subcommand};
use turnstile_cli::{RuntimeError, exit, runtime};

use crate::{check, demo, load, platform};

#[derive(Debug, Subcommand)]
enum Command {
    /// Saturate emulated platforms and check every guarantee
    Demo(demo::DemoArgs),
    /// Generate load and report how long callers waited
    Load(Box<load::LoadArgs>),
    /// Check recorded histories; exit code 0 if all guarantees held, 1 if not, 2 if undecided
    Check(check::CheckArgs),
    /// Emulate rate-limited platforms over HTTP, for the demo and tests
    #[command(hide = true)]
    Platform(platform::PlatformArgs),
    /// Call an emulated platform with a share of its limit, for the demo
    #[command(hide = true)]
    DemoClient(demo::DemoClientArgs),
}

/// The error of a subcommand.
#[derive(Debug, thiserror::Error)]
enum LabError {
    #[error(transparent)]
    Runtime(#[from] RuntimeError),
    #[error(transparent)]
    Load(#[from] load::LoadError),
    #[error(transparent)]
    Check(#[from] check::CheckError),
    #[error(transparent)]
    Demo(#[from] demo::DemoError),
    #[error(transparent)]
    Platform(#[from] platform::PlatformError),
}

impl LabError {
    const fn is_usage_error(&self) -> bool {
        match self {
            Self::Load(load::LoadError::Ask(error)) => error.is_usage_error(),
            // Code 1 would say that a guarantee was violated.
            Self::Check(_) => true,
            Self::Runtime(_) | Self::Load(_) | Self::Demo(_) | Self::Platform(_) => false,
        }
    }
}

/// Adds the lab's subcommands to a command line.
pub fn with_subcommands(command_line: clap::Command) -> clap::Command {
    Command::augment_subcommands(command_line)
}

/// Runs the subcommand of `arguments`. Returns `None` if that subcommand is not the lab's.
pub fn run(arguments: &ArgMatches) -> Option<ExitCode> {
    let command = Command::from_arg_matches(arguments).ok()?;
    Some(match dispatch(command) {
        Ok(code) => code,
        Err(error) if error.is_usage_error() => exit::usage_error(&error),
        Err(error) => exit::failure(&error),
    })
}

fn dispatch(command: Command) -> Result<ExitCode, LabError> {
    match command {
        Command::Demo(args) => return Ok(runtime()?.block_on(demo::run(args))?),
        Command::Load(args) => return Ok(runtime()?.block_on(load::run(*args))?),
        Command::Check(args) => return Ok(check::run(&args)?),
        Command::Platform(args) => runtime()?.block_on(platform::run(args))?,
        Command::DemoClient(args) => runtime()?.block_on(demo::run_client(args))?,
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_flags_of_the_demo_are_rejected_with_the_reason() {
        let refused = |flags: &[&str]| {
            let all = ["turnstile", "demo"].iter().chain(flags);
            let parsed = with_subcommands(turnstile_cli::definition()).try_get_matches_from(all);
            parsed.expect_err("the flags are invalid").to_string()
        };
        assert!(refused(&["--seconds", "0"]).contains("1..=3600"));
        assert!(refused(&["--workers", "0"]).contains("1..=64"));
        assert!(
            refused(&["--kill", "everyone"])
                .contains("possible values: owner, leader, majority, none")
        );
        assert!(refused(&["--seed", "x"]).contains("invalid"));
    }
}
