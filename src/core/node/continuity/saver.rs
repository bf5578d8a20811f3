//! Saves the leader's ledger as the checkpoint.
//!
//! Promises: a checkpoint that this release cannot read is never replaced. Nor is a checkpoint
//! replaced by an older one. A cluster saves at most once in [`INTERVAL`], even if its leader
//! changes, unless a demand or an operator waits for the save, or the cluster ends.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use super::predecessor::{self, has_whole_wait, id_of, shortened_wait, shortens_wait};
use super::{END_TIMEOUT, speaks_for_cluster};
use crate::checkpoint::{Checkpoints, Decoded, Encoded, Label, Store};
use crate::clock::{self, Clock};
use crate::consensus::Consensus;
use crate::consensus::submitter::Submitter;
use crate::engine::accounting::ledger::{CommandOutcome, Level, SaveStep};
use crate::engine::accounting::limiter::SHORT_WINDOW;
use crate::engine::base::time::{LedgerTime, Timestamp};
use crate::events;
use crate::peers::SharedCheckpointHealth;
use crate::wire::v1::CheckpointHealth;

const INTERVAL: Duration = Duration::from_secs(30);

/// How often a node checks whether it leads.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A large ledger is saved more rarely, so that saving takes at most 1/20 of a core.
const PARTS_OF_A_CORE: u32 = 20;

/// The shortest pause before a save that is awaited, and the further pause for each byte of a
/// Secret. The API server keeps each version for minutes, so a full Secret is written every 2 s.
const LEAST_PAUSE: Duration = Duration::from_millis(50);
const PAUSE_PER_SECRET_BYTE: Duration = Duration::from_micros(2);

/// The pause before an awaited save is tried again.
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// How long a request may take while the cluster runs.
const TIMEOUT: Duration = Duration::from_secs(20);

/// When a checkpoint is saved.
#[derive(Debug, Clone, Copy)]
pub(super) enum Occasion<'a> {
    /// The ledger records the save.
    Running(&'a Submitter),
    /// Consensus has stopped.
    End { is_final: bool },
}

impl Occasion<'_> {
    /// How long each request may take.
    const fn timeout(self) -> Duration {
        match self {
            Self::Running(_) => TIMEOUT,
            Self::End { .. } => END_TIMEOUT,
        }
    }
}

/// The outcome of an attempt that has not failed.
enum Replaced {
    Saved {
        bytes: usize,
    },
    /// This cluster has saved recently, and the next save is due after this time.
    NotDue(Duration),
}

/// The checkpoint as it was read.
pub(super) enum Found {
    Nothing,
    /// It is damaged, or of a newer release.
    Unreadable(String),
    Valid(Box<Decoded>),
}

/// A checkpoint that this node has written.
#[derive(Debug)]
struct Written {
    bytes: Vec<u8>,
    label: Label,
}

#[derive(Debug)]
pub(super) struct Saver {
    store: Store,
    pub checkpoints: Checkpoints,
    /// The setting `cold_start_hold`, if it is stated. The checkpoints then state no lead, because
    /// that setting alone decides how long the next cluster waits.
    hold: Option<Duration>,
    clock: Clock,
    /// The last checkpoint that this node has written. It needs no check.
    written: Mutex<Option<Written>>,
    /// The result of the last attempt, for `turnstile doctor` and so that a warning is logged once.
    pub health: SharedCheckpointHealth,
}

impl Saver {
    pub(super) fn new(
        store: Store,
        checkpoints: Checkpoints,
        hold: Option<Duration>,
        clock: Clock,
    ) -> Self {
        let place = checkpoints.place.to_string();
        let health = Arc::new(Mutex::new(CheckpointHealth { place, ..Default::default() }));
        Self { store, checkpoints, hold, clock, written: Mutex::default(), health }
    }

    /// Reads the checkpoint. Returns an error only if a later attempt may succeed.
    pub(super) async fn load(&self) -> Result<Found, String> {
        let bytes = within(TIMEOUT, self.store.read()).await?;
        let Some(bytes) = bytes.filter(|bytes| !bytes.is_empty()) else {
            return Ok(Found::Nothing);
        };
        let decoded = self.decode(bytes).await?;
        Ok(decoded.map_or_else(Found::Unreadable, |decoded| Found::Valid(Box::new(decoded))))
    }

