//! The entries of an export as the engine's types, and back. The gateway converts upstreams.

use std::borrow::Borrow as _;
use std::num::NonZeroU16;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::admin::{parse_policy, within_scope};
use super::allocation::{parse_leasable, parse_rate, parse_sharing, to_rate, to_sharing};
use super::budget::{parse_budget, to_budget};
use super::fields::{
    BadField, parse_duration, parse_key, parse_limit, parse_scoped_key, to_duration, to_key,
    to_limit,
};
use super::v1::state_entry::Entry;
use super::v1::{self, SharingPolicy};
use crate::engine::accounting::allocation::ResourceSettings;
use crate::engine::accounting::ledger::{
    CredentialKey, ExportCursor, Fingerprint, RegisteredUpstream, Setting, StateEntry, Subject,
    UpstreamName,
};
use crate::engine::accounting::limiter::{
    Counted, LimitCharges, MAX_COUNTED, MAX_REMAINING, Standing,
};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::policy::Policy;
use crate::engine::model::rate::{Issuer, MAX_LIMITS};

/// Release 0.2.0 exports every longer remaining time as this one.
const CUT_REMAINING: Duration = Duration::from_hours(8 * 24);

const SHARING: [(&str, SharingPolicy); 4] = [
    ("equal", SharingPolicy::Equal),
    ("max-min-fair", SharingPolicy::MaxMinFair),
    ("proportional", SharingPolicy::Proportional),
    ("static", SharingPolicy::Static),
];

/// An upstream as the ledger stores it.
type EncodedUpstream = (UpstreamName, RegisteredUpstream);

/// Parses the name of a policy for sharing, with hyphens as in flags or with underscores.
///
/// # Errors
/// If there is no such policy.
pub fn parse_sharing_name(name: &str) -> Result<SharingPolicy, BadField> {
    let found = SHARING.into_iter().find(|(known, _)| *known == name.replace('_', "-"));
    let names = || SHARING.map(|(known, _)| known).join(", ");
    let unknown = || BadField::new("sharing", format!("is {name:?}: must be one of {}", names()));
    found.map(|(_, policy)| policy).ok_or_else(unknown)
}

/// The fingerprint of some bytes: the first half of their SHA-256.
pub fn fingerprint(bytes: &[u8]) -> Fingerprint {
    let hash = hmac_sha256::Hash::hash(bytes);
    Fingerprint(u128::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()))
}

/// Parses an entry. `parse_upstream` checks and encodes an upstream.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_entry(
    message: v1::StateEntry,
    parse_upstream: impl FnOnce(v1::Upstream) -> Result<EncodedUpstream, BadField>,
) -> Result<StateEntry, BadField> {
    let v1::StateEntry { entry, is_declared, credential_key } = message;
    let rule = "is not set, or of a kind that this release does not know";
    let has_key = !credential_key.is_empty();
    let setting = match entry.ok_or_else(|| BadField::new("entry", rule))? {
        Entry::Charges(charges) => {
            return parse_charges(charges).map_err(|bad| bad.within("charges"));
        }
        Entry::Limits(policy) => {
            let (pattern, policy) = parse_policy("limits", Some(policy))?;
            Setting::Limits(pattern, policy.limits, policy.is_partial)
        }
        Entry::Allocation(sharing) => {
            parse_allocation(sharing).map_err(|bad| bad.within("allocation"))?
        }
        Entry::Pause(pause) => parse_pause(pause).map_err(|bad| bad.within("pause"))?,
        Entry::Upstream(upstream) => {
            let (name, mut upstream) =
                parse_upstream(upstream).map_err(|bad| bad.within("upstream"))?;
            if has_key {
                upstream.credential_key = parse_credential_key(&credential_key)?;
            }
            Setting::Upstream(name, upstream)
        }
    };
    Ok(StateEntry::Setting { setting, is_declared, has_key })
}

fn parse_credential_key(bytes: &[u8]) -> Result<CredentialKey, BadField> {
    let rule =
        |_| BadField::new("credential_key", format!("has {} bytes: must have 32", bytes.len()));
    bytes.try_into().map(CredentialKey::new).map_err(rule)
}

