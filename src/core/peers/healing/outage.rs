//! Explains why a cluster grants nothing, and what an operator can do.

use std::fmt::{Debug, Display};
use std::sync::Arc;
use std::time::Duration;

use super::waits::describe_old_pods;
use super::{HealingConfig, HealingState, PeerRecords};
use crate::consensus::Consensus;
use crate::engine::base::time::Timestamp;
use crate::engine::cluster::healing::{
    Lease, LogPosition, MandateState, Obstacle, PeerView, Rival, Step,
};
use crate::engine::model::grant::NodeId;
use crate::events;
use crate::opaque::OpaqueArc;
use crate::peers::Parts;
use crate::peers::compatibility::Compatibility;
use crate::peers::parts::links::Links;
use crate::peers::parts::names::NodeNames;
use crate::peers::parts::own_status::OwnStatus;
use crate::peers::parts::quorum::QuorumWatch;

/// How long an outage lasts before the first warning. By then an election has usually ended, or
/// healing has begun.
const FIRST_LOG_AFTER: Duration = Duration::from_secs(5);

/// How often the warning is repeated, so that recent logs show the cause without being flooded.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// How many nodes or addresses a message names, so that messages stay short in a large fleet.
const MAX_NAMED: usize = 5;

const FORCE: &str = "if they are gone for good, run `turnstile force-new-cluster --node ADDRESS` \
                     with the public address of the node that has the longest log";

pub(super) const OWN_STALL: &str = "this node has stalled, and has not heard from a majority \
                                    since: check its CPU limit and the load of its machine";

/// Which voters are missing from a cluster without a quorum.
pub(super) struct LostQuorum {
    missing: Vec<NodeId>,
    /// The number of all voters, including the missing voters.
    voters: usize,
}

/// Finds the cause of an outage, and words it for operators.
#[derive(Debug)]
pub(super) struct OutageExplainer {
    links: OpaqueArc<Links>,
    status: Arc<OwnStatus>,
    quorum: Arc<QuorumWatch>,
    records: Arc<PeerRecords>,
    healing: Arc<HealingState>,
    names: NodeNames,
    compatibility: Compatibility,
}

impl OutageExplainer {
    pub(super) fn new(parts: &Parts) -> Self {
        Self {
            links: parts.links.clone(),
            status: Arc::clone(&parts.status),
            quorum: Arc::clone(&parts.quorum),
            records: Arc::clone(&parts.records),
            healing: Arc::clone(&parts.healing),
            names: parts.names.clone(),
            compatibility: Compatibility::new(parts),
        }
    }

    /// The cause and the remedy. `None` while the cluster works.
    pub(super) fn describe_outage(
        &self,
        view: &PeerView<'_, String>,
        step: &Step<String>,
        waits_until: Option<Timestamp>,
        config: &HealingConfig,
        consensus: &Consensus,
    ) -> Option<String> {
        if self.quorum.has_working_cluster() || view.own.is_leaving {
            return None;
        }
        if let Some(incompatible) = self.compatibility.incompatible_peer() {
            return Some(incompatible.to_string());
        }
        if view.own.cluster.is_none() {
            return Some(self.without_cluster(view, config));
        }
        if let (Step::Wait(_), Some(rival)) = (step, view.rival()) {
            return Some(replaced_by(rival));
        }
        let cause = self.cause(view, consensus);
        let is_new = view.own.healing.log.is_none_or(|log| log == LogPosition::EMPTY)
            || consensus.ledger().is_just_inherited();
        let holder = view.lease().and_then(Lease::cluster);
        if config.heals && !is_new && holder.is_some_and(|holder| Some(holder) != view.own.cluster)
        {
            return Some(format!(
                "the Lease names another cluster; {}",
                self.remedy_for_lost_lease(step)
            ));
        }
        if let (Step::Stay, Some(error)) = (step, self.api_error()) {
            return Some(format!("{cause}; it continues when the API server answers ({error})"));
        }
        let has_served = self.healing.serves_since.lock().is_some();
        let remedy = match step {
            Step::Stay if is_new && !has_served => {
                return Some(describe_mandate_wait(view, waits_until));
            }
            Step::Stay if consensus.leads() && waits_until.is_some() => {
                format!("it continues{}, or sooner if they answer", in_seconds(view, waits_until))
            }
            Step::Stay | Step::Wait(Obstacle::HealingOff)
                if !config.heals && self.lost_quorum(consensus).is_none() =>
            {
                "its voters elect one; if that lasts, run `turnstile doctor`".to_owned()
            }
            // A client quotes this text immediately, and not again for a minute. So give the remedy
            // before succession has reported the obstacle.
            Step::Stay if !config.heals => self.remedy(Obstacle::HealingOff),
            Step::Stay => {
                "it heals if enough nodes run; otherwise see `turnstile status`".to_owned()
            }
            Step::StartAsNewNode if config.keeps_id => {
                "another cluster has replaced this one: empty the data directory, and start the \
                 node without `expected_node`"
                    .to_owned()
            }
            Step::StartAsNewNode | Step::StartEmpty(_) | Step::Follow | Step::Inherit(_) => {
                self.remedy(Obstacle::InProgress)
            }
            Step::Wait(obstacle) => self.remedy(*obstacle),
        };
        Some(format!("{cause}; {remedy}"))
    }

