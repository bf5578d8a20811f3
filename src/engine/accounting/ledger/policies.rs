//! Policies: limits set by operators, which replace limits that callers declare, and how
//! clients share them. The calendar is kept with them, because owners follow it in the same way.

use std::borrow::Borrow;
use std::sync::Arc;

use super::{CommandOutcome, Ledger, Subject};
use crate::accounting::allocation::ResourceSettings;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::persistent_map::PersistentMap;
use crate::base::time::LedgerTime;
use crate::model::calendar::Calendar;
use crate::model::grant::LogIndex;
use crate::model::key::ConnectionKey;
use crate::model::pattern::LimitPattern;
use crate::model::policy::Policy;
use crate::model::rate::Limits;

/// The highest number of policies.
pub const MAX_POLICIES: usize = 10_000;

/// The highest number of connections with settings for sharing.
pub const MAX_RESOURCES: usize = 10_000;

/// The most connections for which a change of the pause is remembered. An owner needs only the
/// changes since it last read the policies.
const MAX_REPAUSED: usize = 20_000;

type Stored = (
    LogIndex,
    Vec<ListedPolicy>,
    Vec<(ConnectionKey, ResourceSettings)>,
    Repaused,
    Dated,
    Reopened,
);

/// A pattern with its policy, as nodes store and send it. The layout extends that of a pair, which
/// formats before 20 have in its place.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(from = "StoredPolicy", into = "StoredPolicy")
)]
pub struct ListedPolicy(pub LimitPattern, pub Policy);

type StoredPolicy = (LimitPattern, Limits, IsPartial);

