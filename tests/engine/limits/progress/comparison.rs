//! Drives the engine and the specification with the same events, and compares their grants.
//!
//! The specification makes no estimates. It takes from the engine which jobs are deferred and when
//! they are expected, and checks that no request was turned away that had room.
//!
//! **The allowed difference.** The engine commits its charges, and the specification does not. If a
//! commit takes time, a request may get its slot later, and so after one of a worse rank. Even then,
//! no limit is exceeded, each lane keeps its order, and no request waits for nothing once the
//! commits are done. The same holds for the report that a call has started: until then, the bucket
//! of a scope does not refill for a call with a place. Such scenarios run with slow commits only.
//!
//! The scenarios leave out two refunds. A refund names its charge and not its request, so that of an
//! urgent request reaches the pace if one charge was for paced requests too, and the pace of a
//! budget gets back the average of its calls. And a bucket keeps a unit that may have begun to leak
//! before the next charge counts: if their stamps differ by a nanosecond, or if the start of that
//! call is not reported yet.
//!
//! With following limits, they also leave out the refunds of `may_give_back`, the readings of a
//! bucket beside concurrency slots, and whether an idle account sends a second opening probe.
//!
//! A partial policy replaces no bucket, because the specification does not say what a new limit
//! inherits from one. Reserves are at most 1, so none shrinks under an operator's count.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use turnstile_engine::accounting::ledger::{Adjustment, Command};
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::headroom::Headroom;
use turnstile_engine::model::rate::{Niceness, RateLimit};
use turnstile_engine::model::reading::{Identity, Reading};

use super::account::{Account, Rule, is_alike};
use super::budget::refill;
use super::engine::{Answer, Engine, Event, Kind};
use super::features::Features;
use super::script::{
    Ask, CONNECTION, HIGHEST_COST, SHORTEST_WINDOW, Script, Step, TICK, Told, Wait, ticks,
    unstated_limit, with_room,
};
use super::specification::{Request, Scheduler};

/// The times of the engine are later by up to this much, because each stamp and each start is.
const PRECISION: Duration = Duration::from_micros(40);

pub(super) struct Comparison<'a> {
    script: &'a Script,
    pub(super) engine: Engine,
    rules: Scheduler,
    /// The time of the specification.
    now: Timestamp,
    asks: Vec<Ask>,
    /// When the wait of each waiting request ends, if it does.
    waiting: BTreeMap<usize, Option<Timestamp>>,
    /// When each deferred job is due.
    deferred: BTreeMap<usize, Timestamp>,
    /// The requests that may still end their permits, with the times of their grants.
    permits: Vec<(usize, Timestamp)>,
    /// The permits whose refunds are left out.
    mixed: BTreeSet<usize>,
    pub(super) history: Vec<(Event, Vec<Answer>)>,
    pub(super) features: Features,
}

impl<'a> Comparison<'a> {
    /// Plays a script, and then lets all work finish. Commits take so many ticks.
    pub(super) fn play(script: &'a Script, commit_ticks: u32) -> Self {
        let mut engine = Engine::new(&script.limits, None);
        engine.owner.commit_delay = TICK * commit_ticks;
        let rules = Scheduler::new(script.limits.iter().cloned().map(Account::new).collect());
        let now = engine.owner.now;
        let mut run = Self {
            script,
            engine,
            rules,
            now,
            asks: Default::default(),
            waiting: Default::default(),
            deferred: Default::default(),
            permits: Default::default(),
            mixed: Default::default(),
            history: Default::default(),
            features: Default::default(),
        };
        run.sleep(1);
        script.steps.iter().for_each(|step| run.take(step));
        run.finish();
        run
    }

