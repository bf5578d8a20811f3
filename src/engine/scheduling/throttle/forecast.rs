//! When a request can expect its slot, and what blocks it until then.
//!
//! Promises: an estimate is computed from the present state, in the same way with and without
//! lanes. An estimate never keeps a request from a slot: a request is refused early only if its
//! wait is certain to be too long.

use std::time::Duration;

use super::deferral::{InheritedTurn, Span};
use super::following::Claim;
use super::lanes::{AccountId, CONNECTION, Counting, Due, Lanes};
use super::load::{Load, Loads};
use super::mirror::Mirror;
use super::prefetch::PrefetchedSlots;
use super::{Blocker, Explained, Explanation, LimitOrigin, Now, Refusal};
use crate::accounting::limiter::{Availability, Limiter, RETRY_IF_IMPOSSIBLE};
use crate::base::time::{LedgerTime, Timestamp};
use crate::model::cost::Cost;
use crate::model::grant::RequestId;
use crate::model::rate::{Limits, Niceness, RateLimit};
use crate::model::scope::{ScopeName, Scoping};
use crate::model::terms::Terms;
use crate::scheduling::queue::{Queue, QueuePosition, Waiter, WaitersAhead};

/// When to retry while a connection is paused without an end. The connection may be resumed at any
/// time.
const RETRY_WHILE_PAUSED: Duration = Duration::from_secs(5);

/// When to retry behind a probe. Its report may come at any time, but a loop must not spin.
const RETRY_BEHIND_PROBE: Duration = Duration::from_millis(50);

/// A read-only view of everything that decides how long a request waits, at one moment.
pub(super) struct Forecast<'a, T> {
    pub now: Now,
    /// When the failover grace ends, or now if there is none.
    pub opens_at: Timestamp,
    pub queue: &'a Queue<T>,
    pub mirror: &'a Mirror,
    pub prefetched: &'a PrefetchedSlots,
    pub lanes: Option<&'a Lanes>,
    /// Whether a proposal for calls is in flight.
    pub is_proposing: bool,
    /// The load ahead of the estimated request, if that load is counted already.
    pub counted_ahead: Option<&'a Loads>,
}

/// The terms and the queue position of a request, whether or not the request waits already.
#[derive(Debug, Clone, Copy)]
pub(super) struct EstimateInput<'a> {
    pub niceness: Niceness,
    pub position: QueuePosition,
    pub cost: Cost,
    pub limits: &'a Limits,
    pub scoping: Option<&'a Scoping>,
    /// For a look, the position of its job among the jobs that have not begun. `position` is then
    /// the position among the calls.
    pub job: Option<QueuePosition>,
}

impl<'a> EstimateInput<'a> {
    pub(super) const fn new(terms: &'a Terms, position: QueuePosition) -> Self {
        let Terms { niceness, cost, ref limits, ref scoping, .. } = *terms;
        Self { niceness, position, cost, limits, scoping: scoping.as_ref(), job: None }
    }
}

/// A request in one of its accounts: a scope, or the connection.
#[derive(Clone, Copy)]
pub(super) struct Stage<'a> {
    pub account: AccountId,
    pub name: Option<&'a ScopeName>,
    pub mirror: &'a Mirror,
    pub cost: Cost,
    limits: &'a Limits,
}

/// When a request may get its slot in the account that takes longest.
struct Outlook<'a> {
    stage: Stage<'a>,
    /// When all accounts have capacity, apart from concurrency slots. [`LedgerTime::END`] during a
    /// pause without an end, and `None` if the request never fits.
    at: Option<LedgerTime>,
    /// The latest concurrency slot that the request must wait for, if any.
    concurrency_slot: Option<ExpectedSlot>,
    /// The account that takes longest. Unlike in `stage`, a tie does not depend on the order of the
    /// scopes.
    slowest: AccountId,
    /// The number of requests ahead in `stage`.
    ahead: usize,
}

/// A concurrency slot that a request must wait for.
#[derive(Clone, Copy)]
struct ExpectedSlot {
    /// When the slot is expected to be free.
    at: LedgerTime,
    /// How long calls usually keep such a slot.
    span: Span,
}

/// What blocks a request, and in which account.
pub(super) struct Blockage {
    pub blocked_by: Blocker,
    /// `None` for the connection.
    pub scope: Option<ScopeName>,
}

