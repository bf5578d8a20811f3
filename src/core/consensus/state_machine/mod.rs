//! The replicated state machine: applies committed entries to the ledger, and creates and installs
//! snapshots.

mod reader;

use std::any::Any;
use std::io;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{FutureExt as _, Stream, TryStreamExt as _};
use openraft::EntryPayload;
use openraft::storage::{EntryResponder, RaftStateMachine};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

pub(crate) use self::reader::LedgerReader;
use super::entry_body::EntryBody;
use super::snapshot_codec;
use super::snapshots::{self, SnapshotBuilder, Snapshots, blocking};
use super::storage::{self, ENTRIES_PER_TURN, SnapshotStore};
use super::types::{Entry, LogId, Meta, Snapshot, StoredMembership, TypeConfig};
use crate::clock::Clock;
use crate::engine::accounting::ledger::{
    CommandOutcome, EntrySteps, Ledger, LedgerSnapshot, Level, Policies, RegisteredUpstreams, Saves,
};
use crate::engine::base::time::Timestamp;
use crate::engine::model::grant::LogIndex;
use crate::engine::model::ring::Ring;
use crate::wire::codec::{self, CodecError};

/// The ledger and the log position up to which it was applied.
#[derive(Debug)]
struct AppliedState {
    ledger: Ledger,
    last: Option<LogId>,
    membership: StoredMembership,
    /// Local time at which the newest stamp was applied.
    applied_at: Timestamp,
    /// For how much longer ledger time stands still, because the cluster is on probation.
    standstill: Duration,
}

#[derive(Debug)]
pub(crate) struct StateMachine {
    applied: Arc<Mutex<AppliedState>>,
    ring: Arc<watch::Sender<Arc<Ring>>>,
    level: watch::Sender<Level>,
    /// Notified when an entry has raised the level, but not when a snapshot has.
    level_raised: watch::Sender<()>,
    policies: watch::Sender<Arc<Policies>>,
    saves: watch::Sender<Saves>,
    upstreams: Arc<watch::Sender<Arc<RegisteredUpstreams>>>,
    snapshots: Arc<Snapshots>,
    /// The error that has stopped this state machine.
    failure: watch::Sender<Option<Arc<storage::StorageError>>>,
    clock: Clock,
}

impl StateMachine {
    /// Loads the store's snapshot, or starts with an empty ledger.
    ///
    /// # Errors
    /// When the snapshot cannot be read.
    pub(crate) fn load(store: SnapshotStore, clock: Clock) -> Result<Self, storage::StorageError> {
        let (meta, snapshot) = snapshots::read(&store)?;
        let ledger = snapshot.into_ledger();
        let ring = Arc::new(watch::Sender::new(Arc::new(ledger.ring().clone())));
        let level = watch::Sender::new(ledger.level());
        let policies = watch::Sender::new(Arc::new(ledger.policies().clone()));
        let upstreams = Arc::new(watch::Sender::new(Arc::new(ledger.upstreams().clone())));
        let saves = watch::Sender::new(*ledger.saves());
        let applied = AppliedState {
            ledger,
            last: meta.last_log_id,
            membership: meta.last_membership.clone(),
            applied_at: clock.now(),
            standstill: Duration::ZERO,
        };
        let snapshots = Arc::new(Snapshots::new(store, meta));
        Ok(Self {
            applied: Arc::new(Mutex::new(applied)),
            ring,
            level,
            level_raised: watch::Sender::new(()),
            policies,
            saves,
            upstreams,
            snapshots,
            failure: watch::Sender::new(None),
            clock,
        })
    }

    /// Reports the error with which the state machine has stopped, if its type is known.
    pub(crate) fn failure(&self) -> watch::Receiver<Option<Arc<storage::StorageError>>> {
        self.failure.subscribe()
    }

    pub(crate) fn level_raised(&self) -> watch::Receiver<()> {
        self.level_raised.subscribe()
    }

    pub(crate) fn reader(&self) -> LedgerReader {
        let ring = self.ring.subscribe();
        let policies = self.policies.subscribe();
        LedgerReader {
            applied: Arc::clone(&self.applied).into(),
            ring,
            level: self.level.subscribe(),
            policies,
            saves: self.saves.subscribe(),
            upstreams: self.upstreams.subscribe(),
            rings: Arc::downgrade(&self.ring),
            upstreams_sender: Arc::downgrade(&self.upstreams),
        }
    }

