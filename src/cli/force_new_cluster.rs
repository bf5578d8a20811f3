//! `turnstile force-new-cluster`: turns one node into a new cluster after a majority of the voters
//! was lost for good.
//!
//! ```text
//! settings ──► lock the data directory ──► print a summary ──► without --yes: exit code 1
//! --node ────► call the running node ────┘                └──► with --yes: recover, exit code 0
//! ```
//!
//! Promises: without `--yes`, nothing changes. The consequences are always printed first.
//!
//! Must not: decide whether the other nodes are gone. The operator confirms it with `--yes`.

use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use tracing_subscriber::util::TryInitError;

use super::admin::{self, CommandError, CredentialsArgs, Nodes, REPLY_TIMEOUT, printable};
use super::node::logs;
use super::setting_flags::{self, SettingsArgs};
use super::time::timeout;
use crate::clock::Clock;
use crate::config::Storage;
use crate::consensus::recovery::{RecoverableNode, RecoveryError, RecoverySummary};
use crate::settings::{self, SettingsProblem};
use crate::wire::v1::recovery_service_client::RecoveryServiceClient;
use crate::wire::v1::{ForceNewClusterRequest, ForceNewClusterResponse};

const CONSEQUENCES: &str = "\
This makes a new cluster of this node alone, with everything in its log.

  The other nodes must be gone for good. If a majority of them runs or is started again, it keeps
  granting slots in parallel with this node, and limits are exceeded. This command cannot rule that
  out.

  Grants that are missing in this log are lost. To make up for them, the node grants nothing on a
  connection until the longest window of that connection has passed in the new cluster.
";

const REMAINING_IF_STOPPED: &str = "  \
  The new cluster refuses the remaining nodes. Delete their data directories, and they join as new
  nodes.
";

const REMAINING_IF_RUNNING: &str = "  \
  The node starts again within its process, and its waiting requests keep waiting. The remaining
  nodes that run join as new nodes.
";

const UNCHANGED: &str = "Nothing was changed. Run the command again with --yes to do it.\n";

/// How long a running node may take to convert its log.
const FORCE_TIMEOUT: Duration = Duration::from_secs(70);

/// Flags of `turnstile force-new-cluster`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = setting_flags::SOURCES,
    after_long_help = setting_flags::sources_and_examples(&[
        "turnstile force-new-cluster --node 10.0.0.1:7878",
        "turnstile force-new-cluster --data /var/lib/turnstile",
    ])
)]
pub(crate) struct ForceNewClusterArgs {
    /// Change the data; without this, only print what would happen and return exit code 1
    #[arg(long)]
    yes: bool,
    /// Public address of a running node, instead of the settings of a stopped one; --tls-ca,
    /// --tls-cert and --tls-key are then those of this caller
    #[arg(
        long,
        value_name = "HOST:PORT",
        value_parser = admin::address,
        conflicts_with_all = ["data", "memory", "config"]
    )]
    node: Option<String>,
    /// File with the token of this caller [env: TURNSTILE_TOKEN has the token itself]
    #[arg(long, value_name = "FILE", requires = "node", value_parser = crate::spelling::path)]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    settings: SettingsArgs,
}

