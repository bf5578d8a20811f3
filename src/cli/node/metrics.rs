//! The Prometheus recorder of `turnstile node`. The binary owns the registry; the library must not
//! install one.

use std::time::Duration;

use metrics_exporter_prometheus::{BuildError, Matcher, PrometheusBuilder, PrometheusHandle};

use crate::clock;
use crate::telemetry::{METRICS, MetricKind};

/// How often histogram samples are aggregated. Until then each sample is stored, which takes
/// several megabytes per second at the highest load.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(1);

/// The metrics since the start of the process.
#[derive(Debug, Clone)]
pub(super) struct Recorder {
    handle: PrometheusHandle,
}

impl Recorder {
    /// Records all metrics of this process from now on.
    ///
    /// # Errors
    /// If this process already has a recorder.
    pub(super) fn install() -> Result<Self, BuildError> {
        let mut builder = PrometheusBuilder::new();
        for metric in METRICS {
            if let MetricKind::Histogram(bounds) = metric.kind {
                builder = builder
                    .set_buckets_for_metric(Matcher::Full(metric.name.to_owned()), bounds)?;
            }
        }
        Ok(Self { handle: builder.install_recorder()? })
    }

    /// All metrics in the Prometheus text format.
    pub(super) fn text(&self) -> String {
        self.handle.render()
    }

    /// Aggregates the samples periodically. Runs until it is dropped.
    pub(super) async fn upkeep(&self) -> ! {
        loop {
            clock::sleep(clock::until_tick(UPKEEP_INTERVAL)).await;
            self.handle.run_upkeep();
        }
    }
}
