//! Simulation of clusters that crash between two checkpoints.
//!
//! The ledger is the real one. Saves are slow, fail, or land without the leader's knowledge. Each
//! new cluster has the stored checkpoint, and perhaps a survivor's log of any age. No window may
//! exceed its limit at the platform.

use std::num::NonZeroU64;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::accounting::ledger::{
    Action, Batch, BatchNumber, Command, CommandOutcome, Demand, ExportCursor, ExportRequest,
    Fingerprint, Import, LeaderClock, Ledger, LedgerEntry, LedgerSnapshot, Level, Proposal, SaveId,
    SaveStep, ScopedCall, ScopedSlots, Verdict,
};
use turnstile_engine::accounting::limiter::SHORT_WINDOW;
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{ClusterId, Incarnation, LogIndex, NodeId, ShardCount};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::{Limits, RateLimit};

use crate::support::seeds::{env_number, on_all_cores};

const SEEDS: u64 = 60;
const STEPS: u32 = 1500;
const OWNER: Incarnation = Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN };

/// The count and the window in seconds of each connection.
const CONNECTIONS: [(u32, u64); 5] = [(20, 30), (5, 3600), (160, 600), (160, 3600), (800, 86_400)];

struct Checkpoint {
    ledger: LedgerSnapshot,
    cluster: ClusterId,
    saved_at: Duration,
}

struct World {
    random: StdRng,
    now: Duration,
    ledger: Ledger,
    /// A ledger time, and the time at which the cluster had reached it.
    anchor: (LedgerTime, Duration),
    cluster: ClusterId,
    entries: u64,
    /// The ledger of a replica that lags behind.
    survivor: Option<Ledger>,
    stored: Option<Checkpoint>,
    /// The checkpoint that is on its way to the store.
    saving: Option<Checkpoint>,
    /// No save lands before this time.
    outage_ends_at: Duration,
    /// The time and the number of the calls that the platform has got, for each connection.
    calls: [Vec<(Duration, u64)>; CONNECTIONS.len()],
    granted_after_crashes: u64,
}

impl World {
    fn new(seed: u64) -> Self {
        let mut world = Self {
            random: StdRng::seed_from_u64(seed),
            now: Duration::ZERO,
            ledger: Ledger::new(),
            anchor: Default::default(),
            cluster: ClusterId(0),
            entries: 0,
            survivor: None,
            stored: None,
            saving: None,
            outage_ends_at: Duration::ZERO,
            calls: Default::default(),
            granted_after_crashes: 0,
        };
        world.commit(Command::RaiseLevel { to: Level::newest() });
        world.join();
        world
    }

    fn apply(&mut self, entry: &LedgerEntry) -> Vec<CommandOutcome> {
        self.entries += 1;
        self.ledger.apply(LogIndex(self.entries), entry)
    }

    fn commit(&mut self, command: impl Into<Command>) -> CommandOutcome {
        let stamp = self.anchor.0 + (self.now - self.anchor.1);
        self.apply(&LedgerEntry { stamp, commands: vec![command.into()] }).remove(0)
    }

    fn join(&mut self) {
        let seen = self.ledger.ring().epoch();
        self.commit(Command::Join { incarnation: OWNER, shards: ShardCount::MIN, seen });
    }

    fn step(&mut self) -> Result<(), String> {
        self.now += Duration::from_millis(self.random.random_range(1..2_000));
        for connection in 0..CONNECTIONS.len() {
            if self.random.random_ratio(1, 12) {
                self.demand(connection)?;
            }
        }
        match self.random.random_range(0..400) {
            0..4 => self.crash(),
            4 => self.outage_ends_at = self.now + Duration::from_mins(5),
            5..60 => self.survivor = Some(self.ledger.clone()),
            60..75 => self.continue_save(),
            _ if self.saving.is_some() || self.ledger.saves().is_awaited() => self.continue_save(),
            _ => {}
        }
        Ok(())
    }

