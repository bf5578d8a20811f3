//! What the settings file declares for the cluster: limits, allocations, pauses and upstreams.

use std::collections::BTreeMap;
use std::sync::Arc;

use prost::Message as _;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::table::GATEWAY;
use super::{Reader, SettingsProblem, allocations, limits, pauses, upstreams};
use crate::engine::key::ConnectionKey;
use crate::engine::ledger::{
    Fingerprint, MAX_POLICIES, MAX_UPSTREAMS, Setting, StateEntry, Subject,
};
use crate::gateway::GatewayConfig;
use crate::wire::fields::BadField;
use crate::wire::state::{fingerprint, to_entry};

pub(super) const LIMITS: &str = "limits";
pub(super) const ALLOCATIONS: &str = "allocations";
pub(super) const PAUSES: &str = "pauses";
pub(super) const UPSTREAMS: &str = "upstreams";

/// The tables that only the file can have.
pub(super) const TABLES: [&str; 4] = [LIMITS, ALLOCATIONS, PAUSES, UPSTREAMS];

/// The entries of a settings file.
#[derive(Debug, Clone)]
pub(crate) struct Declaration {
    /// Equal for files with the same entries, however they are written.
    pub(crate) fingerprint: Fingerprint,
    pub(crate) settings: Arc<[Setting]>,
}

impl Declaration {
    fn new(settings: impl Iterator<Item = Setting>) -> Self {
        let settings: Arc<[Setting]> = settings.collect();
        // As messages, because their bytes stay the same in later releases.
        let messages = settings.iter().cloned().filter_map(|setting| {
            to_entry(&StateEntry::Setting { setting, is_declared: true, has_key: false }).ok()
        });
        let bytes: Vec<u8> =
            messages.flat_map(|one| one.encode_length_delimited_to_vec()).collect();
        Self { fingerprint: fingerprint(&bytes), settings }
    }
}

impl Reader {
    /// The valid entries of the settings file. Upstreams need valid settings of the gateway.
    pub(super) fn declaration(&mut self, gateway: &GatewayConfig) -> Declaration {
        let mut all = BTreeMap::new();
        let example = r#""slack/*" = "50/60s""#;
        self.read_table(LIMITS, MAX_POLICIES, example, &mut all, |name, value| {
            Ok(vec![limits::parse(name, value)?])
        });
        let example = "api = { rate = 100 }";
        self.read_table(ALLOCATIONS, MAX_POLICIES, example, &mut all, allocations::parse);
        let example = r#""slack/acme" = true"#;
        self.read_table(PAUSES, MAX_POLICIES, example, &mut all, |name, value| {
            Ok(pauses::parse(name, value)?.into_iter().collect())
        });
        let concerns_gateway = |problem: &SettingsProblem| matches!(problem, SettingsProblem::Value { setting, .. } if setting.key.heading == GATEWAY);
        if !self.problems.iter().any(concerns_gateway) {
            let example = "[upstreams.openai]";
            self.read_table(UPSTREAMS, MAX_UPSTREAMS, example, &mut all, |name, value| {
                Ok(vec![upstreams::parse(name, value, gateway)?])
            });
        }
        Declaration::new(all.into_values().map(|(setting, _)| setting))
    }

    /// Adds the settings of a table to `all`, each with the field that declares it.
    fn read_table(
        &mut self,
        table: &str,
        max_entries: usize,
        example: &str,
        all: &mut BTreeMap<Subject, (Setting, String)>,
        parse: impl Fn(&str, Value) -> Result<Vec<Setting>, BadField>,
    ) {
        let Some((path, entries)) = self.tables.remove(table) else { return };
        let mut refuse =
            |invalid| self.problems.push(SettingsProblem::Entry { path: path.clone(), invalid });
        let Ok(Value::Object(entries)) = serde_json::to_value(entries) else {
            let rule = format!("must be a table with entries such as {example}");
            return refuse(BadField::new(table, rule));
        };
        if entries.len() > max_entries {
            let rule = format!("has {} entries: must have at most {max_entries}", entries.len());
            return refuse(BadField::new(table, rule));
        }
        for (name, value) in entries {
            let own = field(table, &name);
            for setting in parse(&name, value).map_err(&mut refuse).unwrap_or_default() {
                if let Some((_, other)) = all.insert(setting.subject(), (setting, own.clone())) {
                    let rule = format!("is the same connection as {other}: remove one of them");
                    refuse(BadField::new(own, rule));
                    break;
                }
            }
        }
    }
}

/// The path of an entry, as TOML writes it.
pub(super) fn field(table: &str, name: &str) -> String {
    let is_bare = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
    if !name.is_empty() && name.chars().all(is_bare) {
        format!("{table}.{name}")
    } else {
        format!("{table}.{name:?}")
    }
}

/// Parses the name of an entry as `PLATFORM/CONNECTION`. `own` is its path.
pub(super) fn parse_key(own: &str, name: &str) -> Result<ConnectionKey, BadField> {
    let rule = r#"must be named PLATFORM/CONNECTION in quotes, such as "slack/acme""#;
    let (platform, connection) = name.split_once('/').ok_or_else(|| BadField::new(own, rule))?;
    ConnectionKey::new(platform, connection).map_err(|invalid| BadField::new(own, invalid))
}

/// Deserializes the entry with the path `own`, or names its invalid field.
pub(super) fn deserialize<T: DeserializeOwned>(own: &str, value: Value) -> Result<T, BadField> {
    serde_path_to_error::deserialize(value).map_err(|error| {
        let (path, rule) = (error.path().to_string(), error.inner().to_string());
        // A list that may be a single value is parsed as a whole, and names its entry itself.
        let (entry, rule) =
            rule.split_once(": ").filter(|_| rule.starts_with('[')).unwrap_or(("", &rule));
        match path.as_str() {
            "." => BadField::new(own, rule),
            path => BadField::new(format!("{path}{entry}"), rule).within(own),
        }
    })
}