impl Outlook<'_> {
    fn expected(&self) -> Option<LedgerTime> {
        self.at.map(|at| at.max(self.concurrency_slot.map_or(at, |slot| slot.at)))
    }
}

impl<'a, T> Forecast<'a, T> {
    /// The scopes of a request, and then the connection.
    pub(super) fn stages(
        &self,
        input: EstimateInput<'a>,
    ) -> impl Iterator<Item = Stage<'a>> + use<'a, T> {
        let lanes = self.lanes;
        let EstimateInput { limits, cost, .. } = input;
        let scopes = Scoping::scopes_of(input.scoping).iter().filter_map(move |scope| {
            let (account, mirror) = lanes?.find(scope.name())?;
            let name = Some(scope.name());
            Some(Stage { account, name, mirror, cost: scope.cost_of(cost), limits: scope.limits() })
        });
        scopes.chain([Stage { account: CONNECTION, name: None, mirror: self.mirror, cost, limits }])
    }

    /// Whether the limits may have capacity for a request by `latest`. Concurrency slots are
    /// ignored, because a call may end at any time.
    pub(super) fn may_be_served_by(&self, input: EstimateInput<'a>, latest: Timestamp) -> bool {
        let at = self.outlook(input, Counting::Certain, false).at;
        self.local_time_of(at).max(self.opens_at) <= latest
    }

    /// Whether the requests that wait now leave a slot for this waiter by `latest`.
    pub(super) fn is_expected_by(&self, waiter: &'a Waiter<T>, latest: Timestamp) -> bool {
        let input = EstimateInput::new(&waiter.terms, waiter.position());
        let Outlook { at, concurrency_slot, .. } = self.outlook(input, Counting::Present, false);
        // The next request for a concurrency slot would be due early. If the request may wait until
        // then, the request stays in the queue.
        let concurrency_slot = concurrency_slot
            .and_then(|_| self.outlook(input, Counting::Present, true).concurrency_slot);
        self.local_time_of(at.map(|at| at.max(concurrency_slot.map_or(at, |slot| slot.at))))
            <= latest
    }

    /// The refusal of a request that is not in the queue.
    pub(super) fn not_now(&self, input: EstimateInput<'a>) -> Refusal {
        let outlook = self.outlook(input, Counting::Present, false);
        let certain = self.lanes.and_then(|_| self.outlook(input, Counting::Certain, false).at);
        let retry_after = match outlook.expected().max(certain) {
            Some(LedgerTime::END) => RETRY_WHILE_PAUSED,
            at => self.local_time_of(at).max(self.opens_at).saturating_since(self.now.local),
        };
        let is_probing = |stage: &Stage<'_>| stage.mirror.is_probing(self.now.ledger);
        let probing = retry_after.is_zero().then(|| self.stages(input).find(is_probing)).flatten();
        let (stage, retry_after) =
            probing.map_or((outlook.stage, retry_after), |stage| (stage, RETRY_BEHIND_PROBE));
        let Blockage { blocked_by, scope } = stage.blocker(self.now.ledger, input.niceness);
        Refusal::NotNow { retry_after, blocked_by, scope }
    }

    /// The turn of the job that looks, and what blocks the job.
    pub(super) fn turn(
        &self,
        look: &'a Waiter<T>,
        inherited: Option<InheritedTurn>,
    ) -> (Due, Blockage) {
        let now = self.now.ledger;
        let job = look.position();
        // The job's calls will join the end of the queue, behind those of the jobs that have begun.
        // But callers that keep the queue filled must not keep the job from beginning for ever.
        let is_starving = self.lanes.is_some_and(|lanes| lanes.job_sizes().is_start_overdue());
        let position = if is_starving { job } else { QueuePosition::LAST };
        let input = EstimateInput { job: Some(job), ..EstimateInput::new(&look.terms, position) };
        let (mut due, blockage) = self.due(input);
        // Holders that are away are skipped, so they are no reason to leave capacity unused.
        if self.outlook(input, Counting::Present, false).expected().is_some_and(|at| at <= now) {
            due.at = self.after_probe(input, now);
        } else if let Some(lanes) = self.lanes {
            due.at = lanes.after_previous_job(look, &due);
        }
        if let Some(turn) = inherited.filter(|turn| turn.ahead > due.ahead && turn.due > due.at) {
            due.at = turn.due;
            due.ahead = turn.ahead;
        }
        (due, blockage)
    }

