//! Combines the status replies of several nodes.
//!
//! Promises: a node is shown as the leader only if a majority has confirmed it recently. A node is
//! not shown as a voter if the leader has marked it down. A replica counts as up only if it has
//! answered recently, because a cluster without a majority can mark no node down.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Serialize, Serializer};

use crate::admin::{NodeResult, printable};
use crate::engine::cluster::membership::PRESENT_WITHIN;
use crate::wire::v1::{ExitCause, GetStatusResponse, NodeExit, Peer};

/// The longest time since a majority replied to a node that counts as the leader. A healthy leader
/// gets replies many times per second.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(1);

/// What a node does in its cluster now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NodeState {
    /// A majority has replied to it recently.
    Leader,
    /// It owns connections and votes.
    Voter,
    /// It owns connections and replicates the log, but does not vote.
    Learner,
    /// It owns nothing and has no log.
    Observer,
    /// It replies and has the log, but owns nothing: it was marked down, or has not joined yet.
    Down,
    Unreachable,
}

impl NodeState {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::Voter => "voter",
            Self::Learner => "learner",
            Self::Observer => "observer",
            Self::Down => "down",
            Self::Unreachable => "unreachable",
        }
    }
}

/// One cluster as its leader reports it. Without a leader, as the node with the newest log reports
/// it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Cluster {
    #[serde(rename = "cluster")]
    pub(super) id: String,
    /// The confirmed leader, or the leader that a node reports if that leader was not called.
    pub(super) leader: Option<String>,
    pub(super) leader_name: Option<String>,
    /// The nodes that own connections.
    pub(super) members: BTreeSet<String>,
    /// The members that have answered this command, or recently a node that has.
    #[serde(skip)]
    pub(super) up: BTreeSet<String>,
    pub(super) voters: BTreeSet<String>,
    /// The nodes that replicate the log, but do not vote.
    pub(super) learners: BTreeSet<String>,
    /// The number of connections with charges in their windows.
    pub(super) tracked: u64,
    /// The version of the rules by which the ledger applies entries.
    pub(super) level: u32,
    /// The newest version that any of the nodes supports.
    pub(super) newest_level: u32,
    /// The shortest time until a majority has replied to the leader. `None` if the leader was not
    /// called, or is the only voter.
    #[serde(rename = "commitRoundTripSeconds", serialize_with = "in_seconds")]
    pub(super) commit_round_trip: Option<Duration>,
    /// A line for each node that has left lately, the latest first. In JSON, each node has its own.
    #[serde(skip)]
    pub(super) exits: Vec<String>,
}

impl Cluster {
    /// The nodes that replicate the log: voters and learners.
    pub(super) fn replicas(&self) -> impl Iterator<Item = &String> {
        self.voters.union(&self.learners)
    }
}

#[derive(Debug)]
pub(super) struct Overview {
    /// The clusters by id. There are several if nodes of different clusters were called.
    pub(super) clusters: BTreeMap<String, Cluster>,
}

impl Overview {
    pub(super) fn of(answers: &[NodeResult<GetStatusResponse>]) -> Self {
        let replies: Vec<&GetStatusResponse> = answers.iter().flatten().collect();
        let called: BTreeSet<&str> = replies.iter().map(|status| status.node.as_str()).collect();
        let mut views: BTreeMap<&str, &GetStatusResponse> = BTreeMap::new();
        for status in &replies {
            let view = views.entry(&status.cluster).or_insert(status);
            let rank =
                |status: &GetStatusResponse| (leads(status), status.term, status.applied_index);
            if rank(status) > rank(view) {
                *view = status;
            }
        }
        let cluster = |(id, view): (&str, &GetStatusResponse)| {
            // A node that was not called may be the leader. A node that was called has reported it
            // itself.
            let known = view.leader.clone().filter(|leader| !called.contains(leader.as_str()));
            let ids = |nodes: &[String]| nodes.iter().cloned().collect();
            let in_cluster = replies.iter().filter(|status| status.cluster == id);
            let is_up = |node: &String| in_cluster.clone().any(|status| reaches(status, node));
            let leader = if leads(view) { Some(view.node.clone()) } else { known.filter(is_up) };
            let cluster = Cluster {
                id: id.to_owned(),
                leader_name: leader.as_ref().and_then(|node| name_of(answers, node)),
                leader,
                members: ids(&view.members),
                up: view.members.iter().filter(|member| is_up(member)).cloned().collect(),
                voters: ids(&view.voters),
                learners: ids(&view.learners),
                tracked: view.tracked,
                level: view.level,
                newest_level: in_cluster
                    .map(|status| status.newest_level)
                    .max()
                    .unwrap_or_default(),
                commit_round_trip: if leads(view) { commit_round_trip(view) } else { None },
                exits: view.exits.iter().map(exit_line).collect(),
            };
            (id.to_owned(), cluster)
        };
        Self { clusters: views.into_iter().map(cluster).collect() }
    }

