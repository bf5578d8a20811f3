//! What a following limit knows of its platform: a journal of all calls, which each reading scans.
//!
//! 1. A reading counts if its grant is newer than that of the last one. Its size is the count.
//! 2. The room is its remainder, plus a bucket's refill, less all that came after its grant. Our
//!    own figure stays if it differs from that only by the calls just before or after the grant.
//!    The calls of the last 2 s count as just before it, unless the platform is known to be prompt.
//! 3. A call goes if it fits into the room, above what is left to others. In a window it also goes
//!    if it fits into the size beside our own calls and those of others, which count for one
//!    window. A paced call must always fit beside our own calls.
//! 4. The first call is an opening probe, and so is the first after a silence in a shared window.
//!    All other calls wait for its report, or for a while.
//! 5. Without capacity, one call goes after a reset. In a shared window one goes after each
//!    interval, unless the reading itself had no room before its reset.
//! 6. The room also admits calls beyond the count, and one call a second after the reset.
//! 7. One call goes after `max_pause` without any.
//!
//! All readings are stated by callers, so none is ignored. `budgets::never_worse` judges the rules.

use std::time::Duration;

use turnstile_engine::base::time::LedgerTime;
use turnstile_engine::model::follow::Source;
use turnstile_engine::model::rate::RateLimit;
use turnstile_engine::model::reading::{Reading, Renewal};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Debug, Clone)]
enum Entry {
    /// With what the limit counted right after it.
    Grant {
        request: usize,
        at: LedgerTime,
        amount: i64,
        used: i64,
    },
    Correction(i64),
    Report(usize),
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Known {
    pub(super) size: i64,
    /// In units times the nanoseconds of a window, so that a bucket's refill is whole.
    room: i128,
    pub(super) is_bucket: bool,
    /// The time of `room`, which is that of the last reading or charge.
    changed_at: LedgerTime,
    ends_at: LedgerTime,
    read_at: LedgerTime,
    is_lagging: bool,
    /// Whether a reading has counted exactly our calls, and none has counted more since.
    is_prompt: bool,
    /// The reading's own remainder, if it has named a reset.
    shown: Option<i64>,
    pub(super) others: i64,
    /// One window after the last reading that has shown as many calls of others as were known.
    others_until: LedgerTime,
    /// What the platform counted of our calls up to the reading's grant.
    ours: i64,
    pub(super) max_pause: Duration,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Budget {
    journal: Vec<Entry>,
    /// The place in the journal of the last reading's grant.
    read: Option<usize>,
    pub(super) known: Option<Known>,
    pub(super) granted_at: Option<LedgerTime>,
    /// The last request that was granted, and the time of the grant before.
    last: Option<(usize, Option<LedgerTime>)>,
    /// The opening probe's place in the journal, and the end of the wait for its report.
    probe: Option<(usize, LedgerTime)>,
}

/// A call of `own` behind `ahead`, which must leave `reserve`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Wish {
    pub(super) ahead: i64,
    pub(super) own: i64,
    pub(super) reserve: i64,
    pub(super) is_paced: bool,
}

fn unit(limit: RateLimit) -> i128 {
    limit.window().as_nanos().try_into().unwrap()
}

fn probe_wait(limit: RateLimit) -> Duration {
    (limit.window() / 4).min(SECOND)
}

impl Known {
    fn exact_room(&self, limit: RateLimit, now: LedgerTime) -> i128 {
        let time = i128::try_from(now.saturating_since(self.changed_at).as_nanos()).unwrap();
        let refill = if self.is_bucket { time * i128::from(self.size) } else { 0 };
        (self.room + refill).min(i128::from(self.size) * unit(limit))
    }

    pub(super) fn room(&self, limit: RateLimit, now: LedgerTime) -> i64 {
        self.exact_room(limit, now).div_euclid(unit(limit)).try_into().unwrap()
    }

