//! Messages of `AdminService`, converted to the engine's types and back.
//!
//! Every message from an operator is parsed here, once. An invalid value is rejected with the path
//! of its field, the value and the rule.

use std::borrow::Borrow as _;
use std::time::Duration;

use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::allocation::{parse_client_share, to_client_share};
use super::budget::{parse_budget, parse_ignored, to_budget, to_ignored};
use super::fields::{
    BadField, parse_duration, parse_limit, parse_limits, parse_required_duration, parse_scoped_key,
    to_duration, to_key, to_limits,
};
use super::limit::to_shown_limit;
use super::throttle::{parse_waiting_counts, to_waiting_counts};
use super::v1;
use crate::engine::model::grant::NodeId;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::policy::Policy;
use crate::engine::model::rate::RateLimit;
use crate::engine::model::scope::ScopeName;
use crate::engine::scheduling::shard::ClientShares;
use crate::engine::scheduling::shard::{
    ConnectionReport, HolderReport, PauseStatus, ScopeReport, ScopesReport,
};

/// Maximum number of nodes in one injected partition: far more than a cluster has.
const MAX_PARTITIONED_NODES: usize = 1_000;

/// Default number of connections in the list of the busiest.
pub const DEFAULT_TOP: u32 = 20;

/// Maximum number of connections in the list of the busiest.
pub const MAX_TOP: u32 = 1_000;

/// Maximum and default number of policies on one page.
pub const MAX_PAGE_SIZE: u32 = 1_000;

const MAX_DRAIN_TIMEOUT: Duration = Duration::from_secs(3600);

/// The key of a connection's scope, or the connection's own without a name.
///
/// # Errors
/// If the name is invalid. An empty one is, so that an unset variable of a script does not make a
/// change apply to the whole connection.
pub fn within_scope(key: ConnectionKey, name: Option<&str>) -> Result<ConnectionKey, BadField> {
    let Some(name) = name else { return Ok(key) };
    Ok(key.with_scope(&ScopeName::new(name).map_err(|invalid| BadField::new("scope", invalid))?))
}

/// Parses a required pattern.
///
/// # Errors
/// Names the invalid part: `platform`, `connection` or `scope`.
pub fn parse_pattern(
    field: &str,
    message: Option<v1::LimitPattern>,
) -> Result<LimitPattern, BadField> {
    // The parts of a pattern follow the rules of a key.
    let names = message.map(|v1::LimitPattern { platform, connection, scope }| v1::ConnectionKey {
        platform,
        connection,
        scope,
    });
    Ok(LimitPattern::of(&parse_scoped_key(field, names)?))
}

pub fn to_pattern(pattern: &LimitPattern) -> v1::LimitPattern {
    let v1::ConnectionKey { platform, connection, scope } = to_key(pattern.borrow());
    v1::LimitPattern { platform, connection, scope }
}

/// Parses a required policy of a response or an export: a pattern and its limits.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_policy(
    field: &str,
    message: Option<v1::LimitPolicy>,
) -> Result<(LimitPattern, Policy), BadField> {
    let message = message.ok_or_else(|| BadField::missing(field))?;
    let parts = || {
        let pattern = parse_pattern("pattern", message.pattern)?;
        let limits = parse_limits("limits", &message.limits)?;
        // Every policy of a release before 0.6.0 replaces all limits.
        Ok((pattern, Policy { limits, is_partial: message.replace_all == Some(false) }))
    };
    parts().map_err(|bad: BadField| bad.within(field))
}

/// Parses the policy that an operator sets, which is partial by default.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_set_limits(request: v1::SetLimitsRequest) -> Result<(LimitPattern, Policy), BadField> {
    let mut message = request.policy;
    if let Some(policy) = &mut message {
        policy.replace_all.get_or_insert(false);
    }
    parse_policy("policy", message)
}

/// Converts a policy for a request or an export.
pub fn to_policy(pattern: &LimitPattern, policy: &Policy) -> v1::LimitPolicy {
    v1::LimitPolicy {
        pattern: Some(to_pattern(pattern)),
        limits: to_limits(&policy.limits),
        replace_all: Some(!policy.is_partial),
    }
}

/// Converts a policy for a response: see [`to_shown_limit`].
pub fn to_shown_policy(pattern: &LimitPattern, policy: &Policy) -> v1::LimitPolicy {
    v1::LimitPolicy {
        pattern: Some(to_pattern(pattern)),
        limits: policy.limits.iter().map(to_shown_limit).collect(),
        replace_all: Some(!policy.is_partial),
    }
}

