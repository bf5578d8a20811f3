//! Combinations of features in which work could wait beside free room, or a limit be exceeded.

use std::collections::BTreeMap;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{Adjustment, Command};
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::calendar::{Bounds, Period, TimeZone};
use turnstile_engine::model::cost::{Cost, Dimension};
use turnstile_engine::model::grant::Grant;
use turnstile_engine::model::headroom::Headroom;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::scope::{Scope, ScopeName, Scoping, Tenant};
use turnstile_engine::model::ticket::Ticket;
use turnstile_engine::scheduling::throttle::{Acquire, Patience, Refusal};

use super::engine::calendar;
use crate::limits::ledger_oracle::ms;
use crate::support::owner::{Caller, Owner, exact_limit, request};

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(86_400);

/// An owner, and the last answer to each of its requests.
struct Callers {
    owner: Owner,
    acquires: Vec<Acquire<Caller>>,
    answers: BTreeMap<usize, Result<Grant, Refusal>>,
    /// The requests in the order of their grants, with the times of these.
    granted: Vec<(usize, Timestamp)>,
    /// When each job comes back. It does so a second early, as the manual advises.
    returns: BTreeMap<usize, Timestamp>,
    runs: usize,
}

fn stating(limits: &[RateLimit]) -> Acquire<Caller> {
    request(0, &Limits::new(limits.iter().copied()).unwrap(), None)
}

fn scoped(
    acquire: &Acquire<Caller>,
    scopes: &[(&str, &[RateLimit])],
    tenant: &str,
) -> Acquire<Caller> {
    let scopes = scopes.iter().map(|(name, limits)| Scope::new(name, limits.to_vec()).unwrap());
    let scoping = Scoping::new(scopes.collect(), Tenant::new(tenant, 1).ok()).unwrap();
    acquire.clone().with(|terms| terms.scoping = scoping)
}

fn nice(acquire: &Acquire<Caller>, niceness: u32) -> Acquire<Caller> {
    acquire.clone().with(|terms| terms.niceness = Niceness::new(niceness))
}

fn costing(acquire: &Acquire<Caller>, units: u64) -> Acquire<Caller> {
    acquire.clone().with(|terms| terms.cost = Cost::of(units))
}

fn places(count: u32) -> RateLimit {
    RateLimit::concurrent(count).unwrap().with_lease(HOUR).unwrap()
}

fn paced(limit: RateLimit) -> RateLimit {
    limit.with_headroom(Headroom::NONE.paced()).unwrap()
}

fn daily(count: u32) -> RateLimit {
    RateLimit::per(count, Period::Day, TimeZone::named("UTC").unwrap()).unwrap()
}

impl Callers {
    fn new() -> Self {
        Self {
            owner: Owner::new(),
            acquires: Default::default(),
            answers: Default::default(),
            granted: Default::default(),
            returns: Default::default(),
            runs: Default::default(),
        }
    }

    /// With a day that ends after `left`.
    fn with_day(mut self, number: u64, left: Duration) -> Self {
        let opened_at = self.owner.ledger_now();
        let next_at = self.owner.ledger_now() + left;
        let opened_at = if number == 0 { LedgerTime::ZERO } else { opened_at };
        let bounds = Bounds { number, opened_at, overlap_from: next_at, next_at, ends_at: DAY };
        self.owner.operate(Command::Calendar(calendar(Period::Day, bounds)));
        self
    }

    fn send(&mut self, like: &Acquire<Caller>, patience: Patience) -> usize {
        let number = self.acquires.len();
        let terms = like.terms.clone();
        let new = request(number, &terms.limits, None);
        self.acquires.push(Acquire { terms, patience, ticket: like.ticket.clone(), ..new });
        self.owner.acquire(self.acquires[number].clone());
        self.wait(ms(1));
        number
    }

    fn ask(&mut self, like: &Acquire<Caller>) -> usize {
        self.send(like, Patience::Endless)
    }

    fn tries(&mut self, like: &Acquire<Caller>) -> bool {
        let number = self.send(like, Patience::Never);
        self.is_granted(number)
    }

    /// Sends a job that is deferred after 2 s.
    fn job(&mut self, like: &Acquire<Caller>) -> usize {
        self.runs += 1;
        self.send(like, Patience::Defer(self.owner.now + 2 * SECOND))
    }

    fn is_granted(&self, number: usize) -> bool {
        matches!(self.answers.get(&number), Some(Ok(_)))
    }

