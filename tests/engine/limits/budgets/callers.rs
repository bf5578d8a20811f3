//! Callers of one connection, whose responses a test makes up.

use std::collections::BTreeMap;
use std::time::Duration;

use turnstile_engine::accounting::limiter::{BudgetReport, Limiter};
use turnstile_engine::model::cost::Dimension;
use turnstile_engine::model::follow::Source;
use turnstile_engine::model::grant::Grant;
use turnstile_engine::model::invalid::InvalidInput;
use turnstile_engine::model::rate::Limits;
use turnstile_engine::model::reading::{
    DEFAULT_MAX_PAUSE, Identity, Reading, ReadingOutcome, Renewal,
};
use turnstile_engine::model::spelling;
use turnstile_engine::scheduling::throttle::{Acquire, Refusal};

use crate::support::owner::{Caller, Owner, request};

pub(super) const MOMENT: Duration = Duration::from_millis(10);
pub(super) const SECOND: Duration = Duration::from_secs(1);
pub(super) const HOUR: Duration = Duration::from_secs(3_600);

pub(super) struct Callers {
    pub(super) owner: Owner,
    pub(super) like: Acquire<Caller>,
    pub(super) acquires: Vec<Acquire<Caller>>,
    pub(super) grants: BTreeMap<usize, Grant>,
    pub(super) refusals: Vec<Refusal>,
    pub(super) reports_starts: bool,
}

pub(super) fn limits(text: &str) -> Result<Limits, InvalidInput> {
    Limits::new(spelling::limits(text).unwrap())
}

pub(super) fn left(remaining: u32, limit: u32) -> Reading {
    Reading {
        source: Some(Source::Common),
        dimension: Dimension::Units,
        limit: limit.try_into().unwrap(),
        remaining,
        renewal: Renewal::Unknown,
        window: None,
        identity: Identity::Stated,
    }
}

pub(super) fn until(reading: Reading, reset: Duration) -> Reading {
    Reading { renewal: Renewal::Reset(reset), ..reading }
}

impl Callers {
    pub(super) fn new(stated: &str) -> Self {
        let like = request(0, &limits(stated).unwrap(), None);
        Self {
            owner: Owner::new(),
            like,
            acquires: Default::default(),
            grants: Default::default(),
            refusals: Default::default(),
            reports_starts: true,
        }
    }

    /// These return the number of grants so far.
    pub(super) fn ask(&mut self, count: usize) -> usize {
        for _ in 0..count {
            let new = request(self.acquires.len(), &self.like.terms.limits, None);
            let acquire = Acquire { request: new.request, reply: new.reply, ..self.like.clone() };
            self.acquires.push(acquire.clone());
            self.owner.acquire(acquire);
        }
        self.wait(MOMENT)
    }

    pub(super) fn wait(&mut self, span: Duration) -> usize {
        let end = self.owner.now + span;
        while !self.owner.answers.is_empty() || self.owner.step(end) {
            for (number, answer) in std::mem::take(&mut self.owner.answers) {
                if let (Ok(grant), true) = (&answer, self.reports_starts) {
                    self.owner.start(grant);
                }
                self.grants.extend(answer.clone().ok().map(|grant| (number, grant)));
                self.refusals.extend(answer.err());
            }
        }
        self.grants.len()
    }

    pub(super) fn answer(&mut self, number: usize, reading: Reading) -> usize {
        assert_eq!(self.outcome(number, reading), ReadingOutcome::Used);
        self.wait(MOMENT)
    }

    pub(super) fn outcome(&mut self, number: usize, reading: Reading) -> ReadingOutcome {
        let permit = (&self.acquires[number], &self.grants[&number]);
        self.owner.observe(permit, vec![reading], DEFAULT_MAX_PAUSE)
    }

    pub(super) fn in_ledger(&self) -> Limiter {
        self.owner.replica.ledger.limiter(&self.owner.key).unwrap()
    }

    pub(super) fn stored(&self) -> BudgetReport {
        self.in_ledger().budget_reports(self.owner.ledger_now()).next().unwrap().1
    }
}