    pub(super) fn left_to_others(&self, limit: RateLimit) -> i64 {
        let default = if self.is_bucket { 10 } else { 2 };
        self.size * i64::from(limit.follow().unwrap().leave_percent.unwrap_or(default)) / 100
    }

    pub(super) fn resets_at(&self) -> Option<LedgerTime> {
        self.shown.map(|_| self.ends_at)
    }

    /// Rule 6, apart from `up_to`.
    pub(super) fn admits(
        &self,
        limit: RateLimit,
        needed: i64,
        is_alone: bool,
        now: LedgerTime,
    ) -> bool {
        let room = self.room(limit, now);
        let is_current = !self.is_bucket || now < self.ends_at;
        let is_probe =
            is_alone && room >= 0 && self.resets_at().is_some_and(|at| at + SECOND <= now);
        !self.is_lagging
            && !limit.dimension().is_estimated()
            && !limit.algorithm().is_bucket()
            && (is_current && needed <= room || is_probe)
    }

    /// Rule 7.
    pub(super) fn has_stopped_too_long(&self, limit: RateLimit, now: LedgerTime) -> bool {
        limit.window() > self.max_pause && self.changed_at + self.max_pause <= now
    }

    fn needed(&self, limit: RateLimit, Wish { ahead, own, reserve, .. }: Wish) -> i64 {
        ahead + (own + reserve + self.left_to_others(limit)).min(self.size)
    }
}

impl Budget {
    fn is_silent_for(&self, time: Duration, now: LedgerTime) -> bool {
        self.granted_at.is_none_or(|at| at + time <= now)
    }

    /// Rule 4.
    fn opens(&self, limit: RateLimit, now: LedgerTime) -> bool {
        let is_shared = self.known.is_some_and(|known| known.others > 0);
        let silence = (probe_wait(limit) * 32).max(limit.window() / 16);
        self.granted_at.is_none() || is_shared && self.is_silent_for(silence, now)
    }

    /// `used` is what the limit itself counts.
    pub(super) fn has_room(
        &self,
        limit: RateLimit,
        wish: Wish,
        used: i64,
        now: LedgerTime,
    ) -> bool {
        if wish.own > 0 && self.probe.is_some_and(|(_, until)| now < until) {
            return false;
        }
        let Some(known) = self.known.filter(|_| wish.own > 0) else { return true };
        // Rule 3.
        let needed = known.needed(limit, wish);
        let has_ended = known.ends_at <= now;
        let others = if now < known.read_at + limit.span() { known.others } else { 0 };
        let has_capacity = match (needed <= known.room(limit, now), known.is_bucket) {
            (fits, true) => fits || has_ended,
            (true, false) => !wish.is_paced || used + needed <= known.size,
            (false, false) => used + others + needed <= known.size,
        };
        // Rule 5.
        let awaits_reset = !has_ended && known.shown.is_some_and(|shown| shown < needed);
        has_capacity
            || has_ended && self.granted_at < known.resets_at()
            || known.others > 0 && !awaits_reset && self.is_silent_for(limit.window() / 16, now)
            || known.has_stopped_too_long(limit, now)
    }

    /// `used` is what the limit counts with this grant.
    pub(super) fn grant(
        &mut self,
        limit: RateLimit,
        (request, wish): (usize, Wish),
        used: i64,
        now: LedgerTime,
    ) {
        if wish.own > 0 {
            if self.opens(limit, now) {
                self.probe = Some((self.journal.len(), now + probe_wait(limit)));
            }
            self.last = Some((request, self.granted_at.replace(now)));
        }
        self.journal.push(Entry::Grant { request, at: now, amount: wish.own, used });
        self.charge(limit, wish.own, now);
    }

    fn charge(&mut self, limit: RateLimit, amount: i64, now: LedgerTime) {
        if let Some(known) = self.known.as_mut().filter(|_| amount > 0) {
            known.room = known.exact_room(limit, now) - i128::from(amount) * unit(limit);
            known.changed_at = now;
        }
    }

