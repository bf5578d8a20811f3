//! Settings: the single things that an operator sets, as settings files and exports list them.

use std::time::Duration;

use super::{Ledger, RegisteredUpstream, UpstreamName};
use crate::accounting::allocation::ResourceSettings;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::model::grant::LogIndex;
use crate::model::key::ConnectionKey;
use crate::model::pattern::LimitPattern;
use crate::model::policy::Policy;
use crate::model::rate::Limits;

/// A hash that identifies the settings of a file, or a part of an export.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Fingerprint(pub u128);

/// One thing that an operator sets.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Setting {
    /// The limits of a pattern, and whether their policy is [partial](Policy::is_partial).
    Limits(LimitPattern, Limits, #[cfg_attr(feature = "serde", serde(with = "Since::<20>"))] bool),
    /// How clients share the limits of a connection.
    Sharing(ConnectionKey, ResourceSettings),
    /// An upstream of the gateway. Its key is used if the name is new.
    Upstream(UpstreamName, RegisteredUpstream),
    /// A pause, and its end unless it lasts until it is resumed. A settings file counts the end
    /// from 1970 by the wall clock. An export counts it from the time of the export.
    Pause(ConnectionKey, Option<Duration>),
}

/// What a [`Setting`] is about. Two settings with the same subject replace each other.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Subject {
    /// The limits of a pattern.
    Limits(LimitPattern),
    /// The sharing of a connection.
    Sharing(ConnectionKey),
    /// An upstream.
    Upstream(UpstreamName),
    /// The pause of a connection.
    Pause(ConnectionKey),
}

impl Subject {
    /// The key, or the names of the pattern. `None` for an upstream.
    pub(super) fn key(&self) -> Option<&ConnectionKey> {
        match self {
            Self::Limits(pattern) => Some(std::borrow::Borrow::borrow(pattern)),
            Self::Sharing(key) | Self::Pause(key) => Some(key),
            Self::Upstream(_) => None,
        }
    }
}

impl Setting {
    /// Whether the setting is about scopes instead of connections.
    #[must_use]
    pub fn has_scope(&self) -> bool {
        self.subject().key().is_some_and(|key| key.scope().is_some())
    }

    /// What the setting is about.
    #[must_use]
    pub fn subject(&self) -> Subject {
        match self {
            Self::Limits(pattern, ..) => Subject::Limits(pattern.clone()),
            Self::Sharing(key, _) => Subject::Sharing(key.clone()),
            Self::Upstream(name, _) => Subject::Upstream(name.clone()),
            Self::Pause(key, _) => Subject::Pause(key.clone()),
        }
    }

    /// Whether both settings have the same effect. The keys of upstreams are ignored, because each
    /// node draws a different key for the same upstream.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        if let (Self::Upstream(name, one), Self::Upstream(other_name, other)) = (self, other) {
            return name == other_name && one.definition == other.definition;
        }
        self == other
    }
}

impl Ledger {
    /// Whether the ledger has this value for the subject of a setting other than a pause.
    pub(super) fn has_stored(&self, setting: &Setting) -> bool {
        match setting {
            Setting::Limits(pattern, limits, is_partial) => self
                .policies
                .get(pattern)
                .is_some_and(|policy| policy.limits == *limits && policy.is_partial == *is_partial),
            Setting::Sharing(key, settings) => self.policies.resource(key) == Some(*settings),
            Setting::Upstream(name, upstream) => (self.upstreams.get(name.as_str()))
                .is_some_and(|stored| stored.definition == upstream.definition),
            Setting::Pause(..) => false,
        }
    }

    /// Stores a setting by the log entry `at`. Returns `false` if the ledger has the maximum of
    /// that kind. The caller must apply a pause, because only the caller knows from when the
    /// pause's end counts.
    pub(super) fn store(&mut self, at: LogIndex, setting: &Setting) -> bool {
        match setting {
            Setting::Limits(pattern, limits, is_partial) => {
                let policy = Policy { limits: limits.clone(), is_partial: *is_partial };
                self.policies.set(at, pattern, policy).is_ok()
            }
            Setting::Sharing(key, settings) => {
                self.policies.set_resource(at, key, Some(*settings)).is_ok()
            }
            Setting::Upstream(name, upstream) => self.upstreams.set(at, name, upstream).is_ok(),
            Setting::Pause(..) => true,
        }
    }
}
