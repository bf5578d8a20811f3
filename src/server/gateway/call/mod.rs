//! One request on its way: received, sent in its turn, and answered.

mod exchange;
mod merged;
mod naming;
mod refused;
mod response;
mod send;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::Request;
use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::http::uri::{Parts, PathAndQuery};
use axum::http::{Method, Uri};

use self::naming::Naming;
use self::response::CalledAs;
pub(super) use self::send::{Sent, Slot, reserve};
use super::batch::relay::Relayed;
use super::client::Origin;
use super::record::Record;
use super::request::body::{Reach, RequestBody};
use super::request::field::Fields;
use super::request::headers::{
    HOP, accept_plain_answer, clean_request, detach, prevent_resuming, wants_upgrade,
};
use super::request::options::Options;
use super::request::route::Route;
use super::response::cookies;
use super::response::early::ErrorFormat;
use super::tokens::{Addressed, Content, Operation};
use super::upstream::keys::without_keys;
use super::upstream::routes::overriding;
use super::waiting::Wanted;
use super::waiting::queue::Turns;
use super::{Gateway, GatewayConfig, GatewayError, Upstream};
use crate::engine::model::rate::Niceness;
use crate::listener::Arrival;
use crate::spelling::without_mark;
use crate::wire::fields::BadField;
use crate::wire::throttle::ClientRequestId;

/// A request that was received.
pub(super) struct Call {
    pub gateway: Arc<Gateway>,
    pub upstream: Arc<Upstream>,
    pub origin: Origin,
    pub method: Method,
    /// The URL on the upstream.
    pub uri: Uri,
    pub headers: HeaderMap,
    pub body: RequestBody,
    pub wanted: Wanted,
    pub turns: Turns,
    /// How long the caller waits for its answer, if that is known.
    pub answer_within: Option<Duration>,
    pub request_id: ClientRequestId,
    called_as: CalledAs,
    /// Whether the route overrides that the call uses tokens.
    counts_tokens: Option<bool>,
    /// Whether the client may get an early response, which is a stream of events.
    wants_events: bool,
    /// Whether it can be merged with others.
    pub is_mergeable: bool,
    /// Whether another node has received it.
    pub is_relayed: bool,
}

impl fmt::Debug for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { method, request_id, .. } = self;
        let mut call = f.debug_struct("Call");
        // The path and the query may have a key.
        call.field("method", method).field("request_id", request_id);
        call.finish_non_exhaustive()
    }
}

impl Call {
    /// Checks a request and reads its body, unless that is large.
    ///
    /// # Errors
    /// When the request is invalid, or its body is too large or too slow.
    pub(super) async fn receive(
        gateway: Arc<Gateway>,
        request: Request,
        record: &mut Record,
    ) -> Result<Self, GatewayError> {
        let (parts, body) = request.into_parts();
        let method = parts.method;
        let uri = parts.uri;
        let mut headers = parts.headers;
        let is_tls = parts.extensions.get::<Arrival>().is_some_and(|arrival| arrival.is_tls);
        let route = Route::parse(&uri)?;
        record.upstream.clone_from(&route.upstream);
        record.path.clone_from(&route.rest);
        record.is_relayed = parts.extensions.get::<Relayed>().is_some();
        #[cfg(feature = "opentelemetry")]
        if gateway.config.has_spans && !record.is_relayed {
            record.trace = super::trace::start(&headers);
        }
        check_forwardable(&headers)?;
        let Some(upstream) = gateway.upstreams.get(&route.upstream) else {
            let name = route.upstream.chars().take(64).collect();
            return Err(GatewayError::UnknownUpstream { name });
        };
        let options = Options::read(&headers, route.niceness, &upstream)?;
        let query = uri.query().unwrap_or_default();
        let meant = overriding(&method, &headers, query);
        let matched = meant
            .as_ref()
            .and_then(|meant| upstream.routes.find_overridden(meant, &route.rest, query))
            .or_else(|| upstream.routes.find(&method, &route.rest, query));
        let counts = matched.and_then(|matched| matched.route.counts_tokens);
        let operation = || Operation::of(&method, &upstream.url, &route.rest, counts);
        let content = Content::new(&upstream, operation);
        let max_bytes = upstream.max_body_bytes;
        // The node that relays a request has named its scopes.
        let field_names = if record.is_relayed {
            Vec::new()
        } else {
            upstream.field_names(matched.map(|matched| matched.index))
        };
        let reach = if field_names.is_empty() { content.reach() } else { Reach::Far };
        let body = RequestBody::read(body, max_bytes, reach, &gateway.buffers).await?;
        record.request_bytes = u64::try_from(body.received().len()).unwrap_or(u64::MAX);
        let reader = content.read(&headers, body.received(), body.unread()).await;
        let is_whole = body.whole().is_some();
        let fields =
            Fields::read(field_names, query, &headers, body.received(), is_whole, &gateway.buffers)
                .await?;
        let naming = Naming {
            route: &route,
            matched,
            method: meant.as_ref().unwrap_or(&method),
            headers: &headers,
            query,
            fields: &fields,
            reader: &reader,
        };
        let mut wanted = wanted(&gateway, &upstream, &naming, content, options.niceness, record)?;
        wanted.label = options.label;
        #[cfg(feature = "opentelemetry")]
        wanted.trace.clone_from(&record.trace);
        let batching = upstream.batching.as_ref();
        let is_mergeable = batching.is_some_and(|batching| batching.merges(&route.rest))
            && method == Method::POST
            && body.is_plain();
        let identity = body.whole().filter(|_| !is_mergeable).map(|body| {
            gateway.queue.places.identify(&wanted, &method, &uri, &headers, body.clone())
        });
        let chosen_id = options.request_id.as_ref().map(|id| id.id);
        let turns = gateway.queue.turns(chosen_id, identity, options.max_wait);
        let called_as = CalledAs::new(route.segment, &uri, &headers, is_tls);
        let origin = server(&upstream, &gateway.config)?;
        readdress(&mut headers, &origin);
        if is_mergeable {
            headers.remove(header::CONTENT_LENGTH);
        }
        let wants_events = upstream.early_events && reader.is_streamed();
        if record.settlement.is_some() || is_mergeable || wants_events || upstream.rewrite_urls {
            accept_plain_answer(&mut headers);
        }
        if upstream.rewrite_urls {
            prevent_resuming(&mut headers);
        }
        Ok(Self {
            uri: target(&upstream.uri, &route.rest, uri.query())?,
            request_id: options.request_id.unwrap_or_else(|| turns.id().into()),
            answer_within: options.answer_within,
            called_as,
            counts_tokens: counts,
            wants_events,
            is_mergeable,
            is_relayed: record.is_relayed,
            wanted,
            gateway,
            upstream,
            origin,
            method,
            headers,
            body,
            turns,
        })
    }

