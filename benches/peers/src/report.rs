//! The samples of all rounds, and their medians.

use crate::row::{Row, Version};
use crate::sample::{Figure, Sample};

/// The part by which a row may be worse than a former build.
const TOLERANCE: f64 = 0.1;

/// The standard score below which 95 % of a normal distribution lie.
const STANDARD_SCORE: f64 = 1.645;

/// Each row with one sample for each round, in the order of the first round.
#[derive(Debug, Default)]
pub struct Report(Vec<(Row, Vec<Sample>)>);

/// The values of all rounds, in short.
#[derive(Debug, Clone, Copy)]
pub struct Spread {
    pub median: f64,
    /// The bounds of the median's 90 % confidence interval. With fewer than 8 rounds, they are the
    /// least and the greatest value.
    pub low: f64,
    pub high: f64,
    pub rounds: usize,
}

impl Report {
    pub fn add(&mut self, row: Row, sample: Sample) {
        match self.0.iter_mut().find(|(known, _)| *known == row) {
            Some((_, samples)) => samples.push(sample),
            None => self.0.push((row, vec![sample])),
        }
    }

    /// The measured rows, in one list for each load. No list is empty.
    pub fn rows_by_load(&self) -> impl Iterator<Item = Vec<Row>> {
        let groups = self.0.chunk_by(|(one, _), (other, _)| one.load == other.load);
        groups.map(|group| group.iter().map(|&(row, _)| row).collect())
    }

    /// The median of a figure over all rounds; NaN if the row was not measured.
    pub fn median(&self, row: Row, figure: Figure) -> f64 {
        Spread::of(self.values(row, figure)).map_or(f64::NAN, |spread| spread.median)
    }

    /// The figure of a row, divided by that of each measured reference in the same round.
    pub fn ratios(&self, row: Row) -> impl Iterator<Item = (Row, Spread)> {
        let values = move |row: Row| self.values(row, row.load.figure);
        row.references().filter_map(move |reference| {
            let ratios = values(row).zip(values(reference)).map(|(own, other)| own / other);
            Some((reference, Spread::of(ratios)?))
        })
    }

    /// Whether more rounds are needed to tell if the present build of a row is worse than one of
    /// its former builds by more than the tolerance.
    pub fn is_undecided(&self, row: Row) -> bool {
        let worst = if row.load.figure.is_worse(0.0) { 1.0 - TOLERANCE } else { 1.0 + TOLERANCE };
        self.ratios(Row { version: Version::Now, ..row }).any(|(reference, spread)| {
            reference.version != Version::Now && (spread.low..=spread.high).contains(&worst)
        })
    }

    fn values(&self, row: Row, figure: Figure) -> impl Iterator<Item = f64> {
        let entry = self.0.iter().find(|(known, _)| *known == row);
        entry.into_iter().flat_map(|(_, samples)| samples).map(move |sample| figure.of(sample))
    }
}

impl Spread {
    fn of(values: impl Iterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.collect();
        values.sort_by(f64::total_cmp);
        let rounds = values.len();
        let last = rounds.checked_sub(1)?;
        let median = values[last / 2].midpoint(values[rounds / 2]);
        // The number of values below the true median is binomial, whatever their distribution.
        let count = rounds as f64;
        let outside = ((count - 1.0 - STANDARD_SCORE * count.sqrt()) / 2.0) as usize;
        Some(Self { median, low: values[outside], high: values[last - outside], rounds })
    }
}
