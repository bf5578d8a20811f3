//! The order in which the callers of a connection list its scopes.
//!
//! A request keeps the room of a narrow scope while it waits for a wider one. Requests could wait
//! for each other for ever only if their orders formed a circle, so one that would close a circle is
//! refused.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::super::UNUSED_FOR;
use super::lines::GateId;
use crate::shedding::{shed_map, shed_set};
use crate::time::LedgerTime;

/// The most links that are followed in each direction to rule out a circle. Beyond that, a request
/// is refused: a new link would have to join thousands of narrower and thousands of wider scopes.
const MAX_FOLLOWED: usize = 4096;

/// Two scopes that a request lists next to each other, the narrower first.
pub(super) type Link = (GateId, GateId);

#[derive(Debug)]
struct Use {
    waiters: usize,
    stated_at: LedgerTime,
    /// Whether the link is in [`Order::checks`].
    has_check: bool,
}

#[derive(Debug, Default)]
pub(super) struct Order {
    links: BTreeMap<Link, Use>,
    to_wider: BTreeSet<Link>,
    to_narrower: BTreeSet<Link>,
    /// When to check whether a link is still in use. One that has waiters then is checked again only
    /// after the last has left.
    checks: VecDeque<(LedgerTime, Link)>,
}

impl Order {
    /// See [`Scoped::shed`](super::Scoped::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed_map(&mut self.links) && shed_set(&mut self.to_wider) && shed_set(&mut self.to_narrower)
    }

    /// Whether no other requests list the second scope before the first, even by way of others.
    pub(super) fn allows(&self, link @ (narrow, wide): Link) -> bool {
        if self.links.contains_key(&link) {
            return true;
        }
        // From both ends at once: one of them usually has few scopes beyond it.
        let mut wider = reachable(&self.to_wider, wide);
        let mut narrower = reachable(&self.to_narrower, narrow);
        for _ in 0..MAX_FOLLOWED {
            match (wider.next(), narrower.next()) {
                (None, _) | (_, None) => return true,
                (Some(one), Some(other)) if one == narrow || other == wide => return false,
                _ => {}
            }
        }
        false
    }

    /// Records a link that is allowed. Returns whether it is new.
    pub(super) fn state(&mut self, now: LedgerTime, link: Link) -> bool {
        if let Some(Use { stated_at, .. }) = self.links.get_mut(&link) {
            *stated_at = now;
            return false;
        }
        self.links.insert(link, Use { waiters: 0, stated_at: now, has_check: true });
        self.to_wider.insert(link);
        self.to_narrower.insert((link.1, link.0));
        self.checks.push_back((now + UNUSED_FOR, link));
        true
    }

    /// Counts a waiter that comes or leaves.
    pub(super) fn count(&mut self, now: LedgerTime, link: Link, change: isize) {
        let Some(used) = self.links.get_mut(&link) else { return };
        used.waiters = used.waiters.saturating_add_signed(change);
        if used.waiters == 0 && !std::mem::replace(&mut used.has_check, true) {
            self.checks.push_back((now + UNUSED_FOR, link));
        }
    }

    pub(super) fn next_check(&self) -> Option<LedgerTime> {
        self.checks.front().map(|(at, _)| *at)
    }

    /// Checks the link that is due first. Returns it if it is forgotten.
    pub(super) fn check_next(&mut self, now: LedgerTime) -> Option<Link> {
        let (_, link) = self.checks.pop_front()?;
        let used = self.links.get_mut(&link)?;
        if used.waiters > 0 {
            used.has_check = false;
            return None;
        }
        if used.stated_at + UNUSED_FOR > now {
            self.checks.push_back((now + UNUSED_FOR, link));
            return None;
        }
        self.links.remove(&link);
        self.to_wider.remove(&link);
        self.to_narrower.remove(&(link.1, link.0));
        Some(link)
    }
}

/// The far end of each link that can be reached from `start`.
fn reachable(links: &BTreeSet<Link>, start: GateId) -> impl Iterator<Item = GateId> {
    let from = |gate| links.range((gate, 0)..=(gate, GateId::MAX));
    let (mut path, mut seen) = (vec![from(start)], BTreeSet::new());
    std::iter::from_fn(move || {
        loop {
            if let Some(&(_, next)) = path.last_mut()?.next() {
                path.extend(seen.insert(next).then(|| from(next)));
                return Some(next);
            }
            path.pop();
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_that_closes_a_circle_is_refused_until_the_others_are_forgotten() {
        let (mut order, start) = (Order::default(), LedgerTime::ZERO);
        for link in [(1, 2), (2, 3), (4, 2)] {
            assert!(order.allows(link) && order.state(start, link));
        }
        order.count(start, (2, 3), 1);
        assert!(!order.allows((2, 1)) && !order.allows((3, 1)) && !order.allows((3, 4)));
        assert!(order.allows((1, 3)) && order.allows((1, 4)) && order.allows((3, 5)));
        let forgotten = [(); 3].map(|()| order.check_next(start + UNUSED_FOR));
        assert_eq!(forgotten, [Some((1, 2)), None, Some((4, 2))]);
        assert!(order.allows((3, 1)) && !order.allows((3, 2)));
        assert_eq!(order.next_check(), None, "a link with a waiter costs no work");
        order.count(start + 2 * UNUSED_FOR, (2, 3), -1);
        assert_eq!(order.check_next(order.next_check().unwrap()), Some((2, 3)));
    }
}
