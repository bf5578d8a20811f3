//! Violations of priority and order, counted by the owner's own numbers.
//!
//! An owner draws the numbers of arrivals and grants from one counter, so they compare without a
//! clock. Pairs are counted in O(n log n), with a Fenwick tree over the grants.

/// The number of an arrival or a grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Sequence(pub(crate) u64);

/// One run of one owner. Numbers of different owner generations do not compare.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct OwnerGeneration(pub(crate) u64);

/// The stay of a granted request in the queue of one owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stay {
    /// 0 is served first.
    pub(crate) niceness: u32,
    /// Its place among equal requests.
    pub(crate) arrival: Sequence,
    /// Since when it waited without a break: since its arrival, or later if it was away. Grants
    /// before that did not overtake it.
    pub(crate) requeued_at: Sequence,
    pub(crate) grant_number: Sequence,
    /// Whether a scope may have blocked it, so that the others were allowed to pass it.
    pub(crate) may_be_blocked: bool,
}

impl Stay {
    /// Whether the arrival number was certainly drawn for this request. A request that was sent again
    /// ranks by its age, with the number of the request before it, or with 0.
    pub(crate) fn has_own_arrival(&self) -> bool {
        self.arrival == self.requeued_at && self.arrival != Sequence(0)
    }
}

/// Counts the pairs in which a request left while one of a lower niceness waited.
pub(crate) fn priority_inversions(stays: &[Stay]) -> u64 {
    let mut grants = Tree::over(stays);
    let mut by_niceness = stays.to_vec();
    by_niceness.sort_unstable_by_key(|stay| std::cmp::Reverse(stay.niceness));
    let mut pairs = 0;
    for equals in by_niceness.chunk_by(|a, b| a.niceness == b.niceness) {
        // The tree has the grants of all requests of higher niceness.
        for victim in equals.iter().filter(|stay| !stay.may_be_blocked) {
            pairs += grants.between(victim.requeued_at, victim.grant_number);
        }
        for stay in equals {
            grants.insert(stay.grant_number);
        }
    }
    pairs
}

/// Counts the pairs of equal niceness in which the later arrival left while the other one waited.
pub(crate) fn fifo_inversions(stays: &[Stay]) -> u64 {
    let mut queues = stays.to_vec();
    // Sorted by grant, equal arrivals are not an inversion.
    queues.sort_unstable_by_key(|stay| (stay.niceness, stay.arrival, stay.grant_number));
    queues.reverse();
    let mut pairs = 0;
    for queue in queues.chunk_by(|a, b| a.niceness == b.niceness) {
        let mut grants = Tree::over(queue);
        // The tree has the grants of all later arrivals.
        for victim in queue {
            if !victim.may_be_blocked {
                pairs += grants.between(victim.requeued_at, victim.grant_number);
            }
            grants.insert(victim.grant_number);
        }
    }
    pairs
}

/// A Fenwick tree that counts grants by rank.
struct Tree {
    ranks: Vec<Sequence>,
    /// One-based: `counts[i]` covers the `i & -i` ranks up to `i`.
    counts: Vec<u64>,
}

impl Tree {
    fn over(stays: &[Stay]) -> Self {
        let mut ranks: Vec<_> = stays.iter().map(|stay| stay.grant_number).collect();
        ranks.sort_unstable();
        ranks.dedup();
        let counts = vec![0; ranks.len() + 1];
        Self { ranks, counts }
    }

    fn insert(&mut self, grant_number: Sequence) {
        let mut place = self.ranks.partition_point(|rank| *rank < grant_number) + 1;
        while let Some(count) = self.counts.get_mut(place) {
            *count += 1;
            place += place.isolate_lowest_one();
        }
    }

    /// Counts the inserted grants among the first `ranks` ranks.
    fn among_first(&self, ranks: usize) -> u64 {
        let mut place = ranks;
        let mut sum = 0;
        while place > 0 {
            sum += self.counts.get(place).copied().unwrap_or(0);
            place &= place - 1;
        }
        sum
    }

