//! Pings an address to learn which node is there, and its status.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use prost::Message as _;
use thiserror::Error;
use tokio::sync::watch;
use tonic::{Response, Status};

use super::compatibility::Incompatible;
use super::duplicate_node_id::DuplicateNodeId;
use super::greeting::Greeter;
use super::healing::{HealingState, PeerRecords};
use super::link::{Link, PeerObservation, PingResult, WallClockSample};
use super::parts::changes::Changes;
use super::parts::hints::Hints;
use super::parts::links::Links;
use super::parts::names::NodeNames;
use super::parts::own_node::OwnNode;
use super::parts::own_status::OwnStatus;
use super::parts::partition::Partition;
use super::peer_identity::{PeerIdentity, Verifier};
use super::ping_schedule::PingSchedule;
use super::{Parts, compatibility, exit_notices};
use crate::causes::causes;
use crate::consensus::exits::Exits;
use crate::engine::base::time::Timestamp;
use crate::engine::cluster::healing::{Answer, Report};
use crate::engine::model::grant::{Incarnation, NodeId};
use crate::opaque::OpaqueArc;
use crate::wire::{healing, node_status, v1};
use crate::{clock, events};

/// A late answer still shows that a busy node runs, and another ping would wait behind this one.
const PING_TIMEOUT: Duration = Duration::from_secs(1);

/// A pod is listed while it pulls its image, and until the records expire after its end.
const LONGEST_EXPECTED_SILENCE: Duration = Duration::from_secs(120);

/// How many pings in a row a leader leaves out, because heartbeats and the pings of the follower
/// report the same. Only the leader's own pings measure the round trip and find new addresses.
const MAX_SKIPPED: u32 = 7;

/// Like [`MAX_SKIPPED`], for a leader that heals. Healing counts only answers to pings, and
/// suspects an address whose last answer is older than
/// [`MAX_ANSWER_AGE`](crate::engine::cluster::healing::MAX_ANSWER_AGE).
const MAX_SKIPPED_WITH_HEALING: u32 = 1;

/// Pings addresses, and records the answers.
#[derive(Debug)]
pub(super) struct Pinger {
    own: Arc<OwnNode>,
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
    changes: Arc<Changes>,
    partition: Arc<Partition>,
    hints: Arc<Hints>,
    records: Arc<PeerRecords>,
    healing: Arc<HealingState>,
    names: NodeNames,
    exits: Exits,
    verifier: Verifier,
    greeter: Greeter,
    schedule: PingSchedule,
}

impl Pinger {
    pub(super) fn new(parts: &Parts) -> Self {
        Self {
            own: Arc::clone(&parts.own),
            links: parts.links.clone(),
            status: Arc::clone(&parts.status),
            changes: Arc::clone(&parts.changes),
            partition: Arc::clone(&parts.partition),
            hints: Arc::clone(&parts.hints),
            records: Arc::clone(&parts.records),
            healing: Arc::clone(&parts.healing),
            names: parts.names.clone(),
            exits: parts.exits.clone(),
            verifier: Verifier::new(parts),
            greeter: Greeter::new(parts),
            schedule: PingSchedule::new(parts),
        }
    }

    /// Pings the address of `link`. Runs until it is dropped, or until the address turns out to be
    /// this node's own.
    pub(super) async fn run(&self, link: &Arc<Link>) {
        let mut changed = self.changes.subscribe();
        let mut outage = Outage::default();
        loop {
            let answer = self.ping_once(link).await;
            link.history.record_ping(answer.is_ok());
            link.record_ping(match &answer {
                Ok(_) => PingResult::Answered,
                Err(error @ PingError::Incompatible(_)) => {
                    PingResult::Incompatible(error.to_string())
                }
                Err(error) => PingResult::Failed(error.to_string()),
            });
            match answer {
                // This node's own address, from a list that all nodes share.
                Ok(peer) if peer.node == self.own.node() => return,
                Ok(_) => outage = Outage::default(),
                Err(PingError::NoAnswer(error)) if is_silence_expected(link) => {
                    if !std::mem::replace(&mut outage.was_expected, true) {
                        let address = link.address();
                        events::info!(
                            %address,
                            %error,
                            "a node that starts or has left does not answer"
                        );
                    }
                }
                Err(error) if outage.is_new(&error) => log_error(link, &error),
                Err(_) => {}
            }
            let heals = self.healing.status().heals;
            for _ in 0..=if heals { MAX_SKIPPED_WITH_HEALING } else { MAX_SKIPPED } {
                let interval = self.until_due(link, &mut changed).await;
                if !(self.status.leads() && link.is_up_to_date(self.own.now(), interval)) {
                    break;
                }
            }
        }
    }

