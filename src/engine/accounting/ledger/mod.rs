//! The ledger: the replicated state machine that counts every charge, in the order of the log.
//!
//! Owners decide from copies that may be outdated, and an owner may be replaced at any time. So an
//! owner only proposes, and the ledger decides whether a limit has capacity.
//!
//! Terms:
//!
//! - An **account** is the ledger's record of one connection or scope: its limiter, its open
//!   permits and the leases of its clients.
//! - A **stamp** is the ledger time of a log entry. The leader chooses the stamp.
//! - A **demand** asks for slots, and a **charge** counts them against the account's limits.
//! - A **verdict** is the ledger's answer to one proposal.
//! - A **member** is a run of a node that owns connections.
//!
//! A demand passes these steps:
//!
//! 1. `steps` advances ledger time to the entry's stamp, and executes the entry's commands.
//! 2. `batches` checks that the batch is new, and that its sender owns the connection.
//! 3. `account` applies the returns and reports, and charges as much of the demand as fits. For
//!    calls with scopes or concurrency slots, `scoped` decides what fits.
//! 4. `steps` deletes the accounts that have expired.
//!
//! Promises:
//!
//! - In ledger time, no window exceeds its limit, whatever the owners propose.
//! - The same log gives the same state, outcomes and snapshots.
//! - A batch is applied once, even if it arrives repeatedly.
//!
//! Must not: know the waiting requests, or read a clock. Time comes with the entries.

mod account;
mod accounts;
mod batches;
mod cold_start;
mod command;
mod consistency;
mod declared;
mod export;
mod files;
mod import;
mod inheritance;
mod leader_clock;
mod level;
mod members;
mod outcome;
mod permits;
mod policies;
mod reach;
mod restore;
mod resumption;
mod saves;
mod scoped;
mod setting;
mod snapshot;
mod steps;
mod upstreams;
mod waits;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

pub use self::command::{
    Action, Adjustment, Batch, BatchNumber, ChargeStart, Command, Demand, LedgerEntry, PermitId,
    Proposal, Reconcile, Release, SlotReturn,
};
pub use self::export::{ExportCursor, ExportPage, ExportRequest, StateEntry};
pub use self::files::{FileReport, FilesStatus, MAX_FILES, REPORT_INTERVAL};
pub use self::import::Import;
pub use self::leader_clock::LeaderClock;
pub use self::level::{Level, UnknownLevel, UpgradeNeeded};
pub use self::outcome::{AdjustmentOutcome, CommandOutcome, Merged, Verdict};
pub use self::policies::{ListedPolicy, MAX_POLICIES, MAX_RESOURCES, Policies};
pub use self::reach::Reach;
pub use self::restore::Restore;
pub use self::resumption::Extent;
pub use self::saves::{Lead, SaveId, SaveStep, Saves};
pub use self::scoped::{Charged, ScopeSlots, ScopedCall, ScopedSlots, ScopedVerdict};
pub use self::setting::{Fingerprint, Setting, Subject};
pub use self::snapshot::{LedgerSnapshot, SnapshotChunk};
pub use self::steps::EntrySteps;
pub use self::upstreams::MAX_NAME_BYTES;
pub use self::upstreams::{
    CredentialKey, DefinitionTooLong, InvalidUpstreamName, MAX_UPSTREAMS, RegisteredUpstream,
    RegisteredUpstreams, UpstreamChanges, UpstreamDefinition, UpstreamName,
};

use self::account::Account;
use self::accounts::Accounts;
pub use self::cold_start::ColdStart;
use self::declared::Declared;
use self::import::Imported;
use self::members::{Member, build_ring};
use self::steps::{BatchProgress, BeforeEntry};
use crate::accounting::allocation::{ClientId, Token};
use crate::accounting::limiter::Limiter;
use crate::base::fault::Fault;
use crate::base::time::LedgerTime;
use crate::model::grant::{Epoch, LogIndex, NodeId};
use crate::model::key::ConnectionKey;
use crate::model::policy::Policy;
use crate::model::ring::Ring;

/// The time between two ticks. The shorter interval applies while expired accounts are left,
/// because one entry deletes a limited number of accounts.
const TICK_INTERVAL: Duration = Duration::from_secs(1);
const EXPIRY_TICK_INTERVAL: Duration = Duration::from_millis(5);

/// The most accounts that one entry deletes, so that many connections expiring together delay no
/// other work. An entry also deletes one for each account that it opens.
const MAX_PRUNED_PER_ENTRY: usize = 512;

/// The average memory per connection, in bytes, above which [`Ledger::weight`] exceeds the number
/// of connections.
const EXPECTED_BYTES_PER_CONNECTION: usize = 4096;

/// The memory of an account, its key and its entries in the map and the order of expiry, in bytes.
const BYTES_PER_ACCOUNT: usize = size_of::<Account>() + 120;