    async fn decode(&self, bytes: Vec<u8>) -> Result<Result<Decoded, String>, String> {
        let format = Arc::clone(&self.checkpoints.format);
        compute(move || format.decode(&bytes)).await
    }

    /// Saves while this node leads: regularly, and as soon as a save is awaited. Runs until it is
    /// dropped.
    pub(super) async fn save_regularly(&self, consensus: &Consensus, submitter: &Submitter) {
        let mut saves = consensus.ledger().saves();
        let mut saved_index = None;
        let mut due_at = Timestamp::ZERO;
        loop {
            let known = *saves.borrow_and_update();
            let index = consensus.raft_status().applied_index;
            let began_at = self.clock.now();
            // The next cluster counts the pace since the last save, even if nothing has changed.
            let is_due = began_at >= due_at && (index != saved_index || known.has_lead());
            if !(is_due || known.is_awaited()) || !speaks_for_cluster(consensus) {
                // Until its first save, a cluster has or would leave a wait of whole windows.
                let is_eager = is_due && saved_index.is_none() && consensus.raft_status().is_leader;
                let poll = if is_eager { LEAST_PAUSE } else { clock::until_tick(POLL_INTERVAL) };
                if let Ok(Err(_stopped)) = clock::timeout(poll, saves.changed()).await {
                    return;
                }
                continue;
            }
            let interval = if known.is_awaited() { Duration::ZERO } else { INTERVAL };
            let replaced = self.replace(consensus, Occasion::Running(submitter), interval).await;
            let took = self.clock.now().saturating_since(began_at);
            let (pause, due_in) = match replaced {
                Ok(Replaced::NotDue(left)) => (Duration::ZERO, left),
                Ok(Replaced::Saved { bytes }) => {
                    saved_index = index;
                    (self.pause_after(bytes).max(took), INTERVAL.max(took * PARTS_OF_A_CORE))
                }
                // The next leader saves instead.
                Err(_) if !speaks_for_cluster(consensus) => (LEAST_PAUSE, Duration::ZERO),
                Err(error) => {
                    self.warn_of_failure(&error);
                    (RETRY_DELAY, if has_whole_wait(consensus) { RETRY_DELAY } else { INTERVAL })
                }
            };
            due_at = self.clock.now() + due_in;
            clock::sleep(pause).await;
        }
    }

    fn pause_after(&self, bytes: usize) -> Duration {
        let in_secret = if matches!(self.store, Store::Secret(..)) { bytes } else { 0 };
        LEAST_PAUSE.max(PAUSE_PER_SECRET_BYTE * u32::try_from(in_secret).unwrap_or(u32::MAX))
    }

    /// Saves once, and returns whether the checkpoint is now one of this cluster.
    pub(super) async fn save(&self, consensus: &Consensus, occasion: Occasion<'_>) -> bool {
        let saved = self.replace(consensus, occasion, Duration::ZERO).await;
        if let Err(error) = &saved {
            self.warn_of_failure(error);
        }
        saved.is_ok()
    }

    /// Replaces the checkpoint, unless this cluster has saved within `interval`.
    async fn replace(
        &self,
        consensus: &Consensus,
        occasion: Occasion<'_>,
        interval: Duration,
    ) -> Result<Replaced, String> {
        let began_at = self.clock.now();
        match Box::pin(self.replace_once(consensus, occasion, interval)).await {
            // The last save of a former leader may have landed in between.
            Err(_) if self.clock.now() < began_at + occasion.timeout() => {
                Box::pin(self.replace_once(consensus, occasion, interval)).await
            }
            replaced => replaced,
        }
    }

