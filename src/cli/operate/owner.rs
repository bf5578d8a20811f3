//! `turnstile owner`: shows which node owns a connection.

use serde_json::json;

use super::overview::name_of;
use crate::admin::{self, CommandError, ConnectionArgs, NodeResult, Nodes, call_all, printable};
use crate::wire::fields::to_key;
use crate::wire::v1;

/// Gets the owner of a connection from each node. The replies are in the order of the addresses.
pub async fn owners(
    nodes: &Nodes,
    key: v1::ConnectionKey,
) -> Vec<NodeResult<v1::GetOwnerResponse>> {
    let request = v1::GetOwnerRequest { key: Some(key) };
    let answers = call_all(nodes, |mut client| {
        let request = request.clone();
        async move { client.get_owner(request).await }
    });
    answers.await
}

/// Prints the owning node and its shard, according to the newest ring that any of the nodes knows.
///
/// # Errors
/// [`CommandError::Failed`] for the first node if none replies.
pub(crate) async fn run(args: ConnectionArgs) -> Result<(), CommandError> {
    let ConnectionArgs { key, nodes, json } = args;
    let nodes = nodes.resolve()?;
    let answers = owners(&nodes, to_key(&key.into_key()));
    let (statuses, answers) = tokio::join!(super::statuses(&nodes), answers);
    let known = || {
        nodes
            .addresses()
            .iter()
            .zip(&statuses)
            .filter_map(|(address, status)| Some((address, status.as_ref().ok()?)))
    };
    let epochs = statuses.iter().map(|status| status.as_ref().map_or(0, |status| status.epoch));
    let newest = answers
        .iter()
        .zip(epochs)
        .filter_map(|(answer, epoch)| Some((epoch, answer.as_ref().ok()?)));
    let Some((_, v1::GetOwnerResponse { node, shard })) = newest.max_by_key(|(epoch, _)| *epoch)
    else {
        let failed = |(address, answer): (&String, Result<_, String>)| {
            Some(CommandError::Failed { address: address.clone(), reason: answer.err()? })
        };
        return nodes.addresses().iter().zip(answers).find_map(failed).map_or(Ok(()), Err);
    };
    let public =
        known().find(|(_, status)| status.node == *node).map(|(address, _)| address.clone());
    let peer_address =
        known().flat_map(|(_, status)| &status.peers).find(|peer| peer.node.as_ref() == Some(node));
    let peer_address = peer_address.map(|peer| peer.address.clone());
    admin::write(&if json {
        admin::json_line(&json!({
            "node": node,
            "name": name_of(&statuses, node),
            "shard": shard,
            "address": public,
            "peerAddress": peer_address,
        }))?
    } else {
        let location = match (public, peer_address) {
            (Some(address), _) => format!(" at {address}"),
            (None, Some(address)) => format!(" at peer address {}", printable(&address)),
            (None, None) => String::new(),
        };
        let name = name_of(&statuses, node).map(|name| format!(", name {}", printable(&name)));
        format!("node {}{location}, shard {shard}{}\n", printable(node), name.unwrap_or_default())
    })
}
