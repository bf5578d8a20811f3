//! Formats grant times as a table and as timelines.

use std::time::Duration;

use super::{Row, seconds};
use crate::engine::accounting::limiter::ScheduledCall;
use crate::engine::base::time::Timestamp;
use crate::palette::{Ink, Palette};
use crate::table::columns;

/// The width of a timeline in characters.
const CELLS: u64 = 60;

/// One line for each call: its cost, the gap before it, and its grant times in seconds.
pub(super) fn table(calls: &[ScheduledCall], rows: &[Row]) -> String {
    let head =
        ["call", "units", "gap"].into_iter().chain(rows.iter().map(|row| row.algorithm.name()));
    let mut lines: Vec<Vec<String>> = vec![head.map(str::to_owned).collect()];
    for (index, call) in calls.iter().enumerate() {
        let cells = [(index + 1).to_string(), call.amount.to_string(), seconds(call.gap)];
        let times = rows.iter().map(|row| {
            row.times.get(index).map_or_else(String::new, |at| seconds(since_origin(*at)))
        });
        lines.push(cells.into_iter().chain(times).collect());
    }
    columns(lines, 0)
}

/// A timeline for each algorithm. Each cell shows the units that were granted in it: a digit, `+`
/// for more than nine, or a dot for none.
pub(super) fn timelines(palette: Palette, calls: &[ScheduledCall], rows: &[Row]) -> String {
    let last = rows.iter().flat_map(|row| &row.times).max().copied().unwrap_or_default();
    let name_width = rows.iter().map(|row| row.algorithm.name().len()).max().unwrap_or(0);
    let end = format!("{} s", seconds(since_origin(last)));
    let gap = usize::try_from(CELLS).unwrap_or(usize::MAX).saturating_sub("0 s".len());
    let scale = format!("{:name_width$}  0 s{end:>gap$}", "");
    let timeline = |row: &Row| {
        let cells: String = units_by_cell(calls, row, last)
            .into_iter()
            .map(|units| painted(palette, units))
            .collect();
        format!("{:name_width$}  {cells}\n", row.algorithm)
    };
    format!(
        "{}\n{}",
        palette.paint(Ink::Faint, scale.trim_end()),
        rows.iter().map(timeline).collect::<String>()
    )
}

fn painted(palette: Palette, units: Option<u64>) -> String {
    match units {
        None => palette.paint(Ink::Faint, "·"),
        Some(units @ 0..=9) => palette.paint(Ink::Good, &units.to_string()),
        Some(_) => palette.paint(Ink::Good, "+"),
    }
}

/// The units in each cell. `None` for cells without a grant.
fn units_by_cell(calls: &[ScheduledCall], row: &Row, last: Timestamp) -> Vec<Option<u64>> {
    let mut cells = vec![None; usize::try_from(CELLS).unwrap_or_default()];
    for (at, call) in row.times.iter().zip(calls) {
        let index =
            u128::from(at.as_nanos()) * u128::from(CELLS - 1) / u128::from(last.as_nanos().max(1));
        if let Some(cell) = usize::try_from(index).ok().and_then(|index| cells.get_mut(index)) {
            *cell = Some(cell.unwrap_or(0_u64).saturating_add(u64::from(call.amount)));
        }
    }
    cells
}

fn since_origin(at: Timestamp) -> Duration {
    Duration::from_nanos(at.as_nanos())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::model::algorithm::Algorithm;

    #[test]
    fn a_timeline_counts_the_units_in_each_cell() {
        let call = |amount| ScheduledCall { amount, gap: Duration::ZERO };
        let calls = [call(1), call(2), call(9), call(1), call(0)];
        let times = [0, 0, 30, 30, 59].map(Timestamp::from_nanos).to_vec();
        let row = Row { algorithm: Algorithm::TokenBucket, times };
        let timelines = timelines(Palette::PLAIN, &calls, &[row]);
        let expected = format!("token_bucket  3{}+{}0\n", "·".repeat(29), "·".repeat(28));
        assert_eq!(timelines.lines().nth(1).map(|line| format!("{line}\n")), Some(expected));
    }
}