    /// Why the Lease cannot be read, if this node needs the Lease.
    fn api_error(&self) -> Option<String> {
        let error = self.records.lookup_error();
        error.filter(|_| self.records.takes_lease() && self.healing.status().heals)
    }

    fn remedy_for_lost_lease(&self, step: &Step<String>) -> String {
        // `TooFew` would mislead here, because nodes that have just stopped granting need a moment
        // to abandon the cluster.
        if let Step::Wait(obstacle) = step
            && !matches!(obstacle, Obstacle::TooFew { .. })
        {
            return self.remedy(*obstacle);
        }
        "the nodes join that one, or heal if more than half of the pods answer".to_owned()
    }

    fn without_cluster(&self, view: &PeerView<'_, String>, config: &HealingConfig) -> String {
        if let Some(peer) = self.links.reachable().find(|peer| peer.cluster.is_some()) {
            return format!(
                "this node has no cluster, and that of node {} grants nothing; `turnstile status` \
                 for that node names the cause and the remedy",
                self.names.describe(peer.incarnation.node)
            );
        }
        if let Some(error) = self.api_error() {
            return format!(
                "there is no cluster yet, and founding one needs the API server ({error})"
            );
        }
        let silent: Vec<_> = view.suspected().collect();
        if view.lease().is_some_and(|lease| !lease.is_vacant()) && !silent.is_empty() {
            return format!(
                "this node cannot reach the pods that may hold the Lease ({}): unless a rollout \
                 is replacing them, let network policies open the port for peers, or taint dead \
                 machines as out of service",
                format_list(silent)
            );
        }
        let seen = self.links.reachable().count() + 1;
        let expect = view.founders_needed(config.expect);
        if seen >= expect.get() {
            return format!("there is no cluster yet, and {seen} nodes are founding one");
        }
        let lookup = self.records.lookup_error();
        let lookup = lookup.filter(|_| config.heals).map(|error| format!(" ({error})"));
        format!(
            "there is no cluster yet, and {seen} of the {expect} nodes that found one (`expect`) \
             are running; start the others, and check `peers`{}",
            lookup.unwrap_or_default()
        )
    }

    /// The voters that do not answer. `None` if the other voters are a quorum.
    pub(super) fn lost_quorum(&self, consensus: &Consensus) -> Option<LostQuorum> {
        let by_log = || consensus.known_replicas().map(|(known, _)| known.replicas);
        let voters = self.status.replicas().or_else(by_log).unwrap_or_default().voters;
        let missing: Vec<_> =
            voters.iter().copied().filter(|voter| !self.links.is_present(*voter)).collect();
        (!missing.is_empty() && missing.len() * 2 >= voters.len())
            .then_some(LostQuorum { missing, voters: voters.len() })
    }

    fn cause(&self, view: &PeerView<'_, String>, consensus: &Consensus) -> String {
        if let Some(LostQuorum { missing, voters }) = self.lost_quorum(consensus) {
            let described = missing.iter().map(|node| self.names.describe(*node));
            let count = missing.len();
            let names = format_list(described.collect::<Vec<_>>());
            return format!(
                "the cluster has lost its majority: {count} of its {voters} voters do not answer \
                 ({names})"
            );
        }
        let suspected: Vec<_> = view.suspected().collect();
        if view.own.healing.heals && !suspected.is_empty() {
            return format!(
                "another cluster may be granting at the listed addresses that do not answer ({})",
                format_list(suspected)
            );
        }
        if view.own.healing.heals && view.lease().is_none() && !view.has_fresh_records() {
            return "the cluster cannot look up its peers, so other nodes may have replaced it"
                .to_owned();
        }
        if view.own.healing.mandate == MandateState::Lapsed {
            return "the cluster was cut off from nodes that may have replaced it".to_owned();
        }
        "the cluster has no leader that may grant".to_owned()
    }

