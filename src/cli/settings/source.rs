//! The four sources of the settings, each as a layer that figment merges.
//!
//! Promises: a layer contains only known settings. All other names become problems.
//!
//! Must not: validate values. A layer keeps them as they are, so that errors can show them.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use figment::value::{Dict, Map, Value};
use figment::{Metadata, Profile, Provider, Source};

use super::declared::{PAUSES, TABLES};
use super::deprecated::{DeprecatedSetting, FORMER_NAMES};
use super::key::{Key, Origin, PREFIX, SettingSource, ValueKind, variable};
use super::problem::SettingsProblem;
use crate::cli::admin::{DEFAULT_NODE, NODES_VARIABLE};
use crate::config::{DEFAULT_COLD_START_HOLD, NodeConfig};
use crate::gateway::GatewayConfig;
use crate::spelling::{path, printable, switch, unquoted};

/// The variable with the path of the settings file. Like [`NODES_VARIABLE`], it is not a setting.
pub(super) const FILE_VARIABLE: &str = "TURNSTILE_CONFIG";
/// The variable with the token of client commands.
const TOKEN_VARIABLE: &str = "TURNSTILE_TOKEN";
/// The variable with the program that clients in other languages start.
const BIN_VARIABLE: &str = "TURNSTILE_BIN";
/// The variables that are no settings.
const OTHER_VARIABLES: [&str; 4] = [FILE_VARIABLE, NODES_VARIABLE, TOKEN_VARIABLE, BIN_VARIABLE];
/// The settings for which an empty list is a value.
const LISTS: [Key; 2] = [Key::GatewayAllowHosts, Key::AllowOrigins];
/// How similar a name must be to a known one to be suggested, from 0 to 1.
const MIN_SIMILARITY: f64 = 0.75;
const ENVIRONMENT: &str = "environment";
const FLAGS: &str = "flags";

/// The settings of one source.
#[derive(Debug)]
pub(super) struct Layer {
    origin: Origin,
    values: Dict,
}

impl Provider for Layer {
    fn metadata(&self) -> Metadata {
        match &self.origin {
            Origin::Default => Metadata::named("defaults"),
            Origin::File(path) => Metadata::from("file", path.as_path()),
            Origin::Environment => Metadata::named(ENVIRONMENT),
            Origin::Flag => Metadata::named(FLAGS),
        }
    }

    fn data(&self) -> Result<Map<Profile, Dict>, figment::Error> {
        Ok(Profile::Default.collect(self.values.clone()))
    }
}

/// The source of a merged value: the reverse of [`Layer::metadata`].
pub(super) fn origin_of(metadata: Option<&Metadata>) -> Origin {
    match metadata {
        Some(Metadata { source: Some(Source::File(path)), .. }) => Origin::File(path.clone()),
        Some(metadata) if metadata.name == ENVIRONMENT => Origin::Environment,
        Some(metadata) if metadata.name == FLAGS => Origin::Flag,
        Some(_) | None => Origin::Default,
    }
}

impl Layer {
    /// The defaults. The storage has none, because a log in an unexpected directory is easily lost.
    pub(super) fn defaults() -> Self {
        let (node, gateway) = (NodeConfig::in_memory(), GatewayConfig::default());
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        let values = [
            // Only this machine, because anyone who reaches the port can use the node.
            (Key::Listen, Value::from(DEFAULT_NODE)),
            (Key::Memory, Value::from(false)),
            (Key::ColdStartHold, Value::from(format!("{DEFAULT_COLD_START_HOLD:?}"))),
            (Key::EnableFaultInjection, Value::from(false)),
            // One core is left for the log, for snapshots, and for the programs beside the node.
            (Key::Threads, Value::from((cores - 1).clamp(1, 16))),
            (Key::Shards, Value::from(node.shards.get())),
            (Key::MaxWaitersPerConnection, Value::from(node.max_waiters_per_connection)),
            (Key::MaxKeys, Value::from(node.max_keys)),
            (Key::MaxInFlight, Value::from(node.max_in_flight)),
            (Key::ClientTimeout, Value::from(format!("{:?}", node.client_timeout))),
            (Key::StrictLimits, Value::from(node.strict_limits)),
            (Key::GatewayBufferBytes, Value::from(gateway.buffer_bytes)),
            (Key::GatewayDrain, Value::from(format!("{:?}", gateway.drain))),
            (Key::Insecure, Value::from(false)),
            (Key::Log, Value::from("info")),
            (Key::LogFormat, Value::from("text")),
        ];
        let values =
            values.into_iter().map(|(key, value)| (key.name().to_owned(), value)).collect();
        Self { origin: Origin::Default, values }
    }

    pub(super) fn file(path: &Path, text: &str, problems: &mut Vec<SettingsProblem>) -> Self {
        let mut values = Dict::new();
        match text.parse::<toml::Table>() {
            Ok(table) => {
                for (name, mut value) in table {
                    if name == PAUSES {
                        dates_to_text(&mut value);
                    }
                    match (key_named(&name), Value::serialize(&value)) {
                        (Some(_), Ok(value)) => drop(values.insert(name, value)),
                        (None, Ok(value)) if TABLES.contains(&name.as_str()) => {
                            drop(values.insert(name, value))
                        }
                        _ => problems.push(SettingsProblem::UnknownKey {
                            path: path.to_owned(),
                            suggestion: suggestion(
                                &name,
                                Key::ALL.map(Key::name).into_iter().chain(TABLES),
                            ),
                            name,
                        }),
                    }
                }
            }
            Err(error) => {
                let before = text.get(..error.span().map_or(0, |span| span.start)).unwrap_or(text);
                problems.push(SettingsProblem::NotToml {
                    path: path.to_owned(),
                    line: before.split('\n').count(),
                    column: before.rsplit('\n').next().map_or(0, str::len) + 1,
                    reason: error.message().replace('\n', ", "),
                });
            }
        }
        Self { origin: Origin::File(path.to_owned()), values }
    }

