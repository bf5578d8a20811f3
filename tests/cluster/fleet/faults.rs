//! Faults of pods and of DNS under load: two clusters never grant at the same time.
//!
//! A caller at each pod takes slots of two connections. One is never full, and shows when each
//! cluster grants. The other is always full, and shows whether its limit holds.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::task::JoinSet;

use super::pods::{Api, DELAY, Fleet, NAME};
use super::{in_groups, runs};
use crate::support::{ServerProcess, eventually, short_or_long, turnstile};

/// The limit of the full connection. The hold is as long as its window.
const COUNT: u32 = 5;
const WINDOW: Duration = Duration::from_secs(2);

/// How long a fault of DNS lasts: longer than records support a mandate without the delay.
const DNS_FAULT: Duration = Duration::from_secs(14);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// Two voters are killed and replaced, and return with their data.
    KillMajority,
    /// The same, but they stay in the records.
    KillListedMajority,
    /// Two voters are paused and replaced, and continue later.
    PauseMajority,
    /// Two voters are cut off and replaced. They keep running, and stay in the records.
    CutMajority,
    /// The same, but they are removed from the records.
    CutUnlistedMajority,
    /// The same, but they cannot reach a name server.
    CutMajorityAndDns,
    /// The same, but their name server repeats its last answer for one time to live.
    CutMajorityStaleDns,
    /// No name server answers.
    NoDns,
    /// All name servers answer that there are no pods.
    EmptyDns,
}

pub(crate) const ALL: [Fault; 9] = [
    Fault::KillMajority,
    Fault::KillListedMajority,
    Fault::PauseMajority,
    Fault::CutMajority,
    Fault::CutUnlistedMajority,
    Fault::CutMajorityAndDns,
    Fault::CutMajorityStaleDns,
    Fault::NoDns,
    Fault::EmptyDns,
];

/// A slot that was granted between two moments.
#[derive(Debug, Clone, Copy)]
struct Grant {
    asked_at: Instant,
    answered_at: Instant,
}

#[derive(Debug, Default)]
struct History {
    by_cluster: BTreeMap<String, Vec<Grant>>,
    limited: Vec<Grant>,
}

async fn take(api: &Api, connection: &str, count: u32) -> Option<Grant> {
    let asked_at = Instant::now();
    let is_granted = api.take(connection, count, WINDOW.as_secs().try_into().unwrap()).await;
    is_granted.then(|| Grant { asked_at, answered_at: Instant::now() })
}

async fn call(api: Api, history: Arc<Mutex<History>>) {
    let mut turns = tokio::time::interval(Duration::from_millis(short_or_long(500, 200)));
    turns.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        turns.tick().await;
        let cluster = api.status().await["cluster"].clone();
        let (free, limited) = tokio::join!(take(&api, "free", 10_000), take(&api, "full", COUNT));
        let is_same = api.status().await["cluster"] == cluster;
        let mut history = history.lock();
        history.limited.extend(limited);
        if let (Some(cluster), true) = (cluster.as_str(), is_same) {
            history.by_cluster.entry(cluster.to_owned()).or_default().extend(free);
        }
    }
}

struct Run {
    fleet: Fleet,
    history: Arc<Mutex<History>>,
    callers: JoinSet<()>,
}

impl Run {
    fn start_callers(&mut self, pods: &[usize]) {
        for pod in pods {
            self.callers.spawn(call(self.fleet.api(*pod).clone(), Arc::clone(&self.history)));
        }
    }

    /// Waits until the full connection has had one more window of grants.
    async fn one_more_window(&self) {
        let wanted = self.history.lock().limited.len() + usize::try_from(COUNT).unwrap();
        let is_reached = async || self.history.lock().limited.len() >= wanted;
        eventually("the load is served", is_reached).await;
    }

    /// Creates the data directory of a pod, so that its id is known before it runs.
    async fn id_of_new(&mut self, pod: usize) -> String {
        let data = format!("--data={}", self.fleet.pods[pod].data.display());
        let peer = format!("{}:{}", self.fleet.api(pod).address.ip(), self.fleet.peer_port);
        // It waits for a second node that does not exist, and ends with its input.
        let flags = [
            format!("--peer-listen={peer}"),
            format!("--peers={peer},127.0.3.250:{}", self.fleet.peer_port),
        ];
        let mut node = turnstile(&["node", "--listen=127.0.0.1:0", "--log=error", &data]);
        let node = ServerProcess::spawn(node.args(flags));
        let listens = async || tokio::net::TcpStream::connect(&peer).await.is_ok();
        eventually("the node listens", listens).await;
        let identity =
            crate::fake_peer::FakePeer::connect(peer.parse().unwrap()).await.node_identity;
        drop(node);
        format!("{:016x}", identity.node)
    }

