//! What callers report about their slots: that calls have started, or will not start.

use super::{Acquire, NodeView, ReplyChannel, Shard, StartedCall};
use crate::engine::grant::{CallReport, Grant, RequestId};
use crate::engine::key::ConnectionKey;
use crate::engine::throttle::Now;
use crate::engine::time::Timestamp;

impl<T: ReplyChannel> Shard<T> {
    /// Takes back a slot that came too late to start a call, and queues its request again.
    pub fn requeue(
        &mut self,
        local: Timestamp,
        key: &ConnectionKey,
        grant: &Grant,
        acquire: Acquire<T>,
        view: &impl NodeView,
    ) {
        let now = self.ledger_clock.now(local);
        // A spare slot was charged before its request arrived.
        let since = grant.proposed_at.max(grant.arrived_at);
        self.slowest.observe(local, local.saturating_since(since));
        if grant.owner_generation == self.sequence.owner_generation()
            && self.load_if_owned(now, key, view)
        {
            self.update(now, key, |throttle, sequence, throttle_effects| {
                throttle.requeue(now, grant, acquire, sequence, throttle_effects)
            });
        } else {
            // Another shard granted the slot. The request is queued by the time it has waited.
            self.update(now, key, |throttle, _, _| throttle.give_back(acquire.request, grant));
            self.acquire(local, key, acquire, view);
        }
    }

    /// Takes back the slot of a call that was not started.
    pub fn give_back(
        &mut self,
        local: Timestamp,
        key: &ConnectionKey,
        request: RequestId,
        grant: &Grant,
        view: &impl NodeView,
    ) {
        let now = self.ledger_clock.now(local);
        // The connection may have left memory since the grant.
        self.load_if_owned(now, key, view);
        self.update(now, key, |throttle, _, _| throttle.give_back(request, grant));
    }

    /// Loads a connection unless it is in memory or has another owner. Returns whether it is in
    /// memory.
    fn load_if_owned(&mut self, now: Now, key: &ConnectionKey, view: &impl NodeView) -> bool {
        self.connections.contains_key(key)
            || (self.owns(now, key, view) && self.load(now, key, view))
    }

    /// Records that calls have started. It is faster if calls of one connection are adjacent.
    pub fn started(&mut self, local: Timestamp, calls: &[StartedCall]) {
        let now = self.ledger_clock.now(local);
        for calls in calls.chunk_by(|one, next| one.key == next.key) {
            let Some(key) = calls.first().map(|call| &call.key) else { continue };
            let Some(connection) = self.connections.get_mut(key) else { continue };
            let throttle = &mut connection.throttle;
            let (guard, mut has_changed) = (throttle.limiter().guard(), false);
            for &StartedCall { charge, grant_number, age, duration, .. } in calls {
                if !throttle.awaits_start(charge) {
                    continue;
                }
                let age = self.latest_start.observe(local, age, charge.delivery, guard);
                has_changed |=
                    throttle.reported(charge, grant_number, CallReport { age, duration });
            }
            // With a proposal in flight, the connection is updated when its verdict arrives.
            if has_changed && !throttle.has_proposal_in_flight() && !throttle.queue().is_empty() {
                self.update(now, key, |_, _, _| ());
            }
        }
    }
}
