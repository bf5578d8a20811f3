//! What the other parts of a node read from the applied ledger.

use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;

use super::{AppliedState, publish, publish_upstreams};
use crate::consensus::types::Meta;
use crate::engine::accounting::allocation::{ClientId, Token};
use crate::engine::accounting::ledger::ColdStart;
use crate::engine::accounting::ledger::{
    FilesStatus, Fingerprint, LedgerEntry, LedgerSnapshot, Level, Policies, RegisteredUpstreams,
    Saves,
};
use crate::engine::accounting::limiter::Limiter;
use crate::engine::base::time::{LedgerTime, Timestamp};
use crate::engine::model::grant::{Incarnation, NodeId};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::ring::Ring;
use crate::memory::LedgerSize;
use crate::opaque::OpaqueArc;

/// Read access to the ledger that this node has applied.
#[derive(Debug, Clone)]
pub(crate) struct LedgerReader {
    pub(super) applied: OpaqueArc<Mutex<AppliedState>>,
    pub(super) ring: watch::Receiver<Arc<Ring>>,
    pub(super) level: watch::Receiver<Level>,
    pub(super) policies: watch::Receiver<Arc<Policies>>,
    pub(super) saves: watch::Receiver<Saves>,
    pub(super) upstreams: watch::Receiver<Arc<RegisteredUpstreams>>,
    /// Weak, so that the channels close with the state machine and their subscribers notice.
    pub(super) rings: Weak<watch::Sender<Arc<Ring>>>,
    pub(super) upstreams_sender: Weak<watch::Sender<Arc<RegisteredUpstreams>>>,
}

impl LedgerReader {
    /// The newest stamp, and the local time at which this node applied it.
    pub(crate) fn newest_stamp(&self) -> (LedgerTime, Timestamp) {
        let applied = self.applied.lock();
        (applied.ledger.now(), applied.applied_at)
    }

    /// Makes the next stamp later by `span`, as if the newest one had been applied earlier.
    pub(crate) fn backdate_newest_stamp(&self, span: Duration) {
        let mut applied = self.applied.lock();
        applied.applied_at = applied.applied_at.saturating_sub(span);
    }

    /// Returns a copy of a connection's limiter, and the stamp of the newest applied entry. If the
    /// connection is not tracked, returns the number of connections that count towards the bound
    /// instead.
    pub(crate) fn limiter(&self, key: &ConnectionKey) -> (Result<Limiter, usize>, LedgerTime) {
        let applied = self.applied.lock();
        (applied.ledger.limiter(key).ok_or_else(|| applied.ledger.weight()), applied.ledger.now())
    }

    /// The run of a client that has the lease with this id.
    pub(crate) fn lease_holder(&self, key: &ConnectionKey, lease: ClientId) -> Option<Token> {
        self.applied.lock().ledger.lease_holder(key, lease)
    }

    /// A copy of the ledger that shares its memory. It may contain a part of an entry, so it must
    /// not be stored.
    pub(crate) fn copy(&self) -> LedgerSnapshot {
        self.applied.lock().ledger.snapshot()
    }

    /// Whether the ledger has a version of the settings file, and how many it has.
    pub(crate) fn files_status(&self, fingerprint: Fingerprint) -> FilesStatus {
        self.applied.lock().ledger.files_status(fingerprint)
    }

    /// The incarnations that own connections.
    pub(crate) fn members(&self) -> Vec<Incarnation> {
        self.applied.lock().ledger.members().collect()
    }

    /// Whether the cluster has committed nothing since it took over the ledger of another one.
    pub(crate) fn is_just_inherited(&self) -> bool {
        self.applied.lock().ledger.is_just_inherited()
    }

    /// Whether the cluster has committed nothing since it was founded or inherited.
    pub(crate) fn is_new(&self) -> bool {
        self.is_empty() || self.is_just_inherited()
    }

    /// Whether no entry was ever applied to the ledger.
    pub(crate) fn is_empty(&self) -> bool {
        self.applied.lock().ledger.now() == LedgerTime::ZERO
    }

    /// The entry with which a new cluster takes this ledger over.
    pub(in crate::consensus) fn inheritance(&self, hold: Duration) -> LedgerEntry {
        self.applied.lock().ledger.inheritance(hold)
    }

    /// A copy of the ledger, and the part of the log that it covers.
    pub(in crate::consensus) fn snapshot(&self) -> (Meta, LedgerSnapshot) {
        self.applied.lock().snapshot()
    }

    /// The ledger level that applies to the next entry.
    pub(crate) fn level(&self) -> Level {
        *self.level.borrow()
    }

    /// The ledger level, and its changes.
    pub(crate) fn levels(&self) -> watch::Receiver<Level> {
        self.level.clone()
    }

    pub(crate) fn tracked(&self) -> usize {
        self.applied.lock().ledger.tracked()
    }

    /// The cold-start hold with the wait before it, until it has ended for all connections.
    pub(crate) fn cold_start(&self) -> Option<ColdStart> {
        let applied = self.applied.lock();
        applied.ledger.cold_start().map(|hold| hold.after(applied.standstill))
    }

    /// Records for how much longer ledger time stands still.
    pub(crate) fn set_standstill(&self, left: Duration) {
        self.applied.lock().standstill = left;
    }

    /// How long after one tick the leader commits the next.
    pub(crate) fn tick_interval(&self) -> Duration {
        self.applied.lock().ledger.tick_interval()
    }

    /// Approximate memory that all connections take in the ledger, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.applied.lock().ledger.bytes()
    }

    /// The size of the ledger, for the bounds that follow the node's memory.
    pub(crate) fn size(&self) -> LedgerSize {
        let applied = self.applied.lock();
        LedgerSize { bytes: applied.ledger.bytes(), weight: applied.ledger.weight() }
    }

    /// The limits that operators have set, as applied on this node, and their changes.
    pub(crate) fn policies(&self) -> watch::Receiver<Arc<Policies>> {
        self.policies.clone()
    }

    /// The ledger's record of its checkpoints, and its changes.
    pub(crate) fn saves(&self) -> watch::Receiver<Saves> {
        self.saves.clone()
    }

    /// The newest upstreams that this node knows, and their changes.
    pub(crate) fn upstreams(&self) -> watch::Receiver<Arc<RegisteredUpstreams>> {
        self.upstreams.clone()
    }

    /// How many charges exceeded a limit. Anything but 0 is a bug.
    pub(crate) fn limit_violations(&self) -> u64 {
        self.applied.lock().ledger.limit_violations()
    }

    /// The newest ring that this node knows, and its changes.
    pub(crate) fn ring(&self) -> watch::Receiver<Arc<Ring>> {
        self.ring.clone()
    }

    /// Adopts a ring that another node has applied. A ring that contains this node (`own`) is taken
    /// only from its own log: an owner must have applied every charge before the ring.
    pub(crate) fn follow_ring(&self, own: NodeId, ring: Ring) {
        if let Some(rings) = self.rings.upgrade().filter(|_| !ring.has(own)) {
            publish(&rings, ring);
        }
    }

    /// Adopts the upstreams that another node has applied, if they are newer.
    pub(crate) fn follow_upstreams(&self, upstreams: RegisteredUpstreams) {
        if let Some(sender) = self.upstreams_sender.upgrade() {
            publish_upstreams(&sender, upstreams);
        }
    }
}
