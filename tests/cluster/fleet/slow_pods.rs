//! Pods that are slow or half connected never stop the others, and a slow fleet keeps its cluster.
//!
//! The nodes have default settings, apart from the cold-start wait. Each pod has a client, which
//! calls connections with free capacity and keeps one connection full.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::{join, join_all};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::task::JoinSet;
use tokio::time::sleep;
use turnstile::{Connection, RateLimit, Throttler};

use super::doctor::until_named;
use super::pods::Fleet;
use super::runs;
use crate::support::{KillOnDrop, eventually, inject_into_syncs, soon};

const PODS: [usize; 4] = [0, 1, 2, 3];
const SECOND: Duration = Duration::from_secs(1);
/// The calls that the full connection allows in a window.
const FULL_COUNT: u32 = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// Each sync of the leader and of another voter takes 0.5 s.
    SlowVoters,
    /// The pods run in turns, each for 30 ms of a second.
    StarvedPods,
    HungLeaderDisk,
    HungFollowerDisk,
    /// Each sync of the leader takes 0.3 s.
    SlowLeaderDisk,
    /// A voter pauses for 2 of every 3 s.
    PausingFollower,
    /// Two nodes that both reach the leader do not reach each other.
    CutFollowers,
    /// The learner reaches every node but the leader.
    CutFromLeader,
}

pub(crate) const ALL: [Fault; 8] = [
    Fault::SlowVoters,
    Fault::StarvedPods,
    Fault::HungLeaderDisk,
    Fault::HungFollowerDisk,
    Fault::SlowLeaderDisk,
    Fault::PausingFollower,
    Fault::CutFollowers,
    Fault::CutFromLeader,
];

#[derive(Debug)]
struct Call {
    pod: usize,
    is_of_full_limit: bool,
    wait: Range<Instant>,
}

struct Run {
    /// Dropped first, because a node cannot be reaped while its tracer delays it.
    tracers: Vec<KillOnDrop>,
    fleet: Fleet,
    /// The leader, the other voters, and the learner.
    roles: Vec<usize>,
    before: Value,
    clients: Vec<Throttler>,
    /// Each pod owns one with a rate limit, and one with a concurrency limit.
    connections: Vec<Connection>,
}

impl Run {
    async fn start() -> Self {
        let fleet = Fleet::of_four(&["--cold-start-hold=0s", "--heal-delay=120s"]).await;
        let mut clients = Vec::new();
        let mut connections = Vec::new();
        for pod in PODS {
            let connect = Throttler::connect([fleet.api(pod).address.to_string()]);
            clients.push(soon(connect.into_future()).await.unwrap());
        }
        let mut number = 0;
        for limit in
            [RateLimit::new(10_000, 60 * SECOND).unwrap(), RateLimit::concurrent(2).unwrap()]
        {
            let mut owners = BTreeSet::new();
            eventually("each pod owns a connection", async || {
                number += 1;
                let found = fleet.api(0).get(&format!("/v1/connections/test/{number}")).await;
                if found.is_some_and(|(code, body)| {
                    code == 200 && owners.insert(body["owner"].to_string())
                }) {
                    connections.push(Connection::new("test", &number.to_string(), limit).unwrap());
                }
                owners.len() == PODS.len()
            })
            .await;
        }
        let roles = fleet.by_role(&PODS).await;
        let before = fleet.api(0).status().await;
        Self { tracers: Vec::new(), fleet, roles, before, clients, connections }
    }

    /// Begins a fault that needs no further action. Returns `None` if this machine cannot.
    async fn begin(&mut self, fault: Fault) -> Option<()> {
        let (ranks, millis) = match fault {
            Fault::SlowVoters => (0..2, 500),
            Fault::HungLeaderDisk => (0..1, 600_000),
            Fault::HungFollowerDisk => (1..2, 600_000),
            Fault::SlowLeaderDisk => (0..1, 300),
            Fault::StarvedPods
            | Fault::PausingFollower
            | Fault::CutFollowers
            | Fault::CutFromLeader => (0..0, 0),
        };
        for rank in ranks {
            let pid = self.fleet.process(self.roles[rank]).pid();
            let delay = format!("delay_enter={millis}ms");
            self.tracers.push(inject_into_syncs(pid, &delay, Path::new("/dev/null"))?);
        }
        if matches!(fault, Fault::CutFollowers | Fault::CutFromLeader) {
            let other = self.status(if fault == Fault::CutFollowers { 2 } else { 0 }).await;
            let command = format!("fault partition {}", other["node"].as_str().unwrap());
            self.fleet.api(self.roles[3]).succeed(&command).await;
        }
        Some(())
    }

