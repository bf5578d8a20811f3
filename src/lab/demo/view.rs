//! The live view of a run, as a page and as a line.

use super::DemoArgs;
use super::guarantees::name;
use super::output::Output;
use super::style;
use super::traffic::Kind;
use crate::connections::ConnectionSpec;
use crate::load::{Counts, Recorder};
use turnstile_cli::palette::{Ink, Palette};
use turnstile_cli::time;

/// The width of a bar, in characters.
const BAR_CELLS: u32 = 12;

/// Shows a run.
#[derive(Debug)]
pub(crate) struct View<'a> {
    args: &'a DemoArgs,
    specs: &'a [ConnectionSpec],
    recorder: &'a Recorder,
    output: Output,
    /// What was done to the cluster.
    remark: Option<String>,
    /// How long the run lasts.
    seconds: u32,
}

impl<'a> View<'a> {
    pub(crate) fn open(
        args: &'a DemoArgs,
        specs: &'a [ConnectionSpec],
        recorder: &'a Recorder,
    ) -> Self {
        let output = Output::open(args.json);
        let seconds = args.seconds;
        Self { args, specs, recorder, output, remark: None, seconds }
    }

    /// Shows the run until the future is dropped.
    pub(crate) async fn follow(&self) {
        loop {
            time::sleep(self.output.interval()).await;
            self.output.show(|palette| self.page(palette), || self.line());
        }
    }

    /// Shows from now on what was done to the cluster.
    pub(crate) fn remark(&mut self, remark: String) {
        self.output.write(&remark);
        self.remark = Some(remark);
    }

    /// Shows from now on that the run lasts so much longer than planned.
    pub(crate) fn prolong(&mut self, by: std::time::Duration) {
        self.seconds = self.args.seconds + u32::try_from(by.as_secs()).unwrap_or_default();
    }

    fn waiting(&self, kind: Kind, group: Option<usize>) -> u64 {
        let counts = self.recorder.counts(|class| {
            class.niceness == kind.niceness() && group.is_none_or(|group| group == class.group)
        });
        counts.waiting
    }

    fn line(&self) -> String {
        let Counts { granted, refused, .. } = self.recorder.counts(|_| true);
        let waiting = Kind::ALL.map(|kind| format!("{} {}", self.waiting(kind, None), kind.name()));
        format!(
            "{:>4} of {} s: {granted} granted, {refused} refused by the platforms, waiting: {}",
            self.recorder.now().as_secs(),
            self.seconds,
            waiting.join(", "),
        )
    }

    fn page(&self, palette: Palette) -> String {
        let DemoArgs { nodes, workers, seed, .. } = self.args;
        let seconds = self.seconds;
        let now = self.recorder.now();
        let millis = u32::try_from(now.as_millis()).unwrap_or(u32::MAX);
        let title = palette.paint(Ink::Strong, "turnstile demo");
        let bar = style::bar(millis.min(seconds * 1000), seconds * 1000, BAR_CELLS);
        let setup = format!("{nodes} nodes, {workers} workers, seed {seed}");
        let columns = format!(
            " {:<21}{:<14}{:>7}  {:<22}{:>7}{:>7}{:>8}{:>8}",
            "connection",
            "limit",
            "granted",
            "rolling window",
            "urgent",
            "normal",
            "garbage",
            "refused"
        );
        let mut page = format!(
            " {title}  {:5.1} of {seconds} s  {bar}  {}\n\n{}\n",
            now.as_secs_f64(),
            palette.paint(Ink::Faint, &setup),
            palette.paint(Ink::Faint, &columns)
        );
        for (group, spec) in self.specs.iter().enumerate() {
            page.push_str(&self.rows(palette, group, spec));
        }
        let Counts { granted, refused, waiting, .. } = self.recorder.counts(|_| true);
        let rate = f64::from(u32::try_from(granted).unwrap_or(u32::MAX)) / now.as_secs_f64();
        page.push_str(&format!(
            "\n {granted} granted, {rate:.0} a second   {waiting} waiting   {} refused by the \
             platforms\n",
            refusals(palette, refused, 0)
        ));
        if let Some(remark) = &self.remark {
            page.push_str(&format!(" {}\n", palette.paint(Ink::Notable, remark)));
        }
        let hint = " urgent, normal, garbage: requests that wait now.  Ctrl-C ends the run and \
                    judges it.";
        page + &format!("{}\n", palette.paint(Ink::Faint, hint))
    }

    /// One row for each limit. The first one has the numbers of the connection, too.
    fn rows(&self, palette: Palette, group: usize, spec: &ConnectionSpec) -> String {
        let Counts { granted, refused, .. } = self.recorder.counts(|class| class.group == group);
        let mut rows = String::new();
        for (number, limit) in spec.limits.iter().enumerate() {
            let started = self.recorder.started_within(limit.window, group);
            let started = u32::try_from(started).unwrap_or(u32::MAX);
            let most = limit.requests.get();
            let ink = if started >= most { Ink::Good } else { Ink::Notable };
            let bar = palette.paint(ink, &style::bar(started, most, BAR_CELLS));
            let share = format!("{:<9}", format!("{started}/{most}"));
            let share = palette.paint(Ink::Faint, &share);
            let limit = style::limit(limit);
            if number > 0 {
                rows.push_str(&format!(" {:<21}{limit:<14}{:>7}  {bar} {share}\n", "", ""));
                continue;
            }
            let name = name(spec);
            rows.push_str(&format!(" {name:<21}{limit:<14}{granted:>7}  {bar} {share}"));
            for (kind, width) in Kind::ALL.into_iter().zip([7, 7, 8]) {
                let waiting = self.waiting(kind, Some(group));
                let ink = if waiting == 0 { Ink::Faint } else { Ink::Strong };
                rows.push_str(&palette.paint(ink, &format!("{waiting:>width$}")));
            }
            rows.push_str(&format!("{}\n", refusals(palette, refused, 8)));
        }
        rows
    }
}

fn refusals(palette: Palette, refused: u64, width: usize) -> String {
    let ink = if refused == 0 { Ink::Good } else { Ink::Bad };
    palette.paint(ink, &format!("{refused:>width$}"))
}
