//! The lines in front of a connection and its scopes: strict priority, then fair turns between
//! tenants, then order of arrival.
//!
//! Turns are counted in virtual time. A tenant's next turn is its last one plus the cost of its
//! first request over its weight, and the earliest turn is served. A tenant that joins starts at the
//! turn served last, so it has neither credit nor debt, and nothing is kept for an idle one.
//!
//! All lines share the same ordered maps, so that a scope without waiters takes no memory here.
//! Every change takes logarithmic time.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Add, Sub};

use super::MAX_AT_ONCE;
use crate::cost::Cost;
use crate::queue::{Place, SlabIndex};
use crate::rate::Niceness;
use crate::shedding::{shed_map, shed_set};

/// Identifies a scope in memory, or is [`CONNECTION`].
pub(super) type GateId = usize;
pub(super) type TenantId = usize;

pub(super) const CONNECTION: GateId = GateId::MAX;

/// Virtual time, in units over weight, with 32 binary places.
type Turn = u128;

/// The requests of one tenant and one niceness in one line.
pub(super) type LaneId = (GateId, Niceness, TenantId);

/// A request in a line.
#[derive(Debug, Clone, Copy)]
pub(super) struct Member {
    pub lane: LaneId,
    pub place: Place,
    pub index: SlabIndex,
    pub cost: Cost,
    pub weight: u32,
}

/// A request that has had its turn, and may get it back.
#[derive(Debug)]
pub(super) struct Served {
    member: Member,
    turn: Turn,
}

/// A number of requests, and their total cost.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Load {
    pub count: usize,
    pub cost: Cost,
}

impl Load {
    /// One call.
    pub(super) const fn of(cost: Cost) -> Self {
        Self { count: 1, cost }
    }
}

/// Saturates at nothing.
impl Sub for Load {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self { count: self.count.saturating_sub(other.count), cost: self.cost - other.cost }
    }
}

impl Add for Load {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { count: self.count + other.count, cost: self.cost + other.cost }
    }
}

#[derive(Debug)]
struct Lane {
    last_turn: Turn,
    /// Its key in [`Lines::turns`].
    next: Option<(Turn, Place)>,
    load: Load,
    weight: u32,
}

/// The lanes of one niceness in one line.
#[derive(Debug)]
struct Level {
    served: Turn,
    load: Load,
    weights: u64,
}

#[derive(Debug, Default)]
pub(super) struct Lines {
    /// With the cost and the weight of each.
    members: BTreeMap<(LaneId, Place, SlabIndex), (Cost, u32)>,
    lanes: BTreeMap<LaneId, Lane>,
    levels: BTreeMap<(GateId, Niceness), Level>,
    /// The first request of each lane, in the order in which they are served.
    turns: BTreeMap<(GateId, Niceness, Turn, Place, TenantId), SlabIndex>,
    /// The lengths of the scopes' lines, and the same by length.
    lengths: BTreeMap<GateId, usize>,
    longest: BTreeSet<(Reverse<usize>, GateId)>,
    /// The latest turn served anywhere. A new level starts here, behind those who are put back.
    latest: Turn,
}

fn step(cost: Cost, weight: u32) -> Turn {
    (Turn::from(cost.units) << 32) / Turn::from(weight.max(1))
}

impl Lines {
    /// See [`Scoped::shed`](super::Scoped::shed).
    pub(super) fn shed(&mut self) -> bool {
        shed_map(&mut self.members)
            && shed_map(&mut self.lanes)
            && shed_map(&mut self.levels)
            && shed_map(&mut self.turns)
            && shed_map(&mut self.lengths)
            && shed_set(&mut self.longest)
    }

    /// The request that is served next in a line.
    pub(super) fn first(&self, gate: GateId) -> Option<SlabIndex> {
        let (key, index) =
            self.turns.range((gate, Niceness::URGENT, 0, Place::FIRST, 0)..).next()?;
        (key.0 == gate).then_some(*index)
    }

    pub(super) fn insert(&mut self, member: Member) {
        // A tenant that joins wins ties. Otherwise it would wait for the rest of this round, and
        // for all of the next.
        self.add(member, |last_turn, served| last_turn.unwrap_or(served.saturating_sub(1)));
    }