    /// Postpones `at` while a probe is under way.
    fn after_probe(&self, input: EstimateInput<'a>, at: LedgerTime) -> LedgerTime {
        let now = self.now.ledger;
        let is_probing = self.stages(input).any(|stage| stage.mirror.is_probing(now));
        if is_probing { at.max(now + RETRY_BEHIND_PROBE) } else { at }
    }

    /// When a request is due if it is deferred now, and what blocks the request.
    pub(super) fn due(&self, input: EstimateInput<'a>) -> (Due, Blockage) {
        let now = self.now.ledger;
        let outlook = self.outlook(input, Counting::All, true);
        let at = self.after_probe(input, outlook.expected().unwrap_or(now + RETRY_IF_IMPOSSIBLE));
        let limits = self.stages(input).flat_map(|stage| stage.mirror.limiter().limits());
        let shortest =
            limits.filter(|limit| !limit.is_concurrent()).map(|limit| limit.window()).min();
        let span_of_calls =
            outlook.concurrency_slot.filter(|slot| slot.at == at).map(|slot| slot.span);
        let span = span_of_calls.unwrap_or(Span(shortest.unwrap_or_default()));
        let due = Due { at, span, account: outlook.slowest, ahead: outlook.ahead };
        (due, outlook.stage.blocker(now, input.niceness))
    }

    /// When the first waiter of a connection without lanes may get its slot.
    pub(super) fn ready_at(&self, first: &Waiter<T>) -> LedgerTime {
        let now = self.now.ledger;
        let limiter = self.mirror.limiter();
        let Terms { cost, niceness, .. } = &first.terms;
        let ready = match limiter.check_for(now, *cost, *niceness) {
            Availability::Ready => now,
            Availability::NotBefore(at) => at,
            // Another limit may apply by then.
            Availability::Never => now + RETRY_IF_IMPOSSIBLE,
        };
        let turn = self.mirror.pace().turn(limiter, now, &Loads::default(), *niceness);
        ready.max(turn.map_or(now, |(turn, _)| turn)).max(self.mirror.not_before_for(*niceness))
    }

    /// The position and the estimated wait of a request, or `None` if it does not wait here.
    pub(super) fn explain(&self, request: RequestId) -> Option<Explained> {
        let now = self.now;
        let waiter = self.queue.get(request)?;
        let input = EstimateInput::new(&waiter.terms, waiter.position());
        let outlook = self.outlook(input, Counting::Present, false);
        let [present, all] = [Counting::Present, Counting::All]
            .map(|counting| self.ahead(outlook.stage, input, counting));
        let expected = outlook.expected().filter(|at| *at < LedgerTime::END);
        let explanation = Explanation {
            position: 1 + present.total().count,
            ahead: present.iter().map(|(niceness, load)| (niceness, load.count)).collect(),
            estimated_wait: expected.map(|at| at.saturating_since(now.ledger)),
            waited: now.local.saturating_since(waiter.arrived_at),
        };
        let deferred_ahead = (all.total() - present.total()).count;
        let Blockage { blocked_by, scope } = outlook.stage.blocker(now.ledger, input.niceness);
        Some(Explained {
            explanation,
            deferred_ahead,
            blocked_by: Some(blocked_by),
            scope,
            cause: None,
        })
    }

