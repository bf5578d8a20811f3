//! The arguments that name a connection: `--platform slack --connection acme`, or `slack/acme`.
//! Operators can add `--scope`.

use clap::error::ErrorKind;
use clap::{ArgMatches, Args, Command, FromArgMatches};

use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::scope::ScopeName;
use crate::wire::v1;

/// The arguments as they were given.
#[derive(Debug, Args)]
struct Given {
    /// Platform and connection, such as slack/acme, instead of the two flags
    #[arg(value_name = "PLATFORM/CONNECTION", conflicts_with_all = ["platform", "connection"])]
    both: Option<String>,
    /// Platform, such as slack
    #[arg(long, value_name = "NAME")]
    platform: Option<String>,
    /// Connection at the platform, such as a workspace
    #[arg(long, value_name = "NAME")]
    connection: Option<String>,
}

/// The arguments that identify a connection.
#[derive(Debug, Clone)]
pub struct KeyArgs(ConnectionKey);

/// The arguments that identify a connection, or one of its scopes.
#[derive(Debug, Clone, Args)]
pub(crate) struct ScopedKeyArgs {
    #[command(flatten)]
    key: KeyArgs,
    /// Only this scope within the connection, such as site/acme
    #[arg(long, value_name = "NAME", value_parser = ScopeName::new)]
    scope: Option<ScopeName>,
}

/// The arguments that identify the connections or the scopes of a policy.
#[derive(Debug, Clone, Args)]
#[command(mut_arg("connection", |connection| {
    let help = "Connection, or a prefix followed by * for all connections that start with it";
    connection.value_name("NAME|PREFIX*").help(help)
}))]
#[command(mut_arg("scope", |scope| {
    let help = "Scope within these connections, or a prefix followed by *; the limits are then \
                those of each such scope";
    scope.value_name("NAME|PREFIX*").help(help)
}))]
pub(crate) struct PatternArgs {
    #[command(flatten)]
    key: ScopedKeyArgs,
}

impl KeyArgs {
    pub(crate) fn into_key(self) -> ConnectionKey {
        self.0
    }

    pub fn message(self) -> v1::ConnectionKey {
        crate::wire::fields::to_key(&self.0)
    }
}

impl ScopedKeyArgs {
    pub(crate) fn into_key(self) -> ConnectionKey {
        match self.scope {
            Some(scope) => self.key.0.with_scope(&scope),
            None => self.key.0,
        }
    }
}

impl PatternArgs {
    pub(crate) fn into_pattern(self) -> LimitPattern {
        LimitPattern::of(&self.key.into_key())
    }
}

/// Warns if a name looks like a pattern, which only `limits` has. It is a valid name, too.
pub(crate) fn warn_of_pattern(key: &ConnectionKey) {
    let warn = |kind, command| {
        super::warn(&format!(
            "* is no pattern here, so this is one {kind} with a * in its name: \
             `turnstile {command}` lists the others"
        ));
    };
    if key.connection().ends_with('*') {
        warn("connection", "connections");
    } else if key.scope().is_some_and(|scope| scope.ends_with('*')) {
        warn("scope", "export --min-window 0s");
    }
}

impl Given {
    fn parse(self) -> Result<ConnectionKey, String> {
        let (platform, connection) = match (&self.both, &self.platform, &self.connection) {
            (_, Some(platform), Some(connection)) => Some((&**platform, &**connection)),
            // A platform has no slash, so the first one ends it.
            (Some(both), ..) | (_, Some(both), None) | (_, None, Some(both)) => {
                both.split_once('/')
            }
            (None, None, None) => None,
        }
        .ok_or(
            "a connection is required, such as slack/acme or --platform slack --connection acme",
        )?;
        ConnectionKey::new(platform, "any").map_err(|invalid| format!("--platform: {invalid}"))?;
        ConnectionKey::new(platform, connection)
            .map_err(|invalid| format!("--connection: {invalid}"))
    }
}

impl FromArgMatches for KeyArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let key = Given::from_arg_matches(matches)?.parse();
        key.map(Self).map_err(|rule| clap::Error::raw(ErrorKind::ValueValidation, rule + "\n"))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|given| *self = given)
    }
}

impl Args for KeyArgs {
    fn augment_args(command: Command) -> Command {
        Given::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Given::augment_args_for_update(command)
    }
}
