//! The lines of an export: JSON objects with one field, which names their kind.
//!
//! The first line is a [`Header`], and the last one an [`End`]. Limits and upstreams have the
//! fields of the HTTP API.
//!
//! Entries refuse unknown fields. So a release without scopes refuses a file that has one, and the
//! version of the layout can stay.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};

use super::budget::BudgetFields;
use crate::engine::accounting::limiter::MAX_REMAINING;
use crate::engine::base::format::RELEASE;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::rate::Limits;
use crate::gateway::{JsonNamedUpstream, JsonUpstream, json_field, parse_upstream};
use crate::spelling::Redacted;
use crate::wire::admin::{to_pattern, within_scope};
use crate::wire::fields::{self, BadField, to_duration, to_key, to_limit, to_limits};
use crate::wire::json::JsonLimit;
use crate::wire::json::value::{
    WholeNumber, in_seconds, optional, optional_positive, parse_seconds, positive,
};
use crate::wire::state::{parse_allocation, parse_charges, remaining_of, to_counted};
use crate::wire::v1;
use crate::wire::v1::state_entry::Entry;

/// The version of the file's layout.
pub const VERSION: u32 = 1;

/// The oldest release that reads every line that this release writes.
///
/// A reader refuses a header that names a newer release than its own, and a cluster that refuses
/// its checkpoint does not start. So when lines get a new field, only a file that uses the
/// field may name a newer release.
const OLDEST_READER: &str = "0.3.0";

/// The longest pause with an end. Ledger time can count to 584 years.
const MAX_PAUSE: Duration = Duration::from_secs(600 * 365 * 24 * 3600);

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Line {
    TurnstileExport(Header),
    Limits(LimitsLine),
    Allocation(AllocationLine),
    Upstream(Box<UpstreamLine>),
    Pause(PauseLine),
    Charges(ChargesLine),
    End(End),
}

/// Where an export comes from. Unknown fields are allowed, so that a newer one is recognized.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Header {
    #[serde(deserialize_with = "positive")]
    pub version: u32,
    /// The oldest release that can read the file.
    pub release: String,
    /// The release that wrote the file, for people. Empty before 0.4.0.
    #[serde(default)]
    pub written_by: String,
    /// Random. The cluster recognizes a repeated import by it.
    #[serde(default)]
    pub id: String,
    #[serde(default)]
    pub cluster: String,
    /// For people. An import does not use it.
    #[serde(default)]
    pub exported_at: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checkpoint: Option<CheckpointHeader>,
}

impl Header {
    /// The header of a new export of this cluster.
    pub fn new(cluster: String, exported_at: String) -> Self {
        Self {
            version: VERSION,
            release: OLDEST_READER.to_owned(),
            written_by: RELEASE.to_owned(),
            id: format!("{:032x}", rand::random::<u128>()),
            cluster,
            exported_at,
            checkpoint: None,
        }
    }
}

/// What only a checkpoint states. An import does not use it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct CheckpointHeader {
    /// Since 1970.
    pub saved_at_millis: u64,
    pub is_final: bool,
    pub left_out_for_millis: u64,
    /// The latest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub losses: Vec<LossFields>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lead: Option<LeadFields>,
}

/// The unsaved charges of a former cluster.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LossFields {
    pub age_millis: u64,
    pub sixteenths: u32,
    pub paced_for_millis: u64,
    pub has_leases: bool,
}

/// How far the cluster may have run ahead of its checkpoint.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LeadFields {
    pub stamp_nanos: u64,
    pub paced_for_millis: u64,
    pub has_leases: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct End {
    /// The number of lines between the first and this one.
    #[serde(deserialize_with = "count")]
    pub entries: usize,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LimitsLine {
    platform: String,
    connection: String,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "optional")]
    scope: Option<String>,
    rate_limits: Vec<JsonLimit>,
    /// A line without this field replaces all limits, as in the exports of previous releases.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_partial: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_declared: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AllocationLine {
    platform: String,
    connection: String,
    sharing: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    rate: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    static_rate: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    leasable: Option<f64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_declared: bool,
}

/// It has no `Debug`, because it may hold a secret.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct UpstreamLine {
    name: String,
    definition: JsonUpstream,
    /// In Base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    credential_key: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_declared: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PauseLine {
    platform: String,
    connection: String,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "optional")]
    scope: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    remaining_seconds: Option<f64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_declared: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ChargesLine {
    platform: String,
    connection: String,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "optional")]
    scope: Option<String>,
    limits: Vec<CountedLimit>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct CountedLimit {
    limit: JsonLimit,
    /// Amounts, each with the seconds until it leaves the window.
    #[serde(deserialize_with = "counted")]
    counted: Vec<(u32, f64)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lapses_in_seconds: Option<f64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_replaced: bool,
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "optional_positive"
    )]
    issuer: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    budget: Option<BudgetFields>,
}