    fn deferral(&self, number: usize) -> Option<(Duration, Box<Ticket>)> {
        let Some(Err(Refusal::Deferred { retry_after, ticket, .. })) = self.answers.get(&number)
        else {
            return None;
        };
        Some((*retry_after, ticket.clone()))
    }

    fn wait(&mut self, span: Duration) {
        let until = self.owner.now + span;
        loop {
            for (number, answer) in std::mem::take(&mut self.owner.answers) {
                if let Ok(grant) = &answer {
                    self.owner.start(grant);
                    self.granted.push((number, self.owner.now));
                }
                self.answers.insert(number, answer);
                let after = self
                    .deferral(number)
                    .map(|(after, _)| after.saturating_sub(SECOND).max(ms(50)));
                self.returns.extend(after.map(|after| (number, self.owner.now + after)));
            }
            let next = self
                .returns
                .iter()
                .map(|(number, at)| (*at, *number))
                .min()
                .filter(|next| next.0 <= until);
            if !self.owner.answers.is_empty()
                || self.owner.step(next.map_or(until, |next| next.0).max(self.owner.now))
            {
                continue;
            }
            let Some((_, number)) = next else { return };
            self.returns.remove(&number);
            self.runs += 1;
            let ticket = self.deferral(number).map(|(_, ticket)| ticket);
            let patience = Patience::Defer(self.owner.now + 2 * SECOND);
            self.owner.acquire(Acquire { ticket, patience, ..self.acquires[number].clone() });
        }
    }

    fn permit(&self, number: usize) -> (Acquire<Caller>, Grant) {
        (self.acquires[number].clone(), self.answers[&number].clone().unwrap())
    }

    fn end(&mut self, number: usize) {
        let (acquire, grant) = self.permit(number);
        self.owner.adjust_hold(&acquire, &grant, Adjustment::EndHold);
        self.wait(ms(1));
    }

    fn give_back(&mut self, number: usize) {
        let (acquire, grant) = self.permit(number);
        self.owner.give_back(&acquire, &grant);
        self.wait(ms(1));
    }

    /// The key of the connection if the name is empty.
    fn key(&self, scope: &str) -> ConnectionKey {
        ScopeName::new(scope)
            .map_or(self.owner.key.clone(), |name| self.owner.key.with_scope(&name))
    }

    fn adjust(&mut self, scope: &str, adjustment: Adjustment) {
        self.owner.adjust(vec![(self.key(scope), adjustment)]);
        self.wait(ms(1));
    }

    fn set_limits(&mut self, limits: &[RateLimit]) {
        let pattern = LimitPattern::new("platform", "connection").unwrap();
        self.owner.operate(match Limits::new(limits.iter().copied()) {
            Ok(limits) => Command::SetLimits { pattern, limits, is_partial: false },
            Err(_) => Command::DeleteLimits { pattern },
        });
        self.wait(ms(1));
    }
}

#[test]
fn jobs_behind_places_are_told_times_in_proportion_although_no_call_has_ended() {
    let mut callers = Callers::new();
    let call = stating(&[places(2)]);
    let running = [(); 2].map(|()| callers.ask(&call));
    callers.wait(SECOND);
    let jobs = [(); 60].map(|()| {
        let job = callers.send(&call, Patience::Defer(callers.owner.now));
        callers.returns.clear();
        job
    });
    let longest = jobs.iter().map(|job| callers.deferral(*job).unwrap().0).max().unwrap();
    assert!((25 * SECOND..35 * SECOND).contains(&longest), "{longest:?}");
    running.into_iter().for_each(|number| callers.end(number));
    let later = callers.job(&call);
    callers.wait(2 * SECOND);
    assert!(callers.is_granted(later), "{:?}", callers.answers.get(&later));
}

#[test]
fn an_urgent_job_gets_the_next_place_although_it_is_away_and_others_block() {
    let mut callers = Callers::new();
    let call = stating(&[places(1)]);
    let mut job = None;
    let mut passed = 0;
    (0..3).for_each(|_| _ = callers.ask(&nice(&call, 9)));
    for round in 0..15 {
        let (running, _) = *callers.granted.last().unwrap();
        callers.wait(SECOND);
        job = job.or_else(|| (round == 2).then(|| callers.job(&call)));
        callers.wait(9 * SECOND);
        callers.end(running);
        callers.wait(3 * SECOND);
        if job.is_some_and(|job| callers.is_granted(job)) {
            break;
        }
        passed += usize::from(job.is_some());
        callers.ask(&nice(&call, 9));
    }
    assert_eq!(passed, 0);
}

