//! No encoding and no rule changes without a new format and level.

use std::fs;
use std::path::Path;

use super::layout::Layout;
use crate::consensus::committer::CommitError;
use crate::consensus::{FoundingAnswer, PrivateValues, recorded_log};
use crate::engine::accounting::ledger::{
    Command, CommandOutcome, Ledger, LedgerEntry, Level, SnapshotChunk, UpstreamChanges, Verdict,
};
use crate::engine::base::format::Format;
use crate::engine::model::grant::LogIndex;
use crate::owner::{AdminQuery, AdminReply};
use crate::peers::FoundingMessage;
use crate::wire::codec;

/// The details of a storage error, which nodes up to release 0.3.0 send when their Raft ends. They
/// are never stored, and a reply with them fails its call whether it decodes or not.
const NOT_DECODED: [&str; 10] = [
    "enum Bound ",
    "enum ErrorSubject ",
    "enum ErrorVerb ",
    "enum Fatal  0 ",
    "enum StorageError ",
    "enum Violation ",
    "struct AnyError(",
    "struct DefensiveError(",
    "struct SnapshotSignature(",
    "struct StorageIOError(",
];

/// The layout of every value that is passed to the codec.
fn layout_in(format: Format) -> String {
    let mut layout = Layout::default();
    format.apply(|| {
        layout.add::<PrivateValues>();
        layout.add::<SnapshotChunk>();
        layout.add::<Command>();
        layout.add::<Result<CommandOutcome, CommitError>>();
        layout.add::<UpstreamChanges>();
        layout.add::<FoundingMessage>();
        layout.add::<FoundingAnswer>();
        layout.add::<AdminQuery>();
        layout.add::<AdminReply>();
    });
    layout.text()
}

#[test]
fn every_format_has_the_layout_of_its_golden_file() {
    for number in Format::OLDEST_READ.get()..=Format::NEWEST.get() {
        let path = format!("tests/compatibility/golden/formats/{number}.txt");
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path);
        let found = layout_in(Format::new(number));
        let Ok(golden) = fs::read_to_string(&path) else {
            fs::write(&path, found).unwrap();
            panic!("format {number} is new: review and commit {}", path.display());
        };
        let is_decoded = |line: &&str| !NOT_DECODED.iter().any(|name| line.starts_with(name));
        let golden: String = golden.split_inclusive('\n').filter(is_decoded).collect();
        let only_in = |one: &str, other: &str| -> Vec<String> {
            let is_missing = |line: &&str| other.lines().all(|other| other != *line);
            one.lines().filter(is_missing).map(str::to_owned).collect()
        };
        assert!(
            golden == found,
            "format {number} has changed from {:#?} to {:#?}. Nodes and directories with this \
             format exist: add a new one in src/engine/base/format/mod.rs, and mark the addition with \
             `Since`. After a rename, keep the former name with `#[serde(rename)]`.",
            only_in(&golden, &found),
            only_in(&found, &golden),
        );
    }
}

/// The releases with a recorded log, and the level that each log reaches. The log of `ed96f4a` has
/// format 3, so the tests of its migration replay it.
const RECORDED: [(&str, u32); 5] =
    [("758cafa", 1), ("1dad690", 6), ("6b3807a", 10), ("82377ef", 11), ("af25bc0", 12)];

/// A log holds demands and not verdicts, so other rules would charge other calls.
#[test]
fn the_log_of_each_release_gives_the_ledger_that_the_release_got() {
    // The bytes also cover the fields that `==` ignores.
    let bytes_of = |chunk: SnapshotChunk| codec::encode(&chunk).unwrap();
    for (release, level) in RECORDED {
        let mut ledger = Ledger::new();
        let mut compared = 0;
        for (index, (entry, chunks)) in (1..).zip(recorded_log::read(release)) {
            ledger.apply(LogIndex(index), &codec::decode(&entry).unwrap());
            if !chunks.is_empty() {
                let recorded = chunks.iter().map(|chunk| bytes_of(codec::decode(chunk).unwrap()));
                let found = ledger.snapshot().into_chunks().map(bytes_of);
                assert!(found.eq(recorded), "the ledger of {release} differs after entry {index}");
                compared += 1;
            }
        }
        assert!(compared >= 5, "only {compared} snapshots of {release}");
        assert_eq!(ledger.level(), Level::new(level), "{release}");
    }
}

/// The verdicts on the batches of a log, if it raises the ledger to `other` in place of `own`.
fn verdicts_at(release: &str, own: Level, other: Level) -> impl Iterator<Item = Vec<Verdict>> {
    let mut ledger = Ledger::new();
    let outcomes = (1..).zip(recorded_log::read(release)).flat_map(move |(index, (entry, _))| {
        let mut entry: LedgerEntry = codec::decode(&entry).unwrap();
        for command in &mut entry.commands {
            if *command == (Command::RaiseLevel { to: own }) {
                *command = Command::RaiseLevel { to: other };
            }
        }
        ledger.apply(LogIndex(index), &entry)
    });
    outcomes.filter_map(|outcome| {
        if let CommandOutcome::Verdicts(verdicts) = outcome { Some(verdicts) } else { None }
    })
}

/// Shows that the logs exercise the rules in which levels differ. This test compares verdicts,
/// because two snapshots would differ by their levels alone.
#[test]
fn a_log_gets_other_verdicts_under_the_rules_of_another_level() {
    for (own, other) in [(6, 7), (10, 6), (10, 11), (11, 10), (11, 12), (12, 11)] {
        let (release, _) = RECORDED.into_iter().find(|(_, level)| *level == own).unwrap();
        let own = Level::new(own);
        let other = Level::new(other);
        assert!(
            verdicts_at(release, own, own).ne(verdicts_at(release, own, other)),
            "the log of {release} cannot distinguish the rules of the levels {own} and {other}"
        );
    }
}
