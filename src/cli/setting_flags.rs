//! The settings as flags.

use clap::{Arg, ArgMatches, Command};

use crate::settings::key::{Key, flag};
use crate::settings::table::{ALL, DATA, EXPECT, LISTEN, PEER_LISTEN, PEERS, TESTING};
use crate::settings::{FILE_VARIABLE, Overrides, Syntax};
use crate::spelling::path;

/// Explains the sources of the settings at the end of `--help`.
pub const SOURCES: &str = "\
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

/// The settings that were given as flags.
#[derive(Debug, Clone, Default)]
pub(crate) struct SettingsArgs(pub(crate) Overrides);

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
        let text = |name: &str| {
            Some((name.to_owned(), matches.try_get_one::<String>(name).ok()??.clone()))
        };
        let texts = ALL.iter().filter_map(|key| text(key.name)).collect();
        Ok(Self(Overrides {
            config: matches.get_one("config").cloned(),
            texts,
            ..Overrides::default()
        }))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|given| *self = given)
    }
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
