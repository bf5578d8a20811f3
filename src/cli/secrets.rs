//! Keeps secrets out of the output that libraries format: the errors of clap, and JSON.

use clap::error::{ContextKind, ContextValue, ErrorKind};
use serde_json::Value;

use crate::gateway::without_keys;
use crate::spelling::{Redacted, safe_message};

/// The message of clap, if it must not be printed as it is.
pub(super) fn changed_message(error: &clap::Error) -> Option<String> {
    if !error.use_stderr() || error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        return None;
    }
    let message = error.to_string();
    let mut shown = message.clone();
    let flag = error.get(ContextKind::InvalidArg).map(ToString::to_string).unwrap_or_default();
    for (_, quoted) in error.context() {
        if let ContextValue::String(typed) = quoted {
            let text = if flag.starts_with("--route") { &without_keys(typed) } else { typed };
            shown = shown.replace(typed.as_str(), &Redacted::new(text).unescaped());
        }
    }
    Some(safe_message(&shown)).filter(|shown| *shown != message)
}

/// Applies `hide` to each text and key. Applied to the encoded value, it could break the syntax.
pub(super) fn hide_in_json(value: Value, hide: fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => hide(&text).into(),
        Value::Array(items) => items.into_iter().map(|item| hide_in_json(item, hide)).collect(),
        Value::Object(fields) => {
            let fields =
                fields.into_iter().map(|(key, value)| (hide(&key), hide_in_json(value, hide)));
            Value::Object(fields.collect())
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value,
    }
}
