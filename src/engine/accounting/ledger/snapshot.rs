//! Snapshots of the ledger, in chunks for the disk or another node.
//!
//! Promises: taking a snapshot costs microseconds for any number of connections, because it shares
//! their accounts with the ledger; equal ledgers have equal chunks, whatever their history.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::account::Account;
use super::accounts::Accounts;
use super::cold_start::ColdStart;
use super::declared::Declared;
use super::import::Imported;
use super::upstreams::{RegisteredUpstreams, UpstreamChanges};
use super::{BYTES_PER_ACCOUNT, Ledger, Level, Member, Policies, Saves, build_ring};
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::ignored::IgnoredReading;
use crate::base::time::LedgerTime;
use crate::model::grant::{Epoch, LogIndex, NodeId};
use crate::model::key::ConnectionKey;
use crate::model::rate::RateLimit;

/// A chunk ends with the account that brings the chunk to this size in memory. An encoded chunk is
/// several times smaller.
const CHUNK_BYTES: usize = 4 << 20;

/// An immutable copy of the ledger.
#[derive(Debug, Clone, Default)]
pub struct LedgerSnapshot {
    pub(super) head: Head,
    pub(super) upstreams: RegisteredUpstreams,
    pub(super) accounts: Accounts,
}

/// Everything except the accounts, the upstreams and the derived fields.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Head {
    pub(super) level: Level,
    pub(super) now: LedgerTime,
    epoch: Epoch,
    members: BTreeMap<NodeId, Member>,
    #[cfg_attr(feature = "serde", serde(rename = "hold"))]
    pub(super) cold_start: Option<ColdStart>,
    pub(super) policies: Policies,
    limit_violations: u64,
    #[cfg_attr(feature = "serde", serde(with = "Since::<10>"))]
    pub(super) declared: Arc<Declared>,
    #[cfg_attr(feature = "serde", serde(with = "Since::<10>"))]
    pub(super) imported: Arc<Imported>,
    #[cfg_attr(feature = "serde", serde(with = "Since::<18>"))]
    departed: Vec<Member>,
    #[cfg_attr(feature = "serde", serde(with = "Since::<20>"))]
    pub(super) saves: Saves,
}

/// One part of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SnapshotChunk(pub(super) ChunkContent);

#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) enum ChunkContent {
    /// The first chunk.
    Head(Box<Head>),
    /// Some of the accounts.
    Accounts(Vec<(ConnectionKey, Account)>),
    /// All upstreams, as changes of an empty ledger. Missing if none was ever registered.
    Upstreams(UpstreamChanges),
}

impl Ledger {
    /// A snapshot of the current state.
    #[must_use]
    pub fn snapshot(&self) -> LedgerSnapshot {
        let Self {
            level, now, epoch, ref members, cold_start, ref policies, limit_violations, ..
        } = *self;
        let members = members.clone();
        let policies = policies.clone();
        let declared = Arc::clone(&self.declared);
        let imported = Arc::clone(&self.imported);
        let head = Head {
            level,
            now,
            epoch,
            members,
            cold_start,
            policies,
            limit_violations,
            declared,
            imported,
            departed: self.departed.clone(),
            saves: self.saves,
        };
        let upstreams = self.upstreams.clone();
        let accounts = self.accounts.clone();
        LedgerSnapshot { head, upstreams, accounts }
    }

    /// Sets the fields of the head, but not the ring that is derived from them.
    pub(super) fn set_head(&mut self, head: Head) {
        Head {
            level: self.level,
            now: self.now,
            epoch: self.epoch,
            members: self.members,
            cold_start: self.cold_start,
            policies: self.policies,
            limit_violations: self.limit_violations,
            declared: self.declared,
            imported: self.imported,
            departed: self.departed,
            saves: self.saves,
        } = head;
    }
}

impl LedgerSnapshot {
    /// The readings that following limits have ignored, with their connections or scopes.
    pub fn ignored_readings(
        &self,
    ) -> impl Iterator<Item = (&ConnectionKey, RateLimit, IgnoredReading)> {
        self.accounts.iter().flat_map(|(key, account)| {
            account
                .limiter
                .ignored_readings(self.head.now)
                .map(move |(limit, reading)| (key, limit, reading))
        })
    }

    /// The chunks of the snapshot. [`Self::add`] them in this order to an empty snapshot.
    pub fn into_chunks(self) -> impl Iterator<Item = SnapshotChunk> {
        self.into_chunks_of(CHUNK_BYTES)
    }

    /// Like [`Self::into_chunks`], with accounts of about this size in memory in each chunk.
    pub(super) fn into_chunks_of(self, chunk_bytes: usize) -> impl Iterator<Item = SnapshotChunk> {
        let mut accounts = self.accounts.into_copies();
        let chunks = std::iter::from_fn(move || {
            let mut chunk = Vec::new();
            let mut bytes = 0;
            while bytes < chunk_bytes
                && let Some((key, account)) = accounts.next()
            {
                bytes += BYTES_PER_ACCOUNT + account.heap_bytes();
                chunk.push((key, account));
            }
            (!chunk.is_empty()).then_some(ChunkContent::Accounts(chunk))
        });
        let upstreams = (self.upstreams.changed_at() != LogIndex::default()).then(|| {
            ChunkContent::Upstreams(self.upstreams.changes_since(&RegisteredUpstreams::default()))
        });
        std::iter::once(ChunkContent::Head(Box::new(self.head)))
            .chain(upstreams)
            .chain(chunks)
            .map(SnapshotChunk)
    }

    /// Adds the next chunk.
    pub fn add(&mut self, chunk: SnapshotChunk) {
        match chunk.0 {
            ChunkContent::Head(head) => self.head = *head,
            ChunkContent::Accounts(accounts) => {
                for (key, account) in accounts {
                    *self.accounts.get_or_default(&key) = account;
                }
            }
            ChunkContent::Upstreams(changes) => self.upstreams.apply(changes),
        }
    }

    /// The level of the ledger.
    #[must_use]
    pub const fn level(&self) -> Level {
        self.head.level
    }

    /// The keys of all tracked connections and scopes, in no order.
    pub fn keys(&self) -> impl Iterator<Item = &ConnectionKey> {
        self.accounts.unordered().map(|(key, _)| key)
    }

    /// The keys of the paused connections and scopes, in no order. This visits all accounts.
    pub fn paused(&self) -> impl Iterator<Item = &ConnectionKey> {
        let all = self.accounts.unordered();
        all.filter_map(|(key, account)| account.limiter.paused_until(self.head.now).map(|_| key))
    }

    /// Builds the ledger from the snapshot. This takes a second for a million connections.
    #[must_use]
    pub fn into_ledger(self) -> Ledger {
        let Self { head, upstreams, accounts } = self;
        let Head {
            level,
            now,
            epoch,
            members,
            cold_start,
            policies,
            limit_violations,
            declared,
            imported,
            departed,
            saves,
        } = head;
        let mut heap_bytes = 0;
        let mut expiries = Vec::with_capacity(accounts.len());
        for (key, account) in accounts.iter() {
            heap_bytes += account.heap_bytes();
            expiries.push((account.listed_at, key.clone()));
        }
        let expiries = expiries.into_iter().collect();
        let ring = build_ring(epoch, &members);
        Ledger {
            level,
            now,
            epoch,
            members,
            accounts,
            cold_start,
            policies,
            upstreams,
            declared,
            imported,
            departed,
            saves,
            limit_violations,
            heap_bytes,
            expiries,
            ring,
            before_entry: None,
        }
    }
}
