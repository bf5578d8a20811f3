//! The level of the ledger that the definition of an upstream needs.

use super::fields::parse_limit;
use super::v1;
use crate::engine::ledger::Level;

/// The first level at which all nodes understand a definition. A former release would skip routes
/// and scopes, and take the `*` of a model group literally, and so let too many calls through.
pub fn needed_level(upstream: &v1::Upstream) -> Level {
    let of_routes = upstream.routes.iter().flat_map(|route| {
        route.rate_limits.iter().chain(route.scopes.iter().flat_map(|scope| &scope.rate_limits))
    });
    let of_scopes = upstream.scopes.iter().flat_map(|scope| &scope.rate_limits);
    let mut limits = upstream.rate_limits.iter().chain(of_routes).chain(of_scopes);
    if limits.any(|it| parse_limit(it).is_ok_and(|limit| !limit.is_known_to_former_releases())) {
        return Level::of_limit_kinds();
    }
    let has_scopes =
        !upstream.scopes.is_empty() || upstream.routes.iter().any(|it| !it.scopes.is_empty());
    if has_scopes || !upstream.fairness_by.is_empty() {
        return Level::of_scopes();
    }
    let has_wildcard = upstream.model_groups.iter().any(|group| group.ends_with('*'));
    if has_wildcard || !upstream.routes.is_empty() { Level::of_routes() } else { Level::FIRST }
}
