//! When one limit certainly had room for a request: an upper bound of what was charged, kept and
//! wanted at each moment.

use std::time::Duration;

use super::{Lane, Span, is_long};
use crate::RateLimit;
use crate::check::attempts::{Attempt, End, Grant};
use crate::check::calendar::WallClock;
use crate::check::gap::slowest_refill;
use crate::check::quota::{OVERLAP_AFTER, OVERLAP_BEFORE};
use crate::check::stated::{Kind, StatedLimit};
use crate::connections::Limit;

/// How long the end of a call may take to free its place.
const ENDS_WITHIN: Duration = Duration::from_millis(500);

/// How much the wall clocks of the history and of the cluster may differ.
const CLOCKS_DIFFER_BY: Duration = Duration::from_secs(2);

/// An owner's spares take at most one of so many parts of a window.
const SPARE_PARTS: u64 = 32;

/// An attempt as one connection or scope sees it.
pub(super) struct Claim<'a> {
    pub(super) attempt: &'a Attempt,
    pub(super) cost: u64,
    /// When room may have been kept for it after its deferral.
    pub(super) kept_while: Option<Span>,
}

/// Why units are not free.
#[derive(Debug, Clone, Copy)]
enum Use {
    Charged,
    /// A request of this lane waits for them.
    Wanted(Lane),
    /// They are kept for the holder of a ticket that is away.
    Kept(Lane),
}

/// Units that may have been charged.
struct Charge {
    /// From the earliest moment of the charge to the latest start of a call.
    during: Span,
    units: u64,
    /// When its call ended with its hold, if that is known. Otherwise a place needs its lease.
    freed_at: Option<Duration>,
}

/// A change of the units that are not free.
struct Change {
    at: Duration,
    why: Use,
    units: i64,
}

/// The units of one limit over time.
pub(super) struct Room {
    limit: StatedLimit,
    /// In the order of time.
    changes: Vec<Change>,
}