    /// Sends one ping and records its answer.
    async fn ping_once(&self, link: &Arc<Link>) -> Result<Incarnation, PingError> {
        let pinged_at = self.own.now();
        let response = within_timeout(self.greet(link, pinged_at)).await?;
        let round_trip = self.own.now().saturating_since(pinged_at);
        let release = compatibility::check(response.formats.as_ref());
        link.history.record_release(release.map_err(PingError::Incompatible)?);
        let answer = self.parse_answer(link, &response, pinged_at);
        let recorded = self.record_response(link, response, round_trip);
        // A node that was bound to another cluster while it answered is refused only here.
        if let Some(answer) = answer.filter(|_| link.duplicate().is_none()) {
            link.record_answer(answer);
        }
        recorded
    }

    /// Waits until the next ping is due, and returns the interval of pings.
    async fn until_due(&self, link: &Link, changed: &mut watch::Receiver<()>) -> Duration {
        // Either node may become a replica meanwhile, and then needs more frequent pings.
        let mut interval = self.schedule.interval(link);
        loop {
            let other_interval = async {
                while changed.changed().await.is_ok() && self.schedule.interval(link) == interval {}
            };
            if let Some(every) = interval {
                if clock::timeout(clock::until_tick(every), other_interval).await.is_err()
                    && self.schedule.interval(link).is_some()
                {
                    return every;
                }
            } else {
                link.disconnect();
                other_interval.await;
            }
            interval = self.schedule.interval(link);
            if let Some(every) = interval.filter(|every| self.is_overdue(link, *every)) {
                return every;
            }
        }
    }

    /// Whether the last answer is older than `interval`.
    fn is_overdue(&self, link: &Link, interval: Duration) -> bool {
        link.observed(|peer| self.own.now().saturating_since(peer.at) >= interval)
    }

    /// Sends a ping. During a session, it shares the stream of small calls.
    async fn greet(&self, link: &Link, pinged_at: Timestamp) -> Result<v1::GreetResponse, String> {
        let request = self.greeter.greeting();
        if link.session().is_none() {
            let response = link.client().greet(request).await;
            return response.map(Response::into_inner).map_err(|status| {
                self.record_failure(link, &status, pinged_at);
                status.message().to_owned()
            });
        }
        let kind = v1::CallKind::Greet.into();
        let body = request.encode_to_vec();
        let body = link.exchange().call(v1::CallRequest { sender: None, kind, body }).await?;
        v1::GreetResponse::decode(&*body).map_err(|error| error.to_string())
    }

    /// Records what a failed ping shows: that no node runs at the address, or a node of another
    /// cluster does.
    fn record_failure(&self, link: &Link, status: &Status, pinged_at: Timestamp) {
        let is_refusal = |error: &io::Error| error.kind() == io::ErrorKind::ConnectionRefused;
        if causes(status).any(|cause| cause.downcast_ref().is_some_and(is_refusal)) {
            link.record_refusal(pinged_at);
        } else if let Ok(response) = v1::GreetResponse::decode(status.details())
            && let Some(answer) = self.parse_answer(link, &response, pinged_at)
        {
            link.record_answer(answer);
        }
    }

    /// What healing needs of a response from a node of any cluster. `None` if it is not valid.
    fn parse_answer(
        &self,
        link: &Link,
        response: &v1::GreetResponse,
        asked_at: Timestamp,
    ) -> Option<Answer> {
        self.partition.locate(NodeId::new(response.sender.as_ref()?.node), link.address());
        let PeerIdentity { incarnation, cluster, is_bound } =
            self.verifier.identify_of_any_cluster(response.sender.as_ref()).ok()?;
        let status = node_status::parse_node_status(response.status.clone());
        if response.healing.as_ref().is_some_and(|healing| healing.heals && !healing.takes_lease) {
            self.records.record_node_with_dns();
        }
        let report = Report {
            incarnation,
            cluster: is_bound.then_some(cluster),
            serves: status.serves,
            is_leaving: status.is_leaving,
            healing: healing::parse_healing(response.healing.clone(), &status),
        };
        Some(Answer { asked_at, report })
    }

