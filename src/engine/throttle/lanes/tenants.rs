//! The tenants that have lanes. Requests without a fairness key are one tenant.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::pages::PagedSlab;
use crate::scope::{Scoping, Tenant};
use crate::shedding::shed_map;

pub(super) type TenantId = usize;

#[derive(Debug, Default)]
pub(super) struct Tenants {
    all: PagedSlab<Known>,
    by_key: BTreeMap<Arc<str>, TenantId>,
    /// The number of fairness keys with waiters.
    named: usize,
}

#[derive(Debug)]
struct Known {
    key: Arc<str>,
    lanes: usize,
    waiters: usize,
}

/// The fairness key of a request. Empty if it has none.
fn key_of(scoping: Option<&Scoping>) -> &str {
    scoping.and_then(Scoping::tenant).map_or("", Tenant::key)
}

pub(super) fn weight_of(scoping: Option<&Scoping>) -> u32 {
    scoping.and_then(Scoping::tenant).map_or(1, Tenant::weight)
}

impl Tenants {
    /// See [`Lanes::shed`](super::Lanes::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed_map(&mut self.by_key) && self.all.shed()
    }

    pub(super) const fn named(&self) -> usize {
        self.named
    }

    /// The tenant of a request, if it has a lane.
    pub(super) fn find(&self, scoping: Option<&Scoping>) -> Option<TenantId> {
        self.by_key.get(key_of(scoping)).copied()
    }

    /// The tenant of a request. A new one must get a lane next.
    pub(super) fn find_or_add(&mut self, scoping: Option<&Scoping>) -> TenantId {
        self.find(scoping).unwrap_or_else(|| {
            let key: Arc<str> = key_of(scoping).into();
            let id = self.all.insert(Known { key: Arc::clone(&key), lanes: 0, waiters: 0 });
            self.by_key.insert(key, id);
            id
        })
    }

    pub(super) fn waiters(&self, id: TenantId) -> usize {
        self.all.get(id).map_or(0, |tenant| tenant.waiters)
    }

    /// Counts a waiter that comes or leaves.
    pub(super) fn count_waiter(&mut self, id: TenantId, change: isize) {
        let Some(Known { key, waiters, .. }) = self.all.get_mut(id) else { return };
        self.named -= usize::from(*waiters > 0 && !key.is_empty());
        *waiters = waiters.saturating_add_signed(change);
        self.named += usize::from(*waiters > 0 && !key.is_empty());
    }

    /// Counts a lane that begins or ends. A tenant is forgotten with its last one.
    pub(super) fn count_lane(&mut self, id: TenantId, change: isize) {
        let Some(Known { lanes, .. }) = self.all.get_mut(id) else { return };
        *lanes = lanes.saturating_add_signed(change);
        if *lanes == 0
            && let Some(Known { key, .. }) = self.all.remove(id)
        {
            self.by_key.remove(&key);
        }
    }
}
