//! The units in a bucket, as one of the four algorithms counts them.

use std::time::Duration;

use super::gcra::{ContinuousBucket, VirtualScheduling};
use super::leaky_bucket::LeakyBucket;
use super::refill_rate::{RefillRate, SubNanos};
use super::token_bucket::TokenBucket;
use crate::base::time::{Moment, TimeLine};

/// The state of one bucket algorithm.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(bound = ""))]
pub(super) enum AlgorithmState<L: TimeLine> {
    Token(TokenBucket<L>),
    Leaky(LeakyBucket<L>),
    Virtual(VirtualScheduling),
    Continuous(ContinuousBucket<L>),
}

impl<L: TimeLine> AlgorithmState<L> {
    /// When `amount` more may be charged.
    pub(super) fn conforms_at(&self, rate: RefillRate, amount: u64) -> SubNanos {
        match self {
            Self::Token(algorithm) => algorithm.conforms_at(rate, amount),
            Self::Leaky(algorithm) => algorithm.conforms_at(rate, amount),
            Self::Virtual(algorithm) => algorithm.conforms_at(rate, amount),
            Self::Continuous(algorithm) => algorithm.conforms_at(rate, amount),
        }
    }

    pub(super) fn charge(&mut self, rate: RefillRate, from: Moment<L>, amount: u64) {
        match self {
            Self::Token(algorithm) => algorithm.charge(rate, from, amount),
            Self::Leaky(algorithm) => algorithm.charge(rate, from, amount),
            Self::Virtual(algorithm) => algorithm.charge(rate, from, amount),
            Self::Continuous(algorithm) => algorithm.charge(rate, from, amount),
        }
    }

    pub(super) fn refund(&mut self, rate: RefillRate, amount: u64) {
        match self {
            Self::Token(algorithm) => algorithm.refund(rate, amount),
            Self::Leaky(algorithm) => algorithm.refund(rate, amount),
            Self::Virtual(algorithm) => algorithm.refund(rate, amount),
            Self::Continuous(algorithm) => algorithm.refund(rate, amount),
        }
    }
}

/// The units that have not leaked, and the times from which they count.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(bound = ""))]
pub(super) struct FillLevel<L: TimeLine> {
    pub(super) algorithm: AlgorithmState<L>,
    /// When the first charge since the bucket was last empty began to count.
    pub(super) busy_since: Moment<L>,
    /// The latest time from which a charge counts.
    pub(super) counts_from: Moment<L>,
}

impl<L: TimeLine> FillLevel<L> {
    /// When all charges have leaked: in GCRA the theoretical arrival time.
    pub(super) fn drained_at(&self, rate: RefillRate) -> SubNanos {
        self.algorithm.conforms_at(rate, rate.capacity())
    }

    /// The units that leak after `moment`, rounded up.
    pub(super) fn charged_since(&self, rate: RefillRate, moment: Moment<L>) -> u64 {
        let since = rate.sub_nanos(moment.max(self.busy_since));
        rate.units_covering(self.drained_at(rate).saturating_sub(since))
    }

    /// The units before the last `later` units that had not leaked when the last began to count.
    pub(super) fn left_before(&self, rate: RefillRate, later: u64) -> u64 {
        let behind = rate.sub_nanos(self.counts_from).saturating_add(rate.refill_time(later));
        rate.units_within(self.drained_at(rate).saturating_sub(behind))
    }

    /// Counts `amount`, charged at `charged_at`, from `from` on.
    pub(super) fn charge(
        &mut self,
        rate: RefillRate,
        charged_at: Moment<L>,
        from: Moment<L>,
        amount: u64,
    ) {
        if self.drained_at(rate)
            <= rate.sub_nanos(charged_at.saturating_sub(Duration::from_nanos(1)))
        {
            self.busy_since = from;
        }
        self.count(rate, from, amount);
    }

    /// Counts `amount` from `from` on.
    pub(super) fn count(&mut self, rate: RefillRate, from: Moment<L>, amount: u64) {
        self.counts_from = self.counts_from.max(from);
        self.algorithm.charge(rate, from, amount);
    }

    pub(super) fn refund(&mut self, rate: RefillRate, amount: u64) {
        self.algorithm.refund(rate, amount);
    }
}
