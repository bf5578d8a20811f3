//! `turnstile exec`: waits for a slot and then runs a command.
//!
//! Promises: the command starts only with a slot. If it cannot be started, the slot is returned.

use std::ffi::OsString;
use std::io;
use std::process::ExitCode;

use super::child::{self, SpawnError};
use super::failover::SlotOutcome;
use super::flags::{SlotArgs, WaitArgs};
use super::grant::{json_line, not_now};
use crate::cli::admin::{CommandError, Nodes, call_first_available};
use crate::cli::shutdown::Signals;
use crate::wire::v1;
use crate::wire::v1::throttle_service_client::ThrottleServiceClient;

/// The exit code if there was no slot in time: EX_TEMPFAIL of sysexits.h.
const TEMPORARY_FAILURE: u8 = 75;

/// Flags of `turnstile exec`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile exec --platform slack --connection acme --limit 3/60s -- ./sync.sh
  turnstile exec --platform slack --connection acme --limit 3/60s --try -- ./sync.sh")]
pub(crate) struct ExecArgs {
    #[command(flatten)]
    slot: SlotArgs,
    #[command(flatten)]
    wait: WaitArgs,
    /// Run the command only if there is a slot now; otherwise return exit code 75
    #[arg(long = "try", conflicts_with_all = ["timeout", "max_wait", "defer_after", "ticket"])]
    only_now: bool,
    /// Print the grant as a JSON object to standard error
    #[arg(long)]
    json: bool,
    /// Command to run, with its arguments
    #[arg(value_name = "COMMAND", required = true, last = true)]
    command: Vec<OsString>,
}

/// The reason why the command has not run, or has no exit code.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ExecError {
    /// There was no slot.
    #[error(transparent)]
    Command(#[from] CommandError),
    /// There was a slot, but the command could not be started.
    #[error(transparent)]
    Spawn(#[from] SpawnError),
    /// The command was started, but its exit code is unknown.
    #[error("cannot wait for the command")]
    Wait {
        #[source]
        source: io::Error,
    },
}

impl ExecError {
    /// The exit code, if it differs from that of other errors.
    pub(crate) fn exit_code(&self) -> Option<ExitCode> {
        match self {
            Self::Command(error) if error.is_temporary() => Some(ExitCode::from(TEMPORARY_FAILURE)),
            Self::Spawn(error) => Some(error.exit_code()),
            Self::Command(_) | Self::Wait { .. } => None,
        }
    }
}

/// Waits for a slot and runs the command. Returns the exit code of the command.
///
/// # Errors
/// See [`ExecError`].
pub(crate) async fn run(args: ExecArgs) -> Result<ExitCode, ExecError> {
    let mut request = args.slot.into_request(args.wait)?;
    let mut signals = Signals::listen().map_err(|source| CommandError::Signals { source })?;
    let outcome =
        async { if args.only_now { request.try_now().await } else { request.wait().await } };
    let outcome = tokio::select! {
        outcome = outcome => outcome?,
        // Dropping the wait leaves the queue.
        signal = signals.next_signal() => return Ok(child::signal_exit_code(signal.as_raw())),
    };
    if args.json {
        eprint!("{}", json_line(&outcome)?);
    }
    let grant = match outcome {
        SlotOutcome::Granted(grant) => grant,
        SlotOutcome::NotNow { retry_after, blocked_by, ticket } => {
            if !args.json {
                eprintln!("turnstile: {}", not_now(retry_after, &blocked_by, ticket.as_deref()));
            }
            return Ok(ExitCode::from(TEMPORARY_FAILURE));
        }
    };
    let child = match child::spawn(&args.command) {
        Ok(child) => child,
        Err(error) => {
            give_back(&request.nodes, grant.permit).await;
            return Err(error.into());
        }
    };
    child::wait_forwarding_signals(child, &mut signals)
        .await
        .map_err(|source| ExecError::Wait { source })
}

/// Returns an unused slot.
#[expect(deprecated, reason = "former nodes do not know `GiveBack`")]
async fn give_back(nodes: &Nodes, permit: Vec<u8>) {
    let request = v1::ReleaseRequest { permit };
    let released = call_first_available(nodes, request, async |channel, request| {
        ThrottleServiceClient::new(channel).release(request).await
    });
    if let Err(error) = released.await {
        eprintln!("turnstile: the slot could not be returned: {error}");
    }
}
