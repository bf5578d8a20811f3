//! `turnstile demo --allocation`: processes that share a limit, and come and go.
//!
//! ```text
//! demo ─┬─ starts ─► the platform and the nodes, as for the other demos
//!       ├─ starts, kills ─► `turnstile demo-client` ── calls ──► platform     (client, clients)
//!       │                       └─ its rate ─► chart
//!       ├─ kills ──► the node that owns the resource
//!       └─ judges ─► what the platform has counted                            (results)
//! ```

mod chart;
mod client;
mod clients;
mod results;

use std::process::ExitCode;
use std::time::Duration;

use super::cluster::{Cluster, Victim};
use super::output::{self, Output};
use super::{DemoArgs, DemoError, Killed, Started};
use crate::check::Outcome;
use crate::connections::{self, ConnectionSpec};
use crate::load::MachineDelays;
use crate::platform::{ConnectionReport, PlatformClient};
use crate::wire::fields::to_limits;
use crate::wire::v1;
use crate::wire::v1::allocation_service_client::AllocationServiceClient;
use turnstile_cli::admin::{Nodes, call_first_available};
use turnstile_cli::shutdown::Signals;
use turnstile_cli::time::{self, Stopwatch};

pub(crate) use self::client::{DemoClientArgs, run as run_client};
use self::clients::Clients;
use self::results::{Results, Steady};

/// The connection that the clients share, and its strict limit at the platform.
const CONNECTIONS: &str = "[[connection]]\nplatform = \"resource\"\nconnection = \"api\"\n\
                           limits = [{ requests = 400, window_seconds = 1 }]\n";

const RESOURCE: &str = "resource/api";

/// Short, so that a run shows what the death of a client frees.
const CLIENT_TIMEOUT: &str = "--client-timeout=3s";

const CLIENTS: usize = 20;

/// How many clients join later, and how many are killed.
const SOME: usize = 5;

/// The length of a run, and the width of the chart.
const STEPS: u32 = 60;

/// How many steps pass between two lines, if there is no page.
const STEPS_PER_LINE: u32 = 6;

/// What happens at the beginning of which step.
const EVENTS: [(u32, Event); 5] = [
    (10, Event::Join),
    (22, Event::Kill),
    (33, Event::Return),
    (42, Event::KillNode),
    (50, Event::Steady),
];

#[derive(Debug, Clone, Copy)]
enum Event {
    /// The last clients join.
    Join,
    /// The first clients are killed.
    Kill,
    /// They return with their ids.
    Return,
    /// The node that the user chose is killed.
    KillNode,
    /// From here on the clients use what they have.
    Steady,
}

/// What was done in a run.
#[derive(Debug)]
struct Remark {
    step: u32,
    text: String,
}

/// Everything that runs.
#[derive(Debug)]
struct Run<'a> {
    args: &'a DemoArgs,
    spec: &'a ConnectionSpec,
    clock: Stopwatch,
    platform: PlatformClient,
    cluster: Cluster,
    clients: Clients,
    output: Output,
    remarks: Vec<Remark>,
    killed: Option<Killed>,
    steady: Option<Steady>,
    delays: MachineDelays,
}

