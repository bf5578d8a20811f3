//! The limits that requests state, of every kind.

use std::num::NonZeroU32;
use std::time::Duration;

use super::attempts::span;
use super::history::{self, Headroom};
use crate::cli::lab::connections::Limit;
use crate::engine::calendar::{Cycle, Period, TimeZone};

/// One limit of a connection or a scope.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct StatedLimit {
    /// The units of a window or a period, or the places.
    pub(super) count: u64,
    pub(super) headroom: Headroom,
    pub(super) kind: Kind,
}

/// When a call stops counting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Kind {
    /// After a rolling window, or when a bucket has regained its units.
    Window(Limit),
    /// When it ends.
    Places { lease: Duration },
    /// When its period ends.
    Quota(Cycle),
}

impl StatedLimit {
    /// # Errors
    /// The reason why the fields are no limit.
    pub(super) fn parse(limit: &history::Limit) -> Result<Self, String> {
        let too_small = |field| format!("a limit needs requests and {field} above 0");
        let checked = |field, seconds| {
            let length = span(field, Some(seconds))?;
            let requests = NonZeroU32::new(limit.requests).filter(|_| !length.is_zero());
            requests.map(|requests| (requests, length)).ok_or_else(|| too_small(field))
        };
        let zone = limit.time_zone.as_deref();
        let kind = match (limit.window_seconds, limit.lease_seconds, limit.per.as_deref(), zone) {
            (Some(seconds), None, None, None) => {
                let (requests, window) = checked("window_seconds", seconds)?;
                Kind::Window(Limit { requests, window, algorithm: limit.algorithm })
            }
            (None, Some(seconds), None, None) => {
                Kind::Places { lease: checked("lease_seconds", seconds)?.1 }
            }
            (None, None, Some(_), _) if limit.requests == 0 => {
                return Err("a quota needs requests above 0".to_owned());
            }
            (None, None, Some(period), zone) => {
                let period = period.parse::<Period>().map_err(|error| error.to_string())?;
                let zone = zone.map_or(Ok(TimeZone::UTC), TimeZone::named);
                Kind::Quota((period, zone.map_err(|error| error.to_string())?))
            }
            _ => {
                return Err(
                    "a limit needs one of window_seconds, lease_seconds and per, and only \
                            per takes a time_zone"
                        .to_owned(),
                );
            }
        };
        Ok(Self { count: limit.requests.into(), headroom: limit.headroom, kind })
    }

    /// The window or bucket with its headroom, if it is one.
    pub(super) const fn window(&self) -> Option<(Limit, Headroom)> {
        if let Kind::Window(limit) = self.kind { Some((limit, self.headroom)) } else { None }
    }

    /// The lease, if it limits concurrent calls.
    pub(super) const fn lease(&self) -> Option<Duration> {
        if let Kind::Places { lease } = self.kind { Some(lease) } else { None }
    }

    /// The period and the time zone, if it is a calendar quota.
    pub(super) const fn cycle(&self) -> Option<Cycle> {
        if let Kind::Quota(cycle) = self.kind { Some(cycle) } else { None }
    }

    /// What a request of this cost takes of it.
    pub(super) const fn units(&self, cost: u64) -> u64 {
        if self.lease().is_some() { 1 } else { cost }
    }
}
