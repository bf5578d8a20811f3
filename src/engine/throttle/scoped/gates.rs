//! The scopes of one connection that are in memory. Each is a gate that requests pass when it has
//! room for them.
//!
//! Promises: a scope stays while anything refers to it, and leaves by itself afterwards.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::super::UNUSED_FOR;
use super::super::mirror::Mirror;
use super::super::pace::Pace;
use super::lines::{GateId, Load};
use crate::cost::Cost;
use crate::key::ConnectionKey;
use crate::ledger::{ChargeStart, SlotReturn};
use crate::limiter::Availability;
use crate::pages::PagedSlab;
use crate::rate::{Limits, Niceness};
use crate::scope::ScopeName;
use crate::shedding::{shed, shed_map, shed_set};
use crate::time::LedgerTime;

/// The least time after which a scope without room is checked again.
const SHORTEST_WAIT: Duration = Duration::from_micros(100);

/// One scope in memory.
#[derive(Debug)]
pub(super) struct Gate {
    pub name: ScopeName,
    pub mirror: Mirror,
    pub pace: Pace,
    /// The stamp of the newest entry that was applied when its limiter was copied.
    pub copied_at: LedgerTime,
    /// What the next proposal tells the ledger. The mirror knows it already.
    pub returns: Vec<SlotReturn>,
    pub starts: Vec<ChargeStart>,
    /// The number of waiters, links and proposals that refer to it.
    users: usize,
    used_at: LedgerTime,
    /// Whether it is in [`Gates::checks`].
    has_check: bool,
    /// Its key in [`Gates::wakes`].
    wakes_at: Option<LedgerTime>,
}

#[derive(Debug, Default)]
pub(super) struct Gates {
    /// Boxed, so that the slab grows in small steps.
    all: PagedSlab<Box<Gate>>,
    by_name: BTreeMap<ScopeName, GateId>,
    /// The room that is kept for requests that have passed, by their niceness.
    kept: BTreeMap<(GateId, Niceness), Load>,
    /// When the first request of a scope may pass.
    wakes: BTreeSet<(LedgerTime, GateId)>,
    /// When to check whether a scope is still in use. One that has users then is checked again only
    /// after the last has left, so that waiting costs no work.
    checks: BTreeSet<(LedgerTime, GateId)>,
    /// The scopes with returns or starts. Those that a proposal has taken along may remain.
    reporting: VecDeque<GateId>,
}

impl Gate {
    /// When it may have room for these calls. `None` if only an event can make room.
    pub(super) fn room_at(
        &self,
        now: LedgerTime,
        Load { count, cost }: Load,
        niceness: Niceness,
    ) -> Option<LedgerTime> {
        let limiter = self.mirror.limiter();
        let time_of = |availability| match availability {
            Availability::Ready => Some(now),
            Availability::NotBefore(at) => Some(at),
            Availability::Never => None,
        };
        let at = time_of(limiter.check_for(now, cost, niceness))?
            .max(time_of(limiter.check_places(now, count, niceness))?);
        let turn = self.pace.turn(limiter, now, &|_| Cost::ZERO, niceness).map(|(turn, _)| turn);
        let at = at.max(turn.unwrap_or_default()).max(self.mirror.not_before_for(niceness));
        (at < LedgerTime::END).then(|| at.max(now + SHORTEST_WAIT))
    }

    /// Whether it is paused, or the ledger has no room for this niceness.
    pub(super) fn is_closed(&self, now: LedgerTime, niceness: Niceness) -> bool {
        self.mirror.not_before_for(niceness) > now
            || self.mirror.limiter().paused_until(now).is_some()
    }

    /// Whether these calls fit now, under these limits too.
    pub(super) fn has_room(
        &mut self,
        now: LedgerTime,
        limits: &Limits,
        Load { count, cost }: Load,
        niceness: Niceness,
    ) -> bool {
        if let Err(until) = self.mirror.declare_provisionally(limits, now) {
            self.mirror.expect_refusal(until);
            return false;
        }
        !self.is_closed(now, niceness)
            && cost.fits_in(self.mirror.available_for(now, niceness))
            && count <= self.mirror.limiter().free_places(now, niceness)
    }
}

impl Gates {
    /// See [`Scoped::shed`](super::Scoped::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed(|| self.by_name.pop_first().and_then(|(_, id)| self.all.remove(id)).is_some())
            && shed_map(&mut self.kept)
            && shed_set(&mut self.wakes)
            && shed_set(&mut self.checks)
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    /// The ids are below this.
    pub(super) fn capacity(&self) -> usize {
        self.all.capacity()
    }

    pub(super) fn find(&self, name: &ScopeName) -> Option<GateId> {
        self.by_name.get(name).copied()
    }

    pub(super) fn get(&self, id: GateId) -> Option<&Gate> {
        self.all.get(id).map(Box::as_ref)
    }