/// Runs the demo. The exit code is 1 if a guarantee was violated.
///
/// # Errors
/// When a process cannot be started or ends early.
pub(super) async fn run(args: &DemoArgs) -> Result<ExitCode, DemoError> {
    let specs = connections::parse(CONNECTIONS)?;
    let Some(spec) = specs.first() else { return Ok(ExitCode::SUCCESS) };
    let preparing = |source| DemoError::Prepare { source };
    let mut signals = Signals::listen().map_err(preparing)?;
    let folder = tempfile::Builder::new().prefix("turnstile-demo-").tempdir().map_err(preparing)?;
    let Started { platform: emulator, address, cluster } = tokio::select! {
        started = super::start(args, folder.path(), CONNECTIONS, &[CLIENT_TIMEOUT]) => {
            started?
        }
        // Dropping the future kills the processes.
        () = signals.shutdown_requested() => return Err(DemoError::Interrupted),
    };
    set_limit(spec, &cluster.nodes()).await?;
    let mut run = Run {
        args,
        spec,
        clock: Stopwatch::start(),
        platform: PlatformClient::new(address)?,
        clients: Clients::new(CLIENTS, folder.path().into(), address, cluster.addresses()),
        cluster,
        output: Output::open(args.json),
        remarks: Vec::new(),
        killed: None,
        steady: None,
        delays: MachineDelays::default(),
    };
    tokio::select! {
        ended = run.go_on() => ended?,
        () = signals.shutdown_requested() => {}
    }
    let counted = run.counted().await?;
    let lasted = run.clock.elapsed();
    let Run { cluster, clients, output, remarks, killed, steady, delays, .. } = run;
    drop(output);
    let machine = delays.line(0);
    let results =
        Results { args, clients: &clients.all, remarks, killed, steady, lasted, counted, machine };
    let written = output::print(|palette| results.page(palette), args.json.then(|| results.json()));
    let outcome = results.outcome();
    tokio::join!(clients.stop(), emulator.stop(), cluster.stop());
    written.map_err(|source| DemoError::Output { source })?;
    Ok(if outcome == Outcome::Violated { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

/// Tells the nodes the limit of the platform.
async fn set_limit(spec: &ConnectionSpec, nodes: &Nodes) -> Result<(), DemoError> {
    let connection = super::traffic::connection(spec)?;
    let resource = v1::ResourceLimit {
        resource_id: RESOURCE.to_owned(),
        limits: to_limits(connection.limits()),
        ..v1::ResourceLimit::default()
    };
    let request = v1::SetResourceLimitRequest { resource: Some(resource) };
    let set = call_first_available(nodes, request, async |channel, request| {
        AllocationServiceClient::new(channel).set_resource_limit(request).await
    });
    set.await.map(drop).map_err(DemoError::Register)
}

impl Run<'_> {
    async fn go_on(&mut self) -> Result<(), DemoError> {
        self.clients.start(CLIENTS - SOME)?;
        let length = Duration::from_secs(self.args.seconds.into());
        for step in 1..=STEPS {
            for (_, event) in EVENTS.into_iter().filter(|(at, _)| *at == step) {
                if let Some(text) = self.cause(event).await? {
                    let text = format!("at {:.1} s {text}", self.clock.elapsed().as_secs_f64());
                    self.output.write(&text);
                    self.remarks.push(Remark { step, text });
                }
            }
            self.wait_until(length * step / STEPS).await?;
            self.clients.end_step();
            if step % STEPS_PER_LINE == 0 || self.output.is_page() {
                self.output.show(|palette| self.page(palette), || self.line());
            }
        }
        Ok(())
    }

    /// Does something to the clients or the nodes. Returns what it was.
    async fn cause(&mut self, event: Event) -> Result<Option<String>, DemoError> {
        match event {
            Event::Join => {
                self.clients.start(CLIENTS)?;
                Ok(Some(format!("{SOME} more clients joined")))
            }
            Event::Kill => {
                self.clients.kill(SOME).await?;
                Ok(Some(format!("{SOME} clients were killed")))
            }
            Event::Return => {
                self.clients.start(CLIENTS)?;
                Ok(Some("they returned".to_owned()))
            }
            Event::KillNode => {
                let victim = self.cluster.victim(self.args.kill, self.spec).await?;
                let Some(Victim { node, reason }) = victim else { return Ok(None) };
                self.killed = Some(Killed { node, at: self.clock.elapsed() });
                self.cluster.kill(node).await?;
                Ok(Some(format!("node {node}, which {reason}, was killed")))
            }
            Event::Steady => {
                let accepted = self.counted().await?.accepted;
                self.steady = Some(Steady { since: self.clock.elapsed(), accepted });
                Ok(None)
            }
        }
    }

    async fn wait_until(&mut self, end: Duration) -> Result<(), DemoError> {
        let wait = end.saturating_sub(self.clock.elapsed());
        tokio::select! {
            () = time::sleep(wait) => {}
            error = self.clients.follow() => return Err(error.into()),
            error = self.cluster.ended() => return Err(error.into()),
        }
        self.delays.timer_fired(self.clock.elapsed().saturating_sub(end));
        Ok(())
    }

    /// What the platform has counted.
    async fn counted(&self) -> Result<ConnectionReport, DemoError> {
        let report = self.platform.report().await?;
        report.connections.into_iter().next().ok_or(DemoError::NothingCounted)
    }
}