    /// Adds a request that has passed this line in vain. It does not pay for a second turn.
    pub(super) fn insert_again(&mut self, member: Member) {
        let step = step(member.cost, member.weight);
        self.add(member, |last_turn, served| last_turn.unwrap_or(served).saturating_sub(step));
    }

    /// Gives a request its turn back. Several must be put back last to first.
    pub(super) fn put_back(&mut self, Served { member, turn }: Served) {
        let step = step(member.cost, member.weight);
        self.add(member, |last_turn, _| last_turn.unwrap_or(turn).saturating_sub(step));
    }

    /// Removes a request without using a turn.
    pub(super) fn remove(&mut self, member: Member) {
        let Member { lane: id @ (gate, niceness, _), place, index, cost, .. } = member;
        let (Some(_), Some(lane), Some(level)) = (
            self.members.remove(&(id, place, index)),
            self.lanes.get_mut(&id),
            self.levels.get_mut(&(gate, niceness)),
        ) else {
            return;
        };
        for load in [&mut lane.load, &mut level.load] {
            *load = Load { count: load.count - 1, cost: load.cost - cost };
        }
        if lane.load.count == 0 {
            level.weights -= u64::from(lane.weight);
        }
        if level.load.count == 0 {
            self.levels.remove(&(gate, niceness));
        }
        self.reorder(id);
        self.resize(gate, -1);
    }

    /// Removes the first request of a line, which uses its tenant's turn.
    pub(super) fn serve(&mut self, member: Member) -> Served {
        let ((gate, niceness, _), mut turn) = (member.lane, self.latest);
        if let Some(lane) = self.lanes.get_mut(&member.lane)
            && let Some(level) = self.levels.get_mut(&(gate, niceness))
        {
            turn = lane.last_turn + step(member.cost, member.weight);
            (lane.last_turn, level.served) = (turn, level.served.max(turn));
            self.latest = self.latest.max(turn);
        }
        self.remove(member);
        Served { member, turn }
    }

    /// `last_turn` gets the last turn of the lane, if it exists, and the turn served last.
    fn add(&mut self, member: Member, last_turn: impl FnOnce(Option<Turn>, Turn) -> Turn) {
        let Member { lane: id @ (gate, niceness, _), place, index, cost, weight } = member;
        self.members.insert((id, place, index), (cost, weight));
        let empty = Level { served: self.latest, load: Load::default(), weights: 0 };
        let level = self.levels.entry((gate, niceness)).or_insert(empty);
        let empty = Lane { last_turn: 0, next: None, load: Load::default(), weight };
        let lane = self.lanes.entry(id).or_insert(empty);
        let is_new = lane.load.count == 0;
        lane.last_turn = last_turn((!is_new).then_some(lane.last_turn), level.served);
        level.weights += if is_new { u64::from(weight) } else { 0 };
        for load in [&mut lane.load, &mut level.load] {
            *load = Load { count: load.count + 1, cost: load.cost + cost };
        }
        self.reorder(id);
        self.resize(gate, 1);
    }

    /// Lists the first request of a lane in `turns`, or removes the lane if it is empty.
    fn reorder(&mut self, id @ (gate, niceness, tenant): LaneId) {
        let first = self.members_of(id).next();
        let Some(lane) = self.lanes.get_mut(&id) else { return };
        if let Some((turn, place)) = lane.next.take() {
            self.turns.remove(&(gate, niceness, turn, place, tenant));
        }
        let Some(Member { place, index, cost, weight, .. }) = first else {
            self.lanes.remove(&id);
            return;
        };
        let turn = lane.last_turn + step(cost, weight);
        lane.next = Some((turn, place));
        self.turns.insert((gate, niceness, turn, place, tenant), index);
    }

    fn resize(&mut self, gate: GateId, change: isize) {
        if gate == CONNECTION {
            return;
        }
        let former = self.lengths.remove(&gate).unwrap_or_default();
        self.longest.remove(&(Reverse(former), gate));
        let length = former.saturating_add_signed(change);
        if length > 0 {
            self.lengths.insert(gate, length);
            self.longest.insert((Reverse(length), gate));
        }
    }