    /// `freed` is what the limit itself has got back, and `refunded` what the account has.
    pub(super) fn correct(
        &mut self,
        limit: RateLimit,
        [freed, refunded, more]: [i64; 3],
        now: LedgerTime,
    ) {
        self.journal.push(Entry::Correction(more - refunded));
        if let Some(known) = &mut self.known {
            let most = i128::from(known.size) * unit(limit);
            known.room = (known.room + i128::from(freed) * unit(limit)).min(most);
            known.shown = known.shown.map(|shown| shown + freed);
        }
        self.charge(limit, more, now);
    }

    /// A probe that was not made has not happened.
    pub(super) fn give_back(&mut self, request: usize) {
        if let Some((_, before)) = self.last.take_if(|(last, _)| *last == request) {
            self.granted_at = before;
            self.probe = None;
        }
    }

    /// What was granted and corrected in a part of the journal.
    fn sum(entries: &[Entry]) -> i64 {
        let amounts = entries.iter().map(|entry| match entry {
            Entry::Grant { amount, .. } | Entry::Correction(amount) => *amount,
            Entry::Report(_) => 0,
        });
        amounts.sum()
    }

    /// Whether the last call has had its report.
    pub(super) fn is_answered(&self) -> bool {
        let last = self.journal.iter().rposition(|entry| matches!(entry, Entry::Grant { .. }));
        self.journal
            .iter()
            .any(|entry| matches!(entry, Entry::Report(of) if self.index_of(*of) == last))
    }

    fn index_of(&self, of: usize) -> Option<usize> {
        self.journal
            .iter()
            .position(|entry| matches!(entry, Entry::Grant { request, .. } if *request == of))
    }

    /// What was granted in the 2 s up to a grant. A call is forgotten after one window.
    fn recent(&self, limit: RateLimit, index: usize, granted_at: LedgerTime) -> i64 {
        let time_of = |entry: &Entry| match entry {
            Entry::Grant { at, .. } => Some(*at),
            _ => None,
        };
        let newest = self.journal.iter().rev().find_map(time_of).unwrap_or(granted_at);
        let is_recent = |at| granted_at <= at + 2 * SECOND && newest <= at + limit.window();
        let first = self.journal.iter().position(|entry| time_of(entry).is_some_and(is_recent));
        let first = first.unwrap_or(index).min(index);
        Self::sum(&self.journal[first..=first]) + Self::sum(&self.journal[first + 1..=index]).max(0)
    }

