//! The former names of settings, as keys of the file, environment variables and flags.
//!
//! Promises: a former name sets its successor, and follows the same order of sources. So a flag
//! can override a file of a former release. Only both names in one source are an error, because
//! neither of them is stronger.

use std::fmt;

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches};

use super::key::{Key, SettingSource};

/// Each former key of the file, with its successor.
pub(crate) const FORMER_NAMES: [(&str, Key); 1] = [("max_connections", Key::MaxKeys)];

/// The flags of [`FORMER_NAMES`], in the same order.
const FORMER_FLAGS: [&str; FORMER_NAMES.len()] = ["max-connections"];

/// A setting that a source has under a former name. It is displayed as a warning.
#[derive(Debug, Clone)]
pub(crate) struct DeprecatedSetting(pub(super) SettingSource);

impl fmt::Display for DeprecatedSetting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is deprecated; rename it to {}", self.0, self.0.current_spelling())
    }
}

/// The values of the former flags, by their keys in the file.
///
/// It defines no flag, because completions list even hidden ones. [`with_former_flags`] adds them
/// to the parser alone.
#[derive(Debug, Clone, Default)]
pub(super) struct FormerFlags(pub(super) Vec<(&'static str, String)>);

impl FromArgMatches for FormerFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let given = FORMER_NAMES.into_iter().filter_map(|(name, _)| {
            Some((name, matches.try_get_one::<String>(name).ok()??.clone()))
        });
        Ok(Self(given.collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|given| *self = given)
    }
}

impl Args for FormerFlags {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

/// Adds each former flag, hidden, to all commands that have its successor.
pub(crate) fn with_former_flags(mut command: Command) -> Command {
    for ((name, key), flag) in FORMER_NAMES.into_iter().zip(FORMER_FLAGS) {
        if command.get_arguments().any(|successor| successor.get_id() == key.name()) {
            command = command.arg(Arg::new(name).long(flag).allow_hyphen_values(true).hide(true));
        }
    }
    command.mut_subcommands(with_former_flags)
}
