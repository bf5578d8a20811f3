//! What the settings file declares for the cluster: limits, allocations, pauses and upstreams.

use std::collections::BTreeMap;
use std::sync::Arc;

use prost::Message as _;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::table::GATEWAY;
use super::{Reader, SettingsProblem, allocations, limits, pauses, upstreams};
use crate::engine::accounting::ledger::{
    Fingerprint, MAX_POLICIES, MAX_UPSTREAMS, Setting, StateEntry, Subject,
};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::warnings;
use crate::gateway::GatewayConfig;
use crate::spelling::Redacted;
use crate::spelling::printable;
use crate::wire::admin::within_scope;
use crate::wire::fields::BadField;
use crate::wire::state::{fingerprint, to_entry};

pub(super) const LIMITS: &str = "limits";
pub(super) const ALLOCATIONS: &str = "allocations";
pub(super) const PAUSES: &str = "pauses";
pub(super) const UPSTREAMS: &str = "upstreams";

/// The field of a connection's entry that has the entries of its scopes.
const SCOPES: &str = "scopes";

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
        self.read_table(LIMITS, MAX_POLICIES, example, &mut all, limits::parse);
        let example = "api = { rate = 100 }";
        self.read_table(ALLOCATIONS, MAX_POLICIES, example, &mut all, allocations::parse);
        let example = r#""slack/acme" = true"#;
        self.read_table(PAUSES, MAX_POLICIES, example, &mut all, pauses::parse);
        let concerns_gateway = |problem: &SettingsProblem| matches!(problem, SettingsProblem::Value { setting, .. } if setting.key.heading == GATEWAY);
        if !self.problems.iter().any(concerns_gateway) {
            let example = "[upstreams.openai]";
            let mut warnings = Vec::new();
            self.read_table(UPSTREAMS, MAX_UPSTREAMS, example, &mut all, |name, value| {
                Ok(vec![upstreams::parse(name, value, gateway, &mut warnings)?])
            });
            self.warnings.extend(warnings);
        }
        for (setting, _) in all.values() {
            if let Setting::Limits(pattern, limits, _) = setting {
                self.warnings.extend(
                    warnings::of_policy(pattern, limits).iter().map(|warning| printable(warning)),
                );
            }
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
        mut parse: impl FnMut(&str, Value) -> Result<Vec<Setting>, BadField>,
    ) {
        let Some((path, entries)) = self.tables.remove(table) else { return };
        let mut refuse =
            |invalid| self.problems.push(SettingsProblem::Entry { path: path.clone(), invalid });
        let Ok(Value::Object(entries)) = serde_json::to_value(entries) else {
            let rule = format!("must be a table with entries such as {example}");
            return refuse(BadField::new(table, rule));
        };
        let count: usize = entries.values().map(entry_count).sum();
        if count > max_entries {
            let rule = format!("has {count} entries: must have at most {max_entries}");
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
    let shown = Redacted::new(name);
    if !name.is_empty() && name.chars().all(is_bare) {
        format!("{table}.{shown}")
    } else {
        format!("{table}.{shown:?}")
    }
}

/// How many entries a value stands for: its own, and one for each of its scopes.
fn entry_count(value: &Value) -> usize {
    let Some(Value::Object(scopes)) = value.get(SCOPES) else { return 1 };
    scopes.len() + usize::from(value.as_object().is_some_and(|fields| fields.len() > 1))
}

/// Parses the entry of a connection, and those in its field `scopes`. `parse` gets the path, the
/// key and the value of each. An entry that has only scopes sets nothing for its connection.
pub(super) fn parse_with_scopes(
    table: &str,
    name: &str,
    mut value: Value,
    parse: impl Fn(&str, ConnectionKey, Value) -> Result<Option<Setting>, BadField>,
) -> Result<Vec<Setting>, BadField> {
    let own = field(table, name);
    let key = parse_key(&own, name)?;
    let path = field(&own, SCOPES);
    let scopes = match value.as_object_mut().and_then(|fields| fields.remove(SCOPES)) {
        None => return Ok(Vec::from_iter(parse(&own, key, value)?)),
        Some(Value::Object(scopes)) => scopes,
        Some(other) => {
            let rule = format!("is {other}; it must be a table whose keys are names of scopes");
            return Err(BadField::new(path, rule));
        }
    };
    let mut settings = Vec::new();
    if value.as_object().is_some_and(|fields| !fields.is_empty()) {
        settings.extend(parse(&own, key.clone(), value)?);
    }
    for (scope, value) in scopes {
        let own = field(&path, &scope);
        let key = within_scope(key.clone(), Some(&scope));
        settings.extend(parse(&own, key.map_err(|bad| BadField::new(&own, bad.rule))?, value)?);
    }
    Ok(settings)
}

/// Parses the name of an entry as `PLATFORM/CONNECTION`. `own` is its path.
fn parse_key(own: &str, name: &str) -> Result<ConnectionKey, BadField> {
    let rule = r#"must be named PLATFORM/CONNECTION in quotes, such as "slack/acme""#;
    let (platform, connection) = name.split_once('/').ok_or_else(|| BadField::new(own, rule))?;
    ConnectionKey::new(platform, connection).map_err(|invalid| BadField::new(own, invalid))
}

/// Deserializes the entry with the path `own`, or names its invalid field.
pub(super) fn deserialize<T: DeserializeOwned>(own: &str, value: Value) -> Result<T, BadField> {
    serde_path_to_error::deserialize(value).map_err(|error| {
        let path = error.path().to_string();
        let rule = error.inner().to_string();
        // A list that may be a single value is parsed as a whole, and names its entry itself.
        let (entry, rule) =
            rule.split_once(": ").filter(|_| rule.starts_with('[')).unwrap_or(("", &rule));
        match path.as_str() {
            "." => BadField::new(own, rule),
            path => BadField::new(format!("{path}{entry}"), rule).within(own),
        }
    })
}
