//! A decaying average of what a connection grants for each job that begins, for the estimates of
//! looks.
//!
//! A look states one call without tokens, but its job may make ten calls of a thousand tokens.
//! Calls do not name their jobs, so all granted calls count, unless they are less urgent than all
//! jobs. Such calls only use what the jobs leave, so late turns would make the average ever larger.
//!
//! Promises: a job counts as at least one call. The average prefers to underestimate, because an
//! early job only looks again, while a late job leaves capacity unused.

use std::time::Duration;

use super::super::UNUSED_FOR;
use super::super::load::Load;
use crate::base::time::LedgerTime;
use crate::model::cost::Cost;
use crate::model::rate::Niceness;
use crate::model::terms::Terms;

/// The sums are halved when this many jobs are counted, so that old jobs decay exponentially.
const JOBS_TO_HALVE: u64 = 32;

/// The least time between two halvings. When a window opens, the calls of many unfinished jobs come
/// before any start, and would dominate an average of few jobs.
const HALVING_INTERVAL: Duration = Duration::from_secs(30);

/// Caps the average, because one endless job, or a caller that is no job, predicts little about the
/// following jobs.
const MAX_CALLS_PER_JOB: u64 = 32;

#[derive(Debug, Default)]
pub(in crate::scheduling::throttle) struct JobSizes {
    jobs: u64,
    /// The calls since the first of these jobs began, with their actual cost where it is known.
    used: Load,
    calls_since_start: u64,
    looked_at: LedgerTime,
    halved_at: LedgerTime,
    least_urgent_job: Option<Niceness>,
}

impl JobSizes {
    /// Starts afresh after a time without jobs, whose calls were those of other callers.
    pub(super) fn note_look(
        &mut self,
        now: LedgerTime,
        niceness: Niceness,
        has_waiting_jobs: bool,
    ) {
        if !has_waiting_jobs && self.looked_at + UNUSED_FOR <= now {
            *self = Self::default();
        }
        self.looked_at = now;
        self.least_urgent_job = self.least_urgent_job.max(Some(niceness));
    }

    pub(super) fn begun(&mut self) {
        self.used = self.used.part(self.jobs * MAX_CALLS_PER_JOB, self.used.count as u64);
        if self.jobs >= JOBS_TO_HALVE && self.halved_at + HALVING_INTERVAL <= self.looked_at {
            self.used = self.used.part(self.jobs / 2, self.jobs);
            self.jobs /= 2;
            self.halved_at = self.looked_at;
        }
        self.jobs += 1;
        self.calls_since_start = 0;
    }

    pub(super) fn granted(&mut self, call: &Terms) {
        if Some(call.niceness) <= self.least_urgent_job {
            self.used = self.used + Load::of(call.cost);
            self.calls_since_start += 1;
        }
    }

    pub(super) fn given_back(&mut self, cost: Cost) {
        self.used = self.used - Load::of(cost);
    }

    pub(in crate::scheduling::throttle) fn reconciled(&mut self, refunded: Cost, overage: Cost) {
        self.used.cost = self.used.cost + overage - refunded;
    }

    /// Whether more calls were granted since the last start of a job than a job accounts for.
    pub(in crate::scheduling::throttle) const fn is_start_overdue(&self) -> bool {
        self.calls_since_start >= MAX_CALLS_PER_JOB
    }

    /// A low estimate of all calls that these jobs will make.
    pub(in crate::scheduling::throttle) fn calls_of(&self, looks: Load) -> Load {
        let jobs = looks.count as u64;
        let recent_calls = self.used.count as u64;
        let further = recent_calls.min(self.jobs * MAX_CALLS_PER_JOB).saturating_sub(self.jobs);
        // Job sizes vary, so the average is less reliable for few jobs. Of n jobs, √n count as one
        // call each.
        let calls = jobs + (jobs - jobs.isqrt()) * further * 9 / (self.jobs * 10).max(1);
        let stated = looks.scaled(calls, jobs);
        let usual = self.used.scaled(calls, recent_calls);
        if recent_calls == 0 {
            stated
        } else {
            Load { cost: stated.cost.max(usual.cost), ..stated }
        }
    }
}