/// Parses how clients share a connection.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_allocation(message: v1::ConnectionSharing) -> Result<Setting, BadField> {
    let settings = ResourceSettings {
        sharing: parse_sharing(
            parse_sharing_name(&message.sharing)?,
            parse_rate("static_rate", message.static_rate)?,
        ),
        leasable: parse_leasable(message.leasable)?,
        rate: message.rate.map(|rate| parse_rate("rate", rate)).transpose()?,
    };
    Ok(Setting::Sharing(parse_key("key", message.key)?, settings))
}

fn parse_pause(message: v1::ConnectionPause) -> Result<Setting, BadField> {
    let remaining = message.remaining.map(|span| parse_duration("remaining", span)).transpose()?;
    Ok(Setting::Pause(parse_scoped_key("key", message.key)?, remaining))
}

/// Parses the charges of a connection or scope.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_charges(message: v1::ConnectionCharges) -> Result<StateEntry, BadField> {
    let key = parse_scoped_key("key", message.key)?;
    let count = message.limits.len();
    // Limits that an operator has replaced keep their charges, too. One more may carry the holds.
    let most = 3 * MAX_LIMITS + 1;
    if !(1..=most).contains(&count) {
        return Err(BadField::new("limits", format!("has {count} limits: must have 1 to {most}")));
    }
    let mut limits: Vec<LimitCharges> = Vec::with_capacity(count);
    for (index, message) in message.limits.iter().enumerate() {
        let within = |bad: BadField| bad.within_item("limits", index);
        let charges = parse_limit_charges(message).map_err(within)?;
        if limits.iter().any(|earlier| earlier.limit == charges.limit) {
            let rule = format!("repeats {}: list each limit once", charges.limit);
            return Err(within(BadField::new("limit", rule)));
        }
        limits.push(charges);
    }
    Ok(StateEntry::Charges(key, limits))
}

fn parse_limit_charges(message: &v1::LimitCharges) -> Result<LimitCharges, BadField> {
    let limit = message.limit.as_ref().ok_or_else(|| BadField::missing("limit"))?;
    let limit = parse_limit(limit).map_err(|bad| bad.within("limit"))?;
    if message.counted.len() > MAX_COUNTED {
        let rule =
            format!("has {} entries: must have at most {MAX_COUNTED}", message.counted.len());
        return Err(BadField::new("counted", rule));
    }
    let counted = message.counted.iter().enumerate().map(|(index, units)| {
        let field = || format!("counted[{index}]");
        let remaining = match remaining_of(units).map_err(|bad| bad.within(&field()))? {
            // It may have been any longer time, and no slot may be free too early.
            CUT_REMAINING => limit.span().max(CUT_REMAINING),
            remaining => remaining,
        };
        if remaining > MAX_REMAINING {
            let rule = format!("remains for {remaining:?}: must be at most 367 days");
            return Err(BadField::new(field(), rule));
        }
        Ok(Counted { amount: units.amount, remaining })
    });
    let mut counted = counted.collect::<Result<Vec<_>, _>>()?;
    counted.sort_by_key(|units| units.remaining);
    let lapses_in = message.lapses_in.map(|span| parse_duration("lapses_in", span)).transpose()?;
    if message.is_replaced && lapses_in.is_none() {
        return Err(BadField::new("is_replaced", "is set without the time in which it lapses"));
    }
    let standing =
        lapses_in.map(|lapses_in| Standing { lapses_in, is_replaced: message.is_replaced });
    let issuer = u16::try_from(message.issuer).map_err(|_| {
        BadField::new("issuer", format!("is {}: must be at most {}", message.issuer, u16::MAX))
    })?;
    let limit = limit.issued_by(NonZeroU16::new(issuer).map(Issuer));
    if message.budget.is_some() && !limit.is_following() {
        return Err(BadField::new(
            "budget",
            "is set for a limit that does not follow its platform",
        ));
    }
    Ok(LimitCharges { limit, counted, standing, budget: parse_budget(message.budget)? })
}

/// The remaining time of units, from whichever field has it.
///
/// # Errors
/// If it is negative.
pub fn remaining_of(units: &v1::CountedUnits) -> Result<Duration, BadField> {
    let short = Duration::from_millis(units.remaining_millis.into());
    units.remaining.map_or(Ok(short), |long| parse_duration("remaining", long))
}

