//! The job system: it runs a job again until it has its slot, after deferrals, timeouts and crashes.
//! At the connection that has every feature, blocking callers compete for as long as a job is left.

use std::rc::Rc;
use std::time::Duration;

use rand::RngExt as _;
use rand::rngs::StdRng;
use turnstile_engine::accounting::limiter::BudgetReport;
use turnstile_engine::model::algorithm::Algorithm;
use turnstile_engine::model::calendar::{Period, TimeZone};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::RequestId;
use turnstile_engine::model::headroom::Headroom;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::scope::ScopeName;
use turnstile_engine::model::ticket::Ticket;
use turnstile_engine::scheduling::session::PatienceLeft;
use turnstile_engine::scheduling::throttle::Refusal;

use crate::sim::call::{Call, CallLocation, CallOutcome};
use crate::sim::clock::{MILLISECOND, Moment, SECOND, nanos};
use crate::sim::scenario::Connection;
use crate::sim::world::{Event, World};

const EVERYTHING: &str = "every feature";

/// How often the job system looks for runs that were lost.
pub const INTERVAL: Moment = 500 * MILLISECOND;

/// A run that has not begun by then was sent to a process that was down.
const LOST_AFTER: Moment = 5 * SECOND;

/// A job begins if a look finds its turn this near.
const NEAR: Duration = Duration::from_secs(2);

/// They are less urgent than all other calls, and more than there are places.
const BLOCKERS: usize = 3;
pub const BLOCKING: Niceness = Niceness::new(9);

/// A connection with places, a window with a reserve and a pace, and scopes with places, a bucket
/// and a quota. Its calls are longer than its jobs wait.
pub fn with_everything(random: &mut StdRng) -> Connection {
    let account = |key, limits: &[RateLimit]| Connection {
        key,
        limits: vec![Limits::new(limits.iter().copied()).unwrap()],
        units: 2,
        costly_one_in: 5,
        calls: 24,
        call_interval: 800 * MILLISECOND,
        scopes: Vec::new(),
    };
    let places =
        |count| RateLimit::concurrent(count).unwrap().with_lease(Duration::from_secs(9)).unwrap();
    let window = RateLimit::new(random.random_range(5..9), Duration::from_secs(2)).unwrap();
    let window = window.with_headroom(Headroom::reserving(1).paced()).unwrap();
    let bucket =
        RateLimit::new(4, Duration::from_secs(8)).unwrap().with_algorithm(Algorithm::TokenBucket);
    let quota = RateLimit::per(900, Period::Hour, TimeZone::named("UTC").unwrap()).unwrap();
    let key = ConnectionKey::new("sim", EVERYTHING).unwrap();
    let scopes = [("mailbox", places(1)), ("site", bucket), ("plan", quota)];
    let scopes = scopes
        .map(|(name, scope)| account(key.with_scope(&ScopeName::new(name).unwrap()), &[scope]));
    Connection { scopes: scopes.into(), ..account(key, &[places(2), window]) }
}

pub fn has_everything(key: &ConnectionKey) -> bool {
    key.connection() == EVERYTHING
}

/// Whether a budget may keep a call waiting, or make it a probe, although its limit has room.
fn is_short(limit: &RateLimit, budget: &BudgetReport) -> bool {
    let leave = limit.follow().and_then(|follow| follow.leave_percent).unwrap_or(10);
    let needed = u64::from(budget.limit.get()) * u64::from(leave) / 100 + 1;
    budget.limit < limit.request_count()
        || budget.remaining.is_some_and(|remaining| u64::from(remaining) <= needed)
}

impl Call {
    /// Whether it is the last run of a job that still needs its slot.
    pub fn is_unfinished_job(&self) -> bool {
        let has_failed = |outcome: &CallOutcome| *outcome == CallOutcome::TimedOut;
        matches!(self.patience, PatienceLeft::Defer(_))
            && !self.has_run_again
            && self.outcomes.iter().all(has_failed)
    }
}

impl World {
    /// Runs the job of a deferred call again, early or late. One job in ten is deleted instead.
    pub fn on_deferred(&mut self, call: usize, refusal: &Refusal) {
        let Refusal::Deferred { retry_after, ticket, .. } = refusal else { return };
        let is_first = self.calls[call].deferred_at.is_none();
        if self.calls[call].has_run_again || is_first && self.random.random_ratio(1, 10) {
            return;
        }
        if self.calls[call].request.terms.is_look && *retry_after <= NEAR {
            self.begin_job(call);
        } else {
            let at = nanos(*retry_after) + self.random.random_range(0..SECOND);
            self.run_again(call, Some(ticket.clone()), at.saturating_sub(SECOND / 2));
        }
    }

