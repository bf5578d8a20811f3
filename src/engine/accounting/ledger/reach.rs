//! What a policy changes for the connections that the ledger knows.

use std::borrow::Borrow as _;
use std::collections::BTreeSet;

use super::account::Account;
use super::policies::ListedPolicy;
use super::snapshot::LedgerSnapshot;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::model::key::ConnectionKey;
use crate::model::pattern::LimitPattern;
use crate::model::rate::RateLimit;

/// The most limits of one kind that are listed. Without a bound, each connection could add other
/// limits.
const MAX_OF_A_KIND: usize = 4;

/// The known connections or scopes that a policy matches.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Reach {
    /// The number of matches, including those to which a longer pattern applies.
    pub matched: u64,
    /// Limits that callers have stated for the matches, and that no longer apply. Only a few of
    /// each kind are listed.
    pub replaced: Vec<RateLimit>,
    /// The pattern's own policy.
    #[cfg_attr(feature = "serde", serde(with = "Since::<20>"))]
    pub policy: Option<ListedPolicy>,
}

fn is_same_kind(one: &RateLimit, other: &RateLimit) -> bool {
    (one.is_concurrent(), one.dimension()) == (other.is_concurrent(), other.dimension())
}

impl LedgerSnapshot {
    /// Finds the accounts that the policy of this pattern affects. If the pattern has a `*`, this
    /// visits all accounts.
    #[must_use]
    pub fn reach(&self, pattern: &LimitPattern) -> Reach {
        let mut matched = 0;
        let mut replaced = BTreeSet::new();
        let mut visit = |key: &ConnectionKey, account: &Account| {
            matched += 1;
            let applying = self.head.policies.effective_policy(key);
            let Some((_, policy)) = applying.filter(|(of, _)| *of == pattern) else { return };
            for stated in account
                .limiter
                .stated(self.head.now)
                .filter(|limit| policy.replaces(limit) && !policy.limits.contains(limit))
            {
                if replaced.iter().filter(|previous| is_same_kind(previous, &stated)).count()
                    < MAX_OF_A_KIND
                {
                    replaced.insert(stated);
                }
            }
        };
        if pattern.has_wildcard() {
            for (key, account) in self.accounts.iter().filter(|(key, _)| pattern.matches(key)) {
                visit(key, account);
            }
        } else if let Some(account) = self.accounts.get(pattern.borrow()) {
            visit(pattern.borrow(), account);
        }
        let policy = self.head.policies.get(pattern);
        let policy = policy.map(|policy| ListedPolicy(pattern.clone(), policy.clone()));
        Reach { matched, replaced: replaced.into_iter().collect(), policy }
    }
}