/// Converts units with their remaining time, which is rounded up to milliseconds.
pub fn to_counted(amount: u32, remaining: Duration) -> v1::CountedUnits {
    let millis = u64::try_from(remaining.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX);
    let short = u32::try_from(millis).ok();
    let remaining = short.is_none().then(|| to_duration(Duration::from_millis(millis)));
    v1::CountedUnits { amount, remaining_millis: short.unwrap_or(u32::MAX), remaining }
}

/// Converts an entry. The key of an upstream is left out.
///
/// # Errors
/// If the ledger has an upstream that is no message.
pub fn to_entry(entry: &StateEntry) -> Result<v1::StateEntry, BadField> {
    let (entry, is_declared) = match entry {
        StateEntry::Setting { setting, is_declared, .. } => (to_setting(setting)?, *is_declared),
        StateEntry::Charges(key, limits) => {
            let limits = limits.iter().map(to_limit_charges).collect();
            (Entry::Charges(v1::ConnectionCharges { key: Some(to_key(key)), limits }), false)
        }
    };
    Ok(v1::StateEntry { entry: Some(entry), is_declared, credential_key: Vec::new() })
}

/// Like [`to_entry`], with the secret key of an upstream.
///
/// # Errors
/// The same.
pub fn to_entry_with_key(entry: &StateEntry) -> Result<v1::StateEntry, BadField> {
    let mut message = to_entry(entry)?;
    if let StateEntry::Setting { setting: Setting::Upstream(_, upstream), .. } = entry {
        message.credential_key = upstream.credential_key.as_bytes().to_vec();
    }
    Ok(message)
}

fn to_setting(setting: &Setting) -> Result<Entry, BadField> {
    Ok(match setting {
        Setting::Limits(pattern, limits, is_partial) => {
            let policy = Policy { limits: limits.clone(), is_partial: *is_partial };
            Entry::Limits(super::admin::to_policy(pattern, &policy))
        }
        Setting::Sharing(key, settings) => {
            let (sharing, static_rate) = to_sharing(settings.sharing);
            let named = SHARING.into_iter().find(|(_, known)| *known == sharing);
            Entry::Allocation(v1::ConnectionSharing {
                key: Some(to_key(key)),
                sharing: named.map(|(name, _)| name.to_owned()).unwrap_or_default(),
                static_rate: to_rate(static_rate),
                leasable: Some(to_rate(settings.leasable)),
                rate: settings.rate.map(to_rate),
            })
        }
        Setting::Upstream(name, upstream) => {
            let decoded = prost::Message::decode(upstream.definition.as_bytes());
            Entry::Upstream(
                decoded.map_err(|error| BadField::new(format!("upstream {name}"), error))?,
            )
        }
        Setting::Pause(key, remaining) => Entry::Pause(v1::ConnectionPause {
            key: Some(to_key(key)),
            remaining: remaining.map(to_duration),
        }),
    })
}

fn to_limit_charges(charges: &LimitCharges) -> v1::LimitCharges {
    const STEP: Duration = Duration::from_millis(1);
    let LimitCharges { limit, counted, standing, budget } = charges;
    let counted = counted.iter().map(|&Counted { amount, remaining }| {
        let looks_cut = CUT_REMAINING - STEP < remaining && remaining <= CUT_REMAINING;
        to_counted(amount, if looks_cut { remaining + STEP } else { remaining.min(MAX_REMAINING) })
    });
    v1::LimitCharges {
        limit: Some(to_limit(limit)),
        counted: counted.collect(),
        lapses_in: standing.map(|standing| to_duration(standing.lapses_in)),
        is_replaced: standing.is_some_and(|standing| standing.is_replaced),
        issuer: standing.and(limit.issuer()).map_or(0, |Issuer(number)| number.get().into()),
        budget: budget.map(to_budget),
    }
}