    /// Lets a fault last, and pauses the pods that it concerns.
    async fn suffer(&self, fault: Fault, duration: Duration) {
        let fleet = &self.fleet;
        let until = Instant::now() + duration;
        while Instant::now() < until {
            if fault == Fault::StarvedPods {
                fleet.signal(&PODS, "STOP");
                for pod in PODS {
                    sleep(Duration::from_millis(220)).await;
                    fleet.signal(&[pod], "CONT");
                    sleep(Duration::from_millis(30)).await;
                    fleet.signal(&[pod], "STOP");
                }
                continue;
            }
            if fault == Fault::PausingFollower {
                fleet.signal(&self.roles[1..2], "STOP");
                sleep(2 * SECOND).await;
                fleet.signal(&self.roles[1..2], "CONT");
            }
            sleep(SECOND).await;
        }
        fleet.signal(&PODS, "CONT");
    }

    /// Ends all faults. Every pod must then own connections again, in the same cluster.
    async fn recover(&mut self) {
        self.tracers.clear();
        self.fleet.api(self.roles[3]).succeed("fault partition").await;
        self.call_all().await;
        assert_eq!(self.fleet.until_complete(&PODS).await, self.before["cluster"]);
    }

    /// Calls each connection from each pod.
    async fn call_all(&self) {
        for client in &self.clients {
            soon(join_all(self.connections.iter().map(|connection| call(client, connection))))
                .await;
        }
    }

    async fn status(&self, rank: usize) -> Value {
        self.fleet.api(self.roles[rank]).status().await
    }

    /// Calls until `is_over` is set. Each task returns its calls.
    fn load(&self, is_over: &Arc<Mutex<bool>>) -> JoinSet<Vec<Call>> {
        let full = Connection::new("test", "full", RateLimit::new(FULL_COUNT, SECOND / 2).unwrap())
            .unwrap();
        let mut callers = JoinSet::new();
        for (pod, client) in self.clients.iter().enumerate() {
            for connection in self.connections.iter().chain([&full]) {
                let connection = connection.clone();
                let client = client.clone();
                let is_over = Arc::clone(is_over);
                let is_of_full_limit = connection.key() == full.key();
                callers.spawn(async move {
                    let mut calls = Vec::new();
                    while !*is_over.lock() {
                        let began = Instant::now();
                        call(&client, &connection).await;
                        calls.push(Call { pod, is_of_full_limit, wait: began..Instant::now() });
                        if !is_of_full_limit {
                            sleep(Duration::from_millis(rand::random_range(200..800))).await;
                        }
                    }
                    calls
                });
            }
        }
        callers
    }
}