    async fn replace_once(
        &self,
        consensus: &Consensus,
        occasion: Occasion<'_>,
        interval: Duration,
    ) -> Result<Replaced, String> {
        let cluster = consensus.identity().cluster();
        let previous = within(occasion.timeout(), self.store.read()).await?;
        let stored = self.label_of(previous.as_ref()).await?;
        let own = stored.filter(|label| label.cluster == cluster);
        let age = own
            .filter(|label| !label.is_final)
            .and_then(|label| clock::wall_now().checked_sub(label.saved_at));
        if let Some(age) = age.filter(|age| *age < interval) {
            return Ok(Replaced::NotDue(interval - age));
        }
        let saves = *consensus.ledger().saves().borrow();
        let has_lead = self.hold.is_none();
        let needs_record = has_lead || saves.has_lead() || saves.is_awaited();
        let mut begun = None;
        match occasion {
            Occasion::Running(submitter)
                if needs_record && submitter.level() >= Level::of_saves() =>
            {
                if let Some((label, bytes)) = stored.zip(previous.as_ref()).filter(|_| has_lead) {
                    self.shorten_wait(consensus, submitter, &label, bytes).await?;
                }
                // This commit also proves that no later leader has saved what was just read.
                let stamp = take_step(submitter, SaveStep::Begin { cluster, has_lead }).await?;
                begun = Some((submitter, stamp));
            }
            Occasion::End { .. }
                if own.as_ref().and_then(id_of).is_some_and(|id| !saves.contains(id)) =>
            {
                return Err("another leader has saved a newer one".to_owned());
            }
            Occasion::Running(_) | Occasion::End { .. } => {}
        }
        let bytes = self.write(consensus, occasion, previous).await?;
        if let Some((submitter, stamp)) = begun {
            take_step(submitter, SaveStep::Landed { stamp, has_lead }).await?;
        }
        Ok(Replaced::Saved { bytes })
    }

    /// Shortens the cold-start wait, if the stored checkpoint bounds what its cluster has granted.
    async fn shorten_wait(
        &self,
        consensus: &Consensus,
        submitter: &Submitter,
        label: &Label,
        bytes: &[u8],
    ) -> Result<(), String> {
        let Some(id) = id_of(label).filter(|_| shortens_wait(label, consensus)) else {
            return Ok(());
        };
        let is_known = consensus.ledger().saves().borrow().contains(id);
        if !is_known {
            predecessor::merge(submitter, self.decode(bytes.to_vec()).await??).await?;
        }
        take_step(submitter, SaveStep::Restored(id)).await?;
        take_step(submitter, shortened_wait(label, label.lead)).await?;
        events::info!(
            "long limits count what the previous cluster may have granted after its last save"
        );
        Ok(())
    }

    /// Writes the ledger in place of `previous`, and returns the size of the checkpoint.
    async fn write(
        &self,
        consensus: &Consensus,
        occasion: Occasion<'_>,
        previous: Option<Vec<u8>>,
    ) -> Result<usize, String> {
        let is_final = matches!(occasion, Occasion::End { is_final: true });
        // Read in this order, a later entry can only make the charges count for longer.
        let (_, stamped_before) = consensus.ledger().newest_stamp();
        let mut ledger = consensus.ledger().copy();
        let (_, stamped_at) = consensus.ledger().newest_stamp();
        let saved_at =
            clock::wall_now().saturating_sub(self.clock.now().saturating_since(stamped_at));
        // The charges for which this cluster still waits are missing in the next one, too.
        let (left_out_for, losses) = ledger.missing();
        let lead = ledger.lead().filter(|_| self.hold.is_none()).map(|mut lead| {
            lead.paced_for += stamped_at.saturating_since(stamped_before);
            lead
        });
        let cluster = consensus.identity().cluster();
        let label = Label { cluster, saved_at, is_final, left_out_for, losses, lead };
        let format = Arc::clone(&self.checkpoints.format);
        let max_bytes = self.store.max_bytes();
        // After a disorderly end, the next cluster's cold-start wait covers shorter windows.
        let min_window = if is_final { Duration::ZERO } else { self.hold.unwrap_or(SHORT_WINDOW) };
        let encoded = compute(move || {
            if !is_final && lead.is_some() {
                ledger.charge_announced();
            }
            format.encode(&ledger, label, min_window, max_bytes)
        });
        let encoded = encoded.await??;
        within(occasion.timeout(), self.store.swap(previous, encoded.bytes.clone())).await?;
        self.warn(self.describe_overflow(&encoded), Some(&encoded));
        let bytes = encoded.bytes.len();
        if is_final {
            let checkpoint = &self.checkpoints.place;
            events::info!(%checkpoint, bytes, "saved the final checkpoint");
        }
        *self.written.lock() = Some(Written { bytes: encoded.bytes, label });
        Ok(bytes)
    }

