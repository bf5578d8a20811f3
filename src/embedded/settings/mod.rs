//! The settings of a node. Flags or the calls of a program override the environment, which
//! overrides the file and the defaults. [`table`] declares each of them.
//!
//! ```text
//! flags, TURNSTILE_*, file, defaults ──► the strongest value ──► its rule ──► Values
//!                  │                                                │
//!                  └─ unknown names ──► problems ◄── invalid values ┘
//! ```
//!
//! Promises: [`Values`] is valid. Otherwise, up to 100 problems are reported together, each with
//! its source, its value and the rule.
//!
//! Must not: open, bind or start anything except the settings file.

mod allocations;
pub mod by_name;
mod checkpoint;
mod cluster;
mod declared;
mod file;
mod following;
pub mod key;
mod limits;
mod overrides;
#[cfg(test)]
mod pages;
mod pauses;
pub mod presets;
mod problem;
mod proxy;
mod rule;
mod security;
mod source;
pub mod table;
pub mod upstream_fields;
mod upstream_table;
mod upstreams;
pub mod wall_clock;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;

use toml::Value;
use tracing::level_filters::LevelFilter;

use crate::api::Bounds;
use crate::checkpoint::CheckpointPlace;
use crate::config::{NodeConfig, StatedBounds, Storage};
use crate::gateway::GatewayConfig;
use crate::spelling::Redacted;
use key::{Key, Setting};
use proxy::ProxyVariables;
use source::Given;
use table::{
    CHECKPOINT, COLD_START_HOLD, DATA, EXPECT, EXPECTED_NODE, HEAL, LISTEN, MAX_IN_FLIGHT,
    MAX_KEYS, MAX_WAITERS_PER_CONNECTION, MEMORY, PROBE_LISTEN, ProcessSettings,
};

pub(crate) use declared::Declaration;
pub use key::{Origin, PREFIX, SettingSource};
pub use overrides::{EMBEDDED_DATA, Overrides};
pub use problem::SettingsProblem;
pub use rule::Syntax;
pub use security::Security;
pub use source::FILE_VARIABLE;
pub use table::TESTING;
pub use upstream_fields::UpstreamFields;

/// The variable with the public addresses of the nodes, separated by commas. It is for client
/// commands and is not a setting of `turnstile node`.
pub const NODES_VARIABLE: &str = "TURNSTILE_NODES";

pub const DEFAULT_NODE: &str = "127.0.0.1:7878";

/// A file that is not meant for this program may have a problem on each line.
const MAX_PROBLEMS: usize = 100;

/// Which events the program logs.
#[derive(Debug, Clone)]
pub struct LogFilter {
    /// The levels of single modules. A later entry overrides an earlier one.
    pub modules: Vec<(String, LevelFilter)>,
    pub others: LevelFilter,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    /// A line of text; the default.
    Text,
    /// One JSON object per line.
    Json,
}

/// The values of all settings, valid by construction.
#[derive(Debug, Clone)]
pub struct Values {
    /// The public address. By default only this machine can reach it.
    pub(crate) listen: SocketAddr,
    /// The source of `listen`, for errors.
    pub(crate) listen_source: SettingSource,
    /// The address for health checks and metrics alone, and its source.
    pub(crate) probe_listen: Option<(SocketAddr, SettingSource)>,
    pub node: NodeConfig,
    /// The name of the user's directory that has the log, in place of the storage of `node`.
    pub(crate) default_data: Option<&'static str>,
    pub(crate) bounds: Bounds,
    pub(crate) checkpoint: Option<CheckpointPlace>,
    pub gateway: GatewayConfig,
    pub otlp_endpoint: Option<String>,
    pub process: ProcessSettings,
    pub security: Security,
    /// The limits, allocations, pauses and upstreams of the file.
    pub(crate) declared: Declaration,
}

/// The configurations whose fields a row of the table can set.
struct LibraryConfig {
    node: NodeConfig,
    bounds: Bounds,
    gateway: GatewayConfig,
    otlp_endpoint: Option<String>,
}