async fn call(client: &Throttler, connection: &Connection) {
    client.throttle(connection, async || ()).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_voters_keep_granting_and_starved_pods_keep_their_cluster() {
    let mut run = Run::start().await;
    let Some(()) = run.begin(Fault::SlowVoters).await else { return };
    soon(call(&run.clients[0], &run.connections[0])).await;
    run.tracers.clear();
    join(run.suffer(Fault::StarvedPods, 6 * SECOND), run.call_all()).await;
    run.recover().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_disk_hangs_loses_its_lead_and_its_connections_and_says_why() {
    let mut run = Run::start().await;
    let Some(()) = run.begin(Fault::HungLeaderDisk).await else { return };
    run.call_all().await;
    let sick = run.fleet.api(run.roles[0]);
    let other = run.fleet.api(run.roles[1]);
    let found = until_named(other.address, &["nodeStalled"]).await;
    found.check_names("nodeStalled", "check its disk");
    assert!(!found.problems().contains(&"nodeUnhealthy"), "one cause has two findings");
    eventually("the probe names the disk", async || {
        sick.get("/readyz").await.is_some_and(|(_, body)| body.to_string().contains("DISK_STALLED"))
    })
    .await;
    run.call_all().await;
    run.recover().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn both_ends_of_a_cut_link_are_served_and_keep_their_connections() {
    let mut run = Run::start().await;
    run.begin(Fault::CutFollowers).await.unwrap();
    run.call_all().await;
    run.fleet.until_complete(&PODS).await;
    run.recover().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pod_that_is_cut_from_the_leader_alone_is_served() {
    let mut run = Run::start().await;
    run.begin(Fault::CutFromLeader).await.unwrap();
    run.call_all().await;
    let cut = run.fleet.api(run.roles[3]);
    eventually("the pod is ready", async || cut.is_ready().await).await;
    cut.succeed("limits set --platform test --connection set --limit 1/1h").await;
    run.recover().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_has_stalled_does_not_blame_the_others() {
    let fleet = Fleet::of_four(&["--cold-start-hold=0s", "--heal-delay=120s"]).await;
    // The others stay paused, because their first answer would end the outage.
    eventually("the probe names the stall", async || {
        fleet.signal(&PODS, "STOP");
        sleep(2 * SECOND).await;
        fleet.signal(&[0], "CONT");
        sleep(SECOND / 4).await;
        let probe = fleet.api(0).get("/readyz").await;
        probe.is_some_and(|(_, body)| body.to_string().contains("this node has stalled"))
    })
    .await;
    fleet.signal(&PODS, "CONT");
}

/// The calls per second of the pods that are not `paused`, in the whole windows that cover `span`.
/// The calls of a window come together, so a count within `span` would be off by up to a tenth.
fn rate_of_full_limit(calls: &[Call], paused: Option<usize>, span: Range<Instant>) -> f64 {
    let mut full: Vec<_> = calls.iter().filter(|call| call.is_of_full_limit).collect();
    full.sort_by_key(|call| call.wait.end);
    let last = full.partition_point(|call| call.wait.end < span.end).min(full.len() - 1);
    let mut windows = (0..=last).rev().step_by(FULL_COUNT as usize);
    let first = windows.find(|index| full[*index].wait.end <= span.start).unwrap_or(0);
    let healthy = full[first..last].iter().filter(|call| Some(call.pod) != paused);
    healthy.count() as f64 / (full[last].wait.end - full[first].wait.end).as_secs_f64()
}

/// Runs a fault under load, and prints its row. Returns whether it has kept its bounds.
async fn measure(fault: Fault) -> Option<bool> {
    let mut run = Run::start().await;
    let is_over = Arc::default();
    let callers = run.load(&is_over);
    sleep(7 * SECOND).await;
    let began = Instant::now();
    let term = run.status(2).await["term"].as_u64().unwrap();
    let are_all_slow = matches!(fault, Fault::SlowVoters | Fault::StarvedPods);
    run.begin(fault).await?;
    run.suffer(fault, if are_all_slow { 12 * SECOND } else { 20 * SECOND }).await;
    let ended = Instant::now();
    let terms = run.status(2).await["term"].as_u64().unwrap() - term;
    *is_over.lock() = true;
    run.recover().await;
    let calls: Vec<Call> = soon(callers.join_all()).await.into_iter().flatten().collect();

    let paused = (fault == Fault::PausingFollower).then_some(run.roles[1]);
    let healthy = calls.iter().filter(|call| !call.is_of_full_limit && Some(call.pod) != paused);
    let since = if are_all_slow { ended } else { began };
    let longest = healthy.map(|call| call.wait.end - call.wait.start.max(since)).max().unwrap();
    let usual = rate_of_full_limit(&calls, paused, began - 6 * SECOND..began - SECOND);
    let share = 100.0 * rate_of_full_limit(&calls, paused, began + 10 * SECOND..ended) / usual;
    let name = format!("{fault:?}");
    if are_all_slow {
        println!("{name:<22}all calls are served {longest:.2?} after its end; {terms} elections");
        return Some(longest <= 2 * SECOND);
    }
    println!("{name:<22}longest wait {longest:.2?}; {share:.0} % of the calls; {terms} elections");
    let is_of_leader = matches!(fault, Fault::HungLeaderDisk | Fault::SlowLeaderDisk);
    Some(longest <= 3 * SECOND && share >= 90.0 && (terms > 0) == is_of_leader)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: `make test SUITE=chaos LONG=1`"]
async fn no_fault_breaks_a_promise_to_healthy_pods() {
    let name_part = std::env::var("TURNSTILE_TEST_NEMESIS").unwrap_or_default();
    let mut failed = Vec::new();
    for fault in ALL.into_iter().filter(|fault| format!("{fault:?}").contains(&name_part)) {
        for _ in 0..runs(1) {
            failed.extend((measure(fault).await == Some(false)).then_some(fault));
        }
    }
    assert_eq!(failed, []);
}