    /// Applies entries, and returns the answers to their commands.
    ///
    /// # Errors
    /// When an entry needs a later release, or the ledger panics.
    pub(super) async fn apply_all(
        &self,
        entries: impl IntoIterator<Item = Entry>,
    ) -> io::Result<Vec<Vec<CommandOutcome>>> {
        self.apply_awaited(entries.into_iter().map(|entry| (entry, true))).await
    }

    /// As [`Self::apply_all`], but keeps only the answers of the entries that are marked as awaited.
    async fn apply_awaited(
        &self,
        entries: impl Iterator<Item = (Entry, bool)>,
    ) -> io::Result<Vec<Vec<CommandOutcome>>> {
        let now = self.clock.now();
        let mut unknown = None;
        let apply_all = async {
            let mut answers = Vec::new();
            for (count, (entry, is_awaited)) in (1_usize..).zip(entries) {
                let entry = match &entry.payload {
                    EntryPayload::Normal(EntryBody::Encoded(bytes)) => codec::decode(bytes)?,
                    EntryPayload::Blank | EntryPayload::Normal(_) | EntryPayload::Membership(_) => {
                        entry
                    }
                };
                if let EntryPayload::Normal(EntryBody::Decoded(body)) = &entry.payload
                    && let Err(level) = body.check()
                {
                    unknown = Some(level);
                    break;
                }
                let answer = self.apply_entry(entry, now);
                answers.extend(is_awaited.then_some(answer));
                if count.is_multiple_of(ENTRIES_PER_TURN) {
                    tokio::task::yield_now().await;
                }
            }
            Ok::<_, CodecError>(answers)
        };
        // openraft would wait for ever if this task panicked, so a panic becomes an error. The
        // half-applied ledger is not used after that.
        let answers = AssertUnwindSafe(apply_all).catch_unwind().await;
        let answers = answers.map_err(|panic| io::Error::other(LedgerPanicked::of(&*panic)))?;
        let answers = answers.map_err(io::Error::other)?;
        let former_level = *self.level.borrow();
        self.publish_changes();
        if *self.level.borrow() > former_level {
            self.level_raised.send_replace(());
        }
        if let Some(level) = unknown {
            self.failure.send_replace(Some(Arc::new(level.into())));
            return Err(io::Error::other(level));
        }
        Ok(answers)
    }

    fn apply_entry(&self, entry: Entry, now: Timestamp) -> Vec<CommandOutcome> {
        let mut applied = self.applied.lock();
        applied.last = Some(entry.log_id);
        let body = match entry.payload {
            EntryPayload::Normal(EntryBody::Decoded(body)) => body,
            // Decoding never yields an encoded body.
            EntryPayload::Blank | EntryPayload::Normal(EntryBody::Encoded(_)) => return Vec::new(),
            EntryPayload::Membership(membership) => {
                applied.membership = StoredMembership::new(Some(entry.log_id), membership);
                return Vec::new();
            }
        };
        let former_stamp = applied.ledger.now();
        let mut steps = EntrySteps::new(LogIndex(entry.log_id.index), &body);
        loop {
            let outcomes = steps.advance(&mut applied.ledger);
            if applied.ledger.now() != former_stamp {
                applied.applied_at = now;
            }
            if let Some(outcomes) = outcomes {
                // Freeing the entry needs no lock.
                drop(applied);
                return outcomes;
            }
            // Waiting readers get the lock after each step. An entry can take milliseconds.
            MutexGuard::bump(&mut applied);
        }
    }

    /// Publishes the ledger's level, saves, ring, upstreams and policies if they have changed.
    fn publish_changes(&self) {
        let ring = self.ring.borrow().epoch();
        let upstreams = self.upstreams.borrow().changed_at();
        let policies = self.policies.borrow().changed_at();
        // The ledger is locked only for the copies. A task that reads one of these values may wait
        // for the ledger.
        let (level, saves, ring, upstreams, policies) = {
            let ledger = &self.applied.lock().ledger;
            (
                ledger.level(),
                *ledger.saves(),
                (ledger.ring().epoch() > ring).then(|| ledger.ring().clone()),
                (ledger.upstreams().changed_at() > upstreams).then(|| ledger.upstreams().clone()),
                (ledger.policies().changed_at() != policies).then(|| ledger.policies().clone()),
            )
        };
        self.level.send_if_modified(|known| std::mem::replace(known, level) != level);
        self.saves.send_if_modified(|known| std::mem::replace(known, saves) != saves);
        if let Some(ring) = ring {
            publish(&self.ring, ring);
        }
        if let Some(upstreams) = upstreams {
            publish_upstreams(&self.upstreams, upstreams);
        }
        if let Some(policies) = policies {
            self.policies.send_replace(Arc::new(policies));
        }
    }