/// The stored form of [`Policy::is_partial`].
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
struct IsPartial(#[cfg_attr(feature = "serde", serde(with = "Since::<20>"))] bool);

impl From<StoredPolicy> for ListedPolicy {
    fn from((pattern, limits, IsPartial(is_partial)): StoredPolicy) -> Self {
        Self(pattern, Policy { limits, is_partial })
    }
}

impl From<ListedPolicy> for StoredPolicy {
    fn from(ListedPolicy(pattern, policy): ListedPolicy) -> Self {
        (pattern, policy.limits, IsPartial(policy.is_partial))
    }
}

/// The stored form of [`Policies::repaused`].
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
struct Repaused(
    #[cfg_attr(feature = "serde", serde(with = "Since::<10>"))] Vec<(ConnectionKey, LogIndex)>,
);

/// The stored form of [`Policies::calendar`].
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
struct Dated(#[cfg_attr(feature = "serde", serde(with = "Since::<13>"))] Option<Arc<Calendar>>);

#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
struct Reopened(#[cfg_attr(feature = "serde", serde(with = "Since::<20>"))] LedgerTime);

/// All policies, by pattern. Clones share their memory.
#[derive(Debug, Clone, Default, PartialEq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(from = "Stored", into = "Stored")
)]
pub struct Policies {
    /// The log entry that changed the policies last.
    changed_at: LogIndex,
    all: PersistentMap<LimitPattern, Policy>,
    /// The policies whose pattern ends in a wildcard, by the prefix before it.
    by_prefix: PersistentMap<Arc<str>, (LimitPattern, Policy)>,
    /// The same for patterns with a scope.
    by_scope_prefix: PersistentMap<Arc<str>, (LimitPattern, Policy)>,
    /// The patterns of connections that end in a wildcard and have policies for scopes, by the
    /// prefix before it. Each has the number of these policies.
    with_scopes: PersistentMap<Arc<str>, (LimitPattern, usize)>,
    /// How clients share a connection, where it is set.
    resources: PersistentMap<ConnectionKey, ResourceSettings>,
    /// The connections whose pause a settings file or an import has changed, each with the log
    /// entry of the change. Owners learn of such a change from here, because no owner has proposed
    /// it.
    repaused: PersistentMap<ConnectionKey, LogIndex>,
    /// `None` until a calendar quota is used.
    calendar: Option<Arc<Calendar>>,
    /// When the cold-start wait was last ended or shortened.
    reopened_at: LedgerTime,
}

impl Eq for Policies {}

impl Policies {
    /// The pattern and the limits of [`Policies::effective_policy`].
    #[must_use]
    pub fn effective_limits(&self, key: &ConnectionKey) -> Option<(&LimitPattern, &Limits)> {
        self.effective_policy(key).map(|(pattern, policy)| (pattern, &policy.limits))
    }

    /// The policy that applies to a connection or a scope, which has the longest matching pattern.
    /// For a scope, the pattern of its connection counts first.
    #[must_use]
    pub fn effective_policy(&self, key: &ConnectionKey) -> Option<(&LimitPattern, &Policy)> {
        // A pattern with exactly this text is the longest that can match.
        let exact = self.all.get_key_value(key).filter(|(pattern, _)| pattern.prefix().is_none());
        if exact.is_some() || self.all.len() == 0 {
            return exact;
        }
        if key.scope().is_none() {
            return longest_prefix(&self.by_prefix, key.text()).map(|(of, policy)| (of, policy));
        }
        let scope = key.scope_name()?;
        let in_connections = |pattern: &ConnectionKey| self.of_scope(&pattern.with_scope(&scope));
        let connection = key.without_scope();
        // A connection whose name ends with `*` finds the pattern with that text by its prefix.
        let has_own = LimitPattern::of(&connection).prefix().is_none();
        let mut found = has_own.then(|| in_connections(&connection)).flatten();
        let mut text = connection.text();
        while found.is_none() {
            let (pattern, _) = longest_prefix(&self.with_scopes, text)?;
            found = in_connections(pattern.borrow());
            text = text.get(..text.floor_char_boundary(pattern.prefix()?.len() - 1))?;
        }
        found
    }

    /// The policy with exactly this key of a scope, or else the one with its longest prefix.
    fn of_scope(&self, key: &ConnectionKey) -> Option<(&LimitPattern, &Policy)> {
        let exact = self.all.get_key_value(key).filter(|(pattern, _)| pattern.prefix().is_none());
        exact.or_else(|| {
            longest_prefix(&self.by_scope_prefix, key.text()).map(|(of, policy)| (of, policy))
        })
    }

    /// The policy of exactly this pattern.
    pub(super) fn get(&self, pattern: &LimitPattern) -> Option<&Policy> {
        self.all.get(pattern)
    }

    /// All policies, in the order of their patterns.
    pub fn iter(&self) -> impl Iterator<Item = (&LimitPattern, &Policy)> {
        self.all.iter().map(|(pattern, policy)| (pattern, &**policy))
    }

    /// The bounds of calendar periods, if any quota was ever used.
    #[must_use]
    pub const fn calendar(&self) -> Option<&Arc<Calendar>> {
        self.calendar.as_ref()
    }

    /// Changes the calendar, by the log entry `at`.
    pub(super) fn change_calendar(&mut self, at: LogIndex, change: &Calendar) {
        self.changed_at = at;
        Arc::make_mut(self.calendar.get_or_insert_default()).apply(change);
    }

    /// When the cold-start wait was last ended or shortened. Earlier refusals no longer hold.
    #[must_use]
    pub const fn reopened_at(&self) -> LedgerTime {
        self.reopened_at
    }

    pub(super) const fn reopen(&mut self, at: LogIndex, stamp: LedgerTime) {
        self.changed_at = at;
        self.reopened_at = stamp;
    }

    /// How clients share a connection, if that is set.
    #[must_use]
    pub fn resource(&self, key: &ConnectionKey) -> Option<ResourceSettings> {
        self.resources.get(key).copied()
    }

    /// The connections with settings for sharing, in order.
    pub fn resources(&self) -> impl Iterator<Item = (&ConnectionKey, ResourceSettings)> {
        self.resources.iter().map(|(key, settings)| (key, **settings))
    }

    /// The log entry that changed the policies last. Within a cluster, policies with the same entry
    /// are equal.
    #[must_use]
    pub const fn changed_at(&self) -> LogIndex {
        self.changed_at
    }

    /// The patterns whose policies were set, changed or deleted since `previous`.
    pub fn changed_since<'a>(
        &'a self,
        previous: &'a Self,
    ) -> impl Iterator<Item = &'a LimitPattern> {
        self.all.differing(&previous.all)
    }

    /// Patterns for all connections with other limits, settings for sharing or declared pauses than
    /// in `previous`.
    #[must_use]
    pub fn sharing_changed_since(&self, previous: &Self) -> Vec<LimitPattern> {
        let resources = self.resources.differing(&previous.resources).map(LimitPattern::of);
        let repaused = self.repaused_since(previous).map(LimitPattern::of);
        let all = self.changed_since(previous).cloned().chain(resources).chain(repaused);
        all.filter(|pattern| pattern.scope().is_none()).collect()
    }

    /// The connections whose pause may have changed since `previous` without a proposal.
    pub fn repaused_since<'a>(
        &'a self,
        previous: &'a Self,
    ) -> impl Iterator<Item = &'a ConnectionKey> {
        self.repaused.differing(&previous.repaused)
    }

    /// Attributes all changes to the entry `at` of another log.
    pub(super) fn renumber(&mut self, at: LogIndex) {
        self.changed_at = at;
        self.repaused = PersistentMap::default();
    }

    /// Records that the log entry `at` has changed the pause of a connection without a proposal.
    pub(super) fn repause(&mut self, at: LogIndex, key: &ConnectionKey) {
        if self.repaused.len() >= MAX_REPAUSED {
            self.repaused = PersistentMap::default();
        }
        self.changed_at = at;
        self.repaused.insert(key.clone(), at);
    }

    /// Sets the policy of a pattern, by the log entry `at`. Returns whether it replaced other
    /// limits.
    ///
    /// # Errors
    /// Fails with [`MAX_POLICIES`] if there are that many other policies.
    pub(super) fn set(
        &mut self,
        at: LogIndex,
        pattern: &LimitPattern,
        policy: Policy,
    ) -> Result<bool, usize> {
        if self.all.len() >= MAX_POLICIES && self.all.get(pattern).is_none() {
            return Err(MAX_POLICIES);
        }
        self.changed_at = at;
        if let Some(beginning) = pattern.prefix() {
            self.prefixes_of(pattern).insert(beginning.into(), (pattern.clone(), policy.clone()));
        }
        let has_replaced = self.all.insert(pattern.clone(), policy);
        if !has_replaced {
            self.count_with_scopes(pattern, 1);
        }
        Ok(has_replaced)
    }

    fn prefixes_of(
        &mut self,
        pattern: &LimitPattern,
    ) -> &mut PersistentMap<Arc<str>, (LimitPattern, Policy)> {
        if pattern.scope().is_some() { &mut self.by_scope_prefix } else { &mut self.by_prefix }
    }

    /// Keeps [`Self::with_scopes`] in step when a policy is added or deleted.
    fn count_with_scopes(&mut self, pattern: &LimitPattern, change: isize) {
        let connections = pattern.without_scope();
        let Some(beginning) = connections.prefix().filter(|_| pattern.scope().is_some()) else {
            return;
        };
        let count = self.with_scopes.get(beginning).map_or(0, |(_, count)| *count);
        match count.saturating_add_signed(change) {
            0 => self.with_scopes.remove(beginning),
            count => self.with_scopes.insert(beginning.into(), (connections.clone(), count)),
        };
    }

    /// Sets how clients share a connection, by the log entry `at`. `None` deletes the setting.
    /// Returns whether there was one.
    ///
    /// # Errors
    /// Fails with [`MAX_RESOURCES`] if there are that many others.
    pub(super) fn set_resource(
        &mut self,
        at: LogIndex,
        key: &ConnectionKey,
        settings: Option<ResourceSettings>,
    ) -> Result<bool, usize> {
        let is_new = self.resources.get(key).is_none();
        if is_new && settings.is_some() && self.resources.len() >= MAX_RESOURCES {
            return Err(MAX_RESOURCES);
        }
        self.changed_at = at;
        match settings {
            Some(settings) => drop(self.resources.insert(key.clone(), settings)),
            None => drop(self.resources.remove(key)),
        }
        Ok(!is_new)
    }

    /// Deletes the policy with exactly this pattern. Returns whether there was one.
    pub(super) fn delete(&mut self, at: LogIndex, pattern: &LimitPattern) -> bool {
        self.changed_at = at;
        if let Some(beginning) = pattern.prefix() {
            self.prefixes_of(pattern).remove(beginning);
        }
        let was_set = self.all.remove(pattern);
        if was_set {
            self.count_with_scopes(pattern, -1);
        }
        was_set
    }
}

