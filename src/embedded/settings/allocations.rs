//! The allocations in the settings file. Their fields are the flags of `turnstile allocations set`.
//!
//! ```toml
//! [allocations]
//! api = { rate = 100 }
//! "slack/acme" = { rate_limits = ["1000/60s"], sharing = "max-min-fair" }
//! ```

use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::declared::{ALLOCATIONS, deserialize, field};
use super::limits::parse_limits;
use super::upstream_table::parsed;
use crate::engine::accounting::ledger::Setting;
use crate::engine::model::pattern::LimitPattern;
use crate::spelling;
use crate::wire::allocation::{ParsedResource, parse_resource_limit};
use crate::wire::fields::{BadField, to_limits};
use crate::wire::state::parse_sharing_name;
use crate::wire::v1;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table, such as { rate = 100 }")]
struct Fields {
    #[serde(default, deserialize_with = "rate")]
    rate: Option<f64>,
    burst: Option<f64>,
    #[serde(alias = "limits", alias = "limit")]
    rate_limits: Option<Value>,
    sharing: Option<String>,
    #[serde(default, deserialize_with = "rate")]
    static_rate: Option<f64>,
    #[serde(default, deserialize_with = "part")]
    leasable: Option<f64>,
}

fn rate<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<f64>, D::Error> {
    parsed(deserializer, spelling::rate).map(Some)
}

fn part<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<f64>, D::Error> {
    parsed(deserializer, spelling::part).map(Some)
}

/// Parses one allocation as its limits, unless its rate is 0, and how clients share them.
pub(super) fn parse(name: &str, value: Value) -> Result<Vec<Setting>, BadField> {
    let own = field(ALLOCATIONS, name);
    let Fields { rate, burst, rate_limits, sharing, static_rate, leasable } =
        deserialize(&own, value)?;
    let refused = |rule: &str| Err(BadField::new(own.as_str(), rule));
    let sharing = sharing.as_deref().map(parse_sharing_name).transpose();
    let sharing = sharing.map_err(|bad| bad.within(&own))?.unwrap_or_default();
    if rate.is_some() == rate_limits.is_some() {
        return refused("must have either rate or rate_limits");
    }
    if burst.is_some() && rate.is_none() {
        return refused("has a burst without a rate: remove it");
    }
    if static_rate.is_some() != (sharing == v1::SharingPolicy::Static) {
        return refused(r#"must have both sharing = "static" and static_rate, or neither"#);
    }
    let limits = rate_limits.map(|limits| parse_limits(&format!("{own}.rate_limits"), limits));
    let message = v1::ResourceLimit {
        resource_id: name.to_owned(),
        rate: rate.unwrap_or_default(),
        burst,
        limits: limits.transpose()?.map(|limits| to_limits(&limits)).unwrap_or_default(),
        sharing: sharing.into(),
        static_rate: static_rate.unwrap_or_default(),
        leasable,
    };
    let ParsedResource { key, limits, settings } =
        parse_resource_limit(&message).map_err(|bad| bad.within(&own))?;
    let pattern = LimitPattern::new(key.platform(), key.connection());
    let pattern = pattern.map_err(|invalid| BadField::new(own, invalid))?;
    let limits = limits.map(|limits| Setting::Limits(pattern, limits, false));
    Ok(limits.into_iter().chain([Setting::Sharing(key, settings)]).collect())
}
