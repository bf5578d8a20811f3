//! The rules of scopes, without any knowledge of how an owner keeps its queues.
//!
//! A request lines up at an account once it is first, and has room, in its narrower scopes. It
//! keeps that room against later requests of no higher priority. Callers cannot see which of two
//! crossing requests lined up first. So the model knows where a request *may* stand, to explain a
//! wait, and where it *must* stand, to forbid a grant.

use turnstile_engine::time::LedgerTime;

use super::accounts::{Account, Amount, fits, sum};
use super::script::{CONNECTION, Request};

#[derive(Debug, Clone)]
pub(super) struct Waiter {
    /// Requests are numbered in the order of their arrival.
    pub(super) number: usize,
    pub(super) request: Request,
    /// For each account, the number of the next request at the time since which this one has
    /// certainly stood there.
    pub(super) stands_since: [Option<usize>; CONNECTION + 1],
    /// For each scope, whether it may have lined up there. If it has lost narrower room since, it
    /// goes back only when it is first at the connection.
    pub(super) may_have_stood: [bool; CONNECTION],
}

impl Waiter {
    fn cost_in(&self, account: usize) -> Amount {
        self.request.cost_in(account).unwrap_or_default()
    }

    fn narrower_than(&self, account: usize) -> impl Iterator<Item = usize> + '_ {
        self.request.path().take_while(move |scope| *scope < account)
    }

    fn counts_in(&self, account: usize) -> bool {
        self.request.cost_in(account).is_some()
    }

    /// Whether it is ahead of the other one in any queue that both stand in.
    fn precedes(&self, other: &Self) -> bool {
        let (own, others) = (&self.request, &other.request);
        own.niceness < others.niceness
            || (own.niceness, own.tenant) == (others.niceness, others.tenant)
                && self.number < other.number
    }
}

/// The model at one moment.
pub(super) struct Rules<'a> {
    pub(super) accounts: &'a [Account],
    pub(super) waiters: &'a [Waiter],
    pub(super) now: LedgerTime,
}

impl Rules<'_> {
    /// Whether each narrower scope may have room for the request.
    pub(super) fn may_stand_at(&self, waiter: &Waiter, account: usize) -> bool {
        let has_room = |at| fits(waiter.cost_in(at), self.accounts[at].possible_room(self.now));
        let has_stood = |at: usize| account < CONNECTION && waiter.may_have_stood[at];
        let next = |stands: bool, at| (stands || has_stood(at)) && has_room(at);
        waiter.counts_in(account)
            && (has_stood(account) || waiter.narrower_than(account).fold(true, next))
    }

    /// Whether each narrower scope has room for the request and for all that may be ahead of it.
    pub(super) fn must_stand_at(&self, waiter: &Waiter, account: usize) -> bool {
        let others = || self.waiters.iter().filter(|other| other.number != waiter.number);
        waiter.counts_in(account)
            && waiter.narrower_than(account).all(|scope| !self.is_short(waiter, scope, others()))
    }

    /// Whether an account may lack room for the request, after the others that may be ahead of it.
    fn is_short<'a>(
        &self,
        waiter: &'a Waiter,
        account: usize,
        others: impl Iterator<Item = &'a Waiter>,
    ) -> bool {
        // A later request of the same niceness may have passed while this one stood back.
        let is_behind = |other: &Waiter| waiter.request.niceness < other.request.niceness;
        let ahead = others.filter(|other| !is_behind(other) && self.may_stand_at(other, account));
        let needed = sum(ahead.chain([waiter]).map(|it| it.cost_in(account)));
        !fits(needed, self.accounts[account].least_room(self.now))
    }

    /// Whether a more urgent request may take the room that a scope keeps for this one.
    pub(super) fn may_be_displaced(&self, waiter: &Waiter, account: usize) -> bool {
        let is_urgent = |other: &Waiter| other.request.niceness < waiter.request.niceness;
        self.waiters.iter().any(|other| is_urgent(other) && other.counts_in(account))
    }

    /// Checks that each request waits for a limit or a pause, directly or through a chain of other
    /// requests. A request behind a blocked one fails this check, and so does a deadlock.
    pub(super) fn check_waits(&self) {
        let (mut explained, mut open) = (Vec::new(), Vec::from_iter(self.waiters));
        let is_blocked = |waiter: &Waiter, explained: &[&Waiter]| {
            waiter.request.path().any(|at| self.is_short(waiter, at, explained.iter().copied()))
        };
        while let Some(index) = open.iter().position(|waiter| is_blocked(waiter, &explained)) {
            explained.push(open.remove(index));
        }
        assert!(open.is_empty(), "at {:?}, these wait for nothing: {open:?}", self.now);
    }

    /// Checks a try that was refused. It is not among the waiters.
    pub(super) fn check_refused_try(&self, tried: &Waiter) {
        let is_blocked =
            tried.request.path().any(|at| self.is_short(tried, at, self.waiters.iter()));
        assert!(is_blocked, "at {:?}, there was room for the try {tried:?}", self.now);
    }

    /// Checks that a charge with this stamp had room for the request in all of its accounts.
    pub(super) fn check_limits(&self, granted: &Waiter, stamp: LedgerTime) {
        for account in granted.request.path() {
            let room = self.accounts[account].most_room(stamp);
            assert!(fits(granted.cost_in(account), room), "{granted:?} exceeds account {account}");
        }
    }

    /// Checks that a grant passes no equal request that came earlier.
    pub(super) fn check_order(&self, granted: &Waiter) {
        let passed = self.waiters.iter().find(|waiter| {
            waiter.precedes(granted)
                && waiter.request.niceness == granted.request.niceness
                && waiter.request.path().eq(granted.request.path())
        });
        assert!(passed.is_none(), "{granted:?} has passed {passed:?}");
    }

    /// Checks that a grant passes no request that its scopes allow, and takes no room that is kept.
    /// The charge must not be older than any request.
    pub(super) fn check_turn(&self, granted: &Waiter) {
        let ahead = || self.waiters.iter().filter(|waiter| waiter.precedes(granted));
        let passed = ahead().find(|waiter| self.must_stand_at(waiter, CONNECTION));
        assert!(passed.is_none(), "{granted:?} has passed the allowed {passed:?}");
        for scope in granted.narrower_than(CONNECTION) {
            let keepers: Vec<_> = ahead()
                .filter(|waiter| self.must_stand_at(waiter, scope))
                .filter(|waiter| {
                    waiter.request.niceness < granted.request.niceness
                        || waiter.stands_since[scope].is_some_and(|next| next <= granted.number)
                })
                .collect();
            let needed = sum(keepers.iter().chain([&granted]).map(|it| it.cost_in(scope)));
            assert!(
                fits(needed, self.accounts[scope].possible_room(self.now)),
                "{granted:?} takes the room of {keepers:?} in scope {scope}"
            );
        }
    }
}