/// The entry with the longest prefix of `text`.
///
/// All prefixes of a text sort before it. If the last prefix up to the text does not match, any
/// shorter match is also a prefix of the part that the two have in common.
fn longest_prefix<'a, V>(entries: &'a PersistentMap<Arc<str>, V>, mut text: &str) -> Option<&'a V> {
    loop {
        let (beginning, entry) = entries.last_at_most(text)?;
        if text.starts_with(&**beginning) {
            return Some(entry);
        }
        let common =
            text.bytes().zip(beginning.bytes()).take_while(|(one, other)| one == other).count();
        text = text.get(..text.floor_char_boundary(common))?;
    }
}

impl Ledger {
    /// Applies [`Command::SetLimits`](super::Command::SetLimits).
    pub(super) fn set_limits(
        &mut self,
        index: LogIndex,
        pattern: &LimitPattern,
        policy: Policy,
    ) -> CommandOutcome {
        let Ok(policy) = policy.set_over(self.policies.get(pattern)) else {
            return CommandOutcome::ConflictingLimits(());
        };
        self.disown(&Subject::Limits(pattern.clone()));
        self.policies.set(index, pattern, policy).map_or_else(
            |max| CommandOutcome::TooManyPolicies { max },
            |has_replaced| CommandOutcome::LimitsSet { has_replaced },
        )
    }

