//! Counts the load that is served before a request in one account, for wait estimates.
//!
//! An exact count would visit every request. To bound the work, the count uses running sums,
//! samples the other tenants, and interpolates within a long backlog.

use super::super::forecast::EstimateInput;
use super::super::load::{Load, Loads};
use super::accounts::{AccountId, Accounts, CONNECTION};
use super::requests::{Entry, Lane, LaneId, LaneKey, NO_SCOPES, Requests, scope_set_of};
use super::tenants::{TenantId, weight_of};
use super::turns::{Backlog, Competitors, LevelKey, stride};
use super::{Lanes, MAX_WORK_PER_STEP};
use crate::model::cost::Cost;
use crate::scheduling::queue::QueuePosition;

/// The most tenants, or lanes of one scope set, that an estimate visits. The load of further
/// tenants is extrapolated from the sample.
const MAX_SAMPLED: usize = 32;

/// Which requests an estimate counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::scheduling::throttle) enum Counting {
    /// The waiters that are served first, whatever happens in other scopes and to other tenants.
    Certain,
    /// The waiters that are likely to be served first.
    Present,
    /// The waiters and the ticket holders that are likely to be served first.
    All,
}

impl Counting {
    fn of(self, backlog: Backlog) -> Load {
        if self == Self::All { backlog.present + backlog.away } else { backlog.present }
    }
}

/// The calls of a connection, or its jobs that have not begun. A job counts as present while it is
/// due.
pub(in crate::scheduling::throttle) struct Line<'a> {
    accounts: &'a Accounts,
    requests: &'a Requests,
}

impl Lanes {
    pub(in crate::scheduling::throttle) const fn calls(&self) -> Line<'_> {
        Line { accounts: &self.accounts, requests: &self.requests }
    }

    pub(in crate::scheduling::throttle) const fn jobs(&self) -> Line<'_> {
        Line { accounts: &self.accounts, requests: &self.jobs }
    }
}

