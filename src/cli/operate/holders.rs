//! The calls that hold places, for `turnstile connections show`.

use std::time::Duration;

use super::overview::describe_node;
use super::waiters::cell;
use crate::admin::{printable, seconds};
use crate::engine::model::rate::RateLimit;
use crate::engine::scheduling::shard::ConnectionReport;
use crate::table::{Row, table};
use crate::wire::v1;

const HEAD: [&str; 6] = ["held for", "lease left", "scope", "label", "request", "node"];

/// Stands for what only the owner that has granted a call knows.
const UNKNOWN: &str = "unknown";

/// A table of the holders after an empty line. Empty if no place is held.
pub(super) fn page(report: &ConnectionReport, list: Option<&v1::HolderList>) -> String {
    let of_scopes = report.scopes().blocking.iter().map(|scope| held(&scope.limits));
    let places = held(&report.limits) + of_scopes.sum::<u64>();
    let holders = match list {
        None if places > 0 => {
            return "\nthe holders are unknown: the owner has not answered, or a node needs an \
                    upgrade\n"
                .to_owned();
        }
        Some(list) if !list.holders.is_empty() => &list.holders,
        Some(_) | None => return String::new(),
    };
    let rows: Vec<Row<6>> = holders.iter().map(row).collect();
    let mut page = format!("\n{}", table(HEAD, HEAD.len(), &rows));
    if let more @ 1.. = places.saturating_sub(holders.len() as u64) {
        page.push_str(&format!("and {more} more\n"));
    }
    if holders.iter().any(|holder| holder.request_id.is_none()) {
        page.push_str(
            "an owner knows only the calls that it has granted, at most 50,000 a shard\n",
        );
    }
    page
}

/// The number of calls in flight. Each limit on concurrent calls counts all of them.
fn held(limits: &[(RateLimit, u64)]) -> u64 {
    limits.iter().find(|(limit, _)| limit.is_concurrent()).map_or(0, |(_, used)| *used)
}

fn row(holder: &v1::Holder) -> Row<6> {
    let time = |span: Option<prost_types::Duration>| {
        seconds(span.and_then(|span| Duration::try_from(span).ok()).unwrap_or_default())
    };
    let label = holder.request_id.as_ref().map(|_| holder.label.as_deref().unwrap_or_default());
    Row::Full([
        time(holder.held_for),
        time(holder.lease_left),
        cell(holder.scope.as_deref().unwrap_or_default()),
        cell(label.unwrap_or(UNKNOWN)),
        printable(holder.request_id.as_deref().unwrap_or(UNKNOWN)),
        describe_node(holder.node.as_deref().unwrap_or(UNKNOWN), holder.node_name.as_deref()),
    ])
}