impl Room {
    pub(super) fn of(
        limit: StatedLimit,
        clock: WallClock,
        claims: &[Claim<'_>],
        disturbances: &[Span],
    ) -> Self {
        let mut room = Self { limit, changes: Vec::new() };
        for Claim { attempt, cost, kept_while } in claims {
            let lane = Lane::of(attempt);
            let units = limit.units(*cost);
            let waits = attempt.enqueued..attempt.ended_at().unwrap_or(Duration::MAX);
            room.add(waits, Use::Wanted(lane), units);
            if let Some(span) = kept_while {
                room.add(span.clone(), Use::Kept(lane), units);
            }
        }
        let grants = || claims.iter().filter_map(|claim| claim.attempt.grant());
        let margin = grants().map(Grant::margin).max().unwrap_or_default();
        let mut ends = Ends { limit, clock, margin, bucket_full_at: Duration::ZERO };
        let all = |during: Span| Charge { during, units: limit.count, freed_at: None };
        let mut charges: Vec<_> = claims.iter().filter_map(|claim| charge(&limit, claim)).collect();
        charges.extend(disturbances.iter().cloned().map(all));
        // A new cluster holds a limit back as if all of it had just been used. The first grant
        // shows that this has ended, but not how much a bucket has regained.
        let began = claims.iter().map(|claim| claim.attempt.enqueued).min().unwrap_or_default();
        if limit.window().is_some_and(|(limit, _)| limit.algorithm.is_bucket()) {
            charges.push(all(began..began));
        } else {
            let first_grant = grants().map(|grant| grant.at).min().unwrap_or(Duration::MAX);
            let until = ends.next(&all(began..began)).min(first_grant);
            room.add(began..until, Use::Charged, limit.count);
        }
        charges.sort_by_key(|charge| charge.during.end);
        for charge in charges {
            room.add(charge.during.start..ends.next(&charge), Use::Charged, charge.units);
        }
        room.changes.sort_by_key(|change| change.at);
        room
    }

    fn add(&mut self, span: Span, why: Use, units: u64) {
        let units = i64::try_from(units).unwrap_or(i64::MAX);
        self.changes.push(Change { at: span.start, why, units });
        self.changes.push(Change { at: span.end.max(span.start), why, units: -units });
    }

    /// The long spans with room for one request of a lane, beside all requests of other lanes that
    /// are at least as urgent. `cost` is that of the lane in this connection or scope.
    pub(super) fn open_for(&self, lane: Lane, cost: u64) -> Vec<Span> {
        let units = i64::try_from(self.limit.units(cost)).unwrap_or(i64::MAX);
        let usable = i64::try_from(self.usable(lane, cost)).unwrap_or_default();
        let mut others = 0;
        let mut wanted = 0;
        let mut kept = 0;
        let mut spans = Vec::new();
        let mut open_since = (units <= usable).then_some(Duration::ZERO);
        for moment in self.changes.chunk_by(|one, other| one.at == other.at) {
            let Some(Change { at, .. }) = moment.first() else { continue };
            for Change { why, units: change, .. } in moment {
                match *why {
                    Use::Wanted(other) if other == lane => wanted += change,
                    Use::Kept(other) if other == lane => kept += change,
                    Use::Wanted(other) | Use::Kept(other) if other.niceness > lane.niceness => {}
                    Use::Charged | Use::Wanted(_) | Use::Kept(_) => others += change,
                }
            }
            // While the whole lane is away, the job that is judged is one of the holders.
            let own = if wanted > 0 { kept + units } else { units.max(kept) };
            if others + own <= usable {
                open_since.get_or_insert(*at);
            } else {
                spans.extend(open_since.take().map(|since| since..*at).filter(is_long));
            }
        }
        spans.extend(open_since.map(|since| since..Duration::MAX));
        spans
    }

    /// The units within which a request of a lane certainly fits.
    fn usable(&self, lane: Lane, cost: u64) -> u64 {
        let StatedLimit { count, headroom, follow, .. } = self.limit;
        // A history does not show what other programs have left of a budget.
        if follow.is_some() {
            return 0;
        }
        let spares = if self.limit.window().is_some() { count / SPARE_PARTS } else { 0 };
        let usable = (count - spares).saturating_sub(headroom.kept_from(lane.niceness));
        // The turn of a paced request has certainly come only if nothing else counts.
        if headroom.pace && headroom.binds(lane.niceness) { usable.min(cost) } else { usable }
    }
}

/// What an attempt may have been charged.
fn charge(limit: &StatedLimit, Claim { attempt, cost, .. }: &Claim<'_>) -> Option<Charge> {
    let (during, freed_at) = match (attempt.end.as_ref()?, attempt.call_end) {
        (End::Granted(grant), Some(end)) if limit.lease().is_some() => {
            (grant.charged_at()..end.at, (!end.is_hold_lost).then_some(end.at))
        }
        // Its hold may be renewed for ever.
        (End::Granted(grant), None) if limit.lease().is_some() => {
            (grant.charged_at()..Duration::MAX, None)
        }
        (End::Granted(grant), _) => (grant.charged_at()..grant.at, None),
        // A slot may have been on its way to a caller that vanished.
        (End::Cancelled(at) | End::Failed(at), _) => (*at..*at, None),
        (End::Deferred { .. } | End::TimedOut(_), _) => return None,
    };
    Some(Charge { during, units: limit.units(*cost), freed_at })
}

/// Computes when the charges of a limit stop counting at the latest.
struct Ends {
    limit: StatedLimit,
    clock: WallClock,
    /// The longest margins that a grant has reported.
    margin: Duration,
    bucket_full_at: Duration,
}

impl Ends {
    /// The end of the next charge, in the order of the starts of their calls.
    fn next(&mut self, charge: &Charge) -> Duration {
        let started = charge.during.end;
        match self.limit.kind {
            Kind::Places { lease } => {
                charge.freed_at.unwrap_or(started.saturating_add(lease)).saturating_add(ENDS_WITHIN)
            }
            Kind::Quota(cycle) => {
                let latest = started.saturating_add(self.margin);
                let latest = latest.saturating_add(OVERLAP_BEFORE + CLOCKS_DIFFER_BY);
                let end = self.clock.end_of_period(cycle, latest);
                end.saturating_add(OVERLAP_AFTER + CLOCKS_DIFFER_BY)
            }
            Kind::Window(limit) => {
                let from = started.saturating_add(self.margin.max(default_margin(&limit)));
                let whole = from.saturating_add(slowest_refill(&limit, self.limit.count));
                if !limit.algorithm.is_bucket() {
                    return whole;
                }
                let refill = slowest_refill(&limit, charge.units);
                let full_at = self.bucket_full_at.max(from).saturating_add(refill);
                self.bucket_full_at = full_at.min(whole);
                self.bucket_full_at
            }
        }
    }
}

/// How long after the start of its call a slot may begin to count, by the default margins.
fn default_margin(limit: &Limit) -> Duration {
    RateLimit::new(limit.requests.get(), limit.window).map_or(Duration::ZERO, |limit| {
        let steady = limit.charge_ahead_time() + limit.longest_guard();
        limit.delivery_bound() + steady.max(limit.delayed_guard())
    })
}
