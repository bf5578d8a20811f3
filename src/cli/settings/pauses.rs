//! The pauses in the settings file.
//!
//! ```toml
//! [pauses]
//! "slack/acme" = true
//! "jira/acme" = { until = 2030-01-31T06:00:00Z }
//! ```
//!
//! Must not: accept a length. It would count from the start of each new cluster again.

use serde_json::Value;

use super::declared::{PAUSES, field, parse_key};
use crate::cli::wall_clock;
use crate::engine::ledger::Setting;
use crate::wire::fields::BadField;

const RULE: &str = "it must be true, or have an end with an offset from UTC, such as \
                    { until = 2030-01-31T06:00:00Z }";

/// Parses one pause. `None` if it is switched off.
pub(super) fn parse(name: &str, value: Value) -> Result<Option<Setting>, BadField> {
    let own = field(PAUSES, name);
    let key = parse_key(&own, name)?;
    if name.ends_with('*') {
        return Err(BadField::new(own, "is a pattern: a pause must name one connection"));
    }
    let only_field = value.as_object().filter(|fields| fields.len() == 1);
    let end = match only_field.and_then(|fields| fields.get("until")).unwrap_or(&value) {
        Value::Bool(false) => return Ok(None),
        Value::Bool(true) => Some(None),
        Value::Object(fields) if fields.is_empty() => Some(None),
        Value::String(date) => wall_clock::parse(date).map(Some),
        Value::Null | Value::Number(_) | Value::Array(_) | Value::Object(_) => None,
    };
    let end = end.ok_or_else(|| BadField::new(own, format!("is {value}; {RULE}")))?;
    Ok(Some(Setting::Pause(key, end)))
}
