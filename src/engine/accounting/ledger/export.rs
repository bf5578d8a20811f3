//! Lists the state of a ledger in pages: the settings of operators, then the pauses and charges of
//! the connections.
//!
//! Promises: a page has a bounded size and takes bounded work. What the ledger has from the first
//! page to the last is listed exactly once.

use std::borrow::Cow;
use std::time::Duration;

use super::account::Account;
use super::setting::{Setting, Subject};
use super::snapshot::LedgerSnapshot;
use crate::accounting::limiter::LimitCharges;
use crate::base::time::LedgerTime;
use crate::model::key::ConnectionKey;

/// A page ends with the entry that brings it to about this size as a message.
const PAGE_BYTES: usize = 1 << 20;

/// The most accounts that are visited for one page.
const ACCOUNTS_PER_PAGE: usize = 4_096;

/// One entry of an export.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum StateEntry {
    /// Something that an operator has set.
    Setting {
        /// What was set.
        setting: Setting,
        /// Whether it comes from a settings file.
        is_declared: bool,
        /// For an upstream: whether its key is the one of the exported cluster.
        has_key: bool,
    },
    /// The charges of a connection.
    Charges(ConnectionKey, Vec<LimitCharges>),
}

/// Where a page of an export begins.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum ExportCursor {
    /// At the first setting.
    #[default]
    Start,
    /// After this setting.
    Setting(Subject),
    /// After the account of this connection, or at the first account.
    Account(Option<ConnectionKey>),
}

impl ExportCursor {
    /// The key or the pattern after which the page begins, if it has one.
    #[must_use]
    pub fn key(&self) -> Option<&ConnectionKey> {
        match self {
            Self::Start => None,
            Self::Setting(subject) => subject.key(),
            Self::Account(key) => key.as_ref(),
        }
    }
}

/// Selects a page of an export.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ExportRequest {
    /// Where the page begins.
    pub cursor: ExportCursor,
    /// Charges are left out for limits with a shorter window. Holds are always listed.
    pub min_window: Duration,
}

/// A page of an export.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ExportPage {
    /// The entries. There may be none although more pages follow.
    pub entries: Vec<StateEntry>,
    /// Where the next page begins. `None` on the last page.
    pub next: Option<ExportCursor>,
}

impl LedgerSnapshot {
    /// A page of the export. A page has only settings, or only what comes from accounts.
    #[must_use]
    pub fn export(&self, request: &ExportRequest) -> ExportPage {
        match &request.cursor {
            ExportCursor::Start => self.export_settings(None),
            ExportCursor::Setting(after) => self.export_settings(Some(after)),
            ExportCursor::Account(after) => {
                self.export_accounts(after.as_ref(), request.min_window)
            }
        }
    }

    /// The charges of one connection or scope, as a page of the export has them.
    #[must_use]
    pub fn export_charges(&self, key: &ConnectionKey, min_window: Duration) -> Option<StateEntry> {
        self.charges(key, self.accounts.get(key)?, min_window)
    }

    fn export_settings(&self, after: Option<&Subject>) -> ExportPage {
        let policies = &self.head.policies;
        // In the order of their subjects.
        let all = (policies.iter())
            .map(|(pattern, policy)| {
                Setting::Limits(pattern.clone(), policy.limits.clone(), policy.is_partial)
            })
            .chain(
                policies.resources().map(|(key, sharing)| Setting::Sharing(key.clone(), sharing)),
            )
            .chain(
                self.upstreams
                    .iter()
                    .map(|(name, one)| Setting::Upstream(name.clone(), one.clone())),
            );
        let mut entries = Vec::new();
        let mut bytes = 0;
        for setting in all.skip_while(|setting| Some(&setting.subject()) <= after) {
            let subject = setting.subject();
            let is_declared = self.head.declared.owns(&subject);
            let has_key = matches!(setting, Setting::Upstream(..));
            let entry = StateEntry::Setting { setting, is_declared, has_key };
            bytes += entry.bytes();
            entries.push(entry);
            if bytes >= PAGE_BYTES {
                return ExportPage { entries, next: Some(ExportCursor::Setting(subject)) };
            }
        }
        ExportPage { entries, next: Some(ExportCursor::Account(None)) }
    }

    fn export_accounts(&self, after: Option<&ConnectionKey>, min_window: Duration) -> ExportPage {
        let mut entries = Vec::new();
        let mut bytes = 0;
        for (visited, (key, account)) in (1..).zip(self.accounts.after(after)) {
            let charges = self.charges(key, account, min_window);
            for entry in self.pauses(key, account).chain(charges) {
                bytes += entry.bytes();
                entries.push(entry);
            }
            if bytes >= PAGE_BYTES || visited >= ACCOUNTS_PER_PAGE {
                return ExportPage {
                    entries,
                    next: Some(ExportCursor::Account(Some(key.clone()))),
                };
            }
        }
        ExportPage { entries, next: None }
    }

