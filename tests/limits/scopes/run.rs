//! Plays a script against a real owner, and shows the model all that a caller could see.

use std::time::Duration;

use turnstile_engine::cost::{Cost, Dimension};
use turnstile_engine::grant::Grant;
use turnstile_engine::key::ConnectionKey;
use turnstile_engine::ledger::{Action, Adjustment, Command, Proposal, Verdict};
use turnstile_engine::pattern::LimitPattern;
use turnstile_engine::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::scope::{Scope, ScopeName, Scoping, Tenant};
use turnstile_engine::throttle::{Acquire, Patience, Refusal};
use turnstile_engine::time::LedgerTime;

use super::accounts::{Account, fits};
use super::rules::{Rules, Waiter};
use super::script::{CONNECTION, Request, Script, Stated, Step};
use crate::limits::ledger_oracle::ms;
use crate::support::owner::{Caller, Owner, exact_limit, request};

pub(super) struct Run {
    owner: Owner,
    accounts: Vec<Account>,
    waiters: Vec<Waiter>,
    acquires: Vec<Acquire<Caller>>,
    /// The grants that were not returned, each with the number of its request.
    grants: Vec<(usize, Grant)>,
}

fn limits(Stated { units, tokens, window }: Stated) -> impl Iterator<Item = RateLimit> {
    let limit = |count| exact_limit(count, ms(window));
    let tokens = tokens.map(|count| limit(count).counting(Dimension::Tokens));
    units.map(limit).into_iter().chain(tokens)
}

impl Run {
    pub(super) fn play(script: &Script) {
        let mut run = Self {
            owner: Owner::new(),
            accounts: script.accounts.iter().copied().map(Account::new).collect(),
            waiters: Vec::new(),
            acquires: Vec::new(),
            grants: Vec::new(),
        };
        run.owner.commit_delay = ms(script.commit_delay);
        for step in &script.steps {
            run.perform(step);
            run.owner.perform_effects();
            run.wait(if let Step::Wait(millis) = step { ms(*millis) } else { Duration::ZERO });
        }
        run.wait(Duration::from_secs(60));
        assert!(run.waiters.is_empty(), "never answered: {:?}", run.waiters);
        run.owner.apply(Command::Tick);
        let ledger = &run.owner.replica.ledger;
        assert_eq!((run.owner.shard.loaded(), ledger.tracked()), (0, 0), "state is left");
        assert_eq!(ledger.limit_violations(), 0);
    }

    fn perform(&mut self, step: &Step) {
        match *step {
            Step::Acquire(ref request) => self.acquire(request),
            Step::Wait(_) => {}
            Step::Cancel(index) if index < self.waiters.len() => {
                let acquire = &self.acquires[self.waiters.remove(index).number];
                acquire.reply.is_gone.set(true);
                self.owner.shard.cancel(self.owner.now, &self.owner.key, acquire.request);
            }
            Step::GiveBack(back) if back < self.grants.len() => {
                let (number, grant) = self.grants.remove(self.grants.len() - 1 - back);
                self.accounts.iter_mut().for_each(|it| it.slots.retain(|slot| slot.0 != number));
                let (Owner { shard, now, key, replica, .. }, acquire) =
                    (&mut self.owner, &self.acquires[number]);
                shard.give_back(
                    *now,
                    key,
                    acquire.request,
                    (&grant, acquire.terms.scoping.as_ref()),
                    replica,
                );
            }
            Step::Cancel(_) | Step::GiveBack(_) => {}
            Step::Pause(account, millis) => {
                let stamp = self.adjust(account, Adjustment::Penalize(ms(millis)));
                let until = self.accounts[account].paused_until(stamp).max(stamp + ms(millis));
                self.accounts[account].pauses.push((stamp, until));
            }
            Step::Resume(account) => {
                let stamp = self.adjust(account, Adjustment::Resume);
                self.accounts[account].pauses.push((stamp, LedgerTime::ZERO));
            }
            Step::Limit(account, units) => self.set_policy(account, units),
        }
    }

