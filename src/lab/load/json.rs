//! The waits of a load as JSON.

use hdrhistogram::Histogram;
use serde::Serialize;

use super::report::{QUANTILES, of_micros};
use super::{Class, Recorder};

/// How long granted requests waited.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct JsonWaits {
    /// `None` if no request was granted.
    wait_seconds: Option<JsonQuantiles>,
    by_niceness: Vec<JsonNiceness>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct JsonNiceness {
    niceness: u32,
    granted: u64,
    wait_seconds: Option<JsonQuantiles>,
}

#[derive(Debug, Serialize)]
struct JsonQuantiles {
    p50: f64,
    p90: f64,
    p99: f64,
    #[serde(rename = "p99.9")]
    p999: f64,
    max: f64,
}

impl JsonWaits {
    /// The waits of some classes.
    pub(crate) fn new(recorder: &Recorder, is_meant: impl Fn(Class) -> bool) -> Self {
        let by_niceness = recorder.niceness().into_iter().map(|niceness| {
            let waits = recorder.waits(|class| class.niceness == niceness && is_meant(class));
            JsonNiceness { niceness, granted: waits.len(), wait_seconds: quantiles(&waits) }
        });
        Self {
            by_niceness: by_niceness.collect(),
            wait_seconds: quantiles(&recorder.waits(&is_meant)),
        }
    }
}

fn quantiles(waits: &Histogram<u64>) -> Option<JsonQuantiles> {
    let [p50, p90, p99, p999] =
        QUANTILES.map(|quantile| of_micros(waits.value_at_quantile(quantile)));
    let max = of_micros(waits.max());
    (!waits.is_empty()).then_some(JsonQuantiles { p50, p90, p99, p999, max })
}
