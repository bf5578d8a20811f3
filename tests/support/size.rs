//! The sizes of loops, which are smaller in the run for every change.

/// Returns `long` with `TURNSTILE_TEST_LONG=1`, and otherwise `short`.
pub(crate) fn short_or_long<T>(short: T, long: T) -> T {
    let is_long = std::env::var_os("TURNSTILE_TEST_LONG").is_some_and(|value| value == "1");
    if is_long { long } else { short }
}
