//! Plays events against a real shard and ledger, as they are or with a neutral change.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{Adjustment, Command};
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::calendar::{Bounds, Calendar, Period, TimeZone};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::follow::Follow;
use turnstile_engine::model::grant::Grant;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::reading::{DEFAULT_MAX_PAUSE, Identity, Reading, Renewal};
use turnstile_engine::model::scope::{Scope, ScopeName, Scoping, Tenant};
use turnstile_engine::model::ticket::Ticket;
use turnstile_engine::scheduling::throttle::{Acquire, Patience, Refusal};

use super::script::{Ask, CONNECTION, TICK, Wait, period_of, source_for};
use crate::support::owner::{Caller, Owner, exact_limit, request};

/// A change of what callers state that must change no answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Neutral {
    /// For all requests that have none.
    OneFairnessKey,
    ScopeWithoutLimits,
    MillionPlaces,
    ScopesInReverse,
    /// The connection gets a limit that it never reaches.
    LimitsInAScope,
    /// Its limits follow a platform that has exactly these, and that answers each call at once.
    FollowingItself,
}

/// Numbers are those of requests, or of accounts.
#[derive(Debug, Clone)]
pub(super) enum Event {
    Time(Timestamp),
    /// With its ticket, if the request was deferred.
    Ask(usize, Ask),
    Cancel(usize),
    /// Returns a slot that has just arrived, through its owner.
    Unused(usize),
    /// Returns a slot by its permit.
    GiveBack(usize),
    Reconcile(usize, u32),
    EndHold(usize),
    Renew(usize),
    Adjust(usize, Adjustment),
    Limit(usize, Option<Vec<RateLimit>>),
    PartialLimit(usize, RateLimit),
    /// With its `max_pause`.
    Report(usize, Vec<Reading>, Duration),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Granted,
    Deferred,
    Refused,
    /// It still waits, and is told an estimate.
    Explained,
}

/// The number of a request, its answer, and the wait that it is told.
pub(super) type Answer = (usize, Kind, Duration);

/// A consistency check after every event would make these tests take half as long again.
const EVENTS_PER_CONSISTENCY_CHECK: u64 = 7;

pub(super) struct Engine {
    pub(super) owner: Owner,
    stated: Vec<Vec<RateLimit>>,
    neutral: Option<Neutral>,
    acquires: BTreeMap<usize, Acquire<Caller>>,
    pub(super) grants: BTreeMap<usize, Grant>,
    pub(super) tickets: BTreeMap<usize, Ticket>,
    /// The scope that each deferral has named.
    pub(super) blockers: Vec<Option<ScopeName>>,
    period: Option<Range<LedgerTime>>,
    events: u64,
}

impl Wait {
    pub(super) fn patience(self, now: Timestamp) -> Patience {
        // No wait ends together with a window.
        let ticks = |count: u32| (TICK * count).saturating_sub(Duration::from_micros(617));
        match self {
            Self::Endless => Patience::Endless,
            Self::Deadline(time) => Patience::Deadline(now + ticks(time)),
            Self::AtMost(time) => Patience::MaxWait(now + ticks(time)),
            Self::Never => Patience::Never,
            Self::Defer { after, .. } => Patience::Defer(now + ticks(after)),
        }
    }
}

impl Engine {
    pub(super) fn new(stated: &[Vec<RateLimit>], neutral: Option<Neutral>) -> Self {
        let mut stated = stated.to_vec();
        if neutral == Some(Neutral::FollowingItself) {
            for (position, limit) in stated[CONNECTION].iter_mut().enumerate() {
                let follow = Follow::new().leaving_percent(0).reading(source_for(0, position));
                *limit = limit.following(follow).unwrap_or(*limit);
            }
        }
        Self {
            owner: Owner::new(),
            stated,
            neutral,
            acquires: Default::default(),
            grants: Default::default(),
            tickets: Default::default(),
            blockers: Default::default(),
            period: Default::default(),
            events: 0,
        }
    }

