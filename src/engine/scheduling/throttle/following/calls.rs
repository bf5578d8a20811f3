//! The recent grants of one following limit. They show how outdated a reading is when it arrives.
//!
//! Promises: a reading counts only if its grant is newer than the grant of the last reading. Memory
//! is bounded: the oldest grants are forgotten, and their readings are ignored.

use std::collections::VecDeque;
use std::time::Duration;

use crate::base::fault::Fault;
use crate::base::time::LedgerTime;
use crate::model::grant::GrantNumber;
use crate::model::rate::RateLimit;
use crate::model::reading::ReadingOutcome;

/// The most grants that are remembered. They take under 1 MiB, and cover 500 calls a second with
/// responses of 30 s.
const MAX_CALLS: usize = 1 << 14;

/// A response is expected for one window, but no longer than the default timeout of OpenAI's and
/// Anthropic's SDKs, whose calls are the slowest that report budgets.
const LONGEST_CALL: Duration = Duration::from_mins(10);

/// Calls whose grants are this close may reach the platform in either order. The time covers a TCP
/// and a TLS handshake across an ocean, which only one of the calls may need.
const LONGEST_REORDERING: Duration = Duration::from_millis(500);

/// In a short window the time is at most this part, so that at most 6 % of an evenly spent budget
/// is uncertain.
const REORDERINGS_PER_WINDOW: u32 = 16;

/// A platform may take this long to include a call in its remainder, for example because it sums
/// up the counters of several servers every second.
const LONGEST_LAG: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(super) struct Calls {
    /// In the order of their numbers.
    all: VecDeque<Call>,
    /// The running total of all amounts and corrections.
    total: i64,
    /// The part of `total` that the platform is known not to count: free calls, and calls of its
    /// previous periods.
    uncounted: i64,
    /// The grant of the last reading, and `total` right after that grant.
    read: GrantNumber,
    read_total: i64,
    /// `total` when a reading last changed the size in force.
    resized_total: i64,
    /// The calls before the first grant, such as those of a previous owner, and the latest time at
    /// which they can have been granted.
    earlier: i64,
    earlier_until: LedgerTime,
}

#[derive(Debug)]
struct Call {
    number: GrantNumber,
    at: LedgerTime,
    amount: u32,
    /// What the limit counted, and the running total, right after this grant.
    used: u32,
    total: i64,
    /// The last grant before this call's report. No later call can have overtaken this call.
    reported_after: Option<GrantNumber>,
}

/// The call of a reading, in relation to our other calls.
#[derive(Debug, Clone, Copy)]
pub(super) struct ReadCall {
    pub number: GrantNumber,
    pub granted_at: LedgerTime,
    pub amount: i64,
    /// The running total of our calls, up to this call.
    pub total: i64,
    /// What the limit counted right after the grant.
    pub used: i64,
    /// The part of `used` that the platform may still count.
    pub counted: i64,
    /// What was granted after the call of the last reading, up to this call.
    pub since_reading: i64,
    /// The part of `since_reading` that was granted under the size in force. The responses to
    /// earlier calls may still show another size.
    pub under_size: i64,
    /// What was granted after this call, with the corrections since.
    pub later: i64,
    /// What was granted just before this call, and may have reached the platform after it.
    pub overtaken: i64,
    /// What was granted just after this call, and may have reached the platform before it.
    pub overtaking: i64,
    /// This call and the calls before it that a lagging remainder may not include yet.
    pub recent: i64,
}

fn reordering_time(limit: &RateLimit) -> Duration {
    (limit.window() / REORDERINGS_PER_WINDOW).min(LONGEST_REORDERING)
}

fn longest_call(limit: &RateLimit) -> Duration {
    limit.window().min(LONGEST_CALL)
}

fn narrow(amount: u64) -> u32 {
    amount.try_into().unwrap_or(u32::MAX)
}

impl Calls {
    /// No grants yet, after earlier calls of which the platform counts up to `counted`. Without
    /// `last_at`, they may all have come just before the first grant.
    pub(super) fn after(counted: u64, last_at: Option<LedgerTime>) -> Self {
        let total = narrow(counted).into();
        Self {
            total,
            read_total: total,
            resized_total: total,
            earlier: total,
            earlier_until: last_at.unwrap_or(LedgerTime::from_nanos(u64::MAX)),
            ..Self::default()
        }
    }