#[test]
fn the_next_job_for_a_place_waits_as_long_as_it_may_before_it_runs_again() {
    let mut callers = Callers::new();
    let call = stating(&[places(1)]);
    callers.ask(&call);
    callers.wait(3 * SECOND);
    callers.job(&call);
    callers.wait(3 * SECOND);
    assert_eq!(callers.runs, 2);
}

#[test]
fn a_job_has_the_turn_of_its_tenant_although_it_is_away() {
    let mut callers = Callers::new();
    let call = stating(&[exact_limit(1, SECOND)]);
    (0..200).for_each(|number| _ = callers.ask(&scoped(&call, &[], &(number % 20).to_string())));
    let job = callers.job(&scoped(&call, &[], "job"));
    callers.wait(25 * SECOND);
    assert!(callers.is_granted(job) && callers.runs <= 3, "{} runs", callers.runs);
}

#[test]
fn a_new_job_gets_free_room_however_many_jobs_sleep() {
    type Change = fn(&mut Callers);
    let changes: [(&str, Change); 4] = [
        ("resume", |callers| callers.adjust("", Adjustment::Resume)),
        ("reset", |callers| callers.adjust("", Adjustment::Reset(()))),
        ("raise", |callers| callers.set_limits(&[exact_limit(1_000, HOUR)])),
        ("delete", |callers| callers.wait(HOUR + 60 * SECOND)),
    ];
    let call = stating(&[exact_limit(5, HOUR)]);
    for (name, change) in changes {
        for call in [scoped(&call, &[], "acme"), scoped(&call, &[("site", &[])], "")] {
            let mut callers = Callers::new();
            if name == "resume" {
                callers.adjust("", Adjustment::Penalize(HOUR));
            }
            (0..65).for_each(|_| _ = callers.job(&call));
            callers.returns.clear();
            change(&mut callers);
            let job = callers.job(&call);
            assert!(callers.is_granted(job), "{name}: {:?}", callers.answers.get(&job));
        }
    }
}

#[test]
fn the_jobs_of_many_tenants_need_hardly_more_runs_than_those_of_one() {
    let runs = |tenants: usize, tenant_of: fn(usize) -> usize| {
        let mut callers = Callers::new();
        let call = stating(&[exact_limit(10, 3 * SECOND)]);
        (0..600).for_each(|number| {
            _ = callers.job(&scoped(&call, &[], &(tenant_of(number) % tenants).to_string()))
        });
        callers.wait(190 * SECOND);
        assert_eq!(callers.granted.len(), 600, "with {tenants} tenants");
        callers.runs
    };
    let runs =
        [runs(1, |number| number), runs(12, |number| number), runs(12, |number| number / 50)];
    println!("runs of 600 jobs, with one tenant, 12 in turn, and 12 in blocks: {runs:?}");
    assert!(runs[0] <= 2 * 600 && runs[1] <= 2 * 600 + 60 && runs[2] <= 3 * 600 + 60, "{runs:?}");
}

#[test]
fn the_ticket_of_an_older_cluster_waits_for_no_time_of_that_cluster() {
    let mut former = Callers::new();
    let call = stating(&[exact_limit(1, 10 * SECOND)]);
    former.wait(30 * DAY);
    let [_, job] = [(); 2].map(|()| former.job(&call));
    let holder = Acquire { ticket: former.deferral(job).map(|(_, ticket)| ticket), ..call };
    let mut callers = Callers { owner: Owner::of_generation(9), ..Callers::new() };
    let [first, second] = [(); 2].map(|()| callers.job(&holder));
    assert!(callers.is_granted(first), "{:?}", callers.answers[&first]);
    assert!(callers.deferral(second).unwrap().0 <= 10 * SECOND);
}