    /// The estimated waits of waiters that follow each other in the queue, as in
    /// [`Forecast::explain`]. The requests ahead of the first waiter are counted only once.
    pub(super) fn estimates(
        &self,
        waiters: impl Iterator<Item = &'a Waiter<T>>,
    ) -> Vec<Option<Duration>> {
        let mut counted = None;
        let estimate = |waiter: &'a Waiter<T>| {
            let input = EstimateInput::new(&waiter.terms, waiter.position());
            let ahead = counted.get_or_insert_with(|| self.ahead_in_queue(input));
            let forecast = Forecast { counted_ahead: Some(&*ahead), ..*self };
            let expected = forecast.outlook(input, Counting::Present, false).expected();
            ahead.add(input.niceness, Load::of(input.cost));
            expected
                .filter(|at| *at < LedgerTime::END)
                .map(|at| at.saturating_since(self.now.ledger))
        };
        waiters.map(estimate).collect()
    }

    /// Estimates a request's wait in all of its accounts. With `is_for_ticket`, the result is the
    /// time at which a ticket's holder should return.
    fn outlook(
        &self,
        input: EstimateInput<'a>,
        counting: Counting,
        is_for_ticket: bool,
    ) -> Outlook<'a> {
        let now = self.now.ledger;
        let pause_of = |Stage { mirror, .. }: &Stage<'_>| {
            // The ledger may have answered with a pause that the mirror does not know yet.
            let refused =
                Some(mirror.not_before_for(input.niceness)).filter(|at| *at == LedgerTime::END);
            refused.or(mirror.limiter().paused_until(now))
        };
        let start = match self.stages(input).filter_map(|stage| pause_of(&stage)).max() {
            // A pause without an end may end at any time. The holders then return one after
            // another.
            Some(LedgerTime::END) if is_for_ticket => now + RETRY_WHILE_PAUSED,
            until => until.unwrap_or(now),
        };
        let blocking = self.lanes.and_then(|lanes| lanes.calls().blocking_scope(input));
        let mut all = None::<Outlook<'a>>;
        let mut longest = (None, false, None);
        for stage in self.stages(input) {
            let mut ahead = self.ahead(stage, input, counting);
            let mut count = ahead.total().count;
            if let Some((lanes, position)) = self.lanes.zip(input.job) {
                let input = EstimateInput { position, ..input };
                let jobs = lanes.jobs().ahead(stage.account, stage.cost, input, counting);
                count += jobs.total().count;
                for (niceness, jobs) in jobs.iter() {
                    ahead.add(niceness, lanes.job_sizes().calls_of(jobs));
                }
            }
            let limiter = stage.mirror.limiter();
            let at = self.capacity_at(stage, start, &ahead, input.niceness, counting);
            let concurrency_slot = expected_concurrency_slot(
                limiter,
                now,
                ahead.total().count,
                input.niceness,
                is_for_ticket,
            );
            let own = Outlook { stage, at, concurrency_slot, slowest: stage.account, ahead: count };
            let time = own.expected().unwrap_or(LedgerTime::END);
            // In a tie, the first scope wins if the request has to wait, and otherwise the
            // connection.
            let is_last = time == now && stage.account == CONNECTION;
            let keeps_capacity = time == now && blocking == Some(stage.account);
            let rank = Some((pause_of(&stage), time, keeps_capacity, is_last));
            let by_name = (rank, blocking == Some(stage.account), stage.name);
            let (highest_rank, ..) = longest;
            all = Some(match all {
                None => own,
                Some(all) => Outlook {
                    stage: if rank > highest_rank { stage } else { all.stage },
                    ahead: if rank > highest_rank { count } else { all.ahead },
                    slowest: if by_name > longest { stage.account } else { all.slowest },
                    at: all.at.zip(at).map(|(one, other)| one.max(other)),
                    // The longer span wins a tie, so that the order of the scopes does not matter.
                    concurrency_slot: all
                        .concurrency_slot
                        .into_iter()
                        .chain(concurrency_slot)
                        .max_by_key(|&ExpectedSlot { at, span: Span(span) }| (at, span)),
                },
            });
            longest = longest.max(by_name);
        }
        #[expect(clippy::expect_used, reason = "the connection is a stage of every request")]
        all.expect("a stage")
    }

    fn ahead(&self, stage: Stage<'_>, input: EstimateInput<'_>, counting: Counting) -> Loads {
        let of_queue = || self.counted_ahead.cloned().unwrap_or_else(|| self.ahead_in_queue(input));
        self.lanes.map_or_else(of_queue, |lanes| {
            lanes.calls().ahead(stage.account, stage.cost, input, counting)
        })
    }

    fn ahead_in_queue(&self, input: EstimateInput<'_>) -> Loads {
        let before = self.queue.before(input.niceness, input.position);
        before
            .map(|WaitersAhead { niceness, count, cost }| (niceness, Load { count, cost }))
            .collect()
    }

    /// A lower bound for the time at which one account has capacity behind `ahead`, if nothing is
    /// granted before `start`. `None` if the request never fits.
    fn capacity_at(
        &self,
        Stage { account, mirror, cost, .. }: Stage<'_>,
        start: LedgerTime,
        ahead: &Loads,
        niceness: Niceness,
        counting: Counting,
    ) -> Option<LedgerTime> {
        if start == LedgerTime::END {
            return Some(start);
        }
        let now = self.now.ledger;
        let limiter = mirror.limiter();
        let refused = Some(mirror.not_before_for(niceness)).filter(|at| *at < LedgerTime::END);
        let start = start.max(refused.unwrap_or(now));
        let up_to = |niceness| ahead.up_to(niceness).cost;
        // No request is refused because of a count that is about to be replaced.
        let is_known = |limit: &RateLimit| {
            !limit.is_following()
                || !mirror.budget_view(*limit).awaits_first(now, self.is_proposing)
        };
        let calls_ahead = ahead.total().count;
        let ready_in = |limiter: &Limiter| {
            limiter.earliest_among(is_known, start, &up_to, calls_ahead, cost, niceness)
        };
        let mut ready = ready_in(limiter)?;
        if ready > now && account == CONNECTION && !self.prefetched.is_empty() {
            // The mirror counts prefetched slots as used, but they are granted or returned first.
            ready = ready_in(&self.prefetched.refunded_in(limiter, now))?;
        }
        for limit in limiter.limits().filter(RateLimit::is_following) {
            let kept = limit.amount_of(up_to(niceness));
            let claim = Claim { kept, ..Claim::of(limit.amount_of(cost), niceness) };
            ready = ready.max(match counting {
                Counting::Certain => mirror.budget_view(limit).certain(start, claim),
                Counting::Present | Counting::All => {
                    mirror.budget_view(limit).earliest(start, claim)
                }
            });
        }
        let turn = mirror.pace().turn(limiter, start, ahead, niceness);
        let turn = turn.filter(|(_, limit)| is_known(limit));
        Some(turn.map_or(ready, |(turn, _)| turn.max(ready)))
    }

    fn local_time_of(&self, at: Option<LedgerTime>) -> Timestamp {
        self.now.local_time_of(at.unwrap_or(self.now.ledger))
    }
}

