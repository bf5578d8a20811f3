//! The calls that export the state of a cluster, and import it.

use std::time::Duration;

use prost::Message as _;

use crate::admin::{Admin, AdminError};
use crate::api::access::AuthorizedCaller;
use crate::engine::accounting::ledger::{
    ExportRequest, Import, MAX_POLICIES, MAX_UPSTREAMS, Setting, StateEntry,
};
use crate::gateway::{GatewayConfig, Upstreams, check_keys, encode_upstream, hide_keys};
use crate::serving::Problem;
use crate::spelling::Redacted;
use crate::wire::fields::{BadField, parse_duration};
use crate::wire::v1::state_entry::Entry;
use crate::wire::{state as wire, v1};

/// A new cluster soon outlasts the charges of shorter windows.
const DEFAULT_MIN_WINDOW: Duration = crate::engine::accounting::limiter::SHORT_WINDOW;

fn failed(error: AdminError) -> Problem {
    Problem::from_admin_error(&error)
}

pub(super) async fn export(
    admin: &Admin,
    caller: &AuthorizedCaller,
    request: v1::ExportStateRequest,
) -> Result<v1::ExportStateResponse, Problem> {
    let v1::ExportStateRequest { page_token, min_window, with_secrets } = request;
    if with_secrets {
        caller.check_operator()?;
    }
    let cursor = wire::parse_page_token(&page_token)?;
    let min_window =
        min_window.map_or(Ok(DEFAULT_MIN_WINDOW), |span| parse_duration("min_window", span))?;
    let page = admin.export(ExportRequest { cursor, min_window }).await.map_err(failed)?;
    let entries = page.entries.iter().map(if with_secrets {
        wire::to_entry_with_key
    } else {
        to_entry_without_keys
    });
    Ok(v1::ExportStateResponse {
        cluster: admin.cluster_id(),
        entries: entries.collect::<Result<_, BadField>>()?,
        next_page_token: page.next.as_ref().map(wire::to_page_token).unwrap_or_default(),
    })
}

fn to_entry_without_keys(entry: &StateEntry) -> Result<v1::StateEntry, BadField> {
    let mut message = wire::to_entry(entry)?;
    if let Some(Entry::Upstream(upstream)) = &mut message.entry {
        hide_keys(upstream);
    }
    Ok(message)
}

pub(super) async fn import(
    admin: &Admin,
    gateway: &GatewayConfig,
    upstreams: &Upstreams,
    request: v1::ImportStateRequest,
) -> Result<v1::ImportStateResponse, Problem> {
    if request.export_id.is_empty() {
        return Err(BadField::missing("export_id").into());
    }
    let fingerprint = wire::fingerprint(&request.encode_to_vec());
    let count = request.entries.len();
    let mut entries: Vec<_> = request.entries.into_iter().enumerate().collect();
    // The other entries protect limits, so an upstream that lacks a key does not fail the import.
    let mut warnings = Vec::new();
    entries.retain_mut(|(_, entry)| {
        let Some(Entry::Upstream(upstream)) = &mut entry.entry else { return true };
        upstreams.restore_keys(upstream);
        let Err(bad) = check_keys(upstream) else { return true };
        warnings.push(format!("upstream {} is left out: {bad}", Redacted::new(&upstream.name)));
        false
    });
    let entries = entries.into_iter().map(|(index, entry)| {
        let parsed = wire::parse_entry(entry, |upstream| encode_upstream(upstream, gateway));
        parsed.map_err(|bad| bad.within_item("entries", index))
    });
    let mut entries = entries.collect::<Result<Vec<_>, _>>()?;
    if request.validate_only {
        return Ok(v1::ImportStateResponse::default());
    }
    if request.cluster == admin.cluster_id() {
        entries.retain(|entry| !entry.is_timed());
    }
    let own = u32::try_from(count - entries.len()).unwrap_or(u32::MAX);
    let has_upstreams = entries
        .iter()
        .any(|entry| matches!(entry, StateEntry::Setting { setting: Setting::Upstream(..), .. }));
    let merged = admin.import(Import { fingerprint, entries }).await.map_err(failed)?;
    warnings.extend(beyond_max_keys(merged.weight, admin.max_keys()));
    match merged.refused {
        0 => Ok(v1::ImportStateResponse { skipped: merged.skipped.saturating_add(own), warnings }),
        _ if has_upstreams && admin.upstreams().borrow().iter().count() >= MAX_UPSTREAMS => {
            Err(failed(AdminError::TooManyUpstreams { max: MAX_UPSTREAMS }))
        }
        _ => Err(failed(AdminError::TooManyPatterns { max: MAX_POLICIES })),
    }
}

/// An import is not cut off at `max_keys`, because a connection without its charges would exceed
/// its limit.
fn beyond_max_keys(weight: usize, max_keys: usize) -> Option<String> {
    (weight > max_keys).then(|| {
        format!(
            "the cluster has {weight} connections and scopes, but max_keys is {max_keys}; it \
             refuses new ones, and serves at most that many at a time: raise max_keys"
        )
    })
}
