//! The recorder collects what happens in all nodes, for the invariants. No node has this view.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use turnstile_engine::accounting::ledger::{
    Action, Adjustment, AdjustmentOutcome, BatchNumber, Command, CommandOutcome, Demand, Proposal,
    SlotReturn, Verdict,
};
use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{
    ArrivalNumber, Charge, Epoch, Grant, Incarnation, NodeId, RequestId,
};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::RateLimit;
use turnstile_engine::model::scope::Scoping;

use crate::sim::account_events::{AccountEvent, Proposed};
use crate::sim::call::Call;
use crate::sim::clock::{MILLISECOND, Moment};
use crate::sim::configuration::Configuration;
use crate::sim::coverage::Coverage;
use crate::sim::invariants::{HoldHistory, PlaceHistory, is_all_or_nothing};
use crate::sim::log::{Body, Entry};
use crate::sim::membership_history::MembershipHistory;
use crate::sim::operator::pattern_of;
use crate::sim::scenario::{Connection, Scenario};

/// Nodes work in steps of this length.
const TIMER_DELAY: Duration = Duration::from_millis(20);

/// More wakes in one millisecond mean that an owner spins, so that the run would never end.
const MAX_WAKES: u32 = 10_000;

/// A charge in the log.
#[derive(Debug, Clone)]
pub struct RecordedCharge {
    pub owner: Incarnation,
    pub charge: Charge,
    pub cost: Cost,
    /// How much of it was returned, or was not used by a reconcile.
    pub returned: Cost,
    /// How much of it was granted.
    pub granted: Cost,
}

#[derive(Debug, Clone)]
pub struct RecordedGrant {
    pub request: RequestId,
    pub grant: Grant,
    pub scoping: Option<Scoping>,
    pub by: Incarnation,
    /// The ring of the owner, and how often its shard had crashed.
    pub owner_run: (Epoch, u64),
}

#[derive(Debug, Clone)]
pub struct RecordedStart {
    pub request: RequestId,
    pub grant: Grant,
    /// When the call reaches the platform.
    pub reaches_at: Moment,
}

/// The history of one connection, or of one scope with the costs that calls have there.
#[derive(Debug)]
pub struct ConnectionHistory {
    pub connection: Connection,
    pub charges: Vec<RecordedCharge>,
    pub grants: Vec<RecordedGrant>,
    pub starts: Vec<RecordedStart>,
    pub events: Vec<AccountEvent>,
    /// The stamps of its resets.
    resets: Vec<LedgerTime>,
}

impl ConnectionHistory {
    /// Two charges count together only if this is equal for their stamps: no reset is between them.
    pub fn era_of(&self, stamp: LedgerTime) -> usize {
        self.resets.iter().map(|at| usize::from(*at < stamp) + usize::from(*at <= stamp)).sum()
    }

    /// Groups the times and units of charges with these stamps by their era, in order of time.
    pub fn by_era(
        &self,
        all: impl Iterator<Item = (LedgerTime, (u64, u64))>,
    ) -> impl Iterator<Item = Vec<(u64, u64)>> {
        let mut eras = BTreeMap::<_, Vec<_>>::new();
        all.for_each(|(stamp, units)| eras.entry(self.era_of(stamp)).or_default().push(units));
        eras.values_mut().for_each(|units| units.sort_unstable());
        eras.into_values()
    }
}

/// The effect of a log entry.
#[derive(Debug, Clone, PartialEq, Eq)]
struct AppliedEntry {
    term: u64,
    stamp: Option<LedgerTime>,
    configuration: Option<Rc<Configuration>>,
    outcomes: Vec<CommandOutcome>,
    /// Ledger time after the entry.
    now: LedgerTime,
}