    /// Performs an event, and returns the answers that follow at that time.
    pub(super) fn perform(&mut self, event: &Event) -> Vec<Answer> {
        match *event {
            Event::Time(now) => {
                self.owner.now = now;
                self.follow_calendar();
            }
            Event::Ask(number, ref ask) => self.ask(number, ask),
            Event::Cancel(number) => {
                self.acquires[&number].reply.is_gone.set(true);
                self.owner.shard.cancel(
                    self.owner.now,
                    &self.owner.key,
                    self.acquires[&number].request,
                );
            }
            Event::Unused(number) => {
                self.owner.return_unused(&self.acquires[&number], &self.grants[&number])
            }
            Event::GiveBack(number) => {
                self.owner.give_back(&self.acquires[&number], &self.grants[&number])
            }
            Event::Reconcile(number, tokens) => {
                self.owner.reconcile(&self.acquires[&number], &self.grants[&number], tokens.into());
            }
            Event::EndHold(number) => self.adjust_hold(number, Adjustment::EndHold),
            Event::Renew(number) => self.adjust_hold(number, Adjustment::Renew),
            Event::Adjust(account, adjustment) => {
                self.owner.adjust(vec![(self.key_of(account), adjustment)]);
            }
            Event::Limit(account, ref limits) => self.set_limits(account, limits.as_deref()),
            Event::PartialLimit(account, limit) => self.set_partial_limit(account, limit),
            Event::Report(number, ref readings, max_pause) => {
                let permit = (&self.acquires[&number], &self.grants[&number]);
                self.owner.observe(permit, readings.clone(), max_pause);
                // Otherwise a verdict could set the owner's ledger time back to before the reading.
                self.owner.now = self.owner.now + Duration::from_nanos(50);
            }
        }
        let mut answers = self.answers();
        self.events += 1;
        if self.events.is_multiple_of(EVENTS_PER_CONSISTENCY_CHECK) {
            self.owner.shard.assert_consistent();
        }
        // Only grants have an order.
        answers.sort_by_key(|(number, kind, _)| (*kind != Kind::Granted).then_some(*number));
        if let Event::Ask(number, _) = *event {
            let Owner { shard, now, key, .. } = &self.owner;
            let explained = shard.explain(*now, key, self.acquires[&number].request);
            let wait = explained.and_then(|explained| explained.explanation.estimated_wait);
            answers.extend(wait.map(|wait| (number, Kind::Explained, wait)));
        }
        answers
    }

    /// Wakes the owner only if it has asked for that. Every call starts at once.
    fn answers(&mut self) -> Vec<Answer> {
        let mut answers = Vec::new();
        self.owner.perform_effects();
        for _ in 0..1_000 {
            let mut granted = None;
            for (number, answer) in std::mem::take(&mut self.owner.answers) {
                answers.push(match answer {
                    Ok(grant) => {
                        self.owner.start(&grant);
                        self.grants.insert(number, grant);
                        granted = Some(number);
                        (number, Kind::Granted, Duration::ZERO)
                    }
                    Err(Refusal::Deferred { retry_after, ticket, scope, .. }) => {
                        self.blockers.push(scope);
                        self.tickets.insert(number, *ticket);
                        (number, Kind::Deferred, retry_after)
                    }
                    Err(Refusal::NotNow { retry_after, .. }) => {
                        (number, Kind::Refused, retry_after)
                    }
                    Err(Refusal::Deadline { .. }) => (number, Kind::Refused, Duration::ZERO),
                    Err(refusal) => panic!("{number} is refused: {refusal:?}"),
                });
            }
            if let Some(last) = granted.filter(|_| self.neutral == Some(Neutral::FollowingItself)) {
                self.report_the_truth(last);
            }
            // A start is rounded up, and a bucket is only as full as it should be after that.
            // Other grants take as long, so that places change no tie between two accounts.
            self.owner.now =
                self.owner.now + Duration::from_nanos(1_100) * u32::from(granted.is_some());
            // Stamps of one moment differ by nanoseconds.
            let is_due = self
                .owner
                .shard
                .next_wake()
                .is_some_and(|at| at <= self.owner.now + Duration::from_nanos(50));
            let until = self.owner.now + Duration::from_nanos(if is_due { 50 } else { 0 });
            if self.owner.answers.is_empty() && !self.owner.step(until) {
                return answers;
            }
        }
        panic!("the owner does not come to rest");
    }

    /// Answers the last call with what the connection's own limits have left.
    fn report_the_truth(&mut self, number: usize) {
        let Owner { shard, now, key, .. } = &self.owner;
        let at = self.owner.ledger_now();
        let readings =
            shard.report(*now, key).unwrap().limits.into_iter().filter_map(|(limit, used)| {
                let reset = limit.calendar().map(|_| period_of(at).end.saturating_since(at));
                Some(Reading {
                    source: limit.follow()?.source,
                    dimension: limit.dimension(),
                    limit: limit.request_count(),
                    remaining: limit.request_count().get().saturating_sub(used.try_into().unwrap()),
                    renewal: reset.map_or(Renewal::Unknown, Renewal::Reset),
                    window: None,
                    identity: Identity::Stated,
                })
            });
        let permit = (&self.acquires[&number], &self.grants[&number]);
        self.owner.observe(permit, readings.collect(), DEFAULT_MAX_PAUSE);
    }

