//! `turnstile drain`: makes a node hand over its connections and stop.

use std::time::Duration;

use crate::admin::{
    self, CommandError, CredentialsArgs, DEFAULT_NODE, REPLY_TIMEOUT, address, call_one,
};
use crate::wire::fields::to_duration;
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;

/// Flags of `turnstile drain`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Example:
  turnstile drain --node 10.0.0.1:7878 --timeout 60")]
pub(crate) struct DrainArgs {
    /// Public address of the node to drain
    #[arg(long, value_name = "HOST:PORT", value_parser = address, default_value = DEFAULT_NODE)]
    node: String,
    /// Time limit in seconds; if it is exceeded, the node keeps running
    #[arg(
        long,
        value_name = "SECONDS",
        value_parser = clap::value_parser!(u32).range(1..=3600),
        default_value_t = 30
    )]
    timeout: u32,
    #[command(flatten)]
    credentials: CredentialsArgs,
}

/// Drains the node. Its process ends afterwards.
///
/// # Errors
/// [`CommandError::Failed`] if the node does not finish in time.
pub(crate) async fn run(args: DrainArgs) -> Result<(), CommandError> {
    let DrainArgs { node, timeout, credentials } = args;
    let nodes = credentials.for_nodes(vec![node.clone()])?;
    let within = Duration::from_secs(timeout.into());
    let request = v1::DrainRequest { within: Some(to_duration(within)) };
    let drain = async |mut client: AdminServiceClient<_>| client.drain(request).await;
    let drained = call_one(&nodes, &node, within + REPLY_TIMEOUT, &drain).await;
    drained.map_err(|reason| CommandError::Failed { address: node.clone(), reason })?;
    admin::write(&format!("{node} has handed over its connections and is stopping\n"))
}