/// Parses the requested number of results: 1 to `max`, or `default` if it is 0 (not set).
///
/// # Errors
/// If it is more than `max`.
pub fn parse_count(field: &str, requested: u32, default: u32, max: u32) -> Result<usize, BadField> {
    let count = if requested == 0 { default } else { requested };
    if count > max {
        return Err(BadField::new(field, format!("is {count}: must be 1 to {max}")));
    }
    Ok(usize::try_from(count).unwrap_or(usize::MAX))
}

pub fn to_connection_report(
    owner: NodeId,
    report: ConnectionReport,
    name_of: impl Fn(NodeId) -> Option<String>,
) -> v1::ConnectionReport {
    v1::ConnectionReport {
        key: Some(to_key(&report.key)),
        owner: owner.to_string(),
        owner_name: name_of(owner),
        waiting: to_waiting_counts(&report.waiting),
        limits: to_fills(&report.limits, None, &report),
        paused_for: to_paused_for(report.pause),
        is_paused: report.pause.is_some(),
        longest_wait: report.longest_wait.map(to_duration),
        client_count: u32::try_from(report.clients.count).unwrap_or(u32::MAX),
        shares: report
            .clients
            .largest
            .iter()
            .map(|(client, share)| to_client_share(client, share))
            .collect(),
        scope_count: u64::try_from(report.scopes().count).unwrap_or(u64::MAX),
        tenant_count: u64::try_from(report.scopes().tenants).unwrap_or(u64::MAX),
        blocking_scopes: report
            .scopes()
            .blocking
            .iter()
            .map(|scope| to_scope_report(scope, &report))
            .collect(),
    }
}

pub fn to_holders(
    holders: Vec<HolderReport>,
    name_of: impl Fn(NodeId) -> Option<String>,
) -> v1::HolderList {
    let to_holder = |HolderReport { scope, held_for, lease_left, caller }| v1::Holder {
        scope: scope.as_ref().map(ToString::to_string),
        held_for: Some(to_duration(held_for)),
        lease_left: Some(to_duration(lease_left)),
        request_id: caller.as_ref().map(|caller| caller.request.to_string()),
        node: caller.as_ref().map(|caller| caller.node.to_string()),
        node_name: caller.as_ref().and_then(|caller| name_of(caller.node)),
        label: caller.map(|caller| caller.label).filter(|label| !label.is_empty()),
    };
    v1::HolderList { holders: holders.into_iter().map(to_holder).collect() }
}

fn to_scope_report(report: &ScopeReport, whole: &ConnectionReport) -> v1::ScopeReport {
    v1::ScopeReport {
        name: report.name.to_string(),
        waiting: u64::try_from(report.waiting).unwrap_or(u64::MAX),
        limits: to_fills(&report.limits, Some(&report.name), whole),
        paused_for: to_paused_for(report.pause),
        is_paused: report.pause.is_some(),
    }
}

fn to_fills(
    limits: &[(RateLimit, u64)],
    scope: Option<&ScopeName>,
    whole: &ConnectionReport,
) -> Vec<v1::LimitFill> {
    let fill = |(limit, used): &_| v1::LimitFill {
        limit: Some(to_shown_limit(limit)),
        used: *used,
        resets_in: whole.resets_in(limit).map(to_duration),
        budget: whole.budget(scope, limit).map(to_budget),
        ignored_readings: whole
            .ignored_readings(scope, limit)
            .into_iter()
            .map(to_ignored)
            .collect(),
    };
    limits.iter().map(fill).collect()
}

fn to_paused_for(pause: Option<PauseStatus>) -> Option<prost_types::Duration> {
    match pause? {
        PauseStatus::For(span) => Some(to_duration(span)),
        PauseStatus::UntilResumed => None,
    }
}