/// A setting as `turnstile config show` prints it.
#[derive(Debug)]
pub struct ReportedSetting {
    pub source: SettingSource,
    /// The value as in the file. `None` if the setting has no value and no default.
    pub value: Option<serde_json::Value>,
    /// The setting that overrides this one: `--data` and `--memory` exclude each other.
    pub overruled_by: Option<SettingSource>,
}

/// The result of reading all sources.
#[derive(Debug)]
pub struct Loaded {
    /// All settings in the order of the table.
    pub reported: Vec<ReportedSetting>,
    pub settings: Result<Values, Vec<SettingsProblem>>,
    /// What the command warns of: settings with former names, and unknown variables.
    pub warnings: Vec<String>,
    /// The settings file, if there is one.
    pub(crate) file: Option<PathBuf>,
}

pub fn load(overrides: &Overrides, environment: &BTreeMap<OsString, OsString>) -> Loaded {
    let mut reader = Reader { given: overrides.defaults(), ..Reader::default() };
    let path =
        overrides.file().or_else(|| Some((FILE_VARIABLE, source::file_variable(environment)?)));
    let file = path.as_ref().map(|(_, path)| path.clone());
    if let Some((named_by, path)) = path {
        match file::read(&path) {
            Ok(text) => reader.add_file(&path, &text),
            Err(source) => {
                let path = Redacted::long(&path.to_string_lossy());
                reader.problems.push(SettingsProblem::Unreadable { named_by, path, source })
            }
        }
    }
    for (name, value) in environment {
        reader.add_variable(&name.to_string_lossy(), value);
    }
    reader.proxy_variables = ProxyVariables::of(environment);
    reader.add_overrides(overrides);
    reader.check_former_names();

    let settings = reader.settings(overrides.default_data).filter(|_| reader.problems.is_empty());
    if reader.problems.len() > MAX_PROBLEMS {
        reader.problems.truncate(MAX_PROBLEMS);
        reader.problems.push(SettingsProblem::More);
    }
    let reported = table::ALL.iter().map(|key| reader.reported(key, settings.as_ref())).collect();
    Loaded { reported, settings: settings.ok_or(reader.problems), warnings: reader.warnings, file }
}

/// What the sources have set, and the problems found so far.
#[derive(Default)]
struct Reader {
    /// From the weakest source to the strongest.
    given: Vec<Given>,
    /// The tables of the file by their names, each with the path of the file.
    tables: BTreeMap<String, (PathBuf, Value)>,
    proxy_variables: ProxyVariables,
    problems: Vec<SettingsProblem>,
    warnings: Vec<String>,
}

impl Reader {
    /// Reads all settings, even after one was invalid. The result is valid only without problems.
    fn settings(&mut self, default_data: Option<&'static str>) -> Option<Values> {
        let listen = self.read(LISTEN);
        let probe_listen =
            self.read(PROBE_LISTEN).map(|address| (address, self.source(PROBE_LISTEN.key)));
        let storage = self.storage();
        let expected_node = self.read(EXPECTED_NODE);
        let mut cluster = self.cluster();
        let checkpoint = self.checkpoint(cluster.as_ref().and_then(Option::as_ref));
        let hold = self.read(COLD_START_HOLD);
        let security = self.security(listen, cluster.as_mut().and_then(Option::as_mut));
        let mut library = LibraryConfig {
            node: NodeConfig::in_memory(),
            bounds: Bounds::default(),
            gateway: GatewayConfig::default(),
            otlp_endpoint: None,
        };
        let process = table::read(self, &mut library);
        let LibraryConfig { mut node, bounds, mut gateway, otlp_endpoint } = library;
        node.stated = StatedBounds {
            max_waiters_per_connection: self.is_set(MAX_WAITERS_PER_CONNECTION.key),
            max_keys: self.is_set(MAX_KEYS.key),
            max_in_flight: self.is_set(MAX_IN_FLIGHT.key),
        };
        gateway.proxy = self.proxy();
        let declared = self.declaration(&gateway);
        node.cold_start_hold = hold;
        node.storage = storage?;
        node.expected_node = expected_node;
        node.cluster = cluster?;
        let listen = listen?;
        let process = process?;
        let security = security?;
        if let Err(reason) = node.heals() {
            self.problems.push(SettingsProblem::CannotHeal { heal: self.source(HEAL.key), reason });
        }
        let listen_source = self.source(LISTEN.key);
        let is_unstated =
            node.storage == Storage::Memory && self.source(MEMORY.key).origin == Origin::Default;
        let forgets = is_unstated && node.cluster.is_none() && checkpoint.is_none();
        Some(Values {
            listen,
            listen_source,
            probe_listen,
            node,
            default_data: default_data.filter(|_| forgets),
            bounds,
            checkpoint,
            gateway,
            otlp_endpoint,
            process,
            security,
            declared,
        })
    }