/// The replicated state machine.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Ledger {
    level: Level,
    now: LedgerTime,
    epoch: Epoch,
    members: BTreeMap<NodeId, Member>,
    /// The last members that were marked down with charges in their last batch, oldest first.
    departed: Vec<Member>,
    accounts: Accounts,
    /// Memory of the accounts beyond their own size. Derived from the accounts.
    heap_bytes: usize,
    /// `None` as soon as the cold-start wait has ended.
    cold_start: Option<ColdStart>,
    saves: Saves,
    policies: Policies,
    upstreams: RegisteredUpstreams,
    /// The settings files of the nodes, and what they have set.
    declared: Arc<Declared>,
    imported: Arc<Imported>,
    /// How many charges exceeded a limit. Every such charge is a bug.
    limit_violations: u64,
    /// Lists each account once, under the time at which to check whether the account has expired.
    /// Derived from the accounts.
    expiries: BTreeSet<(LedgerTime, ConnectionKey)>,
    /// Derived from the members.
    ring: Ring,
    /// Only set between the steps of a large entry.
    before_entry: Option<BeforeEntry>,
}

impl Ledger {
    /// An empty ledger.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Applies all [steps](EntrySteps) of the entry at `index` of the log. Returns one outcome for
    /// each of its commands. The entry must have passed [`LedgerEntry::check`].
    pub fn apply(&mut self, index: LogIndex, entry: &LedgerEntry) -> Vec<CommandOutcome> {
        let mut steps = EntrySteps::new(index, entry);
        loop {
            if let Some(outcomes) = steps.advance(self) {
                return outcomes;
            }
        }
    }

    /// Applies a command. Returns `None` for a batch with proposals left for the next step.
    fn execute(
        &mut self,
        index: LogIndex,
        command: &Command,
        progress: &mut BatchProgress<'_>,
    ) -> Option<CommandOutcome> {
        Some(match command {
            Command::Join { incarnation, shards, seen } => {
                self.join(index, *incarnation, *shards, *seen)
            }
            Command::MarkDown { incarnation } => self.mark_down(index, *incarnation),
            Command::Propose(batch) => self.apply_batch(batch, progress)?,
            Command::Tick => CommandOutcome::Ticked,
            Command::ColdStartWait { at_most } => self.begin_cold_start_wait(*at_most),
            Command::RaiseLevel { to } => {
                self.level = self.level.max(*to);
                CommandOutcome::LevelRaised { level: self.level }
            }
            Command::SetLimits { pattern, limits, is_partial } => {
                let policy = Policy { limits: limits.clone(), is_partial: *is_partial };
                self.set_limits(index, pattern, policy)
            }
            Command::DeleteLimits { pattern } => {
                self.disown(&Subject::Limits(pattern.clone()));
                CommandOutcome::LimitsDeleted { were_set: self.policies.delete(index, pattern) }
            }
            Command::SetResource { key, limits, settings } => {
                self.set_resource(index, key, limits.as_ref(), *settings)
            }
            Command::SetUpstream { name, upstream, only_if_new } => {
                // The key is random. If it is the same, this is a retry of the registration.
                let is_other = |previous: &RegisteredUpstream| {
                    previous.credential_key != upstream.credential_key
                };
                if *only_if_new && self.upstreams.get(name.as_str()).is_some_and(is_other) {
                    return Some(CommandOutcome::UpstreamExists);
                }
                self.disown(&Subject::Upstream(name.clone()));
                let set = self.upstreams.set(index, name, upstream);
                set.map_or_else(
                    |max| CommandOutcome::TooManyUpstreams { max },
                    |has_replaced| CommandOutcome::UpstreamSet { has_replaced, at: index },
                )
            }
            Command::DeleteUpstream { name } => {
                self.disown(&Subject::Upstream(name.clone()));
                let was_set = self.upstreams.delete(index, name);
                CommandOutcome::UpstreamDeleted { was_set, at: index }
            }
            Command::Restore(restore) => {
                self.restore(restore);
                CommandOutcome::Ticked
            }
            Command::Declare(report) => CommandOutcome::Merged(self.declare(index, report)),
            Command::Calendar(change) => {
                self.policies.change_calendar(index, change);
                CommandOutcome::Ticked
            }
            Command::Import(import) => CommandOutcome::Merged(self.import(index, import)),
            Command::Save(step) => self.take_save_step(index, step),
        })
    }

    /// Changes the limiter of a connection by a command that does not come from its owner.
    fn change_limiter<T>(
        &mut self,
        key: &ConnectionKey,
        change: impl FnOnce(&mut Limiter) -> T,
    ) -> T {
        let account = self.accounts.get_or_default(key);
        account.follow_level(self.level);
        self.heap_bytes -= account.heap_bytes();
        if let Some(calendar) = self.policies.calendar() {
            account.limiter.follow(calendar);
        }
        let result = change(&mut account.limiter);
        if let Some(calendar) = self.policies.calendar() {
            account.limiter.follow(calendar);
        }
        account.list(key, self.now, &mut self.expiries);
        self.heap_bytes += account.heap_bytes();
        result
    }

