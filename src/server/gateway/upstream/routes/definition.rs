//! The rules of the routes in a definition.
//!
//! Promises: an invalid field is named as in the message, such as `routes[2].queue`.

use std::num::NonZeroU32;

use axum::http::Method;

use super::pattern::{Parameter, Pattern, Template};
use super::{Queues, Routes, UpstreamRoute, method};
use crate::engine::accounting::ledger::UpstreamName;
use crate::engine::model::cost::{Dimension, TokenEstimate};
use crate::engine::model::rate::{Limits, RateLimit};
use crate::gateway::upstream::definition::{declared_limits, parse_rate_limits};
use crate::gateway::upstream::field::complete;
use crate::gateway::upstream::fields::{MAX_PATTERN_BYTES, MAX_ROUTES, MAX_TEXT_BYTES};
use crate::gateway::upstream::keys::without_keys;
use crate::gateway::upstream::part::ScopePart;
use crate::gateway::upstream::scopes::ScopeRule;
use crate::spelling::Redacted;
use crate::wire::fields::{BadField, to_limits};
use crate::wire::v1;

impl Routes {
    /// Parses the routes of the upstream `name`, and brings their messages into one spelling.
    /// `usual` has the upstream's own limits.
    ///
    /// # Errors
    /// Names the first invalid field.
    pub(in crate::gateway::upstream) fn parse(
        name: &UpstreamName,
        upstream: &mut v1::Upstream,
        usual: &Limits,
    ) -> Result<Self, BadField> {
        if upstream.routes.len() > MAX_ROUTES {
            let rule = format!(
                "has {} routes: must have at most {MAX_ROUTES}; one path can list several words, \
                 as in /a|b",
                upstream.routes.len()
            );
            return Err(BadField::new("routes", rule));
        }
        let mut routes = Vec::new();
        let mut queues = Vec::<(usize, Queues)>::new();
        for (index, message) in upstream.routes.iter_mut().enumerate() {
            let within = |bad: BadField| bad.within_item("routes", index);
            let route = parse_route(message).map_err(within)?;
            if route.counts_tokens == Some(true) && upstream.tokens.is_none() {
                let rule = "is true: the upstream must state in tokens how they are counted";
                return Err(within(BadField::new("counts_tokens", rule)));
            }
            let own = parse_queues(name, message, &route).map_err(within)?;
            let contradicts = |(_, queues): &&(usize, Queues)| {
                own.as_ref().is_some_and(|own| own.contradicts(queues))
            };
            if let Some((other, _)) = queues.iter().find(contradicts) {
                let rule = format!(
                    "differ from those of routes[{other}], with the same queue: state them once"
                );
                return Err(within(BadField::new("rate_limits", rule)));
            }
            queues.extend(own.map(|own| (index, own)));
            routes.push(route);
        }
        // A name that a route spells out is not taken by the wildcard of another.
        queues.sort_by_key(|(_, queues)| (queues.names.is_open(), queues.limits.is_none()));
        let parsed =
            Self { routes, queues: queues.into_iter().map(|(_, queues)| queues).collect() };
        for (index, route) in parsed.routes.iter().enumerate() {
            let limits = route.queue.as_ref().and_then(|names| parsed.limits_like(names));
            check_cost(route.cost, route.fixed_tokens, limits.unwrap_or(usual))
                .map_err(|bad| bad.within_item("routes", index))?;
        }
        Ok(parsed)
    }

    /// Whether a limit, of the routes or of `others`, counts tokens that no route states.
    pub(in crate::gateway::upstream) fn need_counting<'a>(
        &'a self,
        others: impl Iterator<Item = &'a RateLimit>,
    ) -> bool {
        let own = self.queues.iter().filter_map(|queues| queues.limits.as_ref()).flatten();
        let is_stated = |dimension: Dimension| {
            let mut fixed = self.routes.iter().filter_map(|route| route.fixed_tokens);
            fixed.any(|tokens| tokens.cost(0).along(dimension) > 0)
        };
        own.chain(others)
            .any(|limit| limit.dimension().is_estimated() && !is_stated(limit.dimension()))
    }

    /// Checks that the segments which `parts` name are in the path of a route, or else of any.
    ///
    /// # Errors
    /// Names the part in the list `field`.
    pub(in crate::gateway::upstream) fn check_segments(
        &self,
        field: &str,
        parts: &[ScopePart],
        route: Option<usize>,
    ) -> Result<(), BadField> {
        let routes = route.and_then(|index| self.routes.get(index..=index)).unwrap_or(&self.routes);
        for (index, part) in parts.iter().enumerate() {
            if let ScopePart::Path(name) = part
                && !routes.iter().any(|route| route.path.has(name))
            {
                let whose = if route.is_some() { "the route" } else { "a route" };
                let rule =
                    format!("is {:?}: the path of {whose} must have {{{name}}}", part.to_string());
                return Err(BadField::new(format!("{field}[{index}]"), rule));
            }
        }
        Ok(())
    }

    /// Checks that a scope can ever hold a call of a route, or one without a route.
    ///
    /// # Errors
    /// Names the cost that is too high.
    pub(in crate::gateway::upstream) fn check_scope_cost(
        &self,
        route: Option<usize>,
        scope: &ScopeRule,
    ) -> Result<(), BadField> {
        let route = route.and_then(|index| self.routes.get(index));
        let units = scope.cost.map(NonZeroU32::get).or(route.map(|route| route.cost)).unwrap_or(1);
        check_cost(units, route.and_then(|route| route.fixed_tokens), &scope.limits).map_err(
            |bad| BadField::new(bad.field, format!("{} in the scope {:?}", bad.rule, scope.name)),
        )
    }

    /// The limits that a route states for these queues.
    fn limits_like(&self, names: &Template) -> Option<&Limits> {
        match names.fixed_name() {
            Some(name) => self.limits_of(&name),
            None => self.queues.iter().find(|queues| queues.names.is_like(names))?.limits.as_ref(),
        }
    }
}