    fn charges(
        &self,
        key: &ConnectionKey,
        account: &Account,
        min_window: Duration,
    ) -> Option<StateEntry> {
        let mut limiter = Cow::Borrowed(&account.limiter);
        let has_quota = |_: &_| account.limiter.limits().any(|limit| limit.calendar().is_some());
        if let Some(calendar) = self.head.policies.calendar().filter(has_quota) {
            limiter.to_mut().follow(calendar);
        }
        let charges = limiter.export(self.head.now, min_window);
        (!charges.is_empty()).then(|| StateEntry::Charges(key.clone(), charges))
    }

    /// Lists the pause of a settings file, and the pause that operators and platforms have caused.
    fn pauses(&self, key: &ConnectionKey, account: &Account) -> impl Iterator<Item = StateEntry> {
        let now = self.head.now;
        let declared = self.head.declared.pause(key);
        // At previous levels, the cold-start wait pauses the limiter. That pause is not exported,
        // because the next cluster has its own wait.
        let held_until = self.head.cold_start.map(|cold_start| cold_start.until(&account.limiter));
        let others = declared
            .map_or(account.limiter.paused_until(now), |pause| Some(pause.others_until))
            .filter(|until| Some(*until) != held_until);
        let pauses = [(declared.map(|pause| pause.until), true), (others, false)];
        pauses.into_iter().filter_map(move |(until, is_declared)| {
            let until = until.filter(|until| *until > now)?;
            let remaining = (until != LedgerTime::END).then(|| until.saturating_since(now));
            let setting = Setting::Pause(key.clone(), remaining);
            Some(StateEntry::Setting { setting, is_declared, has_key: false })
        })
    }
}

impl StateEntry {
    /// Whether the entry expires: charges do, and so does a pause with an end.
    #[must_use]
    pub const fn is_timed(&self) -> bool {
        matches!(
            self,
            Self::Charges(..) | Self::Setting { setting: Setting::Pause(_, Some(_)), .. }
        )
    }

    /// The entry as it would have been exported this much later. `None` if nothing is left of it.
    #[must_use]
    pub fn after(self, span: Duration) -> Option<Self> {
        match self {
            Self::Charges(key, limits) => {
                let limits: Vec<_> =
                    limits.into_iter().map(|charges| charges.after(span)).collect();
                limits
                    .iter()
                    .any(|charges| !charges.counted.is_empty())
                    .then_some(Self::Charges(key, limits))
            }
            Self::Setting { setting: Setting::Pause(key, Some(left)), is_declared, has_key } => {
                let left = left.checked_sub(span).filter(|left| !left.is_zero())?;
                Some(Self::Setting {
                    setting: Setting::Pause(key, Some(left)),
                    is_declared,
                    has_key,
                })
            }
            Self::Setting { .. } => Some(self),
        }
    }

    /// For how long the last of its charges counts. `None` for a setting.
    #[must_use]
    pub fn counts_for(&self) -> Option<Duration> {
        let Self::Charges(_, limits) = self else { return None };
        let all = limits.iter().flat_map(|limit| &limit.counted);
        Some(all.map(|units| units.remaining).max().unwrap_or_default())
    }

    /// Whether the entry is about scopes instead of connections.
    #[must_use]
    pub fn has_scope(&self) -> bool {
        match self {
            Self::Setting { setting, .. } => setting.has_scope(),
            Self::Charges(key, _) => key.scope().is_some(),
        }
    }

    /// An upper estimate of the entry's size as a message.
    fn bytes(&self) -> usize {
        const PART: usize = 64;
        const COUNTED: usize = 16;
        let of_key = |key: &ConnectionKey| PART + key.text().len();
        match self {
            Self::Charges(key, limits) => {
                let limits = limits.iter().map(|limit| PART + limit.counted.len() * COUNTED);
                of_key(key) + limits.sum::<usize>()
            }
            Self::Setting { setting, .. } => match setting {
                Setting::Limits(pattern, limits, _) => {
                    of_key(std::borrow::Borrow::borrow(pattern)) + limits.iter().len() * PART
                }
                Setting::Sharing(key, _) | Setting::Pause(key, _) => of_key(key),
                Setting::Upstream(_, upstream) => PART + upstream.definition.as_bytes().len(),
            },
        }
    }
}
