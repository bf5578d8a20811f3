//! The limits that requests state, of every kind.

use std::num::NonZeroU32;
use std::time::Duration;

use super::attempts::span;
use super::history::{self, Headroom};
use crate::connections::Limit;
use crate::engine::model::calendar::{Cycle, Period, TimeZone};
use crate::engine::model::follow::Source;

/// One limit of a connection or a scope.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct StatedLimit {
    /// The units of a window or a period, or the places. If it follows, the most that it can have.
    pub(super) count: u64,
    pub(super) headroom: Headroom,
    pub(super) kind: Kind,
    pub(super) follow: Option<Following>,
}

/// What is known of a limit that follows its platform.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Following {
    /// The count before the first reading.
    pub(super) stated: u64,
    source: Option<Source>,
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
        let plain =
            Self { count: limit.requests.into(), headroom: limit.headroom, kind, follow: None };
        limit.follow.as_ref().map_or(Ok(plain), |follow| plain.following(follow))
    }

    fn following(self, follow: &history::Follow) -> Result<Self, String> {
        let most = NonZeroU32::new(follow.up_to.unwrap_or(u32::MAX))
            .filter(|most| u64::from(most.get()) >= self.count)
            .ok_or("up_to must be at least the requests of its limit")?;
        let kind = match self.kind {
            Kind::Window(limit) => Kind::Window(Limit { requests: most, ..limit }),
            Kind::Quota(_) => self.kind,
            Kind::Places { .. } => return Err("a limit with a lease cannot follow".to_owned()),
        };
        let source = parse_source(follow.source.as_deref())?;
        let follow = Some(Following { stated: self.count, source });
        Ok(Self { count: most.get().into(), kind, follow, ..self })
    }

    /// Whether it follows, and takes a reading that names this source, or none.
    pub(super) fn reads(&self, source: Option<Source>) -> bool {
        self.follow
            .is_some_and(|follow| follow.source.zip(source).is_none_or(|(own, of)| own == of))
    }

    /// Whether a reading for one of the two limits may also reach the other.
    pub(super) fn may_share_budget(&self, other: &Self) -> bool {
        other.follow.is_some_and(|follow| self.reads(follow.source))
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

/// # Errors
/// The reason why there is no source of this name.
pub(super) fn parse_source(name: Option<&str>) -> Result<Option<Source>, String> {
    name.map(str::parse::<Source>).transpose().map_err(|error| error.to_string())
}
