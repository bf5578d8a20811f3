//! `turnstile demo --ui`: keeps the load running for the page in the browser, and kills one node.

use std::sync::Arc;
use std::time::Duration;

use super::cluster::Kill;
use super::{CONNECTIONS, DemoArgs, DemoError, Started, gateway, start, traffic};
use crate::connections;
use crate::load::{Call, Load, Recorder};
use crate::platform::PlatformClient;
use turnstile_cli::admin;
use turnstile_cli::{shutdown, time};

/// Runs until a signal comes. It keeps no history, because that would grow without end.
pub(super) async fn run(args: &DemoArgs) -> Result<(), DemoError> {
    let specs = connections::parse(CONNECTIONS)?;
    let preparing = |source| DemoError::Prepare { source };
    let mut signals = shutdown::Signals::listen().map_err(preparing)?;
    let folder = tempfile::Builder::new().prefix("turnstile-demo-").tempdir().map_err(preparing)?;
    let Started { mut platform, address, mut cluster } = tokio::select! {
        started = start(args, folder.path(), CONNECTIONS, &[]) => started?,
        // Dropping the future kills the processes.
        () = signals.shutdown_requested() => return Err(DemoError::Interrupted),
    };
    let platforms = PlatformClient::new(address)?;
    let http = gateway::http_client()?;
    if args.gateway {
        gateway::register(&specs, address, &cluster.nodes()).await?;
    }
    let traffic = traffic::plan(&specs, |spec| match args.gateway {
        true => gateway::call(&http, spec),
        false => Call::Platform(platforms.clone(), traffic::path(spec)),
    })?;
    let windows = specs.iter().flat_map(|spec| &spec.limits).map(|limit| limit.window);
    let recorder = Arc::new(Recorder::create(None, windows.max().unwrap_or_default())?);
    let mut load = Load::start(traffic, &cluster.nodes(), args.workers, args.seed, &recorder)?;

    // The victims are chosen first, so that the page comes from a node that lives on.
    let saturated = specs.iter().find(|spec| traffic::is_saturated(spec));
    let victims = match (args.kill, saturated) {
        (Kill::Majority, _) => cluster.following_voters().await?.to_vec(),
        (kill, Some(spec)) => {
            cluster.victim(kill, spec).await?.iter().map(|victim| victim.node).collect()
        }
        (_, None) => Vec::new(),
    };
    let survivor = (1..).zip(cluster.addresses()).find(|(number, _)| !victims.contains(number));
    let survivor = survivor.map(|(_, address)| address).unwrap_or_default();
    admin::write(&format!("open http://{survivor}/ui in a browser; Ctrl-C ends the demo\n"))?;
    let faults = async {
        time::sleep(Duration::from_secs(args.seconds.into()) / 2).await;
        for node in victims {
            cluster.kill(node).await?;
            admin::write(&format!("node {node} was killed; the page shows what followed\n"))?;
        }
        if args.kill == Kill::Majority {
            cluster.add(2).await?;
        }
        Err(cluster.ended().await.into())
    };
    let ended = tokio::select! {
        () = signals.shutdown_requested() => Ok(()),
        failed = faults => failed,
        error = platform.ended() => Err(error.into()),
        error = load.failed() => Err(error.into()),
    };
    let stopped = load.stop().await;
    tokio::join!(platform.stop(), cluster.stop());
    ended.and(stopped.map_err(DemoError::from))
}
