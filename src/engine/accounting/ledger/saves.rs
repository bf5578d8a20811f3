//! What the ledger knows of the checkpoint, and the bound on the charges that the checkpoint lacks.
//!
//! ```text
//!   read the stored one ──► Begin ──► copy the ledger ──► replace the stored one ──► Landed
//! ```
//!
//! A long limit is charged only within its [lead](crate::accounting::limiter::Loss). A larger
//! demand is **announced** instead. Each checkpoint counts an announced cost as charged, so the
//! demand may be charged as soon as one of them has landed.
//!
//! Promises: a long limit has no charges beyond those of the stored checkpoint and the lead that
//! this checkpoint states. An overage is the exception, because its call has run already.

use std::time::Duration;

use super::cold_start::ColdStart;
use super::{CommandOutcome, Ledger, LedgerSnapshot};
use crate::accounting::limiter::{Limiter, Loss, Losses};
use crate::base::fault::Fault;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::grant::{ClusterId, LogIndex};
use crate::model::key::ConnectionKey;

/// For how long an announced cost may be charged.
const ANNOUNCEMENT_LASTS: Duration = Duration::from_secs(60);

/// For how long a demand waits for a save as it waits for a commit. After that, the demand is
/// refused as if its limit were full.
const SAVE_PATIENCE: Duration = Duration::from_secs(3);

/// The retry delay of a demand whose save is overdue.
const RETRY_IF_OVERDUE: Duration = Duration::from_secs(1);

/// Identifies one checkpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SaveId {
    /// The cluster that has saved the checkpoint.
    pub cluster: ClusterId,
    /// The checkpoint has all entries before this stamp.
    pub stamp: LedgerTime,
}

/// A step of saving a checkpoint, or of continuing from one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum SaveStep {
    /// Changes nothing.
    #[default]
    Poll,
    /// Asks the leader to save soon.
    Request,
    /// The leader is about to copy the ledger.
    Begin {
        /// The leader's cluster.
        cluster: ClusterId,
        /// Whether long limits keep within their lead from now on.
        has_lead: bool,
    },
    /// The checkpoint is stored.
    Landed {
        /// The stamp of its `Begin`.
        stamp: LedgerTime,
        /// Whether the checkpoint states a lead. If not, charges are no longer bounded.
        has_lead: bool,
    },
    /// The ledger has all charges of this checkpoint of a previous cluster.
    Restored(SaveId),
    /// Replaces a cold-start wait of whole windows by one for only what is missing. Long limits are
    /// not charged until the next checkpoint has landed, because the stored one states no lead of
    /// this cluster.
    ShortenWait {
        /// For how long charges may count of which nothing is known.
        at_most: Duration,
        /// The unsaved charges of previous clusters.
        losses: Losses,
    },
    /// Ends the cold-start wait, because an operator has ruled out missing charges.
    EndWait,
}

/// How far the charges may be ahead of one checkpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lead {
    /// The stamp of the checkpoint's [`SaveId`].
    pub stamp: LedgerTime,
    /// For how long the pace had run when the ledger was copied.
    pub paced_for: Duration,
    /// See [`Loss::has_leases`].
    pub has_leases: bool,
}

impl Lead {
    /// What may be missing if the cluster has granted for at most `span` after the copy.
    #[must_use]
    pub const fn lost_after(self, span: Duration) -> Loss {
        let paced_for = self.paced_for.saturating_add(span);
        Loss { age: Duration::ZERO, parts: 1, paced_for, has_leases: self.has_leases }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
enum Pace {
    /// No checkpoint states a lead.
    #[default]
    Unbounded,
    /// The stored checkpoint is that of a previous cluster.
    Stopped,
    Since(LedgerTime),
}

/// The ledger's record of its checkpoints.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Saves {
    begun: Option<SaveId>,
    restored: Option<SaveId>,
    /// The stored checkpoint has all entries before this stamp.
    saved_until: LedgerTime,
    /// The last stamp at which a demand or an operator began to wait for a save.
    requested_at: Option<LedgerTime>,
    pace: Pace,
    /// When a client first asked for a lease of a long limit.
    leased_since: Option<LedgerTime>,
}

impl Saves {
    /// Whether long limits keep within their lead.
    #[must_use]
    pub fn has_lead(&self) -> bool {
        self.pace != Pace::Unbounded
    }

