//! Tests of the lead of long limits, and of what a successor counts as used.

use super::*;
use crate::accounting::limiter::{Loss, Losses};
use crate::model::grant::ClusterId;

const OWNER: Incarnation = Incarnation { node: NODE, run: NonZeroU64::MIN };
const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;

fn newest() -> Log {
    let mut log = Log::new();
    log.entry(1, Command::RaiseLevel { to: Level::newest() });
    log
}

fn save(log: &mut Log, millis: u64) {
    log.entry(millis, SaveStep::Begin { cluster: ClusterId(1), has_lead: true }.into());
    log.entry(millis + 1, SaveStep::Landed { stamp: at(millis), has_lead: true }.into());
}

fn ask(log: &mut Log, millis: u64, units: u64, limits: &Limits) -> Verdict {
    log.propose(millis, OWNER, "a", demand(units, limits))
}

fn after_a_crash(paced_for: Duration) -> Log {
    let mut log = newest();
    log.entry(10, Command::ColdStartWait { at_most: Duration::MAX });
    let losses = Losses::default().and(Loss { parts: 1, paced_for, ..Loss::default() });
    log.entry(20, SaveStep::ShortenWait { at_most: Duration::ZERO, losses }.into());
    log
}

#[test]
fn a_burst_beyond_the_lead_waits_for_a_save_that_counts_it() {
    let mut log = newest();
    let daily = per(160, DAY);
    save(&mut log, 10);
    assert_eq!(ask(&mut log, 20, 10, &daily), charged(at(20), 10));
    assert!(!log.ledger.saves().is_awaited());
    assert_eq!(ask(&mut log, 30, 150, &daily), Verdict::AwaitsSave(at(30)));
    assert!(log.ledger.saves().is_awaited());
    let mut log = Log { ledger: through_a_snapshot(&log.ledger), ..log };
    save(&mut log, 40);
    assert_eq!(ask(&mut log, 50, 150, &daily), charged(at(50), 150));
}

#[test]
fn without_saves_a_long_limit_keeps_its_even_pace_and_a_short_one_is_free() {
    let mut log = newest();
    let daily = per(24, DAY);
    save(&mut log, 10);
    assert_eq!(ask(&mut log, 20, 1, &daily), charged(at(20), 1));
    assert_eq!(ask(&mut log, 30, 1, &daily), Verdict::AwaitsSave(at(30)));
    let overdue = Verdict::NotBefore { stamp: at(5000), at: at(6000) };
    assert_eq!(ask(&mut log, 5000, 1, &daily), overdue);
    assert_eq!(ask(&mut log, 3 * HOUR, 3, &daily), charged(at(3 * HOUR), 3));
    let burst = demand(100, &per(100, 60_000));
    assert_eq!(log.propose(4 * HOUR, OWNER, "b", burst), charged(at(4 * HOUR), 100));
}

#[test]
fn after_a_crash_a_long_limit_lacks_its_lead_and_a_short_one_waits() {
    let mut log = after_a_crash(Duration::from_mins(9));
    let daily = per(160, DAY);
    assert_eq!(ask(&mut log, 30, 149, &daily), Verdict::AwaitsSave(at(30)));
    save(&mut log, 40);
    assert_eq!(ask(&mut log, 50, 149, &daily), charged(at(50), 149));
    assert_eq!(
        ask(&mut log, 60, 1, &daily),
        Verdict::NotBefore { stamp: at(60), at: at(DAY + 20) }
    );
    let short = log.propose(70, OWNER, "b", demand(1, &per(9, 60_000)));
    assert_eq!(short, Verdict::NotBefore { stamp: at(70), at: at(60_020) });
}

#[test]
fn a_whole_wait_covers_a_month_until_an_operator_ends_it() {
    let mut log = newest();
    let monthly = per(5, 30 * DAY);
    log.entry(10, Command::ColdStartWait { at_most: Duration::MAX });
    let held = Verdict::NotBefore { stamp: at(20), at: at(30 * DAY + 10) };
    assert_eq!(ask(&mut log, 20, 1, &monthly), held);
    assert_eq!(log.ledger.cold_start.unwrap().held_until(), Some(at(30 * DAY + 10)));
    log.entry(30, SaveStep::EndWait.into());
    assert_eq!(ask(&mut log, 40, 1, &monthly), charged(at(40), 1));
}

#[test]
fn the_next_cluster_does_not_begin_a_whole_wait_again() {
    let mut previous = newest();
    previous.entry(10, Command::ColdStartWait { at_most: Duration::MAX });
    previous.tick(23 * HOUR + 10);
    let (at_most, losses) = previous.ledger.snapshot().missing();
    let mut log = newest();
    log.entry(10, Command::ColdStartWait { at_most: Duration::MAX });
    log.entry(20, SaveStep::ShortenWait { at_most, losses }.into());
    let held = Verdict::NotBefore { stamp: at(30), at: at(HOUR + 20) };
    assert_eq!(ask(&mut log, 30, 1, &per(5, DAY)), held);
}

#[test]
fn leases_of_a_long_limit_wait_until_a_checkpoint_states_them() {
    let mut log = newest();
    save(&mut log, 10);
    let mut limiter = Limiter::default();
    limiter.use_newest_rules();
    limiter.replace_limits(&per(160, DAY), at(20));
    assert!(!log.ledger.saves.admits_leases(&limiter, at(20)));
    save(&mut log, 30);
    assert!(log.ledger.saves.admits_leases(&limiter, at(40)));
    let lost = log.ledger.snapshot().lead().unwrap().lost_after(Duration::ZERO);
    assert_eq!(limiter.full_until(&Losses::default().and(lost), at(50)), at(DAY + 50));
}
