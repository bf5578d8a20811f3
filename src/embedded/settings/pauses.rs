//! The pauses in the settings file.
//!
//! ```toml
//! [pauses]
//! "slack/acme" = true
//! "jira/acme" = { until = 2030-01-31T06:00:00Z }
//! "jira/our-app".scopes = { "site/acme" = true }
//! ```
//!
//! Must not: accept a length. It would count from the start of each new cluster again.

use serde_json::Value;

use super::declared::{PAUSES, parse_with_scopes};
use crate::engine::accounting::ledger::Setting;
use crate::engine::model::key::ConnectionKey;
use crate::settings::wall_clock;
use crate::wire::fields::BadField;

const RULE: &str = "it must be true, or have an end with an offset from UTC, such as \
                    { until = 2030-01-31T06:00:00Z }";

/// Parses the pause of one connection, and those of its scopes.
pub(super) fn parse(name: &str, value: Value) -> Result<Vec<Setting>, BadField> {
    parse_with_scopes(PAUSES, name, value, parse_one)
}

/// Parses one pause. `None` if it is switched off.
fn parse_one(own: &str, key: ConnectionKey, value: Value) -> Result<Option<Setting>, BadField> {
    if key.connection().ends_with('*') {
        return Err(BadField::new(own, "is a pattern: a pause must name one connection"));
    }
    if key.scope().is_some_and(|scope| scope.ends_with('*')) {
        return Err(BadField::new(own, "is a pattern: a pause must name one scope"));
    }
    let only_field = value.as_object().filter(|fields| fields.len() == 1);
    // An entry with scopes is a table, so it cannot be `true` itself.
    let switch = only_field.and_then(|fields| fields.get("paused")).filter(|is| is.is_boolean());
    let end = match switch.or_else(|| only_field?.get("until")).unwrap_or(&value) {
        Value::Bool(false) => return Ok(None),
        Value::Bool(true) => Some(None),
        Value::Object(fields) if fields.is_empty() => Some(None),
        Value::String(date) => wall_clock::parse(date).map(Some),
        Value::Null | Value::Number(_) | Value::Array(_) | Value::Object(_) => None,
    };
    let end = end.ok_or_else(|| BadField::new(own, format!("is {value}; {RULE}")))?;
    Ok(Some(Setting::Pause(key, end)))
}
