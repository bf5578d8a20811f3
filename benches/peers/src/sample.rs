//! The result of one measurement.

use std::time::Duration;

/// What one run of a load has measured.
#[derive(Debug, Clone, Copy)]
pub struct Sample {
    pub decisions: usize,
    pub elapsed: Duration,
    pub median_wait: Duration,
    /// Of all servers, for all decisions.
    pub processor_time: Duration,
}

/// A number that is derived from a sample.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Figure {
    /// Decisions per second.
    Rate,
    /// In milliseconds.
    MedianWait,
    /// For each decision, in microseconds.
    ProcessorTime,
}

impl Figure {
    pub fn of(self, sample: &Sample) -> f64 {
        let decisions = sample.decisions as f64;
        match self {
            Self::Rate => decisions / sample.elapsed.as_secs_f64(),
            Self::MedianWait => sample.median_wait.as_secs_f64() * 1e3,
            Self::ProcessorTime => sample.processor_time.as_secs_f64() * 1e6 / decisions,
        }
    }

    /// Writes a value of this figure for people.
    pub fn format(self, value: f64) -> String {
        match self {
            Self::Rate => format!("{value:.0}"),
            Self::MedianWait => format!("{value:.3} ms"),
            Self::ProcessorTime => format!("{value:.1} µs"),
        }
    }

    pub const fn description(self) -> &'static str {
        match self {
            Self::Rate => "decisions per second",
            Self::MedianWait => "median wait, less is better",
            Self::ProcessorTime => "processor time, less is better",
        }
    }

    /// Whether a limiter with this ratio to another is the worse of the two.
    pub fn is_worse(self, ratio: f64) -> bool {
        if self == Self::Rate { ratio < 1.0 } else { ratio > 1.0 }
    }
}
