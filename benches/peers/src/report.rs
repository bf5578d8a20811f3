//! The table of results.

use std::collections::BTreeSet;
use std::fmt;

use crate::limiter::Limiter;
use crate::load::{LOADS, Load, Sample};

/// All samples, in the order in which they were measured.
#[derive(Debug, Default)]
pub struct Report(Vec<(&'static Load, Limiter, Sample)>);

impl Report {
    pub fn add(&mut self, load: &'static Load, limiter: Limiter, sample: Sample) {
        self.0.push((load, limiter, sample));
    }

    /// The limiters, each once.
    pub fn limiters(&self) -> BTreeSet<Limiter> {
        self.0.iter().map(|&(_, limiter, _)| limiter).collect()
    }

    /// The median of a value over all rounds, with the smallest and the largest.
    pub fn spread(
        &self,
        load: &Load,
        limiter: Limiter,
        value: impl Fn(&Sample) -> f64,
    ) -> [f64; 3] {
        spread(self.samples(load, limiter).map(value).collect())
    }

    /// The decisions per second, compared with the peer in the same round.
    fn ratio(&self, load: &Load, limiter: Limiter) -> [f64; 3] {
        let peers = self.samples(load, limiter.peer(load));
        let ratio = |(own, peer): (&Sample, &Sample)| own.per_second / peer.per_second;
        spread(self.samples(load, limiter).zip(peers).map(ratio).collect())
    }

    fn samples(&self, load: &Load, limiter: Limiter) -> impl Iterator<Item = &Sample> {
        let is_wanted =
            move |entry: &&(&Load, Limiter, Sample)| entry.0 == load && entry.1 == limiter;
        self.0.iter().filter(is_wanted).map(|(_, _, sample)| sample)
    }
}

/// The median, the smallest and the largest value; NaN without any.
fn spread(mut values: Vec<f64>) -> [f64; 3] {
    values.sort_by(f64::total_cmp);
    let at = |index: usize| values.get(index).copied().unwrap_or(f64::NAN);
    [at(values.len() / 2), at(0), at(values.len().saturating_sub(1))]
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for load in LOADS.iter().filter(|load| self.0.iter().any(|entry| entry.0 == *load)) {
            let against = if load.in_node { "against BullMQ" } else { "against Redis" };
            writeln!(
                f,
                "\n{:40}{:>12}{:>24}{:>12}{:>16}",
                load.name, "decisions/s", against, "median", "CPU of servers"
            )?;
            for limiter in self.limiters().into_iter().filter(|limiter| limiter.takes(load)) {
                let [per_second, ..] = self.spread(load, limiter, |sample| sample.per_second);
                let [ratio, least, most] = self.ratio(load, limiter);
                let [median, ..] =
                    self.spread(load, limiter, |sample| sample.median.as_secs_f64() * 1e3);
                let processor = |sample: &Sample| {
                    let decisions = u32::try_from(sample.decisions.max(1)).unwrap_or(u32::MAX);
                    (sample.processor_time / decisions).as_secs_f64() * 1e6
                };
                let [processor, ..] = self.spread(load, limiter, processor);
                let ratio = if ratio.is_nan() {
                    "no peer".to_owned()
                } else {
                    format!("{ratio:.2} ({least:.2} to {most:.2})")
                };
                writeln!(
                    f,
                    "{:40}{per_second:>12.0}{ratio:>24}{median:>9.2} ms{processor:>13.0} µs",
                    limiter.name()
                )?;
            }
        }
        Ok(())
    }
}