fn count<'de, D: serde::Deserializer<'de>>(reader: D) -> Result<usize, D::Error> {
    usize::try_from(WholeNumber::deserialize(reader)?.0).map_err(serde::de::Error::custom)
}

fn counted<'de, D: serde::Deserializer<'de>>(reader: D) -> Result<Vec<(u32, f64)>, D::Error> {
    let pairs = Vec::<(WholeNumber, f64)>::deserialize(reader)?;
    Ok(pairs.into_iter().map(|(WholeNumber(amount), seconds)| (amount, seconds)).collect())
}

impl Line {
    /// The line of an entry that a node has returned.
    pub fn of(message: v1::StateEntry) -> Result<Self, BadField> {
        let v1::StateEntry { entry, is_declared, credential_key } = message;
        let scope_of = |name: String| Some(name).filter(|name| !name.is_empty());
        let names = |key: Option<v1::ConnectionKey>| {
            let key = key.ok_or_else(|| BadField::missing("key"))?;
            Ok::<_, BadField>((key.platform, key.connection, scope_of(key.scope)))
        };
        Ok(match entry.ok_or_else(|| BadField::missing("entry"))? {
            Entry::Limits(policy) => {
                let v1::LimitPattern { platform, connection, scope } =
                    policy.pattern.unwrap_or_default();
                let scope = scope_of(scope);
                let limits = fields::parse_limits("limits", &policy.limits)?;
                let rate_limits = limits.iter().map(JsonLimit::from).collect();
                let is_partial = policy.replace_all == Some(false);
                Self::Limits(LimitsLine {
                    platform,
                    connection,
                    scope,
                    rate_limits,
                    is_partial,
                    is_declared,
                })
            }
            Entry::Allocation(message) => {
                let (platform, connection, _) = names(message.key)?;
                Self::Allocation(AllocationLine {
                    platform,
                    connection,
                    static_rate: (message.sharing == "static").then_some(message.static_rate),
                    sharing: message.sharing,
                    rate: message.rate,
                    leasable: message.leasable,
                    is_declared,
                })
            }
            Entry::Upstream(message) => {
                let (name, upstream) = parse_upstream(message)?;
                Self::Upstream(Box::new(UpstreamLine {
                    name: name.to_string(),
                    definition: JsonNamedUpstream::new(&name, &upstream).into_definition(),
                    credential_key: (!credential_key.is_empty())
                        .then(|| STANDARD.encode(credential_key)),
                    is_declared,
                }))
            }
            Entry::Pause(pause) => {
                let (platform, connection, scope) = names(pause.key)?;
                let remaining_seconds = pause.remaining.map(in_seconds);
                Self::Pause(PauseLine {
                    platform,
                    connection,
                    scope,
                    remaining_seconds,
                    is_declared,
                })
            }
            Entry::Charges(charges) => {
                let (platform, connection, scope) = names(charges.key)?;
                let limits =
                    charges.limits.iter().map(CountedLimit::of).collect::<Result<_, _>>()?;
                Self::Charges(ChargesLine { platform, connection, scope, limits })
            }
        })
    }

    /// What the line is about, for errors.
    pub fn title(&self) -> String {
        let (kind, platform, connection, scope) = match self {
            Self::TurnstileExport(_) => return "the header".to_owned(),
            Self::End(_) => return "the end".to_owned(),
            Self::Upstream(line) => return format!("upstream {}", Redacted::new(&line.name)),
            Self::Limits(line) => ("limits", &line.platform, &line.connection, &line.scope),
            Self::Allocation(line) => ("allocation", &line.platform, &line.connection, &None),
            Self::Pause(line) => ("pause", &line.platform, &line.connection, &line.scope),
            Self::Charges(line) => ("charges", &line.platform, &line.connection, &line.scope),
        };
        match parse_key(platform, connection, scope.as_deref()) {
            Ok(key) => format!("{kind} of {key}"),
            Err(_) => {
                format!("{kind} of {}/{}", Redacted::new(platform), Redacted::new(connection))
            }
        }
    }

    /// Checks an entry as far as that needs no node, and converts it.
    pub fn into_message(self) -> Result<v1::StateEntry, BadField> {
        let (entry, is_declared) = match self {
            Self::TurnstileExport(_) | Self::End(_) => {
                let rule = "is in the middle of the file: import one export at a time";
                return Err(BadField::new("turnstileExport", rule));
            }
            Self::Upstream(line) => return line.into_message(),
            Self::Limits(line) => (line.to_entry()?, line.is_declared),
            Self::Allocation(line) => (line.to_entry()?, line.is_declared),
            Self::Pause(line) => (line.to_entry()?, line.is_declared),
            Self::Charges(line) => (line.to_entry()?, false),
        };
        Ok(v1::StateEntry { entry: Some(entry), is_declared, credential_key: Vec::new() })
    }
}

fn parse_key(
    platform: &str,
    connection: &str,
    scope: Option<&str>,
) -> Result<ConnectionKey, BadField> {
    let field = if ConnectionKey::new(platform, "any").is_ok() { "connection" } else { "platform" };
    let key = ConnectionKey::new(platform, connection);
    within_scope(key.map_err(|invalid| BadField::new(field, invalid))?, scope)
}

