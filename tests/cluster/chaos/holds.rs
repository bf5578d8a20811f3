//! Places and a daily quota under faults. Holders crash, renew late and end twice. Nodes are killed
//! and paused, and their clocks jump, while midnight passes.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::dated::{DatedCluster, date};

const MIDNIGHT: i64 = 1_798_761_600;
const PLACES: usize = 5;
const LEASE: Duration = Duration::from_secs(2);

/// What the platform has seen.
#[derive(Debug, Default)]
struct Seen {
    /// When each call began and stopped.
    calls: Vec<(Instant, Instant)>,
    /// The calls to the connection with the quota, before and after midnight.
    by_day: [usize; 2],
    crashes: usize,
    /// Renewals and ends of holds that had ended, and how many of them the cluster accepted.
    late: usize,
    accepted_late: usize,
}

#[derive(Clone)]
struct Caller {
    nodes: Vec<SocketAddr>,
    http: reqwest::Client,
    seen: Arc<Mutex<Seen>>,
    until: Instant,
}

impl Caller {
    /// Asks any node. `None` if there is no answer in time.
    async fn post(&self, random: &mut StdRng, path: &str, body: &Value) -> Option<(u16, Value)> {
        let node = self.nodes[random.random_range(0..self.nodes.len())];
        let request = self.http.post(format!("http://{node}/v1/{path}")).body(body.to_string());
        let timeout = if path == "acquire" { 3 * LEASE } else { LEASE / 3 };
        let answer = request.header("content-type", "application/json").timeout(timeout).send();
        let Ok(answer) = answer.await else {
            sleep(Duration::from_millis(20)).await;
            return None;
        };
        let status = answer.status().as_u16();
        let body = answer.bytes().await.ok()?;
        Some((status, serde_json::from_slice(&body).unwrap_or_default()))
    }

    async fn hold(self, mut random: StdRng) {
        let limit = json!({ "maxConcurrent": PLACES, "leaseSeconds": LEASE.as_secs() });
        let acquire = json!({ "platform": "chaos", "connection": "places", "rateLimit": limit });
        while Instant::now() < self.until {
            let Some((200, grant)) = self.post(&mut random, "acquire", &acquire).await else {
                continue;
            };
            // The call starts with a renewal, so that the start of its lease is known.
            let permit = json!({ "permit": grant["permit"] });
            let mut since = Instant::now();
            let Some((200, _)) = self.post(&mut random, "renew", &permit).await else { continue };
            let longest = if random.random_ratio(1, 8) { 3_000 } else { 200 };
            let began = Instant::now();
            let ends = began + Duration::from_millis(random.random_range(10..longest));
            let mut lost_at = since + LEASE * 9 / 10;
            while Instant::now() < ends.min(lost_at) {
                tokio::time::sleep_until(ends.min(since + LEASE / 3).into()).await;
                let sent = Instant::now();
                if sent < ends
                    && let Some((200, _)) = self.post(&mut random, "renew", &permit).await
                    && Instant::now() < lost_at
                {
                    since = sent;
                    lost_at = sent + LEASE * 9 / 10;
                }
            }
            self.seen.lock().unwrap().calls.push((began, ends.min(lost_at)));
            if random.random_ratio(1, 12) {
                self.seen.lock().unwrap().crashes += 1;
            } else if let Some((204, _)) = self.post(&mut random, "done", &permit).await {
                let path = ["done", "renew"][random.random_range(0..2)];
                let again = self.post(&mut random, path, &permit).await;
                let mut seen = self.seen.lock().unwrap();
                seen.late += usize::from(again.is_some());
                seen.accepted_late += usize::from(again.is_some_and(|(status, _)| status < 300));
            }
        }
    }

    async fn use_quota(self, mut random: StdRng, quota: usize, offset: i64) {
        let limit = json!({ "requestCount": quota, "per": "day" });
        let acquire = json!({ "platform": "chaos", "connection": "quota", "rateLimit": limit });
        let mut calls = tokio::time::interval(Duration::from_millis(50));
        while calls.tick().await < self.until.into() {
            let asked_at = date(offset);
            if let Some((200, _)) = self.post(&mut random, "try", &acquire).await {
                // An answer that has crossed midnight may be too late to start a call.
                let [asked, got] = [asked_at, date(offset)].map(|at| at >= MIDNIGHT as f64);
                self.seen.lock().unwrap().by_day[usize::from(got)] += usize::from(asked == got);
            }
        }
    }
}

fn inject_faults(cluster: &mut DatedCluster, mut random: StdRng, until: Instant) {
    for kind in (0..3).cycle().take_while(|_| Instant::now() < until) {
        std::thread::sleep(Duration::from_millis(random.random_range(500..2_500)));
        let index = random.random_range(0..3);
        match kind {
            0 => cluster.set_error(index, [-90_000, -20, 20, 90_000][random.random_range(0..4)]),
            1 => cluster.restart(index),
            _ => {
                let node = cluster.nodes[index].as_ref().unwrap();
                node.signal("STOP");
                std::thread::sleep(Duration::from_millis(random.random_range(200..2_500)));
                node.signal("CONT");
            }
        }
    }
}

async fn run(duration: Duration, seed: u64) -> Option<Seen> {
    let seconds = duration.as_secs();
    let mut random = StdRng::seed_from_u64(seed);
    let quota = 2 * usize::try_from(seconds).unwrap();
    let mut cluster = DatedCluster::start(3, MIDNIGHT - seconds as i64 / 2)?;
    let until = Instant::now() + duration;
    let http = reqwest::Client::builder().no_proxy();
    let nodes = cluster.addresses.clone();
    let caller = Caller { nodes, http: http.build().unwrap(), seen: Arc::default(), until };
    let mut next = || StdRng::seed_from_u64(random.random());
    let mut tasks: Vec<_> = (0..8).map(|_| tokio::spawn(caller.clone().hold(next()))).collect();
    tasks.push(tokio::spawn(caller.clone().use_quota(next(), quota, cluster.offset)));
    tokio::task::block_in_place(|| inject_faults(&mut cluster, next(), until));
    for task in tasks {
        task.await.unwrap();
    }
    let seen = std::mem::take(&mut *caller.seen.lock().unwrap());
    let living =
        |at: &Instant| seen.calls.iter().filter(|call| (call.0..call.1).contains(at)).count();
    let most = seen.calls.iter().map(|(began, _)| living(began)).max().unwrap_or_default();
    let Seen { calls, by_day, crashes, late, accepted_late } = &seen;
    println!(
        "holds: {} calls, at most {most} of {PLACES} at once, {crashes} crashed holders, \
         {accepted_late} of {late} late messages accepted; {by_day:?} of a quota of {quota}",
        calls.len()
    );
    assert!(most <= PLACES && *accepted_late == 0 && by_day.iter().all(|calls| *calls <= quota));
    Some(seen)
}

#[tokio::test(flavor = "multi_thread")]
async fn places_and_quotas_hold_under_faults() {
    run(Duration::from_secs(10), 1).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes a minute: `make test SUITE=chaos LONG=1`"]
async fn no_fault_breaks_a_hold_or_a_quota() {
    if !"Holds".contains(&std::env::var("TURNSTILE_TEST_NEMESIS").unwrap_or_default()) {
        return;
    }
    let Some(seen) = run(Duration::from_secs(60), super::seed()).await else { return };
    assert!(seen.crashes > 0 && seen.late > 0 && !seen.by_day.contains(&0), "too little happened");
}