    /// Counts the inserted grants strictly between the two.
    fn between(&self, after: Sequence, before: Sequence) -> u64 {
        let upto = self.among_first(self.ranks.partition_point(|rank| *rank <= after));
        let below = self.among_first(self.ranks.partition_point(|rank| *rank < before));
        below.saturating_sub(upto)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn stay(niceness: u32, arrival: u64, grant_number: u64) -> Stay {
        Stay {
            niceness,
            arrival: Sequence(arrival),
            requeued_at: Sequence(arrival),
            grant_number: Sequence(grant_number),
            may_be_blocked: false,
        }
    }

    fn stays(all: &[(u32, u64, u64)]) -> Vec<Stay> {
        all.iter().map(|&(niceness, arrival, number)| stay(niceness, arrival, number)).collect()
    }

    fn pairs(stays: &[Stay], inverted: impl Fn(&Stay, &Stay) -> bool) -> u64 {
        let pairs = stays.iter().flat_map(|a| stays.iter().map(move |b| (a, b)));
        pairs.map(|(a, b)| u64::from(inverted(a, b))).sum()
    }

    fn naive_priority(stays: &[Stay]) -> u64 {
        pairs(stays, |a, b| {
            b.requeued_at < a.grant_number
                && a.grant_number < b.grant_number
                && b.niceness < a.niceness
        })
    }

    fn naive_fifo(stays: &[Stay]) -> u64 {
        let waited =
            |a: &Stay, b: &Stay| a.requeued_at < b.grant_number && b.grant_number < a.grant_number;
        pairs(stays, |a, b| a.niceness == b.niceness && a.arrival < b.arrival && waited(a, b))
    }

    #[test]
    fn an_urgent_request_that_waits_must_leave_first() {
        // The request of niceness 20 leaves at 3, and the urgent one has waited since 2.
        assert_eq!(priority_inversions(&stays(&[(20, 1, 3), (0, 2, 4)])), 1);
        // The urgent request arrived after the other one had left.
        assert_eq!(priority_inversions(&stays(&[(20, 1, 2), (0, 3, 4)])), 0);
        // The urgent request left first.
        assert_eq!(priority_inversions(&stays(&[(20, 1, 4), (0, 2, 3)])), 0);
    }

    #[test]
    fn each_pair_counts_once() {
        let two_victims = stays(&[(5, 1, 4), (0, 2, 5), (0, 3, 6)]);
        assert_eq!(priority_inversions(&two_victims), 2);
        let two_culprits = stays(&[(5, 1, 4), (20, 2, 5), (0, 3, 6)]);
        assert_eq!(priority_inversions(&two_culprits), 2);
    }

    #[test]
    fn equal_requests_must_leave_in_the_order_of_arrival() {
        assert_eq!(fifo_inversions(&stays(&[(5, 1, 3), (5, 2, 4)])), 0);
        assert_eq!(fifo_inversions(&stays(&[(5, 1, 4), (5, 2, 3)])), 1);
        assert_eq!(fifo_inversions(&stays(&[(5, 1, 6), (5, 2, 5), (5, 3, 4)])), 3);
        // Requests of different niceness are a matter of priority.
        assert_eq!(fifo_inversions(&stays(&[(5, 1, 4), (0, 2, 3)])), 0);
    }

    #[test]
    fn a_request_that_was_away_was_not_overtaken() {
        // It was away until 5. The others left at 3 and 4.
        let away = Stay { requeued_at: Sequence(5), ..stay(5, 1, 6) };
        let others = stays(&[(5, 2, 3), (20, 1, 4)]);
        let all = [others.as_slice(), &[away]].concat();
        assert_eq!((priority_inversions(&all), fifo_inversions(&all)), (0, 0));
        let waited = Stay { requeued_at: Sequence(1), ..away };
        let all = [others.as_slice(), &[waited]].concat();
        assert_eq!((priority_inversions(&all), fifo_inversions(&all)), (1, 1));
    }

    proptest! {
        #[test]
        fn both_counts_agree_with_the_naive_oracle(
            all in prop::collection::vec((0u32..4, 0u64..40, 0u64..10, 0u64..40), 0..60),
        ) {
            let stays: Vec<Stay> = all.iter().map(|&(niceness, arrival, away, grant_number)| {
                let requeued_at = Sequence(arrival + away);
                Stay { requeued_at, ..stay(niceness, arrival, grant_number) }
            }).collect();
            prop_assert_eq!(priority_inversions(&stays), naive_priority(&stays));
            prop_assert_eq!(fifo_inversions(&stays), naive_fifo(&stays));
        }
    }
}
