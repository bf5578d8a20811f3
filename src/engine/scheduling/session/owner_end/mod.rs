//! The owner's end of a session: the router's open requests, and the task that each message causes.
//!
//! ```text
//! Acquire ──► parked ──► waiting ──► granted ──► Done, GiveBack
//!             until its     ▲           │
//!             ring is known └─ TooLate ─┘
//! ```
//!
//! Promises: a duplicate or unexpected message changes nothing. A parked acquire delays no other
//! request.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use foldhash::fast::FixedState;

use super::message::{RoutedAcquire, ToOwner};
use super::presence::Presence;
use crate::base::fault::Fault;
use crate::base::remote_clock::RemoteClock;
use crate::base::time::Timestamp;
use crate::model::grant::{CallReport, Epoch};
use crate::scheduling::attempts::resent_rank;
use crate::scheduling::queue::Patience;
use crate::scheduling::throttle::Acquire;

/// How long an acquire waits for a ring that its router already knows.
const RING_TIMEOUT: Duration = Duration::from_secs(1);

/// An acquire that counts as in flight on this node.
#[derive(Debug)]
pub struct OpenAcquire<T> {
    /// The acquire as the router sent it.
    pub acquire: RoutedAcquire,
    /// The patience by this node's clock, which stays the same if the acquire is queued again.
    patience: Patience,
    /// Counts the acquire against the node's bounds while the acquire is open.
    pub admission_guard: T,
}

#[derive(Debug)]
enum Request<T, W, S> {
    /// A request that needs no slot, and whose reply is pending.
    Control,
    Waiting(OpenAcquire<T>, W),
    /// A granted acquire. The router has the slot, or the slot is on its way there.
    Granted(OpenAcquire<T>, S),
}

#[derive(Debug)]
struct Parked<T> {
    acquire: OpenAcquire<T>,
    until: Timestamp,
}

/// What the owner's node must do because of a message.
#[derive(Debug)]
pub enum Task<C, T, W, S> {
    /// [`OwnerEnd::admit`] this acquire if the node has capacity for another request, or refuse it.
    Admit(RoutedAcquire),
    /// Answer this request.
    Answer(C),
    /// Remove the acquire from the queue in which it waits.
    Leave(OpenAcquire<T>, W),
    /// Queue the acquire again at the position that the slot remembers.
    Requeue(OpenAcquire<T>, S),
    /// Take back a slot that was not used.
    GiveBack(OpenAcquire<T>, S),
    /// The slot was used. The report has the times of the call, if they are known.
    Used(OpenAcquire<T>, S, Option<CallReport>),
}

/// A parked acquire that no longer waits for its ring.
#[derive(Debug)]
pub enum Released<T> {
    /// The ring has arrived.
    RingKnown(OpenAcquire<T>),
    /// The ring has not arrived in time.
    TimedOut(OpenAcquire<T>),
}

/// The request that a reply of a shard belongs to.
#[derive(Debug)]
#[expect(
    clippy::large_enum_variant,
    reason = "it is never stored, and most replies are of acquires"
)]
pub enum Replied<T> {
    /// A request that needs no slot.
    Control,
    /// An acquire that was waiting.
    Acquire(OpenAcquire<T>),
}

/// The open requests of a router, by the numbers that it has given them.
///
/// `T` is the admission guard of an open acquire, `W` identifies where the acquire waits, and `S`
/// is its slot.
#[derive(Debug)]
pub struct OwnerEnd<T, W, S> {
    requests: HashMap<u64, Request<T, W, S>, FixedState>,
    parked: BTreeMap<u64, Parked<T>>,
    router_clock: RemoteClock,
    presence: Arc<Presence>,
}

impl<T, W, S> OwnerEnd<T, W, S> {
    /// Creates the owner's end from the router's first timestamp.
    #[must_use]
    pub fn new(now: Timestamp, stamp_nanos: u64) -> Self {
        let requests = HashMap::default();
        let parked = BTreeMap::new();
        let router_clock = RemoteClock::new(now, stamp_nanos);
        Self { requests, parked, router_clock, presence: Arc::new(Presence::new(now)) }
    }

    /// Whether the router is responsive.
    #[must_use]
    pub const fn presence(&self) -> &Arc<Presence> {
        &self.presence
    }

    /// Records the timestamp of a frame. Returns whether the shards have passed over waiters of
    /// this router, which must be queued again.
    pub fn observe(&mut self, now: Timestamp, stamp_nanos: u64) -> bool {
        self.router_clock.observe(now, stamp_nanos, !self.requests.is_empty());
        self.presence.record_contact(now)
    }