    fn take(&mut self, step: &Step) {
        let now = self.ledger_now();
        let pick =
            |all: Vec<usize>, pick: usize| all.iter().rev().nth(pick % all.len().max(1)).copied();
        let permit =
            |choice| pick(self.permits.iter().map(|(number, _)| *number).collect(), choice);
        let event = match *step {
            Step::Sleep(count) => return self.sleep(count),
            Step::Ask(ref ask) => {
                self.asks.push(ask.clone());
                Some(Event::Ask(self.asks.len() - 1, ask.clone()))
            }
            Step::Cancel(choice) => {
                pick(self.waiting.keys().copied().collect(), choice).map(Event::Cancel)
            }
            Step::ComeBack(choice) => pick(self.deferred.keys().copied().collect(), choice)
                .map(|number| Event::Ask(number, self.asks[number].clone())),
            Step::GiveBack(choice) => {
                permit(choice).filter(|number| self.may_give_back(*number)).map(|number| {
                    let is_fresh = self.permits.contains(&(number, self.now));
                    if is_fresh && choice % 2 == 0 {
                        Event::Unused(number)
                    } else {
                        Event::GiveBack(number)
                    }
                })
            }
            // Whether a later one still counts depends on the delivery bound.
            Step::Reconcile(choice, tokens) => permit(choice)
                .filter(|number| !self.mixed.contains(number) && self.asks[*number].tokens > 0)
                .filter(|number| {
                    now < self.engine.grants[number].charge.stamp + ticks(SHORTEST_WINDOW - 1)
                })
                .map(|number| Event::Reconcile(number, tokens)),
            Step::EndHold(choice) => permit(choice).map(Event::EndHold),
            Step::Renew(choice) => permit(choice).map(Event::Renew),
            Step::Pause(account, time) => Some(Event::Adjust(
                account,
                time.map_or(Adjustment::Pause, |length| Adjustment::Penalize(ticks(length))),
            )),
            Step::Resume(account) => Some(Event::Adjust(account, Adjustment::Resume)),
            Step::Reset(account) => Some(Event::Adjust(account, Adjustment::Reset(()))),
            Step::Limit(account, room) => {
                let stated = &self.script.limits[account];
                let limits =
                    room.map(|room| stated.iter().map(|limit| with_room(*limit, room)).collect());
                (!stated.is_empty()).then_some(Event::Limit(account, limits))
            }
            Step::PartialLimit(account, position, room) => {
                let stated = &self.script.limits[account];
                let is_single = |limit: &&RateLimit| {
                    !limit.algorithm().is_bucket()
                        && stated.iter().filter(|other| is_alike(limit, other)).count() == 1
                };
                let own = |limit: &RateLimit| {
                    with_room(*limit, room).with_headroom(Headroom::NONE).unwrap()
                };
                let limit = stated.get(position).filter(is_single).map_or_else(unstated_limit, own);
                (!stated.is_empty()).then_some(Event::PartialLimit(account, limit))
            }
            Step::Report(choice, told, max_pause) => permit(choice).and_then(|number| {
                let age = now.saturating_since(self.engine.grants[&number].charge.stamp);
                let readings =
                    told.map_or(Some(Vec::new()), |told| self.readings(number, told, age))?;
                // An owner may forget an older call, and the calls of an idle account.
                let mut accounts = request(number, &self.asks[number]).costs.into_keys();
                let is_idle =
                    accounts.any(|account| self.rules.accounts[account].may_forget_calls(now));
                (age < ticks(SHORTEST_WINDOW - 1) && !is_idle && !self.has_outlived_limits(number))
                    .then_some(Event::Report(number, readings, max_pause))
            }),
        };
        event.into_iter().for_each(|event| self.perform(event));
    }

    /// A refund undoes a probe only while the ledger counts its charge. And if a probe is undone
    /// after its report, a quota's probe interval counts from the start of ledger time.
    fn may_give_back(&self, number: usize) -> bool {
        let stamp = self.engine.grants[&number].charge.stamp;
        let is_over = super::script::period_of(stamp).end <= self.ledger_now();
        let is_old = |limit: &RateLimit| stamp + (limit.window() - TICK) <= self.ledger_now();
        let is_report = |event: &Event| matches!(event, Event::Report(of, ..) if *of == number);
        let is_reported = self.events_since_grant(number).any(is_report);
        let mut following =
            self.script.limits.iter().flatten().filter(|limit| limit.is_following());
        let is_unsure = following.any(|limit| {
            if limit.calendar().is_some() { is_over || is_reported } else { is_old(limit) }
        });
        !is_unsure && !self.mixed.contains(&number)
    }

    /// Whether an operator has deleted limits since a grant. Until the next request, no limit would
    /// take its reading.
    fn has_outlived_limits(&self, number: usize) -> bool {
        self.events_since_grant(number).any(|event| matches!(event, Event::Limit(_, None)))
    }

    fn events_since_grant(&self, number: usize) -> impl Iterator<Item = &Event> {
        let is_grant = move |answer: &Answer| (answer.0, answer.1) == (number, Kind::Granted);
        self.history
            .iter()
            .rev()
            .take_while(move |step| !step.1.iter().any(is_grant))
            .map(|step| &step.0)
    }