    /// The body, without the byte order mark that some programs write before JSON.
    pub(super) fn json(&self) -> Bytes {
        let body = self.body.received();
        body.slice_ref(without_mark(&body))
    }

    /// Returns how errors are sent if the request may get an early response.
    pub(super) fn early_events(&self) -> Option<ErrorFormat> {
        self.wants_events.then(|| ErrorFormat::of(self.uri.path()))
    }
}

fn check_forwardable(headers: &HeaderMap) -> Result<(), GatewayError> {
    if headers.contains_key(&HOP) {
        return Err(GatewayError::Loop);
    }
    if wants_upgrade(headers) { Err(GatewayError::Upgrade) } else { Ok(()) }
}

/// Replaces the headers of the way to the gateway by those of the way to `origin`.
fn readdress(headers: &mut HeaderMap, origin: &Origin) {
    clean_request(headers);
    cookies::restore_names(headers);
    detach(headers);
    if origin.is_allowed {
        headers.insert(HOP, HeaderValue::from_static("1"));
    }
}

/// Returns what a request waits for: its connection, its scopes, and what it is charged there.
fn wanted(
    gateway: &Arc<Gateway>,
    upstream: &Upstream,
    naming: &Naming<'_>,
    content: Content<'_>,
    niceness: Niceness,
    record: &mut Record,
) -> Result<Wanted, GatewayError> {
    let Naming { route, matched, headers, reader, .. } = *naming;
    let (key, queue) = naming.connection(gateway, upstream, record)?;
    record.connection = Some(key.clone());
    record.route = matched.map(|matched| matched.index);
    let scoping = naming.scoping(upstream, record.is_relayed)?;
    record.scoping.clone_from(&scoping);
    let addressed = Addressed { key: &key, path: &route.rest, headers };
    let charge = content.charge(gateway, reader, addressed);
    record.settlement = charge.settlement;
    let units = matched.map_or(1, |matched| matched.route.charged_units());
    let tokens =
        matched.map_or(charge.tokens, |matched| matched.route.charged_tokens(charge.tokens));
    let mut wanted =
        Wanted::new(key, &route.upstream, upstream, queue.as_deref(), niceness, units, tokens);
    wanted.is_estimated = record.settlement.is_some();
    wanted.prompt = charge.prompt;
    wanted.open = charge.open;
    wanted.scoping = scoping;
    wanted.route = matched.map(|matched| matched.index);
    wanted.body_bytes = usize::try_from(record.request_bytes).unwrap_or_default();
    Ok(wanted)
}

fn server(upstream: &Upstream, config: &GatewayConfig) -> Result<Origin, BadField> {
    let invalid = || {
        BadField::new("url", format!("is {:?}: must be an http URL", without_keys(&upstream.url)))
    };
    Origin::of(&upstream.uri, config).ok_or_else(invalid)
}

/// Returns the URL on the upstream for the rest of a path.
fn target(url: &Uri, rest: &str, query: Option<&str>) -> Result<Uri, BadField> {
    let prefix = url.path().trim_end_matches('/');
    let slash = if prefix.is_empty() && rest.is_empty() { "/" } else { "" };
    let (mark, query) = query.map_or(("", ""), |query| ("?", query));
    let path = PathAndQuery::try_from([prefix, rest, slash, mark, query].concat());
    let mut parts = Parts::default();
    parts.scheme = url.scheme().cloned();
    parts.authority = url.authority().cloned();
    parts.path_and_query = Some(path.map_err(|error| BadField::new("path", error))?);
    Uri::from_parts(parts).map_err(|error| BadField::new("path", error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rest_of_a_path_is_appended_unchanged() {
        for (url, rest, query, expected) in [
            ("https://a.example", "", None, "https://a.example/"),
            ("https://a.example", "/", None, "https://a.example/"),
            ("https://a.example", "", Some("b"), "https://a.example/?b"),
            ("https://a.example/v1", "", None, "https://a.example/v1"),
            ("https://a.example/v1", "//b%2Fc/", Some(""), "https://a.example/v1//b%2Fc/?"),
            ("http://a.example:81", "/b", Some("c=d?e"), "http://a.example:81/b?c=d?e"),
        ] {
            let target = target(&url.parse().unwrap(), rest, query).unwrap();
            assert_eq!(target.to_string(), expected);
        }
    }
}
