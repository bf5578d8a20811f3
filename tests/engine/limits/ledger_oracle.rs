//! An oracle for the ledger. It reads only the log and the answers, and knows these rules:
//!
//! - **In force**: a limit is in force for a connection from the entry that states it until one
//!   span after the entry that stated it last. A limit is stated by a demand that was charged, or
//!   by a policy. The span is the window plus the guard.
//! - **Counting**: a charge counts against the limits that were in force when it was made. A limit
//!   that is stated anew inherits the charges that still count against other limits of the same
//!   dimension.
//! - **Windows** count a charge from its stamp until one span after its delivery bound. If its
//!   calls were reported to have started earlier, the span begins there. Returned slots do not
//!   count.
//! - **Buckets** count a charge until everything up to that charge has leaked. The leak is steady
//!   and begins at the latest time at which the charge may have arrived. A bucket that inherits
//!   more than its capacity keeps only the latest charges that fill it, because the platform would
//!   have refused the others.
//! - **Policies**: of all patterns that match a connection, the most specific one applies. Its
//!   limits replace those that demands state.
//! - **Upstreams** keep the key that was drawn when their name was registered.
//! - **Returns** are valid from the incarnation that made the charge, while no other incarnation
//!   has charged the connection since, and up to what is left of the charge. An entry charges a
//!   connection at most once.
//! - **Scopes** follow the same rules as connections. A call is charged to its connection and all
//!   of its scopes, or to none.
//! - **Resets** end all charges and limits of a connection, but not its pause.
//! - **Holds** block charges from their entry on, for as long as a charge made then would count
//!   against any limit in force, but no longer than the hold itself. Of two holds, the one that
//!   ends later applies.
//!
//! Whenever the ledger charges, no limit in force may be exceeded, and the connection must not be
//! paused or held. A bucket allows its count plus what has leaked since any of its charges may have
//! arrived.

use std::collections::BTreeMap;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{
    Action, Adjustment, AdjustmentOutcome, Batch, BatchNumber, Command, CommandOutcome, Demand,
    MAX_POLICIES, RegisteredUpstream, ScopedSlots, UpstreamName, Verdict,
};
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{Epoch, Incarnation, LogIndex, NodeId, ShardCount};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::rate::Limits;
use turnstile_engine::model::ring::Ring;

use crate::limits::account_oracle::Connection;
use crate::limits::scoped_oracle::{Part, check_all_or_nothing, parts};

/// A member and the verdicts on its last batch.
#[derive(Debug)]
struct Member {
    incarnation: Incarnation,
    shards: ShardCount,
    last: Option<(BatchNumber, Vec<Verdict>)>,
}

/// The state that follows from the log.
#[derive(Debug, Default)]
pub(crate) struct Oracle {
    now: LedgerTime,
    epoch: Epoch,
    ring: Ring,
    members: BTreeMap<NodeId, Member>,
    connections: BTreeMap<ConnectionKey, Connection>,
    /// When the hold began, and how long it lasts at most.
    hold: Option<(LedgerTime, Duration)>,
    policies: Vec<(LimitPattern, Limits)>,
    /// By name.
    pub(crate) upstreams: BTreeMap<UpstreamName, RegisteredUpstream>,
}

impl Oracle {
    /// Begins an entry. `proposed` is its stamp, and `stamp` the one that the ledger chose.
    pub(crate) fn begin(&mut self, proposed: LedgerTime, stamp: LedgerTime) {
        assert!(stamp > self.now, "stamps strictly increase");
        assert!(stamp >= proposed, "a stamp is never earlier than proposed");
        self.now = stamp;
    }