/// The reason why a node was not recovered.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ForceNewClusterError {
    #[error("the settings have {} errors", problems.len())]
    Settings { problems: Vec<SettingsProblem> },
    #[error("cannot start logging")]
    Log {
        #[source]
        source: TryInitError,
    },
    #[error(
        "the settings keep the log in memory, so there is nothing to recover: give --data \
         DIRECTORY, or --node ADDRESS if the node is running"
    )]
    InMemory,
    #[error(transparent)]
    Recovery(#[from] RecoveryError),
    #[error(transparent)]
    Command(#[from] CommandError),
    #[error("cannot write to standard output")]
    Write {
        #[source]
        source: io::Error,
    },
}

/// Recovers the node with these settings, or prints what that would do.
///
/// # Errors
/// See [`ForceNewClusterError`].
pub(crate) async fn run(args: ForceNewClusterArgs) -> Result<ExitCode, ForceNewClusterError> {
    if let Some(address) = args.node {
        let credentials = CredentialsArgs::new(args.token_file, args.settings.0.tls_files());
        let nodes = credentials.for_nodes(vec![address.clone()])?;
        return recover_running(&nodes, &address, args.yes).await;
    }
    let loaded = settings::load(&args.settings.0, &settings::environment());
    let settings =
        loaded.settings.map_err(|problems| ForceNewClusterError::Settings { problems })?;
    logs::start(settings.process.log, settings.process.log_format)
        .map_err(|source| ForceNewClusterError::Log { source })?;
    for warning in &loaded.warnings {
        tracing::warn!(target: crate::LOG_TARGET, "{warning}");
    }
    let Storage::Disk(directory) = settings.node.storage else {
        return Err(ForceNewClusterError::InMemory);
    };
    let directory_name = directory.display().to_string();
    let announce = |summary: &RecoverySummary| {
        let summary = summary_text(&to_response(summary), &format!("in {directory_name}"));
        print(&format!("{summary}\n{CONSEQUENCES}\n{REMAINING_IF_STOPPED}\n"))
    };
    let expected = settings.node.expected_node;
    let clock = Clock::start();
    if !args.yes {
        announce(&RecoverableNode::preview(directory, expected, clock).await?)?;
        print(UNCHANGED)?;
        return Ok(ExitCode::FAILURE);
    }
    let recoverable = RecoverableNode::open(directory, expected, clock).await?;
    announce(recoverable.summary())?;
    let cluster = recoverable.recover().await?;
    print(&format!(
        "Done: this node is now the only member of cluster {cluster}. Start it with its previous \
         settings.\n"
    ))?;
    Ok(ExitCode::SUCCESS)
}

/// Has a running node replace its cluster, or prints what that would do.
async fn recover_running(
    nodes: &Nodes,
    address: &str,
    is_confirmed: bool,
) -> Result<ExitCode, ForceNewClusterError> {
    let failed = |reason| CommandError::Failed { address: address.to_owned(), reason };
    let call = async |cluster, within| {
        let reply = async {
            let mut client = RecoveryServiceClient::new(nodes.connect(address).await?);
            let reply = client.force_new_cluster(ForceNewClusterRequest { cluster }).await;
            reply.map(tonic::Response::into_inner).map_err(|status| admin::status_message(&status))
        };
        let reply = timeout(within, reply).await;
        reply.unwrap_or_else(|_| Err(format!("no reply within {within:?}"))).map_err(failed)
    };
    let found = call(None, REPLY_TIMEOUT).await?;
    let summary = summary_text(&found, &format!("at {address}"));
    let better = found.longer_log_at.as_deref().map(|peer| {
        format!("The peer at {} has a longer log, and would lose fewer grants.\n", printable(peer))
    });
    let better = better.unwrap_or_default();
    print(&format!("{summary}{better}\n{CONSEQUENCES}\n{REMAINING_IF_RUNNING}\n"))?;
    if !is_confirmed {
        print(UNCHANGED)?;
        return Ok(ExitCode::FAILURE);
    }
    let cluster = call(Some(found.cluster), FORCE_TIMEOUT).await?.new_cluster.unwrap_or_default();
    print(&format!("Done: this node now leads cluster {}.\n", printable(&cluster)))?;
    Ok(ExitCode::SUCCESS)
}

/// What a running node would report of itself.
fn to_response(summary: &RecoverySummary) -> ForceNewClusterResponse {
    ForceNewClusterResponse {
        node: summary.node.to_string(),
        cluster: summary.cluster.to_string(),
        voters: summary.voters.iter().map(ToString::to_string).collect(),
        last_index: summary.last_index,
        last_term: summary.last_term,
        tracked: u64::try_from(summary.tracked).unwrap_or(u64::MAX),
        ..ForceNewClusterResponse::default()
    }
}

fn summary_text(summary: &ForceNewClusterResponse, place: &str) -> String {
    let ForceNewClusterResponse { last_index, last_term, tracked, .. } = summary;
    let node = printable(&summary.node);
    let cluster = printable(&summary.cluster);
    format!(
        "node                 {node}, {place}\n\
         cluster              {cluster}\n\
         voters               {}\n\
         last entry           {last_index}, of term {last_term}\n\
         connections tracked  {tracked}\n",
        printable(&summary.voters.join(", "))
    )
}

fn print(text: &str) -> Result<(), ForceNewClusterError> {
    let mut stdout = io::stdout().lock();
    stdout
        .write_all(text.as_bytes())
        .and_then(|()| stdout.flush())
        .map_err(|source| ForceNewClusterError::Write { source })
}
