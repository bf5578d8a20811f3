//! The readings of a response in messages between nodes.
//!
//! Every message from a peer is parsed here, once. An invalid message is rejected with the name of
//! the field and the rule.

use std::num::NonZeroU32;

use super::fields::{
    BadField, parse_dimension_number, parse_duration, parse_optional_duration,
    parse_required_duration, to_dimension, to_duration,
};
use super::limit::{parse_source, to_source};
use super::permit_token::{parse_permit_token, to_scoped_token};
use super::scoping::parse_scoping;
use super::v1;
use super::v1::routed_reading::Renewal as Routed;
use crate::engine::accounting::ledger::Release;
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::reading::{Identity, Reading, Renewal, Report, WindowRange};

/// Converts the report of the permit for `slot`.
pub(crate) fn to_report(key: &ConnectionKey, slot: &Release, report: &Report) -> v1::RoutedReport {
    let to_reading = |reading: &Reading| v1::RoutedReading {
        source: to_source(reading.source),
        dimension: to_dimension(reading.dimension).into(),
        limit: reading.limit.get(),
        remaining: reading.remaining,
        shortest_window: reading.window.map(|window| to_duration(window.shortest)),
        longest_window: reading.window.map(|window| to_duration(window.longest)),
        is_named: reading.identity == Identity::Named,
        is_stated: reading.identity == Identity::Stated,
        renewal: match reading.renewal {
            Renewal::Unknown => None,
            Renewal::Reset(time) => Some(Routed::ResetIn(to_duration(time))),
            Renewal::Refill(None) => Some(Routed::Bucket(v1::RoutedEnd {})),
            Renewal::Refill(Some(time)) => Some(Routed::FillsIn(to_duration(time))),
        },
    };
    v1::RoutedReport {
        permit: Some(to_scoped_token(key, slot, report.scoping.as_ref())),
        readings: report.readings.iter().map(to_reading).collect(),
        is_refusal: report.is_refusal,
        max_pause: Some(to_duration(report.max_pause)),
    }
}

/// Parses a report. Leaves out the readings of sources that only a later release knows.
///
/// # Errors
/// Names the first invalid field.
pub(crate) fn parse_report(message: v1::RoutedReport) -> Result<(ConnectionKey, Report), BadField> {
    let token = message.permit.ok_or_else(|| BadField::missing("permit"))?;
    let scoping = parse_scoping(&token.scopes, "", None, None)?;
    let (key, Release { permit, .. }) = parse_permit_token(token)?;
    let known =
        message.readings.into_iter().filter(|reading| parse_source("", &reading.source).is_ok());
    let readings = known.map(parse_reading).collect::<Result<_, _>>()?;
    let max_pause = parse_required_duration("max_pause", message.max_pause)?;
    Ok((key, Report { permit, scoping, readings, is_refusal: message.is_refusal, max_pause }))
}

fn parse_reading(message: v1::RoutedReading) -> Result<Reading, BadField> {
    let limit = NonZeroU32::new(message.limit).ok_or_else(|| BadField::missing("limit"))?;
    let shortest = parse_optional_duration("shortest_window", message.shortest_window)?;
    let longest = parse_optional_duration("longest_window", message.longest_window)?;
    let identity = if message.is_stated {
        Identity::Stated
    } else if message.is_named {
        Identity::Named
    } else {
        Identity::Unnamed
    };
    Ok(Reading {
        source: parse_source("source", &message.source)?,
        dimension: parse_dimension_number(message.dimension)?,
        limit,
        remaining: message.remaining.min(limit.get()),
        renewal: match message.renewal {
            None => Renewal::Unknown,
            Some(Routed::ResetIn(time)) => Renewal::Reset(parse_duration("reset_in", time)?),
            Some(Routed::Bucket(_)) => Renewal::Refill(None),
            Some(Routed::FillsIn(time)) => Renewal::Refill(Some(parse_duration("fills_in", time)?)),
        },
        window: shortest.zip(longest).map(|(shortest, longest)| WindowRange { shortest, longest }),
        identity,
    })
}