    /// Records the answer to a ping.
    fn record_response(
        &self,
        link: &Arc<Link>,
        response: v1::GreetResponse,
        round_trip: Duration,
    ) -> Result<Incarnation, PingError> {
        let v1::GreetResponse { sender, status, addresses, wall_clock, name, exits, .. } = response;
        let identity = self.verifier.identify(sender.as_ref())?;
        exit_notices::record(&self.exits, &exits);
        let status = node_status::parse_node_status(status);
        self.status.learn_from(&identity, &status);
        let PeerIdentity { incarnation, cluster, is_bound } = identity;
        let at = self.own.now();
        let peer = PeerObservation {
            incarnation,
            cluster: is_bound.then_some(cluster),
            status,
            at,
            round_trip,
            wall_clock: wall_clock.map(|clock| WallClockSample {
                received_at: at,
                reading: node_status::parse_wall_clock(clock),
            }),
        };
        // The name comes first, so that no report has the node without it.
        if let Some(name) = name.as_deref().filter(|_| link.duplicate().is_none()) {
            self.names.record(incarnation.node, name);
        }
        let previous = self.links.record_observation(link, peer)?;
        self.hints.add(addresses);
        if previous.as_ref().is_none_or(|previous| {
            previous.incarnation != incarnation || previous.cluster.is_some() != is_bound
        }) {
            self.changes.notify();
        }
        if previous.is_none_or(|previous| previous.incarnation.node != incarnation.node) {
            let node = incarnation.node;
            let name = self.names.of(incarnation.node);
            events::info!(address = %link.address(), %node, name, "a peer is reachable");
        }
        Ok(incarnation)
    }
}

/// The errors since the last answer. Each is logged once, because a silent address alternates
/// between two timeouts.
#[derive(Default)]
struct Outage {
    errors: VecDeque<String>,
    /// Whether the silence was logged as a part of a deploy.
    was_expected: bool,
}

impl Outage {
    /// An error's text can come from the peer, so the number of remembered errors is bounded.
    const MAX_ERRORS: usize = 8;

    fn is_new(&mut self, error: &PingError) -> bool {
        let text = error.to_string();
        if self.errors.contains(&text) {
            return false;
        }
        self.errors.push_front(text);
        self.errors.truncate(Self::MAX_ERRORS);
        true
    }
}

/// Whether the node at this address has not started yet or has announced its end, and the address
/// has not been silent for longer than a deploy explains.
fn is_silence_expected(link: &Link) -> bool {
    let was_staying = link.observed(|peer| !peer.status.is_leaving && !peer.status.is_stopping);
    let silent_for = link.history.streak().lasted;
    !was_staying && silent_for < LONGEST_EXPECTED_SILENCE
}

async fn within_timeout<T>(call: impl Future<Output = Result<T, String>>) -> Result<T, PingError> {
    let answer = clock::timeout(PING_TIMEOUT, call).await;
    answer.unwrap_or_else(|timed_out| Err(timed_out.to_string())).map_err(PingError::NoAnswer)
}

fn log_error(link: &Link, error: &PingError) {
    let address = link.address();
    match error {
        PingError::Duplicate(_) => {
            events::error!(%address, %error, "two processes use one node id");
        }
        PingError::Incompatible(_) => {
            events::error!(%address, %error, "a peer runs an incompatible release");
        }
        PingError::NoAnswer(_) | PingError::Rejected(_) => {
            events::warn!(%address, %error, "a ping failed; retrying");
        }
    }
}

/// Why a ping has failed.
#[derive(Debug, Error)]
enum PingError {
    #[error("{0}")]
    NoAnswer(String),
    #[error("{0}")]
    Incompatible(Incompatible),
    #[error("{}", .0.message())]
    Rejected(#[from] Status),
    #[error(transparent)]
    Duplicate(#[from] DuplicateNodeId),
}

#[cfg(test)]
mod tests {
    use super::{Outage, PingError};

    #[test]
    fn errors_that_alternate_are_each_logged_once() {
        let mut outage = Outage::default();
        let errors =
            ["not done within 1s", "timed out", "not done within 1s", "timed out", "reset"];
        let logged = errors.map(|text| outage.is_new(&PingError::NoAnswer(text.to_owned())));
        assert_eq!(logged, [true, true, false, false, true]);
    }
}
