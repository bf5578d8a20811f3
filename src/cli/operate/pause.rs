//! `turnstile pause` and `turnstile resume`.

use std::time::Duration;

use serde_json::json;

use crate::cli::admin::{
    self, CommandError, ConnectionArgs, call_first_available, pause_duration as pause_span,
    printable, seconds,
};
use crate::wire::fields::to_duration;
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;

/// Flags of `turnstile pause`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Example:
  turnstile pause --platform slack --connection acme --for 30")]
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

/// Pauses a connection, for a time or until it is resumed.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn pause(args: PauseArgs) -> Result<(), CommandError> {
    let PauseArgs { connection: ConnectionArgs { key, nodes, json }, span } = args;
    key.warn_of_pattern();
    let (key, nodes) = (key.message(), nodes.resolve()?);
    match span {
        Some(span) => {
            let request = v1::PenalizeConnectionRequest {
                key: Some(key.clone()),
                pause: Some(to_duration(span)),
            };
            let paused = call_first_available(&nodes, request, async |channel, request| {
                AdminServiceClient::new(channel).penalize_connection(request).await
            });
            paused.await.map(drop)?;
        }
        None => {
            let request = v1::PauseConnectionRequest { key: Some(key.clone()) };
            let paused = call_first_available(&nodes, request, async |channel, request| {
                AdminServiceClient::new(channel).pause_connection(request).await
            });
            paused.await.map(drop)?;
        }
    }
    print(&key, json, true, span)
}

/// Ends all pauses of a connection.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn resume(args: ConnectionArgs) -> Result<(), CommandError> {
    let ConnectionArgs { key, nodes, json } = args;
    key.warn_of_pattern();
    let (key, nodes) = (key.message(), nodes.resolve()?);
    let resumed = call_first_available(
        &nodes,
        v1::ResumeConnectionRequest { key: Some(key.clone()) },
        async |channel, request| AdminServiceClient::new(channel).resume_connection(request).await,
    );
    resumed.await.map(drop)?;
    print(&key, json, false, None)
}

fn print(
    key: &v1::ConnectionKey,
    is_json: bool,
    is_paused: bool,
    span: Option<Duration>,
) -> Result<(), CommandError> {
    let v1::ConnectionKey { platform, connection } = key;
    let name = printable(&format!("{platform}/{connection}"));
    admin::write(&match span {
        _ if is_json => admin::json_line(&json!({
            "platform": platform,
            "connection": connection,
            "isPaused": is_paused,
            "pausedForSeconds": span.map(|span| span.as_secs_f64()),
        }))?,
        Some(span) => format!("{name} is paused for at least {}\n", seconds(span)),
        None if is_paused => format!("{name} is paused until it is resumed\n"),
        None => format!("{name} is no longer paused\n"),
    })
}
