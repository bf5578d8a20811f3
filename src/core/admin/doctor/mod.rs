//! Judges the examinations of a fleet, for `turnstile doctor` and for the banner of the page.
//!
//! Promises: what occurs on an ordinary day, such as a start, a rollout or an idle connection, is
//! at most a note. The number and the size of the findings do not grow with the fleet.
//!
//! Must not: call other nodes. `peers::examination` collects the facts.

mod causes;
mod cluster;
mod finding;
mod ledger;
mod machines;
mod network;
mod usage;

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;

use self::cluster::Condition;
pub use self::finding::Finding;
use self::finding::{Check, Severity};
use super::{Admin, NotReady};
use crate::clock::machine_now;
use crate::engine::model::grant::NodeId;
use crate::kubernetes::View;
use crate::opaque::OpaqueArc;
use crate::peers::{Examiner, WorkerStalls};
use crate::security::TlsServer;
use crate::wire::v1;

/// The pause between two examinations for the page, and what each node and each connection adds.
const PAGE_INTERVAL: Duration = Duration::from_secs(2);
const INTERVAL_PER_NODE: Duration = Duration::from_millis(50);
const INTERVAL_PER_CONNECTION: Duration = Duration::from_micros(40);

/// The pause after an examination for the page has begun, in case it is cancelled.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Diagnoses the fleet through the newest run of a node. It is cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Doctor(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// `None` until the log is open.
    examiner: Option<OpaqueArc<Examiner>>,
    public_tls: Option<TlsServer>,
    workers: WorkerStalls,
    /// Why this node cannot read the generated key of the peers.
    key_error: Option<String>,
    /// `None` unless the node uses Kubernetes.
    pods: Option<watch::Receiver<View>>,
    /// The problems of the last examination for the page, which all its viewers share.
    shown: Vec<Finding>,
    /// When the page needs the next one, by [`machine_now`].
    due_at: Duration,
}

impl Doctor {
    /// Includes the certificates of the public port. Call it before the node starts.
    pub fn watch_certificates(&self, tls: Option<TlsServer>) {
        self.0.lock().public_tls = tls;
    }

    /// Refers to this run from now on.
    pub(crate) fn attach(&self, examiner: &Arc<Examiner>) {
        let mut state = self.0.lock();
        examiner.watch_certificates(state.public_tls.clone());
        examiner.watch_workers(state.workers.clone());
        state.examiner = Some(Arc::clone(examiner).into());
    }

    /// Whether the node has its key and its log, so that it can only be waiting for other nodes.
    pub fn is_attached(&self) -> bool {
        self.examiner().is_some()
    }

    /// Returns whether the error has changed.
    pub(crate) fn set_key_error(&self, error: Option<&String>) -> bool {
        std::mem::replace(&mut self.0.lock().key_error, error.cloned()).as_ref() != error
    }

    pub(super) fn key_error(&self) -> Option<String> {
        self.0.lock().key_error.clone()
    }

    /// Includes the specs of the pods that Kubernetes lists.
    pub(crate) fn watch_pods(&self, pods: watch::Receiver<View>) {
        self.0.lock().pods = Some(pods);
    }

    /// The problems that this node knows from Kubernetes, without an examination.
    fn problems_in_kubernetes(&self) -> Vec<Finding> {
        let state = self.0.lock();
        let of_key = state.key_error.as_deref().map(machines::of_key);
        let pods = state.pods.as_ref();
        let of_cpu = pods.and_then(|view| machines::of_cpu(view.borrow().without_cpu_request()));
        of_key.into_iter().chain(of_cpu).collect()
    }

    /// Runs all checks at a node that does not serve yet.
    pub async fn diagnose_start(&self) -> v1::DiagnoseResponse {
        let fleet = self.examine().await;
        diagnosis(&fleet, &Condition::Starting, self.problems_in_kubernetes())
    }

    fn examiner(&self) -> Option<OpaqueArc<Examiner>> {
        self.0.lock().examiner.clone()
    }

    async fn examine(&self) -> v1::ExamineResponse {
        let Some(examiner) = self.examiner() else { return v1::ExamineResponse::default() };
        let mut fleet = Box::pin(examiner.examine_fleet()).await;
        causes::drop_repeated_facts(&mut fleet.nodes);
        fleet
    }

