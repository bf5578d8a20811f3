//! Pods as Kubernetes replaces them: each has a worker and a node with a new id and address, which
//! finds the others by DNS. The emulated platform counts the calls of all workers.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use serde_json::Value;
use tokio::sync::watch;
use tokio::task::JoinSet;
use turnstile::{Connection, RateLimit, Throttler};

use crate::name_server::{NameServer, address_records};
use crate::support::{
    ServerProcess, call_platform, eventually, free_addresses, get, short_or_long, soon, stamped,
    start_platform, temporary_directory, turnstile,
};

const WINDOW: Duration = Duration::from_secs(1);
const LIMIT: u32 = 20;
const CALLERS: usize = 10;
const PODS: &str = "pods.example";

/// Numbered calls that the workers make. One that a worker has not begun when it ends is made by
/// another.
#[derive(Default)]
struct Jobs {
    last: u64,
    returned: Vec<u64>,
    done: Vec<(u64, Instant)>,
}

struct Deployment {
    home: PathBuf,
    names: NameServer,
    peer_port: u16,
    public_port: u16,
    platform: ServerProcess,
    jobs: Arc<Mutex<Jobs>>,
    pods: Vec<Pod>,
    started: u8,
}

struct Pod {
    address: String,
    node: ServerProcess,
    stop: watch::Sender<()>,
    callers: JoinSet<()>,
}

impl Deployment {
    fn new(home: &Path) -> Self {
        let ports: Vec<u16> = free_addresses(2).iter().map(|address| address.port()).collect();
        Self {
            home: home.to_owned(),
            names: NameServer::start(1).unwrap(),
            peer_port: ports[0],
            public_port: ports[1],
            platform: start_platform("acme", LIMIT, WINDOW),
            jobs: Arc::default(),
            pods: Vec::new(),
            started: 0,
        }
    }

    /// Starts pods together, and waits until all are ready.
    async fn start(&mut self, count: usize) {
        let began = Instant::now();
        let first = self.started + 1;
        self.started += u8::try_from(count).unwrap();
        let new: Vec<String> =
            (first..=self.started).map(|number| format!("127.0.2.{number}")).collect();
        // A pod is found before it is ready.
        self.publish(&new);
        let start = |address: &String| {
            // Each of the two empty clusters waits out the delay.
            let mut command = turnstile(&["node", "--expect=3", "--heal-delay=10s"]);
            command.args([
                format!("--data={}", self.home.join(address).display()),
                format!("--listen={address}:{}", self.public_port),
                format!("--peer-listen={address}:{}", self.peer_port),
                format!("--peers=dns:{PODS}:{}", self.peer_port),
                format!("--nameserver={}", self.names.address()),
            ]);
            command
        };
        let nodes = ServerProcess::start_all(new.iter().map(start));
        for (address, node) in new.into_iter().zip(nodes) {
            let (stop, stopped) = watch::channel(());
            let platform = self.platform.address();
            let throttler = Throttler::connect([node.address().to_string()]).lazy().unwrap();
            let worker = Worker { throttler, platform, jobs: Arc::clone(&self.jobs) };
            let callers = (0..CALLERS).map(|_| worker.clone().run(stopped.clone())).collect();
            self.pods.push(Pod { address, node, stop, callers });
        }
        println!("{count} pods were ready after {:.1?}", began.elapsed());
    }

    /// Ends the oldest pods together: first the workers, then the nodes.
    async fn end(&mut self, count: usize) {
        let ending: Vec<Pod> = self.pods.drain(..count).collect();
        self.publish(&[]);
        let mut nodes = Vec::new();
        for Pod { node, stop, callers, .. } in ending {
            drop(stop);
            soon(callers.join_all()).await;
            node.signal("TERM");
            nodes.push(node);
        }
        for mut node in nodes {
            assert!(node.wait().success());
        }
    }

