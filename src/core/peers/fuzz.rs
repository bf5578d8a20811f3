//! The decoders of all messages from other nodes, for `make test SUITE=fuzz`.

use prost::Message as _;

use super::formation::FoundingMessage;
use crate::consensus::decode_raft_message;
use crate::engine::accounting::ledger::{Command, UpstreamChanges};
use crate::engine::model::cost::Cost;
use crate::engine::model::rate::Niceness;
use crate::owner::AdminQuery;
use crate::wire::{codec, node_status, peer, v1};

/// Decodes a message that another node has sent, whatever it contains. The first byte selects its
/// kind.
pub fn decode_from_peer(bytes: &[u8]) {
    let Some((kind, body)) = bytes.split_first() else { return };
    match kind % 8 {
        0 => drop(decode_raft_message(body)),
        1 => drop(codec::decode::<Command>(body)),
        2 => drop(codec::decode::<FoundingMessage>(body)),
        3 => drop(codec::decode::<AdminQuery>(body)),
        4 => drop(codec::decode::<UpstreamChanges>(body)),
        5 => {
            let Ok(greeting) = v1::GreetRequest::decode(body) else { return };
            drop(node_status::parse_node_status(greeting.status));
        }
        6 => {
            let Ok(v1::RouterMessage { message: Some(message), .. }) =
                v1::RouterMessage::decode(body)
            else {
                return;
            };
            drop(peer::parse_router_message(message));
        }
        _ => {
            let Ok(v1::OwnerMessage { message: Some(message), .. }) =
                v1::OwnerMessage::decode(body)
            else {
                return;
            };
            drop(peer::parse_owner_message(message, Niceness::default(), Cost::ONE));
        }
    }
}