    /// Sets the policy of one connection, and how clients share it.
    pub(super) fn set_resource(
        &mut self,
        index: LogIndex,
        key: &ConnectionKey,
        limits: Option<&Limits>,
        settings: Option<ResourceSettings>,
    ) -> CommandOutcome {
        let pattern = LimitPattern::of(key);
        self.disown(&Subject::Limits(pattern.clone()));
        self.disown(&Subject::Sharing(key.clone()));
        let set = match limits {
            Some(limits) => self
                .policies
                .set(index, &pattern, Policy::replacing_all(limits.clone()))
                .map(|_| ()),
            None => {
                self.policies.delete(index, &pattern);
                Ok(())
            }
        };
        set.and_then(|()| self.policies.set_resource(index, key, settings)).map_or_else(
            |max| CommandOutcome::TooManyPolicies { max },
            |has_replaced| CommandOutcome::LimitsSet { has_replaced },
        )
    }
}

impl From<Stored> for Policies {
    fn from(stored: Stored) -> Self {
        let (
            changed_at,
            all,
            resources,
            Repaused(repaused),
            Dated(calendar),
            Reopened(reopened_at),
        ) = stored;
        let mut policies = Self { changed_at, calendar, reopened_at, ..Self::default() };
        for (key, at) in repaused {
            policies.repaused.insert(key, at);
        }
        for (key, settings) in resources.into_iter().take(MAX_RESOURCES) {
            policies.resources.insert(key, settings);
        }
        for ListedPolicy(pattern, policy) in all.into_iter().take(MAX_POLICIES) {
            // This can't fail, because no more than `MAX_POLICIES` are taken.
            policies.set(changed_at, &pattern, policy).ok();
        }
        policies
    }
}