    /// Whether a demand or an operator waits for a save.
    #[must_use]
    pub fn is_awaited(&self) -> bool {
        self.pace == Pace::Stopped || self.requested_at.is_some_and(|at| at >= self.saved_until)
    }

    /// Whether the ledger has all charges of this checkpoint.
    #[must_use]
    pub fn contains(&self, id: SaveId) -> bool {
        let is_own = |begun: SaveId| begun.cluster == id.cluster && begun.stamp >= id.stamp;
        self.restored == Some(id) || self.begun.is_some_and(is_own)
    }

    pub(super) fn request(&mut self, at: LedgerTime) {
        self.requested_at = self.requested_at.max(Some(at));
    }

    /// Whether leases may grow. A checkpoint must state them first.
    pub(super) fn admits_leases(&mut self, limiter: &Limiter, now: LedgerTime) -> bool {
        if !limiter.has_long_limit() || !self.has_lead() {
            return true;
        }
        let since = *self.leased_since.get_or_insert(now);
        self.request(since);
        self.pace != Pace::Stopped && since < self.saved_until
    }

    fn begun_at(&self) -> LedgerTime {
        self.begun.map_or(LedgerTime::ZERO, |begun| begun.stamp)
    }
}

/// A sum of costs, and the stamp of the last one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Stamped {
    cost: Cost,
    stamp: LedgerTime,
}

/// What an account has charged or announced since the last checkpoint.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Unsaved {
    /// The charges from before the last `Begin`. They are saved when that checkpoint lands.
    earlier: Stamped,
    later: Stamped,
    announced: Stamped,
}

/// How a demand waits for a save.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SaveWait {
    Brief,
    Overdue { retry_at: LedgerTime },
}

impl Unsaved {
    /// The most that `limiter` may be charged at `now` without a further save.
    pub(super) fn allowance(&self, saves: &Saves, limiter: &Limiter, now: LedgerTime) -> Cost {
        let since = match saves.pace {
            _ if Fault::LeadUnbounded.is_planted() => return Cost::MAX,
            Pace::Unbounded => return Cost::MAX,
            Pace::Stopped => return Cost::ZERO,
            Pace::Since(since) => since,
        };
        let unsaved = [self.earlier, self.later].into_iter().filter(|part| part.stamp >= since);
        let lead = limiter.lead(now.saturating_since(since));
        unsaved.fold(lead, |left, part| left - part.cost) + self.credit(saves, now)
    }

    /// Counts a charge.
    pub(super) fn count(&mut self, saves: &Saves, now: LedgerTime, cost: Cost) {
        let credited = cost.min(self.credit(saves, now));
        self.announced.cost = self.announced.cost - credited;
        if self.later.stamp < saves.begun_at() {
            let unsaved = |part: Stamped| {
                if part.stamp < saves.saved_until { Cost::ZERO } else { part.cost }
            };
            let cost = unsaved(self.earlier) + unsaved(self.later);
            self.earlier = Stamped { cost, stamp: self.later.stamp };
            self.later.cost = Cost::ZERO;
        }
        self.later = Stamped { cost: self.later.cost + (cost - credited), stamp: now };
    }

    /// Announces `cost`, unless an announcement is waiting for its save. Replacing that one could
    /// keep each save from covering it.
    pub(super) fn announce(&mut self, saves: &Saves, now: LedgerTime, cost: Cost) -> SaveWait {
        if self.announcement(now).is_none_or(|announced| announced.stamp < saves.saved_until) {
            self.announced = Stamped { cost, stamp: now };
        }
        if now < self.announced.stamp + SAVE_PATIENCE {
            SaveWait::Brief
        } else {
            SaveWait::Overdue { retry_at: now + RETRY_IF_OVERDUE }
        }
    }

    /// When the announcement was made, if there is one.
    pub(super) fn announced_at(&self, now: LedgerTime) -> Option<LedgerTime> {
        self.announcement(now).map(|announced| announced.stamp)
    }

