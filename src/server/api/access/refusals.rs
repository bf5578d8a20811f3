//! Why a caller is refused.

use super::callers::Role;
use super::rules::Needed;
use crate::serving::{Problem, ProblemKind};

impl Problem {
    pub(super) fn unauthenticated() -> Self {
        let message = "this node serves only known callers: send a token in the header \
                       `Authorization: Bearer …` or `Turnstile-Token`, or use a certificate";
        Self::new(ProblemKind::Unauthenticated, "UNAUTHENTICATED", message.to_owned())
    }

    pub(super) fn unknown_token() -> Self {
        let message = "the token is not one of this node's callers: it may have been replaced";
        Self::new(ProblemKind::Unauthenticated, "UNKNOWN_TOKEN", message.to_owned())
    }

    pub(super) fn unknown_caller() -> Self {
        let message = "the caller is not one of this node's callers any more";
        Self::new(ProblemKind::Unauthenticated, "UNKNOWN_CALLER", message.to_owned())
    }

    pub(super) fn forbidden(caller: &str, role: Role, needed: Needed) -> Self {
        let message = format!("{caller:?} has the role {role}: this call needs {needed}");
        Self::new(ProblemKind::Forbidden, "FORBIDDEN", message)
    }

    pub(super) fn other_user() -> Self {
        let message = "this node serves only the user who has started it: run this as that user, or use a \
             node of your own, which `turnstile local` finds";
        Self::new(ProblemKind::Forbidden, "OTHER_USER", message.to_owned())
    }

    pub(super) fn foreign_host(host: &str) -> Self {
        let message = format!(
            "this node listens on loopback, but was called as {host:?}, as a web page would: call it \
             as localhost, or add the name to the setting allow_origins"
        );
        Self::new(ProblemKind::Forbidden, "FOREIGN_HOST", message)
    }

    pub(super) fn foreign_page(origin: Option<&str>) -> Self {
        let origin = origin.map_or("another site".to_owned(), |origin| format!("{origin:?}"));
        let message = format!(
            "the request comes from a web page of {origin}: if the page is yours, add its origin to \
             the setting allow_origins"
        );
        Self::new(ProblemKind::Forbidden, "FOREIGN_ORIGIN", message)
    }

    pub(super) fn forbidden_platform(caller: &str, platform: &str) -> Self {
        let message = format!("{caller:?} may not use the platform {platform:?}");
        Self::new(ProblemKind::Forbidden, "FORBIDDEN", message)
    }
}
