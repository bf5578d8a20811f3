//! Explains why a cluster grants nothing, and what an operator can do.

use std::fmt::Display;
use std::time::Duration;

use super::HealingConfig;
use crate::consensus::Consensus;
use crate::engine::grant::{ClusterId, NodeId};
use crate::engine::healing::{Census, Lease, LogPosition, MandateState, Obstacle, Step};
use crate::engine::time::Timestamp;
use crate::events;
use crate::peers::Peers;

/// When an outage is first logged, and how often then. Healing has usually begun before.
const FIRST_LOG_AFTER: Duration = Duration::from_secs(5);
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// How many nodes or addresses a message names.
const MAX_NAMED: usize = 5;

const FORCE: &str = "if they are gone for good, run `turnstile force-new-cluster --node ADDRESS` \
                     with the public address of the node that has the longest log";

pub(super) const OWN_STALL: &str = "this node has stalled, and has not heard from a majority \
                                    since: check its CPU limit and the load of its machine";

impl Peers {
    /// The cause and the remedy. `None` while the cluster works.
    pub(super) fn describe_outage(
        &self,
        census: &Census<'_, String>,
        (step, waits_until): (&Step<String>, Option<Timestamp>),
        config: &HealingConfig,
        consensus: &Consensus,
    ) -> Option<String> {
        if self.has_working_cluster() || census.own.is_leaving {
            return None;
        }
        if let Some(incompatible) = self.incompatible_peer() {
            return Some(incompatible.to_string());
        }
        if census.own.cluster.is_none() {
            return Some(self.without_cluster(census, config));
        }
        if let (Step::Wait(_), Some(rival)) = (step, census.rival()) {
            return Some(replaced_by(rival));
        }
        let cause = self.cause(census, consensus);
        let is_new = census.own.healing.log.is_none_or(|log| log == LogPosition::EMPTY)
            || consensus.ledger().is_just_inherited();
        let holder = census.lease().and_then(Lease::cluster);
        if config.heals && !is_new && holder.is_some_and(|it| Some(it) != census.own.cluster) {
            return Some(format!("the Lease names another cluster; {}", self.after_lease(step)));
        }
        if let (Step::Stay, Some(error)) = (step, self.error_of_api()) {
            return Some(format!("{cause}; it continues when the API server answers ({error})"));
        }
        let has_served = self.shared.healing.serves_since.lock().is_some();
        let remedy = match step {
            Step::Stay if is_new && !has_served => {
                return Some(awaited_mandate(census, waits_until));
            }
            Step::Stay if consensus.leads() && waits_until.is_some() => {
                format!("it continues{}, or sooner if they answer", in_seconds(census, waits_until))
            }
            Step::Stay | Step::Wait(Obstacle::HealingOff)
                if !config.heals && self.missing_majority(consensus).is_none() =>
            {
                "its voters elect one; if that lasts, run `turnstile doctor`".to_owned()
            }
            // A client quotes this at once, and then only after a minute.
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

    /// Why the Lease cannot be read, if this node needs it.
    fn error_of_api(&self) -> Option<String> {
        let error = self.shared.healing.lookup_error.lock().clone();
        error.filter(|_| self.takes_lease() && self.healing_status().heals)
    }

    fn after_lease(&self, step: &Step<String>) -> String {
        // A node that has just stopped is not ready at once.
        if let Step::Wait(obstacle) = step
            && !matches!(obstacle, Obstacle::TooFew { .. })
        {
            return self.remedy(*obstacle);
        }
        "the nodes join that one, or heal if more than half of the pods answer".to_owned()
    }

    fn without_cluster(&self, census: &Census<'_, String>, config: &HealingConfig) -> String {
        if let Some(outage) = self.reachable().find(|peer| peer.cluster.is_some()) {
            return format!(
                "this node has no cluster, and that of node {} grants nothing; `turnstile status` \
                 for that node names the cause and the remedy",
                self.shared.names.describe(outage.incarnation.node)
            );
        }
        if let Some(error) = self.error_of_api() {
            return format!(
                "there is no cluster yet, and founding one needs the API server ({error})"
            );
        }
        let silent: Vec<_> = census.in_doubt().collect();
        if census.lease().is_some_and(|lease| !lease.is_vacant()) && !silent.is_empty() {
            return format!(
                "this node cannot reach the pods that may hold the Lease ({}): unless a rollout \
                 is replacing them, let network policies open the port for peers, or taint dead \
                 machines as out of service",
                named(silent)
            );
        }
        let (seen, expect) = (self.reachable().count() + 1, census.founders_needed(config.expect));
        if seen >= expect.get() {
            return format!("there is no cluster yet, and {seen} nodes are founding one");
        }
        let lookup = self.shared.healing.lookup_error.lock().clone();
        let lookup = lookup.filter(|_| config.heals).map(|error| format!(" ({error})"));
        format!(
            "there is no cluster yet, and {seen} of the {expect} nodes that found one (`expect`) \
             are running; start the others, and check `peers`{}",
            lookup.unwrap_or_default()
        )
    }

    /// The voters that do not answer and the number of all, if the others are no majority.
    pub(super) fn missing_majority(&self, consensus: &Consensus) -> Option<(Vec<NodeId>, usize)> {
        let by_log = || consensus.known_replicas().map(|(known, _)| known.replicas);
        let voters = self.replicas().or_else(by_log).unwrap_or_default().voters;
        let missing: Vec<_> = voters.iter().copied().filter(|it| !self.is_present(*it)).collect();
        (!missing.is_empty() && missing.len() * 2 >= voters.len())
            .then_some((missing, voters.len()))
    }

    fn cause(&self, census: &Census<'_, String>, consensus: &Consensus) -> String {
        if let Some((missing, all)) = self.missing_majority(consensus) {
            let described = missing.iter().map(|node| self.shared.names.describe(*node));
            let (count, names) = (missing.len(), named(described.collect::<Vec<_>>()));
            return format!(
                "the cluster has lost its majority: {count} of its {all} voters do not answer \
                 ({names})"
            );
        }
        let in_doubt: Vec<_> = census.in_doubt().collect();
        if census.own.healing.heals && !in_doubt.is_empty() {
            return format!(
                "another cluster may be granting at the listed addresses that do not answer ({})",
                named(in_doubt)
            );
        }
        if census.own.healing.mandate == MandateState::Lapsed {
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
                let error = self.shared.healing.lookup_error.lock().clone();
                let error = error.unwrap_or_else(|| "no answer yet".to_owned());
                format!("it heals when the names of the peers can be looked up ({error})")
            }
            Obstacle::NotListed => format!(
                "the records of the peers do not list this node, so it cannot heal: publish the \
                 addresses of nodes that are not ready, too, or, {FORCE}"
            ),
            Obstacle::Unguarded(node) => format!(
                "it cannot heal, because the missing node {} has `heal` off or a former \
                 release: start the missing nodes with their data, or, {FORCE}",
                self.shared.names.describe(node)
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

/// Explains why a node must not be recovered: its cluster would grant beside the other one.
pub(super) fn replaced_by((node, cluster): (NodeId, ClusterId)) -> String {
    format!(
        "this node's cluster has no majority, and its peer {node} grants in cluster {cluster}: if \
         that has replaced this one, start this node with an empty data directory, otherwise \
         correct `peers`"
    )
}

/// Explains the wait of a cluster that was just founded or inherited.
fn awaited_mandate(census: &Census<'_, String>, until: Option<Timestamp>) -> String {
    let (in_doubt, when) = (census.in_doubt().collect::<Vec<_>>(), in_seconds(census, until));
    let begins = if when.is_empty() { when } else { format!("; it serves{when}") };
    if in_doubt.is_empty() || !census.own.healing.heals {
        return format!("a new cluster is starting, and needs no action{begins}");
    }
    format!(
        "a new cluster waits until no other can be granting at the listed addresses that do not \
         answer ({}){begins}; it needs more than half of the listed nodes, and starts sooner if \
         the dead ones are removed from the records, or, {FORCE}",
        named(in_doubt)
    )
}

/// Empty if the time is not known.
fn in_seconds(census: &Census<'_, String>, at: Option<Timestamp>) -> String {
    let left = at.map(|at| at.saturating_since(census.now).as_secs() + 1);
    left.map(|left| format!(" in at most {left} s")).unwrap_or_default()
}

pub(super) fn named(all: Vec<impl Display>) -> String {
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
