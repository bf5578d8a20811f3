//! Numbers of requests with their total costs.

use std::ops::{Add, Sub};

use crate::model::cost::Cost;
use crate::model::rate::Niceness;

/// A number of requests, and their total cost.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Load {
    pub count: usize,
    pub cost: Cost,
}

impl Load {
    /// One request.
    pub(super) const fn of(cost: Cost) -> Self {
        Self { count: 1, cost }
    }

    /// The fraction `part / whole` of this load, and at most the whole load.
    pub(super) fn part(self, part: u64, whole: u64) -> Self {
        self.scaled(part.min(whole), whole)
    }

    /// This load multiplied by `times / per`.
    pub(super) fn scaled(self, times: u64, per: u64) -> Self {
        let of = |amount: u64| {
            let scaled = u128::from(amount) * u128::from(times) / u128::from(per.max(1));
            u64::try_from(scaled).unwrap_or(u64::MAX)
        };
        let Cost { units, tokens, input_tokens, output_tokens } = self.cost;
        let [units, tokens, input_tokens, output_tokens] =
            [units, tokens, input_tokens, output_tokens].map(of);
        let count = usize::try_from(of(self.count as u64)).unwrap_or(usize::MAX);
        Self { count, cost: Cost { units, tokens, input_tokens, output_tokens } }
    }
}

impl Add for Load {
    type Output = Self;

    #[inline]
    fn add(self, other: Self) -> Self {
        Self { count: self.count + other.count, cost: self.cost + other.cost }
    }
}

/// Saturates at zero.
impl Sub for Load {
    type Output = Self;

    #[inline]
    fn sub(self, other: Self) -> Self {
        Self { count: self.count.saturating_sub(other.count), cost: self.cost - other.cost }
    }
}

/// A load for each niceness that has one, highest priority first.
#[derive(Debug, Clone, Default)]
pub(super) struct Loads(Vec<(Niceness, Load)>);

impl Loads {
    pub(super) fn add(&mut self, niceness: Niceness, load: Load) {
        let position = self.0.partition_point(|(of, _)| *of < niceness);
        match self.0.get_mut(position).filter(|(of, _)| *of == niceness) {
            Some((_, sum)) => *sum = *sum + load,
            None if load.count == 0 => {}
            None => self.0.insert(position, (niceness, load)),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Niceness, Load)> {
        self.0.iter().copied()
    }

    /// The sum of the loads up to and including this niceness.
    pub(super) fn up_to(&self, niceness: Niceness) -> Load {
        let counted = self.iter().take_while(|(of, _)| *of <= niceness);
        counted.fold(Load::default(), |sum, (_, load)| sum + load)
    }

    pub(super) fn total(&self) -> Load {
        self.up_to(Niceness::new(u32::MAX))
    }
}

impl FromIterator<(Niceness, Load)> for Loads {
    fn from_iter<I: IntoIterator<Item = (Niceness, Load)>>(loads: I) -> Self {
        let mut all = Self::default();
        for (niceness, load) in loads {
            all.add(niceness, load);
        }
        all
    }
}
