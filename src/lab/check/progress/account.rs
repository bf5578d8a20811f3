//! The requests of a connection and of each of its scopes, and the times of disturbances.

use std::collections::HashMap;
use std::time::Duration;

use super::Span;
use super::room::{Claim, Room};
use crate::check::attempts::{Attempt, ConnectionHistory, End, History};
use crate::check::calendar::WallClock;
use crate::check::gap::DISTURBED_FOR;
use crate::check::stated::StatedLimit;
use crate::check::tickets::{KEPT_AFTER_DUE, KEPT_BEFORE_DUE};
use crate::platform::PlatformAnswer;

/// The connection or one scope.
#[derive(Default)]
struct Account<'a> {
    /// The limits of all requests, because they apply beside each other.
    limits: Vec<StatedLimit>,
    claims: Vec<Claim<'a>>,
    /// Computed when they are first needed.
    rooms: Option<Vec<Room>>,
}

/// The accounts of one connection.
pub(super) struct Accounts<'a> {
    clock: WallClock,
    disturbances: Vec<Span>,
    /// By the name of the scope. `None` is the connection.
    by_scope: HashMap<Option<&'a str>, Account<'a>>,
}

impl<'a> Accounts<'a> {
    pub(super) fn of(history: &History, connection: &'a ConnectionHistory) -> Self {
        let mut by_scope: HashMap<_, Account<'a>> = HashMap::new();
        let mut returns: HashMap<&str, Duration> = HashMap::new();
        for attempt in connection.attempts.iter().rev() {
            let kept_while = kept_while(attempt, returns.remove(attempt.request.as_str()));
            if attempt.has_ticket {
                returns.insert(&attempt.request, attempt.enqueued);
            }
            let scopes =
                attempt.scopes.iter().map(|scope| (Some(&*scope.name), &scope.stated, scope.cost));
            for (scope, limits, cost) in scopes.chain([(None, &attempt.stated, attempt.cost)]) {
                let account = by_scope.entry(scope).or_default();
                account.claims.push(Claim { attempt, cost, kept_while: kept_while.clone() });
                for limit in limits {
                    if !account.limits.contains(limit) {
                        account.limits.push(*limit);
                    }
                }
            }
        }
        let clock = history.clock.unwrap_or_default();
        Self { clock, disturbances: disturbances(history, connection), by_scope }
    }

    /// The room of each limit of a scope, or of the connection.
    pub(super) fn rooms(&mut self, scope: Option<&'a str>) -> &[Room] {
        let Self { clock, disturbances, by_scope } = self;
        let Account { limits, claims, rooms } = by_scope.entry(scope).or_default();
        rooms.get_or_insert_with(|| {
            limits.iter().map(|limit| Room::of(*limit, *clock, claims, disturbances)).collect()
        })
    }
}

/// When room may have been kept for a deferred request while it was away.
fn kept_while(attempt: &Attempt, returned_at: Option<Duration>) -> Option<Span> {
    let Some(End::Deferred { at, due }) = attempt.end else { return None };
    let from = due.map_or(at, |due| due.saturating_sub(KEPT_BEFORE_DUE).max(at));
    let until = due.map_or(Duration::MAX, |due| due.saturating_add(KEPT_AFTER_DUE));
    Some(from..until.min(returned_at.unwrap_or(Duration::MAX))).filter(|span| !span.is_empty())
}

/// The times in which nothing may have been granted, and any number of slots may have been lost.
fn disturbances(history: &History, connection: &ConnectionHistory) -> Vec<Span> {
    let grants = connection.grants();
    let faults = history.faults.iter().map(|fault| fault.at()..fault.until() + DISTURBED_FOR);
    // The numbers of grants show a failover that no fault line records.
    let failovers = grants.iter().zip(grants.iter().skip(1)).filter_map(|((one, _), (next, _))| {
        (one.owner_generation() != next.owner_generation()).then_some(one.at..next.at)
    });
    // The gateway pauses a connection whose platform refuses a call.
    let refusals = grants.iter().filter_map(|(grant, attempt)| {
        matches!(attempt.platform, Some(PlatformAnswer::Refused | PlatformAnswer::RefusedLate))
            .then_some(grant.at..grant.at + DISTURBED_FOR)
    });
    faults.chain(failovers).chain(refusals).collect()
}