/// Parses the report on a connection or scope, and the id of its owner.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_connection_report(
    message: v1::ConnectionReport,
) -> Result<(NodeId, ConnectionReport), BadField> {
    let owner = parse_node_id("owner", &message.owner)?;
    let longest_wait = message.longest_wait.map(|wait| parse_duration("longest_wait", wait));
    let shares = message.shares.into_iter().enumerate().map(|(index, share)| {
        parse_client_share(share).map_err(|bad| bad.within_item("shares", index))
    });
    let blocking = message.blocking_scopes.iter().enumerate().map(|(index, scope)| {
        parse_scope_report(scope).map_err(|bad| bad.within_item("blocking_scopes", index))
    });
    let fills = message.blocking_scopes.iter().flat_map(|scope| &scope.limits);
    let resets_in = message.limits.iter().chain(fills).filter_map(|fill| {
        let left = parse_duration("resets_in", fill.resets_in?).ok()?;
        Some((parse_limit(fill.limit.as_ref()?).ok()?, left))
    });
    let of_scopes = message
        .blocking_scopes
        .iter()
        .flat_map(|scope| scope.limits.iter().map(|fill| (ScopeName::new(&scope.name).ok(), fill)));
    let fills = message.limits.iter().map(|fill| (None, fill)).chain(of_scopes);
    let budgets = fills.filter_map(|(scope, fill)| {
        Some((scope, parse_limit(fill.limit.as_ref()?).ok()?, parse_budget(fill.budget).ok()??))
    });
    let ignored = message.limits.iter().flat_map(|fill| {
        let limit = fill.limit.as_ref().and_then(|limit| parse_limit(limit).ok());
        fill.ignored_readings.iter().filter_map(move |reading| limit.zip(parse_ignored(reading)))
    });
    let report = ConnectionReport {
        key: parse_scoped_key("key", message.key)?,
        waiting: parse_waiting_counts(&message.waiting),
        limits: parse_fills(&message.limits)?,
        pause: parse_pause(message.is_paused, message.paused_for)?,
        longest_wait: longest_wait.transpose()?,
        clients: ClientShares {
            count: usize::try_from(message.client_count).unwrap_or(usize::MAX),
            largest: shares.collect::<Result<_, _>>()?,
            scopes: ScopesReport {
                count: usize::try_from(message.scope_count).unwrap_or(usize::MAX),
                tenants: usize::try_from(message.tenant_count).unwrap_or(usize::MAX),
                blocking: blocking.collect::<Result<_, _>>()?,
                resets_in: resets_in.collect(),
            },
            budgets: budgets.collect(),
            ignored_readings: ignored.collect(),
        },
    };
    Ok((owner, report))
}

fn parse_scope_report(message: &v1::ScopeReport) -> Result<ScopeReport, BadField> {
    Ok(ScopeReport {
        name: ScopeName::new(&message.name).map_err(|invalid| BadField::new("name", invalid))?,
        waiting: usize::try_from(message.waiting).unwrap_or(usize::MAX),
        limits: parse_fills(&message.limits)?,
        pause: parse_pause(message.is_paused, message.paused_for)?,
    })
}

fn parse_fills(messages: &[v1::LimitFill]) -> Result<Vec<(RateLimit, u64)>, BadField> {
    let fill = |(index, fill): (usize, &v1::LimitFill)| {
        let limit = fill.limit.as_ref().ok_or_else(|| BadField::missing("limit"));
        let limit = limit.and_then(|limit| parse_limit(limit).map_err(|bad| bad.within("limit")));
        Ok((limit.map_err(|bad| bad.within_item("limits", index))?, fill.used))
    };
    messages.iter().enumerate().map(fill).collect()
}

fn parse_pause(
    is_paused: bool,
    paused_for: Option<prost_types::Duration>,
) -> Result<Option<PauseStatus>, BadField> {
    let left = paused_for.map(|left| parse_duration("paused_for", left)).transpose()?;
    Ok(is_paused.then_some(left.map_or(PauseStatus::UntilResumed, PauseStatus::For)))
}

/// Parses the required timeout of a drain.
///
/// # Errors
/// If it is missing, negative, or longer than [`MAX_DRAIN_TIMEOUT`].
pub fn parse_drain_timeout(request: v1::DrainRequest) -> Result<Duration, BadField> {
    let within = parse_required_duration("within", request.within)?;
    if within > MAX_DRAIN_TIMEOUT {
        return Err(BadField::new(
            "within",
            format!("is {within:?}: must be at most {MAX_DRAIN_TIMEOUT:?}"),
        ));
    }
    Ok(within)
}

/// Parses the node ids of a partition.
///
/// # Errors
/// If there are more than [`MAX_PARTITIONED_NODES`], or one is invalid.
pub fn parse_node_ids(field: &str, ids: &[String]) -> Result<Vec<NodeId>, BadField> {
    if ids.len() > MAX_PARTITIONED_NODES {
        return Err(BadField::new(
            field,
            format!("has {} ids: must have at most {MAX_PARTITIONED_NODES}", ids.len()),
        ));
    }
    ids.iter()
        .enumerate()
        .map(|(index, id)| parse_node_id(&format!("{field}[{index}]"), id))
        .collect()
}