    fn demand(&mut self, connection: usize) -> Result<(), String> {
        let (count, seconds) = CONNECTIONS[connection];
        let window = Duration::from_secs(seconds);
        let units = self.random.random_range(1..=u64::from(count).div_ceil(8));
        let demand = Some(Demand {
            limits: Limits::new([RateLimit::new(count, window).unwrap()]).unwrap(),
            delivery: Duration::ZERO,
            least: Cost::ONE,
            most: Cost::of(units),
            class: Default::default(),
        });
        let action = if self.random.random() {
            Action::Slots { returns: Vec::new(), starts: Vec::new(), reports: Vec::new(), demand }
        } else {
            let calls = (0..units).map(|_| ScopedCall { cost: Cost::ONE, scopes: Vec::new() });
            Action::Scoped(Box::new(ScopedSlots {
                demand,
                calls: calls.collect(),
                ..ScopedSlots::default()
            }))
        };
        let key = ConnectionKey::new("platform", &connection.to_string()).unwrap();
        let proposals = vec![Proposal { epoch: self.ledger.ring().epoch(), key, action }];
        let number = BatchNumber(NonZeroU64::new(self.entries).unwrap());
        let batch = Batch { owner: OWNER, number, proposals, unanswered: 0 };
        let CommandOutcome::Verdicts(verdicts) = self.commit(Command::Propose(batch)) else {
            panic!("the owner is a member");
        };
        let granted = if let Verdict::Charged { cost, .. } = &verdicts[0] {
            cost.units
        } else if let Verdict::Scoped(scoped) = &verdicts[0] {
            scoped.connection.cost.units
        } else {
            0
        };
        if self.cluster != ClusterId(0) && window > SHORT_WINDOW {
            self.granted_after_crashes += granted;
        }
        let calls = &mut self.calls[connection];
        calls.push((self.now, granted));
        let recent = calls.iter().rev().take_while(|(at, _)| *at + window > self.now);
        let all: u64 = recent.map(|(_, count)| count).sum();
        if all > count.into() {
            return Err(format!("{all} calls within {seconds} s, of {count} allowed"));
        }
        Ok(())
    }

    fn continue_save(&mut self) {
        match self.saving.take() {
            _ if self.now < self.outage_ends_at => {}
            None => self.begin_save(),
            Some(checkpoint) => {
                let stamp = checkpoint.ledger.lead().unwrap().stamp;
                self.stored = Some(checkpoint);
                // The answer of the store may be lost.
                if self.random.random_ratio(7, 8) {
                    self.commit(SaveStep::Landed { stamp, has_lead: true });
                }
            }
        }
    }

    fn begin_save(&mut self) {
        if let Some(stored) = self.stored.as_ref().filter(|stored| stored.cluster != self.cluster) {
            let downtime = self.now - stored.saved_at;
            let (at_most, losses) = stored.ledger.missing();
            let losses =
                losses.after(downtime).and(stored.ledger.lead().unwrap().lost_after(downtime));
            self.restore();
            self.commit(SaveStep::ShortenWait { at_most, losses });
        }
        self.commit(SaveStep::Begin { cluster: self.cluster, has_lead: true });
        let mut ledger = self.ledger.snapshot();
        ledger.charge_announced();
        self.saving = Some(Checkpoint { ledger, cluster: self.cluster, saved_at: self.now });
    }

    /// Imports the stored checkpoint, unless the ledger has it.
    fn restore(&mut self) {
        let Some(Checkpoint { ledger, cluster, saved_at }) = &self.stored else { return };
        let id = SaveId { cluster: *cluster, stamp: ledger.lead().unwrap().stamp };
        if !self.ledger.saves().contains(id) {
            let cursor = ExportCursor::Account(None);
            let page = ledger.export(&ExportRequest { cursor, min_window: SHORT_WINDOW });
            let downtime = self.now - *saved_at;
            let entries = page.entries.into_iter().filter_map(|entry| entry.after(downtime));
            let fingerprint = Fingerprint(self.entries.into());
            self.commit(Command::Import(Import { fingerprint, entries: entries.collect() }));
        }
        self.commit(SaveStep::Restored(id));
    }

    fn crash(&mut self) {
        self.now += Duration::from_secs(self.random.random_range(0..20));
        self.cluster = ClusterId(self.cluster.0 + 1);
        self.saving = None;
        let survivor = self.survivor.take().filter(|_| self.random.random());
        let has_log = survivor.is_some();
        self.ledger = survivor.unwrap_or_default();
        self.anchor = (LeaderClock::continued_from(self.ledger.now()), self.now);
        if has_log {
            self.apply(&self.ledger.inheritance(Duration::MAX));
        } else {
            self.commit(Command::RaiseLevel { to: Level::newest() });
            self.restore();
            self.commit(Command::ColdStartWait { at_most: Duration::MAX });
        }
        self.join();
    }
}

/// The calls in long windows that successors have granted, or how a limit was exceeded.
fn run(seed: u64) -> Result<u64, String> {
    let mut world = World::new(seed);
    (0..STEPS).try_for_each(|_| world.step()).map_err(|what| format!("seed {seed}: {what}"))?;
    Ok(world.granted_after_crashes)
}

#[test]
fn no_cluster_grants_what_its_predecessor_may_have_granted() {
    let count = env_number("TURNSTILE_TEST_SEEDS").unwrap_or(SEEDS);
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(0);
    let granted: Result<u64, String> = on_all_cores(first..first + count, run).into_iter().sum();
    assert!(granted.unwrap() > 300 * count, "the successors grant too little");
}

#[cfg(feature = "planted-faults")]
pub fn finds_fault(planted: &str) -> bool {
    let found = (0..SEEDS).find_map(|seed| run(seed).err());
    println!("{planted:<26} {}", found.as_deref().unwrap_or("NOT FOUND"));
    found.is_some()
}