    /// A reading for each following limit of a request. `None` if the refill of a bucket since its
    /// grant depends on the precision. Buckets of our own keep their counts.
    fn readings(&self, number: usize, told: Told, age: Duration) -> Option<Vec<Reading>> {
        let accounts = request(number, &self.asks[number]).costs.into_keys();
        let limits = accounts.flat_map(|account| &self.script.limits[account]);
        let reading = |&limit: &RateLimit| {
            let is_bucket = limit.algorithm().is_bucket();
            let size = if is_bucket { limit.request_count().get() } else { told.size };
            let [least, most] = [age.saturating_sub(PRECISION), age + PRECISION]
                .map(|time| refill(limit, size.into(), time));
            // A first reading depends on the bucket's fill at the grant, before the start's report.
            let awaits_start = is_bucket
                && self.script.limits_concurrency()
                && self.engine.owner.commit_delay.is_zero();
            (least == most && !awaits_start).then(|| Reading {
                source: limit.follow().unwrap().source,
                dimension: limit.dimension(),
                limit: size.try_into().unwrap(),
                remaining: size.saturating_sub(told.used),
                renewal: told.renewal,
                window: None,
                identity: Identity::Stated,
            })
        };
        limits.filter(|limit| limit.is_following()).map(reading).collect()
    }

    /// Lets time pass, and the punctual jobs come back.
    fn sleep(&mut self, count: u32) {
        self.now = self.now + TICK * count;
        while self.state_at(self.ledger_now().saturating_sub(PRECISION))
            != self.state_at(self.ledger_now() + PRECISION)
        {
            self.now = self.now + 3 * PRECISION;
        }
        self.perform(Event::Time(self.now));
        for (number, due) in self.deferred.clone() {
            let is_punctual =
                matches!(self.asks[number].wait, Wait::Defer { is_punctual: true, .. });
            if is_punctual && due < self.now + ticks(3) {
                self.perform(Event::Ask(number, self.asks[number].clone()));
            }
        }
    }

    /// All that changes with time alone.
    fn state_at(&self, at: LedgerTime) -> Vec<u64> {
        let mut state = vec![super::script::period_of(at).start.as_nanos()];
        for account in &self.rules.accounts {
            for rule in account.rules() {
                match rule {
                    Rule::Limit(limit) => state.push(account.free(limit, at)),
                    Rule::Pace(limit) => {
                        state.push(
                            (0..9).filter(|niceness| account.is_turn(limit, *niceness, at)).count()
                                as u64,
                        );
                    }
                    Rule::Budget(limit) => {
                        state.extend(account.budget(limit).unwrap().state_at(limit, at));
                    }
                }
            }
        }
        let expected = self.rules.requests.values().filter_map(|request| request.away.as_ref());
        state.extend(expected.map(|times| u64::from(times.contains(&at))));
        state
    }

    /// Ends all pauses and calls. Every request and every punctual job must get its answer, and then
    /// nothing may be left in memory.
    fn finish(&mut self) {
        (0..=CONNECTION)
            .for_each(|account| self.perform(Event::Adjust(account, Adjustment::Resume)));
        let first_punctual = |run: &Self| {
            let is_punctual = |number: &usize| {
                matches!(run.asks[*number].wait, Wait::Defer { is_punctual: true, .. })
            };
            run.deferred.keys().copied().find(is_punctual)
        };
        for round in 0.. {
            assert!(round < 4_000, "work does not finish: {:?}, {:?}", self.waiting, self.deferred);
            while let Some(&(number, _)) = self.permits.first() {
                self.perform(Event::EndHold(number));
            }
            if self.waiting.is_empty() && first_punctual(self).is_none() {
                break;
            }
            // A quota's estimate may be hours ahead, because its periods are that long elsewhere.
            if let Some(number) = first_punctual(self).filter(|_| round % 8 == 7) {
                self.perform(Event::Ask(number, self.asks[number].clone()));
            }
            // The slots of a slow commit are stale after a long sleep, so short ones follow it.
            self.sleep(if round < 400 || round % 4 > 0 { 7 } else { 5_000 });
        }
        let owner = &mut self.engine.owner;
        let end = owner.now + Duration::from_hours(100);
        assert!((0..10_000).any(|_| !owner.step(end)), "the owner never rests");
        owner.apply(Command::Tick);
        let ledger = &owner.replica.ledger;
        assert_eq!((owner.shard.keys(), ledger.tracked(), ledger.limit_violations()), (0, 0, 0));
    }

    /// An owner may drop an idle account from memory, and then sends an opening probe again. The
    /// specification does not say when, so a reset makes both sides forget.
    fn reset_idle_accounts(&mut self, request: &Request) {
        for &account in request.costs.keys() {
            let waits_here =
                |request: &Request| request.away.is_none() && request.costs.contains_key(&account);
            if !self.rules.requests.values().any(waits_here)
                && self.rules.accounts[account].may_forget_probe(self.ledger_now())
            {
                self.perform(Event::Adjust(account, Adjustment::Reset(())));
            }
        }
    }