    /// The directory or memory, whichever comes from the stronger source.
    fn storage(&mut self) -> Option<Storage> {
        let is_set = self.is_set(DATA.key);
        let directory = self.read(DATA);
        let in_memory = self.read(MEMORY)?;
        let data = self.source(DATA.key);
        let memory = self.source(MEMORY.key);
        match (is_set, in_memory) {
            (false, false) => {
                self.report_missing(SettingsProblem::NoStorage);
                None
            }
            (true, true) if data.origin == memory.origin => {
                self.problems.push(SettingsProblem::TwoStorages { data, memory });
                None
            }
            (true, true) if data.origin < memory.origin => Some(Storage::Memory),
            (false, true) => Some(Storage::Memory),
            (true, _) => directory.map(Storage::Disk),
        }
    }

    /// The value of a setting. `None` if it is not set and has no default, or if it is invalid,
    /// which adds a problem.
    fn read<T>(&mut self, Setting { key, read }: Setting<T>) -> Option<T> {
        let value = self.value(key)?;
        let read = read(&value);
        if read.is_none() {
            let setting = self.source(key);
            let value = rule::shown(&(key.without_secret)(value));
            self.problems.push(SettingsProblem::Value { setting, value });
        }
        read
    }

    /// Adds a problem about a missing setting, unless a file that could not be read may have it.
    fn report_missing(&mut self, problem: SettingsProblem) {
        if !self.problems.iter().any(SettingsProblem::hides_settings) {
            self.problems.push(problem);
        }
    }

    fn strongest(&self, key: Key) -> Option<&Given> {
        self.given.iter().rfind(|(source, _)| source.key == key)
    }

    fn is_set(&self, key: Key) -> bool {
        self.strongest(key).is_some()
    }

    fn value(&self, key: Key) -> Option<Value> {
        self.strongest(key).map(|(_, value)| value.clone()).or_else(key.default)
    }

    fn source(&self, key: Key) -> SettingSource {
        let default = SettingSource { key, origin: Origin::Default, name: key.name };
        self.strongest(key).map_or(default, |(source, _)| source.clone())
    }

    /// A setting as it is in force. `values` is `None` if the settings are invalid.
    fn reported(&self, key: Key, values: Option<&Values>) -> ReportedSetting {
        let node = values.map(|values| &values.node);
        let value = match node.and_then(|node| Some((node.cluster.as_ref()?, node.heals().ok()?))) {
            // These defaults depend on other settings.
            Some((cluster, _)) if key == EXPECT.key => Some(cluster.expect.get().into()),
            Some((_, heals)) if key == HEAL.key => Some(heals.into()),
            Some(_) if key == CHECKPOINT.key && !self.is_set(key) => values
                .and_then(|values| values.checkpoint.as_ref())
                .map(|place| place.to_string().into()),
            _ => self
                .value(key)
                .and_then(|value| serde_json::to_value((key.without_secret)(value)).ok()),
        };
        let winner = match node.map(|node| &node.storage) {
            Some(Storage::Memory) if key == DATA.key && value.is_some() => Some(MEMORY.key),
            Some(Storage::Disk(_)) if key == MEMORY.key && value == Some(true.into()) => {
                Some(DATA.key)
            }
            _ => None,
        };
        let overruled_by = winner.map(|winner| self.source(winner));
        ReportedSetting { source: self.source(key), value, overruled_by }
    }
}

/// The environment of this process.
pub fn environment() -> BTreeMap<OsString, OsString> {
    std::env::vars_os().collect()
}
