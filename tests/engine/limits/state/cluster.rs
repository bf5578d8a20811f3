//! A ledger with a leader and one owner, and the three ways in which its state is carried over.

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use turnstile_engine::accounting::allocation::ResourceSettings;
use turnstile_engine::accounting::ledger::{
    Action, Adjustment, Batch, BatchNumber, Command, CommandOutcome, CredentialKey, Demand,
    ExportCursor, ExportRequest, Fingerprint, Import, LeaderClock, Ledger, LedgerEntry, Level,
    Proposal, RegisteredUpstream, ScopeSlots, ScopedCall, ScopedSlots, StateEntry,
    UpstreamDefinition, UpstreamName, Verdict,
};
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::calendar::{Cycle, Period, Reading, Timekeeper, Voters, WallTime};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{Incarnation, LogIndex, NodeId, ShardCount};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::rate::{Limits, Niceness};
use turnstile_engine::model::scope::ScopeName;

use super::steps::{Choices, Step, Target};
use crate::limits::ledger::through_a_snapshot;

/// The time of day at the start. No step comes near the end of a period.
const START: WallTime = Duration::from_secs(20_000 * 86_400 + 150);

/// The time between two steps.
const STEP: Duration = Duration::from_millis(1);

#[derive(Debug, Clone)]
pub(super) struct Cluster {
    ledger: Ledger,
    timekeeper: Timekeeper,
    owner: Incarnation,
    index: u64,
    now: LedgerTime,
    wall: WallTime,
}

impl Cluster {
    pub(super) fn new() -> Self {
        Self::founded_at(START)
    }

