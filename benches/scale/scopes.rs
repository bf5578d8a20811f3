//! Many scopes and tenants in one connection. The owner and the ledger are measured in this
//! process, and three nodes with `turnstile load`.

use std::time::{Duration, Instant};

use turnstile_core::engine::accounting::ledger::{Action, Adjustment, Proposal, Verdict};
use turnstile_core::engine::model::rate::Limits;
use turnstile_core::engine::model::scope::{Scope, ScopeName, Scoping, Tenant};
use turnstile_core::engine::scheduling::throttle::Acquire;

use crate::cluster::Cluster;
use crate::owner::{Owner, exact_limit, request};
use crate::support::turnstile;

const SIZES: [usize; 3] = [100, 1_000, 100_000];
const GRANTS: usize = 400_000;
const WINDOW: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3_600);
/// The count of a limit that is not reached.
const LOOSE: u32 = 1_000_000;
const SHARED: &str = "site";

/// The full limit, and the counts of a tenant's scope, the shared one and the connection.
const BOTTLENECKS: [(&str, [u32; 3]); 3] = [
    ("connection", [LOOSE, LOOSE, 100]),
    ("shared scope", [LOOSE, 100, LOOSE]),
    ("own scope", [1, LOOSE, LOOSE]),
];

pub(crate) async fn measure() {
    // First, because memory that this process has freed would be used again.
    measure_memory();
    println!(
        "\nTenants with a scope each, in a shared scope. Each has two waiting requests. The time \
         of owner and ledger per grant, and their longest steps:"
    );
    println!(
        "{:<14}{:>9}{:>11}{:>10}{:>10}{:>10}{:>11}{:>11}{:>10}",
        "full",
        "tenants",
        "per grant",
        "arriving",
        "granting",
        "pausing",
        "emptying",
        "returning",
        "leaving"
    );
    for (name, counts) in BOTTLENECKS {
        for size in SIZES {
            let (per_grant, [arriving, granting, pausing, emptying]) = measure_work(size, counts);
            let [returning, leaving] = measure_failover(size, counts);
            println!(
                "{name:<14}{size:>9}{per_grant:>11.2?}{arriving:>10.1?}{granting:>10.1?}\
                 {pausing:>10.1?}{emptying:>11.1?}{returning:>11.1?}{leaving:>10.1?}"
            );
        }
    }
    measure_cluster().await;
}

fn scoping(tenant: usize, own: Option<Limits>, shared: Option<Limits>) -> Option<Scoping> {
    let name = format!("customer/{tenant:06}");
    let scope = |name, limits| Scope::of(ScopeName::new(name).unwrap(), Some(limits), None);
    let scopes = own
        .map(|limits| scope(&name, limits))
        .into_iter()
        .chain(shared.map(|limits| scope(SHARED, limits)));
    Scoping::new(scopes.collect(), Some(Tenant::new(&name, 1).unwrap())).unwrap()
}

/// An owner whose steps are timed.
struct Timed {
    owner: Owner,
    total: Duration,
    longest: Duration,
}

impl Timed {
    fn time<R>(&mut self, step: impl FnOnce(&mut Owner) -> R) -> R {
        let began = Instant::now();
        let result = step(&mut self.owner);
        let took = began.elapsed();
        self.total += took;
        self.longest = self.longest.max(took);
        result
    }

    fn wait(&mut self, span: Duration) {
        let until = self.owner.now + span;
        while self.time(|owner| owner.step(until)) {
            self.owner.answers.clear();
        }
    }

    fn pause_shared_scope(&mut self) {
        self.time(|owner| {
            let key = owner.key.with_scope(&ScopeName::new(SHARED).unwrap());
            let epoch = owner.replica.ledger.ring().epoch();
            let action = Action::Adjust(Adjustment::Penalize(WINDOW));
            let proposal = Proposal { epoch, key: key.clone(), action };
            let Verdict::Adjusted { stamp, adjusted } = owner.commit(proposal) else {
                panic!("the pause is applied");
            };
            owner.shard.adjusted(owner.now, key, stamp, adjusted, &owner.replica);
            owner.perform_effects();
        });
    }
}

