//! Looks registered upstreams up by name, on every node.
//!
//! Promises: a lookup sees every change that this node knows, and costs the same for any number of
//! upstreams. A definition is decoded once, when it is first used.

use std::collections::HashMap;
use std::sync::Arc;

use foldhash::fast::RandomState;
use parking_lot::RwLock;
use tokio::sync::watch;

use super::definition::decode_upstream;
use super::keys::restore_keys;
use super::routes::notation::doubts;
use crate::admin::Admin;
use crate::engine::accounting::ledger::{
    MAX_UPSTREAMS, RegisteredUpstream, RegisteredUpstreams, UpstreamDefinition, UpstreamName,
};
use crate::engine::model::rate::Limits;
use crate::engine::model::scope::Scoping;
use crate::engine::scheduling::acquire_request::AcquireRequest;
use crate::events;
use crate::gateway::Upstream;
use crate::wire::v1;

/// The upstreams that are registered in the cluster. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Upstreams {
    registered: watch::Receiver<Arc<RegisteredUpstreams>>,
    decoded: Arc<RwLock<HashMap<UpstreamName, Decoded, RandomState>>>,
}

/// A definition and its meaning.
#[derive(Debug)]
struct Decoded {
    definition: UpstreamDefinition,
    /// `None` if this release cannot decode the definition.
    upstream: Option<Arc<Upstream>>,
}

impl Upstreams {
    pub(crate) fn new(admin: &Admin) -> Self {
        Self { registered: admin.upstreams(), decoded: Arc::default() }
    }

    /// The upstream with this name.
    pub fn get(&self, name: &str) -> Option<Arc<Upstream>> {
        let registered = self.registered.borrow().get(name)?.clone();
        if let Some(Decoded { definition, upstream }) = self.decoded.read().get(name)
            && definition.is_same(&registered.definition)
        {
            return upstream.clone();
        }
        self.decode(name, registered)
    }

    /// Completes a definition that was read without its keys, from the upstream that it replaces.
    pub fn restore_keys(&self, upstream: &mut v1::Upstream) {
        if let Some(registered) = self.get(&upstream.name) {
            restore_keys(upstream, registered.message.clone());
        }
    }

    /// All upstreams, in the order of their names.
    pub fn list(&self) -> Vec<(UpstreamName, Arc<Upstream>)> {
        let registered = Arc::clone(&self.registered.borrow());
        let upstream = |name: &UpstreamName| Some((name.clone(), self.get(name.as_str())?));
        registered.iter().filter_map(|(name, _)| upstream(name)).collect()
    }

    /// Waits until the upstream with this name is deleted. Returns at once if there is none.
    pub(crate) async fn deleted(&self, name: &str) {
        let mut registered = self.registered.clone();
        let key = |all: &RegisteredUpstreams| all.get(name).map(|one| one.credential_key);
        let known = key(&registered.borrow());
        // One that is registered again has another key.
        let deleted = registered.wait_for(|all| known.is_none() || key(all) != known);
        let has_stopped = deleted.await.is_err();
        if has_stopped {
            // The node has stopped. Its requests end by themselves.
            std::future::pending::<()>().await;
        }
    }

    /// Waits until the upstream with this name has other limits than a request, for its queue or
    /// for one of its scopes, and returns all that the request has then. A queue whose route is
    /// removed keeps its limits until it is empty.
    pub(in crate::gateway) async fn other_limits(
        &self,
        name: &str,
        queue: Option<&str>,
        request: &AcquireRequest,
    ) -> (Limits, Option<Scoping>) {
        let mut registered = self.registered.clone();
        loop {
            registered.mark_unchanged();
            if let Some(upstream) = self.get(name) {
                let limits = Some(upstream.limits_of(queue)).filter(|limits| {
                    !limits.is_same(&request.terms.limits)
                        && queue.is_none_or(|queue| upstream.routes.has_queue(queue))
                });
                let scoping = request
                    .terms
                    .scoping
                    .as_ref()
                    .and_then(|scoping| upstream.scopes.renewed(scoping));
                if limits.is_some() || scoping.is_some() {
                    let limits = limits.unwrap_or(&request.terms.limits).clone();
                    return (limits, scoping.or_else(|| request.terms.scoping.clone()));
                }
            }
            if registered.changed().await.is_err() {
                // The node has stopped. Its requests end by themselves.
                std::future::pending::<()>().await;
            }
        }
    }

    fn decode(&self, name: &str, registered: RegisteredUpstream) -> Option<Arc<Upstream>> {
        let upstream = decode_upstream(&registered).map(Arc::new);
        if let Err(error) = &upstream {
            events::warn!(
                upstream = name, %error,
                "this release cannot read the upstream: start a newer release, or register it again"
            );
        }
        let upstream = upstream.ok();
        let batching = upstream.as_ref().and_then(|upstream| upstream.batching.as_ref());
        if let Some(warning) = batching.and_then(|batching| batching.format.warning()) {
            events::warn!(upstream = name, "{warning}");
        }
        for doubt in upstream.iter().flat_map(|upstream| doubts(&upstream.without_keys())) {
            events::warn!(upstream = name, "{doubt}");
        }
        let mut decoded = self.decoded.write();
        // It also has upstreams that were deleted since.
        if decoded.len() > 2 * MAX_UPSTREAMS {
            decoded.clear();
        }
        if let Ok(name) = UpstreamName::new(name) {
            let definition = registered.definition;
            decoded.insert(name, Decoded { definition, upstream: upstream.clone() });
        }
        upstream
    }
}
