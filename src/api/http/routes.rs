//! Every HTTP route, with the role that it needs.
//!
//! Promises: the role is checked by a layer of the route itself, so a request needs the role of the
//! handler that it reaches, whatever other patterns its path fits.

use std::sync::Arc;

use axum::Router;
use axum::http::header;
use axum::routing::{MethodRouter, any, delete, get, post, put};

use super::{
    HttpState, acquire, allocations, batching_proxy, cluster, connections, gateway, limits,
    operations, permit, upstreams,
};
use crate::api::access::Needed::{AnyRole, Client, Nothing, Operator, Reader};
use crate::api::access::{AccessRule, Gate};

const OPENAPI: &str = include_str!("openapi.json");

/// One method of one path.
pub(in crate::api) struct Route {
    pub rule: AccessRule,
    /// Whether the request goes on to a platform, to which its `Authorization` belongs.
    is_forwarded: bool,
    handler: fn() -> MethodRouter<HttpState>,
}

/// Declares a route. `$serve` is the function of axum for its method.
macro_rules! route {
    ($serve:ident $path:literal, $needs:expr, $handler:expr) => {
        Route {
            rule: AccessRule { method: route!($serve), path: $path, needs: $needs },
            is_forwarded: false,
            handler: || $serve($handler),
        }
    };
    (get) => {
        "GET"
    };
    (put) => {
        "PUT"
    };
    (post) => {
        "POST"
    };
    (delete) => {
        "DELETE"
    };
    (any) => {
        "*"
    };
}

const fn forwarded(route: Route) -> Route {
    Route { is_forwarded: true, ..route }
}

/// Of two routes that fit a path, the one that serves it comes first.
pub(in crate::api) const ROUTES: &[Route] = &[
    route!(get "/livez", Nothing, operations::ok),
    route!(get "/startz", Nothing, operations::ok),
    route!(get "/readyz", Nothing, operations::ready),
    route!(get "/metrics", Reader, operations::metrics),
    route!(get "/openapi.json", AnyRole, async || ([(header::CONTENT_TYPE, "application/json")], OPENAPI)),
    route!(post "/v1/acquire", Client, acquire::acquire),
    route!(post "/v1/try", Client, acquire::try_acquire),
    route!(post "/v1/give-back", Client, permit::give_back),
    // The deprecated name of `/v1/give-back`.
    route!(post "/v1/release", Client, permit::give_back),
    route!(post "/v1/reconcile", Client, permit::reconcile),
    route!(get "/v1/explain", Client, acquire::explain),
    route!(get "/v1/cluster", Reader, cluster::status),
    route!(get "/v1/limits", Reader, limits::list),
    route!(get "/v1/limits/*/*", Reader, limits::get),
    route!(put "/v1/limits/*/*", Operator, limits::set),
    route!(delete "/v1/limits/*/*", Operator, limits::delete),
    route!(get "/v1/upstreams", Reader, upstreams::list),
    route!(get "/v1/upstreams/*", Reader, upstreams::get),
    route!(put "/v1/upstreams/*", Operator, upstreams::set),
    route!(delete "/v1/upstreams/*", Operator, upstreams::delete),
    route!(get "/v1/connections", Reader, connections::busiest),
    route!(get "/v1/connections/*/*", Reader, connections::one),
    route!(post "/v1/connections/*/*/pause", Operator, connections::pause),
    route!(post "/v1/connections/*/*/resume", Operator, connections::resume),
    route!(post "/v1/connections/*/*/reset", Operator, connections::reset),
    // Clients hear first that a platform refuses requests.
    route!(post "/v1/connections/*/*/penalize", Client, connections::penalize),
    route!(get "/v1/resources", Reader, allocations::list),
    route!(get "/v1/resources/*/*", Reader, allocations::get),
    route!(put "/v1/resources/*/*", Operator, allocations::set),
    route!(delete "/v1/resources/*/*", Operator, allocations::delete),
    route!(put "/v1/clients/*", Client, allocations::register),
    route!(delete "/v1/clients/*", Client, allocations::unregister),
    route!(post "/v1/clients/*/heartbeat", Client, allocations::heartbeat),
    route!(get "/v1/allocations/*/*", Client, allocations::allocation),
    forwarded(route!(any "/proxy/**", Client, gateway::forward)),
    route!(post "/register/*", Operator, batching_proxy::register),
    route!(get "/unregister/*", Operator, batching_proxy::unregister),
    route!(delete "/unregister/*", Operator, batching_proxy::unregister),
    forwarded(route!(post "/*/query", Client, batching_proxy::query)),
    forwarded(route!(get "/*/meta_knowledge_graph", Client, batching_proxy::meta_knowledge_graph)),
];

/// Builds the routes that `is_served` selects by their rules.
pub(super) fn router(gate: &Arc<Gate>, is_served: fn(&AccessRule) -> bool) -> Router<HttpState> {
    let served = ROUTES.iter().filter(|route| is_served(&route.rule));
    served.fold(Router::new(), |router, Route { rule, is_forwarded, handler }| {
        router.route(&pattern(rule.path), gate.guard(handler(), rule.needs, *is_forwarded))
    })
}

/// The path as axum writes it.
fn pattern(path: &str) -> String {
    let segment = |(index, segment): (usize, &str)| match segment {
        "*" => format!("{{segment{index}}}"),
        "**" => "{*rest}".to_owned(),
        literal => literal.to_owned(),
    };
    path.split('/').enumerate().map(segment).collect::<Vec<_>>().join("/")
}