    /// Publishes the addresses of all pods and of these.
    fn publish(&self, new: &[String]) {
        let all = self.pods.iter().map(|pod| &pod.address).chain(new);
        let all: Vec<&str> = all.map(String::as_str).collect();
        self.names.set_records(PODS, address_records(&all));
    }

    /// Waits until the workers have made a window's worth of calls. Prints the longest time without
    /// one since `began`.
    async fn continue_after(&self, what: &str, began: Instant) {
        let done = || self.jobs.lock().done.iter().filter(|(_, at)| *at >= began).count();
        let target = done() + usize::try_from(LIMIT).unwrap();
        eventually(what, async || done() >= target).await;
        let jobs = self.jobs.lock();
        let times = jobs.done.iter().map(|(_, at)| *at).filter(|at| *at >= began);
        let times: Vec<Instant> = std::iter::once(began).chain(times).collect();
        let pause = times.windows(2).map(|pair| pair[1] - pair[0]).max();
        println!("{what}: no call for {:.2?} at most", pause.unwrap_or_default());
    }
}

#[derive(Clone)]
struct Worker {
    throttler: Throttler,
    platform: std::net::SocketAddr,
    jobs: Arc<Mutex<Jobs>>,
}

impl Worker {
    /// Makes one call after another until the pod ends.
    async fn run(self, mut stopped: watch::Receiver<()>) {
        let limit = RateLimit::new(LIMIT, WINDOW).unwrap();
        let connection = Connection::new("test", "acme", limit).unwrap();
        loop {
            let job = {
                let mut jobs = self.jobs.lock();
                jobs.returned.pop().unwrap_or_else(|| {
                    jobs.last += 1;
                    jobs.last
                })
            };
            let (permit, granted) = tokio::select! {
                acquired = stamped(self.throttler.acquire(&connection)) => acquired,
                _ = stopped.changed() => return self.jobs.lock().returned.push(job),
            };
            let permit = permit.unwrap();
            let due_at = granted.start + permit.margin().guard;
            let answer = call_platform(self.platform, "acme", &job.to_string(), due_at).await;
            assert!(answer.status == 200 || answer.body.contains("refused_late"), "{answer:?}");
            self.jobs.lock().done.push((job, Instant::now()));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn workers_keep_to_the_limit_while_all_their_pods_are_replaced() {
    let home = temporary_directory();
    let mut pods = Deployment::new(home.path());
    pods.start(4).await;
    pods.continue_after("a new cluster", Instant::now()).await;
    for number in 1..=4 {
        let began = Instant::now();
        pods.start(1).await;
        pods.end(1).await;
        pods.continue_after(&format!("pod {number} of 4 was replaced"), began).await;
    }
    let began = Instant::now();
    let most = short_or_long(8, 12);
    pods.start(most - 4).await;
    pods.continue_after(&format!("4 pods became {most}"), began).await;
    let began = Instant::now();
    pods.end(most - 2).await;
    pods.continue_after(&format!("{most} pods became 2"), began).await;
    let began = Instant::now();
    pods.start(2).await;
    pods.continue_after("2 pods became 4", began).await;
    let began = Instant::now();
    pods.end(4).await;
    pods.start(4).await;
    pods.continue_after("all pods were replaced at once", began).await;
    pods.end(4).await;

    let jobs = std::mem::take(&mut *pods.jobs.lock());
    let done: BTreeSet<u64> = jobs.done.iter().map(|(job, _)| *job).collect();
    assert_eq!(done.len(), jobs.done.len(), "a job was done twice");
    let all: BTreeSet<u64> = done.iter().copied().chain(jobs.returned).collect();
    assert!(all.into_iter().eq(1..=jobs.last), "a job was lost");
    let report = get(pods.platform.address(), "/_report").await.json();
    let counted = &report["connections"][0];
    println!("{counted}");
    assert_eq!(counted["refused"], counted["stalled"], "the platform refused calls: {counted}");
    assert_eq!(counted["duplicates"], Value::from(0));
}
