//! The routes of an upstream: which queue a request waits in, and what it costs there.
//!
//! Promises: the first route that matches applies. The limits of a queue follow from its name
//! alone, so that requests which reach it by different routes never replace each other's limits.
//! Must not: allocate to find a route.

pub(super) mod definition;
mod method;
pub(super) mod notation;
mod pattern;
mod shadowing;
#[cfg(test)]
mod tests;

use axum::http::Method;

pub(in crate::gateway) use self::method::overriding;
pub use self::notation::clarify_routes;
#[cfg(any(test, fuzzing))]
pub use self::pattern::fuzz::check_route_pattern;
use self::pattern::{Parameter, Pattern, Reading, Template};
use crate::engine::model::cost::TokenEstimate;
use crate::engine::model::rate::Limits;

/// The routes of an upstream, in their order.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Routes {
    routes: Vec<UpstreamRoute>,
    /// The queues of all routes, in the order in which they claim a name.
    queues: Vec<Queues>,
}

/// How the requests with some methods and paths are limited.
#[derive(Debug, Clone, PartialEq)]
pub(in crate::gateway) struct UpstreamRoute {
    /// The path without its first slash, and the query, as the definition has them.
    pub label: String,
    /// Empty for all methods.
    methods: Vec<Method>,
    path: Pattern,
    query: Option<Parameter>,
    queue: Option<Template>,
    /// The units that a call is charged.
    cost: u32,
    /// Whether the tokens of a call are counted. `None` if its operation decides.
    pub counts_tokens: Option<bool>,
    /// What a call is charged by the limits on tokens, in place of an estimate.
    fixed_tokens: Option<TokenEstimate>,
    /// How many queues one caller may use. `None` if the route lists their names.
    pub max_queues: Option<usize>,
}

/// The queues that one route can name.
#[derive(Debug, Clone, PartialEq)]
struct Queues {
    names: Template,
    /// `None` for the limits of the upstream.
    limits: Option<Limits>,
}

/// The route of a request.
#[derive(Debug, Clone, Copy)]
pub(in crate::gateway) struct Matched<'a> {
    pub route: &'a UpstreamRoute,
    /// The position of the route among those of its upstream.
    pub index: usize,
    path: Reading<'a>,
}

impl Routes {
    /// The first route that a request matches. `path` follows the URL of the upstream.
    pub(in crate::gateway) fn find<'a>(
        &'a self,
        method: &Method,
        path: &'a str,
        query: &str,
    ) -> Option<Matched<'a>> {
        if self.routes.is_empty() {
            return None;
        }
        let readings = Reading::all(path);
        let mut routes = self.routes.iter().enumerate().filter(|(_, route)| route.takes(method));
        routes.find_map(|(index, route)| {
            let path = readings.clone().find(|path| route.path.matches(*path))?;
            let has_query = route.query.as_ref().is_none_or(|wanted| wanted.is_in(query));
            has_query.then_some(Matched { route, index, path })
        })
    }

    /// The route of a request that overrides its method. The platform may not obey that, so the
    /// override leads only to a route that lists its method.
    pub(in crate::gateway) fn find_overridden<'a>(
        &'a self,
        method: &Method,
        path: &'a str,
        query: &str,
    ) -> Option<Matched<'a>> {
        self.find(method, path, query).filter(|matched| !matched.route.methods.is_empty())
    }

    /// The names of the queues that take no part of their name from a path. They may repeat.
    pub(in crate::gateway) fn fixed_queues(&self) -> impl Iterator<Item = String> {
        self.queues.iter().filter_map(|queues| queues.names.fixed_name())
    }

    /// The tokens of a call that is neither counted nor given any by its route. If other routes
    /// have fixed tokens, these are points, of which a call costs 1 by default as it does of units.
    pub(in crate::gateway) fn usual_tokens(&self) -> TokenEstimate {
        let points = self.routes.iter().any(|route| route.fixed_tokens.is_some()).then_some(1);
        TokenEstimate { tokens: points, input: points, output: points }
    }

    /// Whether a route can name this queue.
    pub(super) fn has_queue(&self, queue: &str) -> bool {
        self.queues.iter().any(|queues| queues.names.has(queue))
    }

    /// Rewrites the name of a queue: `shown` gets each segment from the path, after its name. The
    /// result is the same for all routes that lead to the queue.
    pub(in crate::gateway) fn map_values(
        &self,
        queue: &str,
        shown: impl Fn(&str, &str) -> String,
    ) -> String {
        let claimed = self.queues.iter().find(|queues| queues.names.has(queue));
        claimed.map_or_else(|| queue.to_owned(), |queues| queues.names.map_values(queue, shown))
    }

    /// The limits of a queue. `None` if it has those of the upstream.
    pub(super) fn limits_of(&self, queue: &str) -> Option<&Limits> {
        self.queues.iter().find(|queues| queues.names.has(queue))?.limits.as_ref()
    }
}

impl UpstreamRoute {
    /// The units that a call is charged.
    pub(in crate::gateway) const fn charged_units(&self) -> u32 {
        self.cost
    }

    /// The tokens that a call with this estimate is charged.
    pub(in crate::gateway) fn charged_tokens(&self, estimate: TokenEstimate) -> TokenEstimate {
        self.fixed_tokens.unwrap_or(estimate)
    }

    fn takes(&self, method: &Method) -> bool {
        // Platforms answer HEAD as they answer GET, and count it alike.
        let is_like =
            |own: &Method| own == method || (own, method) == (&Method::GET, &Method::HEAD);
        self.methods.is_empty() || self.methods.iter().any(is_like)
    }
}

impl Matched<'_> {
    /// The name of the request's queue. `None` if it waits with the requests without a route.
    pub(in crate::gateway) fn queue(&self) -> Option<String> {
        Some(self.route.queue.as_ref()?.name(&self.route.path, self.path))
    }

    /// The segment of the request's path that has this name in the route, spelled as in a queue.
    pub(in crate::gateway) fn segment(&self, name: &str) -> Option<String> {
        self.route.path.value(name, self.path)
    }
}