/// The time per grant, with its acquire, and the longest step of each phase.
fn measure_work(size: usize, counts: [u32; 3]) -> (Duration, [Duration; 4]) {
    let [own, shared, limits] = counts.map(|count| Limits::from(exact_limit(count, WINDOW)));
    let scopings = (0..size).map(|number| scoping(number, Some(own.clone()), Some(shared.clone())));
    let scopings: Vec<_> = scopings.collect();
    let mut timed = Timed { owner: Owner::new(), total: Duration::ZERO, longest: Duration::ZERO };
    // The number of a request tells its tenant.
    let send = |timed: &mut Timed, number: usize| {
        let acquire = request(number, &limits, scopings[number % size].clone());
        timed.time(|owner| owner.acquire(acquire));
    };
    (0..2 * size).for_each(|number| send(&mut timed, number));
    let arriving = std::mem::take(&mut timed.longest);
    timed.total = Duration::ZERO;
    let mut grants = 0;
    while grants < GRANTS {
        assert!(timed.time(|owner| owner.step(owner.now + HOUR)), "nothing is granted any more");
        for (number, answer) in std::mem::take(&mut timed.owner.answers) {
            answer.expect("every request is granted");
            grants += 1;
            send(&mut timed, number + 2 * size);
        }
    }
    let per_grant = timed.total / u32::try_from(grants).unwrap();
    let granting = std::mem::take(&mut timed.longest);
    timed.pause_shared_scope();
    timed.wait(2 * WINDOW);
    let pausing = std::mem::take(&mut timed.longest);
    timed.wait(HOUR);
    assert_eq!(timed.owner.shard.loaded(), 0, "the connection has left memory");
    (per_grant, [arriving, granting, pausing, timed.longest])
}

/// The longest step while the waiters of a former owner return, and while they leave for the next.
fn measure_failover(size: usize, counts: [u32; 3]) -> [Duration; 2] {
    let [own, shared, limits] = counts.map(|count| Limits::from(exact_limit(count, HOUR)));
    let mut timed = Timed { owner: Owner::new(), total: Duration::ZERO, longest: Duration::ZERO };
    timed.owner.shard.router_lost(timed.owner.now);
    for number in 0..2 * size {
        let scoping = scoping(number % size, Some(own.clone()), Some(shared.clone()));
        let waited = Duration::from_micros(number as u64 + 1);
        let acquire = Acquire { waited, ..request(number, &limits, scoping) };
        timed.time(|owner| owner.acquire(acquire));
    }
    timed.wait(2 * WINDOW);
    let returning = std::mem::take(&mut timed.longest);
    timed.time(Owner::leave_ring);
    timed.wait(WINDOW);
    assert_eq!(timed.owner.shard.waiters(), 0, "all waiters have left");
    [returning, timed.longest]
}

fn resident_bytes() -> usize {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
    line.trim().trim_end_matches(" kB").parse::<usize>().unwrap() * 1024
}

/// No time passes, so each scope is still in the memory of its owner.
fn measure_memory() {
    const SCOPES: usize = 100_000;
    let mut owner = Owner::new();
    let before = resident_bytes();
    let limits = Limits::from(exact_limit(LOOSE, HOUR));
    for number in 0..SCOPES {
        let scoping = scoping(number, Some(exact_limit(100, HOUR).into()), None);
        owner.acquire(request(number, &limits, scoping));
        while owner.step(owner.now) {}
        assert!(owner.answers.pop().is_some_and(|(_, answer)| answer.is_ok()));
    }
    println!(
        "\nBytes per scope in ledger and owner, at {SCOPES} scopes with one limit and one call \
         each (target: 1,000): {}",
        resident_bytes().saturating_sub(before) / SCOPES
    );
}

async fn measure_cluster() {
    const TWO_SCOPES: &str = "--scope customer=1000000/1s --scope site=1000000/1s";
    println!("\nGrants per second on one connection, three nodes, 512 callers (target: 15,000):");
    let cluster = Cluster::start(3, &[]).await;
    let nodes: Vec<_> =
        cluster.nodes.iter().map(|node| node.url.trim_start_matches("http://")).collect();
    let many = format!("{TWO_SCOPES} --tenants 1000");
    let loads =
        [("no scopes", ""), ("two scopes", TWO_SCOPES), ("two scopes, 1,000 tenants", &many)];
    for (number, (name, flags)) in loads.into_iter().enumerate() {
        let load = format!(
            "load --platform bench --connection {number} --limit 1000000/1s --seconds 5 \
             --concurrency 512 --json --node {} {flags}",
            nodes.join(",")
        );
        let output = turnstile(&[]).args(load.split_whitespace()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        println!("{name:<26}{:>8.0}", report["grantsPerSecond"].as_f64().unwrap());
    }
}
