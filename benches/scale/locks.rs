//! How long a replica holds the lock of its ledger: for one step of a log entry, and for the copy
//! of a snapshot. Measures the ledger in this process.

use std::num::NonZeroU64;
use std::ops::Range;
use std::time::{Duration, Instant};

use turnstile_core::engine::accounting::ledger::{
    Action, Batch, BatchNumber, Command, Demand, EntrySteps, Ledger, LedgerEntry, Proposal,
};
use turnstile_core::engine::base::time::LedgerTime;
use turnstile_core::engine::model::cost::Cost;
use turnstile_core::engine::model::grant::{Incarnation, LogIndex, NodeId, ShardCount};
use turnstile_core::engine::model::key::ConnectionKey;
use turnstile_core::engine::model::rate::{Limits, RateLimit};

const SIZES: [u32; 3] = [10_000, 100_000, 1_000_000];
/// Nearly the largest batch of one node.
const PER_ENTRY: u32 = 2_000;
const WINDOW: Duration = Duration::from_secs(3_600);
const OWNER: Incarnation = Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN };

pub(crate) fn measure() {
    println!(
        "\nThe lock of the ledger, while keys are added, charged during a snapshot, and deleted \
         (target: 1 ms):"
    );
    println!(
        "{:>9}{:>10}{:>8}{:>10}{:>10}{:>10}{:>15}",
        "keys", "snapshot", "steps", "median", "p99.9", "longest", "longest entry"
    );
    for size in SIZES {
        let mut replica = Replica::default();
        let seen = replica.ledger.ring().epoch();
        replica.apply(Command::Join { incarnation: OWNER, shards: ShardCount::MIN, seen });
        replica.charge(0..size);
        let began = Instant::now();
        let snapshot = replica.ledger.snapshot();
        let copy = began.elapsed();
        // A quarter of the keys changes while the snapshot is saved.
        let mut changed = (0..size / 4).step_by(5 * PER_ENTRY as usize);
        for (_chunk, first) in snapshot.into_chunks().step_by(4).zip(&mut changed) {
            replica.charge(first..first + 5 * PER_ENTRY);
        }
        replica.charge(0..size);
        replica.now = replica.now + 3 * WINDOW;
        while replica.ledger.tracked() > 0 {
            replica.apply(Command::Tick);
        }
        let Replica { mut steps, longest_entry, .. } = replica;
        steps.sort_unstable();
        let at = |permille: usize| steps[(steps.len() - 1) * permille / 1_000];
        println!(
            "{size:>9}{copy:>10.1?}{:>8}{:>10.1?}{:>10.1?}{:>10.1?}{longest_entry:>15.1?}",
            steps.len(),
            at(500),
            at(999),
            at(1_000)
        );
    }
}

#[derive(Default)]
struct Replica {
    ledger: Ledger,
    index: u64,
    now: LedgerTime,
    steps: Vec<Duration>,
    longest_entry: Duration,
}

impl Replica {
    fn charge(&mut self, keys: Range<u32>) {
        let limits = Limits::from(RateLimit::new(100, WINDOW).unwrap());
        let delivery = Duration::from_millis(50);
        let demand = Some(Demand {
            limits,
            delivery,
            least: Cost::ONE,
            most: Cost::ONE,
            class: Default::default(),
        });
        let action =
            Action::Slots { returns: Vec::new(), starts: Vec::new(), reports: Vec::new(), demand };
        let epoch = self.ledger.ring().epoch();
        for first in keys.step_by(PER_ENTRY as usize) {
            let proposals = (first..first + PER_ENTRY).map(|number| {
                let key = ConnectionKey::new("scale", &number.to_string()).unwrap();
                Proposal { epoch, key, action: action.clone() }
            });
            let number = BatchNumber(NonZeroU64::new(self.index).unwrap());
            let batch =
                Batch { owner: OWNER, number, proposals: proposals.collect(), unanswered: 0 };
            self.apply(Command::Propose(batch));
        }
    }

    fn apply(&mut self, command: Command) {
        self.index += 1;
        self.now = self.now + Duration::from_millis(20);
        let entry = LedgerEntry { stamp: self.now, commands: vec![command] };
        let mut steps = EntrySteps::new(LogIndex(self.index), &entry);
        let began = Instant::now();
        let mut outcomes = None;
        while outcomes.is_none() {
            let began = Instant::now();
            outcomes = steps.advance(&mut self.ledger);
            self.steps.push(began.elapsed());
        }
        self.longest_entry = self.longest_entry.max(began.elapsed());
    }
}
