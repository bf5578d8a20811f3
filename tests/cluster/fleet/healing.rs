//! A fleet whose majority is killed continues with its ledger.

use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroUsize;
use std::time::{Duration, Instant};

use serde_json::json;
use tokio::task::JoinHandle;
use turnstile::admin::Role;
use turnstile::{
    CannotHeal, ClusterConfig, Connection, Node, NodeConfig, RateLimit, StartError, Throttler,
};
use turnstile_core::engine::cluster::healing::RESTART_GRACE;

use super::pods::{DELAY, Fleet, HEALED_WITHIN, NAME, WORKERS, request};
use super::{in_groups, runs};
use crate::name_server::{NameServer, Record};
use crate::nodes::connection;
use crate::support::{TIME_LIMIT, eventually, free_addresses, soon, turnstile};

const HOLD: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);

/// What operators set, as commands that show it.
const STATE: [&str; 3] = ["limits list --json", "upstreams list --json", "allocations list"];

/// A fleet that has healed.
struct Healed {
    fleet: Fleet,
    killed: Vec<usize>,
    running: Vec<usize>,
    /// From the kill to the next grant.
    outage: Duration,
}

/// Kills two of three voters and starts two new pods. Checks that the cluster keeps what operators
/// have set, its windows and its waiting requests.
async fn kill_majority(storage: &[&str], stay_listed: bool) -> Healed {
    let mut fleet = Fleet::of_four(&[storage, &["--cold-start-hold=1s"]].concat()).await;
    let (killed, mut running) = fleet.two_voters_and_rest(&[0, 1, 2, 3]).await;
    let survivor = fleet.api(running[1]).clone();
    // The first cluster has no predecessor to wait for.
    survivor.succeed("end-wait").await;
    eventually("the first slot", async || survivor.take("daily", 2, 86_400).await).await;
    eventually("the other slot", async || survivor.take("daily", 2, 86_400).await).await;
    survivor.succeed("pause --platform test --connection paused").await;
    survivor.succeed("limits set --platform test --connection strict --limit 1/1h").await;
    survivor.succeed("allocations set test/shared --limit 100/1s").await;
    survivor.succeed("upstreams set crm --url https://crm.example.com --limit 1/1s").await;
    let mut state = Vec::new();
    for command in STATE {
        state.push(survivor.succeed(command).await);
    }
    let former = survivor.status().await["cluster"].clone();

    let began = Instant::now();
    fleet.kill(&killed);
    fleet.set_listed(&killed, stay_listed);
    running.extend(fleet.start(2));
    let waiting = survivor.call("/v1/acquire", Some(request("waits", 1, 1)), TIME_LIMIT).await;
    let outage = began.elapsed();
    assert_eq!(waiting.map(|(status, _)| status), Some(200), "a waiting request is granted");
    assert_ne!(fleet.until_complete(&running).await, former);
    for (command, before) in STATE.iter().zip(&state) {
        assert_eq!(&fleet.api(running[3]).succeed(command).await, before, "{command}");
        assert_eq!(&survivor.succeed(command).await, before, "{command}");
    }
    eventually("the hold ends", async || survivor.take("strict", 9, 1).await).await;
    assert!(!survivor.take("strict", 9, 1).await, "the operator's limit applies");
    assert!(!survivor.take("daily", 2, 86_400).await, "the window is still full");
    assert!(!survivor.take("paused", 9, 1).await, "the pause is kept");
    Healed { fleet, killed, running, outage }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fleet_heals_with_its_state_and_a_returning_voter_joins_as_a_new_node() {
    let Healed { mut fleet, killed, mut running, outage } = kill_majority(&[], false).await;
    println!("granted again after {outage:.1?}");
    let cluster = fleet.api(running[0]).status().await["cluster"].clone();
    // Together they are a majority of the former voters.
    fleet.run(&killed);
    running.extend(&killed);
    assert_eq!(fleet.until_complete(&running).await, cluster);
    for pod in killed {
        assert!(!fleet.api(pod).take("daily", 2, 86_400).await);
        assert!(fleet.pods[pod].data.join("retired/identity").exists(), "its log is kept");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fleet_of_workers_in_rust_heals_with_its_state() {
    let Healed { mut fleet, running, .. } = kill_majority(&[WORKERS, "--memory"], false).await;
    for pod in running {
        let before = fleet.process(pod).output().len();
        eventually("the worker calls", async || fleet.process(pod).output().len() > before).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_survivor_continues_with_its_own_log_if_the_successor_dies_before_copying_it() {
    let trial = async |storage: &[&str]| {
        let mut fleet = Fleet::of_four(&[storage, &["--cold-start-hold=0s"]].concat()).await;
        let (killed, survivors) = fleet.two_voters_and_rest(&[0, 1, 2, 3]).await;
        let api = fleet.api(survivors[0]).clone();
        eventually("the only slot", async || api.take("daily", 1, 86_400).await).await;
        for pod in &survivors {
            let has_charge = async || fleet.api(*pod).status().await["tracked"] == 1;
            eventually("the charge is applied", has_charge).await;
        }
        fleet.kill(&killed);
        fleet.set_listed(&killed, false);
        let began = Instant::now();
        let follower = loop {
            let has_left = |pod: &&usize| fleet.log(**pod).contains("starts again as a new node");
            if let Some(follower) = survivors.iter().find(has_left) {
                break *follower;
            }
            assert!(began.elapsed() < TIME_LIMIT, "no survivor follows the successor");
            tokio::task::yield_now().await;
        };
        let successor = [survivors[usize::from(survivors[0] == follower)]];
        fleet.kill(&successor);
        fleet.set_listed(&successor, false);
        let running = [fleet.start(2), vec![follower]].concat();
        fleet.until_complete(&running).await;
        eventually("a grant", async || fleet.api(follower).take("other", 9, 1).await).await;
        assert!(!fleet.api(follower).take("daily", 1, 86_400).await, "the window is still full");
    };
    trial(&[]).await;
    trial(&["--memory"]).await;
}

/// Kills two voters, and the founder of the successor when three nodes vote in it. Returns the time
/// from the last kill to the next grant.
async fn kill_founder_too() -> Duration {
    let mut fleet =
        Fleet::of_four(&["--memory", "--cold-start-hold=0s", "--heal-delay=120s"]).await;
    let (killed, survivors) = fleet.two_voters_and_rest(&[0, 1, 2, 3]).await;
    eventually("the only slot", async || fleet.api(0).take("daily", 1, 86_400).await).await;
    for pod in &survivors {
        let has_charge = async || fleet.api(*pod).status().await["tracked"] == 1;
        eventually("the charge is applied", has_charge).await;
    }
    fleet.kill(&killed);
    fleet.set_listed(&killed, false);
    let mut running = [survivors, fleet.start(2)].concat();
    let mut founder = None;
    eventually("three nodes vote in the successor", async || {
        founder = running.iter().position(|pod| {
            let log = fleet.log(*pod);
            let since = log.split_once("this node has the longest ledger");
            since.is_some_and(|(_, later)| later.contains("SetVoters"))
        });
        founder.is_some()
    })
    .await;
    let founder = [running.remove(founder.unwrap())];
    // The founder still waits for its mandate, for 7 s.
    eventually("the other voters know that they vote", async || {
        let of_founder = fleet.api(founder[0]).status().await;
        let mut informed = 0;
        for pod in &running {
            let status = fleet.api(*pod).status().await;
            let is_alike = ["cluster", "voters"].iter().all(|key| status[key] == of_founder[key]);
            informed += usize::from(is_alike);
        }
        informed >= 2 && of_founder["voters"].as_array().is_some_and(|voters| voters.len() == 3)
    })
    .await;
    let began = Instant::now();
    fleet.kill(&founder);
    fleet.set_listed(&founder, false);
    let survivor = fleet.api(running[0]);
    let waiting = survivor.call("/v1/acquire", Some(request("waits", 1, 1)), 2 * TIME_LIMIT).await;
    assert_eq!(waiting.map(|(status, _)| status), Some(200), "a waiting request is granted");
    assert!(!survivor.take("daily", 1, 86_400).await, "the window is still full");
    began.elapsed()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: `make test SUITE=chaos LONG=1`"]
async fn the_proof_of_a_successor_outlives_its_founder() {
    let outages = in_groups(runs(9), 3, async |_| kill_founder_too().await).await;
    println!("the founder of the successor dies too: granted again after {outages:.1?}");
    assert!(outages.iter().all(|outage| *outage <= HEALED_WITHIN));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes: `make test SUITE=chaos LONG=1`"]
async fn every_fleet_heals_in_time() {
    for (storage, stay_listed) in [(&[][..], false), (&["--memory"], false), (&[], true)] {
        let trial = async move |_| kill_majority(storage, stay_listed).await.outage;
        let mut outages = in_groups(runs(20), 4, trial).await;
        outages.sort();
        let median = outages[outages.len() / 2];
        let longest = outages[outages.len() - 1];
        println!(
            "{storage:?}, dead pods listed: {stay_listed}: {} of {} healed, with a hold of {HOLD:?} \
             after {median:.1?} (median), {longest:.1?} at most",
            outages.len(),
            runs(20)
        );
        // A listed pod that refuses connections may be restarting, and gives no proof of its end.
        let doubt = if stay_listed { RESTART_GRACE + DELAY } else { Duration::ZERO };
        assert!(longest <= HEALED_WITHIN + HOLD + doubt);
    }
}

/// The configuration of a node in this process that finds its peers by name.
fn by_name(names: &NameServer, address: SocketAddr) -> NodeConfig {
    let peers = [format!("dns:{NAME}:{}", address.port()).parse().unwrap()];
    let cluster = ClusterConfig::new(address, peers, NonZeroUsize::new(3).unwrap());
    // After a stall, a successor has no proof that the old cluster has ended, and waits this long.
    let cluster = cluster.with_nameserver(names.address()).with_heal_delay(DELAY);
    NodeConfig::in_memory().with_cluster(cluster).with_cold_start_hold(Duration::ZERO)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_handles_of_a_node_in_memory_stay_valid_when_it_heals() {
    let names = NameServer::start(1).unwrap();
    let port = free_addresses(1)[0].port();
    let ip = |number| Ipv4Addr::new(127, 0, 4, number);
    let list = |numbers: [u8; 3]| {
        names.set_records(NAME, numbers.map(|number| Record::Address(ip(number).into())));
    };
    let start = |number| -> JoinHandle<_> {
        tokio::spawn(Node::start(by_name(&names, (ip(number), port).into())))
    };
    list([1, 2, 3]);
    let mut nodes = Vec::new();
    for started in [1, 2, 3].map(start) {
        nodes.push(soon(started).await.unwrap().unwrap());
    }
    let throttler = nodes[0].throttler();
    let admin = nodes[0].admin();
    eventually("all nodes vote", async || admin.status().await.voters.len() == 3).await;
    let hourly = connection("hourly", 1, HOUR);
    soon(throttler.throttle(&hourly, || async {})).await.unwrap();
    // A later entry shows that this node has applied the charge.
    eventually("the charge is applied", async || admin.status().await.tracked == 1).await;
    let former = admin.status().await.cluster;

    nodes.truncate(1);
    // Before that, the dropped nodes could still grant, and a new node could copy the log and
    // become the successor.
    eventually("the majority is lost", async || admin.outage().is_some()).await;
    list([1, 4, 5]);
    let new = [4, 5].map(start);
    // A leader without a majority still writes the charge to its log, where the successor finds it.
    let waits = connection("waits", 1, Duration::from_millis(100));
    let waiting = tokio::time::timeout(TIME_LIMIT, throttler.throttle(&waits, || async {}));
    waiting.await.unwrap().unwrap();
    assert_eq!(throttler.try_throttle(&hourly, || async {}).await, Ok(None));
    let status = admin.status().await;
    assert_ne!(status.cluster, former);
    assert_eq!((status.node, status.role, admin.outage()), (nodes[0].id(), Role::Voter, None));
    for started in new {
        nodes.push(soon(started).await.unwrap().unwrap());
    }
}

#[tokio::test]
async fn healing_with_a_plain_address_is_refused_with_the_reason() {
    let address = free_addresses(1)[0];
    let peers = [address.to_string().parse().unwrap()];
    let cluster = ClusterConfig::new(address, peers, NonZeroUsize::MIN).with_heal(true);
    let refused = Node::start(NodeConfig::in_memory().with_cluster(cluster)).await.unwrap_err();
    let StartError::CannotHeal(reason @ CannotHeal::PlainAddress { .. }) = refused else {
        panic!("{refused}");
    };
    assert!(reason.to_string().contains(&address.to_string()), "{reason}");

    let flags = [format!("--peer-listen={address}"), format!("--peers={address}")];
    let mut node = turnstile(&["node", "--memory", "--heal"]);
    let output = node.args(flags).output().unwrap();
    let message = format!("turnstile: --heal is true, but {reason}\n");
    assert_eq!(
        (output.status.code(), String::from_utf8(output.stderr).unwrap()),
        (Some(2), message)
    );
}

mod timed {
    use super::*;

    /// After the successor's first grant, the holder's node must serve within a fifth of the lease.
    /// The lease here is shorter than a healing, so that is 2.3 s instead of the default's 5.7 s.
    #[tokio::test(flavor = "multi_thread")]
    async fn a_hold_outlasts_a_healing_that_takes_longer_than_its_lease() {
        let mut fleet = Fleet::of_four(&["--memory", "--cold-start-hold=0s"]).await;
        let (killed, survivors) = fleet.two_voters_and_rest(&[0, 1, 2, 3]).await;
        let address = fleet.api(survivors[0]).address.to_string();
        let throttler = soon(Throttler::connect([address]).into_future()).await.unwrap();
        let one_place =
            RateLimit::concurrent(1).unwrap().with_lease(Duration::from_secs(12)).unwrap();
        let exports = Connection::new("test", "exports", one_place).unwrap();
        let call = async || {
            fleet.kill(&killed);
            fleet.set_listed(&killed, false);
            let running = [fleet.start(2), survivors].concat();
            fleet.until_complete(&running).await;
            // By then, only a renewal in the new cluster keeps the place.
            let ends_at = Instant::now() + one_place.lease().unwrap();
            eventually("a lease passes", async || {
                let other = json!({ "platform": "test", "connection": "exports",
                    "rateLimit": { "maxConcurrent": 1, "leaseSeconds": 12 } });
                let answer = fleet.api(running[0]).call("/v1/try", Some(other), TIME_LIMIT).await;
                assert_ne!(answer.map(|(status, _)| status), Some(200), "the place is given twice");
                Instant::now() > ends_at
            })
            .await;
        };
        assert_eq!(throttler.throttle(&exports, call).await, Ok(()));
    }
}
