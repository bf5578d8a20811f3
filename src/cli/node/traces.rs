//! Sends the gateway's spans to a collector, by OTLP over HTTP.
//!
//! Promises: a thread of its own sends them in batches, and drops them if the collector is slow.

use std::time::Duration;

use opentelemetry::global;
use opentelemetry_otlp::{ExporterBuildError, SpanExporter, WithExportConfig as _};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::SdkTracerProvider;

const PATH: &str = "/v1/traces";

/// How long the last spans may delay the end of the process.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// The global tracer of this process. Dropping it sends the spans that are left.
#[derive(Debug)]
pub(super) struct Traces(SdkTracerProvider);

impl Traces {
    /// Call it outside of a runtime, because the exporter blocks.
    ///
    /// # Errors
    /// If the exporter cannot be built.
    pub(super) fn export_to(collector: &str) -> Result<Self, ExporterBuildError> {
        let url = format!("{}{PATH}", collector.trim_end_matches('/').trim_end_matches(PATH));
        let exporter = SpanExporter::builder().with_http().with_endpoint(url).build()?;
        let mut resource = Resource::builder();
        if std::env::var_os("OTEL_SERVICE_NAME").is_none() {
            resource = resource.with_service_name("turnstile");
        }
        let provider = SdkTracerProvider::builder().with_resource(resource.build());
        let provider = provider.with_batch_exporter(exporter).build();
        global::set_text_map_propagator(TraceContextPropagator::new());
        global::set_tracer_provider(provider.clone());
        Ok(Self(provider))
    }
}

impl Drop for Traces {
    fn drop(&mut self) {
        if let Err(error) = self.0.shutdown_with_timeout(FLUSH_TIMEOUT) {
            tracing::warn!(%error, "could not send the last spans; check otlp_endpoint");
        }
    }
}
