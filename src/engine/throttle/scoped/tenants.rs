//! The tenants with waiting requests. Requests without a fairness key are one tenant.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::lines::TenantId;
use crate::pages::PagedSlab;
use crate::scope::{Scoping, Tenant};
use crate::shedding::shed;

#[derive(Debug, Default)]
pub(super) struct Tenants {
    /// With the number of waiters.
    all: PagedSlab<(Arc<str>, usize)>,
    by_key: BTreeMap<Arc<str>, TenantId>,
}

/// The fairness key of a request. Empty if it has none.
pub(super) fn key_of(scoping: Option<&Scoping>) -> &str {
    scoping.and_then(Scoping::tenant).map_or("", Tenant::key)
}

pub(super) fn weight_of(scoping: Option<&Scoping>) -> u32 {
    scoping.and_then(Scoping::tenant).map_or(1, Tenant::weight)
}

impl Tenants {
    /// See [`Scoped::shed`](super::Scoped::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed(|| self.by_key.pop_first().and_then(|(_, id)| self.all.remove(id)).is_some())
    }

    /// The number of fairness keys.
    pub(super) fn named(&self) -> usize {
        self.all.len() - usize::from(self.by_key.contains_key(""))
    }

    /// The id of a tenant, and the number of its waiters. The id of a tenant without any is in no
    /// line.
    pub(super) fn find(&self, key: &str) -> (TenantId, usize) {
        let found = self.by_key.get(key).and_then(|&id| Some((id, self.all.get(id)?.1)));
        found.unwrap_or((TenantId::MAX, 0))
    }

    pub(super) fn add_waiter(&mut self, key: &str) -> TenantId {
        let (id, _) = self.find(key);
        if let Some((_, waiters)) = self.all.get_mut(id) {
            *waiters += 1;
            return id;
        }
        let key: Arc<str> = key.into();
        let id = self.all.insert((Arc::clone(&key), 1));
        self.by_key.insert(key, id);
        id
    }

    pub(super) fn remove_waiter(&mut self, id: TenantId) {
        let Some((_, waiters)) = self.all.get_mut(id) else { return };
        *waiters -= 1;
        if *waiters == 0
            && let Some((key, _)) = self.all.remove(id)
        {
            self.by_key.remove(&key);
        }
    }
}