#[test]
fn the_place_of_an_unused_slot_ends_although_its_connection_has_moved() {
    let call = scoped(&stating(&[places(1)]), &[("mailbox", &[places(1)])], "");
    for returns_first in [false, true] {
        let mut callers = Callers::new();
        let number = callers.ask(&call);
        let (acquire, grant) = callers.permit(number);
        callers.owner.commit_delay = ms(5);
        if returns_first {
            callers.owner.return_unused(&acquire, &grant);
        }
        callers.owner.leave_ring();
        callers.wait(SECOND);
        if !returns_first {
            callers.owner.return_unused(&acquire, &grant);
        }
        let ended: Vec<_> =
            callers.owner.ended_holds.iter().map(|(key, id)| (key.clone(), id.grant)).collect();
        assert_eq!(ended, ["", "mailbox"].map(|scope| (callers.key(scope), grant.grant_number)));
    }
}

#[test]
fn a_window_that_is_raised_beside_a_quota_counts_only_its_own_charges() {
    let mut callers = Callers::new().with_day(0, DAY);
    let call = stating(&[exact_limit(1, SECOND)]);
    callers.set_limits(&[exact_limit(10, 4 * SECOND), daily(9_000)]);
    [10, 10, 10, 1].into_iter().for_each(|units| _ = callers.ask(&costing(&call, units)));
    callers.wait(13 * SECOND);
    callers.set_limits(&[exact_limit(20, 4 * SECOND), daily(9_000)]);
    assert!(callers.tries(&costing(&call, 19)) && !callers.tries(&call));
}

#[test]
fn a_backlog_keeps_no_room_of_a_shared_scope_from_a_newcomer() {
    let call = stating(&[exact_limit(2, SECOND)]);
    let search = [exact_limit(60, DAY)];
    for (has_own_scopes, was_full) in [(false, false), (true, false), (false, true), (true, true)] {
        let mut callers = Callers::new();
        let of = |own: &str, tenant| scoped(&call, &[(own, &[]), ("search", &search)], tenant);
        for number in 0..if was_full { 160 } else { 100 } {
            callers.ask(&of(&(number * usize::from(has_own_scopes)).to_string(), "big"));
        }
        callers.wait(if was_full { DAY } else { Duration::ZERO } + 5 * SECOND);
        let newcomer = callers.ask(&of("own", "new"));
        callers.wait(2 * SECOND);
        assert!(callers.is_granted(newcomer), "{has_own_scopes}, {was_full}");
    }
}

#[test]
fn a_customer_that_is_paused_or_exhausted_blocks_no_other_in_any_order_of_scopes() {
    let call = stating(&[exact_limit(1_000, SECOND)]);
    let shared = [exact_limit(1, SECOND), exact_limit(999, DAY)];
    for (is_paused, is_shared_first) in [(true, true), (true, false), (false, true), (false, false)]
    {
        let mut callers = Callers::new();
        let of = |customer: &str, is_shared_first: bool| {
            let own = [exact_limit(if is_paused { 999 } else { 1 }, HOUR)];
            let mut scopes = [("shared", &shared[..]), (customer, &own)];
            scopes.rotate_left(usize::from(!is_shared_first));
            scoped(&call, &scopes, "")
        };
        (0..10).for_each(|_| _ = callers.ask(&of("blocked", is_shared_first)));
        if is_paused {
            callers.adjust("blocked", Adjustment::Pause);
        }
        let others = ["a", "b", "c"].map(|name| callers.ask(&of(name, name != "b")));
        callers.wait(3 * SECOND + ms(100));
        assert_eq!(
            others.map(|number| callers.is_granted(number)),
            [true; 3],
            "{is_paused}, {is_shared_first}"
        );
    }
}

#[test]
fn a_pace_gets_back_what_is_refunded() {
    let limit = paced(exact_limit(5_000, 5 * SECOND).counting(Dimension::Tokens));
    let call = nice(&stating(&[limit]), 5).with(|terms| terms.cost = Cost::ONE.with_tokens(1_000));
    let mut callers = Callers::new();
    let end = callers.owner.now + 15 * SECOND;
    let mut number = callers.ask(&call);
    while callers.owner.now < end {
        if callers.is_granted(number) {
            let (acquire, grant) = callers.permit(number);
            callers.owner.reconcile(&acquire, &grant, 100);
            number = callers.ask(&call);
        }
        callers.wait(ms(5));
    }
    assert!((120..=155).contains(&callers.granted.len()), "{} of 150", callers.granted.len());

    let mut callers = Callers::new();
    let call = costing(&nice(&stating(&[paced(exact_limit(100, DAY))]), 5), 50);
    let number = callers.ask(&call);
    assert!(!callers.tries(&call));
    callers.give_back(number);
    assert!(callers.tries(&call));
    callers.adjust("", Adjustment::Reset(()));
    assert!(callers.tries(&call));
}

