//! A connection as a caller sees it: key, limits and priority.

use crate::engine::invalid::InvalidInput;
use crate::engine::key::ConnectionKey;
use crate::engine::rate::{Limits, Niceness, RateLimit};

/// A connection to a rate-limited platform, with its limits and the priority of its requests. It is
/// cheap to clone.
///
/// ```
/// use std::time::Duration;
/// use turnstile::{Connection, Niceness, RateLimit};
///
/// # fn main() -> Result<(), turnstile::client::InvalidInput> {
/// // Jira allows 20 requests in 2 s and 100 in 30 s on one issue. Both limits apply.
/// let issue =
///     Connection::new("jira", "acme/PROJ-1", RateLimit::new(20, Duration::from_secs(2))?)?
///         .and_limit(RateLimit::new(100, Duration::from_secs(30))?)?
///         .with_niceness(Niceness::new(5));
/// assert_eq!(issue.key().to_string(), "jira/acme/PROJ-1");
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Connection {
    key: ConnectionKey,
    limits: Limits,
    niceness: Niceness,
}

impl Connection {
    /// Creates a connection of `platform` with one limit and the highest priority.
    ///
    /// # Errors
    /// [`InvalidInput`] if a name is empty, longer than 256 bytes, or contains a NUL byte.
    pub fn new(platform: &str, connection: &str, limit: RateLimit) -> Result<Self, InvalidInput> {
        let key = ConnectionKey::new(platform, connection)?;
        Ok(Self::from_parts(key, Limits::new([limit])?))
    }

    pub(crate) const fn from_parts(key: ConnectionKey, limits: Limits) -> Self {
        Self { key, limits, niceness: Niceness::URGENT }
    }

    /// Adds a limit. A request is granted only if all limits have room.
    ///
    /// # Errors
    /// [`InvalidInput::LimitCount`] if the connection already has 8 limits.
    pub fn and_limit(self, limit: RateLimit) -> Result<Self, InvalidInput> {
        let limits = Limits::new(self.limits.iter().copied().chain([limit]))?;
        Ok(Self { limits, ..self })
    }

    /// Sets the priority of the requests.
    #[must_use]
    pub fn with_niceness(self, niceness: Niceness) -> Self {
        Self { niceness, ..self }
    }

    /// The identity of the connection.
    #[must_use]
    pub const fn key(&self) -> &ConnectionKey {
        &self.key
    }

    /// The limits that this caller states.
    #[must_use]
    pub const fn limits(&self) -> &Limits {
        &self.limits
    }

    /// The priority of the requests.
    #[must_use]
    pub const fn niceness(&self) -> Niceness {
        self.niceness
    }
}

impl AsRef<ConnectionKey> for Connection {
    fn as_ref(&self) -> &ConnectionKey {
        &self.key
    }
}