    /// Handles a message about the request with this number.
    pub fn on_message<C>(&mut self, number: u64, message: ToOwner<C>) -> Option<Task<C, T, W, S>> {
        let unchanged = match (message, self.requests.remove(&number)) {
            (ToOwner::Cancel, None) => {
                self.parked.remove(&number);
                return None;
            }
            // A duplicate.
            (_, None) if self.parked.contains_key(&number) => return None,
            (ToOwner::Acquire(acquire), None) => return Some(Task::Admit(acquire)),
            (ToOwner::Control(request), None) => return Some(Task::Answer(request)),
            // The message is about a request that has ended.
            (_, None) => return None,
            (ToOwner::Cancel, Some(Request::Waiting(acquire, waiter)))
                if !Fault::CancelLost.is_planted() =>
            {
                return Some(Task::Leave(acquire, waiter));
            }
            // A control request cannot be cancelled, but its reply is no longer needed.
            (ToOwner::Cancel, Some(Request::Control)) => return None,
            (ToOwner::Cancel | ToOwner::GiveBack, Some(Request::Granted(acquire, slot))) => {
                return Some(Task::GiveBack(acquire, slot));
            }
            (ToOwner::TooLate, Some(Request::Granted(acquire, slot))) => {
                return Some(Task::Requeue(acquire, slot));
            }
            (ToOwner::Done(report), Some(Request::Granted(acquire, slot))) => {
                return Some(Task::Used(acquire, slot, report));
            }
            (_, Some(request)) => request,
        };
        self.requests.insert(number, unchanged);
        None
    }

    /// Opens an acquire, and returns it if it can be queued immediately. `epoch` is that of the
    /// newest ring that this node has applied. If the router knows a newer ring, the acquire is
    /// parked.
    pub fn admit(
        &mut self,
        now: Timestamp,
        epoch: Epoch,
        number: u64,
        acquire: RoutedAcquire,
        admission_guard: T,
    ) -> Option<OpenAcquire<T>> {
        let patience = acquire.patience.at(now);
        let is_known = acquire.epoch <= epoch;
        let acquire = OpenAcquire { acquire, patience, admission_guard };
        if is_known {
            return Some(acquire);
        }
        self.parked.insert(number, Parked { acquire, until: now + RING_TIMEOUT });
        None
    }

    /// When the first parked acquire has waited too long for its ring.
    #[must_use]
    pub fn parked_until(&self) -> Option<Timestamp> {
        // All parked acquires have the same timeout, so the first number is due first.
        self.parked.first_key_value().map(|(_, parked)| parked.until)
    }

    /// Returns the acquires that need not be parked any longer, in the order in which they arrived.
    pub fn release(&mut self, now: Timestamp, epoch: Epoch) -> Vec<(u64, Released<T>)> {
        let is_known = |parked: &Parked<T>| parked.acquire.acquire.epoch <= epoch;
        let released =
            self.parked.extract_if(.., |_, parked| is_known(parked) || parked.until <= now);
        let released = released.map(|(number, parked)| {
            let is_known = is_known(&parked);
            let released = if is_known { Released::RingKnown } else { Released::TimedOut };
            (number, released(parked.acquire))
        });
        released.collect()
    }

    /// The acquire for a shard's queue at `now`, with its times by this node's clock.
    pub fn to_acquire<R>(&self, now: Timestamp, open: &OpenAcquire<T>, reply: R) -> Acquire<R> {
        let routed = &open.acquire;
        let local_time = |at: Timestamp| self.router_clock.local_time_of(at.as_nanos());
        let waited = routed.began_at.map(|at| now.saturating_since(local_time(at)));
        let ranks_by = routed.ranks_by.map(local_time);
        Acquire {
            request: routed.id,
            terms: routed.terms.clone(),
            attempt: routed.attempt,
            waited: waited.unwrap_or_default(),
            ranks_by: if waited.is_some() { ranks_by.map(resent_rank) } else { ranks_by },
            patience: open.patience,
            ticket: routed.ticket.clone(),
            reply,
        }
    }

    /// A lower bound for the router's clock, in nanoseconds. The bound is sent with a grant, so
    /// that the router can compute the grant's age.
    #[must_use]
    pub fn router_shows(&self, now: Timestamp) -> u64 {
        self.router_clock.earliest_nanos(now)
    }

    /// Records that the acquire was queued.
    pub fn wait(&mut self, number: u64, acquire: OpenAcquire<T>, waiter: W) {
        self.requests.insert(number, Request::Waiting(acquire, waiter));
    }

    /// Records that the acquire has a slot, which is on its way to the router.
    pub fn grant(&mut self, number: u64, acquire: OpenAcquire<T>, slot: S) {
        self.requests.insert(number, Request::Granted(acquire, slot));
    }

    /// Records a request that needs no slot, until its reply arrives.
    pub fn control(&mut self, number: u64) {
        self.requests.insert(number, Request::Control);
    }

    /// Closes the request that a shard has replied to. `None` if the request does not wait for a
    /// reply.
    pub fn on_reply(&mut self, number: u64) -> Option<Replied<T>> {
        match self.requests.remove(&number)? {
            Request::Control => Some(Replied::Control),
            Request::Waiting(acquire, _) => Some(Replied::Acquire(acquire)),
            // An acquire with a slot gets no second reply.
            granted @ Request::Granted(..) => {
                self.requests.insert(number, granted);
                None
            }
        }
    }

    /// Ends the session. Returns the waiting acquires, which must leave their queues. Granted slots
    /// stay used, because their calls may have reached the platform.
    pub fn end(&mut self) -> Vec<(OpenAcquire<T>, W)> {
        self.parked.clear();
        let mut waiting: Vec<_> = self.requests.drain().collect();
        waiting.sort_unstable_by_key(|(number, _)| *number);
        let waiting = waiting.into_iter().filter_map(|(_, request)| match request {
            Request::Waiting(acquire, waiter) => Some((acquire, waiter)),
            Request::Control | Request::Granted(..) => None,
        });
        waiting.collect()
    }
}

#[cfg(test)]
mod tests;