/// The token of a page: a letter for the kind of the last entry, and its names.
pub fn to_page_token(cursor: &ExportCursor) -> String {
    let of_key = |kind, key: &ConnectionKey| {
        let names = [kind, key.platform(), key.connection()].into_iter().chain(key.scope());
        Vec::from_iter(names).join("\0")
    };
    URL_SAFE_NO_PAD.encode(match cursor {
        ExportCursor::Start => String::new(),
        ExportCursor::Setting(Subject::Limits(pattern)) => of_key("l", pattern.borrow()),
        ExportCursor::Setting(Subject::Sharing(key)) => of_key("s", key),
        ExportCursor::Setting(Subject::Upstream(name)) => format!("u\0{name}"),
        ExportCursor::Setting(Subject::Pause(key)) => of_key("p", key),
        ExportCursor::Account(Some(key)) => of_key("a", key),
        ExportCursor::Account(None) => "a".to_owned(),
    })
}

/// Parses the token of a page.
///
/// # Errors
/// If [`to_page_token`] has not returned it.
pub fn parse_page_token(token: &str) -> Result<ExportCursor, BadField> {
    let parse = || {
        let text = String::from_utf8(URL_SAFE_NO_PAD.decode(token).ok()?).ok()?;
        let key = |names: &str| {
            let mut names = names.splitn(3, '\0');
            within_scope(ConnectionKey::new(names.next()?, names.next()?).ok()?, names.next()).ok()
        };
        Some(match text.split_once('\0') {
            None if text.is_empty() => ExportCursor::Start,
            None if text == "a" => ExportCursor::Account(None),
            Some(("l", names)) => {
                ExportCursor::Setting(Subject::Limits(LimitPattern::of(&key(names)?)))
            }
            Some(("s", names)) => ExportCursor::Setting(Subject::Sharing(key(names)?)),
            Some(("u", name)) => {
                ExportCursor::Setting(Subject::Upstream(UpstreamName::new(name).ok()?))
            }
            Some(("p", names)) => ExportCursor::Setting(Subject::Pause(key(names)?)),
            Some(("a", names)) => ExportCursor::Account(Some(key(names)?)),
            _ => return None,
        })
    };
    let rule = "is not the next_page_token of an export: leave it empty for the first page";
    parse().ok_or_else(|| BadField::new("page_token", rule))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn charges_of_any_window_survive_their_message() {
        let days = |count: u64| Duration::from_hours(24 * count);
        let limit = crate::engine::model::rate::RateLimit::new(9, days(366)).unwrap();
        let limit = limit.issued_by(NonZeroU16::new(7).map(Issuer));
        let counted = [1, 9, 49, 50, 366].map(|left| Counted { amount: 1, remaining: days(left) });
        let standing = Some(Standing { lapses_in: days(300), is_replaced: true });
        let charges = LimitCharges { limit, counted: counted.into(), standing, budget: None };
        let parsed = parse_limit_charges(&to_limit_charges(&charges)).unwrap();
        assert_eq!((parsed.limit.issuer(), &parsed), (limit.issuer(), &charges));

        let counted = vec![Counted { amount: 1, remaining: CUT_REMAINING }];
        let mut message = to_limit_charges(&LimitCharges { counted, ..charges });
        let remaining = |message: &_| parse_limit_charges(message).unwrap().counted[0].remaining;
        assert_eq!(remaining(&message), CUT_REMAINING + Duration::from_millis(1));
        message.counted = vec![to_counted(1, CUT_REMAINING)];
        assert_eq!(remaining(&message), limit.span(), "an export of 0.2.0 has cut this time");
    }

    #[test]
    fn every_cursor_survives_its_token() {
        let key = ConnectionKey::new("p", "a/é").unwrap();
        let scope = within_scope(key.clone(), Some("site/*")).unwrap();
        for cursor in [
            ExportCursor::Setting(Subject::Limits(LimitPattern::of(&scope))),
            ExportCursor::Account(Some(scope.clone())),
            ExportCursor::Start,
            ExportCursor::Setting(Subject::Limits(LimitPattern::new("p", "a*").unwrap())),
            ExportCursor::Setting(Subject::Sharing(key.clone())),
            ExportCursor::Setting(Subject::Upstream(UpstreamName::new("crm").unwrap())),
            ExportCursor::Account(None),
            ExportCursor::Account(Some(key)),
        ] {
            assert_eq!(parse_page_token(&to_page_token(&cursor)), Ok(cursor));
        }
        assert_eq!(parse_page_token("!").unwrap_err().field, "page_token");
    }
}
