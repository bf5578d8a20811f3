//! Simulation of whole clusters in one thread, driven by a seed.
//!
//! Owners, ledgers, rings and ledger clocks are the real ones (`turnstile_engine`). Log, network
//! and disks are simple models that lose, delay and reorder as real ones do.
//!
//! ```text
//! calls ─► routing ─► streams ─► ownership (engine::scheduling::shard)
//!       ─► proposer ─► consensus ─► log ─► engine::accounting::ledger
//! ```
//!
//! A run has a phase with faults and a phase without, in which every call must be answered.
//! `recorder` records what happens, and `invariants` checks it. The same seed always gives the same
//! run: `make test SUITE=engine SEED=…` replays one. `following` adds a platform that reports its
//! budgets.
//!
//! `healing` is a separate simulation: fleets of pods that lose their majority. `backlog` is
//! another: one connection with headroom or tickets, over hours.

mod account_events;
mod backlog;
mod call;
mod churn;
mod clock;
mod configuration;
mod consensus;
mod coverage;
mod crashes;
mod drain;
mod elections;
mod faults;
mod following;
mod healing;
mod health;
mod holders;
mod invariants;
mod jobs;
mod log;
mod membership_history;
mod network;
mod node;
mod node_status;
mod observers;
mod operator;
mod owner_end;
mod ownership;
mod proposer;
mod ranks;
mod recorder;
mod replica_repair;
mod routing;
mod run;
mod scenario;
mod scopes;
mod session;
mod sharing;
mod shrink;
mod story;
mod streams;
mod wall_clocks;
mod workers;
mod world;

use configuration::QuorumRule;
use coverage::Coverage;
use run::{Report, run, run_catching_panics};
use shrink::{Size, shrink};
use story::Story;

use crate::support::seeds::{env_number, on_all_cores, silently};
use crate::support::size::short_or_long;

/// How many seeds a round of the long suite covers. Together they must meet every kind of event.
const SEEDS: u64 = 300;

/// For so many of them, it adds one with limits that follow.
const SEEDS_PER_FOLLOWING: u64 = 15;

/// Runs `count` seeds on all cores and returns the reports in order.
fn run_all(first: u64, count: u64, rule: QuorumRule) -> Vec<Report> {
    on_all_cores(first..first + count, |seed| {
        run_catching_panics(seed, rule, Size::default(), false)
    })
}

/// Prints a run that breaks a promise, and the command that repeats it.
fn tell(Report { seed, size, violation, story, .. }: &Report) {
    let Some((name, what)) = violation else { return };
    let Size { calls, faults, changes, .. } = size;
    println!("seed {seed} fails: {name}");
    println!("with {calls} calls, {faults} faults, and {changes} nodes that join or leave:");
    story.iter().for_each(|event| println!("  {event}"));
    println!("  {}", what.chars().take(1_000).collect::<String>());
    println!("again: make test SUITE=engine ONLY=sim::no_seed SEED={seed} SIZE={size}");
}

#[test]
fn no_seed_breaks_a_promise() {
    let rule = QuorumRule::Joint;
    if let Some(seed) = env_number("TURNSTILE_TEST_SEED") {
        let size = std::env::var("TURNSTILE_TEST_SIZE").ok().filter(|size| !size.is_empty());
        let size = size.map_or_else(Size::default, |size| size.parse().unwrap());
        let report = run_catching_panics(seed, rule, size, true);
        tell(&report);
        assert!(report.violation.is_none(), "seed {seed} breaks a promise");
        println!("seed {seed} keeps every promise with {size}: {} calls", report.size.calls);
        return;
    }
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(1);
    let count = env_number("TURNSTILE_TEST_SEEDS").unwrap_or(short_or_long(SEEDS / 3, SEEDS));
    #[expect(clippy::disallowed_methods, reason = "the speed is for humans, and decides nothing")]
    let began = std::time::Instant::now();
    let mut reports = run_all(first, count, rule);
    let more = if first < following::FIRST_SEED { count / SEEDS_PER_FOLLOWING } else { 0 };
    reports.extend(run_all(following::FIRST_SEED + first, more, rule));
    println!("{:.1} seeds a second", reports.len() as f64 / began.elapsed().as_secs_f64());
    let sum = |of: fn(&Report) -> u64| reports.iter().map(of).sum::<u64>();
    println!(
        "{count} seeds from {first} on, and {more} with limits that follow: {} calls, {} \
         started, {} entries, {} disruptions, {} s of simulated time",
        sum(|report| report.size.calls as u64),
        sum(|report| report.started as u64),
        sum(|report| report.entries as u64),
        sum(|report| report.disruptions),
        sum(|report| report.duration) / clock::SECOND,
    );
    let coverage =
        reports.iter().fold(Coverage::default(), |coverage, report| coverage.plus(report.coverage));
    println!("{coverage:?}");
    let broken: Vec<&Report> = reports.iter().filter(|report| report.violation.is_some()).collect();
    broken.iter().take(3).for_each(|report| tell(&silently(|| shrink(report, rule))));
    let seeds: Vec<(u64, &str)> =
        broken.iter().map(|report| (report.seed, report.violation.as_ref().unwrap().0)).collect();
    let without_churn: Vec<u64> = reports
        .iter()
        .filter(|report| !report.coverage.has_churn())
        .map(|report| report.seed)
        .collect();
    assert!(
        without_churn.is_empty(),
        "no node joined or none was drained with the seeds {without_churn:?}"
    );
    assert!(count < SEEDS || coverage.is_complete(), "some events never happened: {coverage:?}");
    assert!(seeds.is_empty(), "{} seeds violate an invariant: {seeds:?}", seeds.len());
}

