//! Clients that share a limit, with three nodes as processes: whatever is killed, the platform sees
//! no call too many.

use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use turnstile::client::{AllocationClient, AllocationError};

use crate::support::{
    ServerProcess, eventually, is_timed, memory_node, soon, stamped, start_cluster,
    temporary_directory, turnstile,
};

const WINDOW: Duration = Duration::from_secs(1);
const LIMIT: usize = 400;

/// The spans in which calls have started.
type Calls = Arc<Mutex<Vec<Range<Instant>>>>;

/// Makes all the calls that it may.
async fn call(client: AllocationClient, calls: Calls) {
    let api = client.resource("api");
    while let (Ok(()), span) = stamped(api.acquire(1)).await {
        calls.lock().push(span);
    }
}

fn check(calls: &Calls) {
    let mut calls = calls.lock();
    calls.sort_by_key(|span| span.start);
    for window in calls.windows(LIMIT + 1) {
        let took = window.iter().map(|span| span.end).max().unwrap() - window[0].start;
        assert!(took >= WINDOW, "{} calls in {took:?}", LIMIT + 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_keep_to_their_shares_when_an_owner_and_a_client_are_lost() {
    let home = temporary_directory();
    let mut nodes = start_cluster(home.path(), 3, &["--client-timeout=2s"]).await;
    let addresses: Vec<String> = nodes.iter().map(|node| node.address().to_string()).collect();
    let run = |args: &[&str]| {
        let output = turnstile(args).args(["--node", &addresses.join(",")]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    run(&["allocations", "set", "api", &format!("--limit={LIMIT}/1s")]);
    let calls = Calls::default();
    let start = |name: &str| {
        let client = AllocationClient::start(&addresses, name).unwrap();
        (client.clone(), tokio::spawn(call(client, Arc::clone(&calls))))
    };
    let mut clients: Vec<_> = ["a", "b", "c"].map(start).into();
    let rates = |clients: &[(AllocationClient, _)]| -> Vec<f64> {
        clients.iter().map(|(client, _)| client.resource("api").rate()).collect()
    };
    let are_equal = |rates: &[f64], total: f64| {
        let share = total / rates.len() as f64;
        rates.iter().all(|rate| (rate - share).abs() < 2.0)
    };
    // What a window of 400 a second leaves for three clients.
    eventually("all have the same", async || are_equal(&rates(&clients), 320.0)).await;
    assert!(
        run(&["allocations", "list"]).contains("max")
            || run(&["allocations", "list"]).contains('3')
    );

    // The owner dies. Its clients keep their shares, and find the next one.
    let owner = run(&["owner", "--platform=resource", "--connection=api", "--json"]);
    let owner: serde_json::Value = serde_json::from_str(&owner).unwrap();
    let index = nodes.iter().position(|node| node.ready["node"] == owner["node"]).unwrap();
    drop(nodes.remove(index));
    let killed_at = Instant::now();
    eventually("only the next owner can have renewed them", async || {
        let rates = rates(&clients);
        // On a busy machine, a lease may end before the failover does.
        let have_shares = rates.iter().all(|rate| *rate > 50.0);
        assert!(have_shares || !is_timed(), "{rates:?}");
        have_shares && killed_at.elapsed() >= Duration::from_secs(4)
    })
    .await;

    // One client stops, and another one takes its id from the third.
    let (stopped, task) = clients.remove(0);
    soon(stopped.stop()).await;
    soon(task).await.unwrap();
    assert_eq!(stopped.resource("api").acquire(1).await, Err(AllocationError::Stopped));
    let (older, _) = clients.pop().unwrap();
    let too_many = soon(older.resource("api").acquire(u32::MAX)).await;
    assert!(matches!(too_many, Err(AllocationError::TooManyAtOnce { .. })), "{too_many:?}");
    clients.push(start("c"));
    eventually("the older process learns why", async || {
        older.resource("api").acquire(1).await
            == Err(AllocationError::Superseded { id: "c".to_owned() })
    })
    .await;
    eventually("both have a half", async || are_equal(&rates(&clients), 320.0)).await;
    check(&calls);
}

#[test]
fn a_restarted_client_gets_the_share_of_one_whose_runtime_has_died() {
    // Neither a lease nor a window ends during the test.
    let node = ServerProcess::start(memory_node().arg("--client-timeout=10m"));
    let address = node.address().to_string();
    let set = turnstile(&["allocations", "set", "api", "--limit=60000/10m", "--node", &address])
        .output()
        .unwrap();
    assert!(set.status.success(), "{set:?}");
    let mut runs: Vec<(AllocationClient, turnstile::client::Allocation)> = Vec::new();
    for _ in 0..3 {
        runs.push(tokio::runtime::Runtime::new().unwrap().block_on(async {
            let client = AllocationClient::start([&address], &address).unwrap();
            let api = client.resource("api");
            eventually("it has the whole share", async || api.rate() > 90.0).await;
            (client, api)
        }));
        assert!(runs.iter().all(|(_, api)| api.rate() == 0.0 && !api.try_acquire(1)));
    }
}