    fn perform(&mut self, event: Event) {
        if let Event::Ask(number, ask) = &event
            && self.engine.owner.commit_delay.is_zero()
        {
            self.reset_idle_accounts(&request(*number, ask));
        }
        let answers = self.engine.perform(&event);
        self.features.note(&event, &answers, (&self.asks, &self.rules.accounts));
        self.history.push((event.clone(), answers.clone()));
        let now = self.ledger_now();
        let is_exact = self.engine.owner.commit_delay.is_zero();
        let of_kind =
            |is_meant: fn(Kind) -> bool| answers.iter().filter(move |answer| is_meant(answer.1));
        let granted: Vec<_> =
            of_kind(|kind| kind == Kind::Granted).map(|answer| answer.0).collect();
        let (late, turned_away): (Vec<&Answer>, _) =
            of_kind(|kind| matches!(kind, Kind::Deferred | Kind::Refused)).partition(|answer| {
                self.waiting.get(&answer.0).copied().flatten().is_some_and(|at| at <= self.now)
            });
        let before = self.rules.clone();
        self.tell_rules(&event);
        late.into_iter().for_each(|answer| self.let_leave(answer));
        if let Event::Ask(number, Ask { wait: Wait::AtMost(time), .. }) = event
            && let [refusal] = turned_away[..]
            && is_exact
        {
            self.check_wait_is_longer(number, time);
            self.let_leave(refusal);
            self.rules = before;
        } else if is_exact {
            let mut expected = self.rules.grant_all(now);
            for answer in turned_away {
                assert!(!expected.contains(&answer.0), "{answer:?} had room");
                self.let_leave(answer);
            }
            expected.extend(self.rules.grant_all(now));
            assert_eq!(granted, expected, "the grants of the engine, and of the specification");
        } else {
            turned_away.into_iter().for_each(|answer| self.let_leave(answer));
            granted.iter().for_each(|number| self.follow_late_grant(*number));
        }
        let has_buckets =
            self.script.limits.iter().flatten().any(|limit| limit.algorithm().is_bucket());
        // A bucket does not take back all of a slot that returns late. The pace of a quota depends on
        // what is left of it, which such a slot changes. So does whether a call is a probe.
        let is_comparable =
            !has_buckets && !self.script.has_paced_quota() && !self.script.is_following();
        if is_exact || self.engine.owner.is_settled() && is_comparable {
            let idle = self.rules.waiting_for_nothing(now);
            assert!(idle.is_none(), "{idle:?} waits for nothing");
        }
        let least_urgent = granted.iter().map(|number| self.asks[*number].niceness).max();
        let has_pace = self.script.limits.iter().flatten().any(|limit| limit.headroom().pace);
        if has_pace && self.script.is_following() && granted.len() > 1 {
            self.mixed.extend(&granted);
        }
        for number in granted {
            let earlier = self.permits.iter().filter(|(_, at)| has_buckets && *at == self.now);
            self.mixed.extend(earlier.map(|(number, _)| number));
            self.mixed.extend((has_buckets && self.script.limits_concurrency()).then_some(number));
            self.waiting.remove(&number);
            self.permits.push((number, self.now));
            self.mixed.extend(
                (has_pace && Some(self.asks[number].niceness) < least_urgent).then_some(number),
            );
        }
        let overdue = self.waiting.iter().find(|(_, end)| end.is_some_and(|at| at <= self.now));
        assert!(overdue.is_none(), "{overdue:?} still waits");
    }