#[derive(Debug)]
pub struct Recorder {
    pub connections: Vec<ConnectionHistory>,
    scopes: Vec<ConnectionHistory>,
    /// The log, as the first node to apply each entry saw it.
    log: Vec<AppliedEntry>,
    pub membership: MembershipHistory,
    verdicts: BTreeMap<(Incarnation, BatchNumber), Vec<Verdict>>,
    /// Batches that the ledger answered with two different sets of verdicts.
    pub applied_twice: Vec<String>,
    /// Entries with different effects at different nodes.
    pub divergent_entries: Vec<String>,
    /// Entries at which ledger time went back.
    pub backward_stamps: Vec<String>,
    pub coverage: Coverage,
    /// Events after which granted slots may be lost.
    pub disruptions: u64,
    /// When each ring came into force, in ledger time.
    pub ring_changes: BTreeMap<Epoch, LedgerTime>,
    /// The requests that still waited when the process of their drained node ended.
    pub ended_by_exit: BTreeSet<RequestId>,
    /// The members by the applied log.
    members: BTreeMap<NodeId, Incarnation>,
    epoch: Epoch,
    /// Charges by nodes that did not own the key in the current ring.
    unfenced: Vec<String>,
    /// How often a run learnt that a later run of its node had joined.
    pub superseded: u64,
    /// The first slot that could only arrive too late.
    pub granted_to_silent: Option<String>,
    /// The first verdict that charged a call to only some of its accounts.
    pub partial_charge: Option<String>,
    pub holds: HoldHistory,
    pub places: PlaceHistory,
    /// The runs that a leader has marked down because they were silent.
    pub taken_for_dead: BTreeSet<Incarnation>,
    /// When a blocking caller waited beside free places, with the disruptions until then.
    pub idle_places: Vec<(Moment, u64)>,
    /// The last millisecond in which owners woke, and how often they did.
    wakes: (Moment, u32),
}

impl Recorder {
    pub fn new(scenario: &Scenario) -> Self {
        let history = |connection: &Connection| ConnectionHistory {
            connection: connection.clone(),
            charges: Vec::new(),
            grants: Vec::new(),
            starts: Vec::new(),
            events: Vec::new(),
            resets: Vec::new(),
        };
        Self {
            connections: scenario.connections.iter().map(history).collect(),
            scopes: scenario
                .connections
                .iter()
                .flat_map(|connection| &connection.scopes)
                .map(history)
                .collect(),
            log: Vec::new(),
            membership: MembershipHistory::default(),
            verdicts: BTreeMap::new(),
            applied_twice: Vec::new(),
            divergent_entries: Vec::new(),
            backward_stamps: Vec::new(),
            coverage: Coverage::default(),
            disruptions: 0,
            ring_changes: BTreeMap::new(),
            ended_by_exit: BTreeSet::new(),
            members: BTreeMap::new(),
            epoch: Epoch::default(),
            unfenced: Vec::new(),
            superseded: 0,
            granted_to_silent: None,
            partial_charge: None,
            holds: HoldHistory::default(),
            places: PlaceHistory::default(),
            taken_for_dead: BTreeSet::new(),
            idle_places: Vec::new(),
            wakes: (0, 0),
        }
    }

    /// Records a slot for a router that had been silent for longer than the slot may take to it,
    /// and for longer than the heartbeats allow that follow from the bound of its own limits.
    pub fn check_presence(&mut self, silent_for: Duration, stated_bound: Duration, grant: &Grant) {
        let delivery = grant.charge.delivery;
        if !delivery.is_zero() && silent_for > delivery.max(stated_bound / 2).max(TIMER_DELAY) {
            let what = format!("granted to a router that was silent for {silent_for:?}: {grant:?}");
            self.granted_to_silent.get_or_insert(what);
        }
    }

    /// Counts a wake. Returns whether an owner spins.
    pub const fn count_wake(&mut self, now: Moment) -> bool {
        let before = if self.wakes.0 == now / MILLISECOND { self.wakes.1 } else { 0 };
        self.wakes = (now / MILLISECOND, before + 1);
        before > MAX_WAKES
    }

    pub const fn count_disruption(&mut self) {
        self.disruptions += 1;
    }

    pub const fn count_superseded(&mut self) {
        self.superseded += 1;
    }

    /// The length of the applied log.
    pub fn entries(&self) -> usize {
        self.log.len()
    }

