//! The results of a run, as the final page.

use std::time::Duration;

use super::conclusion::Conclusion;
use super::guarantees::name;
use super::style;
use super::traffic::{Kind, SATURATED_UP_TO, is_saturated};
use super::{DemoArgs, Killed};
use crate::check::{Usage, Verdict};
use crate::connections::ConnectionSpec;
use crate::load::{Class, Recorder};
use turnstile_cli::palette::{Ink, Palette};

/// Everything that is known about a run.
#[derive(Debug)]
pub(crate) struct Results<'a> {
    pub(crate) args: &'a DemoArgs,
    pub(crate) specs: &'a [ConnectionSpec],
    pub(crate) recorder: &'a Recorder,
    pub(crate) verdict: &'a Verdict,
    pub(super) conclusion: &'a Conclusion,
    pub(crate) killed: Option<Killed>,
    pub(crate) lasted: Duration,
}

impl Results<'_> {
    pub(crate) fn page(&self, palette: Palette) -> String {
        let DemoArgs { nodes, workers, seed, gateway, .. } = self.args;
        let seconds = self.lasted.as_secs_f64();
        let title = format!(
            "turnstile demo{}: {seconds:.1} s, {nodes} nodes, {workers} workers, seed {seed}",
            if *gateway { " with plain HTTP" } else { "" }
        );
        format!(
            "{}\n\n{}\n{}\n{}",
            palette.paint(Ink::Strong, &title),
            self.connections(palette),
            self.waits(palette),
            self.conclusion.page(palette)
        )
    }

    fn connections(&self, palette: Palette) -> String {
        let columns = format!(
            "  {:<22}{:<29}{:>8}{:>9}{:>13}{:>10}",
            "connection", "limits", "granted", "refused", "utilisation", "expected"
        );
        let mut page = format!("{}\n", palette.paint(Ink::Faint, &columns));
        for (group, spec) in self.specs.iter().enumerate() {
            let limits: Vec<_> = spec.limits.iter().map(style::limit).collect();
            let counts = self.recorder.counts(|class| class.group == group);
            let (used, expected) = match self.usage(spec) {
                Some(usage) => {
                    (format!("{:.4}", usage.used_share()), format!("{:.4}", expected(usage)))
                }
                None if is_saturated(spec) => ("too short".to_owned(), String::new()),
                None => (String::new(), String::new()),
            };
            let row = format!(
                "  {:<22}{:<29}{:>8}{:>9}{used:>13}{expected:>10}",
                name(spec),
                limits.join(" and "),
                counts.granted,
                counts.refused
            );
            page.push_str(&format!("{}\n", row.trim_end()));
        }
        let total = self.recorder.counts(|_| true);
        let sum = format!("  {:<51}{:>8}{:>9}", "together", total.granted, total.refused);
        let waiting = format!("  {:<51}{:>8}", "still waiting at the end", total.cancelled);
        page + &format!("{}\n{waiting}\n", palette.paint(Ink::Strong, &sum))
    }

    /// The usage of a saturated connection, if the run was long enough.
    pub(super) fn usage(&self, spec: &ConnectionSpec) -> Option<&Usage> {
        let steady = self.verdict.steady_usage.get(&name(spec)).filter(|_| is_saturated(spec));
        steady.map(|steady| &steady.total)
    }

    fn waits(&self, palette: Palette) -> String {
        let heads = Kind::ALL
            .map(|kind| format!("{:>19}", format!("{} ({})", kind.name(), kind.niceness())));
        let kinds = format!("  {:<25}{}", "seconds in the queue", heads.concat());
        let quantiles = format!("{:>10}{:>9}", "p50", "p99").repeat(Kind::ALL.len());
        let quantiles = format!("  {:<25}{quantiles}", "");
        let [kinds, quantiles] = [kinds, quantiles].map(|line| palette.paint(Ink::Faint, &line));
        let mut page = format!("{kinds}\n{quantiles}\n");
        let row = |name: &str, is_meant: &dyn Fn(usize) -> bool| {
            let cells = Kind::ALL.map(|kind| match self.wait(kind, is_meant) {
                Some(waits) => {
                    let [p50, p99] = waits.map(style::seconds);
                    format!("{p50:>10}{p99:>9}")
                }
                None => format!("{:>10}{:>9}", "-", "-"),
            });
            format!("  {name:<25}{}", cells.concat())
        };
        for (group, spec) in self.specs.iter().enumerate().filter(|(_, spec)| is_saturated(spec)) {
            page.push_str(&format!("{}\n", row(&name(spec), &|other| other == group)));
        }
        let sum = row("all with short windows", &|group| self.has_short_windows(group));
        page + &format!("{}\n", palette.paint(Ink::Strong, &sum))
    }

    /// A long window delays urgent and other requests alike, which shows nothing about priority.
    pub(super) fn has_short_windows(&self, group: usize) -> bool {
        let limits = self.specs.get(group).map(|spec| &spec.limits);
        limits.is_some_and(|limits| limits.iter().all(|limit| limit.window <= SATURATED_UP_TO))
    }

    /// The median and the 99th percentile of the waits of one kind, if any request was granted.
    fn wait(&self, kind: Kind, is_meant: &dyn Fn(usize) -> bool) -> Option<[Duration; 2]> {
        let is_meant = |class: Class| class.niceness == kind.niceness() && is_meant(class.group);
        let waits = self.recorder.waits(is_meant);
        let quantiles =
            [0.5, 0.99].map(|quantile| Duration::from_micros(waits.value_at_quantile(quantile)));
        (!waits.is_empty()).then_some(quantiles)
    }
}

/// The utilisation without any free slot: the rest is reserved for deliveries and margins.
pub(super) fn expected(usage: &Usage) -> f64 {
    usage.used_share() + usage.spare_share()
}
