//! The settings of `turnstile node`. Flags override the environment, which overrides the file and
//! the defaults.
//!
//! ```text
//! flags, TURNSTILE_*, file, defaults ──► layers ──► merged by figment ──► rules ──► Settings
//!                                          │                                │
//!                                          └─ unknown names ► problems ◄────┘ invalid values
//! ```
//!
//! Promises: [`Settings`] is valid. Otherwise, all problems are reported together, each with its
//! source, its value and the rule.
//!
//! Must not: open, bind or start anything except the settings file.

mod allocations;
mod cluster;
mod declared;
mod deprecated;
mod flags;
mod key;
mod limits;
mod pauses;
mod problem;
mod rule;
mod security;
mod source;
mod upstreams;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::PathBuf;

use figment::Figment;
use figment::value::Value;
use tracing_subscriber::filter::Targets;

use crate::api::FaultInjection;
use crate::config::{NodeConfig, Storage};
use crate::gateway::GatewayConfig;
use rule::ValueRule;
use source::Layer;

pub(crate) use declared::Declaration;
use deprecated::DeprecatedSetting;
pub(crate) use deprecated::{FORMER_NAMES, with_former_flags};
pub(crate) use flags::{SOURCES, SettingsArgs, TESTING, sources_and_examples};
pub(crate) use key::{Key, Origin, PREFIX, SettingSource};
pub(crate) use limits::parse_one as parse_file_limit;
pub(crate) use problem::SettingsProblem;
pub(crate) use security::Security;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogFormat {
    /// A line of text; the default.
    Text,
    /// One JSON object per line.
    Json,
}

/// All settings of `turnstile node`, valid by construction.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    /// The public address. By default only this machine can reach it.
    pub(crate) listen: SocketAddr,
    /// The source of `listen`, for errors.
    pub(crate) listen_source: SettingSource,
    /// The storage has no default. All others are those of [`NodeConfig`].
    pub(crate) node: NodeConfig,
    /// How many threads run the node's tasks.
    pub(crate) threads: NonZeroUsize,
    pub(crate) security: Security,
    pub(crate) fault_injection: FaultInjection,
    pub(crate) gateway: GatewayConfig,
    /// The limits, allocations, pauses and upstreams of the file.
    pub(crate) declared: Declaration,
    /// By default level info, which is a few lines per hour for an idle node.
    pub(crate) log: Targets,
    pub(crate) log_format: LogFormat,
}

/// A setting as `turnstile config show` prints it.
#[derive(Debug)]
pub(crate) struct ReportedSetting {
    pub(crate) source: SettingSource,
    /// The value as in the file. `None` if the setting has no value and no default.
    pub(crate) value: Option<serde_json::Value>,
    /// The setting that overrides this one: `--data` and `--memory` exclude each other.
    pub(crate) overruled_by: Option<SettingSource>,
}

/// The result of reading all sources.
#[derive(Debug)]
pub(crate) struct Loaded {
    /// All settings in the order of [`Key::ALL`].
    pub(crate) reported: Vec<ReportedSetting>,
    pub(crate) settings: Result<Settings, Vec<SettingsProblem>>,
    /// What the command warns of: settings with former names, and unknown variables.
    pub(crate) warnings: Vec<String>,
    /// The settings file, if there is one.
    pub(crate) file: Option<PathBuf>,
}

pub(crate) fn load(flags: &SettingsArgs, environment: &BTreeMap<OsString, OsString>) -> Loaded {
    let mut problems = Vec::new();
    let (mut layers, mut warnings) = (Vec::new(), Vec::new());
    let path_of_flag = flags.config.clone().map(|path| ("--config", path));
    let path =
        path_of_flag.or_else(|| Some((source::FILE_VARIABLE, source::file_variable(environment)?)));
    let file = path.as_ref().map(|(_, path)| path.clone());
    if let Some((named_by, path)) = path {
        match crate::spelling::read(&path) {
            Ok(text) => layers.push(Layer::file(&path, &text, &mut problems)),
            Err(source) => problems.push(SettingsProblem::Unreadable { named_by, path, source }),
        }
    }
    layers.extend([
        Layer::environment(environment, &mut problems, &mut warnings),
        Layer::flags(flags.values()),
    ]);
    let deprecated =
        layers.iter_mut().flat_map(|layer| layer.rename_former(&mut problems)).collect();
    let merged = layers.into_iter().fold(Figment::from(Layer::defaults()), Figment::merge);

    let mut reader = Reader { merged, problems, deprecated };
    let settings = reader.settings();
    let heals = settings.as_ref().map(|settings| settings.node.heals());
    if let Some(Err(reason)) = heals.clone() {
        reader
            .problems
            .push(SettingsProblem::CannotHeal { heal: reader.source(Key::Heal), reason });
    }
    let (data, memory) = (reader.source(Key::Data), reader.source(Key::Memory));
    let mut reported: Vec<ReportedSetting> =
        Key::ALL.into_iter().map(|key| reader.reported(key)).collect();
    let settings = settings.filter(|_| reader.problems.is_empty()).ok_or(reader.problems);
    let cluster = settings.as_ref().ok().and_then(|settings| settings.node.cluster.as_ref());
    if let (Some(cluster), Some(Ok(heals))) = (cluster, heals) {
        // These defaults depend on other settings.
        for (key, value) in [(Key::Expect, cluster.expect.get().into()), (Key::Heal, heals.into())]
        {
            if let Some(row) = reported.iter_mut().find(|row| row.source.key == key) {
                row.value = Some(value);
            }
        }
    }
    let reported = mark_overruled(reported, settings.as_ref().ok(), &data, &memory);
    warnings.extend(reader.deprecated.iter().map(ToString::to_string));
    Loaded { reported, settings, warnings, file }
}

