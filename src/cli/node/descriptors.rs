//! The number of files and connections that the process may open.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// What macOS allows even if it refuses its own maximum, which is unlimited. Its default is 256.
const MACOS_OPEN_MAX: u64 = 10_240;

/// Raises the limit as far as the system allows.
pub(super) fn raise_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let set = |current| setrlimit(Resource::Nofile, Rlimit { current, maximum });
    let set_less = |error| match (current, maximum) {
        (Some(current), None) => set(Some(current.max(MACOS_OPEN_MAX))),
        _ => Err(error),
    };
    if current != maximum
        && let Err(error) = set(maximum).or_else(set_less)
    {
        tracing::warn!(%error, ?current, ?maximum, "cannot raise the limit of open files");
    }
}
