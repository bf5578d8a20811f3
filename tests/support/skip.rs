//! Tests that cannot run on this machine.

use std::io::Write as _;

const ALLOWED: &str = include_str!("../allowed_skips.txt");

/// Reports that the calling test checks nothing, because of `reason`.
///
/// # Panics
/// With `TURNSTILE_TEST_STRICT=1`, unless the reason contains a line of `tests/allowed_skips.txt`.
#[track_caller]
pub(crate) fn skip(reason: &str) {
    let is_strict = std::env::var_os("TURNSTILE_TEST_STRICT").is_some_and(|value| value == "1");
    let mut allowed = ALLOWED.lines().filter_map(|line| line.split('#').next()).map(str::trim);
    assert!(
        !is_strict || allowed.any(|line| !line.is_empty() && reason.contains(line)),
        "the test cannot run, and tests/allowed_skips.txt does not allow that: {reason}"
    );
    // Cargo hides what a passing test prints with `eprintln!`.
    let line = format!("SKIPPED {}: {reason}\n", std::thread::current().name().unwrap_or("a test"));
    drop(std::io::stderr().write_all(line.as_bytes()));
}