    /// Rules 1 and 2.
    pub(super) fn report(
        &mut self,
        limit: RateLimit,
        request: usize,
        reading: Option<(&Reading, Duration)>,
        now: LedgerTime,
    ) {
        let Some(index) = self.index_of(request) else { return };
        self.journal.push(Entry::Report(request));
        self.probe.take_if(|(probe, _)| *probe <= index);
        let Some((reading, max_pause)) = reading.filter(|_| self.read < Some(index)) else {
            return;
        };
        let since = Self::sum(
            &self.journal[self.read.replace(index).map_or(0, |previous| previous + 1)..=index],
        );
        let Entry::Grant { at, used, amount, .. } = self.journal[index] else { unreachable!() };
        let before = &self.journal[..index];
        let after = &self.journal[index + 1..];
        let is_open =
            |of| !before.iter().any(|entry| matches!(entry, Entry::Report(done) if *done == of));
        let just = (limit.window() / 16).min(Duration::from_millis(500));
        let overtaken = before.iter().map(|entry| match *entry {
            Entry::Grant { request, at: then, amount, .. }
                if at <= then + just && is_open(request) =>
            {
                amount
            }
            _ => 0,
        });
        let size = i64::from(reading.limit.get());
        let remaining = i64::from(reading.remaining);
        let is_bucket =
            limit.algorithm().is_bucket() || matches!(reading.renewal, Renewal::Refill(_));
        let refill = if is_bucket { refill(limit, size, now.saturating_since(at)) } else { 0 };
        let high = ((remaining + refill).min(size) - Self::sum(after)).min(size);
        let overtaken: i64 = overtaken.sum();
        let overtaking = after.iter().map(|entry| match *entry {
            Entry::Grant { at: then, amount, .. } if then <= at + just => amount,
            _ => 0,
        });
        let overtaking: i64 = overtaking.sum();
        let reset = match reading.renewal {
            Renewal::Reset(time) if !is_bucket => Some(time),
            _ => None,
        };
        let expected = reset.map_or(used, |reset| {
            let is_over = |end| end <= at && end + limit.window() * 7 / 8 + SECOND <= at + reset;
            let earlier = self.known.filter(|known| !known.resets_at().is_some_and(is_over));
            (earlier.map_or(0, |known| known.ours) + since).clamp(0, used)
        });
        let excess = size - remaining - expected;
        let was_prompt = self.known.is_some_and(|known| known.is_prompt);
        let same_size = self.known.filter(|known| known.size == size);
        let others_before =
            same_size.map(|known| if now < known.others_until { known.others } else { 0 });
        let is_shared = others_before.is_some_and(|others| others > 0);
        let is_prompt = excess == 0 && !is_shared || was_prompt && excess <= overtaking;
        let is_lagging =
            reading.source == Some(Source::Salesforce) || is_bucket && remaining == size;
        let recent = if is_prompt || is_lagging { 0 } else { self.recent(limit, index, at) };
        let uncertain = overtaken.max(recent);
        let alike = same_size.map(|known| known.room(limit, now));
        let stated = limit.request_count().get().into();
        let growth = (size - self.known.map_or(stated, |known| known.size)).max(0);
        let left = match alike.unwrap_or(size - used - Self::sum(after)) {
            own if own <= high + overtaking => (own - growth).max(high - uncertain),
            _ if alike.is_some() => high,
            _ => high - overtaken,
        };
        let is_same = |known: &Known| {
            (known.size, known.is_bucket, known.room(limit, now)) == (size, is_bucket, left)
        };
        let kept = self.known.filter(is_same).map(|known| known.exact_room(limit, now));
        let ours = reset.map_or(used, |_| expected.min(size - remaining + uncertain));
        let others = size - remaining - ours;
        let hidden = overtaken.max(recent - amount);
        let kept_others = others_before.unwrap_or(growth).min(others + hidden);
        let certain = if others > overtaking { others } else { 0 };
        self.known = Some(Known {
            size,
            room: kept.unwrap_or(i128::from(left) * unit(limit)),
            is_bucket,
            changed_at: now,
            ends_at: now + reset.unwrap_or(Duration::MAX).min(limit.span()),
            shown: reset.map(|_| remaining),
            others: if is_bucket { 0 } else { kept_others.max(certain) },
            others_until: same_size
                .filter(|_| Some(others) < others_before)
                .map_or(now + limit.window(), |known| known.others_until),
            ours,
            read_at: now,
            is_lagging,
            is_prompt,
            max_pause,
        });
    }

    /// All that changes with time alone.
    pub(super) fn state_at(&self, limit: RateLimit, at: LedgerTime) -> [u64; 8] {
        [
            self.known.map_or(0, |known| known.room(limit, at).cast_unsigned()),
            self.known.is_some_and(|known| at < known.ends_at).into(),
            self.known.is_some_and(|known| known.has_stopped_too_long(limit, at)).into(),
            self.known.is_some_and(|known| at < known.ends_at + SECOND).into(),
            self.known.is_some_and(|known| at < known.read_at + limit.span()).into(),
            self.probe.is_some_and(|(_, until)| at < until).into(),
            self.is_silent_for(limit.window() / 16, at).into(),
            self.opens(limit, at).into(),
        ]
    }
}

/// The whole units that a bucket of this size gains in a time.
pub(super) fn refill(limit: RateLimit, size: i64, time: Duration) -> i64 {
    (i128::try_from(time.as_nanos()).unwrap() * i128::from(size) / unit(limit)).try_into().unwrap()
}
