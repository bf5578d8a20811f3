//! The limits in the definition of an upstream.

use super::fields::parse_limit;
use super::v1;
use crate::engine::model::rate::RateLimit;

/// The valid limits of an upstream, of its routes and of all their scopes.
pub fn all_limits(upstream: &v1::Upstream) -> impl Iterator<Item = RateLimit> {
    let of_routes = upstream.routes.iter().flat_map(|route| {
        route.rate_limits.iter().chain(route.scopes.iter().flat_map(|scope| &scope.rate_limits))
    });
    let of_scopes = upstream.scopes.iter().flat_map(|scope| &scope.rate_limits);
    let all = upstream.rate_limits.iter().chain(of_routes).chain(of_scopes);
    all.filter_map(|limit| parse_limit(limit).ok())
}