/// The leader removes a stopping node, whose last batch has no answer yet.
#[test]
fn a_removed_node_frees_the_concurrency_slots_of_its_last_batch() {
    for seed in [436, 1116] {
        let report = run_catching_panics(seed, QuorumRule::Joint, Size::default(), false);
        assert_eq!(report.violation, None, "seed {seed}");
    }
}

/// A fault must be found within this many seeds.
const SEEDS_PER_FAULT: u64 = 3_000;

fn failing_runs(rule: QuorumRule) -> impl Iterator<Item = Report> {
    let batches = (1..=SEEDS_PER_FAULT).step_by(4).map(move |first| run_all(first, 4, rule));
    batches.flatten().filter(|report| report.violation.is_some())
}

/// Runs seeds until one violates an invariant, and prints the result.
fn find_fault(planted: &str, rule: QuorumRule) -> Option<Report> {
    let found = silently(|| failing_runs(rule).next());
    let Some(Report { seed, violation: Some((name, what)), .. }) = &found else {
        println!("{planted:<26} NOT FOUND in {SEEDS_PER_FAULT} seeds");
        return None;
    };
    let what: String = what.chars().take(140).collect();
    println!("{planted:<26} found by seed {seed:<5} {name}: {what}");
    found
}

#[cfg(feature = "planted-faults")]
#[test]
fn every_planted_fault_is_found() {
    use turnstile_engine::base::fault::Fault;

    let plant = |fault: Fault| {
        fault.plant();
        match fault {
            Fault::OldGenerationGrants | Fault::OldRecordsRenew | Fault::LeaseTakenBlindly => {
                healing::finds_fault(&format!("{fault:?}"))
            }
            Fault::ColdStartWaitCapped
            | Fault::LeadUnbounded
            | Fault::AnnouncementNotSaved
            | Fault::LostLeadForgotten
            | Fault::EarlierLossForgotten => crashes::finds_fault(&format!("{fault:?}")),
            _ => find_fault(&format!("{fault:?}"), QuorumRule::Joint)
                .is_some_and(|report| report.seed <= SEEDS),
        }
    };
    let wanted = std::env::var("TURNSTILE_TEST_FAULT").unwrap_or_default();
    // The tests of `engine::accounting::allocation` find those of leases, and `tests/engine/limits`
    // those of readings.
    let elsewhere = [
        Fault::LeaseShrunkEarly,
        Fault::EndedLeaseForgotten,
        Fault::StaleReadingUsed,
        Fault::LaterCallsForgotten,
        Fault::OvertakingIgnored,
        Fault::NoProbe,
        Fault::LagIgnored,
    ];
    let is_here =
        |fault: &Fault| !elsewhere.contains(fault) && format!("{fault:?}").contains(&wanted);
    let faults = Fault::ALL.into_iter().filter(is_here);
    let missed: Vec<Fault> = faults.filter(|fault| !plant(*fault)).collect();
    assert!(missed.is_empty(), "not found: {missed:?}");
}

#[test]
#[ignore = "plants a fault: `make test SUITE=planted` runs it"]
fn wrong_quorum_rules_are_found_and_explained() {
    find_fault("NextVotersOnly", QuorumRule::NextVotersOnly).unwrap();
    // A failure that needs a rare race may vanish in every smaller run.
    let shrunk = |found: Report| {
        let smaller = shrink(&found, QuorumRule::LearnersVote);
        (smaller.size.calls < found.size.calls).then_some(smaller)
    };
    let smaller = silently(|| failing_runs(QuorumRule::LearnersVote).take(3).find_map(shrunk));
    let smaller = smaller.expect("one of the first failures has a run with fewer calls");
    tell(&smaller);
    assert!(smaller.violation.is_some() && !smaller.story.is_empty());
}

#[test]
fn a_seed_gives_the_same_run_each_time() {
    for seed in [3, following::FIRST_SEED + 4] {
        let run = || run(seed, QuorumRule::Joint, Size::default(), Story::told(true));
        assert_eq!(run(), run());
    }
}