/// Names the field of a message as JSON does.
fn in_json(BadField { field, rule }: BadField) -> BadField {
    BadField { field: json_field(&field), rule }
}

impl LimitsLine {
    fn to_entry(&self) -> Result<Entry, BadField> {
        let names = parse_key(&self.platform, &self.connection, self.scope.as_deref())?;
        let parsed = self.rate_limits.iter().enumerate();
        let parsed = parsed
            .map(|(at, limit)| limit.parse().map_err(|bad| bad.within_item("rateLimits", at)));
        let limits = Limits::new(parsed.collect::<Result<Vec<_>, _>>()?);
        let limits = to_limits(&limits.map_err(|invalid| BadField::new("rateLimits", invalid))?);
        let pattern = Some(to_pattern(&LimitPattern::of(&names)));
        Ok(Entry::Limits(v1::LimitPolicy { pattern, limits, replace_all: Some(!self.is_partial) }))
    }
}

impl AllocationLine {
    fn to_entry(&self) -> Result<Entry, BadField> {
        let message = v1::ConnectionSharing {
            key: Some(to_key(&parse_key(&self.platform, &self.connection, None)?)),
            sharing: self.sharing.clone(),
            static_rate: self.static_rate.unwrap_or_default(),
            leasable: self.leasable,
            rate: self.rate,
        };
        parse_allocation(message.clone()).map_err(in_json)?;
        Ok(Entry::Allocation(message))
    }
}

impl UpstreamLine {
    fn into_message(self) -> Result<v1::StateEntry, BadField> {
        let message = self.definition.into_message(self.name)?;
        parse_upstream(message.clone()).map_err(in_json)?;
        let decode = |text| STANDARD.decode(text).ok().filter(|key| key.len() == 32);
        let credential_key = self.credential_key.map_or(Some(Vec::new()), decode);
        let invalid = || BadField::new("credentialKey", "must be 32 bytes in Base64, as exported");
        Ok(v1::StateEntry {
            entry: Some(Entry::Upstream(message)),
            is_declared: self.is_declared,
            credential_key: credential_key.ok_or_else(invalid)?,
        })
    }
}

impl PauseLine {
    fn to_entry(&self) -> Result<Entry, BadField> {
        let parse = |seconds| parse_seconds("remainingSeconds", seconds, MAX_PAUSE);
        Ok(Entry::Pause(v1::ConnectionPause {
            key: Some(to_key(&parse_key(&self.platform, &self.connection, self.scope.as_deref())?)),
            remaining: self.remaining_seconds.map(parse).transpose()?.map(to_duration),
        }))
    }
}

impl ChargesLine {
    fn to_entry(&self) -> Result<Entry, BadField> {
        let limits = self.limits.iter().enumerate();
        let limits = limits
            .map(|(at, limit)| limit.to_message().map_err(|bad| bad.within_item("limits", at)));
        let message = v1::ConnectionCharges {
            key: Some(to_key(&parse_key(&self.platform, &self.connection, self.scope.as_deref())?)),
            limits: limits.collect::<Result<_, _>>()?,
        };
        parse_charges(message.clone()).map_err(in_json)?;
        Ok(Entry::Charges(message))
    }
}

impl CountedLimit {
    fn of(message: &v1::LimitCharges) -> Result<Self, BadField> {
        let limit = message.limit.as_ref().ok_or_else(|| BadField::missing("limit"))?;
        let counted = message.counted.iter();
        let counted =
            counted.map(|units| Ok((units.amount, remaining_of(units)?.as_millis() as f64 / 1e3)));
        Ok(Self {
            limit: JsonLimit::from(&fields::parse_limit(limit)?),
            counted: counted.collect::<Result<_, BadField>>()?,
            lapses_in_seconds: message.lapses_in.map(in_seconds),
            is_replaced: message.is_replaced,
            issuer: Some(message.issuer).filter(|issuer| *issuer > 0),
            budget: message.budget.map(BudgetFields::of),
        })
    }

    fn to_message(&self) -> Result<v1::LimitCharges, BadField> {
        let limit = self.limit.parse().map_err(|bad| bad.within("limit"))?;
        let counted = self.counted.iter().map(|&(amount, seconds)| {
            Ok(to_counted(amount, parse_seconds("counted", seconds, MAX_REMAINING)?))
        });
        let parse = |seconds| parse_seconds("lapsesInSeconds", seconds, MAX_REMAINING);
        Ok(v1::LimitCharges {
            limit: Some(to_limit(&limit)),
            counted: counted.collect::<Result<_, BadField>>()?,
            lapses_in: self.lapses_in_seconds.map(parse).transpose()?.map(to_duration),
            is_replaced: self.is_replaced,
            issuer: self.issuer.unwrap_or_default(),
            budget: self.budget.as_ref().map(BudgetFields::to_message).transpose()?,
        })
    }
}