/// When a call behind `ahead` other calls may expect a concurrency slot. `None` if a concurrency
/// slot is free for the call.
fn expected_concurrency_slot(
    limiter: &Limiter,
    now: LedgerTime,
    ahead: usize,
    niceness: Niceness,
    is_for_ticket: bool,
) -> Option<ExpectedSlot> {
    let (at, _) = limiter.expected_concurrency_slot(now, ahead, niceness)?;
    let span = Span(limiter.usual_hold(now));
    // A call may end at any time. So the ticket holder that is next is due early, and capacity is
    // kept until the holder is back. Otherwise blocking callers would take every concurrency slot
    // while the holder is away.
    let is_next = || {
        ahead
            .checked_sub(1)
            .is_none_or(|calls| limiter.expected_concurrency_slot(now, calls, niceness).is_none())
    };
    let at = if is_for_ticket && is_next() { at.min(now + span.lead()) } else { at };
    Some(ExpectedSlot { at, span })
}

impl Stage<'_> {
    /// Where a limit of this account comes from.
    pub(super) fn origin_of(&self, limit: &RateLimit) -> LimitOrigin {
        if self.mirror.is_operators(limit) {
            LimitOrigin::Operator
        } else if self.limits.contains(limit) {
            LimitOrigin::Request
        } else {
            LimitOrigin::OtherCaller
        }
    }

    /// What blocks a request in this account.
    fn blocker(&self, now: LedgerTime, niceness: Niceness) -> Blockage {
        let limiter = self.mirror.limiter();
        let scope = self.name.cloned();
        if limiter.paused_until(now).is_some() {
            return Blockage { blocked_by: Blocker::Pause, scope };
        }
        let pacing = || self.mirror.pacing_limit(now, niceness);
        // Behind an opening probe no limit is full, but another request comes first.
        let is_full = |limit: &RateLimit| !self.mirror.budget_view(*limit).is_probing(now);
        let exhausted = || self.mirror.exhausted_limit(now, self.cost, niceness).filter(is_full);
        let binding = limiter.blocking_limit_for(now, self.cost, niceness);
        let binding = binding.or_else(exhausted).or_else(pacing);
        let binding =
            binding.map(|limit| limit.with_count_in_force(Some(limiter.count_of(&limit))));
        let blocker = |limit| Blocker::Limit { limit, origin: self.origin_of(&limit) };
        // Only the ledger knows what a previous cluster may have used of a limit.
        let is_held = self.mirror.awaits_cold_start(now, niceness);
        let otherwise = if is_held { Blocker::ColdStart } else { Blocker::Queue };
        Blockage { blocked_by: binding.map_or(otherwise, blocker), scope }
    }
}
