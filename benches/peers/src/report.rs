//! The samples of all rounds, and their medians.

use crate::row::Row;
use crate::sample::{Figure, Sample};

/// Each row with one sample for each round, in the order of the first round.
#[derive(Debug, Default)]
pub struct Report(Vec<(Row, Vec<Sample>)>);

/// The values of all rounds, in short.
#[derive(Debug, Clone, Copy)]
pub struct Spread {
    pub median: f64,
    pub least: f64,
    pub most: f64,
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

    fn values(&self, row: Row, figure: Figure) -> impl Iterator<Item = f64> {
        let entry = self.0.iter().find(|(known, _)| *known == row);
        entry.into_iter().flat_map(|(_, samples)| samples).map(move |sample| figure.of(sample))
    }
}

impl Spread {
    fn of(values: impl Iterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.collect();
        values.sort_by(f64::total_cmp);
        let (&least, &most) = values.first().zip(values.last())?;
        let median = values[(values.len() - 1) / 2].midpoint(values[values.len() / 2]);
        Some(Self { median, least, most })
    }
}
