//! `turnstile acquire` and `turnstile try`: print a slot.

use std::process::ExitCode;

use super::flags::{SlotArgs, WaitArgs};
use super::grant::{json_line, page};
use super::request::SlotOutcome;
use crate::admin::{self, CommandError};
use crate::shutdown::Signals;

/// Flags of `turnstile acquire`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile acquire --platform slack --connection acme --limit 3/60s
  turnstile acquire --platform slack --connection acme --limit 3/60s --niceness 5 --timeout 30
  turnstile acquire jira/our-app --limit 65000/1h --scope site/acme=100/1s --fairness-key acme")]
pub(crate) struct AcquireArgs {
    #[command(flatten)]
    slot: SlotArgs,
    #[command(flatten)]
    wait: WaitArgs,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// Flags of `turnstile try`.
#[derive(Debug, clap::Args)]
#[command(
    after_long_help = "Example:\n  turnstile try --platform slack --connection acme --limit 3/60s"
)]
pub(crate) struct TryArgs {
    #[command(flatten)]
    slot: SlotArgs,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// Waits for a slot and prints it. The exit code is 1 if there is none.
///
/// # Errors
/// [`CommandError`] if the request fails.
pub(crate) async fn acquire(args: AcquireArgs) -> Result<ExitCode, CommandError> {
    let request = args.slot.into_request(args.wait)?;
    let mut signals = Signals::listen().map_err(|source| CommandError::Signals { source })?;
    let session = request.connect()?;
    let code = tokio::select! {
        outcome = request.wait(&session) => outcome.and_then(|outcome| print(&outcome, args.json)),
        // Dropping the wait leaves the queue.
        () = signals.shutdown_requested() => {
            eprintln!("turnstile: interrupted; the request has left the queue");
            Ok(ExitCode::FAILURE)
        }
    };
    session.close().await;
    code
}

/// Takes a slot if there is one now, and prints it. The exit code is 1 if there is none.
///
/// # Errors
/// [`CommandError`] if the request fails.
pub(crate) async fn try_acquire(args: TryArgs) -> Result<ExitCode, CommandError> {
    let request = args.slot.into_request(WaitArgs::NEVER)?;
    let session = request.connect()?;
    let code = request.wait(&session).await.and_then(|outcome| print(&outcome, args.json));
    session.close().await;
    code
}

fn print(outcome: &SlotOutcome, is_json: bool) -> Result<ExitCode, CommandError> {
    admin::write(&if is_json { json_line(outcome)? } else { page(outcome) })?;
    Ok(match outcome {
        SlotOutcome::Granted(_) => ExitCode::SUCCESS,
        SlotOutcome::NotNow(_) => ExitCode::FAILURE,
    })
}
