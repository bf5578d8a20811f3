//! Bars, limits and durations on a terminal.

use std::time::Duration;

use crate::connections::Limit;

/// A bar of `cells` characters that shows `part` of `whole`, in eighths of a character.
pub(crate) fn bar(part: u32, whole: u32, cells: u32) -> String {
    let eighths =
        (u64::from(part) * u64::from(cells) * 8).checked_div(u64::from(whole)).unwrap_or(0);
    (0..u64::from(cells))
        .map(|cell| match eighths.saturating_sub(cell * 8) {
            0 => '·',
            1 => '▏',
            2 => '▎',
            3 => '▍',
            4 => '▌',
            5 => '▋',
            6 => '▊',
            7 => '▉',
            _ => '█',
        })
        .collect()
}

/// Such as `20 per 2 s`, with the algorithm of a bucket.
pub(crate) fn limit(limit: &Limit) -> String {
    let by = if limit.algorithm.is_bucket() {
        format!(" by {}", limit.algorithm)
    } else {
        String::new()
    };
    format!("{} per {} s{by}", limit.requests, limit.window.as_secs_f64())
}

/// Seconds, with fewer digits for long times.
pub(crate) fn seconds(duration: Duration) -> String {
    if duration < Duration::from_secs(10) {
        format!("{:.3}", duration.as_secs_f64())
    } else {
        format!("{:.1}", duration.as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bar_fills_by_eighths_and_never_overflows() {
        assert_eq!(bar(0, 5, 4), "····");
        assert_eq!(bar(5, 5, 4), "████");
        assert_eq!(bar(1, 2, 3), "█▌·");
        assert_eq!(bar(9, 5, 2), "██");
        assert_eq!(bar(1, 0, 2), "··");
    }
}
