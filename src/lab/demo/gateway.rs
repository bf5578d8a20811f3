//! The gateway mode of the demo: the emulated platforms as upstreams, called with plain HTTP.

use std::net::SocketAddr;
use std::time::Duration;

use super::DemoError;
use super::traffic::connection;
use crate::check::{Finding, Guarantee, Verdict};
use crate::connections::ConnectionSpec;
use crate::load::Call;
use crate::platform::{CallError, ConnectionReport, Report};
use crate::wire::fields::{to_duration, to_limits};
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;
use turnstile_cli::admin::{Nodes, call_first_available};

/// Requests wait as long as the run lasts.
const MAX_WAIT: Duration = Duration::from_secs(24 * 3600);

/// Registers each connection as an upstream of the cluster.
///
/// # Errors
/// When no node accepts an upstream.
pub(super) async fn register(
    specs: &[ConnectionSpec],
    platform: SocketAddr,
    nodes: &Nodes,
) -> Result<(), DemoError> {
    for spec in specs {
        let upstream = v1::Upstream {
            name: upstream(spec),
            url: format!("http://{platform}/{}/{}", spec.platform, spec.connection),
            rate_limits: to_limits(connection(spec)?.limits()),
            platform: Some(spec.platform.clone()),
            limit_by: vec!["caller".to_owned()],
            max_wait: Some(to_duration(MAX_WAIT)),
            ..v1::Upstream::default()
        };
        let request = v1::SetUpstreamRequest { upstream: Some(upstream) };
        let set = call_first_available(nodes, request, async |channel, request| {
            AdminServiceClient::new(channel).set_upstream(request).await
        });
        set.await?;
    }
    Ok(())
}

/// A client without a timeout, because requests wait.
///
/// # Errors
/// When the system offers no HTTP client.
pub(super) fn http_client() -> Result<reqwest::Client, CallError> {
    let http = reqwest::Client::builder().no_proxy().build();
    http.map_err(|source| CallError::Client { source })
}

/// One call in so many may be refused. A machine that stalls for some milliseconds between a slot
/// and its call makes the call late.
const CALLS_PER_REFUSAL: u64 = 1_000;

/// The platforms refused next to no call. Clients do not see refusals, because the gateway repeats
/// the call.
pub(super) fn refusals(report: &Report, verdict: &Verdict) -> Guarantee {
    let sum = |count: fn(&ConnectionReport) -> u64| report.connections.iter().map(count).sum();
    let accepted: u64 = sum(|one| one.accepted);
    let total: u64 = sum(|one| one.refused);
    let is_exception = total <= 1 + accepted / CALLS_PER_REFUSAL;
    let refused = report.connections.iter().filter(|one| one.refused > 0 && !is_exception);
    let finding = |ConnectionReport { platform, connection, refused, .. }: &ConnectionReport| {
        Finding::overall(format!("{platform}/{connection} refused {refused} calls"))
    };
    let violations = refused.map(finding).collect();
    let guarantee = Guarantee::timed("refusals", violations, verdict.machine.as_ref());
    let summary = format!(
        "the platforms accepted {accepted} calls and refused {total}, 1 in {CALLS_PER_REFUSAL} is \
         allowed"
    );
    Guarantee { summary, ..guarantee }
}

/// The call of a connection through the gateway.
pub(super) fn call(http: &reqwest::Client, spec: &ConnectionSpec) -> Call {
    let path = format!("{}@{}/{}", upstream(spec), spec.connection, spec.path);
    Call::Gateway(http.clone(), path)
}

fn upstream(spec: &ConnectionSpec) -> String {
    spec.connection.to_lowercase()
}
