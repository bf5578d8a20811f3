//! `turnstile end-wait`.

use crate::admin::{self, CommandError, NodesArgs, call_first_available};
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;

/// Flags of `turnstile end-wait`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Run it after a first deploy, and not after a crash. It ends the wait of every connection, so the
calls of a former cluster that no checkpoint has are granted again.

Example:
  turnstile end-wait")]
pub(crate) struct EndWaitArgs {
    #[command(flatten)]
    nodes: NodesArgs,
}

/// Ends the cold-start wait of the cluster, for all connections.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn run(args: EndWaitArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let request = v1::EndColdStartWaitRequest {};
    let ended = call_first_available(&nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).end_cold_start_wait(request).await
    });
    ended.await?;
    admin::write("no connection waits for the calls of a former cluster any more\n")
}
