//! `turnstile demo-client`: a process that calls an emulated platform as often as its share allows.

use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

use super::{DemoError, RESOURCE};
use crate::client::{Allocation, AllocationClient};
use crate::platform::PlatformClient;
use turnstile_cli::shutdown::Signals;
use turnstile_cli::time::{self, Stopwatch};

/// The time between two lines of a client.
const INTERVAL: Duration = Duration::from_millis(250);

/// Flags of `turnstile demo-client`.
#[derive(Debug, clap::Args)]
pub(crate) struct DemoClientArgs {
    /// The id of the client
    id: String,
    /// The address of the emulated platform
    platform: SocketAddr,
    /// The addresses of the nodes
    nodes: Vec<String>,
}

/// What a client writes again and again.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ClientLine {
    /// The calls per second that it may make now.
    pub(super) rate: f64,
}

/// Calls until standard input closes or a signal comes.
///
/// # Errors
/// When the platform does not answer, or the client loses its share for good.
pub(crate) async fn run(args: DemoClientArgs) -> Result<(), DemoError> {
    let preparing = |source| DemoError::Prepare { source };
    let mut signals = Signals::listen().and_then(Signals::with_stdin).map_err(preparing)?;
    let platform = PlatformClient::new(args.platform)?;
    let client = AllocationClient::start(&args.nodes, &args.id)?;
    let allocation = client.resource(RESOURCE);
    let ended = tokio::select! {
        () = signals.shutdown_requested() => Ok(()),
        ended = call(&platform, &allocation, &args.id) => ended,
        ended = announce(&allocation) => ended.map_err(|source| DemoError::Output { source }),
    };
    client.stop().await;
    ended
}

async fn call(
    platform: &PlatformClient,
    allocation: &Allocation,
    id: &str,
) -> Result<(), DemoError> {
    let clock = Stopwatch::start();
    let mut calls = JoinSet::new();
    for number in 0_u64.. {
        allocation.acquire(1).await?;
        let due = clock.moment(clock.elapsed());
        // A restarted client must not repeat the names of its calls.
        let platform = platform.clone();
        let name = format!("{id}-{number}-{}", due.as_nanos());
        calls.spawn(async move { platform.call(RESOURCE, &name, due).await });
        while let Some(called) = calls.try_join_next() {
            // A call does not panic, and the emulator counts its answer.
            called.ok().transpose()?;
        }
    }
    Ok(())
}

async fn announce(allocation: &Allocation) -> io::Result<()> {
    loop {
        let line = serde_json::to_string(&ClientLine { rate: allocation.rate() })?;
        let mut stdout = io::stdout();
        writeln!(stdout, "{line}").and_then(|()| stdout.flush())?;
        time::sleep(INTERVAL).await;
    }
}