    /// A node has applied the entry at this index.
    pub fn record_entry(
        &mut self,
        index: usize,
        entry: &Entry,
        outcomes: &[CommandOutcome],
        now: LedgerTime,
    ) {
        let (commands, configuration) = match &entry.body {
            Body::Blank => (None, None),
            Body::Commands(commands) => (Some(commands), None),
            Body::Configuration(configuration) => (None, Some(configuration)),
        };
        let stamp = commands.map(|entry| entry.stamp);
        let applied = AppliedEntry {
            term: entry.term,
            stamp,
            configuration: configuration.cloned(),
            outcomes: outcomes.to_vec(),
            now,
        };
        if let Some(first) = self.log.get(index - 1) {
            if *first != applied {
                self.divergent_entries.push(format!("entry {index}: {first:?} and {applied:?}"));
            }
            return;
        }
        assert_eq!(self.log.len() + 1, index, "entries are applied in order");
        if self.log.last().is_some_and(|before| before.now > now) {
            self.backward_stamps.push(format!("entry {index}: {now:?}"));
        }
        self.log.push(applied);
        if let Some(configuration) = configuration {
            self.membership.add_configuration(index, configuration, &mut self.coverage);
        }
        for (command, outcome) in
            commands.into_iter().flat_map(|entry| &entry.commands).zip(outcomes)
        {
            self.track_members(command, outcome, now);
            self.track_policies(command);
            if let (Command::Propose(batch), CommandOutcome::Verdicts(verdicts)) =
                (command, outcome)
            {
                // An answer from memory changes nothing.
                match self.verdicts.insert((batch.owner, batch.number), verdicts.clone()) {
                    Some(before) if before == *verdicts => self.coverage.repeated_batches += 1,
                    before => {
                        if before.is_some() {
                            self.applied_twice.push(format!(
                                "entry {index}: batch {:?} of {:?}",
                                batch.number, batch.owner
                            ));
                        }
                        let proposals = batch.proposals.iter().zip(verdicts);
                        proposals.for_each(|(proposal, verdict)| {
                            self.record_verdict(batch.owner, proposal, verdict)
                        });
                    }
                }
            }
        }
    }

    fn track_members(&mut self, command: &Command, outcome: &CommandOutcome, now: LedgerTime) {
        let (CommandOutcome::Joined { epoch } | CommandOutcome::MarkedDown { epoch }) = outcome
        else {
            return;
        };
        match command {
            Command::Join { incarnation, .. } => {
                self.members.insert(incarnation.node, *incarnation);
            }
            Command::MarkDown { incarnation }
                if self.members.get(&incarnation.node) == Some(incarnation) =>
            {
                self.members.remove(&incarnation.node);
            }
            _ => {}
        }
        self.epoch = *epoch;
        self.ring_changes.entry(*epoch).or_insert(now);
    }

    fn track_policies(&mut self, command: &Command) {
        let (pattern, policy) = match command {
            Command::SetLimits { pattern, limits, .. } => (pattern, Some(limits.clone())),
            Command::DeleteLimits { pattern } => (pattern, None),
            _ => return,
        };
        let mut accounts = self.connections.iter_mut().chain(&mut self.scopes);
        if let Some(history) =
            accounts.find(|history| pattern_of(&history.connection.key) == *pattern)
        {
            history.events.push(AccountEvent::Policy(policy));
        }
    }

    /// Records the budgets of a proposal, and what it was charged, for each of its accounts.
    fn track_budgets(&mut self, owner: Incarnation, proposal: &Proposal, verdict: &Verdict) {
        let key = &proposal.key;
        let action = &proposal.action;
        let mut record = |key: &ConnectionKey, scope, charged| {
            if let Some(history) = self.history(key) {
                let proposed = Proposed::of((owner, action), scope, charged);
                history.events.push(AccountEvent::Proposed(proposed));
            }
        };
        match (action, verdict) {
            (_, &Verdict::Charged { stamp, cost }) => record(key, None, (stamp, cost)),
            (Action::Scoped(slots), Verdict::Scoped(verdict)) => {
                record(key, None, (verdict.stamp, verdict.connection.cost));
                for (at, (scope, charged)) in slots.scopes.iter().zip(&verdict.scopes).enumerate() {
                    record(&key.with_scope(&scope.name), Some(at), (verdict.stamp, charged.cost));
                }
            }
            _ => {}
        }
    }