    fn ask(&mut self, number: usize, ask: &Ask) {
        let scope = |account: usize| {
            Scope::new(&account.to_string(), self.stated[account].clone()).unwrap()
        };
        let with_cost = |&(account, cost): &(usize, Option<u32>)| {
            cost.into_iter().fold(scope(account), |scope, cost| scope.with_cost(cost).unwrap())
        };
        let mut scopes: Vec<_> = ask.scopes.iter().map(with_cost).collect();
        let mut tenant = ask.tenant.map(|number| Tenant::new(&number.to_string(), number).unwrap());
        let mut limits = self.with_places(&self.stated[CONNECTION]);
        match self.neutral {
            Some(Neutral::OneFairnessKey) => tenant = tenant.or(Tenant::new("all", 1).ok()),
            Some(Neutral::ScopeWithoutLimits) => scopes.push(Scope::new("all", []).unwrap()),
            Some(Neutral::ScopesInReverse) => scopes.reverse(),
            Some(Neutral::LimitsInAScope) => {
                scopes.push(scope(CONNECTION));
                let longest = self.stated[CONNECTION].iter().filter(|limit| !limit.is_concurrent());
                let window = longest.map(RateLimit::window).max();
                limits = window
                    .map_or_else(million_places, |window| exact_limit(1_000_000, window))
                    .into();
            }
            Some(Neutral::MillionPlaces | Neutral::FollowingItself) | None => {}
        }
        let acquire = Acquire {
            patience: ask.wait.patience(self.owner.now),
            ticket: self.tickets.remove(&number).map(Box::new),
            ..request(number, &limits, Scoping::new(scopes, tenant).unwrap()).with(|terms| {
                terms.niceness = Niceness::new(ask.niceness);
                terms.cost = Cost::of(ask.units.into()).with_tokens(ask.tokens.into());
            })
        };
        self.acquires.insert(number, acquire.clone());
        self.owner.acquire(acquire);
    }

    /// The limits of the connection.
    fn with_places(&self, limits: &[RateLimit]) -> Limits {
        let places = (self.neutral == Some(Neutral::MillionPlaces)).then(million_places);
        Limits::new(limits.iter().copied().chain(places)).unwrap()
    }

    fn key_of(&self, account: usize) -> ConnectionKey {
        if account == CONNECTION && self.neutral != Some(Neutral::LimitsInAScope) {
            return self.owner.key.clone();
        }
        self.owner.key.with_scope(&ScopeName::new(&account.to_string()).unwrap())
    }

    fn adjust_hold(
        &mut self,
        number: usize,
        adjustment: fn(turnstile_engine::model::hold::HoldId) -> Adjustment,
    ) {
        self.owner.adjust_hold(&self.acquires[&number], &self.grants[&number], adjustment);
    }

    fn pattern_of(&self, account: usize) -> LimitPattern {
        let key = self.key_of(account);
        let whole = LimitPattern::new(key.platform(), key.connection()).unwrap();
        key.scope_name().map_or_else(|| whole.clone(), |name| whole.with_scope(&name))
    }

    fn set_partial_limit(&mut self, account: usize, limit: RateLimit) {
        let pattern = self.pattern_of(account);
        self.owner.operate(Command::SetLimits { pattern, limits: limit.into(), is_partial: true });
    }

    fn set_limits(&mut self, account: usize, limits: Option<&[RateLimit]>) {
        let pattern = self.pattern_of(account);
        let limits = limits.map(|limits| match self.key_of(account).scope() {
            Some(_) => Limits::new(limits.iter().copied()).unwrap(),
            None => self.with_places(limits),
        });
        self.owner.operate(match limits {
            Some(limits) => Command::SetLimits { pattern, limits, is_partial: false },
            None => Command::DeleteLimits { pattern },
        });
    }

    /// Opens the period of quotas, as a leader would.
    fn follow_calendar(&mut self) {
        let now = self.owner.ledger_now();
        let period @ Range { start, end } = period_of(now);
        let has_quotas = self.stated.iter().flatten().any(|limit| limit.calendar().is_some());
        if has_quotas && self.period.replace(period.clone()) != Some(period) {
            let number = start.as_nanos() / (end.as_nanos() - start.as_nanos());
            let overlap_from = LedgerTime::END;
            let ends_at = Duration::ZERO;
            let bounds = Bounds { number, opened_at: now, overlap_from, next_at: end, ends_at };
            self.owner.operate(Command::Calendar(calendar(Period::Hour, bounds)));
        }
    }

    /// When the holder of a ticket keeps its room.
    pub(super) fn expected(&self, number: usize) -> Range<LedgerTime> {
        self.owner.shard.expected(&self.owner.key, &self.tickets[&number]).unwrap()
    }
}

fn million_places() -> RateLimit {
    RateLimit::concurrent(1_000_000).unwrap().with_lease(Duration::from_secs(1)).unwrap()
}

/// A calendar with these bounds of a period in UTC. Only its encoding can set them.
pub(super) fn calendar(period: Period, bounds: Bounds) -> Calendar {
    let cycles = BTreeMap::from([((period, TimeZone::named("UTC").unwrap()), bounds)]);
    let config = bincode::config::standard();
    let bytes = bincode::serde::encode_to_vec(((LedgerTime::ZERO, Duration::ZERO), cycles), config);
    bincode::serde::decode_from_slice(&bytes.unwrap(), config).unwrap().0
}