impl From<Policies> for Stored {
    fn from(policies: Policies) -> Self {
        let all =
            policies.iter().map(|(pattern, policy)| ListedPolicy(pattern.clone(), policy.clone()));
        let resources = policies.resources().map(|(key, settings)| (key.clone(), settings));
        let repaused = policies.repaused.iter().map(|(key, at)| (key.clone(), **at));
        let repaused = Repaused(repaused.collect());
        let calendar = Dated(policies.calendar.clone());
        let reopened = Reopened(policies.reopened_at);
        (policies.changed_at, all.collect(), resources.collect(), repaused, calendar, reopened)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::model::rate::RateLimit;

    #[test]
    fn a_scope_gets_the_longest_pattern_of_its_connection_and_then_of_its_name() {
        let limits = Limits::from(RateLimit::new(1, Duration::from_secs(1)).unwrap());
        let key = |text: &str| match text.split_once(' ') {
            Some((connection, scope)) => ConnectionKey::new("p", connection)
                .unwrap()
                .with_scope(&scope.to_owned().try_into().unwrap()),
            None => ConnectionKey::new("p", text).unwrap(),
        };
        let mut policies = Policies::default();
        for pattern in ["a*", "* *", "* s/*", "a* s/1*", "a* t", "ab s/12", "ab* u*", "b* x"] {
            policies
                .set(LogIndex(1), &LimitPattern::of(&key(pattern)), Policy::partial(limits.clone()))
                .unwrap();
        }
        policies.delete(LogIndex(2), &LimitPattern::of(&key("b* x")));
        for (asked, expected) in [
            ("ab", Some("a*")),
            ("b", None),
            ("ab s/12", Some("ab s/12")),
            ("ab s/13", Some("a* s/1*")),
            ("ab s/2", Some("* s/*")),
            ("ab t", Some("a* t")),
            ("ab tt", Some("* *")),
            ("abc u", Some("ab* u*")),
            ("b x", Some("* *")),
        ] {
            let applied = policies.effective_limits(&key(asked)).map(|(pattern, _)| pattern);
            assert_eq!(
                applied,
                expected.map(|name| LimitPattern::of(&key(name))).as_ref(),
                "{asked}"
            );
            assert!(applied.is_none_or(|pattern| pattern.matches(&key(asked))), "{asked}");
        }
    }

    #[test]
    fn the_longest_matching_pattern_applies() {
        let limits = |count| Limits::from(RateLimit::new(count, Duration::from_secs(1)).unwrap());
        let mut policies = Policies::default();
        let patterns = [
            "p *", "p a*", "p a/*", "p a/b", "p a/c*", "p aé*", "p a/b!*", "q a*", "p a**",
            "p a/bc",
        ];
        for (count, pattern) in (1..).zip(patterns) {
            let (platform, connection) = pattern.split_once(' ').unwrap();
            let pattern = LimitPattern::new(platform, connection).unwrap();
            policies.set(LogIndex(count.into()), &pattern, Policy::partial(limits(count))).unwrap();
        }
        for (connection, expected) in [
            ("p x", Some("p/*")),
            ("p a", Some("p/a*")),
            ("p a*", Some("p/a**")),
            ("p a/", Some("p/a/*")),
            ("p a/b", Some("p/a/b")),
            ("p a/b!", Some("p/a/b!*")),
            ("p a/bcd", Some("p/a/*")),
            ("p a/cde", Some("p/a/c*")),
            ("p aé/1", Some("p/aé*")),
            ("p aè/1", Some("p/a*")),
            ("q b", None),
            ("pp a", None),
        ] {
            let (platform, id) = connection.split_once(' ').unwrap();
            let applied = policies
                .effective_limits(&ConnectionKey::new(platform, id).unwrap())
                .map(|(pattern, _)| pattern.to_string());
            assert_eq!(applied.as_deref(), expected, "{connection}");
        }
    }
}
