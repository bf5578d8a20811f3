//! `turnstile exec`: waits for a slot and then runs a command.
//!
//! Promises: the command starts only with a slot. If it cannot be started, the slot is returned. A
//! hold is renewed while the command runs, and the command is stopped if the hold is lost or this
//! process is killed. The exit of the command reports that its call has returned.

use std::ffi::OsString;
use std::io;
use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::Duration;

use futures_util::future::OptionFuture;

use super::child::{self, Child, SpawnError};
use super::flags::{SlotArgs, WaitArgs};
use super::grant::{json_line, not_now};
use super::request::{SlotOutcome, SlotRequest};
use crate::admin::{CommandError, printable};
use crate::clock;
use crate::engine::model::grant::CallReport;
use crate::shutdown::Signals;
use turnstile_core::client::{AcquireError, Hold, OneShot, Permit};

/// The exit code if there was no slot in time: EX_TEMPFAIL of sysexits.h.
const TEMPORARY_FAILURE: u8 = 75;

/// How long the end of a hold may delay the exit.
const END_TIMEOUT: Duration = Duration::from_secs(5);

/// Flags of `turnstile exec`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile exec --platform slack --connection acme --limit 3/60s -- ./sync.sh
  turnstile exec --platform slack --connection acme --limit 3/60s --try -- ./sync.sh
  turnstile exec zendesk/acme --limit 30:concurrent -- ./import.sh")]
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
    let request =
        args.slot.into_request(if args.only_now { WaitArgs::NEVER } else { args.wait })?;
    let mut signals = Signals::listen().map_err(|source| CommandError::Signals { source })?;
    let session = request.connect()?;
    let Started { mut child, hold, permit } =
        match start(&request, &session, &mut signals, &args.command, args.json).await {
            Ok(ControlFlow::Continue(started)) => started,
            Ok(ControlFlow::Break(code)) => {
                session.close().await;
                return Ok(code);
            }
            Err(error) => {
                session.close().await;
                return Err(error);
            }
        };
    let started_by = request.latest_start(&permit);
    report_exit(permit, started_by, &mut child, hold.as_ref(), &mut signals).await;
    let code = if let Some(hold) = hold {
        let code = hold_while_running(child, hold, &mut signals).await;
        session.close().await;
        code
    } else {
        let running = child::wait_forwarding_signals(&mut child, &mut signals);
        tokio::join!(running, session.close()).0
    };
    code.map_err(|source| ExecError::Wait { source })
}

/// Ends the permit when the command exits, or when its report can wait no longer. `started_by` is
/// the age of the grant at the latest start of the call.
async fn report_exit(
    mut permit: Permit,
    started_by: Duration,
    child: &mut Child,
    hold: Option<&Hold>,
    signals: &mut Signals,
) {
    // All arms are cancel-safe.
    let has_returned = tokio::select! {
        biased;
        // The call of a command that has failed may still be in transit.
        code = child::wait_forwarding_signals(child, signals) => {
            code.is_ok_and(|code| code == ExitCode::SUCCESS)
        }
        Some(()) = OptionFuture::from(hold.map(Hold::lost)) => false,
        () = clock::sleep(permit.report_within()) => false,
    };
    let ended_at = permit.age();
    let (age, duration) = if has_returned {
        (started_by.min(ended_at), ended_at.saturating_sub(started_by))
    } else {
        (started_by, CallReport::UNFINISHED)
    };
    permit.report(CallReport { age, duration: Some(duration) });
}

/// Waits for the command, and ends its hold. Stops the command if the hold is lost.
async fn hold_while_running(
    mut child: Child,
    hold: Hold,
    signals: &mut Signals,
) -> io::Result<ExitCode> {
    // Both arms are cancel-safe.
    let code = tokio::select! {
        biased;
        code = child::wait_forwarding_signals(&mut child, signals) => code,
        () = hold.lost() => {
            eprintln!("turnstile: {}; stopping the command", AcquireError::HoldLost);
            // A tenth of the lease is left.
            let stopped = child::stop(&mut child, hold.lease() / 20).await;
            stopped.map(|()| ExitCode::from(TEMPORARY_FAILURE))
        }
    };
    if !matches!(clock::timeout(END_TIMEOUT, hold.end()).await, Ok(Ok(_))) {
        eprintln!("turnstile: the hold could not be ended; its place is free after its lease");
    }
    code
}

/// A running command, and its hold if it has taken a concurrency slot.
struct Started {
    child: Child,
    hold: Option<Hold>,
    permit: Permit,
}

/// Waits for a slot and starts the command. Breaks with the exit code if there is no slot.
async fn start(
    request: &SlotRequest,
    session: &OneShot,
    signals: &mut Signals,
    command: &[OsString],
    is_json: bool,
) -> Result<ControlFlow<ExitCode, Started>, ExecError> {
    let outcome = tokio::select! {
        outcome = request.wait_for_permit(session) => outcome?,
        // Dropping the wait leaves the queue.
        signal = signals.next_signal() => {
            return Ok(ControlFlow::Break(child::signal_exit_code(signal.as_raw())));
        }
    };
    let permit = match outcome {
        Ok(permit) => permit,
        Err(throttled) => {
            if is_json {
                eprint!("{}", json_line(&SlotOutcome::NotNow(throttled))?);
            } else {
                eprintln!("turnstile: {}", not_now(&throttled));
            }
            return Ok(ControlFlow::Break(ExitCode::from(TEMPORARY_FAILURE)));
        }
    };
    if is_json {
        eprint!("{}", json_line(&SlotOutcome::Granted(Box::new(request.to_grant(&permit))))?);
    }
    let token = OneShot::token_of(&permit);
    let lease = permit.lease();
    match child::spawn(command, lease.is_some()) {
        Ok(child) => {
            let hold = lease.map(|lease| session.keep(token, lease));
            Ok(ControlFlow::Continue(Started { child, hold, permit }))
        }
        Err(error) => {
            drop(permit);
            if let Err(error) = session.give_back(token).await {
                let reason = printable(&error.to_string());
                eprintln!("turnstile: the slot could not be returned: {reason}");
            }
            Err(error.into())
        }
    }
}
