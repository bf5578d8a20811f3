//! `turnstile pause` and `turnstile resume`.

use std::time::Duration;

use serde_json::json;

use super::connections::fetch_one;
use super::named;
use crate::admin::{
    self, CommandError, ConnectionArgs, Nodes, call_first_available, pause_duration as pause_span,
    printable, seconds, warn_of_pattern,
};
use crate::engine::model::key::ConnectionKey;
use crate::wire::fields::{to_duration, to_key};
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;

/// Flags of `turnstile pause`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile pause --platform slack --connection acme --for 30
  turnstile pause jira/our-app --scope site/acme")]
pub(crate) struct PauseArgs {
    #[command(flatten)]
    connection: ConnectionArgs,
    /// Length of the pause, such as 30 or 5m; never shortens a longer one [default: until resumed]
    #[arg(
        long = "for",
        value_name = "SECONDS",
        value_parser = pause_span,
        allow_hyphen_values = true
    )]
    span: Option<Duration>,
}

/// Pauses a connection or scope, for a time or until it is resumed.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn pause(args: PauseArgs) -> Result<(), CommandError> {
    let PauseArgs { connection: ConnectionArgs { key, nodes, json }, span } = args;
    let key = key.into_key();
    let nodes = nodes.resolve()?;
    warn_of_pattern(&key);
    match span {
        Some(span) => {
            let request = v1::PenalizeConnectionRequest {
                key: Some(to_key(&key)),
                pause: Some(to_duration(span)),
            };
            let paused = call_first_available(&nodes, request, async |channel, request| {
                AdminServiceClient::new(channel).penalize_connection(request).await
            });
            paused.await.map(drop)?;
        }
        None => {
            let request = v1::PauseConnectionRequest { key: Some(to_key(&key)) };
            let paused = call_first_available(&nodes, request, async |channel, request| {
                AdminServiceClient::new(channel).pause_connection(request).await
            });
            paused.await.map(drop)?;
            warn_if_unused(&nodes, &key).await;
        }
    }
    print(&key, json, true, span)
}

/// A mistyped name is paused without an error, and the connection that was meant goes on.
async fn warn_if_unused(nodes: &Nodes, key: &ConnectionKey) {
    if key.scope().is_some() {
        return;
    }
    let report = fetch_one(nodes, key).await.ok().and_then(|reply| reply.connection);
    if report.is_some_and(|report| report.limits.is_empty() && report.waiting.is_empty()) {
        admin::warn(&format!(
            "{key} has no recent calls; if you meant another connection, `turnstile connections` \
             lists them"
        ));
    }
}

/// Ends all pauses of a connection or scope.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn resume(args: ConnectionArgs) -> Result<(), CommandError> {
    let ConnectionArgs { key, nodes, json } = args;
    let key = key.into_key();
    let nodes = nodes.resolve()?;
    warn_of_pattern(&key);
    let resumed = call_first_available(
        &nodes,
        v1::ResumeConnectionRequest { key: Some(to_key(&key)) },
        async |channel, request| AdminServiceClient::new(channel).resume_connection(request).await,
    );
    resumed.await.map(drop)?;
    print(&key, json, false, None)
}

fn print(
    key: &ConnectionKey,
    is_json: bool,
    is_paused: bool,
    span: Option<Duration>,
) -> Result<(), CommandError> {
    let name = printable(&key.to_string());
    admin::write(&match span {
        _ if is_json => admin::json_line(&named(
            key,
            json!({
                "isPaused": is_paused,
                "pausedForSeconds": span.map(|span| span.as_secs_f64()),
            }),
        ))?,
        Some(span) => format!("{name} is paused for at least {}\n", seconds(span)),
        None if is_paused => format!("{name} is paused until it is resumed\n"),
        None => format!("{name} is no longer paused\n"),
    })
}
