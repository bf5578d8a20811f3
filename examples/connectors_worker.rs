//! A worker of `connectors-worker` with the complete node in its process.
//!
//! It takes the settings of `turnstile node` from its environment, answers `/readyz` and `/livez`
//! at `TURNSTILE_LISTEN`, and hands its connections over on SIGTERM.

use std::error::Error;
use std::time::Duration;

use tokio::signal::unix::{SignalKind, signal};
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;
use turnstile::{AcquireError, Connection, Niceness, RateLimit, Server, Settings, Throttler};

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    // openraft logs many internal details. The node logs the events that matter itself.
    let filter = Targets::new().with_target("openraft", LevelFilter::OFF);
    let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr).with_ansi(false);
    tracing_subscriber::registry().with(lines).with(filter.with_default(LevelFilter::INFO)).init();
    let mut sigterm = signal(SignalKind::terminate())?;
    let mut terminated = std::pin::pin!(async move { sigterm.recv().await.unwrap_or(()) });

    let settings = Settings::from_environment()?;
    let Some(server) = Server::start_unless(settings, &mut terminated).await? else {
        return Ok(());
    };
    let ended: Result<(), Box<dyn Error>> = tokio::select! {
        failed = work(server.throttler()) => failed,
        ended = server.ended() => ended.map_err(|reason| reason.to_string().into()),
        () = terminated => Ok(()),
    };
    server.shutdown().await;
    ended
}

/// Imports the history of a workspace, and meanwhile sends a message every few seconds. The
/// messages of all workers overtake the imports of all workers.
async fn work(throttler: Throttler) -> Result<(), Box<dyn Error>> {
    let urgent = Connection::new("slack", "acme", "5/1s".parse::<RateLimit>()?)?;
    let backlog = urgent.clone().with_niceness(Niceness::new(10));
    tokio::try_join!(
        call_every(Duration::from_millis(1), &throttler, &backlog, "imported a page"),
        call_every(Duration::from_secs(3), &throttler, &urgent, "sent a message"),
    )?;
    Ok(())
}

async fn call_every(
    period: Duration,
    throttler: &Throttler,
    connection: &Connection,
    what: &str,
) -> Result<(), AcquireError> {
    let mut ticks = tokio::time::interval(period);
    loop {
        ticks.tick().await;
        throttler.throttle(connection, || async move { println!("{what}") }).await?;
    }
}