    fn track_adjustment(
        &mut self,
        key: &ConnectionKey,
        stamp: LedgerTime,
        (adjustment, outcome): (Adjustment, AdjustmentOutcome),
    ) {
        let mut accounts = self.connections.iter_mut().chain(&mut self.scopes);
        let Some(history) = accounts.find(|history| history.connection.key == *key) else { return };
        let coverage = &mut self.coverage.following;
        match (adjustment, outcome) {
            (Adjustment::Reconcile(reconcile), AdjustmentOutcome::Reconciled { .. }) => {
                let charged =
                    history.charges.iter_mut().find(|one| one.charge == reconcile.charge).unwrap();
                charged.returned = charged.returned + (reconcile.estimate - reconcile.actual);
                history
                    .events
                    .push(AccountEvent::Overage(stamp, reconcile.actual - reconcile.estimate));
                coverage.reconciles += 1;
            }
            (Adjustment::Reset(()), _) => {
                history.resets.push(stamp);
                history.events.push(AccountEvent::Reset);
                coverage.resets += u64::from(history.connection.is_following());
            }
            (Adjustment::Pause | Adjustment::Penalize(_), _) => coverage.pauses += 1,
            _ => {}
        }
    }

    /// The first charge by a node that did not own the key in the current ring.
    pub fn unfenced(&self) -> Option<&String> {
        self.unfenced.first()
    }

    fn record_verdict(&mut self, owner: Incarnation, proposal: &Proposal, verdict: &Verdict) {
        let is_owner =
            proposal.epoch == self.epoch && self.members.get(&owner.node) == Some(&owner);
        if !is_owner && !matches!(verdict, Verdict::Moved { .. }) {
            self.unfenced.push(format!(
                "{owner:?} proposed with {:?} in {:?}: {proposal:?}",
                proposal.epoch, self.epoch
            ));
        }
        if matches!(verdict, Verdict::Moved { .. }) {
            self.coverage.moved_proposals += 1;
            return;
        }
        self.track_budgets(owner, proposal, verdict);
        let charge = |demand: Option<&Demand>, stamp, cost| {
            let delivery = demand.filter(|_| cost != Cost::ZERO)?.delivery;
            Some((Charge { stamp, delivery }, cost))
        };
        match (&proposal.action, verdict) {
            (Action::Slots { returns, demand, .. }, &Verdict::Charged { stamp, cost }) => {
                self.record_slots(
                    owner,
                    &proposal.key,
                    returns,
                    charge(demand.as_ref(), stamp, cost),
                );
            }
            (Action::Slots { returns, .. }, _) => {
                self.record_slots(owner, &proposal.key, returns, None)
            }
            (&Action::Adjust(adjustment), &Verdict::Adjusted { stamp, adjusted }) => {
                self.track_adjustment(&proposal.key, stamp, (adjustment, adjusted));
                if let Adjustment::EndHold(id) = adjustment {
                    self.places.ended(&proposal.key, id);
                }
                self.holds.record(&proposal.key, (adjustment, adjusted), &mut self.coverage);
            }
            (Action::Scoped(slots), Verdict::Scoped(verdict)) => {
                self.coverage.refused_by_scopes +=
                    u64::from(verdict.scopes.iter().any(|scope| scope.not_before.is_some()));
                if !is_all_or_nothing(slots, verdict) {
                    self.partial_charge.get_or_insert(format!("{verdict:?} for {slots:?}"));
                }
                let charge = |cost| charge(slots.demand.as_ref(), verdict.stamp, cost);
                self.record_slots(
                    owner,
                    &proposal.key,
                    &slots.returns,
                    charge(verdict.connection.cost),
                );
                self.places.charged(
                    &proposal.key,
                    verdict.stamp,
                    verdict.connection.concurrency_slots,
                );
                for (scope, charged) in slots.scopes.iter().zip(&verdict.scopes) {
                    self.coverage.returned_to_scopes += u64::from(!scope.returns.is_empty());
                    let key = proposal.key.with_scope(&scope.name);
                    self.places.charged(&key, verdict.stamp, charged.concurrency_slots);
                    self.record_slots(owner, &key, &scope.returns, charge(charged.cost));
                }
            }
            _ => {}
        }
    }