    fn acquire(&mut self, drawn: &Request) {
        let scope = |&(index, cost): &(usize, Option<u32>)| {
            let scope =
                Scope::new(&index.to_string(), limits(self.accounts[index].stated)).unwrap();
            cost.into_iter().fold(scope, |scope, cost| scope.with_cost(cost).unwrap())
        };
        let tenant = drawn.tenant.map(|it| Tenant::new(&it.to_string(), it + 1).unwrap());
        let scoping = Scoping::new(drawn.scopes.iter().map(scope).collect(), tenant).unwrap();
        let number = self.acquires.len();
        let stated = Limits::new(limits(self.accounts[CONNECTION].stated)).unwrap();
        let acquire = Acquire {
            patience: match drawn.timeout {
                None => Patience::Endless,
                Some(0) => Patience::Never,
                Some(millis) => Patience::Deadline(self.owner.now + ms(millis)),
            },
            ..request(number, &stated, scoping).with(|it| {
                it.niceness = Niceness::new(drawn.niceness);
                it.cost = Cost::of(drawn.units.into()).with_tokens(drawn.tokens.into());
            })
        };
        self.acquires.push(acquire.clone());
        let (stands_since, may_have_stood) = Default::default();
        self.waiters.push(Waiter { number, request: drawn.clone(), stands_since, may_have_stood });
        self.owner.acquire(acquire);
    }

    fn key(&self, account: usize) -> ConnectionKey {
        let name = ScopeName::new(&account.to_string()).unwrap();
        if account == CONNECTION {
            self.owner.key.clone()
        } else {
            self.owner.key.with_scope(&name)
        }
    }

    /// Commits an adjustment, and returns its stamp.
    fn adjust(&mut self, account: usize, adjustment: Adjustment) -> LedgerTime {
        let (key, epoch) = (self.key(account), self.owner.replica.ledger.ring().epoch());
        let proposal = Proposal { epoch, key: key.clone(), action: Action::Adjust(adjustment) };
        let Verdict::Adjusted { stamp, adjusted } = self.owner.commit(proposal) else {
            panic!("{adjustment:?} was not applied");
        };
        self.owner.shard.adjusted(self.owner.now, key, (stamp, adjusted), &self.owner.replica);
        stamp
    }

    fn set_policy(&mut self, account: usize, units: Option<u32>) {
        // If the ledger finds that a proposed cost can never fit, its owner pauses for a second.
        while !self.owner.is_settled() {
            self.wait(ms(1));
        }
        let key = self.key(account);
        let whole = LimitPattern::new(key.platform(), key.connection()).unwrap();
        let name = key.scope().map(|name| ScopeName::new(name).unwrap());
        let pattern = name.map_or_else(|| whole.clone(), |name| whole.with_scope(&name));
        let limits = Limits::new(limits(Stated { units, ..self.accounts[account].stated }));
        self.owner.apply(match units {
            Some(_) => Command::SetLimits { pattern, limits: limits.unwrap() },
            None => Command::DeleteLimits { pattern },
        });
        self.accounts[account].policies.push((self.owner.replica.ledger.now(), units));
        self.waiters.iter_mut().for_each(|waiter| waiter.stands_since[account] = None);
        self.owner.shard.policies_changed(self.owner.now, &self.owner.replica);
    }

    /// Lets time pass, and judges the owner before and after each of its steps.
    fn wait(&mut self, span: Duration) {
        let until = self.owner.now + span;
        for _ in 0..10_000 {
            self.follow_waiters();
            self.judge_answers();
            self.follow_waiters();
            let next_wake = self.owner.shard.next_wake();
            if self.owner.is_settled() && next_wake.is_none_or(|at| at > self.owner.now) {
                self.judge_rest();
                // An owner that wakes too late is found just before it wakes.
                let before = next_wake.map_or(until, |at| at.saturating_sub(ms(1)).min(until));
                self.owner.now = self.owner.now.max(before);
                self.judge_rest();
            }
            if !self.owner.step(until) {
                return;
            }
        }
        panic!("the owner does not come to rest at {:?}", self.owner.now);
    }

