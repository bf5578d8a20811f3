//! Joins the cluster, and waits until the node can serve requests.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::tasks::Tasks;
use crate::clock;
use crate::config::ClusterConfig;
use crate::consensus::Consensus;
use crate::consensus::submitter::Submitter;
use crate::engine::model::grant::{Epoch, NodeId};
use crate::engine::model::ring::Ring;
use crate::kubernetes::Kubernetes;
use crate::peers::{
    DetourLoop, FollowLoop, Formation, MarkDownLoop, PeerDiscovery, Peers, PodDiscovery,
    ReplicaRepair, StatusLoop, VitalsLoop,
};
use crate::stop_reason::StopReason;

/// How often a starting node checks what its peers have reported.
const PEERS_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Finds peers, joins or founds a cluster with them, and starts the tasks that maintain the
/// membership.
pub(super) async fn join_cluster(
    peers: &Peers,
    cluster: &ClusterConfig,
    kubernetes: Option<Kubernetes>,
    consensus: &Arc<Consensus>,
    submitter: &Submitter,
    may_own: watch::Sender<bool>,
    tasks: &mut Tasks,
) -> Result<(), StopReason> {
    let parts = peers.parts();
    match kubernetes.clone() {
        Some(kubernetes) => tasks.spawn(PodDiscovery::new(parts, kubernetes).run()),
        None => tasks.spawn(PeerDiscovery::new(parts, cluster.discovery()).run()),
    }
    tasks.spawn(StatusLoop::new(parts, Arc::clone(consensus), may_own).run());
    Formation::new(parts, Arc::clone(consensus), cluster.expect, kubernetes).run().await?;
    tasks.spawn(MarkDownLoop::new(parts, Arc::clone(consensus), submitter.clone()).run());
    tasks.spawn(VitalsLoop::new(parts, Arc::clone(consensus)).run());
    tasks.spawn(ReplicaRepair::new(parts, Arc::clone(consensus), submitter.clone()).run());
    tasks.spawn(FollowLoop::new(parts, Arc::clone(consensus)).run());
    tasks.spawn(DetourLoop::new(parts, consensus.ledger().ring()).run());
    Ok(())
}

/// Returns the epoch when this node can serve requests: as an owner that has applied the ring which
/// contains it, or as an observer that knows the ring and reaches a replica.
pub(super) async fn wait_until_serving(
    id: NodeId,
    peers: Option<&Peers>,
    mut joined: watch::Receiver<Option<Epoch>>,
    mut rings: watch::Receiver<Arc<Ring>>,
) -> Result<Epoch, StopReason> {
    // A former replica finds a ring in its own log, also if its release cannot take part any more.
    let is_observer =
        || peers.is_some_and(|peers| peers.is_observer() && peers.reaches_serving_replica());
    loop {
        let joined_in = *joined.borrow_and_update();
        let ring = Arc::clone(&rings.borrow_and_update());
        // An older ring may contain an earlier run of this node.
        let owns = joined_in.is_some_and(|joined| ring.epoch() >= joined && ring.has(id));
        if owns || (is_observer() && !ring.has(id) && !ring.members().is_empty()) {
            return Ok(ring.epoch());
        }
        let changed = tokio::select! {
            changed = joined.changed() => changed,
            changed = rings.changed() => changed,
            () = clock::sleep(PEERS_CHECK_INTERVAL) => Ok(()),
        };
        changed.map_err(|_| StopReason::internal("its consensus has ended"))?;
    }
}