    fn remedy(&self, obstacle: Obstacle) -> String {
        match obstacle {
            Obstacle::HealingOff => {
                format!("healing is off, so start the missing nodes with their data, or, {FORCE}")
            }
            Obstacle::NoRecords => {
                let error = self.records.lookup_error();
                let error = error.unwrap_or_else(|| "no answer yet".to_owned());
                format!("it heals when the names of the peers can be looked up ({error})")
            }
            Obstacle::NotListed => format!(
                "the records of the peers do not list this node, so it cannot heal: publish the \
                 addresses of nodes that are not ready, too, or, {FORCE}"
            ),
            Obstacle::PeerWithoutHealing(node) => format!(
                "it cannot heal, because the missing node {} has `heal` off or a former \
                 release: start the missing nodes with their data, or, {FORCE}",
                self.names.describe(node)
            ),
            Obstacle::TooFew { ready, needed, listed } => format!(
                "it heals when {needed} nodes are ready for it, and {ready} of the {listed} listed \
                 ones are: start more nodes, or remove the dead ones from the records, or, {FORCE}"
            ),
            Obstacle::Electing => {
                "a majority of its voters answers, so it resumes when their disks and \
                                   CPUs are fast enough for an election"
                    .to_owned()
            }
            Obstacle::Restarting => "it heals by itself unless they return soon".to_owned(),
            Obstacle::InProgress => "it is healing, and needs no action".to_owned(),
        }
    }
}

/// Explains why a node must not be recovered: a rival cluster grants, so recovery would cause split
/// brain.
pub(super) fn replaced_by(Rival { node, cluster }: Rival) -> String {
    format!(
        "this node's cluster has no majority, and its peer {node} grants in cluster {cluster}: if \
         that has replaced this one, start this node with an empty data directory, otherwise \
         correct `peers`"
    )
}

/// Explains the wait of a cluster that was just founded or inherited.
fn describe_mandate_wait(view: &PeerView<'_, String>, until: Option<Timestamp>) -> String {
    if view.awaits_old_pods() {
        return format!("a new cluster waits {}", describe_old_pods(view));
    }
    let suspected = view.suspected().collect::<Vec<_>>();
    let when = in_seconds(view, until);
    let begins = if when.is_empty() { when } else { format!("; it serves{when}") };
    if suspected.is_empty() || !view.own.healing.heals {
        return format!("a new cluster is starting, and needs no action{begins}");
    }
    format!(
        "a new cluster waits until no other can be granting at the listed addresses that do not \
         answer ({}){begins}; it needs more than half of the listed nodes, and starts sooner if \
         the dead ones are removed from the records, or, {FORCE}",
        format_list(suspected)
    )
}

/// Formats the time until `at` as a phrase. Empty if the time is not known.
fn in_seconds(view: &PeerView<'_, String>, at: Option<Timestamp>) -> String {
    let left = at.map(|at| at.saturating_since(view.now).as_secs() + 1);
    left.map(|left| format!(" in at most {left} s")).unwrap_or_default()
}

pub(super) fn format_list(all: Vec<impl Display>) -> String {
    let more = (all.len() > MAX_NAMED).then(|| "…".to_owned());
    let names: Vec<_> = all.iter().take(MAX_NAMED).map(ToString::to_string).chain(more).collect();
    names.join(", ")
}

/// Logs an outage that lasts, and its end.
#[derive(Debug)]
pub(super) struct OutageLog {
    due_at: Timestamp,
    is_logged: bool,
}

impl OutageLog {
    pub(super) fn new(now: Timestamp) -> Self {
        Self { due_at: now + FIRST_LOG_AFTER, is_logged: false }
    }

    pub(super) fn log(&mut self, now: Timestamp, outage: Option<&str>) {
        match outage {
            Some(outage) if now >= self.due_at => {
                events::warn!("nothing is granted: {outage}");
                *self = Self { due_at: now + LOG_INTERVAL, is_logged: true };
            }
            Some(_) => {}
            None => {
                if self.is_logged {
                    events::info!("the outage has ended");
                }
                *self = Self::new(now);
            }
        }
    }
}
