//! The caller of a request, for handlers that use connections for it.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::Extensions;
use axum::http::request::Parts;

use super::Access;
use super::callers::{Caller, Role};
use super::rules::Needed;
use crate::serving::{HttpError, Problem};

/// A caller that may make its request. Each connection that it names has to be checked, too.
#[derive(Debug, Clone)]
pub struct AuthorizedCaller(Option<(Access, Arc<Caller>)>);

impl AuthorizedCaller {
    /// The caller of a node that serves all callers.
    pub(in crate::api) const fn anyone() -> Self {
        Self(None)
    }

    pub(super) const fn known(access: Access, caller: Arc<Caller>) -> Self {
        Self(Some((access, caller)))
    }

    /// The caller of a request with these extensions.
    ///
    /// # Errors
    /// If the request was not checked.
    pub fn of(extensions: &Extensions) -> Result<Self, Problem> {
        extensions.get().cloned().ok_or_else(Problem::unauthenticated)
    }

    /// Checks whether the caller may use connections of a platform now.
    ///
    /// # Errors
    /// If it may not. A session may be open for long, so its caller may have been removed, or have
    /// another role now.
    pub fn check_platform(&self, platform: &str) -> Result<(), Problem> {
        let Some((access, caller)) = &self.0 else { return Ok(()) };
        let callers = access.callers.latest();
        let caller = callers.find_again(caller).ok_or_else(Problem::unknown_caller)?;
        if !Needed::Client.is_met_by(caller.role) {
            Err(Problem::forbidden(&caller.name, caller.role, Needed::Client))
        } else if caller.may_use(platform) {
            Ok(())
        } else {
            Err(Problem::forbidden_platform(&caller.name, platform))
        }
    }

    /// Whether the caller has such a role now. It may have lost it since its request began.
    pub(in crate::api) fn still_meets(&self, needed: Needed) -> bool {
        self.0.as_ref().is_none_or(|(access, caller)| {
            let callers = access.callers.latest();
            callers.find_again(caller).is_some_and(|caller| needed.is_met_by(caller.role))
        })
    }

    /// Whether the node knows callers at all. Otherwise everyone may use every platform.
    pub(in crate::api) const fn is_identified(&self) -> bool {
        self.0.is_some()
    }

    /// The name of the caller, if it has the role `client`.
    pub(in crate::api) fn client_name(&self) -> Option<&str> {
        let (_, caller) = self.0.as_ref()?;
        (caller.role == Role::Client).then_some(&caller.name)
    }

    /// The names of all callers with the role `client`, if this one is a known operator.
    pub(in crate::api) fn governed_clients(&self) -> BTreeSet<String> {
        let operator = self.0.as_ref().filter(|(_, caller)| caller.role == Role::Operator);
        operator.map(|(access, _)| access.callers.latest().client_names()).unwrap_or_default()
    }

    /// Checks that the caller is an operator, for a call that others may make in part.
    ///
    /// # Errors
    /// If it has another role.
    pub fn check_operator(&self) -> Result<(), Problem> {
        match &self.0 {
            Some((_, caller)) if !Needed::Operator.is_met_by(caller.role) => {
                Err(Problem::forbidden(&caller.name, caller.role, Needed::Operator))
            }
            Some(_) | None => Ok(()),
        }
    }
}

impl<S: Sync> FromRequestParts<S> for AuthorizedCaller {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, HttpError> {
        Ok(Self::of(&parts.extensions)?)
    }
}