/// Marks `--data` or `--memory` if the other one overrides it.
fn mark_overruled(
    mut reported: Vec<ReportedSetting>,
    settings: Option<&Settings>,
    data: &SettingSource,
    memory: &SettingSource,
) -> Vec<ReportedSetting> {
    let winner = match settings.map(|settings| &settings.node.storage) {
        Some(Storage::Memory) => memory,
        Some(Storage::Disk(_)) => data,
        None => return reported,
    };
    for row in &mut reported {
        let key = row.source.key;
        let is_lost_data = key == Key::Data && winner == memory && row.value.is_some();
        let is_lost_memory = key == Key::Memory && winner == data && row.value == Some(true.into());
        row.overruled_by = (is_lost_data || is_lost_memory).then(|| winner.clone());
    }
    reported
}

/// The merged sources, and the problems found so far.
struct Reader {
    merged: Figment,
    problems: Vec<SettingsProblem>,
    deprecated: Vec<DeprecatedSetting>,
}

impl Reader {
    /// Returns `None` if there are problems.
    fn settings(&mut self) -> Option<Settings> {
        let listen = self.read(Key::Listen, &rule::ADDRESS);
        let storage = self.storage();
        let expected_node = self.read(Key::ExpectedNode, &rule::NODE);
        let mut cluster = self.cluster();
        let cold_start_hold = self.read(Key::ColdStartHold, &rule::SPAN);
        let states_hold = self.source(Key::ColdStartHold).origin != Origin::Default;
        let security = self.security(listen, cluster.as_mut().and_then(Option::as_mut));
        let fault_injection = self.read(Key::EnableFaultInjection, &rule::SWITCH);
        let threads = self.read(Key::Threads, &rule::THREADS);
        let shards = self.read(Key::Shards, &rule::SHARDS);
        let max_waiters = self.read(Key::MaxWaitersPerConnection, &rule::COUNT);
        let max_keys = self.read(Key::MaxKeys, &rule::COUNT);
        let max_in_flight = self.read(Key::MaxInFlight, &rule::COUNT);
        let client_timeout = self.read(Key::ClientTimeout, &rule::CLIENT_TIMEOUT);
        let strict_limits = self.read(Key::StrictLimits, &rule::SWITCH);
        let gateway = self.gateway();
        let declared = self.declaration(gateway.as_ref());
        let log = self.read(Key::Log, &rule::FILTER);
        let log_format = self.read(Key::LogFormat, &rule::FORMAT);
        Some(Settings {
            listen: listen?,
            listen_source: self.source(Key::Listen),
            node: NodeConfig {
                storage: storage?,
                expected_node,
                counts_downtime: false,
                shards: shards?,
                max_waiters_per_connection: max_waiters?.get(),
                max_keys: max_keys?.get(),
                max_in_flight: max_in_flight?.get(),
                client_timeout: client_timeout?,
                cluster: cluster?,
                cold_start_hold: cold_start_hold.map(|hold| states_hold.then_some(hold))?,
                strict_limits: strict_limits?,
            },
            threads: threads?,
            security: security?,
            fault_injection: if fault_injection? {
                FaultInjection::Enabled
            } else {
                FaultInjection::Disabled
            },
            gateway: gateway?,
            declared,
            log: log?,
            log_format: log_format?,
        })
    }

    /// The directory or memory, whichever comes from the stronger source.
    fn storage(&mut self) -> Option<Storage> {
        let is_set = self.value(Key::Data).is_some();
        let directory = self.read(Key::Data, &rule::DIRECTORY);
        let in_memory = self.read(Key::Memory, &rule::SWITCH)?;
        let (data, memory) = (self.source(Key::Data), self.source(Key::Memory));
        match (is_set, in_memory) {
            (false, false) => {
                // A file that could not be read may contain it.
                if !self.problems.iter().any(SettingsProblem::hides_settings) {
                    self.problems.push(SettingsProblem::NoStorage);
                }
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
    fn read<T>(&mut self, key: Key, rule: &ValueRule<T>) -> Option<T> {
        let value = self.value(key)?;
        let read = (rule.read)(&value);
        if read.is_none() {
            let value = rule::shown(&value);
            self.problems.push(SettingsProblem::Value {
                setting: self.source(key),
                value,
                rule: rule.text,
            });
        }
        read
    }

    fn value(&self, key: Key) -> Option<Value> {
        self.merged.find_value(key.name()).ok()
    }

    fn source(&self, key: Key) -> SettingSource {
        let origin = source::origin_of(self.merged.find_metadata(key.name()));
        let mut former = self.deprecated.iter().map(|DeprecatedSetting(source)| source);
        let former = former.find(|source| source.key == key && source.origin == origin);
        SettingSource { key, origin, name: former.map_or(key.name(), |source| source.name) }
    }

    fn reported(&self, key: Key) -> ReportedSetting {
        let value = self.value(key).and_then(|value| serde_json::to_value(value).ok());
        ReportedSetting { source: self.source(key), value, overruled_by: None }
    }
}

/// The environment of this process.
pub(crate) fn environment() -> BTreeMap<OsString, OsString> {
    std::env::vars_os().collect()
}