impl Queues {
    fn contradicts(&self, other: &Self) -> bool {
        let limits = self.limits.as_ref().zip(other.limits.as_ref());
        limits.is_some_and(|(own, others)| own != others) && self.names.is_like(&other.names)
    }
}

pub(super) fn parse_route(message: &mut v1::UpstreamRoute) -> Result<UpstreamRoute, BadField> {
    complete(message)?;
    let methods = parse_methods(&message.methods)?;
    message.methods = methods.iter().map(ToString::to_string).collect();
    let path = parse_text("path", &message.path, MAX_PATTERN_BYTES, Pattern::parse)?;
    let query = message.query.as_deref();
    let query = query.map(|text| parse_text("query", text, MAX_TEXT_BYTES, Parameter::parse));
    let template = |text: &str| Template::parse(text, &path);
    let queue = message.queue.as_deref();
    let queue =
        queue.map(|text| parse_text("queue", text, MAX_TEXT_BYTES, template)).transpose()?;
    let fixed_tokens = fixed_tokens(message);
    if fixed_tokens.is_some() && message.counts_tokens == Some(true) {
        let rule = "is true: a route with fixed tokens counts none, so remove one of them";
        return Err(BadField::new("counts_tokens", rule));
    }
    let max_queues = usize::try_from(message.max_queues()).unwrap_or(usize::MAX);
    let parameter = message.query.as_ref().map(|query| format!("?{query}")).unwrap_or_default();
    Ok(UpstreamRoute {
        label: format!("{}{parameter}", message.path.trim_start_matches('/')),
        methods,
        query: query.transpose()?,
        cost: message.cost(),
        counts_tokens: if fixed_tokens.is_some() { Some(false) } else { message.counts_tokens },
        fixed_tokens,
        max_queues: queue.as_ref().is_some_and(Template::is_open).then_some(max_queues),
        queue,
        path,
    })
}

fn parse_methods(names: &[String]) -> Result<Vec<Method>, BadField> {
    let mut methods = Vec::new();
    for (index, name) in names.iter().enumerate() {
        let method = parse_text(&format!("methods[{index}]"), name, MAX_TEXT_BYTES, |name| {
            match method::named(name) {
                Some(method) if methods.contains(&method) => {
                    Err("list each method once".to_owned())
                }
                Some(method) => Ok(method),
                None => Err("must be GET, HEAD, POST, PUT, PATCH, DELETE or OPTIONS".to_owned()),
            }
        })?;
        methods.push(method);
    }
    Ok(methods)
}

/// Parses a text of at most `max_bytes`. An error shows its beginning.
pub(in crate::gateway::upstream) fn parse_text<T>(
    field: &str,
    text: &str,
    max_bytes: usize,
    parse: impl FnOnce(&str) -> Result<T, String>,
) -> Result<T, BadField> {
    if text.len() > max_bytes {
        let rule = format!("has {} bytes: must have at most {max_bytes}", text.len());
        return Err(BadField::new(field, rule));
    }
    parse(text).map_err(|rule| {
        let shown = Redacted::new(&without_keys(text));
        BadField::new(field, format!("is {shown:?}: {rule}"))
    })
}

/// The tokens that a route states. If it states one kind, the others are 0.
fn fixed_tokens(message: &v1::UpstreamRoute) -> Option<TokenEstimate> {
    let stated = [message.fixed_tokens, message.fixed_input_tokens, message.fixed_output_tokens];
    let [tokens, input, output] = stated.map(|amount| Some(amount.unwrap_or(0)));
    stated.iter().any(Option::is_some).then_some(TokenEstimate { tokens, input, output })
}

fn parse_queues(
    name: &UpstreamName,
    message: &mut v1::UpstreamRoute,
    route: &UpstreamRoute,
) -> Result<Option<Queues>, BadField> {
    let limits = parse_rate_limits(&message.rate_limits)?;
    message.rate_limits = to_limits(&limits);
    let limits = (!limits.is_empty()).then(|| declared_limits(name, &limits)).transpose()?;
    if route.queue.is_none() && limits.is_some() {
        let rule = "is not set: a route with limits needs a queue of its own, such as search";
        return Err(BadField::new("queue", rule));
    }
    Ok(route.queue.clone().map(|names| Queues { names, limits }))
}

/// Checks that a call can ever be granted.
fn check_cost(units: u32, tokens: Option<TokenEstimate>, limits: &Limits) -> Result<(), BadField> {
    let cost = tokens.unwrap_or_default().cost(units.into());
    let Some(limit) = limits.iter().find(|limit| limit.is_exceeded_by(cost)) else { return Ok(()) };
    let field = match limit.dimension() {
        Dimension::Units => "cost".to_owned(),
        tokens @ (Dimension::Tokens | Dimension::InputTokens | Dimension::OutputTokens) => {
            format!("fixed_{}", tokens.name())
        }
    };
    let amount = cost.along(limit.dimension());
    Err(BadField::new(field, format!("is {amount}: must fit into the limit of {limit}")))
}