fn parse_node_id(field: &str, id: &str) -> Result<NodeId, BadField> {
    let rule = || format!("is {id:?}: a node id has 16 hexadecimal digits");
    NodeId::from_digits(id).ok_or_else(|| BadField::new(field, rule()))
}

/// The page of policies that a client requests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PageRequest {
    /// Only policies of this platform; `None` for all platforms.
    pub platform: Option<String>,
    /// Only policies after this pattern; `None` for the first page.
    pub after: Option<LimitPattern>,
    /// Maximum number of policies.
    pub size: usize,
}

/// Parses the request for a page. Its token is the last pattern of the previous page,
/// percent-encoded.
///
/// # Errors
/// Names the first invalid field.
pub fn parse_page(platform: &str, size: u32, token: &str) -> Result<PageRequest, BadField> {
    let size = parse_count("page_size", size, MAX_PAGE_SIZE, MAX_PAGE_SIZE)?;
    let bad = || {
        BadField::new("page_token", format!("is {token:?}: must be the token of the previous page"))
    };
    let after = (!token.is_empty()).then(|| parse_page_token(token).ok_or_else(bad)).transpose()?;
    Ok(PageRequest {
        platform: Some(platform.to_owned()).filter(|platform| !platform.is_empty()),
        after,
        size,
    })
}

fn parse_page_token(token: &str) -> Option<LimitPattern> {
    let mut names = token.splitn(3, '/').map(|name| percent_decode_str(name).decode_utf8());
    let key = ConnectionKey::new(&names.next()?.ok()?, &names.next()?.ok()?).ok()?;
    let scope = names.next().transpose().ok()?;
    Some(LimitPattern::of(&within_scope(key, scope.as_deref()).ok()?))
}

pub fn to_list_limits_response(
    policies: Vec<(LimitPattern, Policy)>,
    size: usize,
) -> v1::ListLimitsResponse {
    let next_page_token = next_page_token(&policies, size).unwrap_or_default();
    v1::ListLimitsResponse {
        policies: policies
            .into_iter()
            .map(|(pattern, policy)| to_shown_policy(&pattern, &policy))
            .collect(),
        next_page_token,
    }
}

/// Returns the token for the page after this one, or `None` if this is the last page.
pub fn next_page_token(policies: &[(LimitPattern, Policy)], size: usize) -> Option<String> {
    let name = |part| utf8_percent_encode(part, NON_ALPHANUMERIC);
    let (last, _) = policies.last().filter(|_| policies.len() >= size)?;
    let scope = last.scope().map(|scope| format!("/{}", name(scope))).unwrap_or_default();
    Some(format!("{}/{}{scope}", name(last.platform()), name(last.connection())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::accounting::limiter::Share;
    use crate::engine::model::rate::Niceness;

    #[test]
    fn a_connection_report_survives_a_round_trip() {
        let limit = RateLimit::new(3, Duration::from_secs(60)).unwrap();
        let report = ConnectionReport {
            key: ConnectionKey::new("p", "c").unwrap(),
            waiting: vec![(Niceness::URGENT, 2), (Niceness::new(5), 1)],
            limits: vec![(limit, 3)],
            pause: None,
            longest_wait: Some(Duration::from_millis(7)),
            clients: ClientShares {
                count: 3,
                budgets: Vec::new(),
                ignored_readings: Vec::new(),
                largest: vec![("a".to_owned(), Share { rate: 2_500_000, burst: 1_000_000 })],
                scopes: ScopesReport {
                    count: 9,
                    tenants: 2,
                    blocking: vec![ScopeReport {
                        name: ScopeName::new("site/acme").unwrap(),
                        waiting: 2,
                        limits: vec![(limit, 1)],
                        pause: Some(PauseStatus::For(Duration::from_secs(4))),
                    }],
                    resets_in: Vec::new(),
                },
            },
        };
        let pauses = [PauseStatus::For(Duration::from_secs(9)), PauseStatus::UntilResumed];
        for pause in pauses.map(Some).into_iter().chain([None]) {
            let expected = (NodeId::new(1), ConnectionReport { pause, ..report.clone() });
            let (owner, report) = expected.clone();
            let message = to_connection_report(owner, report, |_| None);
            assert_eq!(parse_connection_report(message), Ok(expected));
        }
        let mut broken = to_connection_report(NodeId::new(1), report, |_| None);
        broken
            .limits
            .push(v1::LimitFill { limit: Some(v1::RateLimit::default()), ..Default::default() });
        let bad = parse_connection_report(broken).unwrap_err();
        assert_eq!(bad.field, "limits[1].limit.window");
    }
}
