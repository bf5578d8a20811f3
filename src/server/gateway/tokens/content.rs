//! Reads a request as far as its upstream needs it, and decides what it is charged.

use std::sync::Arc;

use axum::body::Bytes;
use axum::http::HeaderMap;

use super::Operation;
use super::encoding::is_compressed;
use super::estimate::Estimate;
use super::prompt::Prompt;
use super::request::{Received, RequestReader};
use super::settlement::Settlement;
use super::unsettled::OpenCall;
use crate::engine::model::cost::TokenEstimate;
use crate::engine::model::key::ConnectionKey;
use crate::gateway::request::body::Reach;
use crate::gateway::request::connection::credential;
use crate::gateway::{Gateway, TokenAccounting, Upstream};

/// The longest body that is read on a thread that serves, in bytes. It takes about 0.1 ms.
const MAX_READ_AT_ONCE: usize = 128 * 1024;

/// What the gateway needs to know about the body of a request.
#[derive(Debug, Clone, Copy)]
pub(in crate::gateway) struct Content<'a> {
    upstream: &'a Upstream,
    /// `None` if tokens are not counted.
    accounting: Option<TokenAccounting>,
    /// `None` if it makes no difference to the upstream.
    operation: Option<Operation>,
}

/// The tokens of a request.
#[derive(Debug, Default)]
pub(in crate::gateway) struct Charge {
    /// The estimate without a cache.
    pub tokens: TokenEstimate,
    /// Replaces `tokens` if the request has cache markers.
    pub prompt: Option<Arc<Prompt>>,
    /// `None` if the usage cannot lower the estimate.
    pub open: Option<Arc<OpenCall>>,
    /// `None` if the call uses no tokens.
    pub settlement: Option<Box<Settlement>>,
}

/// A request whose connection is known.
#[derive(Debug, Clone, Copy)]
pub(in crate::gateway) struct Addressed<'a> {
    pub key: &'a ConnectionKey,
    pub path: &'a str,
    pub headers: &'a HeaderMap,
}

impl<'a> Content<'a> {
    /// `operation` is called only if the upstream needs it.
    pub(in crate::gateway) fn new(
        upstream: &'a Upstream,
        operation: impl FnOnce() -> Operation,
    ) -> Self {
        let is_needed = upstream.tokens.is_some() || upstream.is_model_a_part;
        Self { upstream, accounting: upstream.tokens, operation: is_needed.then(operation) }
    }

    /// Counts what a call uses, although its upstream states no way to count.
    pub(in crate::gateway) const fn by_usage(upstream: &'a Upstream, operation: Operation) -> Self {
        Self { upstream, accounting: Some(TokenAccounting::Usage), operation: Some(operation) }
    }

    /// How much of the body must arrive before the request waits.
    pub(in crate::gateway) fn reach(self) -> Reach {
        let by_model = self.upstream.is_model_a_part;
        let may_have_model =
            self.operation.is_some_and(|operation| operation != Operation::Uploads);
        if (by_model && may_have_model) || self.counted().is_some() {
            Reach::Far
        } else {
            Reach::Usual
        }
    }

    fn counted(self) -> Option<(TokenAccounting, Operation)> {
        self.accounting.zip(self.operation.filter(|operation| operation.uses_tokens()))
    }

    /// Reads the part of the body that has arrived.
    pub(in crate::gateway) async fn read(
        self,
        headers: &HeaderMap,
        start: Bytes,
        unread: u64,
    ) -> RequestReader {
        let is_needed =
            self.counted().is_some() || self.upstream.early_events || self.upstream.is_model_a_part;
        if !is_needed {
            return RequestReader::default();
        }
        let is_cache_free = matches!(self.counted(), Some((TokenAccounting::Usage, _)));
        let is_quick = start.len() <= MAX_READ_AT_ONCE && !is_compressed(headers);
        let read = move |headers: &HeaderMap| {
            RequestReader::read(Received { headers, start: &start, unread, is_cache_free })
        };
        if is_quick {
            return read(headers);
        }
        let headers = headers.clone();
        tokio::task::spawn_blocking(move || read(&headers)).await.unwrap_or_default()
    }

    /// Returns what the request is charged.
    pub(in crate::gateway) fn charge(
        self,
        gateway: &Arc<Gateway>,
        reader: &RequestReader,
        request: Addressed<'_>,
    ) -> Charge {
        let Some((accounting, operation)) = self.counted() else {
            let tokens = match self.accounting {
                Some(_) => TokenEstimate { tokens: Some(0), input: Some(0), output: Some(0) },
                None => self.upstream.routes.usual_tokens(),
            };
            return Charge { tokens, ..Charge::default() };
        };
        let usual_output = self.upstream.output_estimate;
        let estimate = Estimate::new(reader.demand(), operation, accounting, usual_output);
        let prefixes = reader.prefixes();
        let prompt = (!prefixes.is_empty()).then(|| {
            // Models and accounts have separate caches, even if they share a queue.
            let model = reader.model(request.path, &[]);
            let scope = (request.key, &self.upstream.url, model, credential(request.headers));
            Arc::new(gateway.prompts.open(scope, prefixes, estimate, gateway.clock))
        });
        let may_fall = accounting == TokenAccounting::Usage;
        let open = may_fall.then(|| Arc::new(gateway.unsettled.open(request.key)));
        let settlement =
            Some(Box::new(Settlement::new(gateway, estimate, prompt.clone(), open.clone())));
        Charge { tokens: estimate.charge(0), prompt, open, settlement }
    }
}