    pub(super) fn state(&self, answer: &NodeResult<GetStatusResponse>) -> NodeState {
        let Ok(status) = answer else { return NodeState::Unreachable };
        let Some(cluster) = self.clusters.get(&status.cluster) else { return NodeState::Down };
        if cluster.leader.as_ref() == Some(&status.node) {
            NodeState::Leader
        } else if cluster.replicas().all(|replica| *replica != status.node) {
            NodeState::Observer
        } else if !cluster.members.contains(&status.node) {
            NodeState::Down
        } else if cluster.voters.contains(&status.node) {
            NodeState::Voter
        } else {
            NodeState::Learner
        }
    }

    /// Whether there is a cluster, and each cluster has a leader.
    pub(super) fn is_led(&self) -> bool {
        !self.clusters.is_empty() && self.clusters.values().all(|cluster| cluster.leader.is_some())
    }
}

#[expect(clippy::ref_option, reason = "serde passes references")]
fn in_seconds<S: Serializer>(span: &Option<Duration>, serializer: S) -> Result<S::Ok, S::Error> {
    span.map(|span| span.as_secs_f64()).serialize(serializer)
}

/// The time until the leader has the replies of a majority. The leader counts itself.
fn commit_round_trip(leader: &GetStatusResponse) -> Option<Duration> {
    let is_voter = |peer: &&Peer| {
        peer.node.as_ref().is_some_and(|node| leader.voters.contains(node) && *node != leader.node)
    };
    let mut round_trips: Vec<Duration> = leader
        .peers
        .iter()
        .filter(is_voter)
        .filter_map(|peer| Duration::try_from(peer.round_trip?).ok())
        .collect();
    round_trips.sort_unstable();
    let needed = leader.voters.len() / 2;
    round_trips.get(needed.checked_sub(1)?).copied()
}

/// The name of `node`, if it or a node that knows it has replied.
pub(super) fn name_of(answers: &[NodeResult<GetStatusResponse>], node: &str) -> Option<String> {
    answers.iter().flatten().find_map(|status| {
        let peer = status.peers.iter().find(|peer| peer.node.as_deref() == Some(node));
        if status.node == node { status.name.clone() } else { peer?.name.clone() }
    })
}

/// The id of a node for a text, followed by its name if that is known.
pub(super) fn describe_node(id: &str, name: Option<&str>) -> String {
    printable(&name.map_or_else(|| id.to_owned(), |name| format!("{id} ({name})")))
}

fn exit_line(exit: &NodeExit) -> String {
    let how = match exit.cause() {
        ExitCause::Drained => "was drained",
        ExitCause::Died => "died or was cut off",
        ExitCause::Unspecified => "was drained or marked down",
    };
    let ago = match exit.ago.map_or(0, |ago| ago.seconds) {
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ 120..7200 => format!("{} min", seconds / 60),
        seconds => format!("{} h", seconds / 3600),
    };
    format!("node {} {how} {ago} ago\n", describe_node(&exit.node, exit.name.as_deref()))
}

/// Whether `node` is the one that reports, or has answered it recently.
fn reaches(status: &GetStatusResponse, node: &String) -> bool {
    let is_recent = |peer: &Peer| {
        let silent_for = peer.silent_for.and_then(|span| Duration::try_from(span).ok());
        silent_for.is_some_and(|silent_for| silent_for < PRESENT_WITHIN)
    };
    status.node == *node
        || status.peers.iter().any(|peer| peer.node.as_ref() == Some(node) && is_recent(peer))
}

/// Whether a node is the leader and a majority has confirmed it recently.
fn leads(status: &GetStatusResponse) -> bool {
    status.is_leader && since_quorum(status).is_some_and(|since| since <= QUORUM_TIMEOUT)
}

