//! The live page: what each client may use over time.

use super::clients::{Client, name};
use super::{CLIENTS, Remark, Run, STEPS};
use turnstile_cli::palette::{Ink, Palette};

/// The calls per second of a full bar: a little more than what each of the first clients gets. The
/// very first one has the whole limit for a moment, next to which the others would be flat.
const FULL: f64 = 28.0;

/// A rate in eighths of [`FULL`].
const LEVELS: [char; 9] = ['·', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

impl Run<'_> {
    pub(super) fn page(&self, palette: Palette) -> String {
        let seconds = self.clock.elapsed().as_secs_f64();
        let title = format!("turnstile demo --allocation  {seconds:.1} of {} s", self.args.seconds);
        let remark = self.remarks.last().map_or("", |remark| &remark.text);
        format!(
            " {}  {}\n\n{}\n {}\n",
            palette.paint(Ink::Strong, &title),
            palette.paint(Ink::Notable, remark),
            chart(&self.clients.all, &self.remarks, palette),
            palette.paint(Ink::Faint, "Ctrl-C ends the run and judges it.")
        )
    }

    pub(super) fn line(&self) -> String {
        let rates = self.clients.all.iter().map(|client| client.rate);
        let (lowest, highest) = rates
            .clone()
            .filter(|rate| *rate > 0.0)
            .fold((f64::INFINITY, 0.0_f64), |(lowest, highest), rate| {
                (lowest.min(rate), highest.max(rate))
            });
        format!(
            "{:>4} of {} s: {} of {CLIENTS} clients may make {lowest:.1} to {highest:.1} calls per \
             second, {:.0} together",
            self.clock.elapsed().as_secs(),
            self.args.seconds,
            rates.clone().filter(|rate| *rate > 0.0).count(),
            rates.sum::<f64>()
        )
    }
}

/// A row for each client, with its share at each step.
pub(super) fn chart(clients: &[Client], remarks: &[Remark], palette: Palette) -> String {
    let mut marks = " ".repeat(usize::try_from(STEPS).unwrap_or_default());
    for (number, remark) in (1..).zip(remarks) {
        let at = usize::try_from(remark.step.saturating_sub(1)).unwrap_or_default();
        marks.replace_range(at..=at, &format!("{number}"));
    }
    let mut chart = palette.paint(Ink::Faint, &format!(" {:<10}{marks}{:>8}", "", "calls/s"));
    chart.push('\n');
    for (number, client) in (1..).zip(clients) {
        let levels: String = client.history.iter().map(|rate| level(*rate)).collect();
        let missing = marks.len().saturating_sub(client.history.len());
        let name = name(number);
        let rate = client.rate;
        chart.push_str(&format!(" {name:<10}{levels}{:missing$}{rate:>8.1}\n", ""));
    }
    chart
}

fn level(rate: f64) -> char {
    let levels = (1_u32..).zip(LEVELS.into_iter().skip(1));
    let reached = levels.take_while(|(eighth, _)| rate * 8.0 > FULL * f64::from(eighth - 1));
    reached.last().map_or('·', |(_, level)| level)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_shows_the_part_of_a_full_bar() {
        let levels: String = [0.0, 0.1, 3.5, 14.0, 14.1, 28.0, 400.0].map(level).iter().collect();
        assert_eq!(levels, "·▁▁▄▅██");
    }

    #[test]
    fn the_chart_marks_what_was_done() {
        let client = Client { rate: 28.0, history: vec![14.0, 28.0], ..Client::default() };
        let remarks = [Remark { step: 2, text: String::new() }];
        let chart = chart(&[client], &remarks, Palette::PLAIN);
        let lines: Vec<&str> = chart.lines().collect();
        assert_eq!(lines[0].find('1'), Some(12));
        assert!(lines[1].starts_with(" client-01 ▄█ ") && lines[1].ends_with(" 28.0"), "{chart}");
    }
}