    fn founded_at(wall: WallTime) -> Self {
        let mut cluster = Self {
            ledger: Ledger::new(),
            timekeeper: Timekeeper::default(),
            owner: Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN },
            index: 0,
            now: LeaderClock::continued_from(LedgerTime::ZERO),
            wall,
        };
        cluster.commit(Command::RaiseLevel { to: Level::newest() });
        cluster.join();
        cluster
    }

    pub(super) fn restarted(&self) -> Self {
        let mut next = Self { ledger: through_a_snapshot(&self.ledger), ..self.clone() };
        next.join();
        next
    }

    /// The cluster of a successor that has all entries, and so needs no hold.
    pub(super) fn healed(&self) -> Self {
        let mut next = Self { ledger: through_a_snapshot(&self.ledger), ..self.clone() };
        next.index += 1;
        next.ledger.apply(LogIndex(next.index), &self.ledger.inheritance(Duration::ZERO));
        next.join();
        next
    }

    pub(super) fn imported(&mut self) -> Self {
        self.commit(Command::Tick);
        let mut next = Self::founded_at(self.wall);
        next.commit(Command::Import(Import {
            fingerprint: Fingerprint(1),
            entries: self.export(),
        }));
        next
    }

    /// An export with the default of the command.
    pub(super) fn export(&self) -> Vec<StateEntry> {
        let mut cursor = Some(ExportCursor::Start);
        let mut entries = Vec::new();
        while let Some(at) = cursor {
            let request = ExportRequest { cursor: at, min_window: Duration::from_secs(60) };
            let page = self.ledger.snapshot().export(&request);
            entries.extend(page.entries);
            cursor = page.next;
        }
        entries
    }

    /// For a call, returns its wait: zero if it is granted, the maximum during an endless pause.
    pub(super) fn take(&mut self, choices: &Choices, step: &Step) -> Option<Duration> {
        let span = if let Step::Wait(span) = step { *span } else { STEP };
        self.now = self.now + span;
        self.wall += span;
        let command = match *step {
            Step::Call { target, limits, cost } => {
                return Some(self.call(target, &choices.get(limits), cost));
            }
            Step::Wait(_) => Command::Tick,
            Step::SetPolicy { target, is_prefix, limits, is_partial } => Command::SetLimits {
                pattern: pattern(target, is_prefix),
                limits: choices.get(limits).issued_by(None),
                is_partial,
            },
            Step::DeletePolicy { target, is_prefix } => {
                Command::DeleteLimits { pattern: pattern(target, is_prefix) }
            }
            Step::Pause(target, span) => {
                self.adjusting(target, span.map_or(Adjustment::Pause, Adjustment::Penalize))
            }
            Step::Resume(target) => self.adjusting(target, Adjustment::Resume),
            Step::Reset(target) => self.adjusting(target, Adjustment::Reset(())),
            Step::Share(target, limits) => Command::SetResource {
                key: key(target).without_scope(),
                limits: Some(choices.get(limits).issued_by(None)),
                settings: Some(ResourceSettings::default()),
            },
            Step::SetUpstream(number) => Command::SetUpstream {
                name: UpstreamName::new(&number.to_string()).unwrap(),
                upstream: RegisteredUpstream {
                    definition: UpstreamDefinition::try_from(Arc::<[u8]>::from([number])).unwrap(),
                    credential_key: CredentialKey::new([number; 32]),
                },
                only_if_new: false,
            },
        };
        self.commit(command);
        None
    }

    fn call(&mut self, target: Target, limits: &Limits, units: u64) -> Duration {
        let cost = Cost::of(units).with_tokens(units);
        let class = Niceness::URGENT;
        let scope = target.has_scope.then(|| ScopeSlots {
            name: scope(),
            returns: Vec::new(),
            starts: Vec::new(),
            reports: Vec::new(),
            demand: Some((limits.clone(), class)),
            budgets: Vec::new(),
        });
        let limits = limits.clone();
        let delivery = Duration::ZERO;
        let slots = ScopedSlots {
            demand: Some(Demand { limits, delivery, least: cost, most: cost, class }),
            scopes: Vec::from_iter(scope),
            calls: vec![ScopedCall {
                cost,
                scopes: Vec::from_iter(target.has_scope.then_some((0, units))),
            }],
            ..ScopedSlots::default()
        };
        let command = self.proposing(key(target).without_scope(), Action::Scoped(Box::new(slots)));
        let outcome = self.commit(command);
        let CommandOutcome::Verdicts(verdicts) = &outcome else { panic!("{outcome:?}") };
        let [Verdict::Scoped(verdict)] = verdicts.as_slice() else { panic!("{outcome:?}") };
        let accounts = verdict.scopes.iter().chain([&verdict.connection]);
        match accounts.filter_map(|charged| charged.not_before).max() {
            Some(LedgerTime::END) => Duration::MAX,
            Some(at) => at.saturating_since(verdict.stamp),
            None => Duration::ZERO,
        }
    }

    fn adjusting(&self, target: Target, adjustment: Adjustment) -> Command {
        self.proposing(key(target), Action::Adjust(adjustment))
    }

    fn proposing(&self, key: ConnectionKey, action: Action) -> Command {
        let proposals = vec![Proposal { epoch: self.ledger.ring().epoch(), key, action }];
        let number = BatchNumber(NonZeroU64::MIN.saturating_add(self.index));
        Command::Propose(Batch { owner: self.owner, number, proposals, unanswered: 0 })
    }

    /// Lets a new run own all connections.
    fn join(&mut self) {
        self.owner.run = self.owner.run.saturating_add(1);
        let incarnation = self.owner;
        let seen = self.ledger.ring().epoch();
        self.commit(Command::Join { incarnation, shards: ShardCount::MIN, seen });
    }

    fn commit(&mut self, command: Command) -> CommandOutcome {
        let policies = self.ledger.policies();
        let mut used = BTreeSet::new();
        command.add_cycles(policies, &mut used);
        let reading = Reading { shown: self.wall, steady: self.wall };
        let voters = || Voters { count: 1, readings: vec![reading] };
        let calendar = policies.calendar().map(|calendar| &**calendar);
        let change = self.timekeeper.change(self.now, calendar, used, voters, end_of);
        let commands = change.map(Command::Calendar).into_iter().chain([command]).collect();
        self.index += 1;
        let entry = LedgerEntry { stamp: self.now, commands };
        self.ledger.apply(LogIndex(self.index), &entry).pop().unwrap()
    }
}

fn end_of((period, _): Cycle, at: WallTime) -> Option<WallTime> {
    let length = if period == Period::Day { 86_400 } else { 30 * 86_400 };
    Some(Duration::from_secs((at.as_secs() / length + 1) * length))
}

fn scope() -> ScopeName {
    ScopeName::new("scope").unwrap()
}

fn key(Target { connection, has_scope }: Target) -> ConnectionKey {
    let key = ConnectionKey::new("platform", &connection.to_string()).unwrap();
    if has_scope { key.with_scope(&scope()) } else { key }
}

fn pattern(target: Target, is_prefix: bool) -> LimitPattern {
    let name = if is_prefix { "*".to_owned() } else { target.connection.to_string() };
    let pattern = LimitPattern::new("platform", &name).unwrap();
    if target.has_scope { pattern.with_scope(&scope()) } else { pattern }
}