    /// The problems that only an examination of the whole fleet finds. They may be seconds old.
    async fn problems_of_fleet(&self) -> Vec<Finding> {
        if !self.begin_if_due() {
            return self.0.lock().shown.clone();
        }
        let fleet = self.examine().await;
        let mut problems = of_fleet(&fleet);
        problems.retain(|finding| finding.severity == Severity::Problem);
        let nodes = u32::try_from(fleet.nodes.len()).unwrap_or(u32::MAX);
        let tracked =
            fleet.ledger.map_or(0, |ledger| u32::try_from(ledger.tracked).unwrap_or(u32::MAX));
        let pause = PAGE_INTERVAL + INTERVAL_PER_NODE * nodes + INTERVAL_PER_CONNECTION * tracked;
        let mut state = self.0.lock();
        state.due_at = machine_now() + pause;
        state.shown.clone_from(&problems);
        problems
    }

    fn begin_if_due(&self) -> bool {
        let now = machine_now();
        let mut state = self.0.lock();
        let is_due = now >= state.due_at;
        if is_due {
            state.due_at = now + RETRY_INTERVAL;
        }
        is_due
    }
}

impl Admin {
    /// Runs all checks of `turnstile doctor`.
    #[doc(hidden)]
    pub async fn diagnose(&self) -> v1::DiagnoseResponse {
        let fleet = self.recovery.doctor().examine().await;
        diagnosis(&fleet, &self.condition(), self.recovery.doctor().problems_in_kubernetes())
    }

    /// Where sessions report their late workers to `turnstile doctor`.
    #[doc(hidden)]
    #[must_use]
    pub fn worker_stalls(&self) -> WorkerStalls {
        self.recovery.doctor().0.lock().workers.clone()
    }

    /// Tells `turnstile doctor` why this node's settings file is not in force, or that it is.
    #[doc(hidden)]
    pub fn report_settings_problems(&self, problems: Option<String>) {
        if let Some(examiner) = self.recovery.doctor().examiner() {
            examiner.set_settings_problems(problems);
        }
    }

    /// The findings for the page: all problems, and the notes that explain its figures. The page's
    /// own survey has found what is left of a new cluster's wait, and which owners are too slow.
    #[doc(hidden)]
    pub async fn findings(&self, wait_left: Duration, slow: &[NodeId]) -> Vec<Finding> {
        let doctor = self.recovery.doctor();
        let problems = doctor.problems_of_fleet().await;
        let Some(own) = doctor.examiner().map(|examiner| examiner.examine_self()) else {
            return problems;
        };
        let condition = self.condition();
        let nodes = std::slice::from_ref(&own);
        let mut findings = cluster::of_own_view(&own, &condition);
        findings.extend(cluster::of_wait(wait_left, nodes));
        findings.extend(machines::of_releases(nodes));
        // An outage explains the silence, too.
        if condition == Condition::Serving {
            let names = self.parts().names.clone();
            findings.extend(network::of_slow(slow.iter().map(|node| names.describe(*node))));
        }
        findings.extend(problems);
        findings.extend(doctor.problems_in_kubernetes());
        findings
    }

    fn condition(&self) -> Condition {
        match self.ready() {
            Ok(())
            | Err(
                NotReady::Draining
                | NotReady::ReplacingVoter
                | NotReady::DiskStalled
                | NotReady::CommitStalled,
            ) => Condition::Serving,
            Err(cause) => Condition::Outage(cause),
        }
    }
}

