//! The tenants of a load: each has a fairness key and a first scope of its own.

use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::scope::{Scope, ScopeName, Scoping, Tenant};

/// The stem of the fairness keys if the flags have none.
const DEFAULT_KEY: &str = "tenant";

/// The scopes and the tenant of the flags, with the number of a tenant at the end of the fairness
/// key and of the name of the first scope.
///
/// # Errors
/// [`InvalidInput`] if a name becomes too long, or the same as that of another scope.
pub(super) fn numbered(
    scoping: Option<&Scoping>,
    number: u32,
) -> Result<Option<Scoping>, InvalidInput> {
    let mut scopes = Scoping::scopes_of(scoping).to_vec();
    if let Some(first) = scopes.first_mut() {
        let name = ScopeName::new(&format!("{}-{number}", first.name()))?;
        let cost = first.cost().and_then(std::num::NonZeroU32::new);
        *first = Scope::of(name, Some(first.limits().clone()), cost);
    }
    let tenant = scoping.and_then(Scoping::tenant);
    let key = format!("{}-{number}", tenant.map_or(DEFAULT_KEY, Tenant::key));
    Scoping::new(scopes, Some(Tenant::new(&key, tenant.map_or(1, Tenant::weight))?))
}