    /// Records what one proposal has returned to a connection or a scope, and charged there.
    fn record_slots(
        &mut self,
        owner: Incarnation,
        key: &ConnectionKey,
        returns: &[SlotReturn],
        charged: Option<(Charge, Cost)>,
    ) {
        self.places.returned(key, returns);
        let Some(history) = self.history(key) else { return };
        for given_back in returns {
            let charged = history
                .charges
                .iter_mut()
                .find(|charged| charged.owner == owner && charged.charge == given_back.charge);
            if let Some(charged) = charged {
                charged.returned = charged.returned + given_back.cost;
            }
        }
        if let Some((charge, cost)) = charged {
            // After an owner has crashed, one entry may hold its last demand and the first of its
            // successor.
            match history
                .charges
                .iter_mut()
                .find(|charged| charged.owner == owner && charged.charge == charge)
            {
                Some(charged) => charged.cost = charged.cost + cost,
                None => history.charges.push(RecordedCharge {
                    owner,
                    charge,
                    cost,
                    returned: Cost::ZERO,
                    granted: Cost::ZERO,
                }),
            }
        }
    }

    /// The histories of all connections and scopes.
    pub fn accounts(&self) -> impl Iterator<Item = &ConnectionHistory> {
        self.connections.iter().chain(&self.scopes)
    }

    fn history(&mut self, key: &ConnectionKey) -> Option<&mut ConnectionHistory> {
        self.connections
            .iter_mut()
            .chain(&mut self.scopes)
            .find(|history| history.connection.key == *key)
    }

    pub fn record_grant(
        &mut self,
        key: &ConnectionKey,
        request: RequestId,
        (grant, scoping): (&Grant, Option<&Scoping>),
        by: Incarnation,
        owner_run: (Epoch, u64),
    ) {
        self.coverage.granted_spares += u64::from(grant.arrived_at > grant.proposed_at);
        for (key, grant) in as_charged(key, grant, scoping) {
            let recorded =
                RecordedGrant { request, grant, scoping: scoping.cloned(), by, owner_run };
            self.history(&key).unwrap().grants.push(recorded);
        }
    }

    pub fn record_start(&mut self, call: &Call, grant: &Grant, reaches_at: Moment) {
        let binds = |limit: &RateLimit| limit.headroom().binds(grant.niceness);
        self.coverage.bound_by_headroom += u64::from(call.request.terms.limits.iter().any(binds));
        match (&call.request.ticket, grant.arrival) {
            (None, _) => {}
            (Some(_), ArrivalNumber::NONE) => self.coverage.by_former_ticket += 1,
            (Some(_), _) => self.coverage.by_own_ticket += 1,
        }
        let request = call.request.id;
        let scoping = call.request.terms.scoping.as_ref();
        self.coverage.in_several_scopes += u64::from(Scoping::scopes_of(scoping).len() > 1);
        for (key, grant) in as_charged(&call.request.key, grant, scoping) {
            self.history(&key).unwrap().starts.push(RecordedStart { request, grant, reaches_at });
        }
    }
}

/// A grant as its connection and each of its scopes count it.
fn as_charged(
    key: &ConnectionKey,
    grant: &Grant,
    scoping: Option<&Scoping>,
) -> impl Iterator<Item = (ConnectionKey, Grant)> {
    let in_scopes = Scoping::scopes_of(scoping).iter().map(move |scope| {
        (key.with_scope(scope.name()), Grant { cost: scope.cost_of(grant.cost), ..*grant })
    });
    in_scopes.chain([(key.clone(), *grant)])
}
