//! The callers, an operator, and the platform that counts the calls.

use std::num::NonZeroU64;
use std::time::Duration;

use rand::RngExt as _;
use turnstile_engine::accounting::ledger::{
    Action, Batch, BatchNumber, Command, CommandOutcome, Demand, Proposal, Verdict,
};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{Epoch, ShardCount};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::rate::{Limits, RateLimit};

use super::coverage::Event;
use super::fleet::Fleet;
use super::judge::Violation;
use crate::sim::clock::{Moment, SECOND, nanos};

/// The hold of a new cluster.
pub const HOLD: Duration = Duration::from_secs(30);

/// The name, the limit and the window in seconds of each connection. An operator has set the limit
/// of the first one, and its callers declare twice as much.
const CONNECTIONS: [(&str, u32, u64); 3] = [("set", 3, 4), ("short", 12, 25), ("long", 60, 90)];

/// Calls that have arrived at the platform.
#[derive(Debug, Clone, Copy)]
pub struct Calls {
    at: Moment,
    connection: usize,
    count: u64,
    /// The cluster that has charged them, and the position of the charge in its log.
    charge: (usize, usize),
}

fn limits(count: u32, seconds: u64) -> Limits {
    Limits::new([RateLimit::new(count, Duration::from_secs(seconds)).unwrap()]).unwrap()
}

fn set_limits(connection: &str) -> Command {
    let (_, count, seconds) = CONNECTIONS[0];
    let pattern = LimitPattern::new("platform", connection).unwrap();
    Command::SetLimits { pattern, limits: limits(count, seconds), is_partial: false }
}

impl Fleet {
    /// The leader may grant. It owns all connections, and charges them once a second.
    pub fn grant(&mut self, id: usize, leader: usize) -> Result<(), Violation> {
        self.judge.has_served.insert(id);
        // On probation it proposes charges all the same, and the platform would see them.
        if self.node(leader).may_grant_since.is_some() {
            self.check_granting(id, leader)?;
        }
        let owner = self.node(leader).incarnation;
        let ledger = &self.clusters[id].ledger;
        if ledger.ring().epoch() == Epoch::default() && !self.begin(id, leader) {
            return Ok(());
        }
        let ledger = &self.clusters[id].ledger;
        let epoch = ledger.ring().epoch();
        if ledger.incarnation(owner.node) != Some(owner) {
            let join = Command::Join { incarnation: owner, shards: ShardCount::MIN, seen: epoch };
            let down = ledger.members().map(|incarnation| Command::MarkDown { incarnation });
            // Of two halves of a first deploy, either may be the first to grant.
            let is_first =
                if self.needs_hold(0) { self.judge.has_granted.iter().eq([&id]) } else { id == 0 };
            let set = is_first.then(|| set_limits(CONNECTIONS[0].0));
            self.commit(id, leader, [join].into_iter().chain(down).chain(set).collect());
            return Ok(());
        }
        if !self.now.is_multiple_of(SECOND) {
            return Ok(());
        }
        let has_policy =
            ledger.policies().iter().any(|(pattern, _)| pattern.connection() == CONNECTIONS[0].0);
        let proposals = CONNECTIONS.iter().enumerate().map(|(index, (name, count, seconds))| {
            let limits = limits(if index == 0 { 2 * count } else { *count }, *seconds);
            let least = Cost::ONE;
            let most = Cost::of(self.random.random_range(1..=6));
            let demand = Some(Demand {
                limits,
                delivery: Duration::ZERO,
                least,
                most,
                class: Default::default(),
            });
            let action = Action::Slots {
                returns: Vec::new(),
                starts: Vec::new(),
                reports: Vec::new(),
                demand,
            };
            Proposal { epoch, key: ConnectionKey::new("platform", name).unwrap(), action }
        });
        let proposals = proposals.collect();
        self.clusters[id].batches += 1;
        let number = BatchNumber(NonZeroU64::new(self.clusters[id].batches).unwrap());
        let mut commands =
            vec![Command::Propose(Batch { owner, number, proposals, unanswered: 0 })];
        if has_policy && self.random.random_ratio(1, 8) {
            commands.push(set_limits(&format!("other-{}", self.now)));
        }
        let outcomes = self.commit(id, leader, commands);
        let CommandOutcome::Verdicts(verdicts) = &outcomes[0] else { panic!("{outcomes:?}") };
        let charge = (id, self.clusters[id].log.len() - 1);
        for (connection, verdict) in verdicts.iter().enumerate() {
            // The operator's limit is lost with the last copy of the log.
            if let (Verdict::Charged { cost, .. }, true) = (verdict, connection > 0 || has_policy) {
                self.receive(Calls { at: self.now, connection, count: cost.units, charge })?;
            }
        }
        Ok(())
    }

    /// A window within the hold never exceeds its limit. A longer one exceeds it at most by the
    /// charges that the log of the granting cluster lacks.
    fn receive(&mut self, calls: Calls) -> Result<(), Violation> {
        self.coverage.grants += calls.count;
        self.judge.calls.push(calls);
        let (name, limit, seconds) = CONNECTIONS[calls.connection];
        let window = seconds * SECOND;
        let log = &self.clusters[calls.charge.0].log;
        let mut all = 0;
        let mut known = 0;
        let recent = self.judge.calls.iter().rev().take_while(|call| call.at + window > calls.at);
        for Calls { count, charge, .. } in recent.filter(|call| call.connection == calls.connection)
        {
            all += count;
            let is_known = log.get(charge.1).is_some_and(|entry| entry.cluster == charge.0);
            known += if is_known { *count } else { 0 };
        }
        let is_held = window <= nanos(HOLD) && !self.judge.is_excused;
        let counted = if is_held { all } else { known };
        if counted > u64::from(limit) {
            let what = format!("{counted} calls of {name} within {seconds} s, of {limit} allowed");
            let excuse =
                self.clusters[calls.charge.0].birth.excuse.filter(|_| known <= limit.into());
            let violation = ("the limit holds at the platform", what);
            return if excuse.is_some() { self.excuse(excuse, violation) } else { Err(violation) };
        }
        if all > u64::from(limit) && !std::mem::replace(&mut self.judge.has_exceeded, true) {
            self.coverage.count(Event::GrantedTwice);
        }
        Ok(())
    }
}
