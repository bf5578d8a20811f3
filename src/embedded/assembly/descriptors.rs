//! The number of files and connections that the node may open.

use rustix::process::{Resource, getrlimit};

use super::ServerError;
use crate::api::Bounds;

/// With fewer, the log, the peers and the clients cannot be served reliably.
pub(super) const MIN_DESCRIPTORS: u64 = 128;

/// Returns bounds for the API that leave a quarter of the descriptors to the log, the peers and
/// health checks. Health checks take at most 32 of them, or an eighth of `max_connections` if that
/// is more.
///
/// # Errors
/// If the process may open fewer than [`MIN_DESCRIPTORS`].
pub(super) fn bounds(mut bounds: Bounds) -> Result<Bounds, ServerError> {
    let allowed = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    if allowed < MIN_DESCRIPTORS {
        return Err(ServerError::TooFewDescriptors { allowed });
    }
    bounds.max_connections =
        bounds.max_connections.min(usize::try_from(allowed - allowed / 4).unwrap_or(usize::MAX));
    Ok(bounds)
}
