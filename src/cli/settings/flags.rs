//! The settings as flags.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use clap::{Arg, ArgMatches, Command};

use super::key::{Key, Origin, SettingSource, flag, names, variable};
use super::rule::Syntax;
use super::source::{FILE_VARIABLE, Given};
use super::table::{
    ALL, DATA, EXPECT, LISTEN, MEMORY, PEER_LISTEN, PEERS, TESTING, TLS_CA, TLS_CERT, TLS_KEY,
};
use crate::spelling::path;

/// Explains the sources of the settings at the end of `--help`.
pub(crate) const SOURCES: &str = "\
Each setting can be a flag (--shards 4), an environment variable (TURNSTILE_SHARDS=4) or a key of
the settings file (shards = 4). A flag overrides the environment, which overrides the file.
`turnstile config show` prints each value with its source.";

/// The flags that most nodes need. They come first in the help, without a heading.
const FIRST: [Key; 5] = [DATA.key, LISTEN.key, PEERS.key, PEER_LISTEN.key, EXPECT.key];

/// The end of a long help: the sources of the settings, and examples.
pub(crate) fn sources_and_examples(examples: &[&str]) -> String {
    let heading = if examples.len() == 1 { "Example" } else { "Examples" };
    format!("{SOURCES}\n\n{heading}:\n  {}", examples.join("\n  "))
}

/// The settings that were given as flags. Their values stay text, because the values of all sources
/// are parsed in one place.
#[derive(Debug, Clone, Default)]
pub(crate) struct SettingsArgs {
    pub(super) config: Option<PathBuf>,
    /// By the key of the file that has the name of the flag.
    texts: BTreeMap<&'static str, String>,
}

impl SettingsArgs {
    /// Sets `--memory` if no source says where the log is.
    pub(crate) fn default_to_memory(&mut self, environment: &BTreeMap<OsString, OsString>) {
        let is_set = [&variable(DATA.key.name), &variable(MEMORY.key.name), FILE_VARIABLE]
            .iter()
            .any(|name| environment.get(OsStr::new(name)).is_some_and(|value| !value.is_empty()));
        if !is_set && !self.texts.contains_key(DATA.key.name) && self.config.is_none() {
            self.texts.entry(MEMORY.key.name).or_insert_with(|| "true".to_owned());
        }
    }

    /// The flags for the CA, the certificate and its key.
    pub(crate) fn tls_files(&self) -> [Option<PathBuf>; 3] {
        [TLS_CA, TLS_CERT, TLS_KEY].map(|file| {
            self.texts.get(file.key.name).map(|text| path(text).unwrap_or_else(|_| text.into()))
        })
    }

    pub(super) fn given(&self) -> impl Iterator<Item = Given> {
        names().filter_map(|(name, key)| {
            let value = key.syntax.value_of(self.texts.get(name)?);
            Some((SettingSource { key, origin: Origin::Flag, name }, value))
        })
    }
}

impl clap::Args for SettingsArgs {
    fn augment_args(command: Command) -> Command {
        let config = Arg::new("config").long("config").value_name("FILE").value_parser(path);
        let mut others: Vec<Key> = ALL.iter().copied().filter(|key| !FIRST.contains(key)).collect();
        others.sort_by_key(|key| key.heading == TESTING);
        command
            .args(FIRST.map(argument))
            .arg(config.help(format!("TOML file with settings [env: {FILE_VARIABLE}]")))
            .args(others.into_iter().map(|key| argument(key).help_heading(key.heading)))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl clap::FromArgMatches for SettingsArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let text = |name| Some((name, matches.try_get_one::<String>(name).ok()??.clone()));
        let texts = names().filter_map(|(name, _)| text(name)).collect();
        Ok(Self { config: matches.get_one("config").cloned(), texts })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|given| *self = given)
    }
}

/// Adds each former flag, hidden, to all commands that have its successor. Only the parser gets
/// them, because completions list even hidden flags.
pub(crate) fn with_former_flags(mut command: Command) -> Command {
    for (name, key) in names().filter(|(name, key)| *name != key.name) {
        if command.get_arguments().any(|successor| successor.get_id() == key.name) {
            command = command.arg(named(name, key.syntax).hide(true));
        }
    }
    command.mut_subcommands(with_former_flags)
}

fn argument(key: Key) -> Arg {
    let help = match (key.required, key.shown_default()) {
        ("", None) => key.help.to_owned(),
        ("", Some(default)) => format!("{} [default: {default}]", key.help),
        (required, _) => format!("{} [no default: {required}]", key.help),
    };
    named(key.name, key.syntax).value_name(key.syntax.placeholder()).help(help)
}

fn named(name: &'static str, syntax: Syntax) -> Arg {
    // clap needs static names, and a process builds its parser only a few times.
    let arg = Arg::new(name).long(flag(name).leak().trim_start_matches('-'));
    match syntax {
        Syntax::Switch => arg.num_args(0..=1).default_missing_value("true").require_equals(true),
        // A negative value gets the error of the rule, instead of being taken for a flag.
        Syntax::Number(_) | Syntax::Bounded(_) => arg.allow_hyphen_values(true),
        Syntax::Text(_) | Syntax::List(_) => arg,
    }
}
