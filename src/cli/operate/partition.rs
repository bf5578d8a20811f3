//! `turnstile fault partition`: disconnects nodes from each other, for tests.

use crate::admin::{CommandError, NodesArgs, call_all};
use crate::engine::model::grant::NodeId;
use crate::wire::v1;

/// The faults that can be injected.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum FaultCommand {
    /// Disconnect nodes from others, or end the partition
    Partition(PartitionArgs),
}

/// Flags of `turnstile fault partition`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile fault partition --node 127.0.0.1:7878 3d699bf0307c3315
  turnstile fault partition --node 127.0.0.1:7878")]
pub(crate) struct PartitionArgs {
    /// Ids of the nodes to disconnect, as shown by `turnstile status` [default: none, which ends
    /// the partition]
    #[arg(value_name = "NODE_ID", value_parser = node_id)]
    refused: Vec<String>,
    #[command(flatten)]
    nodes: NodesArgs,
}

/// Injects a fault into every node in `--node`.
///
/// # Errors
/// [`CommandError::Failed`] for the first node that refuses or does not reply.
pub(crate) async fn run(command: FaultCommand) -> Result<(), CommandError> {
    let FaultCommand::Partition(args) = command;
    let nodes = args.nodes.resolve()?;
    let request = v1::InjectPartitionRequest { nodes: args.refused };
    let answers = call_all(&nodes, |mut client| {
        let request = request.clone();
        async move { client.inject_partition(request).await }
    });
    let failed = |(address, answer): (String, Result<_, String>)| {
        Some(CommandError::Failed { address, reason: answer.err()? })
    };
    nodes.addresses().iter().cloned().zip(answers.await).find_map(failed).map_or(Ok(()), Err)
}

fn node_id(text: &str) -> Result<String, String> {
    NodeId::from_digits(text).map(|node| node.to_string()).ok_or_else(|| {
        "it must be a node id of 16 hexadecimal digits, as shown by `turnstile status`".to_owned()
    })
}
