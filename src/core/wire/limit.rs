//! One validation for the fields that messages, JSON and the settings file have for a limit.

use std::time::Duration;

use super::fields::{BadField, to_duration, to_limit};
use super::v1;
use crate::engine::model::algorithm::Algorithm;
use crate::engine::model::calendar::{Period, TimeZone};
use crate::engine::model::cost::Dimension;
use crate::engine::model::follow::{Follow, Source};
use crate::engine::model::headroom::Headroom;
use crate::engine::model::invalid::InvalidInput;
use crate::engine::model::rate::RateLimit;

/// The longest window that a response shows for a quota or a concurrency limit.
const LONGEST_SHOWN_WINDOW: Duration = Duration::from_hours(7 * 24);

/// The fields that decide the kind of a limit, and those that only some kinds have.
#[derive(Debug, Clone, Copy, Default)]
pub struct KindFields<'a> {
    pub request_count: Option<u32>,
    pub window: Option<Duration>,
    pub per: Option<Period>,
    pub time_zone: Option<&'a str>,
    pub max_concurrent: Option<u32>,
    pub lease: Option<Duration>,
    /// Whether another algorithm than the default is stated.
    pub has_algorithm: bool,
    /// Whether another dimension than the default is stated.
    pub has_dimension: bool,
}

impl KindFields<'_> {
    /// The limit without its margins, headroom, algorithm and dimension.
    ///
    /// # Errors
    /// Names the first invalid field as messages do.
    pub fn parse(self) -> Result<RateLimit, BadField> {
        let bad = |field: &'static str| move |invalid| BadField::new(field, invalid);
        let limit = if let Some(max) = self.max_concurrent {
            let limit = RateLimit::concurrent(max).map_err(bad("max_concurrent"))?;
            self.lease.map_or(Ok(limit), |lease| limit.with_lease(lease)).map_err(bad("lease"))?
        } else {
            let count = self.request_count.ok_or_else(|| BadField::missing("request_count"))?;
            if let Some(period) = self.per {
                let zone = self.time_zone.map_or(Ok(TimeZone::UTC), TimeZone::named);
                let zone = zone.map_err(bad("time_zone"))?;
                RateLimit::per(count, period, zone).map_err(bad("request_count"))?
            } else {
                let window = self.window.ok_or_else(|| BadField::missing("window"))?;
                let field = if count == 0 { "request_count" } else { "window" };
                RateLimit::new(count, window).map_err(bad(field))?
            }
        };
        let is_window = limit.is_window();
        let is_concurrent = limit.is_concurrent();
        let misplaced = [
            ("request_count", "a count", self.request_count.is_some() && is_concurrent),
            ("window", "a window", self.window.is_some() && !is_window),
            ("per", "a period", self.per.is_some() && is_concurrent),
            ("time_zone", "a time zone", self.time_zone.is_some() && limit.calendar().is_none()),
            ("lease", "a lease", self.lease.is_some() && !is_concurrent),
            ("algorithm", "an algorithm", self.has_algorithm && !is_window),
            ("dimension", "a dimension", self.has_dimension && is_concurrent),
        ];
        match misplaced.into_iter().find(|(.., is_misplaced)| *is_misplaced) {
            Some((field, option, _)) => Err(BadField::new(field, limit.has_no(option))),
            None => Ok(limit),
        }
    }
}

/// The fields of a limit besides its kind.
#[derive(Debug, Clone, Copy)]
pub struct OptionFields<'a> {
    pub dimension: Dimension,
    pub algorithm: Algorithm,
    pub delivery_bound: Option<Duration>,
    pub guard: Option<Duration>,
    pub headroom: Headroom,
    pub follow: Option<&'a v1::Follow>,
}

impl OptionFields<'_> {
    /// Adds the fields to a limit of [`KindFields::parse`].
    ///
    /// # Errors
    /// Names the first invalid field as messages do.
    pub fn apply(self, limit: RateLimit) -> Result<RateLimit, BadField> {
        let bad = |field: &'static str| move |invalid| BadField::new(field, invalid);
        let mut limit = limit.counting(self.dimension).with_algorithm(self.algorithm);
        if let Some(bound) = self.delivery_bound {
            limit = limit.with_delivery_bound(bound).map_err(bad("delivery_bound"))?;
        }
        if let Some(guard) = self.guard {
            limit = limit.with_guard(guard).map_err(bad("guard"))?;
        }
        if let Some(follow) = self.follow {
            limit = following(limit, follow)?;
        }
        limit.with_headroom(self.headroom).map_err(|invalid| {
            let is_pace = matches!(invalid, InvalidInput::NotForKind { .. });
            BadField::new(if is_pace { "headroom.pace" } else { "headroom.reserve" }, invalid)
        })
    }
}

