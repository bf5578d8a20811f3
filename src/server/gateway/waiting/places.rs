//! Places of requests that have left the queue and may come back.
//!
//! A client that gives up usually sends the same request again. So a request that leaves trades its
//! position for a ticket, with which an equal request has the same place.
//!
//! Promises: a place is kept for [`KEPT_FOR`], and taken by one request. It is no waiter, so it
//! delays no other request and counts in no estimate.

use std::collections::HashMap;
use std::future::Future;
use std::hash::BuildHasher as _;
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{HeaderMap, Method, Uri};
use foldhash::fast::FixedState;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use super::Wanted;
use super::cap::Cap;
use crate::clock;
use crate::engine::base::time::Timestamp;
use crate::engine::model::cost::TokenEstimate;
use crate::engine::model::grant::{Attempt, RequestId};
use crate::engine::model::ticket::Ticket;
use crate::gateway::request::connection::credential;

/// How long a place is kept.
const KEPT_FOR: Duration = Duration::from_secs(10);

/// A position in the queue of a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::gateway) struct Place {
    pub id: RequestId,
    pub attempt: Option<Attempt>,
    /// When the request was first queued. `None` if it was not queued yet.
    pub began_at: Option<Timestamp>,
    /// The estimate that `id` was queued with, if the request's estimate can change.
    pub tokens: Option<TokenEstimate>,
    pub cap: Cap,
    /// `None` for a place at the end of the queue.
    pub ticket: Option<Box<Ticket>>,
}

impl Place {
    /// The end of the queue.
    pub(super) fn new(id: RequestId) -> Self {
        let attempt = Attempt::new(rand::random());
        Self { id, attempt, began_at: None, tokens: None, cap: Cap::default(), ticket: None }
    }

    /// Takes the place of a ticket, as a new call. An owner would take a request with an age for
    /// one that returns from a failover, and order its other requests anew, behind all tickets.
    pub(super) fn redeem(&mut self, ticket: Option<Box<Ticket>>) {
        if ticket.is_some() {
            self.ticket = ticket;
            self.began_at = None;
            self.attempt = Attempt::new(rand::random());
        }
    }
}

/// The ticket of a request that has left, once its owner has issued it. It ends without one if the
/// request's turn had just come, or the owner did not answer.
pub(in crate::gateway) type IssuedTicket = oneshot::Receiver<Box<Ticket>>;

/// What makes two requests equal: everything but the headers that differ between retries.
#[derive(Debug, Clone)]
pub(in crate::gateway) struct Identity {
    head: u64,
    body: Bytes,
}

/// The places of all requests that have left the queues of this node.
#[derive(Debug)]
pub(in crate::gateway) struct Places {
    hasher: FixedState,
    max: usize,
    kept: Mutex<Kept>,
    runtime: Handle,
}

#[derive(Debug, Default)]
struct Kept {
    by_identity: HashMap<u64, Vec<KeptPlace>>,
    count: usize,
    /// The number of the place that was kept last.
    last: u64,
    tasks: JoinSet<()>,
}

#[derive(Debug)]
struct KeptPlace {
    number: u64,
    place: Place,
    issued: IssuedTicket,
}

impl Places {
    /// Keeps at most `max` places.
    pub(in crate::gateway) fn new(max: usize) -> Arc<Self> {
        let hasher = FixedState::with_seed(rand::random());
        Arc::new(Self { hasher, max, kept: Mutex::default(), runtime: Handle::current() })
    }

    /// Returns the identity of a request.
    pub(in crate::gateway) fn identify(
        &self,
        wanted: &Wanted,
        method: &Method,
        uri: &Uri,
        headers: &HeaderMap,
        body: Bytes,
    ) -> Identity {
        // Requests with another priority, tenant or limit cannot have the same place.
        let Wanted { connection, scoping, .. } = wanted;
        let wanted = (connection.key(), connection.limits(), connection.niceness(), scoping);
        let path = uri.path_and_query().map(|path| path.as_str());
        Identity { head: self.hasher.hash_one((wanted, method, path, credential(headers))), body }
    }

    /// Takes the oldest place of an equal request.
    pub(in crate::gateway) fn take(&self, identity: &Identity) -> Option<(Place, IssuedTicket)> {
        if self.kept.lock().count == 0 {
            return None;
        }
        // A large body is hashed without the lock.
        let identity = self.hash(identity);
        let mut kept = self.kept.lock();
        let number = kept.by_identity.get(&identity)?.first()?.number;
        kept.remove(identity, number)
    }

    /// Keeps a place. `leaving` takes its request out of the queue, and returns the ticket.
    pub(in crate::gateway) fn keep(
        self: &Arc<Self>,
        identity: &Identity,
        place: Place,
        leaving: impl Future<Output = Option<Box<Ticket>>> + Send + 'static,
    ) {
        let identity = self.hash(identity);
        let mut kept = self.kept.lock();
        while kept.tasks.try_join_next().is_some() {}
        if kept.count >= self.max {
            return;
        }
        kept.last += 1;
        kept.count += 1;
        let number = kept.last;
        let (issue, issued) = oneshot::channel();
        kept.by_identity.entry(identity).or_default().push(KeptPlace { number, place, issued });
        let places = Arc::downgrade(self);
        let keeping = async move {
            // The block drops the sender if there is no ticket.
            let issuing = async move { issue.send(Box::pin(leaving).await?).ok() };
            tokio::join!(issuing, clock::sleep(KEPT_FOR));
            if let Some(places) = Weak::upgrade(&places) {
                places.kept.lock().remove(identity, number);
            }
        };
        kept.tasks.spawn_on(keeping, &self.runtime);
    }

    fn hash(&self, identity: &Identity) -> u64 {
        self.hasher.hash_one((identity.head, &identity.body))
    }
}

impl Kept {
    /// Removes a place, unless it was taken.
    fn remove(&mut self, identity: u64, number: u64) -> Option<(Place, IssuedTicket)> {
        let places = self.by_identity.get_mut(&identity)?;
        let index = places.iter().position(|kept| kept.number == number)?;
        let KeptPlace { place, issued, .. } = places.remove(index);
        self.count -= 1;
        if places.is_empty() {
            self.by_identity.remove(&identity);
        }
        Some((place, issued))
    }
}
