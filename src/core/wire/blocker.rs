//! The [`Blocker`] of a request as a message.

use std::num::NonZeroU32;

use super::fields::{BadField, parse_limits};
use super::limit::to_shown_limit;
use super::scoping::{parse_scope_name, to_scope_name};
use super::v1;
use crate::engine::model::scope::ScopeName;
use crate::engine::scheduling::throttle::{Blocker, LimitOrigin};

pub fn to_blocker(blocked_by: &Blocker, scope: Option<&ScopeName>) -> v1::Blocker {
    let queue = v1::Blocker { scope: to_scope_name(scope), ..v1::Blocker::default() };
    match blocked_by {
        Blocker::Limit { limit, origin } => {
            let origin = match origin {
                LimitOrigin::Request => v1::LimitOrigin::Request,
                LimitOrigin::OtherCaller => v1::LimitOrigin::OtherCaller,
                LimitOrigin::Operator => v1::LimitOrigin::Operator,
            };
            let count_in_force = limit.count_in_force().map(NonZeroU32::get);
            v1::Blocker {
                limit: Some(to_shown_limit(limit)),
                origin: origin.into(),
                count_in_force,
                ..queue
            }
        }
        Blocker::Pause => v1::Blocker { is_paused: true, ..queue },
        Blocker::ColdStart => v1::Blocker { is_cold_start: true, ..queue },
        Blocker::Queue => queue,
    }
}

/// Parses a required blocker, and the scope that it concerns.
///
/// # Errors
/// Names the first invalid field.
pub(crate) fn parse_blocker(
    field: &str,
    message: Option<v1::Blocker>,
) -> Result<(Blocker, Option<ScopeName>), BadField> {
    let message = message.ok_or_else(|| BadField::missing(field))?;
    let scope = parse_scope_name("scope", &message.scope).map_err(|bad| bad.within(field))?;
    if message.is_paused {
        return Ok((Blocker::Pause, scope));
    }
    if message.is_cold_start {
        return Ok((Blocker::ColdStart, scope));
    }
    let origin = match message.origin() {
        v1::LimitOrigin::Unspecified => return Ok((Blocker::Queue, scope)),
        v1::LimitOrigin::Request => LimitOrigin::Request,
        v1::LimitOrigin::OtherCaller => LimitOrigin::OtherCaller,
        v1::LimitOrigin::Operator => LimitOrigin::Operator,
    };
    let limits = parse_limits(field, &message.limit.into_iter().collect::<Vec<_>>())?;
    let limit = *limits.iter().next().ok_or_else(|| BadField::missing(field))?;
    let limit = limit.with_count_in_force(message.count_in_force.and_then(NonZeroU32::new));
    Ok((Blocker::Limit { limit, origin }, scope))
}

/// Parses the blocker of an explanation, if it has one.
///
/// # Errors
/// Names the first invalid field.
pub(crate) fn parse_optional_blocker(
    field: &str,
    message: Option<v1::Blocker>,
) -> Result<(Option<Blocker>, Option<ScopeName>), BadField> {
    let parsed = message.map(|message| parse_blocker(field, Some(message))).transpose()?;
    Ok(parsed.map_or((None, None), |(blocked_by, scope)| (Some(blocked_by), scope)))
}