    pub(crate) fn snapshot_covers(&self) -> Option<LogId> {
        self.applied.lock().last
    }
}

/// Publishes `newest` if it is newer than the published ring.
fn publish(rings: &watch::Sender<Arc<Ring>>, newest: Ring) {
    rings.send_if_modified(|ring| {
        let is_newer = ring.epoch() < newest.epoch();
        if is_newer {
            *ring = Arc::new(newest);
        }
        is_newer
    });
}

/// Publishes `newest` if they are newer than the published upstreams.
fn publish_upstreams(
    upstreams: &watch::Sender<Arc<RegisteredUpstreams>>,
    newest: RegisteredUpstreams,
) {
    upstreams.send_if_modified(|known| {
        let is_newer = known.changed_at() < newest.changed_at();
        if is_newer {
            *known = Arc::new(newest);
        }
        is_newer
    });
}

impl AppliedState {
    /// A copy of the ledger and the metadata of what it covers.
    fn snapshot(&self) -> (Meta, LedgerSnapshot) {
        (
            Meta { last_log_id: self.last, last_membership: self.membership.clone() },
            self.ledger.snapshot(),
        )
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = Box<LedgerSnapshot>;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let applied = self.applied.lock();
        Ok((applied.last, applied.membership.clone()))
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + Send,
    {
        let (entries, responders): (Vec<_>, Vec<_>) = entries.try_collect().await?;
        // A writer gets its answer only after the changes are published.
        let is_awaited: Vec<_> = responders.iter().map(Option::is_some).collect();
        let answers = self.apply_awaited(entries.into_iter().zip(is_awaited)).await?;
        for (responder, answer) in responders.into_iter().flatten().zip(answers) {
            responder.send(answer);
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        let (meta, ledger) = self.applied.lock().snapshot();
        SnapshotBuilder::new(meta, ledger, Arc::clone(&self.snapshots))
    }

    async fn install_snapshot(
        &mut self,
        meta: &Meta,
        snapshot: Box<LedgerSnapshot>,
    ) -> io::Result<()> {
        let snapshots = Arc::clone(&self.snapshots);
        let saved = meta.clone();
        let failure = self.failure.clone();
        let installed = blocking(move || {
            snapshots
                .save(&saved, snapshot.level(), snapshot_codec::encode((*snapshot).clone()))
                .map_err(|error| {
                let text = io::Error::other(error.to_string());
                failure.send_replace(Some(Arc::new(error)));
                text
            })?;
            Ok(snapshot.into_ledger())
        });
        let ledger = installed.await?;
        let last = meta.last_log_id;
        let membership = meta.last_membership.clone();
        let applied_at = self.clock.now();
        let standstill = Duration::ZERO;
        let newest = AppliedState { ledger, last, membership, applied_at, standstill };
        let former = std::mem::replace(&mut *self.applied.lock(), newest);
        self.publish_changes();
        // Dropping a large ledger takes time, so it happens on another thread.
        tokio::task::spawn_blocking(move || drop(former));
        Ok(())
    }

    /// Returns the current ledger instead of the last snapshot on disk, so that the receiver has
    /// less of the log to apply.
    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let (meta, ledger) = self.applied.lock().snapshot();
        Ok(meta.last_log_id.map(|_| Snapshot { meta, snapshot: Box::new(ledger) }))
    }
}

/// A panic in the ledger's code. Every replica would fail at the same entry.
#[derive(Debug, thiserror::Error)]
#[error("the ledger panicked: {message}")]
struct LedgerPanicked {
    message: String,
}

impl LedgerPanicked {
    fn of(panic: &(dyn Any + Send)) -> Self {
        let message = panic.downcast_ref::<String>().cloned();
        let message =
            message.or_else(|| panic.downcast_ref::<&str>().map(|message| (*message).to_owned()));
        Self { message: message.unwrap_or_else(|| "no message".to_owned()) }
    }
}

#[cfg(test)]
mod tests;