    pub(super) fn environment(
        environment: &BTreeMap<OsString, OsString>,
        problems: &mut Vec<SettingsProblem>,
        warnings: &mut Vec<String>,
    ) -> Self {
        let mut values = Dict::new();
        for (name, value) in environment {
            let name = name.to_string_lossy();
            if !name.starts_with(PREFIX) || OTHER_VARIABLES.contains(&&*name) {
                continue;
            }
            let known = names().find(|(known, _)| variable(known) == name);
            match (known, value.to_str().map(unquoted)) {
                // Templates leave unused variables empty. An empty list overrides that of the file.
                (known, Some("")) if known.is_none_or(|(_, key)| !LISTS.contains(&key)) => {}
                (Some((known, key)), Some(text)) => {
                    drop(values.insert(known.to_owned(), value_of(key, text)))
                }
                (Some(_), None) => problems.push(SettingsProblem::NotUtf8 {
                    name: name.into_owned(),
                    value: format!("{value:?}"),
                }),
                (None, text) if is_service_link(&name, text.unwrap_or_default()) => {}
                (None, _) => {
                    let known = Key::ALL.into_iter().map(Key::variable);
                    let name = printable(&name);
                    match suggestion(&name, known.chain(OTHER_VARIABLES.map(str::to_owned))) {
                        Some(suggestion) => {
                            problems.push(SettingsProblem::UnknownVariable { name, suggestion });
                        }
                        // Other products have variables with this prefix.
                        None => warnings.push(format!(
                            "{name} in the environment is not a setting, and is ignored"
                        )),
                    }
                }
            }
        }
        Self { origin: Origin::Environment, values }
    }

    pub(super) fn flags<'a>(flags: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let values = flags
            .into_iter()
            .filter_map(|(name, text)| Some((name.to_owned(), value_of(key_named(name)?, text))));
        Self { origin: Origin::Flag, values: values.collect() }
    }

    /// Gives the settings with former names their current ones, and returns them.
    pub(super) fn rename_former(
        &mut self,
        problems: &mut Vec<SettingsProblem>,
    ) -> Vec<DeprecatedSetting> {
        let mut renamed = Vec::new();
        for (name, key) in FORMER_NAMES {
            let Some(value) = self.values.remove(name) else { continue };
            let former = SettingSource { key, origin: self.origin.clone(), name };
            if self.values.contains_key(key.name()) {
                problems.push(SettingsProblem::TwoNames { former });
            } else {
                self.values.insert(key.name().to_owned(), value);
                renamed.push(DeprecatedSetting(former));
            }
        }
        renamed
    }
}

/// Replaces the dates of TOML by their text, because figment has no such type.
fn dates_to_text(value: &mut toml::Value) {
    if let toml::Value::Datetime(date) = value {
        *value = date.to_string().into();
    } else if let toml::Value::Table(table) = value {
        table.iter_mut().for_each(|(_, inner)| dates_to_text(inner));
    }
}

/// The path of the settings file, if the environment sets it.
pub(super) fn file_variable(environment: &BTreeMap<OsString, OsString>) -> Option<PathBuf> {
    let value = environment.get(&OsString::from(FILE_VARIABLE))?;
    match value.to_str().map(unquoted) {
        Some("") => None,
        text => Some(text.and_then(|text| path(text).ok()).unwrap_or_else(|| value.into())),
    }
}

/// All current and former keys of the file, each with its setting.
fn names() -> impl Iterator<Item = (&'static str, Key)> {
    Key::ALL.into_iter().map(|key| (key.name(), key)).chain(FORMER_NAMES)
}

fn key_named(name: &str) -> Option<Key> {
    names().find(|(known, _)| *known == name).map(|(_, key)| key)
}

/// Converts text to the value that a file would have. Other text stays text, so that the error can
/// show it.
fn value_of(key: Key, text: &str) -> Value {
    let typed = match key.kind() {
        ValueKind::Text => None,
        ValueKind::Number => text.parse::<i64>().map(Value::from).ok(),
        ValueKind::Switch => switch(text).map(Value::from),
    };
    typed.unwrap_or_else(|| Value::from(text))
}

/// Whether Kubernetes set this variable. It adds the addresses of services to each pod, and a
/// service may be named "turnstile".
fn is_service_link(name: &str, value: &str) -> bool {
    name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || name.contains("_PORT_")
        || (name.ends_with("_PORT") && value.contains("://"))
}

/// The known name that `name` is probably meant to be.
fn suggestion<N: AsRef<str>>(name: &str, known: impl Iterator<Item = N>) -> Option<N> {
    // Without the common prefix, which would make all variables similar.
    let bare = |text: &str| {
        let text = text.to_ascii_lowercase().replace('-', "_");
        text.strip_prefix("turnstile_").unwrap_or(&text).to_owned()
    };
    let similarity =
        |known: &N| strsim::normalized_damerau_levenshtein(&bare(name), &bare(known.as_ref()));
    let likely = known.map(|known| (similarity(&known), known));
    let likely = likely.filter(|(similarity, _)| *similarity >= MIN_SIMILARITY);
    likely.max_by(|left, right| left.0.total_cmp(&right.0)).map(|(_, known)| known)
}