    fn remove_account(&mut self, key: &ConnectionKey) {
        self.heap_bytes -= self.accounts.get(key).map_or(0, Account::heap_bytes);
        self.accounts.remove(key);
    }

    /// Begins a cold-start wait, unless the current wait ends later.
    fn begin_cold_start_wait(&mut self, at_most: Duration) -> CommandOutcome {
        if self.saves.has_lead() {
            self.charge_announced();
        }
        let cold_start = ColdStart::new(self.now, at_most, self.level);
        if self.cold_start.is_none_or(|previous| previous.ends_at() <= cold_start.ends_at()) {
            self.cold_start = Some(cold_start);
        }
        CommandOutcome::ColdStartWaitBegun
    }

    /// Deletes expired accounts, in order of expiry, and a cold-start wait that has ended.
    fn prune(&mut self, at_most: usize) {
        self.cold_start.take_if(|cold_start| cold_start.is_over(self.now));
        for _ in 0..at_most {
            if !self.has_expired() {
                break;
            }
            let Some((listed_at, key)) = self.expiries.pop_first() else { break };
            let Some(account) = self.accounts.get(&key) else { continue };
            debug_assert!(
                account.listed_at == listed_at || Fault::FailedOwnerRefunded.is_planted(),
                "an account knows its position in the order of expiry"
            );
            let expires_at = account.expires_at();
            if expires_at <= self.now {
                self.remove_account(&key);
            } else {
                self.accounts.get_or_default(&key).listed_at = expires_at;
                self.expiries.insert((expires_at, key));
            }
        }
    }

    /// The level by which the next entry is applied.
    #[must_use]
    pub const fn level(&self) -> Level {
        self.level
    }

    /// Ledger time: the stamp of the newest entry.
    #[must_use]
    pub fn now(&self) -> LedgerTime {
        self.before_entry.as_ref().map_or(self.now, |before| before.now)
    }

    /// The current ring.
    #[must_use]
    pub const fn ring(&self) -> &Ring {
        &self.ring
    }

    /// A copy of a connection's limiter; `None` if the connection is not tracked.
    #[must_use]
    pub fn limiter(&self, key: &ConnectionKey) -> Option<Limiter> {
        let mut copy = match self.before_entry.as_ref().and_then(|before| before.limiters.get(key))
        {
            Some(limiter) => limiter.clone()?,
            None => self.accounts.get(key)?.limiter.clone(),
        };
        if let Some(calendar) = self.policies.calendar() {
            copy.follow(calendar);
        }
        Some(copy)
    }

    /// The run of a client that has the lease with this id.
    #[must_use]
    pub fn lease_holder(&self, key: &ConnectionKey, lease: ClientId) -> Option<Token> {
        self.accounts.get(key)?.lease_holder(lease)
    }

    /// The policies.
    #[must_use]
    pub const fn policies(&self) -> &Policies {
        &self.policies
    }

    /// The registered upstreams.
    #[must_use]
    pub const fn upstreams(&self) -> &RegisteredUpstreams {
        &self.upstreams
    }

    /// How many charges exceeded a limit. Every such charge is a bug in the ledger.
    #[must_use]
    pub const fn limit_violations(&self) -> u64 {
        self.limit_violations
    }

    /// Whether expired accounts are left for the next entry to delete.
    fn has_expired(&self) -> bool {
        self.expiries.first().is_some_and(|&(at, _)| at <= self.now)
    }

    /// How long after one [`Command::Tick`] the leader commits the next, while any connection is
    /// tracked. Ticks advance ledger time.
    #[must_use]
    pub fn tick_interval(&self) -> Duration {
        if self.has_expired() { EXPIRY_TICK_INTERVAL } else { TICK_INTERVAL }
    }

    /// The cold-start wait, until the wait has ended for all connections.
    #[must_use]
    pub const fn cold_start(&self) -> Option<ColdStart> {
        self.cold_start
    }

    /// The approximate memory use of all accounts, in bytes.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.accounts.len() * BYTES_PER_ACCOUNT + self.heap_bytes
    }

    /// The number of connections that counts against the configured maximum. It is higher than the
    /// number of tracked connections if these use more than 4 KiB each on average.
    #[must_use]
    pub fn weight(&self) -> usize {
        self.tracked().max(self.bytes() / EXPECTED_BYTES_PER_CONNECTION)
    }

    /// How many connections the ledger tracks.
    #[must_use]
    pub fn tracked(&self) -> usize {
        self.accounts.len()
    }
}

#[cfg(test)]
mod tests;
