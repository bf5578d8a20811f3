//! The kinds of [`AcquireError`], for callers that decide by the kind alone.

use super::AcquireError;

/// The variant of an [`AcquireError`], whether a scope or the connection has caused it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum AcquireErrorKind {
    /// [`AcquireError::Invalid`]
    Invalid,
    /// [`AcquireError::CostOverLimit`]
    CostOverLimit,
    /// [`AcquireError::NotNow`]
    NotNow,
    /// [`AcquireError::Deferred`]
    Deferred,
    /// [`AcquireError::DeadlineExceeded`]
    DeadlineExceeded,
    /// [`AcquireError::BoundReached`]
    BoundReached,
    /// [`AcquireError::LimitsDiffer`]
    LimitsDiffer,
    /// [`AcquireError::RequestIdReused`]
    RequestIdReused,
    /// [`AcquireError::AlreadyGranted`]
    AlreadyGranted,
    /// [`AcquireError::Superseded`]
    Superseded,
    /// [`AcquireError::Unavailable`]
    Unavailable,
    /// [`AcquireError::Stopped`]
    Stopped,
    /// [`AcquireError::Unreachable`]
    Unreachable,
    /// [`AcquireError::Disconnected`]
    Disconnected,
    /// [`AcquireError::Refused`]
    Refused,
    /// [`AcquireError::HoldLost`]
    HoldLost,
    /// [`AcquireError::UpgradeNeeded`]
    UpgradeNeeded,
    /// [`AcquireError::NestedCall`]
    NestedCall,
}

impl AcquireError {
    /// The kind of the error. For [`AcquireError::InScope`], this is the kind of the inner error.
    #[must_use]
    pub fn kind(&self) -> AcquireErrorKind {
        match self {
            Self::InScope { error, .. } => error.kind(),
            Self::Invalid(_) | Self::MissingTokens { .. } => AcquireErrorKind::Invalid,
            Self::CostOverLimit { .. } => AcquireErrorKind::CostOverLimit,
            Self::NotNow { .. } => AcquireErrorKind::NotNow,
            Self::Deferred { .. } => AcquireErrorKind::Deferred,
            Self::DeadlineExceeded { .. } => AcquireErrorKind::DeadlineExceeded,
            Self::BoundReached { .. } => AcquireErrorKind::BoundReached,
            Self::LimitsDiffer { .. } => AcquireErrorKind::LimitsDiffer,
            Self::RequestIdReused => AcquireErrorKind::RequestIdReused,
            Self::AlreadyGranted => AcquireErrorKind::AlreadyGranted,
            Self::Superseded => AcquireErrorKind::Superseded,
            Self::Unavailable { .. } => AcquireErrorKind::Unavailable,
            Self::Stopped { .. } => AcquireErrorKind::Stopped,
            Self::Unreachable { .. } => AcquireErrorKind::Unreachable,
            Self::Disconnected => AcquireErrorKind::Disconnected,
            Self::Refused { .. } => AcquireErrorKind::Refused,
            Self::HoldLost => AcquireErrorKind::HoldLost,
            Self::UpgradeNeeded { .. } => AcquireErrorKind::UpgradeNeeded,
            Self::NestedCall { .. } => AcquireErrorKind::NestedCall,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::model::scope::ScopeName;

    #[test]
    fn an_error_has_the_same_kind_in_a_scope() {
        let error = AcquireError::LimitsDiffer { in_force: Vec::new() };
        let in_scope = error.clone().in_scope(ScopeName::new("site/acme").ok());
        assert_eq!(in_scope.scope(), Some("site/acme"));
        assert_eq!([error.kind(), in_scope.kind()], [AcquireErrorKind::LimitsDiffer; 2]);
    }
}
