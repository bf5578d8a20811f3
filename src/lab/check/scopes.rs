//! Scopes: the parts of a connection that have limits of their own.
//!
//! The limits of a scope are judged like those of a connection, on a history of its own. A history
//! does not show which room an owner kept for a waiting request. So a request counts as allowed by
//! its scopes only if no other request can have kept it back.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use super::attempts::{Attempt, ConnectionHistory, Grant};
use super::counts::Reading;
use super::gap::room_since;
use super::history::Headroom;
use super::stated::StatedLimit;
use crate::connections::Limit;

/// A scope of one attempt.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Scope {
    pub(super) name: String,
    /// Its limits of every kind.
    pub(super) stated: Vec<StatedLimit>,
    /// The windows and buckets among them.
    pub(super) limits: Vec<Limit>,
    /// That of each window or bucket.
    pub(super) headrooms: Vec<Headroom>,
    pub(super) cost: u64,
}

/// Identifies a list of scopes with their limits and costs. Scopes that allow one request of a path
/// allow any other in its place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Path(usize);

impl Path {
    pub(super) const UNSCOPED: Self = Self(0);

    /// Whether this path certainly allows a request when the other one does.
    pub(super) fn is_open_with(self, other: Self) -> bool {
        self == Self::UNSCOPED || self == other
    }
}

/// The paths of a history.
#[derive(Debug, Default)]
pub(super) struct Paths(HashMap<Vec<Scope>, Path>);

impl Paths {
    pub(super) fn of(&mut self, scopes: &[Scope]) -> Path {
        if scopes.is_empty() {
            return Path::UNSCOPED;
        }
        let next = Path(self.0.len() + 1);
        *self.0.entry(scopes.to_vec()).or_insert(next)
    }
}

/// A history for each scope of a connection, as if the scope were a connection.
pub(super) fn histories(connection: &ConnectionHistory) -> impl Iterator<Item = ConnectionHistory> {
    let mut scopes: BTreeMap<&str, Vec<(&Attempt, &Scope)>> = BTreeMap::new();
    for attempt in &connection.attempts {
        for scope in &attempt.scopes {
            scopes.entry(&scope.name).or_default().push((attempt, scope));
        }
    }
    scopes.into_iter().map(|(name, attempts)| ConnectionHistory {
        name: format!("{}, scope {name:?}", connection.name),
        attempts: attempts.into_iter().map(|(attempt, scope)| seen_by(scope, attempt)).collect(),
    })
}

/// The attempt with the limits, the cost and the readings of one of its scopes.
fn seen_by(scope: &Scope, attempt: &Attempt) -> Attempt {
    let Scope { stated, limits, headrooms, cost, .. } = scope.clone();
    let scopes = Vec::new();
    let path = Path::UNSCOPED;
    let own = attempt.readings.iter().filter(|reading| reading.scope.as_ref() == Some(&scope.name));
    let readings = own.map(|reading| Reading { scope: None, ..*reading }).collect();
    Attempt { stated, limits, headrooms, cost, scopes, path, readings, ..attempt.clone() }
}

pub(super) fn longest_window(connection: &ConnectionHistory) -> Duration {
    let scopes = connection.attempts.iter().flat_map(|attempt| &attempt.scopes);
    scopes.flat_map(|scope| &scope.limits).map(|limit| limit.window).max().unwrap_or_default()
}

/// Since when neither a scope nor another request can have kept back a request that waited until
/// `until`, after these grants.
pub(super) fn allowed_since(
    connection: &ConnectionHistory,
    before: &[(&Grant, &Attempt)],
    waiter: &Attempt,
    until: Duration,
) -> Duration {
    let shares_scope =
        |other: &Attempt| waiter.scopes.iter().any(|scope| named(other, scope).is_some());
    let may_keep_back = |other: &&Attempt| {
        let is_behind = (other.path, &other.tenant) == (waiter.path, &waiter.tenant)
            && other.niceness >= waiter.niceness
            && other.grant().is_some();
        let is_same = std::ptr::eq(*other, waiter);
        // At the connection, the first request keeps others back only if it costs more.
        let competes = other.cost > waiter.cost || (shares_scope(other) && !is_behind);
        !is_same && other.enqueued < until && competes
    };
    let rivals = connection.attempts.iter().filter(may_keep_back);
    let rivals_left = rivals.map(|rival| rival.ended_at().unwrap_or(until));
    let rooms = waiter.scopes.iter().map(|scope| room_in(scope, before, waiter));
    rooms.chain(rivals_left).max().unwrap_or_default()
}

fn room_in(scope: &Scope, before: &[(&Grant, &Attempt)], waiter: &Attempt) -> Duration {
    let counted = before
        .iter()
        .filter_map(|(grant, attempt)| Some((*grant, seen_by(named(attempt, scope)?, attempt))));
    let counted: Vec<_> = counted.collect();
    let counted: Vec<_> = counted.iter().map(|(grant, attempt)| (*grant, attempt)).collect();
    room_since(&counted, &seen_by(scope, waiter))
}

/// The scope of an attempt that has the same name.
fn named<'a>(attempt: &'a Attempt, scope: &Scope) -> Option<&'a Scope> {
    attempt.scopes.iter().find(|own| own.name == scope.name)
}
