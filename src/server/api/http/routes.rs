//! The declaration of HTTP routes. Each file of handlers lists its routes with [`route!`].
//!
//! Promises: the role is checked by a layer of the route itself, so a request needs the role of the
//! handler that it reaches, whatever other patterns its path fits.

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn;
use axum::routing::MethodRouter;

use super::HttpState;
use super::body::discard_body;
#[cfg(all(test, feature = "openapi"))]
use super::openapi::Operation;
use crate::api::access::{AccessControl, AccessRule};

/// One method of one path.
pub struct Route {
    pub rule: AccessRule,
    /// Whether the request goes on to a platform, to which its `Authorization` belongs.
    pub(super) is_forwarded: bool,
    pub(super) handler: fn() -> MethodRouter<HttpState>,
    /// The doc comment: a summary, and further paragraphs.
    #[cfg(all(test, feature = "openapi"))]
    pub(super) comment: &'static str,
    /// Fills in the route's entry in `openapi.json`, if it has one.
    #[cfg(all(test, feature = "openapi"))]
    pub(super) describe: fn(&mut Operation<'_>),
}

impl Route {
    /// The same route, for requests that go on to a platform.
    pub(super) const fn forwarded(self) -> Self {
        Self { is_forwarded: true, ..self }
    }
}

/// Declares a route by its doc comment, method, path, role and handler.
///
/// What follows the semicolon is for `openapi.json`. A route without it is not in that file.
/// - `id` and `tag` name the method and its class in generated clients.
/// - `parameters` are written like the fields of a struct. The first ones are the `*` of the path,
///   and the others are the query. `openapi/parameters.rs` has types for them.
/// - `success` describes the successful response.
/// - `errors` are variants of `Failure`. Those for invalid input need not be listed.
///
/// The bodies of the request and the response follow from the signature of the handler.
macro_rules! route {
    (
        $(#[doc = $comment:literal])+
        $method:ident $path:literal, $needs:ident, $handler:path
        $(;
            id: $id:literal, tag: $tag:literal,
            $(parameters: { $($parameters:tt)+ },)?
            success: $success:literal,
            errors: [$($error:ident),*],
        )?
    ) => {
        Route {
            rule: crate::api::AccessRule {
                method: route!($method),
                path: $path,
                needs: crate::api::Needed::$needs,
            },
            is_forwarded: false,
            // Unit tests only read the declarations, and would compile the whole server again.
            handler: || {
                if cfg!(test) { Default::default() } else { axum::routing::$method($handler) }
            },
            #[cfg(all(test, feature = "openapi"))]
            comment: concat!($($comment, "\n"),+),
            #[cfg(all(test, feature = "openapi"))]
            describe: |_operation| {$(
                _operation.begin($id, $tag, $success);
                _operation.add_handler($handler);
                $(_operation.add_failure(crate::api::http::openapi::Failure::$error);)*
                $({
                    #[allow(unused_imports, reason = "some routes need only the types of Rust")]
                    use crate::api::http::openapi::parameters::*;
                    #[derive(schemars::JsonSchema)]
                    #[schemars(rename_all = "camelCase")]
                    #[allow(dead_code, reason = "only the schema is used")]
                    struct Parameters { $($parameters)+ }
                    _operation.add_parameters::<Parameters>();
                })?
            )?},
        }
    };
    (get) => { "GET" };
    (put) => { "PUT" };
    (post) => { "POST" };
    (delete) => { "DELETE" };
    (any) => { "*" };
}
pub(super) use route;

/// Builds the routes that `is_served` selects by their rules.
pub(super) fn router(
    topics: &[&[Route]],
    access_control: &Arc<AccessControl>,
    is_served: fn(&AccessRule) -> bool,
) -> Router<HttpState> {
    let served = topics.iter().copied().flatten().filter(|route| is_served(&route.rule));
    served.fold(Router::new(), |router, route| {
        let mut handler = (route.handler)();
        if !route.is_forwarded && ["GET", "DELETE"].contains(&route.rule.method) {
            handler = handler.layer(from_fn(discard_body));
        }
        let guarded = access_control.guard(handler, route.rule.needs, route.is_forwarded);
        router.route(&pattern(route.rule.path), guarded)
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