    fn members_of(&self, lane: LaneId) -> impl DoubleEndedIterator<Item = Member> + use<'_> {
        let all = self.members.range((lane, Place::FIRST, 0)..=(lane, Place::LAST, SlabIndex::MAX));
        all.map(|(&(lane, place, index), &(cost, weight))| Member {
            lane,
            place,
            index,
            cost,
            weight,
        })
    }

    /// How many requests wait for a scope.
    pub(super) fn len(&self, scope: GateId) -> usize {
        self.lengths.get(&scope).copied().unwrap_or_default()
    }

    /// The scopes with waiting requests and their number, most first.
    pub(super) fn longest(&self) -> impl Iterator<Item = (GateId, usize)> {
        self.longest.iter().map(|&(Reverse(length), gate)| (gate, length))
    }

    /// The requests of a line at each niceness, highest priority first.
    pub(super) fn levels(&self, gate: GateId) -> impl Iterator<Item = (Niceness, Load)> {
        let levels = self.levels.range((gate, Niceness::URGENT)..);
        levels.take_while(move |(key, _)| key.0 == gate).map(|(key, level)| (key.1, level.load))
    }

    /// Whether a line has a request that is more urgent, or of the same lane and older.
    pub(super) fn has_before(&self, lane @ (gate, niceness, _): LaneId, place: Place) -> bool {
        let Some((highest, _)) = self.levels(gate).next() else { return false };
        highest < niceness || self.members_of(lane).next().is_some_and(|first| first.place < place)
    }

    /// The requests of a lane before `place`, or at least the first of many.
    pub(super) fn before(&self, lane: LaneId, place: Place) -> Load {
        if self.members_of(lane).next_back().is_none_or(|last| last.place < place) {
            return self.lanes.get(&lane).map(|lane| lane.load).unwrap_or_default();
        }
        let before =
            self.members_of(lane).take_while(|other| other.place < place).take(MAX_AT_ONCE);
        before.fold(Load::default(), |sum, other| sum + Load::of(other.cost))
    }

    /// As [`Lines::before`]. Behind the first requests, the others are taken to be evenly spread.
    pub(super) fn estimate_before(&self, lane: LaneId, place: Place) -> Load {
        let (counted, mut members) = (self.before(lane, place), self.members_of(lane));
        let all = self.lanes.get(&lane).map(|lane| lane.load).unwrap_or_default();
        let ends = members.next().zip(members.next_back());
        let Some((first, last)) =
            ends.filter(|_| (MAX_AT_ONCE..all.count).contains(&counted.count))
        else {
            return counted;
        };
        let count = place.rank_among(first.place, last.place, all.count).max(counted.count);
        let cost = part_of(all.cost, count as u128, all.count as u128);
        Load { count, cost: cost.max(counted.cost) }
    }

    /// An estimate of what other tenants get until a lane of this weight has got `units`.
    pub(super) fn turns_of_others(&self, id: LaneId, weight: u32, units: u64) -> Load {
        let Some(level) = self.levels.get(&(id.0, id.1)) else { return Load::default() };
        let own = self.lanes.get(&id);
        let weights = level.weights - own.map_or(0, |lane| lane.weight.into());
        let own = own.map(|lane| lane.load).unwrap_or_default();
        let (count, all) = (level.load.count - own.count, level.load.cost - own.cost);
        let share = u128::from(units) * u128::from(weights) / u128::from(weight.max(1));
        let (share, units) = (share.min(all.units.into()), u128::from(all.units));
        let counted = usize::try_from(count as u128 * share / units.max(1));
        Load { count: counted.unwrap_or(count), cost: part_of(all, share, units) }
    }
}

/// The fraction of a cost that `part` is of `whole`.
fn part_of(cost: Cost, part: u128, whole: u128) -> Cost {
    let of =
        |amount: u64| u64::try_from(u128::from(amount) * part / whole.max(1)).unwrap_or(amount);
    let Cost { units, tokens, input_tokens, output_tokens } = cost;
    Cost {
        units: of(units),
        tokens: of(tokens),
        input_tokens: of(input_tokens),
        output_tokens: of(output_tokens),
    }
}