    fn tell_rules(&mut self, event: &Event) {
        let now = self.ledger_now();
        let accounts = &mut self.rules.accounts;
        match *event {
            Event::Time(_) => {}
            Event::Ask(number, ref ask) => {
                self.deferred.remove(&number);
                self.waiting.insert(number, ask.wait.patience(self.now).ends_at());
                self.rules.arrive(request(number, ask));
            }
            Event::Cancel(number) => {
                self.waiting.remove(&number);
                self.rules.remove(number);
            }
            Event::Unused(number) | Event::GiveBack(number) => {
                accounts.iter_mut().for_each(|account| account.give_back(number, now));
            }
            Event::Report(number, ref readings, max_pause) => {
                accounts
                    .iter_mut()
                    .for_each(|account| account.report(number, (readings, max_pause), now));
            }
            Event::Reconcile(number, tokens) => {
                let actual = |cost: Cost| cost.with_tokens(tokens.into());
                accounts.iter_mut().for_each(|account| account.correct(number, actual, now));
                // It can't be given back or reconciled any more.
                self.mixed.insert(number);
            }
            Event::EndHold(number) => {
                accounts.iter_mut().for_each(|account| account.end_hold(number))
            }
            // A hold is renewed in all of its accounts or in none.
            Event::Renew(number)
                if accounts.iter().any(|account| account.has_lost_hold(number, now)) => {}
            Event::Renew(number) => {
                accounts.iter_mut().for_each(|account| account.renew(number, now))
            }
            Event::Adjust(account, Adjustment::Reset(())) => accounts[account].reset(),
            Event::Adjust(account, adjustment) => {
                let until = &mut accounts[account].paused_until;
                *until = match adjustment {
                    Adjustment::Penalize(time) => (now + time).max(*until),
                    Adjustment::Pause => LedgerTime::END,
                    _ => LedgerTime::ZERO,
                };
            }
            Event::Limit(account, ref limits) => {
                accounts[account].limits =
                    limits.clone().unwrap_or(self.script.limits[account].clone());
                accounts[account].ignores_callers = limits.is_some();
            }
            Event::PartialLimit(account, limit) => accounts[account].set_partially(limit),
        }
        if let Event::Unused(number) | Event::GiveBack(number) | Event::EndHold(number) = *event {
            self.permits.retain(|(other, _)| *other != number);
        }
    }

    fn let_leave(&mut self, &(number, kind, wait): &Answer) {
        self.waiting.remove(&number).unwrap();
        if kind == Kind::Deferred {
            self.deferred.insert(number, self.now + wait);
            let expected = self.engine.expected(number);
            let now = self.ledger_now();
            let [start, end] = [expected.start, expected.end]
                .map(|at| if at < now + PRECISION { now } else { at });
            self.rules.defer(number, start..end);
        } else {
            assert_ne!(self.asks[number].wait, Wait::Endless, "{number} is refused");
            self.rules.remove(number);
        }
    }

    /// Checks that a request which was refused for its wait would not have been granted in time.
    fn check_wait_is_longer(&self, number: usize, time: u32) {
        // The pace of a quota or a budget looks into periods of their usual length. And a call that
        // costs more than a lowered count needs less time than its cost says.
        let is_rough = |account: &Account| {
            account.limits.iter().filter(|limit| limit.is_following()).any(|limit| {
                limit.headroom().pace
                    || account.count(*limit) < (HIGHEST_COST + limit.headroom().reserve).into()
            })
        };
        if !self.script.has_paced_quota() && !self.rules.accounts.iter().any(is_rough) {
            let mut rules = self.rules.clone();
            let mut grants =
                (0..time).flat_map(|tick| rules.grant_all(self.ledger_now() + TICK * tick));
            assert!(grants.all(|granted| granted != number), "{number} would have been in time");
        }
    }

    /// Checks a grant whose commit has taken time, and tells the specification of it.
    fn follow_late_grant(&mut self, number: usize) {
        let now = self.ledger_now();
        let granted = &self.rules.requests[&number];
        let is_before = |request: &&Request| request.away.is_none() && request.number < number;
        let passed = self
            .rules
            .requests
            .values()
            .filter(is_before)
            .find(|request| request.shares_lane_with(granted));
        assert!(passed.is_none(), "{number} has passed {passed:?}");
        for (&index, &cost) in &granted.costs {
            let account = &self.rules.accounts[index];
            // A reading may have lowered a count since the charge. The ledger checks these itself.
            let fits = |limit: &RateLimit| {
                limit.is_following()
                    || account.has_room(
                        Rule::Limit(*limit),
                        &[(granted.niceness, cost)],
                        now + PRECISION,
                    )
            };
            assert!(
                !account.is_paused(now) && account.limits.iter().all(fits),
                "{number} exceeds {index}"
            );
        }
        self.rules.charge(number, now);
    }

    fn ledger_now(&self) -> LedgerTime {
        LedgerTime::from_nanos(self.now.as_nanos())
    }
}

fn request(number: usize, ask: &Ask) -> Request {
    let cost = |units: u32| Cost::of(units.into()).with_tokens(ask.tokens.into());
    let accounts = ask.scopes.iter().copied().chain([(CONNECTION, None)]);
    Request {
        number,
        niceness: Niceness::new(ask.niceness),
        tenant: ask.tenant,
        weight: ask.tenant.unwrap_or(1),
        costs: accounts.map(|(account, own)| (account, cost(own.unwrap_or(ask.units)))).collect(),
        away: None,
        joined: BTreeSet::new(),
    }
}
