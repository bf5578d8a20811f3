//! `turnstile doctor`: has one node check the whole fleet, and prints what it has found.

use std::process::ExitCode;

use serde_json::{Value, json};

use crate::admin::{self, CommandError, Nodes, NodesArgs, call_first_available, printable};
use crate::engine::model::spelling::shell_word;
use crate::local::running_nodes;
use crate::node::Ready;
use crate::palette::{Ink, Palette};
use crate::wire::v1::recovery_service_client::RecoveryServiceClient;
use crate::wire::v1::{DiagnoseRequest, DiagnoseResponse, DiagnosisCheck, Finding};

/// How many further nodes of this machine the command names.
const MAX_OTHER_NODES: usize = 3;

/// Flags of `turnstile doctor`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Any one node checks the whole fleet, also while it starts or has no majority. It needs the role
reader, except in a node's own container. Each line has a state, a check, and what was found with
its remedy. If no node is named and none listens at the default address, the command uses an
embedded or local node of this user.

States:
  ok       Nothing was found
  note     It passes by itself, or may be intended
  problem  An operator should act; the exit code is 1
  unknown  The check could not run

Checks:
  cluster       It grants, its replicas answer, it is not about to stop for safety, and no worker
                is late
  peers         Each node reaches the others, in both directions
  records       Lookups work, every node is listed, and every listed address answers
  versions      All nodes run the same release
  clocks        The wall clocks agree within 2 s
  certificates  None has expired, or is in its last week and the last twelfth of its life
  pauses        No connection or scope is paused
  limits        Each limit that an operator has set matches a connection in use, no limit with
                follow ignores readings, and no call waits for a limit that it no longer states,
                or behind a less urgent backlog or a large request
  deploy        The settings file is valid, long windows survive when all nodes stop, and the
                checkpoint is saved whole

Example:
  turnstile doctor --node 10.0.0.1:7878")]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// The result of a check, from the best to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    Ok,
    Unknown,
    Note,
    Problem,
}

impl State {
    const fn of_finding(finding: &Finding) -> Self {
        if finding.is_problem { Self::Problem } else { Self::Note }
    }

    fn of_check(check: &DiagnosisCheck) -> Self {
        let otherwise = if check.is_checked { Self::Ok } else { Self::Unknown };
        check.findings.iter().map(Self::of_finding).max().unwrap_or(otherwise)
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Unknown => "unknown",
            Self::Note => "note",
            Self::Problem => "problem",
        }
    }

    const fn ink(self) -> Ink {
        match self {
            Self::Ok => Ink::Good,
            Self::Unknown => Ink::Faint,
            Self::Note => Ink::Notable,
            Self::Problem => Ink::Bad,
        }
    }
}

/// Prints the result of each check. The exit code is 1 if one has found a problem.
///
/// # Errors
/// See [`CommandError`].
pub(crate) async fn run(args: DoctorArgs) -> Result<ExitCode, CommandError> {
    let may_search = args.nodes.is_default();
    let nodes = args.nodes.resolve_beside_node()?;
    let diagnosis = match diagnose(&nodes).await {
        Err(error @ CommandError::AllNodesFailed { .. }) if may_search => {
            diagnose_started_node(&nodes).await.ok_or(error)??
        }
        diagnosis => diagnosis?,
    };
    let findings = diagnosis.checks.iter().flat_map(|check| &check.findings);
    let problems = findings.filter(|finding| finding.is_problem).count();
    admin::write(&if args.json {
        admin::json_line(&to_json(&diagnosis, problems))?
    } else {
        page(&diagnosis, Palette::for_stdout())
    })?;
    Ok(if problems == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

async fn diagnose(nodes: &Nodes) -> Result<DiagnoseResponse, CommandError> {
    let mut diagnosis =
        call_first_available(nodes, DiagnoseRequest {}, async |channel, request| {
            RecoveryServiceClient::new(channel).diagnose(request).await
        })
        .await?;
    if let Some(address) = nodes.flag_value() {
        for finding in diagnosis.checks.iter_mut().flat_map(|check| &mut check.findings) {
            finding.remedy = with_node_flag(&finding.remedy, address);
        }
    }
    Ok(diagnosis)
}

/// Uses the first node that answers among those that programs of this user have started, with the
/// credentials of `default`. `None` if there is no such node.
async fn diagnose_started_node(default: &Nodes) -> Option<Result<DiagnoseResponse, CommandError>> {
    let addresses: Vec<String> = running_nodes().iter().map(Ready::local_address).collect();
    let mut result = None;
    for address in &addresses {
        let diagnosis = diagnose(&default.at(vec![address.clone()])).await;
        if diagnosis.is_ok() {
            let others = addresses.iter().filter(|other| *other != address).take(MAX_OTHER_NODES);
            let others: String = others.map(|other| format!("; {other} runs here too")).collect();
            admin::warn(&format!(
                "no node is at the default address, so this is the node of a program on this \
                 machine: other commands need --node {address}{others}"
            ));
            return Some(diagnosis);
        }
        result = Some(diagnosis);
    }
    result
}

/// Adds `--node` to the commands that end a wait, so that they can be pasted.
fn with_node_flag(remedy: &str, address: &str) -> String {
    const COMMANDS: [&str; 2] = ["turnstile limits set ", "turnstile reset "];
    let complete = |part: &str| {
        let is_command = COMMANDS.iter().any(|command| part.starts_with(command));
        if is_command { format!("{part} --node {}", shell_word(address)) } else { part.to_owned() }
    };
    remedy.split('`').map(complete).collect::<Vec<_>>().join("`")
}

fn page(diagnosis: &DiagnoseResponse, palette: Palette) -> String {
    let mut page = String::new();
    for check in &diagnosis.checks {
        let mut add = |state: State, text: &str| {
            let state = palette.paint(state.ink(), &format!("{:7}", state.name()));
            page += &format!("{state}  {:12}  {}\n", printable(&check.name), printable(text));
        };
        for finding in &check.findings {
            add(State::of_finding(finding), &format!("{} {}", finding.text, finding.remedy));
        }
        if check.findings.is_empty() {
            add(State::of_check(check), &check.summary);
        }
    }
    page
}

fn to_json(diagnosis: &DiagnoseResponse, problems: usize) -> Value {
    let to_finding = |finding: &Finding| {
        let Finding { kind, text, remedy, .. } = finding;
        let state = State::of_finding(finding);
        json!({ "kind": kind, "state": state.name(), "text": text, "remedy": remedy })
    };
    let to_check = |check: &DiagnosisCheck| {
        json!({
            "name": check.name,
            "state": State::of_check(check).name(),
            "summary": check.findings.is_empty().then_some(&check.summary),
            "findings": check.findings.iter().map(to_finding).collect::<Vec<_>>(),
        })
    };
    let checks: Vec<Value> = diagnosis.checks.iter().map(to_check).collect();
    json!({ "problems": problems, "examinedNodes": diagnosis.examined_nodes, "checks": checks })
}
