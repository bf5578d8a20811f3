//! The open files of the process: those that it inherits, and how many it may open.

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
        tracing::warn!(target: crate::LOG_TARGET, %error, ?current, ?maximum, "cannot raise the limit of open files");
    }
}

/// Closes all files but the standard streams. Call it before anything opens a file.
///
/// A node that outlives its parent would otherwise keep the parent's locks and pipes.
pub(super) fn close_inherited() {
    let listed = std::fs::read_dir("/proc/self/fd").or_else(|_| std::fs::read_dir("/dev/fd"));
    let files = listed.into_iter().flatten().flatten();
    let numbers: Vec<i32> =
        files.filter_map(|file| file.file_name().to_str()?.parse().ok()).collect();
    for number in numbers.into_iter().filter(|number| *number > 2) {
        // It fails for the file of the list itself, which is closed by now.
        nix::unistd::close(number).ok();
    }
}
