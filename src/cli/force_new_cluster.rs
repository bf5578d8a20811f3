//! `turnstile force-new-cluster`: turns one node into a new cluster after a majority of the voters
//! was lost for good.
//!
//! ```text
//! settings ──► lock the data directory ──► print a summary ──► without --yes: exit code 1
//!                                                         └──► with --yes: recover, exit code 0
//! ```
//!
//! Promises: without `--yes`, nothing changes. The consequences are always printed first.
//!
//! Must not: decide whether the other nodes are gone. The operator confirms it with `--yes`.

use std::io::{self, Write as _};
use std::process::ExitCode;

use tracing_subscriber::util::TryInitError;

use super::node::logs;
use super::settings::{self, DeprecatedSetting, SettingsArgs, SettingsProblem};
use crate::clock::Clock;
use crate::config::Storage;
use crate::consensus::recovery::{RecoverableNode, RecoveryError, RecoverySummary};

const CONSEQUENCES: &str = "\
This makes a new cluster of this node alone, with everything in its log.

  The other nodes must be gone for good. If a majority of them runs or is started again, it keeps
  granting slots in parallel with this node, and limits are exceeded. This command cannot detect
  that.

  Grants that are missing in this log are lost. To make up for them, the node grants nothing on a
  connection until the longest window of that connection has passed after the next start.

  The new cluster refuses the remaining nodes. Delete their data directories, and they join as new
  nodes.
";

/// Flags of `turnstile force-new-cluster`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = settings::SOURCES,
    after_long_help = settings::sources_and_examples(&["turnstile force-new-cluster --data \
                                                        /var/lib/turnstile"])
)]
pub(crate) struct ForceNewClusterArgs {
    /// Change the data; without this, only print what would happen and return exit code 1
    #[arg(long)]
    yes: bool,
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
        "the settings keep the log in memory, so there is nothing to recover: give --data DIRECTORY"
    )]
    InMemory,
    #[error(transparent)]
    Recovery(#[from] RecoveryError),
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
    let loaded = settings::load(&args.settings, &settings::environment());
    let settings =
        loaded.settings.map_err(|problems| ForceNewClusterError::Settings { problems })?;
    logs::start(settings.log, settings.log_format)
        .map_err(|source| ForceNewClusterError::Log { source })?;
    loaded.deprecated.iter().for_each(DeprecatedSetting::log);
    let Storage::Disk(directory) = settings.node.storage else {
        return Err(ForceNewClusterError::InMemory);
    };
    let directory_name = directory.display().to_string();
    let announce = |summary: &RecoverySummary| {
        print(&format!("{}\n{CONSEQUENCES}\n", summary_text(summary, &directory_name)))
    };
    let (expected, clock) = (settings.node.expected_node, Clock::start());
    if !args.yes {
        announce(&RecoverableNode::preview(directory, expected, clock).await?)?;
        print("Nothing was changed. Run the command again with --yes to do it.\n")?;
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

fn summary_text(summary: &RecoverySummary, directory: &str) -> String {
    let RecoverySummary { node, cluster, voters, last_index, last_term, tracked } = summary;
    let voters: Vec<String> = voters.iter().map(ToString::to_string).collect();
    format!(
        "node                 {node}, in {directory}\n\
         cluster              {cluster}\n\
         voters               {}\n\
         last entry           {last_index}, of term {last_term}\n\
         connections tracked  {tracked}\n",
        voters.join(", ")
    )
}

fn print(text: &str) -> Result<(), ForceNewClusterError> {
    let mut stdout = io::stdout().lock();
    stdout
        .write_all(text.as_bytes())
        .and_then(|()| stdout.flush())
        .map_err(|source| ForceNewClusterError::Write { source })
}
