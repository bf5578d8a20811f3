//! Tests of settings files: nodes that differ, operators that override, and pauses.

use super::*;
use crate::model::pattern::LimitPattern;

const THIRD: NodeId = NodeId::new(3);

/// A file with a number and settings.
type File<'a> = (u128, &'a [Setting]);

fn pattern(name: &str) -> LimitPattern {
    LimitPattern::new("slack", name).unwrap()
}

fn limit(name: &str, count: u32) -> Setting {
    Setting::Limits(pattern(name), per(count, 1000), false)
}

impl Log {
    /// Reports a file, with a wall clock that is as far as ledger time.
    fn report(&mut self, seconds: u64, node: NodeId, file: File<'_>) {
        self.report_at(seconds, Duration::from_secs(seconds), node, file);
    }

    fn report_at(&mut self, seconds: u64, wall_clock: Duration, node: NodeId, file: File<'_>) {
        let fingerprint = Fingerprint(file.0);
        let settings = Some(file.1.into());
        let report =
            FileReport { node, fingerprint, settings, wall_clock, follows_commands: false };
        self.entry(seconds * 1000, Command::Declare(report));
    }

    fn count(&self, name: &str) -> Option<u32> {
        let (_, limits) = self.ledger.policies().effective_limits(&key(name))?;
        limits.iter().next().map(|limit| limit.request_count().get())
    }

    fn paused_until(&self, name: &str) -> Option<LedgerTime> {
        self.ledger.limiter(&key(name))?.paused_until(self.ledger.now())
    }
}

#[test]
fn a_change_applies_at_the_first_node_and_a_removal_at_the_last() {
    let old = [limit("a", 1), limit("b", 1)];
    let new = [limit("a", 2)];
    let mut log = Log::new();
    log.report(1, NODE, (1, &old));
    log.report(2, OTHER, (1, &old));
    log.report(100, NODE, (2, &new));
    for second in (104..160).step_by(4) {
        // A node that starts with the old file does not bring its value back either.
        for (node, file) in [(OTHER, (1, &old[..])), (NODE, (2, &new)), (THIRD, (1, &old))] {
            log.report(second, node, file);
            assert_eq!((log.count("a"), log.count("b")), (Some(2), Some(1)));
        }
    }
    log.report(160, OTHER, (2, &new));
    log.report(160, THIRD, (2, &new));
    assert_eq!((log.count("a"), log.count("b")), (Some(2), None));
    log.report(170, THIRD, (1, &old));
    assert_eq!(log.count("a"), Some(2), "a retired version counts as the oldest");
}

#[test]
fn a_rollback_applies_when_the_nodes_with_the_newer_file_have_ended() {
    let old = [limit("a", 1)];
    let new = [limit("a", 2), limit("b", 2)];
    let mut log = Log::new();
    log.report(1, NODE, (1, &old));
    log.report(2, NODE, (2, &new));
    for second in (100..=120).step_by(4) {
        log.report(second, OTHER, (1, &old));
        assert_eq!(log.count("a"), Some(2));
    }
    log.report(124, OTHER, (1, &old));
    assert_eq!((log.count("a"), log.count("b")), (Some(1), None));
    assert_eq!(
        log.ledger.files_status(Fingerprint(1)),
        FilesStatus { is_known: true, versions: 1 }
    );
}

#[test]
fn neither_a_skipped_version_nor_an_outage_brings_an_older_value_back() {
    let mut log = Log::new();
    log.report(1, NODE, (1, &[limit("a", 1)]));
    log.report(1, OTHER, (1, &[limit("a", 1)]));
    log.report(2, NODE, (3, &[limit("a", 3)]));
    for second in [3, 600] {
        log.report(second, OTHER, (2, &[limit("a", 2)]));
        assert_eq!(log.count("a"), Some(3));
    }
}

#[test]
fn a_command_overrides_an_entry_until_that_entry_changes() {
    let mut log = Log::new();
    log.report(1, NODE, (1, &[limit("a", 1), limit("b", 1), limit("c", 1)]));
    for (name, count) in [("a", 7), ("b", 7), ("c", 1)] {
        log.entry(
            2000,
            Command::SetLimits {
                pattern: pattern(name),
                limits: per(count, 1000),
                is_partial: false,
            },
        );
    }
    log.report(3, NODE, (2, &[limit("a", 1), limit("b", 2)]));
    assert_eq!(["a", "b", "c"].map(|name| log.count(name)), [Some(7), Some(2), Some(1)]);
    log.report(4, NODE, (3, &[]));
    assert_eq!(["a", "b", "c"].map(|name| log.count(name)), [Some(7), None, Some(1)]);
}

#[test]
fn only_the_pause_of_the_file_ends_with_its_entry() {
    let mut log = Log::new();
    let owner = run(NODE, 1);
    let pauses = ["a", "b", "c", "d"].map(|name| Setting::Pause(key(name), None));
    let penalty = Adjustment::Penalize(Duration::from_secs(60));
    log.propose(1000, owner, "a", Action::Adjust(penalty));
    log.report(2, NODE, (1, &pauses));
    log.propose(3000, owner, "b", Action::Adjust(Adjustment::Pause));
    log.propose(3000, owner, "c", Action::Adjust(Adjustment::Resume));
    log.report(4, OTHER, (1, &pauses));
    assert_eq!(log.paused_until("c"), None, "a new node does not renew a pause");
    let previous = log.ledger.policies().clone();
    log.report(5, NODE, (2, &[]));
    log.report(6, OTHER, (2, &[]));
    let ends = ["a", "b", "c", "d"].map(|name| log.paused_until(name));
    assert_eq!(ends, [Some(at(61_000)), Some(LedgerTime::END), None, None]);
    assert_eq!(log.ledger.policies().repaused_since(&previous).count(), 3);
}

#[test]
fn a_pause_ends_by_the_wall_clock_although_the_cluster_was_down() {
    let mut log = Log::new();
    let hour = Duration::from_secs(3600);
    let file = [Setting::Pause(key("a"), Some(2 * hour))];
    log.report(1, NODE, (1, &file));
    assert_eq!(log.paused_until("a"), Some(at(7_200_000)));
    log.report_at(2, hour, NODE, (1, &file));
    assert_eq!(log.paused_until("a"), Some(at(3_602_000)));
    log.report_at(3, Duration::ZERO, OTHER, (1, &file));
    assert_eq!(log.paused_until("a"), Some(at(3_602_000)), "no report prolongs it");
    assert_eq!(log.ledger.snapshot().into_ledger(), log.ledger);
}

#[test]
fn the_late_commands_of_a_node_take_no_entry_from_the_files() {
    let file = [limit("late", 1), limit("operators", 1)];
    let mut log = Log::new();
    log.report(1, NODE, (1, &file));
    for (name, count) in [("late", 1), ("operators", 1), ("operators", 7)] {
        log.entry(
            2000,
            Command::SetLimits {
                pattern: pattern(name),
                limits: per(count, 1000),
                is_partial: false,
            },
        );
    }
    let report = FileReport {
        node: OTHER,
        fingerprint: Fingerprint(1),
        settings: Some(file.into()),
        wall_clock: Duration::from_secs(3),
        follows_commands: true,
    };
    log.entry(3000, Command::Declare(report));
    log.report(4, NODE, (2, &[]));
    log.report(5, OTHER, (2, &[]));
    assert_eq!((log.count("late"), log.count("operators")), (None, Some(7)));
}