/// The findings that need the examinations of other nodes, or that of the ledger.
fn of_fleet(fleet: &v1::ExamineResponse) -> Vec<Finding> {
    let mut findings = cluster::of_safety(&fleet.nodes);
    findings.extend(cluster::of_health(&fleet.nodes));
    findings.extend(network::of_addresses(&fleet.nodes));
    findings.extend(network::of_records(&fleet.nodes));
    findings.extend(machines::of_clocks(&fleet.nodes));
    findings.extend(machines::of_certificates(&fleet.nodes));
    findings.extend(ledger::of_settings(&fleet.nodes));
    findings.extend(ledger::of_checkpoint(&fleet.nodes));
    findings.extend(usage::of_misuses(&fleet.nodes));
    findings.extend(usage::of_workers(&fleet.nodes));
    if let Some(examined) = &fleet.ledger {
        findings.extend(ledger::of_pauses(examined));
        findings.extend(ledger::of_policies(examined));
        findings.extend(ledger::of_readings(examined));
        findings.extend(ledger::of_windows(examined, &fleet.nodes));
    }
    findings
}

fn diagnosis(
    fleet: &v1::ExamineResponse,
    condition: &Condition,
    problems_in_kubernetes: Vec<Finding>,
) -> v1::DiagnoseResponse {
    let unknown = v1::Examination::default();
    let own = fleet.nodes.first().unwrap_or(&unknown);
    let mut findings = cluster::of_own_view(own, condition);
    let wait_left = fleet.nodes.iter().map(|node| node.wait_left_millis).max().unwrap_or_default();
    findings.extend(cluster::of_wait(Duration::from_millis(wait_left), &fleet.nodes));
    // A node knows no level before it has a cluster.
    if *condition != Condition::Starting {
        findings.extend(machines::of_releases(&fleet.nodes));
    }
    let slow = fleet.unexamined.iter().map(|node| node.description.clone());
    findings.extend(network::of_slow(slow));
    findings.extend(of_fleet(fleet));
    findings.extend(problems_in_kubernetes);
    let affected: Vec<Check> = findings.iter().map(|finding| finding.check).collect();
    causes::drop_consequences(&mut findings);
    let to_check = |check: Check| {
        let found = findings.iter().filter(|finding| finding.check == check);
        let (is_checked, summary) = match summary(check, fleet) {
            Ok(_) if affected.contains(&check) && found.clone().next().is_none() => {
                (false, "Run this check again when the other problems are fixed.".to_owned())
            }
            Ok(summary) => (true, summary),
            Err(obstacle) => (false, obstacle.to_owned()),
        };
        let findings = found.map(Finding::to_message).collect();
        v1::DiagnosisCheck { name: check.name().to_owned(), is_checked, summary, findings }
    };
    v1::DiagnoseResponse {
        examined_nodes: u32::try_from(fleet.nodes.len()).unwrap_or(u32::MAX),
        checks: Check::ALL.into_iter().map(to_check).collect(),
    }
}

/// What holds if a check has no finding, or why it could not run.
fn summary(check: Check, fleet: &v1::ExamineResponse) -> Result<String, &'static str> {
    let nodes = fleet.nodes.as_slice();
    let own = nodes.first().ok_or("The node has not opened its log yet.")?;
    let examined = || match &fleet.ledger {
        Some(examined) if examined.is_complete => Ok(examined),
        Some(_) => Err("The ledger was read only in part, because that took too long."),
        None => Err("No node that owns connections has reported its ledger."),
    };
    let count = nodes.len();
    Ok(match check {
        Check::Cluster => cluster::summary(own),
        Check::Peers | Check::Records | Check::Clocks if own.network.is_none() => {
            "The node has no peers.".to_owned()
        }
        Check::Peers | Check::Clocks if count == 1 && !network::is_alone(own) => {
            return Err("No other node has answered.");
        }
        Check::Peers | Check::Clocks if count == 1 => "The cluster has one node.".to_owned(),
        Check::Peers => format!("No connection between the {count} nodes is cut."),
        Check::Records => network::summary_of_records(own),
        Check::Versions => format!("Every node that answers runs release {}.", own.release),
        Check::Clocks => machines::summary_of_clocks(count),
        Check::Certificates => machines::summary_of_certificates(nodes),
        Check::Pauses => examined().map(|_| "Nothing is paused.".to_owned())?,
        Check::Limits if nodes.iter().any(|node| node.misuses.is_none()) => {
            return Err("A node has not searched all its queues, because that took too long.");
        }
        Check::Limits => ledger::summary_of_policies(examined()?),
        Check::Deploy => ledger::summary_of_deploy(examined()?, nodes),
    })
}
