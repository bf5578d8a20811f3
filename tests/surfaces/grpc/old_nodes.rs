//! A node of a release before 0.5.0 is refused, with the ways to upgrade.

use std::num::NonZeroUsize;

use prost::Message as _;
use turnstile::discovery::PeerSource;
use turnstile::{ClusterConfig, Node, NodeConfig};
use turnstile_core::wire::v1;

use super::scripted_node::{Script, ScriptedNode};
use crate::support::{free_addresses, soon};

/// The answer of an old node to a ping.
fn greeting(formats: Option<v1::Formats>) -> Vec<u8> {
    let sender = v1::Sender {
        protocol: 1,
        cluster: vec![7; 16],
        is_bound: true,
        node: 7,
        run: 1,
        ..v1::Sender::default()
    };
    v1::GreetResponse { sender: Some(sender), formats, ..Default::default() }.encode_to_vec()
}

/// Why a new node does not start beside this peer, although it could found a cluster alone.
async fn refusal_beside(script: Script) -> String {
    let old = ScriptedNode::start(script).await;
    let peers = [PeerSource::Address(old.address.to_string())];
    let cluster = ClusterConfig::new(free_addresses(1)[0], peers, NonZeroUsize::MIN);
    let started = soon(Node::start(NodeConfig::in_memory().with_cluster(cluster))).await;
    started.expect_err("the old node's cluster may be granting").to_string()
}

#[tokio::test]
async fn no_cluster_is_founded_beside_an_old_node() {
    let states_formats = Script::Message(|| {
        greeting(Some(v1::Formats { release: "0.4.0".to_owned(), oldest: 8, newest: 18 }))
    });
    let states_none = Script::Message(|| greeting(None));
    let refusals = tokio::join!(refusal_beside(states_formats), refusal_beside(states_none));
    for (release, refusal) in [("0.4.0", refusals.0), ("0.1.0", refusals.1)] {
        assert!(refusal.contains(&format!("runs release {release}")), "{refusal}");
        assert!(refusal.contains("all nodes to 0.5.0 first, or stop all nodes"), "{refusal}");
    }
}