    /// Counts the announcement as a charge, because the rest of the log may be lost.
    pub(super) fn charge_announced(&mut self, limiter: &mut Limiter, now: LedgerTime) {
        if let Some(Stamped { cost, stamp }) = self.announcement(now)
            && !Fault::AnnouncementNotSaved.is_planted()
        {
            limiter.charge_in_advance(now, stamp + ANNOUNCEMENT_LASTS, cost);
        }
        self.announced = Stamped::default();
    }

    fn announcement(&self, now: LedgerTime) -> Option<Stamped> {
        let Stamped { cost, stamp } = self.announced;
        (cost != Cost::ZERO && now < stamp + ANNOUNCEMENT_LASTS).then_some(self.announced)
    }

    /// The announced cost that the stored checkpoint counts.
    fn credit(&self, saves: &Saves, now: LedgerTime) -> Cost {
        let saved = self.announcement(now).filter(|announced| announced.stamp < saves.saved_until);
        saved.map_or(Cost::ZERO, |announced| announced.cost)
    }
}

impl Ledger {
    /// The ledger's record of its checkpoints.
    #[must_use]
    pub const fn saves(&self) -> &Saves {
        &self.saves
    }

    pub(super) fn take_save_step(&mut self, index: LogIndex, step: &SaveStep) -> CommandOutcome {
        let now = self.now;
        let saves = &mut self.saves;
        match *step {
            SaveStep::Poll => {}
            SaveStep::Request => saves.request(now),
            SaveStep::Begin { cluster, has_lead } => {
                saves.begun = Some(SaveId { cluster, stamp: now });
                if has_lead && saves.pace == Pace::Unbounded {
                    saves.pace = Pace::Since(now);
                }
            }
            SaveStep::Landed { stamp, has_lead } => {
                saves.saved_until = saves.saved_until.max(stamp);
                saves.pace =
                    if has_lead { Pace::Since(saves.saved_until) } else { Pace::Unbounded };
            }
            SaveStep::Restored(id) => saves.restored = Some(id),
            SaveStep::ShortenWait { at_most, losses } => {
                if self.cold_start.is_some_and(ColdStart::is_whole) {
                    saves.pace = Pace::Stopped;
                    self.cold_start = Some(ColdStart::new(now, at_most, self.level).with(losses));
                    self.policies.reopen(index, now);
                }
            }
            SaveStep::EndWait => {
                self.cold_start = None;
                self.policies.reopen(index, now);
            }
        }
        CommandOutcome::Saves((now, self.saves.saved_until))
    }

    /// Counts all announcements as charges.
    pub(super) fn charge_announced(&mut self) {
        let now = self.now;
        let announcing = self.snapshot().announcing();
        for key in announcing {
            self.change_account(&key, |account, _| account.charge_announced(now));
        }
    }
}

impl LedgerSnapshot {
    /// Counts all announcements as charges, for a checkpoint after which the cluster may grant.
    pub fn charge_announced(&mut self) {
        let now = self.head.now;
        for key in self.announcing() {
            self.accounts.get_or_default(&key).charge_announced(now);
        }
    }

    /// The lead that a checkpoint of this snapshot may state, if charges are bounded.
    #[must_use]
    pub fn lead(&self) -> Option<Lead> {
        let Saves { begun, pace, leased_since, .. } = self.head.saves;
        let stamp = begun?.stamp;
        let since = match pace {
            Pace::Unbounded => return None,
            Pace::Stopped => stamp,
            Pace::Since(since) => since,
        };
        let paced_for = self.head.now.saturating_since(since);
        Some(Lead { stamp, paced_for, has_leases: leased_since.is_some() })
    }

    /// What this ledger lacks of previous clusters: for how long charges may count of which nothing
    /// is known, and the losses.
    #[must_use]
    pub fn missing(&self) -> (Duration, Losses) {
        self.head.cold_start.map(|wait| wait.rest_at(self.head.now)).unwrap_or_default()
    }

    fn announcing(&self) -> Vec<ConnectionKey> {
        let all = self.accounts.unordered();
        let announcing = all.filter(|(_, account)| account.announced_at(self.head.now).is_some());
        announcing.map(|(key, _)| key.clone()).collect()
    }
}
