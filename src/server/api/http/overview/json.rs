//! The surveys of all owners as one JSON object.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;

use super::problems::JsonProblem;
use super::view::to_cursor;
use crate::admin::{Admin, NodeId, Status};
use crate::consensus::exits::{Exit, ExitCause};
use crate::consensus::timeline::ClusterEvent;
use crate::owner::{ActivityReport, Survey, Totals, percentile};
use crate::telemetry::BANDS;
use crate::wire::json::{JsonConnection, JsonQueue};

/// A node that has not answered a ping for this long counts as down.
const SILENT_AFTER: Duration = Duration::from_secs(1);

/// The rate of grants is the mean of so many seconds.
const RATE_SECONDS: u32 = 3;

/// Nodes see the same exit within this time of each other.
const SAME_EXIT_WITHIN: Duration = Duration::from_secs(2);

/// The state of the whole cluster.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Overview"))]
pub(in crate::api::http) struct JsonOverview {
    /// True if the caller may pause connections and set limits.
    pub(super) may_operate: bool,
    /// Id of the node that answers.
    pub(super) node: String,
    /// Id of its cluster.
    pub(super) cluster: String,
    /// The replicas, and the node that answers.
    pub(super) nodes: Vec<JsonNode>,
    /// Number of further nodes that answer the pings of this one.
    pub(super) other_nodes: usize,
    /// What needs attention.
    pub(super) problems: Vec<JsonProblem>,
    /// Grants per second, as the mean of the last 3 s.
    pub(super) grants_per_second: f64,
    /// The grants of each of the last 60 seconds, the oldest first.
    pub(super) grants_by_second: Vec<u64>,
    /// Number of waiting requests.
    pub(super) waiters: usize,
    /// The same by niceness, in at most 20 entries. The last one also has all lower priorities.
    pub(super) waiting: Vec<JsonWaiting>,
    /// The request that has waited longest. `null` if none waits.
    pub(super) oldest_wait: Option<JsonOldestWait>,
    /// How long granted requests had waited, for each minute of the last hour and each band of
    /// niceness that had any. The grants of a node that has ended are missing.
    pub(super) waits: Vec<JsonWaits>,
    /// The latest changes of the cluster, at most 100, the newest first.
    pub(super) events: Vec<JsonEvent>,
    /// A page of the connections, if `count` is more than 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) connections: Option<JsonListed>,
    /// The selected connection, if its owner answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) connection: Option<JsonConnection>,
    /// 50 waiters of the selected connection, if its owner answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) queue: Option<JsonQueue>,
    #[serde(skip)]
    pub(super) connections_in_memory: usize,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub(super) struct JsonNode {
    /// Id of the node.
    id: String,
    /// Its name. `null` if it has never answered.
    name: Option<String>,
    /// Its address for peers. `null` for the node that answers.
    address: Option<String>,
    /// `voter`, `learner` or `observer`.
    role: &'static str,
    /// True if it leads.
    is_leader: bool,
    /// True if it answers pings.
    is_up: bool,
    /// `drained` or `died`, if it has left the ring and the cause is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    exit: Option<&'static str>,
    /// Its grants per second. `null` if it has not answered.
    grants_per_second: Option<f64>,
    /// Number of requests that wait for its connections. `null` if it has not answered.
    waiters: Option<usize>,
    /// Number of connections in its memory. `null` if it has not answered.
    connections: Option<usize>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub(super) struct JsonWaiting {
    /// Niceness of the requests.
    niceness: u32,
    /// Number of requests.
    count: usize,
}

#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub(super) struct JsonOldestWait {
    /// Name of the platform.
    platform: String,
    /// Name of the connection.
    connection: String,
    /// Time that the request has waited.
    seconds: f64,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub(super) struct JsonWaits {
    /// The band of niceness: `0`, `1-9` or `10+`.
    band: &'static str,
    /// 0 for the current minute.
    minutes_ago: u8,
    /// Number of grants.
    count: u64,
    /// The wait that half of them have not exceeded, rounded up by at most half.
    median_seconds: f64,
    /// The same for 95 % of them.
    p95_seconds: f64,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub(super) struct JsonEvent {
    /// Time since the event.
    seconds_ago: f64,
    /// `started`, `election`, `noLeader`, `joined`, `left` or `healed`.
    kind: &'static str,
    /// For `left`: `drained` or `died`, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<&'static str>,
    /// The event, for people.
    text: String,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(inline))]
pub(super) struct JsonListed {
    /// Number of connections that the search finds.
    matching: usize,
    /// True if idle connections may be missing. Each owner finds at most 1,000 in the ledger.
    lacks_idle: bool,
    /// The value of `after` for the next page. `null` on the last one.
    next: Option<String>,
    /// The connections of this page.
    items: Vec<JsonConnection>,
}

impl JsonOverview {
    /// `listed` is the count of the listing: one more than a page has.
    pub(super) fn new(
        admin: &Admin,
        status: &Status,
        surveys: Vec<(NodeId, Option<Survey>)>,
        listed: usize,
    ) -> Self {
        let nodes = nodes(status, &surveys);
        let surveys: Vec<_> =
            surveys.into_iter().filter_map(|(id, survey)| Some((id, survey?))).collect();
        let mut totals = Totals::default();
        let mut activity = ActivityReport::default();
        for (_, survey) in &surveys {
            totals.add(&survey.totals);
            activity.add(&survey.activity);
        }
        // The node whose memory reaches back furthest tells the story.
        let stories = surveys.iter().map(|(_, survey)| &survey.events);
        let story = stories.max_by_key(|events| events.last().map(|(age, _)| age.as_secs()));
        let exits: Vec<Exit> =
            surveys.iter().flat_map(|(_, survey)| &survey.exits).copied().collect();
        let others = status.peers.iter().filter_map(|peer| peer.node).collect::<BTreeSet<_>>();
        let is_listed = |node: &NodeId| nodes.iter().any(|listed| listed.id == node.to_string());
        Self {
            may_operate: false,
            node: status.node.to_string(),
            cluster: status.cluster.clone(),
            other_nodes: others
                .iter()
                .filter(|node| !is_listed(node) && is_up(status, **node))
                .count(),
            nodes,
            problems: Vec::new(),
            grants_per_second: rate(&activity),
            grants_by_second: activity.by_second.iter().rev().copied().collect(),
            waiters: totals.waiters(),
            waiting: (totals.waiting.iter())
                .map(|(niceness, count)| JsonWaiting { niceness: niceness.get(), count: *count })
                .collect(),
            oldest_wait: totals.oldest_wait.as_ref().map(|(waited, key)| JsonOldestWait {
                platform: key.platform().to_owned(),
                connection: key.connection().to_owned(),
                seconds: waited.as_secs_f64(),
            }),
            waits: waits(&activity),
            events: story
                .into_iter()
                .flatten()
                .map(|(age, event)| JsonEvent::new(admin, &exits, *age, event))
                .collect(),
            connections: (listed.checked_sub(1))
                .map(|count| page(admin, surveys, totals.matching, count)),
            connection: None,
            queue: None,
            connections_in_memory: totals.connections,
        }
    }
}

/// Whether a node is this one, or has answered a ping lately.
pub(super) fn is_up(status: &Status, node: NodeId) -> bool {
    let mut silences =
        status.peers.iter().filter(|peer| peer.node == Some(node)).map(|peer| peer.silent_for);
    node == status.node
        || silences.any(|silence| silence.is_some_and(|silence| silence < SILENT_AFTER))
}

fn nodes(status: &Status, surveys: &[(NodeId, Option<Survey>)]) -> Vec<JsonNode> {
    let ids = status.voters.iter().chain(&status.learners).chain([&status.node]);
    let to_node = |id: &NodeId| {
        let survey =
            surveys.iter().find(|(of, _)| of == id).and_then(|(_, survey)| survey.as_ref());
        let peer = status.peers.iter().find(|peer| peer.node == Some(*id) && *id != status.node);
        let roles = [(&status.voters, "voter"), (&status.learners, "learner")];
        let role = roles.into_iter().find(|(nodes, _)| nodes.contains(id));
        let exit = status.exits.iter().find(|exit| exit.node == *id);
        JsonNode {
            id: id.to_string(),
            name: status.names.get(id).cloned(),
            address: peer.map(|peer| peer.address.clone()),
            role: role.map_or("observer", |(_, role)| role),
            is_leader: status.leader == Some(*id),
            is_up: is_up(status, *id),
            exit: exit.and_then(|exit| exit.cause).map(ExitCause::name),
            grants_per_second: survey.map(|survey| rate(&survey.activity)),
            waiters: survey.map(|survey| survey.totals.waiters()),
            connections: survey.map(|survey| survey.totals.connections),
        }
    };
    ids.collect::<BTreeSet<_>>().into_iter().map(to_node).collect()
}

fn rate(activity: &ActivityReport) -> f64 {
    let grants: u64 = activity.by_second.iter().take(RATE_SECONDS as usize).sum();
    f64::from(u32::try_from(grants).unwrap_or(u32::MAX)) / f64::from(RATE_SECONDS)
}

fn waits(activity: &ActivityReport) -> Vec<JsonWaits> {
    let waits = activity.waits.iter().filter_map(|(&(minutes_ago, band), buckets)| {
        Some(JsonWaits {
            band: BANDS.get(usize::from(band))?,
            minutes_ago,
            count: buckets.values().sum(),
            median_seconds: percentile(buckets, 50).as_secs_f64(),
            p95_seconds: percentile(buckets, 95).as_secs_f64(),
        })
    });
    waits.collect()
}

fn page(
    admin: &Admin,
    surveys: Vec<(NodeId, Survey)>,
    matching: usize,
    count: usize,
) -> JsonListed {
    let lacks_idle = surveys.iter().any(|(_, survey)| survey.lacks_idle);
    let of_node = |(node, survey): (NodeId, Survey)| {
        survey.listed.into_iter().map(move |(position, report)| (position, (node, report)))
    };
    let mut all: Vec<_> = surveys.into_iter().flat_map(of_node).collect();
    all.sort_by(|(one, _), (other, _)| one.cmp(other));
    // A connection that moves meanwhile may be found twice.
    let mut seen = BTreeSet::new();
    all.retain(|((_, key), _)| seen.insert(key.clone()));
    let has_more = all.len() > count;
    all.truncate(count);
    JsonListed {
        matching,
        lacks_idle,
        next: all.last().filter(|_| has_more).map(|(position, _)| to_cursor(position)),
        items: (all.iter())
            .map(|(_, found)| JsonConnection::from(found).with_owner_name(admin.node_name(found.0)))
            .collect(),
    }
}

/// Why a node left so long ago, by the exits that any node has seen.
fn cause_of(exits: &[Exit], node: NodeId, ago: Duration) -> Option<ExitCause> {
    let distance = |exit: &&Exit| exit.ago.abs_diff(ago);
    let known = exits.iter().filter(|exit| exit.node == node && exit.cause.is_some());
    known.filter(|exit| distance(exit) < SAME_EXIT_WITHIN).min_by_key(distance)?.cause
}

const fn how_it_left(cause: Option<ExitCause>) -> &'static str {
    match cause {
        Some(ExitCause::Drained) => "was drained",
        Some(ExitCause::Died) => "stopped answering: it died or was cut off",
        None => "was drained or marked down",
    }
}

impl JsonEvent {
    fn new(admin: &Admin, exits: &[Exit], age: Duration, event: &ClusterEvent) -> Self {
        let cause =
            if let ClusterEvent::Left(node) = event { cause_of(exits, *node, age) } else { None };
        let (kind, text) = match event {
            ClusterEvent::Started(node) => {
                let node = admin.describe_node(*node);
                ("started", format!("Node {node} started. It has seen the events above."))
            }
            ClusterEvent::Elected(node, term) => {
                let node = admin.describe_node(*node);
                ("election", format!("Node {node} was elected as the leader, in term {term}."))
            }
            ClusterEvent::NoLeader => {
                ("noLeader", "An election began. Nothing is granted until it ends.".to_owned())
            }
            ClusterEvent::Joined(node) => {
                let node = admin.describe_node(*node);
                ("joined", format!("Node {node} joined, and took over a part of the connections."))
            }
            ClusterEvent::Left(node) => (
                "left",
                format!(
                    "Node {} {}. Its connections moved to the other nodes, with their waiting \
                     requests.",
                    admin.describe_node(*node),
                    how_it_left(cause)
                ),
            ),
            ClusterEvent::Healed => {
                ("healed", "The cluster had lost its majority, and a new one took over.".to_owned())
            }
        };
        Self { seconds_ago: age.as_secs_f64(), kind, cause: cause.map(ExitCause::name), text }
    }
}
