//! Switches with a value, such as `--json=yes`, as templates and scripts write them.

use clap::error::ErrorKind;
use clap::{Arg, ArgAction, ArgMatches, Command};

use super::arguments::arguments;
use crate::spelling::switch;

/// Parses the arguments of this process. A switch may have a value after `=`, in the spellings of
/// the environment.
///
/// # Errors
/// If the arguments are invalid, or ask for the help.
pub(super) fn parse(command: Command) -> Result<ArgMatches, clap::Error> {
    let arguments = arguments()?;
    // Only a second attempt takes values, so that the help and its errors show plain switches.
    match command.clone().try_get_matches_from(&arguments) {
        Err(error) if error.kind() == ErrorKind::TooManyValues => {
            with_values(command).try_get_matches_from(&arguments)
        }
        parsed => parsed,
    }
}

fn with_values(command: Command) -> Command {
    let with_value = |arg: Arg| {
        if !matches!(arg.get_action(), ArgAction::SetTrue) {
            return arg;
        }
        let parser = |text: &str| switch(text).ok_or("it must be true or false");
        arg.num_args(0..=1).require_equals(true).value_name("true|false").value_parser(parser)
    };
    command.mut_args(with_value).mut_subcommands(with_values)
}