#[test]
fn the_pace_of_a_scope_holds_after_a_pause_of_its_connection() {
    let call = nice(&stating(&[exact_limit(1_000, SECOND)]), 5);
    let mut callers = Callers::new();
    let call = scoped(&call, &[("site", &[paced(exact_limit(120, 60 * SECOND))])], "");
    callers.adjust("", Adjustment::Penalize(30 * SECOND));
    (0..60).for_each(|_| _ = callers.ask(&call));
    callers.wait(31 * SECOND);
    assert_eq!(callers.granted.len(), 3);
}

#[test]
fn urgent_calls_at_every_commit_do_not_keep_others_from_free_room() {
    let limit = exact_limit(10_000, HOUR).with_headroom(Headroom::reserving(10)).unwrap();
    for call in [stating(&[limit]), scoped(&stating(&[limit]), &[], "acme")] {
        let mut callers = Callers::new();
        callers.owner.commit_delay = ms(3);
        (0..5).for_each(|_| _ = callers.ask(&call));
        let bulk = [(); 20].map(|()| callers.ask(&nice(&call, 5)));
        (0..100).for_each(|_| _ = callers.ask(&call));
        assert!(callers.is_granted(bulk[0]));
    }
}

#[test]
fn the_places_of_a_call_end_together_and_go_to_the_most_urgent_request() {
    let mut callers = Callers::new();
    let call = stating(&[places(1)]);
    let of = |scope, niceness| nice(&scoped(&call, &[(scope, &[places(1)])], ""), niceness);
    let [running, urgent, bulk] =
        [of("a", 9), of("a", 0), of("b", 9)].map(|acquire| callers.ask(&acquire));
    callers.end(running);
    assert!(callers.is_granted(urgent) && !callers.is_granted(bulk));
}

#[test]
fn a_retried_id_is_known_for_as_long_as_a_scope_counts_its_charge() {
    let call =
        scoped(&stating(&[exact_limit(9, SECOND)]), &[("site", &[exact_limit(9, HOUR)])], "");
    let mut callers = Callers::new();
    let number = callers.ask(&call.with(|terms| terms.retryable = true));
    callers.wait(HOUR / 2);
    callers.owner.acquire(callers.acquires[number].clone());
    callers.wait(SECOND);
    assert_eq!(callers.answers[&number], Err(Refusal::AlreadyGranted));
}

#[test]
fn a_permit_from_before_a_reset_frees_no_room() {
    let bucket = exact_limit(20, DAY)
        .with_algorithm(turnstile_engine::model::algorithm::Algorithm::TokenBucket);
    for limit in [exact_limit(20, DAY), daily(20), bucket] {
        let mut callers = Callers::new().with_day(0, DAY);
        let call = stating(&[limit]);
        let former = callers.ask(&costing(&call, 10));
        callers.adjust("", Adjustment::Reset(()));
        callers.wait(60 * SECOND);
        assert_eq!((0..30).filter(|_| callers.tries(&call)).count(), 20);
        callers.give_back(former);
        assert!(!callers.tries(&call), "{limit}");
    }
}

#[test]
fn the_quota_of_an_operator_ends_when_it_is_deleted_or_raised_and_its_count_stays() {
    for raised in [&[][..], &[daily(5)]] {
        let mut callers = Callers::new().with_day(0, DAY);
        let call = stating(&[daily(5)]);
        callers.set_limits(&[daily(2)]);
        (0..9).for_each(|_| _ = callers.ask(&call));
        assert_eq!(callers.granted.len(), 2);
        callers.set_limits(raised);
        callers.wait(SECOND);
        assert_eq!(callers.granted.len(), 5, "{raised:?}");
    }
}

#[test]
fn a_forced_cluster_holds_a_quota_back_only_until_its_next_period() {
    let mut callers = Callers::new().with_day(0, HOUR);
    let call = stating(&[daily(5)]);
    callers.owner.apply(Command::ColdStartWait { at_most: 8 * DAY });
    let waiting = callers.ask(&call);
    callers.wait(HOUR - SECOND);
    assert!(!callers.is_granted(waiting));
    callers.wait(SECOND);
    let mut callers = callers.with_day(1, DAY);
    callers.wait(SECOND);
    assert!(callers.is_granted(waiting));
}