    /// Checks the ledger's answer to one command.
    pub(crate) fn check(&mut self, index: LogIndex, command: &Command, outcome: &CommandOutcome) {
        match command {
            Command::Tick => assert_eq!(*outcome, CommandOutcome::Ticked),
            Command::ColdStartWait { at_most } => {
                let ends_at = |(since, at_most): (LedgerTime, Duration)| since + at_most;
                let hold = (self.now, *at_most);
                self.hold =
                    self.hold.filter(|former| ends_at(*former) > ends_at(hold)).or(Some(hold));
                assert_eq!(*outcome, CommandOutcome::ColdStartWaitBegun);
            }
            Command::RaiseLevel { to } => {
                assert_eq!(*outcome, CommandOutcome::LevelRaised { level: *to })
            }
            Command::Join { incarnation, shards, seen } => {
                let is_member = self
                    .members
                    .get(&incarnation.node)
                    .is_some_and(|member| member.incarnation == *incarnation);
                if !is_member && *seen != self.epoch {
                    assert_eq!(*outcome, CommandOutcome::Outdated { epoch: self.epoch });
                } else {
                    self.join(index, *incarnation, *shards);
                    assert_eq!(*outcome, CommandOutcome::Joined { epoch: self.epoch });
                }
            }
            Command::MarkDown { incarnation } => {
                if self
                    .members
                    .get(&incarnation.node)
                    .is_some_and(|member| member.incarnation == *incarnation)
                {
                    self.members.remove(&incarnation.node);
                    self.change_ring(index);
                }
                assert_eq!(*outcome, CommandOutcome::MarkedDown { epoch: self.epoch });
            }
            Command::Propose(batch) => self.check_batch(batch, outcome),
            Command::SetResource { .. } => panic!("no client shares a connection here"),
            Command::Calendar(_) => panic!("no limit is a quota here"),
            Command::Save(_) => panic!("no checkpoint is saved here"),
            Command::Restore(_) => panic!("nothing is migrated here"),
            Command::Declare(_) | Command::Import(_) => panic!("no file is read here"),
            Command::SetLimits { pattern, limits, .. } => {
                let others = self.policies.len();
                self.policies.retain(|(other, _)| other != pattern);
                let has_replaced = self.policies.len() < others;
                self.policies.push((pattern.clone(), limits.clone()));
                assert!(self.policies.len() <= MAX_POLICIES, "no test case sets that many");
                assert_eq!(*outcome, CommandOutcome::LimitsSet { has_replaced });
            }
            Command::DeleteLimits { pattern } => {
                let others = self.policies.len();
                self.policies.retain(|(other, _)| other != pattern);
                assert_eq!(
                    *outcome,
                    CommandOutcome::LimitsDeleted { were_set: self.policies.len() < others }
                );
            }
            Command::SetUpstream { name, upstream, only_if_new } => {
                let former = self.upstreams.get(name).map(|former| former.credential_key);
                if *only_if_new && former.is_some_and(|former| former != upstream.credential_key) {
                    assert_eq!(*outcome, CommandOutcome::UpstreamExists);
                    return;
                }
                let credential_key = former.unwrap_or(upstream.credential_key);
                let definition = upstream.definition.clone();
                let upstream = RegisteredUpstream { definition, credential_key };
                self.upstreams.insert(name.clone(), upstream);
                let has_replaced = former.is_some();
                assert_eq!(*outcome, CommandOutcome::UpstreamSet { has_replaced, at: index });
            }
            Command::DeleteUpstream { name } => {
                let was_set = self.upstreams.remove(name).is_some();
                assert_eq!(*outcome, CommandOutcome::UpstreamDeleted { was_set, at: index });
            }
        }
    }

    /// The number of connections that are paused until they are resumed.
    pub(crate) fn paused_indefinitely(&self) -> usize {
        self.connections.values().filter(|connection| connection.is_paused_indefinitely()).count()
    }

    fn join(&mut self, index: LogIndex, incarnation: Incarnation, shards: ShardCount) {
        if self
            .members
            .get(&incarnation.node)
            .is_none_or(|member| member.incarnation != incarnation)
        {
            self.members.insert(incarnation.node, Member { incarnation, shards, last: None });
            self.change_ring(index);
        }
    }

    fn change_ring(&mut self, index: LogIndex) {
        self.epoch = Epoch(index);
        self.ring = Ring::new(
            self.epoch,
            self.members.iter().map(|(&node, member)| (node, member.shards)).collect(),
        );
    }

