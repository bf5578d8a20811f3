//! The upstreams in the settings file.
//!
//! ```toml
//! [upstreams.openai]
//! url = "https://api.openai.com"
//! rate_limits = [{ request_count = 500, window = "60s" }]
//!
//! [upstreams.github]
//! preset = "github"
//! follow = true
//! ```

use serde_json::Value;

use super::UpstreamFields;
use super::declared::{UPSTREAMS, deserialize};
use super::presets::{self, Preset};
use crate::engine::accounting::ledger::Setting;
use crate::gateway::{GatewayConfig, clarify_routes, encode_upstream};
use crate::spelling::{Redacted, switch};
use crate::wire::fields::BadField;

/// The key that names a preset. It is no field, because only the resulting definition is stored.
pub(super) const PRESET: &str = "preset";

/// The key that lets limits follow the platform. It is no field either.
const FOLLOW: &str = "follow";

/// Parses the table of one upstream.
pub(super) fn parse(
    name: &str,
    mut table: Value,
    gateway: &GatewayConfig,
    warnings: &mut Vec<String>,
) -> Result<Setting, BadField> {
    let own = format!("{UPSTREAMS}.{}", Redacted::new(name));
    let [preset, follow] = [PRESET, FOLLOW].map(|key| table.as_object_mut()?.remove(key));
    let mut fields: UpstreamFields = deserialize(&own, table)?;
    let preset = preset.as_ref().map(parse_preset).transpose().map_err(|bad| bad.within(&own))?;
    let reported = preset.as_ref().map(|preset| preset.reported.clone());
    if let Some(preset) = preset {
        fields = preset.with(fields);
    }
    if follow.as_ref().map_or(Ok(false), parse_follow).map_err(|bad| bad.within(&own))? {
        let bad = |reason| BadField::new(FOLLOW, format!("is set, but {reason}")).within(&own);
        fields = fields.following(reported.as_deref()).map_err(bad)?;
    }
    let mut message = fields.into_message(name);
    warnings.extend(
        clarify_routes(&mut message).into_iter().map(|warning| warning.within(&own).to_string()),
    );
    let encoded = encode_upstream(message, gateway);
    let (name, upstream) = encoded.map_err(|invalid| invalid.within(&own))?;
    Ok(Setting::Upstream(name, upstream))
}

fn parse_follow(value: &Value) -> Result<bool, BadField> {
    value.as_bool().or_else(|| switch(value.as_str()?)).ok_or_else(|| {
        let rule =
            "it must be true or false; options belong to a limit, as in 9/1m:follow:leave=5%";
        BadField::new(FOLLOW, format!("is {}; {rule}", Redacted::new(&value.to_string())))
    })
}

fn parse_preset(value: &Value) -> Result<Preset, BadField> {
    let name = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    presets::preset(&name.trim().to_ascii_lowercase()).ok_or_else(|| {
        let name = Redacted::new(&name);
        let known = presets::names().join(", ");
        BadField::new(PRESET, format!("is {name:?}; it must be one of {known}"))
    })
}
