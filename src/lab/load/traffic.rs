//! What load there is, and the tasks that make it.
//!
//! ```text
//! traffic ─► callers ─► workers: one session each ─► nodes
//!               └─────► recorder ─► counts, history
//! ```

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinSet;

use super::caller::Caller;
use super::gateways::Gateways;
use super::recorder::Recorder;
use crate::client::ConnectError;
use crate::platform::{CallError, PlatformClient};
use crate::{Connection, Throttler};
use turnstile_cli::admin::Nodes;
use turnstile_cli::time::{self, Stopwatch};

/// How long calls in flight may take when the load ends. A call of a platform has as long.
const END_TIMEOUT: Duration = Duration::from_secs(6);

/// How often the delay of timers is measured.
const TIMER_PERIOD: Duration = Duration::from_millis(5);

/// When callers make their requests.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Pace {
    /// Each caller makes its next request at once.
    Continuous,
    /// The requests of each caller begin at random moments, this long apart on average. A caller
    /// that had to wait catches up.
    Random { mean: Duration },
    /// Each caller pauses for a random time after every request, this long on average.
    Pausing { mean: Duration },
    /// The callers start one after another, and each rests after every request.
    Staggered { apart: Duration, rest: Duration },
}

/// Callers that make requests of the same kind.
#[derive(Debug)]
pub(crate) struct Traffic {
    /// Traffic of one group and niceness is counted together.
    pub(crate) group: usize,
    /// Each request takes one of these at random.
    pub(crate) connections: Vec<Connection>,
    /// Each request takes one of these at random.
    pub(crate) niceness: Vec<u32>,
    pub(crate) callers: u32,
    pub(crate) pace: Pace,
    pub(crate) call: Call,
    /// How long each call lasts at least, unless the load ends or its hold is lost.
    pub(crate) hold: Duration,
    /// The longest wait without a deferral.
    pub(crate) defer_after: Option<Duration>,
}

/// What each request of a load does.
#[derive(Debug, Clone)]
pub(crate) enum Call {
    /// It takes a slot, and no more.
    Nothing,
    /// It takes a slot and calls this path of a platform.
    Platform(PlatformClient, String),
    /// It is sent to the gateway, which takes the slot. The path begins with the upstream's name.
    Gateway(reqwest::Client, String),
}

/// What the callers of one worker share.
#[derive(Debug)]
pub(super) struct Worker {
    /// Counted from 1.
    pub(super) number: u32,
    pub(super) throttler: Throttler,
    pub(super) gateways: Gateways,
}

/// A load that goes on. Dropping it aborts its callers.
#[derive(Debug)]
pub(crate) struct Load {
    callers: JoinSet<Result<(), CallError>>,
    timers: JoinSet<()>,
    stop: watch::Sender<bool>,
}

impl Load {
    /// Starts all callers. Workers share them in turn; each has a session with another node first.
    ///
    /// # Errors
    /// If an address is not valid.
    pub(crate) fn start(
        traffic: Vec<Traffic>,
        nodes: &Nodes,
        workers: u32,
        seed: u64,
        recorder: &Arc<Recorder>,
    ) -> Result<Self, ConnectError> {
        let (stop, stopped) = watch::channel(false);
        let mut callers = JoinSet::new();
        let mut timers = JoinSet::new();
        let workers = (1..=workers).zip(0..).map(|(number, first)| {
            let all = nodes.addresses();
            let credentials = nodes.credentials().clone();
            let addresses = all.iter().cycle().skip(first).take(all.len()).cloned();
            let addresses: Vec<String> = addresses.collect();
            let connect = Throttler::connect(&addresses).credentials(credentials);
            let throttler = connect.in_order().lazy()?;
            Ok(Arc::new(Worker { number, throttler, gateways: Gateways::new(addresses) }))
        });
        let workers = workers.collect::<Result<Vec<_>, ConnectError>>()?;
        let traffic = traffic.into_iter().map(Arc::new).flat_map(|traffic| {
            (0..traffic.callers).map(move |place| (place, Arc::clone(&traffic)))
        });
        for ((number, (place, traffic)), worker) in (0..).zip(traffic).zip(workers.iter().cycle()) {
            let caller = Caller {
                number,
                place,
                worker: Arc::clone(worker),
                traffic,
                recorder: Arc::clone(recorder),
                stopped: stopped.clone(),
            };
            callers.spawn(caller.run(seed));
        }
        timers.spawn(measure_timers(Arc::clone(recorder)));
        Ok(Self { callers, timers, stop })
    }

    /// Returns when a platform cannot be called. Cancel-safe.
    pub(crate) async fn failed(&mut self) -> CallError {
        while let Some(ended) = self.callers.join_next().await {
            if let Ok(Err(error)) = ended {
                return error;
            }
        }
        std::future::pending().await
    }

    /// Takes waiting requests out of their queues and waits for the calls in flight.
    ///
    /// # Errors
    /// When a platform did not answer one of them.
    pub(crate) async fn stop(mut self) -> Result<(), CallError> {
        self.timers.shutdown().await;
        self.stop.send_replace(true);
        let ending = async {
            while let Some(ended) = self.callers.join_next().await {
                if let Ok(ended) = ended {
                    ended?;
                }
            }
            Ok(())
        };
        // A request that does not end has no end in the history either.
        time::timeout(END_TIMEOUT, ending).await.unwrap_or(Ok(()))
    }
}

/// Measures how late timers fire: a busy machine explains what depends on time.
async fn measure_timers(recorder: Arc<Recorder>) {
    loop {
        let slept = Stopwatch::start();
        time::sleep(TIMER_PERIOD).await;
        recorder.timer_fired(slept.elapsed().saturating_sub(TIMER_PERIOD));
    }
}
