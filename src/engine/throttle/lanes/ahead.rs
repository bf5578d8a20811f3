//! What is ahead of a request in one of its accounts, for estimates.

use super::super::forecast::Wish;
use super::super::load::{Load, Loads};
use super::accounts::{AccountId, CONNECTION};
use super::members::{Entry, Lane, LaneId, NO_SCOPES, route_of};
use super::tenants::{TenantId, weight_of};
use super::turns::{Tally, step};
use super::{Lanes, MAX_AT_ONCE};
use crate::cost::Cost;
use crate::queue::Place;

/// The most tenants or lanes that an estimate visits. It takes the others to be alike.
const MAX_SAMPLED: usize = 32;

/// Which requests an estimate counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::throttle) enum Counting {
    /// The waiters that are served first, whatever happens in other scopes and to other tenants.
    Certain,
    /// The waiters that are likely to be served first.
    Present,
    /// These, and the holders of tickets.
    All,
}

impl Counting {
    fn of(self, tally: Tally) -> Load {
        if self == Self::All { tally.present + tally.away } else { tally.present }
    }
}

impl Lanes {
    /// The scope that blocks the lane of a request, if one does.
    pub(in crate::throttle) fn blocking_scope(&self, wish: Wish<'_>) -> Option<AccountId> {
        let (_, lane) = self.lane_of(wish, self.members.tenants().find(wish.scoping))?;
        lane.stops.get(lane.blocked_at?).map(|stop| stop.account)
    }

    /// The requests that come before one with this cost in an account.
    pub(in crate::throttle) fn ahead(
        &self,
        (account, cost): (AccountId, Cost),
        wish: Wish<'_>,
        counting: Counting,
    ) -> Loads {
        let (turns, tenant) = (self.members.turns(), self.members.tenants().find(wish.scoping));
        let lane = self.lane_of(wish, tenant);
        if counting == Counting::Certain {
            return self.certainly_ahead(account, wish, lane.map(|(_, lane)| lane));
        }
        let urgent = turns.levels(account).take_while(|(of, _)| *of < wish.niceness);
        let mut ahead: Loads = urgent.map(|(of, level)| (of, counting.of(level.tally))).collect();
        let level = (account, wish.niceness);
        let tally = tenant.and_then(|it| turns.find(level, it)).map(|(_, share)| share.tally);
        let of_tenant = counting.of(tally.unwrap_or_default());
        let own = tenant.and_then(|it| self.of_own_tenant(account, wish, (it, lane), counting));
        let (own, weight) = (own.unwrap_or_default(), weight_of(wish.scoping));
        ahead.add(wish.niceness, own);
        let steps = (step(own.cost.units, weight), step(cost.units, weight));
        if let Some((rivals, count, level)) = turns.rivals(level, tenant, steps) {
            let sample = rivals.take(MAX_SAMPLED).fold(Load::default(), |sum, (share, units)| {
                let load = counting.of(share.tally);
                sum + load.part(units, load.cost.units)
            });
            let all = counting.of(level.tally) - of_tenant;
            let units = sample.cost.units.saturating_mul(count as u64) / MAX_SAMPLED as u64;
            let others =
                if count <= MAX_SAMPLED { sample } else { all.part(units, all.cost.units) };
            ahead.add(wish.niceness, others);
        }
        ahead
    }

    fn lane_of(&self, wish: Wish<'_>, tenant: Option<TenantId>) -> Option<(LaneId, &Lane)> {
        self.members.find((route_of(&self.accounts, wish.scoping).0, wish.niceness, tenant?))
    }

    /// Only requests whose scopes are all among its own can't be blocked by another scope.
    fn certainly_ahead(&self, account: AccountId, wish: Wish<'_>, own: Option<&Lane>) -> Loads {
        let (route, _) = route_of(&self.accounts, wish.scoping);
        let subset = |chosen: usize| {
            let mut subset = NO_SCOPES;
            let scopes = route.iter().enumerate().filter(|(at, _)| chosen >> at & 1 == 1);
            subset.iter_mut().zip(scopes).for_each(|(slot, (_, id))| *slot = *id);
            subset
        };
        let routes = (0..1 << route.partition_point(|id| *id != CONNECTION)).map(subset);
        let urgent = routes.flat_map(|it| self.members.before(it, wish.niceness).take(MAX_SAMPLED));
        let load_of = |lane: &Lane| Some((lane.niceness, lane.stop_in(account)?.1.tally.present));
        let of_own = own.and_then(|lane| {
            let Some(before) = lane.waiting.before(wish.place) else { return load_of(lane) };
            let (stop, _) = lane.stop_in(account)?;
            let before = before.take(MAX_AT_ONCE).filter_map(|id| self.members.get(id));
            let sum = before.fold(Load::default(), |sum, it| sum + Load::of(it.0.cost_at(stop)));
            Some((lane.niceness, sum))
        });
        urgent.filter_map(load_of).chain(of_own).collect()
    }

    /// The earlier requests of the same tenant and niceness. They are counted from both ends,
    /// because most requests are near one. Those in between are taken to be evenly spread.
    fn of_own_tenant(
        &self,
        account: AccountId,
        wish: Wish<'_>,
        (tenant, own): (TenantId, Option<(LaneId, &Lane)>),
        counting: Counting,
    ) -> Option<Load> {
        let share_in = |account| self.members.turns().find((account, wish.niceness), tenant);
        let blocked_elsewhere = own.and_then(|(_, lane)| {
            lane.stop_in(account).filter(|(stop, _)| !lane.counts_at(*stop)).map(|it| it.1.tally)
        });
        let all = counting.of(share_in(account)?.1.tally + blocked_elsewhere.unwrap_or_default());
        let load_of = |(entry, lane): (&Entry, &Lane)| {
            let is_own = own.is_some_and(|(id, _)| id == entry.lane);
            let stop = lane.stop_in(account).filter(|(stop, _)| is_own || lane.counts_at(*stop));
            counting.of(stop.and_then(|(stop, _)| entry.tally_at(stop)).unwrap_or_default())
        };
        let (share, _) = share_in(CONNECTION)?;
        let between = |from, to| self.members.between(share, (from, to));
        let (mut earlier, mut later) =
            (between(Place::FIRST, wish.place), between(wish.place, Place::LAST));
        let (mut before, mut behind) = (Load::default(), Load::default());
        for _ in 0..MAX_AT_ONCE {
            match (earlier.next(), later.next()) {
                (None, _) => return Some(before),
                (_, None) => return Some(all - behind),
                (Some(one), Some(other)) => {
                    (before, behind) = (before + load_of(one), behind + load_of(other));
                }
            }
        }
        let Some((first, last)) = earlier.next().zip(later.next_back()) else {
            return Some(before);
        };
        let rest = all - before - behind;
        let count = wish.place.rank_among(first.0.place, last.0.place, (all - before).count);
        Some(
            before + (all - before).part(count.min(rest.count) as u64, (all - before).count as u64),
        )
    }
}
