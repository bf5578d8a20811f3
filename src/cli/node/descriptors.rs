//! The number of files and connections that the node may open.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::api::Bounds;

/// With fewer, the log, the peers and the clients cannot be served reliably.
const MIN_DESCRIPTORS: u64 = 128;

#[derive(Debug, thiserror::Error)]
#[error(
    "this process may open {allowed} files and connections; a node needs at least \
     {MIN_DESCRIPTORS}: raise the limit with `ulimit -n {MIN_DESCRIPTORS}`"
)]
pub(crate) struct TooFewDescriptors {
    allowed: u64,
}

/// Raises the limit as far as the system allows. Returns bounds for the API that leave a quarter of
/// the descriptors to the log, the peers and health checks. Health checks take at most 32 of them,
/// or an eighth of `max_connections` if that is more.
///
/// # Errors
/// If the system allows fewer than [`MIN_DESCRIPTORS`].
pub(super) fn bounds() -> Result<Bounds, TooFewDescriptors> {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current != maximum
        && let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum })
    {
        tracing::warn!(%error, ?current, ?maximum, "cannot raise the limit of open files");
    }
    let allowed = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    if allowed < MIN_DESCRIPTORS {
        return Err(TooFewDescriptors { allowed });
    }
    let mut bounds = Bounds::default();
    bounds.max_connections =
        bounds.max_connections.min(usize::try_from(allowed - allowed / 4).unwrap_or(usize::MAX));
    Ok(bounds)
}
