//! The table of connections for a terminal that is too narrow for all columns.

use console::{measure_text_width, truncate_str};

use super::budgets::Fill;
use crate::admin::{printable, seconds};
use crate::table::{Row, table};
use turnstile_core::admin::ConnectionReport;

const HEAD: [&str; 4] = ["connection", "fullest limit", "waiting", "longest wait"];

/// The width of the last two columns, and of the spaces between all columns.
const NUMBERS_WIDTH: usize = 7 + 12 + 3 * 2;

/// A table of at most `width` columns, unless that is too little for its headings.
pub(super) fn page<'a>(
    reports: impl Iterator<Item = &'a ConnectionReport>,
    width: usize,
) -> String {
    let rows: Vec<[String; 4]> = reports.map(cells).collect();
    let room = width.saturating_sub(NUMBERS_WIDTH);
    let longest_limit = rows.iter().map(|[_, limit, ..]| measure_text_width(limit)).max();
    let limit_width = longest_limit.unwrap_or_default().min(room / 2).max(HEAD[1].len());
    let name_width = room.saturating_sub(limit_width).max(HEAD[0].len());
    let cut = |text: String, width| truncate_str(&text, width, "…").into_owned();
    let fit = |[name, limit, waiting, longest]: [String; 4]| {
        Row::Full([cut(name, name_width), cut(limit, limit_width), waiting, longest])
    };
    table(HEAD, 2, &rows.into_iter().map(fit).collect::<Vec<_>>())
}

fn cells(report: &ConnectionReport) -> [String; 4] {
    let limit = match report.fullest_limit() {
        _ if report.pause.is_some() => "paused".to_owned(),
        Some((limit, used)) => Fill::of(report, None, limit, used).summary(),
        None => "-".to_owned(),
    };
    let longest = report.longest_wait.map_or_else(|| "-".to_owned(), seconds);
    [printable(&report.key.to_string()), limit, report.waiters().to_string(), longest]
}