/// The time since a majority replied to a node that considers itself the leader.
pub(super) fn since_quorum(status: &GetStatusResponse) -> Option<Duration> {
    status.since_quorum.and_then(|since| since.try_into().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The status of node `node` in a cluster of three. `leader` and `members` are what it reports.
    fn status(
        node: &str,
        leader: &str,
        members: &[&str],
        applied_index: u64,
    ) -> NodeResult<GetStatusResponse> {
        let is_leader = node == leader;
        Ok(GetStatusResponse {
            node: node.to_owned(),
            cluster: "c".to_owned(),
            leader: Some(leader.to_owned()),
            is_leader,
            since_quorum: is_leader
                .then_some(prost_types::Duration { seconds: 0, nanos: 50_000_000 }),
            members: members.iter().map(|&member| member.to_owned()).collect(),
            applied_index,
            voters: ["1", "2", "3", "9"].map(str::to_owned).into(),
            peers: members.iter().map(|member| peer_silent_for(member, 0)).collect(),
            ..GetStatusResponse::default()
        })
    }

    fn peer_silent_for(node: &str, seconds: i64) -> Peer {
        let silent_for = Some(prost_types::Duration { seconds, nanos: 0 });
        Peer { node: Some(node.to_owned()), silent_for, ..Peer::default() }
    }

    #[test]
    fn a_silent_member_is_neither_up_nor_the_leader() {
        let survivor = status("1", "2", &["1", "2", "3"], 5).map(|status| GetStatusResponse {
            peers: vec![peer_silent_for("2", 4), peer_silent_for("3", 4)],
            ..status
        });
        let cluster = &Overview::of(&[survivor]).clusters["c"];
        assert_eq!((&cluster.up, &cluster.leader), (&BTreeSet::from(["1".to_owned()]), &None));
    }

    #[test]
    fn a_leader_that_was_not_called_is_named_by_its_follower() {
        let leader = Peer { name: Some("two".to_owned()), ..peer_silent_for("2", 0) };
        let follower = status("1", "2", &["1", "2"], 5).map(|status| GetStatusResponse {
            name: Some("one".to_owned()),
            peers: vec![leader],
            ..status
        });
        assert_eq!(Overview::of(&[follower]).clusters["c"].leader_name.as_deref(), Some("two"));
    }

    fn states(answers: &[NodeResult<GetStatusResponse>]) -> (Vec<&'static str>, bool) {
        let overview = Overview::of(answers);
        (answers.iter().map(|answer| overview.state(answer).name()).collect(), overview.is_led())
    }

    #[test]
    fn a_node_that_does_not_reply_is_unreachable() {
        let gone = Err("connection refused".to_owned());
        let all = [
            status("1", "2", &["1", "2", "3"], 5),
            status("2", "2", &["1", "2", "3"], 6),
            gone.clone(),
        ];
        assert_eq!(states(&all), (vec!["voter", "leader", "unreachable"], true));
        assert_eq!(states(&[gone]), (vec!["unreachable"], false));
    }

    #[test]
    fn a_former_leader_that_was_cut_off_is_shown_as_down() {
        let mut former = status("1", "1", &["1", "2", "3"], 9);
        if let Ok(former) = &mut former {
            former.since_quorum = Some(prost_types::Duration { seconds: 7, nanos: 0 });
        }
        let all =
            [former.clone(), status("2", "3", &["2", "3"], 5), status("3", "3", &["2", "3"], 6)];
        assert_eq!(states(&all), (vec!["down", "voter", "leader"], true));
        assert_eq!(states(&[former]), (vec!["voter"], false), "there is no leader");
    }

    #[test]
    fn a_reported_leader_counts_unless_it_denies_it() {
        let follower = status("1", "2", &["1", "2"], 5);
        assert_eq!(states(std::slice::from_ref(&follower)), (vec!["voter"], true));
        let mut denies = status("2", "2", &["1", "2"], 5);
        if let Ok(denies) = &mut denies {
            denies.is_leader = false;
            denies.leader = None;
        }
        assert_eq!(states(&[follower, denies]), (vec!["voter", "voter"], false));
    }

    #[test]
    fn nodes_of_two_clusters_are_distinguished() {
        let mut other = status("9", "9", &["9"], 1);
        if let Ok(other) = &mut other {
            other.cluster = "d".to_owned();
        }
        let all = [status("1", "1", &["1"], 5), other];
        assert_eq!(Overview::of(&all).clusters.len(), 2);
        assert_eq!(states(&all), (vec!["leader", "leader"], true));
    }

    #[test]
    fn a_commit_takes_the_round_trip_to_the_closest_majority() {
        let peer = |node: &str, millis: i32| Peer {
            node: Some(node.to_owned()),
            round_trip: Some(prost_types::Duration { seconds: 0, nanos: millis * 1_000_000 }),
            ..Peer::default()
        };
        // There are four voters. Node 1 leads and needs two others. Node 5 does not vote.
        let answer = status("1", "1", &["1"], 7).map(|status| GetStatusResponse {
            peers: vec![peer("2", 150), peer("3", 20), peer("5", 1), peer("9", 60)],
            ..status
        });
        let overview = Overview::of(&[answer]);
        assert_eq!(overview.clusters["c"].commit_round_trip, Some(Duration::from_millis(60)));
    }
}