    fn run_again(&mut self, former: usize, ticket: Option<Box<Ticket>>, after: Moment) {
        let mut call = self.another_call_like(former);
        self.calls[former].has_run_again = true;
        if ticket.is_some() {
            call.deferred_at.get_or_insert(self.now);
            call.request.ticket = ticket;
            // A look gives up the capacity that is kept for a deferred call. The check of progress
            // needs such calls at the connection that has every feature.
            let in_four = match call.request.terms.is_look {
                true => 3,
                false => u32::from(!has_everything(&call.request.key)),
            };
            let polls = self.random.random_ratio(in_four, 4);
            call.request.terms.is_look = polls;
            self.recorder.coverage.polls += u64::from(polls);
        }
        // A job polls before its turn.
        let polls = call.request.terms.is_look;
        self.add_call(call, if polls { after / 2 } else { after });
    }

    /// The call of a job that has begun is a plain request.
    fn begin_job(&mut self, look: usize) {
        self.calls[look].has_run_again = true;
        self.recorder.coverage.begun_jobs += 1;
        let call = self.plain_call_like(look);
        self.add_call(call, 0);
    }

    fn plain_call_like(&mut self, other: usize) -> Call {
        let mut call = self.another_call_like(other);
        call.patience = PatienceLeft::Endless;
        call.deferred_at = None;
        call.request.ticket = None;
        call.request.terms.is_look = false;
        call
    }

    fn another_call_like(&mut self, other: usize) -> Call {
        let mut call = Call {
            location: CallLocation::NotStarted,
            ended: 0,
            caller: Rc::default(),
            outcomes: Vec::new(),
            is_orphaned: false,
            has_run_again: false,
            ..self.calls[other].clone()
        };
        call.request.id = RequestId::new(self.random.random());
        call.request.terms.retryable = false;
        call
    }

    pub fn run_jobs(&mut self) {
        let is_lost = |call: &Call| {
            let has_not_begun =
                call.location == CallLocation::NotStarted && call.due + LOST_AFTER < self.now;
            call.is_unfinished_job()
                && (call.is_orphaned || has_not_begun || !call.outcomes.is_empty())
        };
        let lost: Vec<_> =
            (0..self.calls.len()).filter(|index| is_lost(&self.calls[*index])).collect();
        self.recorder.coverage.lost_runs += lost.len() as u64;
        lost.into_iter().for_each(|call| self.run_again(call, None, 0));
        self.keep_blocking();
        self.schedule(INTERVAL, Event::RunJobs);
    }

    fn keep_blocking(&mut self) {
        let here =
            || self.calls.iter().enumerate().filter(|(_, call)| has_everything(&call.request.key));
        let blockers =
            here().filter(|(_, call)| call.is_open() && call.request.terms.niceness == BLOCKING);
        let blockers: Vec<_> = blockers.map(|(number, _)| number).collect();
        let job = here().find(|(_, call)| call.is_unfinished_job()).map(|(number, _)| number);
        self.watch_places(blockers.first().copied());
        let Some(job) = job.filter(|_| blockers.len() < BLOCKERS) else { return };
        let mut call = self.plain_call_like(job);
        let terms = &mut call.request.terms;
        terms.niceness = BLOCKING;
        terms.cost = Cost::ONE;
        terms.scoping = None;
        self.add_call(call, 0);
    }

    /// Notes whether all places are free while a blocking caller waits, and no budget is short.
    fn watch_places(&mut self, blocker: Option<usize>) {
        let leader = self.living().find(|n| self.nodes[*n].log.leads());
        let is_idle = blocker.zip(leader).is_some_and(|(call, n)| {
            let ledger = &self.nodes[n].ledger;
            let limiter = ledger.limiter(&self.calls[call].request.key);
            limiter.is_some_and(|limiter| {
                let mut budgets = limiter.budget_reports(ledger.now());
                limiter.held(ledger.now()) == 0
                    && !budgets.any(|(limit, budget)| is_short(&limit, &budget))
            })
        });
        self.recorder.idle_places.extend(is_idle.then_some((self.now, self.recorder.disruptions)));
    }
}