    async fn lose_majority(&mut self, fault: Fault) {
        let (lost, mut running) = self.fleet.two_voters_and_rest(&[0, 1, 2, 3]).await;
        let new = [self.fleet.add(), self.fleet.add()];
        match fault {
            Fault::KillMajority | Fault::KillListedMajority => self.fleet.kill(&lost),
            Fault::PauseMajority => self.fleet.signal(&lost, "STOP"),
            _ => self.cut(&lost, &running, new).await,
        }
        let is_stale = matches!(fault, Fault::CutMajorityAndDns | Fault::CutMajorityStaleDns);
        lost.iter().for_each(|pod| self.fleet.pods[*pod].is_stale = is_stale);
        if fault == Fault::CutMajorityAndDns {
            lost.iter().for_each(|pod| self.fleet.pods[*pod].names.stop_answering(NAME));
        }
        let stay_listed = !matches!(fault, Fault::KillMajority | Fault::CutUnlistedMajority);
        self.fleet.set_listed(&lost, stay_listed);
        self.fleet.run(&new);
        self.start_callers(&new);
        if fault == Fault::CutMajorityStaleDns {
            tokio::time::sleep(Duration::from_secs(1)).await;
            self.refresh_records(&lost);
        }
        running.extend(new);
        let cluster = self.fleet.until_complete(&running).await;
        self.one_more_window().await;

        self.refresh_records(&lost);
        match fault {
            Fault::KillMajority | Fault::KillListedMajority => self.fleet.run(&lost),
            Fault::PauseMajority => self.fleet.signal(&lost, "CONT"),
            _ => {
                self.fleet.set_listed(&lost, true);
                for pod in &lost {
                    self.fleet.api(*pod).succeed("fault partition").await;
                }
            }
        }
        running.extend(lost);
        assert_eq!(self.fleet.until_complete(&running).await, cluster, "{fault:?}");
    }

    async fn cut(&mut self, lost: &[usize], running: &[usize], new: [usize; 2]) {
        let mut others = Vec::new();
        for pod in running {
            others.push(self.fleet.api(*pod).status().await["node"].as_str().unwrap().to_owned());
        }
        for pod in new {
            others.push(self.id_of_new(pod).await);
        }
        for pod in lost {
            self.fleet.api(*pod).succeed(&format!("fault partition {}", others.join(" "))).await;
        }
    }

    fn refresh_records(&mut self, pods: &[usize]) {
        pods.iter().for_each(|pod| self.fleet.pods[*pod].is_stale = false);
        self.fleet.set_listed(&[], true);
    }

    async fn break_dns(&mut self, fault: Fault) {
        for pod in &self.fleet.pods {
            match fault {
                Fault::NoDns => pod.names.stop_answering(NAME),
                _ => pod.names.set_records(NAME, []),
            }
        }
        let ends_at = Instant::now() + DNS_FAULT;
        while Instant::now() < ends_at {
            self.one_more_window().await;
        }
        self.refresh_records(&[]);
    }
}

/// Runs a fault under load, and judges the grants. Returns the longest time without one.
async fn run(fault: Fault) -> Duration {
    let is_of_dns = matches!(fault, Fault::NoDns | Fault::EmptyDns);
    let delay = format!("--heal-delay={}s", if is_of_dns { DNS_FAULT } else { DELAY }.as_secs());
    let fleet = Fleet::of_four(&["--cold-start-hold=3s", &delay]).await;
    let mut run = Run { fleet, history: Arc::default(), callers: JoinSet::new() };
    run.start_callers(&[0, 1, 2, 3]);
    run.one_more_window().await;
    if is_of_dns {
        run.break_dns(fault).await;
    } else {
        run.lose_majority(fault).await;
    }
    run.one_more_window().await;
    run.callers.shutdown().await;

    let History { by_cluster, mut limited } = std::mem::take(&mut *run.history.lock());
    // Each span is the shortest that the answers allow.
    let span = |grants: &Vec<Grant>| {
        let first = grants.iter().map(|grant| grant.answered_at).min()?;
        Some((first, grants.iter().map(|grant| grant.asked_at).max()?))
    };
    let mut spans: Vec<_> = by_cluster.values().filter_map(span).collect();
    spans.sort();
    assert_eq!(spans.len(), if is_of_dns { 1 } else { 2 }, "{fault:?}: clusters that granted");
    assert!(spans.windows(2).all(|pair| pair[0].1 < pair[1].0), "{fault:?}: two granted together");
    limited.sort_by_key(|grant| grant.asked_at);
    for first in &limited {
        let is_within = |grant: &&Grant| {
            grant.asked_at >= first.asked_at && grant.answered_at < first.asked_at + WINDOW
        };
        let count = limited.iter().filter(is_within).count();
        assert!(count <= usize::try_from(COUNT).unwrap(), "{fault:?}: {count} in one window");
    }
    let mut times: Vec<_> = by_cluster.values().flatten().map(|grant| grant.answered_at).collect();
    times.sort();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn voters_that_are_cut_off_stop_granting_before_their_successor_begins() {
    println!("no grant for {:.1?}", run(Fault::CutMajorityAndDns).await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: `make test SUITE=chaos LONG=1`"]
async fn no_fault_breaks_a_promise_of_healing() {
    let name_part = std::env::var("TURNSTILE_TEST_NEMESIS").unwrap_or_default();
    for fault in ALL.into_iter().filter(|fault| format!("{fault:?}").contains(&name_part)) {
        let gaps = in_groups(runs(1), 5, async |_| run(fault).await).await;
        let name = format!("{fault:?}");
        let longest = gaps.iter().max().unwrap();
        println!(
            "{name:<22}{} runs, one cluster at a time, no grant for {longest:.1?}",
            gaps.len()
        );
        let is_of_dns = matches!(fault, Fault::NoDns | Fault::EmptyDns);
        assert!(!is_of_dns || *longest < WINDOW, "a fault of DNS alone has stopped the cluster");
    }
}
