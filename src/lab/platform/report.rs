//! What the emulator writes: its ready line, its answers and its report.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The line on standard output that tells that the emulator listens.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Ready {
    pub(crate) listening: std::net::SocketAddr,
}

/// How the platform counted one call. Histories record it, too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PlatformAnswer {
    Accepted,
    /// Accepted, although a call with the same request id was accepted before.
    Repeated,
    Refused,
    /// Refused, because some calls arrived later than they were due. See the header `x-due`.
    RefusedLate,
}

/// How the platform counted one call, and when by the clock of the machine.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CountedCall {
    pub(crate) answer: PlatformAnswer,
    at_nanos: u64,
}

impl CountedCall {
    pub(crate) const fn at(&self) -> Duration {
        Duration::from_nanos(self.at_nanos)
    }
}

/// The counts of all connections, in the order of the connections file.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Report {
    pub(crate) connections: Vec<ConnectionReport>,
}

/// The counts of one connection.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ConnectionReport {
    pub(crate) platform: String,
    pub(crate) connection: String,
    pub(crate) accepted: u64,
    pub(crate) refused: u64,
    /// The part of the refused calls that was `refused_late`.
    pub(crate) stalled: u64,
    /// The part of the accepted calls that was `repeated`.
    pub(super) duplicates: u64,
    /// The fill of the fullest window, 1 if a limit was reached.
    pub(super) worst_fill: f64,
    pub(crate) limits: Vec<LimitReport>,
}

/// How full the windows of one limit were.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LimitReport {
    pub(super) request_count: usize,
    pub(super) window_seconds: f64,
    /// The most calls in a window.
    pub(super) worst: usize,
}

impl LimitReport {
    /// The most calls per second in the long run.
    pub(crate) fn calls_per_second(&self) -> f64 {
        u32::try_from(self.request_count).map_or(f64::INFINITY, f64::from) / self.window_seconds
    }
}
