//! Former names of gRPC methods. They are served, but are in no definition and not in reflection.

use axum::Router;
use axum::extract::Request;
use axum::http::Uri;
use axum::routing::any;
use tonic::codegen::Service as _;

/// Each former path, and the method that has the same messages under other names.
const RENAMED: [(&str, &str); 1] =
    [("/turnstile.v1.AdminService/RefusePeers", "/turnstile.v1.AdminService/InjectPartition")];

/// Adds the former paths to the routes of today's methods.
pub(super) fn with_former_names(routes: Router) -> Router {
    RENAMED.into_iter().fold(routes.clone(), |all, (former, current)| {
        let mut routes = routes.clone();
        let forward = move |mut request: Request| {
            *request.uri_mut() = Uri::from_static(current);
            routes.call(request)
        };
        all.route(former, any(forward))
    })
}