impl Line<'_> {
    /// The scope that blocks the lane of a request, if any.
    pub(in crate::scheduling::throttle) fn blocking_scope(
        &self,
        input: EstimateInput<'_>,
    ) -> Option<AccountId> {
        let (_, lane) = self.lane_of(input, self.requests.tenants().find(input.scoping))?;
        lane.accounts.get(lane.blocked_at?).map(|blocking| blocking.account)
    }

    /// The load that is served before a request in one account, where the request costs `cost`. The
    /// load consists of more urgent requests, the tenant's earlier requests, and the fair share of
    /// the other tenants.
    pub(in crate::scheduling::throttle) fn ahead(
        &self,
        account: AccountId,
        cost: Cost,
        input: EstimateInput<'_>,
        counting: Counting,
    ) -> Loads {
        let turns = self.requests.turns();
        let tenant = self.requests.tenants().find(input.scoping);
        let lane = self.lane_of(input, tenant);
        if counting == Counting::Certain {
            return self.certainly_ahead(account, input, lane.map(|(_, lane)| lane));
        }
        let urgent = turns.levels(account).take_while(|(of, _)| *of < input.niceness);
        let mut ahead: Loads = urgent.map(|(of, level)| (of, counting.of(level.backlog))).collect();
        let level = LevelKey { account, niceness: input.niceness };
        let backlog =
            tenant.and_then(|tenant| turns.find(level, tenant)).map(|(_, share)| share.backlog);
        let of_tenant = counting.of(backlog.unwrap_or_default());
        let own =
            tenant.and_then(|tenant| self.of_own_tenant(account, input, tenant, lane, counting));
        let own = own.unwrap_or_default();
        let weight = weight_of(input.scoping);
        ahead.add(input.niceness, own);
        let strides_before = stride(own.cost.units, weight);
        let own_stride = stride(cost.units, weight);
        if let Some(Competitors { shares, count, level }) =
            turns.competitors(level, tenant, strides_before, own_stride)
        {
            let sample = shares.take(MAX_SAMPLED).fold(Load::default(), |sum, (share, units)| {
                let load = counting.of(share.backlog);
                sum + load.part(units, load.cost.units)
            });
            let all = counting.of(level.backlog) - of_tenant;
            let units = sample.cost.units.saturating_mul(count as u64) / MAX_SAMPLED as u64;
            let others =
                if count <= MAX_SAMPLED { sample } else { all.part(units, all.cost.units) };
            ahead.add(input.niceness, others);
        }
        ahead
    }

    fn lane_of(
        &self,
        input: EstimateInput<'_>,
        tenant: Option<TenantId>,
    ) -> Option<(LaneId, &Lane)> {
        let (scope_set, _) = scope_set_of(self.accounts, input.scoping);
        self.requests.find_lane(LaneKey { scope_set, niceness: input.niceness, tenant: tenant? })
    }

    /// A lower bound of the load before a request. Only lanes whose scopes are a subset of the
    /// request's scopes count, because any other lane could be blocked elsewhere and be overtaken.
    fn certainly_ahead(
        &self,
        account: AccountId,
        input: EstimateInput<'_>,
        own: Option<&Lane>,
    ) -> Loads {
        let (scope_set, _) = scope_set_of(self.accounts, input.scoping);
        let subset = |chosen: usize| {
            let mut subset = NO_SCOPES;
            let scopes = scope_set.iter().enumerate().filter(|(at, _)| chosen >> at & 1 == 1);
            for (slot, (_, id)) in subset.iter_mut().zip(scopes) {
                *slot = *id;
            }
            subset
        };
        let scope_sets = (0..1 << scope_set.partition_point(|id| *id != CONNECTION)).map(subset);
        let urgent = scope_sets.flat_map(|scope_set| {
            self.requests.more_urgent_lanes(scope_set, input.niceness).take(MAX_SAMPLED)
        });
        let load_of = |lane: &Lane| {
            let (_, lane_account) = lane.find_account(account)?;
            Some((lane.niceness, lane_account.backlog.present))
        };
        let of_own = own.and_then(|lane| {
            let Some(before) = lane.waiting.before(input.position) else { return load_of(lane) };
            let (account_index, _) = lane.find_account(account)?;
            let before = before.take(MAX_WORK_PER_STEP).filter_map(|id| self.requests.get(id));
            let sum = before.fold(Load::default(), |sum, (entry, _)| {
                sum + Load::of(entry.cost_at(account_index))
            });
            Some((lane.niceness, sum))
        });
        urgent.filter_map(load_of).chain(of_own).collect()
    }

    /// The earlier requests of the same tenant and niceness.
    ///
    /// Most requests are near one end of the tenant's backlog, so the earlier and the later
    /// requests are counted in parallel until one side ends. If both sides are long, the result is
    /// interpolated as if the queue positions were evenly spread.
    fn of_own_tenant(
        &self,
        account: AccountId,
        input: EstimateInput<'_>,
        tenant: TenantId,
        own: Option<(LaneId, &Lane)>,
        counting: Counting,
    ) -> Option<Load> {
        let share_in = |account| {
            self.requests.turns().find(LevelKey { account, niceness: input.niceness }, tenant)
        };
        let blocked_elsewhere = own.and_then(|(_, lane)| {
            let (account_index, lane_account) = lane.find_account(account)?;
            (!lane.counts_at(account_index)).then_some(lane_account.backlog)
        });
        let (_, share) = share_in(account)?;
        let all = counting.of(share.backlog + blocked_elsewhere.unwrap_or_default());
        let load_of = |(entry, lane): (&Entry, &Lane)| {
            let is_own = own.is_some_and(|(id, _)| id == entry.lane);
            let counted =
                lane.find_account(account).filter(|(index, _)| is_own || lane.counts_at(*index));
            counting.of(counted.and_then(|(index, _)| entry.backlog_at(index)).unwrap_or_default())
        };
        let (share, _) = share_in(CONNECTION)?;
        let between = |from, to| self.requests.between(share, from..to);
        let mut earlier = between(QueuePosition::FIRST, input.position);
        let mut later = between(input.position, QueuePosition::LAST);
        let mut before = Load::default();
        let mut behind = Load::default();
        for _ in 0..MAX_WORK_PER_STEP {
            match (earlier.next(), later.next()) {
                (None, _) => return Some(before),
                (_, None) => return Some(all - behind),
                (Some(one), Some(other)) => {
                    before = before + load_of(one);
                    behind = behind + load_of(other);
                }
            }
        }
        let Some(((first, _), (last, _))) = earlier.next().zip(later.next_back()) else {
            return Some(before);
        };
        let rest = all - before - behind;
        let count = input.position.rank_among(first.position, last.position, (all - before).count);
        Some(
            before + (all - before).part(count.min(rest.count) as u64, (all - before).count as u64),
        )
    }
}