    fn rules(&self) -> Rules<'_> {
        let now = LedgerTime::from_nanos(self.owner.now.as_nanos());
        Rules { accounts: &self.accounts, waiters: &self.waiters, now }
    }

    /// Notes where each request may stand by now, and where it may have lost its room.
    fn follow_waiters(&mut self) {
        for index in 0..self.waiters.len() {
            for scope in 0..CONNECTION {
                let (rules, waiter) = (self.rules(), &self.waiters[index]);
                let may_stand = rules.may_stand_at(waiter, scope);
                let is_displaced = rules.may_be_displaced(waiter, scope);
                self.waiters[index].may_have_stood[scope] = may_stand;
                self.waiters[index].stands_since[scope].take_if(|_| is_displaced);
            }
        }
    }

    fn judge_answers(&mut self) {
        for (number, answer) in std::mem::take(&mut self.owner.answers) {
            let index = self.waiters.iter().position(|waiter| waiter.number == number);
            let index = index.unwrap_or_else(|| panic!("{number} does not wait: {answer:?}"));
            match answer {
                Ok(grant) => self.judge_grant(index, grant),
                Err(refusal) => {
                    let refused = self.waiters.remove(index);
                    self.judge_refusal(&refused, &refusal);
                }
            }
        }
    }

    fn judge_grant(&mut self, index: usize, grant: Grant) {
        let (rules, granted) = (self.rules(), &self.waiters[index]);
        rules.check_limits(granted, grant.charge.stamp);
        rules.check_order(granted);
        if self.owner.commit_delay.is_zero() {
            rules.check_turn(granted);
        }
        let Waiter { number, request, .. } = self.waiters.remove(index);
        for account in request.path() {
            let slot = (number, grant.charge.stamp, request.cost_in(account).unwrap());
            self.accounts[account].slots.push(slot);
        }
        self.grants.push((number, grant));
    }

    fn judge_refusal(&self, refused: &Waiter, refusal: &Refusal) {
        let request = &refused.request;
        match (refusal, request.timeout) {
            (Refusal::CostOverLimit { scope, .. }, _) => {
                let account = scope.as_ref().map_or(CONNECTION, |it| it.as_str().parse().unwrap());
                let capacity = self.accounts[account].least_capacity(LedgerTime::ZERO);
                assert!(!fits(request.cost_in(account).unwrap(), capacity), "{refusal:?}");
            }
            (Refusal::NotNow { .. }, Some(0)) if self.owner.commit_delay.is_zero() => {
                self.rules().check_refused_try(refused);
            }
            (Refusal::NotNow { .. }, Some(0)) | (Refusal::Deadline { .. }, Some(_)) => {}
            _ => panic!("{refused:?} got {refusal:?}"),
        }
    }

    /// Judges an owner that has nothing more to do at this moment.
    fn judge_rest(&mut self) {
        let rules = self.rules();
        rules.check_waits();
        for waiter in &self.waiters {
            match self.acquires[waiter.number].patience {
                Patience::Never => panic!("the try {waiter:?} waits"),
                Patience::Deadline(at) => assert!(at >= self.owner.now, "{waiter:?} is overdue"),
                _ => {}
            }
        }
        (0..=CONNECTION).for_each(|account| self.judge_ledger(account, rules.now));
        let next = self.acquires.len();
        let since = |waiter: &Waiter| {
            std::array::from_fn(|at| {
                rules.must_stand_at(waiter, at).then(|| waiter.stands_since[at].unwrap_or(next))
            })
        };
        let all: Vec<_> = self.waiters.iter().map(since).collect();
        self.waiters.iter_mut().zip(all).for_each(|(waiter, since)| waiter.stands_since = since);
    }

    /// The ledger counts exactly the granted slots: a request is charged to all of its accounts or
    /// to none, nothing is charged while it waits, and a return reaches all of them.
    fn judge_ledger(&self, index: usize, now: LedgerTime) {
        let (account, ledger) = (&self.accounts[index], &self.owner.replica.ledger);
        let Some(units) = account.stated.units.filter(|_| account.policies.is_empty()) else {
            return;
        };
        let (at, limiter) = (now.max(ledger.now()), ledger.limiter(&self.key(index)));
        let usage = limiter.iter().flat_map(|limiter| limiter.usage(at));
        let mut counted = [0; 2];
        usage.for_each(|(limit, used)| {
            counted[usize::from(limit.dimension().is_estimated())] = used
        });
        let [used, tokens] = account.used(at);
        let granted = [used, account.stated.tokens.map_or(0, |_| tokens)];
        assert_eq!(counted, granted, "account {index} with {units} units, at {at:?}");
    }
}
