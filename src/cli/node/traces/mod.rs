//! Sends the gateway's spans to a collector, by OTLP over HTTP.
//!
//! Promises: a thread of its own sends them in batches, and drops them if the collector is slow.
//! They pass no proxy.

mod variables;

use std::time::Duration;

use opentelemetry::global;
use opentelemetry_otlp::{
    ExporterBuildError, SpanExporter, WithExportConfig as _, WithHttpConfig as _,
};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::SdkTracerProvider;

use self::variables::Variables;
use crate::settings;

const PATH: &str = "/v1/traces";

/// How long the last spans may delay the end of the process.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// The global tracer of this process. Dropping it sends the spans that are left.
#[derive(Debug)]
pub(super) struct Traces(SdkTracerProvider);

/// Why the exporter cannot be built.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TracesError {
    #[error(transparent)]
    Client(#[from] reqwest::Error),
    #[error(transparent)]
    Exporter(#[from] ExporterBuildError),
}

impl Traces {
    /// Starts the export, unless there is no collector or a variable turns it off. Call it outside
    /// of a runtime, because the exporter blocks.
    ///
    /// # Errors
    /// If the exporter cannot be built.
    pub(super) fn start(collector: Option<&str>) -> Result<Option<Self>, TracesError> {
        let variables = Variables::of(&settings::environment());
        let url = collector.map(spans_url);
        if let Some(variable) = variables.disabled_by() {
            if url.is_some() {
                tracing::info!(target: crate::LOG_TARGET, "{variable} is set, so no spans are sent to otlp_endpoint");
            }
            return Ok(None);
        }
        for warning in variables.warnings(url.as_deref()) {
            tracing::warn!(target: crate::LOG_TARGET, "{warning}");
        }
        url.map(|url| Self::export_to(url, &variables)).transpose()
    }

    fn export_to(url: String, variables: &Variables) -> Result<Self, TracesError> {
        let timeout = variables.timeout();
        // The exporter's own client would follow `HTTP_PROXY`.
        let client = reqwest::blocking::Client::builder().no_proxy().timeout(timeout).build()?;
        let exporter = SpanExporter::builder().with_http().with_http_client(client);
        let exporter = exporter.with_endpoint(url).with_timeout(timeout).build()?;
        let resource = Resource::builder().with_attributes(variables.resource()).build();
        let provider = SdkTracerProvider::builder().with_resource(resource);
        let provider = provider.with_batch_exporter(exporter).build();
        if variables.propagates() {
            global::set_text_map_propagator(TraceContextPropagator::new());
        }
        global::set_tracer_provider(provider.clone());
        Ok(Self(provider))
    }
}

impl Drop for Traces {
    fn drop(&mut self) {
        if let Err(error) = self.0.shutdown_with_timeout(FLUSH_TIMEOUT) {
            tracing::warn!(target: crate::LOG_TARGET, %error, "could not send the last spans; check otlp_endpoint");
        }
    }
}

/// The URL at which a collector takes spans.
fn spans_url(collector: &str) -> String {
    format!("{}{PATH}", collector.trim_end_matches('/').trim_end_matches(PATH))
}