fn following(limit: RateLimit, message: &v1::Follow) -> Result<RateLimit, BadField> {
    let mut follow = Follow::new();
    follow.leave_percent = message.leave_percent;
    follow.up_to = message.up_to;
    follow.source = parse_source("follow.source", &message.source)?;
    limit.following(follow).map_err(|invalid| {
        let is_leave = matches!(invalid, InvalidInput::LeaveOutOfRange { .. });
        let of_field = if is_leave { "follow.leave_percent" } else { "follow.up_to" };
        BadField::new(if limit.is_concurrent() { "follow" } else { of_field }, invalid)
    })
}

/// Parses the name of a source. An empty text is none.
///
/// # Errors
/// If the name is unknown.
pub(crate) fn parse_source(field: &str, name: &str) -> Result<Option<Source>, BadField> {
    let source = (!name.is_empty()).then(|| name.parse());
    source.transpose().map_err(|invalid: InvalidInput| BadField::new(field, invalid))
}

pub(crate) fn to_source(source: Option<Source>) -> String {
    source.map(Source::name).unwrap_or_default().to_owned()
}

pub fn to_follow(Follow { leave_percent, up_to, source, .. }: Follow) -> v1::Follow {
    v1::Follow { leave_percent, up_to, source: to_source(source) }
}

/// Parses the name of a dimension. Without one, a limit counts units.
///
/// # Errors
/// If the name is unknown.
pub fn parse_dimension(name: Option<&str>) -> Result<Dimension, BadField> {
    let Some(name) = name else { return Ok(Dimension::Units) };
    Dimension::from_name(name).ok_or_else(|| {
        let names = Dimension::ALL.map(Dimension::name).join(", ");
        BadField::new("dimension", format!("is {name:?}: must be one of {names}"))
    })
}

/// Parses the kind of a limit in a message.
///
/// # Errors
/// Names the first invalid field.
pub(super) fn parse_kind(message: &v1::RateLimit) -> Result<RateLimit, BadField> {
    let span = super::fields::parse_optional_duration;
    let per = match v1::Period::try_from(message.per) {
        Ok(v1::Period::Unspecified) => None,
        Ok(v1::Period::Hour) => Some(Period::Hour),
        Ok(v1::Period::Day) => Some(Period::Day),
        Ok(v1::Period::Month) => Some(Period::Month),
        Err(_) => {
            let rule = "must be PERIOD_HOUR (1), PERIOD_DAY (2) or PERIOD_MONTH (3)";
            return Err(BadField::new("per", format!("is {}: {rule}", message.per)));
        }
    };
    let mut fields = KindFields {
        request_count: Some(message.request_count),
        window: span("window", message.window)?,
        per,
        time_zone: Some(message.time_zone.as_str()).filter(|name| !name.is_empty()),
        max_concurrent: message.max_concurrent,
        lease: span("lease", message.lease)?,
        has_algorithm: message.algorithm > v1::Algorithm::SlidingWindow.into(),
        has_dimension: message.dimension > v1::Dimension::Units.into(),
    };
    // What a response fills in may come back.
    if let Some(max) = fields.max_concurrent {
        fields.request_count.take_if(|count| [0, max].contains(count));
    }
    if per.is_some() || fields.max_concurrent.is_some() {
        let bare = KindFields { window: None, ..fields }.parse()?;
        fields.window.take_if(|window| *window == shown_window(&bare));
    }
    fields.parse()
}

/// The fields of a message that state the kind of a limit.
pub(super) fn to_kind(limit: &RateLimit) -> v1::RateLimit {
    let count = limit.request_count().get();
    let empty = v1::RateLimit::default();
    if let Some(lease) = limit.lease() {
        let max_concurrent = Some(count);
        let lease = Some(to_duration(lease));
        return v1::RateLimit { max_concurrent, lease, ..empty };
    }
    let Some((period, zone)) = limit.calendar() else {
        let window = Some(to_duration(limit.window()));
        return v1::RateLimit { request_count: count, window, ..empty };
    };
    let per = match period {
        Period::Hour => v1::Period::Hour,
        Period::Day => v1::Period::Day,
        Period::Month => v1::Period::Month,
        _ => {
            const { assert!(Period::ALL.len() == 3, "give the new period a number") };
            v1::Period::Unspecified
        }
    };
    let per = per.into();
    let time_zone = zone.name().to_owned();
    v1::RateLimit { request_count: count, per, time_zone, ..empty }
}

/// Converts a limit for a response. A response has a count and a window for every kind.
pub(crate) fn to_shown_limit(limit: &RateLimit) -> v1::RateLimit {
    let request_count = limit.request_count().get();
    let window = to_duration(shown_window(limit));
    v1::RateLimit { request_count, window: Some(window), ..to_limit(limit) }
}

fn shown_window(limit: &RateLimit) -> Duration {
    if limit.is_window() { limit.window() } else { limit.window().min(LONGEST_SHOWN_WINDOW) }
}