    pub(super) fn get_mut(&mut self, id: GateId) -> Option<&mut Gate> {
        self.all.get_mut(id).map(Box::as_mut)
    }

    /// Adds a scope that is not in memory.
    pub(super) fn insert(
        &mut self,
        now: LedgerTime,
        name: &ScopeName,
        mirror: Mirror,
        copied_at: LedgerTime,
    ) {
        let (pace, returns, starts, users, wakes_at) = Default::default();
        let (name, key, used_at) = (name.clone(), name.clone(), now);
        let gate = Gate {
            name,
            mirror,
            pace,
            copied_at,
            returns,
            starts,
            users,
            used_at,
            has_check: true,
            wakes_at,
        };
        let id = self.all.insert(Box::new(gate));
        self.by_name.insert(key, id);
        self.checks.insert((now + UNUSED_FOR, id));
    }

    /// Counts something that begins or ceases to refer to a scope.
    pub(super) fn count_user(&mut self, now: LedgerTime, id: GateId, change: isize) {
        if let Some(gate) = self.all.get_mut(id) {
            (gate.users, gate.used_at) = (gate.users.saturating_add_signed(change), now);
            if gate.users == 0 && !std::mem::replace(&mut gate.has_check, true) {
                self.checks.insert((now + UNUSED_FOR, id));
            }
        }
    }

    pub(super) fn keep(&mut self, id: GateId, niceness: Niceness, cost: Cost) {
        let kept = self.kept.entry((id, niceness)).or_default();
        *kept = *kept + Load::of(cost);
    }

    pub(super) fn release(&mut self, id: GateId, niceness: Niceness, cost: Cost) {
        if let Some(kept) = self.kept.get_mut(&(id, niceness)) {
            *kept = *kept - Load::of(cost);
            if kept.count == 0 {
                self.kept.remove(&(id, niceness));
            }
        }
    }

    /// The room that a scope keeps for requests that are more urgent than this niceness.
    pub(super) fn kept_before(&self, id: GateId, niceness: Niceness) -> Load {
        let kept = self.kept.range((id, Niceness::URGENT)..(id, niceness));
        kept.fold(Load::default(), |sum, (_, load)| sum + *load)
    }

    /// The room that a scope keeps against a later request of this niceness.
    pub(super) fn kept_against(&self, id: GateId, niceness: Niceness) -> Load {
        self.kept_before(id, niceness) + self.kept.get(&(id, niceness)).copied().unwrap_or_default()
    }

    /// Sets when the first request of a scope may pass, if time alone can let it.
    pub(super) fn wake_at(&mut self, id: GateId, at: Option<LedgerTime>) {
        let Some(gate) = self.all.get_mut(id).filter(|gate| gate.wakes_at != at) else { return };
        if let Some(former) = std::mem::replace(&mut gate.wakes_at, at) {
            self.wakes.remove(&(former, id));
        }
        self.wakes.extend(at.map(|at| (at, id)));
    }

    /// The scope that is to be checked for room first, and when.
    pub(super) fn next_wake(&self) -> Option<(LedgerTime, GateId)> {
        self.wakes.first().copied()
    }

    pub(super) fn next_check(&self) -> Option<LedgerTime> {
        self.checks.first().map(|(at, _)| *at)
    }

    /// Checks the scope that is due first, and removes it if the ledger's record of it is enough.
    pub(super) fn check_next(&mut self, now: LedgerTime) {
        let Some((_, id)) = self.checks.pop_first() else { return };
        let Some(gate) = self.all.get_mut(id) else { return };
        if gate.users > 0 {
            gate.has_check = false;
            return;
        }
        let is_used = !gate.returns.is_empty() || !gate.starts.is_empty();
        let changed_at = gate.used_at.max(gate.mirror.freed_at().unwrap_or_default());
        let until = (if is_used { now } else { changed_at } + UNUSED_FOR).max(gate.pace.ends_at());
        if until > now {
            self.checks.insert((until, id));
            return;
        }
        self.wake_at(id, None);
        if let Some(gate) = self.all.remove(id) {
            self.by_name.remove(&gate.name);
        }
    }

    /// A scope to which a return or a start is added.
    pub(super) fn for_report(&mut self, id: GateId) -> Option<&mut Gate> {
        let gate = self.all.get_mut(id)?;
        if gate.returns.is_empty() && gate.starts.is_empty() {
            self.reporting.push_back(id);
        }
        Some(gate)
    }

    pub(super) fn has_reports(&self) -> bool {
        !self.reporting.is_empty()
    }

    /// The next scope that may have something to tell the ledger.
    pub(super) fn pop_reporting(&mut self) -> Option<GateId> {
        self.reporting.pop_front()
    }

    /// The key of a scope of this connection.
    pub(super) fn key_of(&self, id: GateId, connection: &ConnectionKey) -> Option<ConnectionKey> {
        self.get(id).map(|gate| connection.with_scope(&gate.name))
    }
}