    /// The label of the stored checkpoint. Fails if the checkpoint is unreadable, and so must not
    /// be replaced.
    async fn label_of(&self, bytes: Option<&Vec<u8>>) -> Result<Option<Label>, String> {
        let own = self
            .written
            .lock()
            .as_ref()
            .filter(|written| Some(&written.bytes) == bytes)
            .map(|written| written.label);
        if own.is_some() {
            return Ok(own);
        }
        let Some(bytes) = bytes.filter(|bytes| !bytes.is_empty()).cloned() else { return Ok(None) };
        let format = Arc::clone(&self.checkpoints.format);
        let label = compute(move || format.label(&bytes)).await?;
        label.map(Some).map_err(|problem| {
            format!(
                "{problem}; it stays untouched, and no other is saved until you {}",
                self.removal()
            )
        })
    }

    /// How an operator removes the checkpoint.
    pub(super) fn removal(&self) -> String {
        match &self.store {
            Store::File(_) => "move the file away".to_owned(),
            Store::Secret(name, api) => format!(
                r#"run `kubectl patch secret {name} --namespace {} -p '{{"data":null}}'`"#,
                api.namespace()
            ),
        }
    }

    /// Whether the charges that had no room outlast the stated wait of the next cluster.
    fn loses_charges(&self, encoded: &Encoded) -> bool {
        self.hold.is_some_and(|hold| encoded.left_out_for > hold)
    }

    fn describe_overflow(&self, encoded: &Encoded) -> Option<String> {
        let rest = if self.loses_charges(encoded) {
            "they outlast `cold_start_hold`, so a new cluster could grant them again: remove that \
             setting, or use a file, which has more room"
        } else if encoded.left_out_for > SHORT_WINDOW {
            "they are of long windows, and a new cluster holds all such windows back until they \
             have passed: use data directories, or a file, which has more room"
        } else {
            "a new cluster waits until they have passed"
        };
        let most = self.store.max_bytes() >> 20;
        (encoded.left_out > 0).then(|| {
            format!(
                "the checkpoint is full at {most} MiB, and leaves the shortest charges out; {rest}"
            )
        })
    }

    fn warn_of_failure(&self, error: &str) {
        self.warn(Some(format!("cannot save the checkpoint: {error}")), None);
    }

    /// Records the result of an attempt, and logs it if it has changed. `saved` is `None` if the
    /// attempt has failed.
    fn warn(&self, warning: Option<String>, saved: Option<&Encoded>) {
        let previous = {
            let mut health = self.health.lock();
            health.is_failing = saved.is_none();
            let harmless = self.hold.unwrap_or(SHORT_WINDOW);
            health.loses_charges = saved.is_some_and(|saved| saved.left_out_for > harmless);
            std::mem::replace(&mut health.warning, warning.clone())
        };
        let checkpoint = &self.checkpoints.place;
        let left_out = saved.map(|saved| saved.left_out).filter(|count| *count > 0);
        match warning {
            _ if warning == previous => {}
            Some(warning) => events::warn!(%checkpoint, left_out, "{warning}"),
            None => events::info!(%checkpoint, "the checkpoint is saved whole again"),
        }
    }
}

/// Commits a step as the leader, and returns its stamp.
async fn take_step(submitter: &Submitter, step: SaveStep) -> Result<LedgerTime, String> {
    let outcome =
        submitter.submit_as_leader(step.into()).await.map_err(|error| error.to_string())?;
    let CommandOutcome::Saves((stamp, _)) = outcome else {
        return Err(format!("the ledger returned an unexpected answer: {outcome:?}"));
    };
    Ok(stamp)
}

async fn within<T>(
    limit: Duration,
    request: impl Future<Output = Result<T, String>>,
) -> Result<T, String> {
    clock::timeout(limit, request).await.unwrap_or_else(|late| Err(late.to_string()))
}

pub(super) async fn compute<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, String> {
    tokio::task::spawn_blocking(work).await.map_err(|error| error.to_string())
}
