//! Converts a node's healing status to and from the message in the answer to a ping.

use std::time::Duration;

use super::node_status::NodeStatus;
use super::v1;
use crate::engine::cluster::healing::{HealingStatus, LogPosition, MandateState, PreviousRun};
use crate::engine::model::grant::{ClusterId, NodeId};

pub(crate) fn to_healing(status: HealingStatus, takes_lease: bool) -> v1::Healing {
    let HealingStatus { heals, gathers, is_lost, log, replaces, .. } = status;
    let millis = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
    let mandate = match status.mandate {
        MandateState::Awaited => v1::Mandate::Unspecified,
        MandateState::Held => v1::Mandate::Held,
        MandateState::Lapsed => v1::Mandate::Lapsed,
    };
    v1::Healing {
        heals,
        mandate: mandate.into(),
        gathers,
        is_lost,
        log: log.map(|LogPosition { term, index }| v1::LogPosition { term, index }),
        replaces: replaces.map(to_cluster),
        known_to: status.known_to.map(to_cluster),
        mandate_left_millis: millis(status.mandate_left),
        delay_millis: millis(status.delay),
        is_on_probation: status.is_on_probation,
        doubts_former: status.doubts_former,
        knows_all: status.knows_all,
        has_proof: status.has_proof,
        keeps_log: status.keeps_log,
        is_in_memory: status.is_in_memory,
        takes_lease,
        is_electable: status.is_electable,
        previous: status.previous.map(|PreviousRun { cluster, node, log }| v1::PreviousRun {
            cluster: to_cluster(cluster),
            node: node.get(),
            log: Some(v1::LogPosition { term: log.term, index: log.index }),
        }),
    }
}

fn to_cluster(cluster: ClusterId) -> Vec<u8> {
    cluster.0.to_be_bytes().to_vec()
}

fn parse_cluster(bytes: Vec<u8>) -> Option<ClusterId> {
    Some(ClusterId(u128::from_be_bytes(bytes.try_into().ok()?)))
}

fn parse_previous_run(message: v1::PreviousRun) -> Option<PreviousRun> {
    let v1::LogPosition { term, index } = message.log?;
    let cluster = parse_cluster(message.cluster)?;
    Some(PreviousRun { cluster, node: NodeId::new(message.node), log: LogPosition { term, index } })
}

/// Parses a peer's healing status.
pub(crate) fn parse_healing(message: Option<v1::Healing>, status: &NodeStatus) -> HealingStatus {
    // A node with healing off grants without a mandate. Peers treat such a node as holding a
    // mandate while the node serves.
    let without_healing = if status.serves { MandateState::Held } else { MandateState::Awaited };
    let message = message.unwrap_or_default();
    let mandate = match message.mandate() {
        _ if !message.heals => without_healing,
        v1::Mandate::Unspecified => MandateState::Awaited,
        v1::Mandate::Held => MandateState::Held,
        v1::Mandate::Lapsed => MandateState::Lapsed,
    };
    let v1::Healing { heals, gathers, is_lost, log, replaces, .. } = message;
    HealingStatus {
        heals,
        mandate,
        gathers,
        is_lost,
        log: log.map(|v1::LogPosition { term, index }| LogPosition { term, index }),
        replaces: replaces.and_then(parse_cluster),
        known_to: message.known_to.and_then(parse_cluster),
        mandate_left: Duration::from_millis(message.mandate_left_millis),
        delay: Duration::from_millis(message.delay_millis),
        is_on_probation: message.is_on_probation,
        doubts_former: message.doubts_former,
        knows_all: message.knows_all,
        has_proof: message.has_proof,
        keeps_log: message.keeps_log,
        is_in_memory: message.is_in_memory,
        is_electable: message.is_electable,
        previous: message.previous.and_then(parse_previous_run),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_survives_a_round_trip() {
        for mandate in [MandateState::Awaited, MandateState::Held, MandateState::Lapsed] {
            let status = HealingStatus {
                heals: true,
                mandate,
                gathers: true,
                is_lost: true,
                log: Some(LogPosition { term: 3, index: 9 }),
                replaces: Some(ClusterId(u128::MAX - 1)),
                known_to: Some(ClusterId(4)),
                mandate_left: Duration::from_millis(1_234),
                delay: Duration::from_secs(120),
                is_on_probation: true,
                doubts_former: true,
                knows_all: true,
                has_proof: true,
                keeps_log: true,
                is_in_memory: true,
                is_electable: true,
                previous: Some(PreviousRun {
                    cluster: ClusterId(5),
                    node: NodeId::new(6),
                    log: LogPosition { term: 2, index: 7 },
                }),
            };
            assert_eq!(
                parse_healing(Some(to_healing(status, true)), &NodeStatus::default()),
                status
            );
        }
    }

    #[test]
    fn a_serving_node_that_does_not_heal_hands_its_mandate_on() {
        let serving = NodeStatus { serves: true, ..NodeStatus::default() };
        for message in [None, Some(to_healing(HealingStatus::default(), false))] {
            let parsed = parse_healing(message, &serving);
            assert_eq!((parsed.heals, parsed.mandate), (false, MandateState::Held));
        }
    }
}
