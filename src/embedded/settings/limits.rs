//! The limits in the settings file.
//!
//! ```toml
//! [limits]
//! "slack/*" = "50/60s"
//! "openai/main" = ["500/60s", { request_count = 30000, window = "60s", dimension = "tokens" }]
//!
//! [limits."jira/our-app".scopes]
//! "site/*" = "100/1s"
//! ```

use serde::Deserialize;
use serde_json::Value;

use super::declared::{LIMITS, deserialize, parse_with_scopes};
use super::upstream_table::FileLimit;
use crate::engine::accounting::ledger::Setting;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::rate::{Limits, RateLimit};
use crate::spelling::{self, Redacted};
use crate::wire::fields::BadField;

/// An entry that is written like an upstream.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    rate_limits: Value,
}

/// Parses the limits of one pattern of connections, and those of their scopes.
pub(super) fn parse(name: &str, value: Value) -> Result<Vec<Setting>, BadField> {
    parse_with_scopes(LIMITS, name, value, |own, key, value| {
        parse_policy(own, &key, value).map(Some)
    })
}

fn parse_policy(own: &str, names: &ConnectionKey, value: Value) -> Result<Setting, BadField> {
    let limits = if value.get("rate_limits").is_some() {
        let Table { rate_limits } = deserialize(own, value)?;
        parse_limits(&format!("{own}.rate_limits"), rate_limits)?
    } else {
        parse_limits(own, value)?
    };
    Ok(Setting::Limits(LimitPattern::of(names), limits, false))
}

/// Parses the limits of a connection. `own` is their path.
pub(super) fn parse_limits(own: &str, value: Value) -> Result<Limits, BadField> {
    let mut limits = Vec::new();
    if let Value::Array(values) = value {
        for (index, value) in values.into_iter().enumerate() {
            limits.extend(parse_entry(&format!("{own}[{index}]"), value)?);
        }
    } else {
        limits = parse_entry(own, value)?;
    }
    Limits::new(limits).map_err(|invalid| BadField::new(own, invalid))
}

/// Parses a table with one limit, or a text with one or more. `own` is its path.
///
/// # Errors
/// Names the invalid field.
pub(super) fn parse_entry(own: &str, value: Value) -> Result<Vec<RateLimit>, BadField> {
    let parsed = match value {
        Value::String(text) => {
            spelling::limits(&text).map_err(|rule| format!("is {:?}; {rule}", Redacted::new(&text)))
        }
        Value::Object(_) => deserialize::<FileLimit>(own, value)?.parse().map(|limit| vec![limit]),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::Array(_) => {
            Err(format!(r#"is {value}; it must be a limit, such as "50/60s""#))
        }
    };
    parsed.map_err(|rule| BadField::new(own, rule))
}