    /// Adds a grant of `amount`, after which the limit counts `used`.
    pub(super) fn add(
        &mut self,
        limit: &RateLimit,
        now: LedgerTime,
        number: GrantNumber,
        amount: u64,
        used: u64,
    ) {
        while self.all.len() >= MAX_CALLS
            || self.all.front().is_some_and(|first| first.at + longest_call(limit) < now)
        {
            self.all.pop_front();
        }
        self.earlier_until = self.earlier_until.min(now);
        self.correct(0, amount);
        let amount = narrow(amount);
        let used = narrow(used);
        let total = self.total;
        self.all.push_back(Call { number, at: now, amount, used, total, reported_after: None });
    }

    pub(super) fn correct(&mut self, unused: u64, more: u64) {
        self.total = self.total.wrapping_add(i64::from(narrow(more)) - i64::from(narrow(unused)));
    }

    fn position(&self, number: GrantNumber) -> Option<usize> {
        self.all.binary_search_by_key(&number, |call| call.number).ok()
    }

    /// Notes that the platform has answered a call. Returns whether this is the first report of a
    /// known call.
    pub(super) fn note_report(&mut self, number: GrantNumber) -> bool {
        let last = self.all.back().map(|call| call.number);
        let call = self.position(number).and_then(|at| self.all.get_mut(at));
        let Some(call) = call.filter(|call| call.reported_after.is_none()) else { return false };
        call.reported_after = last;
        true
    }

    /// Whether the last reading is from this call or a newer call.
    pub(super) fn is_outdated(&self, number: GrantNumber) -> bool {
        number <= self.read && !Fault::StaleReadingUsed.is_planted()
    }

    /// Finds the call of a reading.
    ///
    /// # Errors
    /// If the call is unknown, or is not newer than the call of the last reading.
    pub(super) fn find(
        &self,
        limit: &RateLimit,
        number: GrantNumber,
    ) -> Result<ReadCall, ReadingOutcome> {
        if self.is_outdated(number) {
            return Err(ReadingOutcome::Outdated);
        }
        let found = self.position(number).and_then(|at| Some((at, self.all.get(at)?)));
        let (position, call) = found.ok_or(ReadingOutcome::UnknownPermit)?;
        let is_near =
            |other: &&Call| other.at.max(call.at) <= other.at.min(call.at) + reordering_time(limit);
        let was_open = |other: &&Call| other.reported_after.is_none_or(|last| last >= number);
        let amount = |call: &Call| i64::from(call.amount);
        let before = self.all.range(..position).rev().take_while(is_near);
        let settled = self.all.partition_point(|earlier| earlier.at + LONGEST_LAG < call.at);
        let first_recent = self.all.get(settled).unwrap_or(call);
        let since_first = call.total.wrapping_sub(first_recent.total).max(0);
        let earlier = if call.at <= self.earlier_until + LONGEST_LAG { self.earlier } else { 0 };
        let since_reading = call.total.wrapping_sub(self.read_total);
        let since_resize = call.total.wrapping_sub(self.resized_total).max(0);
        Ok(ReadCall {
            number,
            granted_at: call.at,
            amount: amount(call),
            total: call.total,
            used: call.used.into(),
            counted: call.total.wrapping_sub(self.uncounted).clamp(0, call.used.into()),
            since_reading,
            under_size: since_reading.min(since_resize),
            later: self.total.wrapping_sub(call.total),
            overtaken: before.filter(was_open).map(amount).sum(),
            overtaking: self.all.range(position + 1..).take_while(is_near).map(amount).sum(),
            recent: earlier + amount(first_recent) + since_first,
        })
    }

    /// Makes a call's reading the last reading, by which the platform counts up to `counted` of our
    /// calls. Forgets the grants that no later reading needs.
    pub(super) fn accept(&mut self, call: ReadCall, counted: i64) {
        self.read = call.number;
        self.read_total = call.total;
        self.uncounted = call.total.wrapping_sub(counted);
        let is_done = |earlier: &mut Call| earlier.at + LONGEST_LAG < call.granted_at;
        while !Fault::StaleReadingUsed.is_planted() && self.all.pop_front_if(is_done).is_some() {}
    }

    /// Notes that a reading has changed the size in force.
    pub(super) const fn note_resize(&mut self) {
        self.resized_total = self.total;
    }

    /// Until when the report of the last grant may still come.
    pub(super) fn awaited_until(&self, limit: &RateLimit) -> LedgerTime {
        let last = self.all.back().filter(|last| last.reported_after.is_none());
        last.map_or(LedgerTime::ZERO, |last| last.at + longest_call(limit))
    }
}