    fn check_batch(&mut self, batch: &Batch, outcome: &CommandOutcome) {
        let Some(member) = self.members.get_mut(&batch.owner.node) else {
            return assert_eq!(*outcome, CommandOutcome::NotMember, "the node is not a member");
        };
        if member.incarnation != batch.owner {
            return assert_eq!(*outcome, CommandOutcome::Superseded, "another run is the member");
        }
        match &member.last {
            Some((last, verdicts)) if *last == batch.number => {
                return assert_eq!(
                    *outcome,
                    CommandOutcome::Verdicts(verdicts.clone()),
                    "a repeated batch gets the same answer"
                );
            }
            Some((last, _)) if *last > batch.number => {
                return assert_eq!(*outcome, CommandOutcome::Superseded, "an old batch");
            }
            _ => {}
        }
        let CommandOutcome::Verdicts(verdicts) = outcome else {
            panic!("a new batch gets verdicts, not {outcome:?}")
        };
        member.last = Some((batch.number, verdicts.clone()));
        assert_eq!(verdicts.len(), batch.proposals.len());
        for (proposal, verdict) in batch.proposals.iter().zip(verdicts) {
            let owns =
                self.ring.owner(&proposal.key).is_some_and(|shard| shard.node == batch.owner.node);
            if !owns || proposal.epoch != self.epoch {
                assert_eq!(*verdict, Verdict::Moved { epoch: self.epoch });
                continue;
            }
            let connection = self.connections.entry(proposal.key.clone()).or_default();
            match &proposal.action {
                Action::Adjust(adjustment) => {
                    let Verdict::Adjusted { stamp, adjusted } = verdict else {
                        panic!("{adjustment:?} got the verdict {verdict:?}")
                    };
                    assert_eq!(*stamp, self.now);
                    adjust(connection, adjustment, adjusted, self.now);
                    continue;
                }
                Action::Scoped(slots) => {
                    self.check_scoped(batch.owner, &proposal.key, slots, verdict);
                    continue;
                }
                Action::Lease(_) => panic!("no client shares a connection here"),
                Action::Slots { returns, starts, demand, .. } => {
                    returns.iter().for_each(|returned| connection.give_back(batch.owner, returned));
                    starts.iter().for_each(|start| connection.start(start));
                    if let Some(demand) = demand {
                        let policy = policy_of(&self.policies, &proposal.key);
                        connection.check_demand(
                            batch.owner,
                            demand,
                            policy,
                            verdict,
                            self.now,
                            self.hold,
                        );
                        continue;
                    }
                }
            }
            assert_eq!(*verdict, Verdict::Done { stamp: self.now });
        }
    }

    /// Checks the connection and each scope as if it had got a demand for what it was charged.
    fn check_scoped(
        &mut self,
        owner: Incarnation,
        key: &ConnectionKey,
        slots: &ScopedSlots,
        verdict: &Verdict,
    ) {
        let Verdict::Scoped(verdict) = verdict else { panic!("scoped calls got {verdict:?}") };
        check_all_or_nothing(slots, verdict);
        for Part { key, returns, starts, limits, charged } in parts(key, slots, verdict) {
            let policy = policy_of(&self.policies, &key);
            let account = self.connections.entry(key).or_default();
            returns.iter().for_each(|returned| account.give_back(owner, returned));
            starts.iter().for_each(|start| account.start(start));
            let stamp = verdict.stamp;
            let cost = charged.cost;
            assert!(charged.not_before.is_none_or(|at| at > stamp), "{charged:?} at {stamp:?}");
            let verdict = match cost {
                Cost::ZERO => Verdict::NotBefore { stamp, at: LedgerTime::END },
                cost => Verdict::Charged { stamp, cost },
            };
            let demand = slots.demand.clone().unwrap();
            let demand = Demand { limits: limits.clone(), least: cost, most: cost, ..demand };
            account.check_demand(owner, &demand, policy, &verdict, self.now, self.hold);
        }
    }
}

fn policy_of<'a>(
    policies: &'a [(LimitPattern, Limits)],
    key: &ConnectionKey,
) -> Option<&'a Limits> {
    let fitting = policies.iter().filter(|(pattern, _)| pattern.matches(key));
    // A longer pattern is more specific. Of equal lengths, the one without a star is.
    let rank = |name: &str| (name.trim_end_matches('*').len(), !name.ends_with('*'));
    fitting.max_by_key(|(pattern, _)| rank(pattern.connection())).map(|(_, limits)| limits)
}

fn adjust(
    connection: &mut Connection,
    adjustment: &Adjustment,
    result: &AdjustmentOutcome,
    now: LedgerTime,
) {
    let pauses_until = match adjustment {
        Adjustment::Reconcile(reconcile) => return connection.reconcile(reconcile, result, now),
        Adjustment::Release(release) => return connection.release(release, result, now),
        Adjustment::Resume => {
            connection.resume();
            return assert_eq!(*result, AdjustmentOutcome::Resumed);
        }
        Adjustment::Reset(()) => {
            connection.reset();
            return assert_eq!(*result, AdjustmentOutcome::Reset(()));
        }
        Adjustment::Penalize(pause) => now + *pause,
        Adjustment::Pause => LedgerTime::END,
        Adjustment::EndHold(_) | Adjustment::Renew(_) => panic!("no call has a hold here"),
        Adjustment::Report(_) => panic!("owners report with their proposals here"),
    };
    connection.pause(pauses_until);
    assert_eq!(*result, AdjustmentOutcome::Paused { until: pauses_until });
}

pub(crate) const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}
