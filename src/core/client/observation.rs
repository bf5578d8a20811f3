//! Reports the budgets that a platform states in its response.

use std::time::Duration;

use super::Permit;
use crate::engine::model::cost::Dimension;
use crate::engine::model::follow::Source;
use crate::wire::fields::{to_dimension, to_duration};
use crate::wire::limit::to_source;
use crate::wire::v1;

/// The most bytes of names and values that one report has.
const MAX_HEADER_BYTES: usize = 2048;

/// The response to a call, for [`Permit::observe`]. The node parses the response.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Observation(pub(super) v1::ObserveRequest);

/// What a caller has read about a budget in the body of a response.
#[derive(Debug, Clone, PartialEq)]
pub struct Reading(v1::Reading);

impl Observation {
    /// The head of an HTTP response. Only `Date`, `Age` and the headers with `limit` in their name
    /// are kept, up to 2 KiB.
    #[must_use]
    pub fn of_response<N: AsRef<str>, V: AsRef<[u8]>>(
        status: u16,
        headers: impl IntoIterator<Item = (N, V)>,
    ) -> Self {
        let mut bytes_left = MAX_HEADER_BYTES;
        let kept = headers.into_iter().filter_map(|(name, value)| {
            let name = Some(name.as_ref()).filter(|name| Self::keeps_header(name))?;
            let value = str::from_utf8(value.as_ref()).ok()?;
            bytes_left = bytes_left.checked_sub(name.len() + value.len())?;
            Some(v1::ResponseHeader { name: name.to_ascii_lowercase(), value: value.to_owned() })
        });
        let status = status.into();
        let headers = kept.collect();
        Self(v1::ObserveRequest { status, headers, ..v1::ObserveRequest::default() })
    }

    fn keeps_header(name: &str) -> bool {
        ["date", "age"].iter().any(|kept| name.eq_ignore_ascii_case(kept))
            || name.as_bytes().windows(5).any(|part| part.eq_ignore_ascii_case(b"limit"))
    }

    /// Adds a reading. A report may have at most 16 readings.
    #[must_use]
    pub fn with_reading(mut self, Reading(reading): Reading) -> Self {
        self.0.readings.push(reading);
        self
    }

    /// Sets the longest time for which this report may stop the connection. The default is an hour.
    #[must_use]
    pub fn with_max_pause(mut self, max_pause: Duration) -> Self {
        self.0.max_pause = Some(to_duration(max_pause));
        self
    }
}

impl From<Reading> for Observation {
    fn from(reading: Reading) -> Self {
        Self::default().with_reading(reading)
    }
}

impl Reading {
    /// A budget of `limit` units, of which `remaining` are left.
    #[must_use]
    pub fn new(limit: impl Into<f64>, remaining: impl Into<f64>) -> Self {
        let limit = Some(limit.into());
        let remaining = Some(remaining.into());
        Self(v1::Reading { limit, remaining, ..v1::Reading::default() })
    }

    /// Makes the reading count another component of the cost, such as tokens.
    #[must_use]
    pub fn counting(self, dimension: Dimension) -> Self {
        Self(v1::Reading { dimension: to_dimension(dimension).into(), ..self.0 })
    }

    /// Marks the budget as a bucket that gains `per_second` units each second.
    #[must_use]
    pub fn refilling(self, per_second: impl Into<f64>) -> Self {
        Self(v1::Reading { refill_per_second: Some(per_second.into()), ..self.0 })
    }

    /// Marks the budget as renewed after `time`.
    #[must_use]
    pub fn resetting_in(self, time: Duration) -> Self {
        Self(v1::Reading { reset_seconds: Some(time.as_secs_f64()), ..self.0 })
    }

    /// Applies the reading only to the limit that follows `source`.
    #[must_use]
    pub fn of_source(self, source: Source) -> Self {
        Self(v1::Reading { source: to_source(Some(source)), ..self.0 })
    }
}

impl Permit {
    /// Reports the response to the call, for limits that [follow](crate::Follow) their platform.
    /// The method neither waits nor fails, and does nothing unless the permit [wants
    /// readings](Permit::wants_readings).
    ///
    /// ```
    /// # use turnstile_core as turnstile;
    /// # use turnstile::{Connection, Observation, Throttler};
    /// # async fn example(throttler: Throttler) -> Result<(), Box<dyn std::error::Error>> {
    /// let org = Connection::new("salesforce", "acme", "15000/24h:follow".parse()?)?;
    /// let permit = throttler.acquire(&org).await?;
    /// // … the call …
    /// let headers = [("Sforce-Limit-Info", "api-usage=18/100000")];
    /// permit.observe(Observation::of_response(200, headers));
    /// permit.done();
    /// # Ok(())
    /// # }
    /// ```
    pub fn observe(&self, observation: impl Into<Observation>) {
        if self.wants_readings() {
            self.slot().observer().observe(observation.into().0);
        }
    }
}
