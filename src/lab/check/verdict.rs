//! The guarantees, and what a history shows of each.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};
use std::time::Duration;

use serde::Serialize;

use super::attempts::{Attempt, ConnectionHistory, History};
use super::failover::Failover;
use super::gap::{self, Gap};
use super::history::Machine;
use super::usage::{SteadyUsage, Usage};
use super::{answer, following, headroom, limit, places, progress, quota, scopes, tickets, turn};
use crate::platform::PlatformAnswer;
use turnstile_cli::palette::{Ink, Palette};

/// How many findings of one guarantee are shown.
const SHOWN: usize = 5;

/// Something that contradicts a guarantee.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Finding {
    /// When, by the clock of the history. `None` for a sum.
    pub(super) at: Option<Duration>,
    pub(super) what: String,
    pub(super) times: u64,
}

impl Finding {
    pub(crate) const fn new(at: Duration, what: String) -> Self {
        Self { at: Some(at), what, times: 1 }
    }

    /// A finding about the whole run.
    pub(crate) const fn overall(what: String) -> Self {
        Self { at: None, what, times: 1 }
    }
}

/// What a history shows of a guarantee, or of all of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Outcome {
    Holds,
    Inconclusive,
    Violated,
}

/// One guarantee.
#[derive(Debug, Clone)]
pub(crate) struct Guarantee {
    pub(crate) name: &'static str,
    /// What was found, in a sentence.
    pub(crate) summary: String,
    pub(crate) violations: Vec<Finding>,
    /// Why it could not be judged.
    pub(crate) doubt: Option<String>,
}

impl Guarantee {
    /// A guarantee that depends on time. A busy machine may cause what contradicts it.
    pub(crate) fn timed(
        name: &'static str,
        violations: Vec<Finding>,
        machine: Option<&Machine>,
    ) -> Self {
        let busy = machine.filter(|machine| machine.is_busy() && !violations.is_empty());
        let doubt = busy.map(|machine| {
            format!(
                "not judged, because this machine is busy: timers were {:.1} ms late on average, \
                 {:.0} ms at most, and a write to disk took up to {:.0} ms",
                machine.mean_delay_seconds * 1000.0,
                machine.max_delay_seconds * 1000.0,
                machine.slowest_write_seconds * 1000.0
            )
        });
        let violations = if doubt.is_some() { Vec::new() } else { violations };
        Self { name, summary: String::new(), violations, doubt }
    }

    /// Adds violations that no busy machine explains.
    fn and(mut self, violations: impl IntoIterator<Item = Finding>) -> Self {
        self.violations.extend(violations);
        self
    }

    /// Sums up as the number of violations and what they are.
    fn counted(self, what: &str) -> Self {
        Self { summary: format!("{} {what}", self.count()), ..self }
    }

    /// How many times it was violated.
    pub(crate) fn count(&self) -> u64 {
        self.violations.iter().map(|finding| finding.times).sum()
    }

    pub(crate) fn outcome(&self) -> Outcome {
        match (self.violations.is_empty(), &self.doubt) {
            (false, _) => Outcome::Violated,
            (true, Some(_)) => Outcome::Inconclusive,
            (true, None) => Outcome::Holds,
        }
    }

    /// A line with the result, and one for each of the first violations.
    pub(crate) fn page(&self, palette: Palette) -> String {
        let (ink, word) = match self.outcome() {
            Outcome::Holds => (Ink::Good, "PASS"),
            Outcome::Inconclusive => (Ink::Notable, "----"),
            Outcome::Violated => (Ink::Bad, "FAIL"),
        };
        let said = [Some(self.summary.as_str()), self.doubt.as_deref()];
        let said = said.into_iter().flatten().collect::<Vec<_>>().join("; ");
        let mut page = format!("  {}  {:<12} {said}\n", palette.paint(ink, word), self.name);
        for Finding { at, what, .. } in self.violations.iter().take(SHOWN) {
            let at = at.map(|at| format!("at {:.6} s  ", at.as_secs_f64())).unwrap_or_default();
            page.push_str(&format!("          {at}{what}\n"));
        }
        if let Some(more) = self.violations.len().checked_sub(SHOWN + 1) {
            page.push_str(&format!("          and {} more\n", more + 1));
        }
        page
    }
}

/// Everything that a history shows.
#[derive(Debug, Default)]
pub(crate) struct Verdict {
    pub(crate) guarantees: Vec<Guarantee>,
    /// By connection, where a time without disturbance was long enough.
    pub(crate) steady_usage: BTreeMap<String, SteadyUsage>,
    /// One for each fault that was not repaired.
    pub(crate) failovers: Vec<Failover>,
    pub(crate) machine: Option<Machine>,
    requests: usize,
    granted: usize,
    connections: usize,
    faults: usize,
    longest_gap: Option<Gap>,
    usage: Usage,
    doubts: Vec<String>,
}

/// A verdict for programs.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Summary {
    verdict: Outcome,
    requests: usize,
    pub(super) granted: usize,
    connections: usize,
    faults: usize,
    over_the_limit: u64,
    priority_inversions: u64,
    fifo_inversions: u64,
    unanswered: u64,
    duplicates: u64,
    wasted: u64,
    stalls: u64,
    longest_gap_seconds: Option<f64>,
    waste_percent: Option<f64>,
    inconclusive_because: Vec<String>,
}

/// All guarantees. `pauses` are the gaps that are too long.
fn guarantees(history: &History, granted: usize, pauses: Vec<Finding>) -> Vec<Guarantee> {
    let connections = &history.connections;
    let all = |find: &dyn Fn(&ConnectionHistory) -> Vec<Finding>| {
        connections.iter().flat_map(find).collect::<Vec<_>>()
    };
    let in_scopes_too = |find: &dyn Fn(&ConnectionHistory) -> Vec<Finding>| {
        all(&|connection| {
            let of_scopes = scopes::histories(connection).flat_map(|scope| find(&scope));
            find(connection).into_iter().chain(of_scopes).collect()
        })
    };
    let timed = |name, findings| Guarantee::timed(name, findings, history.machine.as_ref());
    let attempts = || connections.iter().flat_map(|connection| &connection.attempts);
    let is_late = |answer: Option<PlatformAnswer>| answer == Some(PlatformAnswer::RefusedLate);
    let late = match attempts().filter(|attempt| is_late(attempt.platform)).count() {
        0 => String::new(),
        late => format!(
            "; the platforms refused {late} more because this machine stopped a process between \
             its slot and its call for longer than the guard"
        ),
    };
    let (priority, fifo): (Vec<_>, Vec<_>) =
        connections.iter().map(turn::inversions).map(|[priority, fifo]| (priority, fifo)).unzip();
    let passed_over = all(&|connection| turn::passed_over(history, connection));
    let overdrawn = in_scopes_too(&|connection| quota::overdrawn(history, connection));
    let over_counts = in_scopes_too(&|connection| following::early_starts(history, connection));
    vec![
        timed("limit", [in_scopes_too(&limit::early_starts), overdrawn, over_counts].concat())
            .and(in_scopes_too(&places::overbooked))
            .and(all(&limit::refused_calls))
            .counted(&format!("of {granted} calls were over a limit{late}")),
        timed("priority", [passed_over, in_scopes_too(&headroom::taken_reserves)].concat())
            .and(priority.into_iter().flatten())
            .counted("times a more urgent request was passed over"),
        timed("order", Vec::new())
            .and(fifo.into_iter().flatten())
            .and(all(&tickets::lost_places))
            .counted("times the later of two equal requests left first"),
        timed("answer", Vec::new())
            .and(all(&answer::forgotten))
            .and(all(&|connection| answer::unanswered(history, connection)))
            .counted("requests were not answered in time"),
        timed("once", Vec::new())
            .and(all(&|connection| answer::repeated(history, connection)))
            .counted("requests were answered, charged or run again"),
        timed("no waste", pauses)
            .counted("connections paused although a request waited and there was room"),
        timed("progress", all(&|connection| progress::stalls(history, connection)))
            .counted("times a request stalled although all its limits had room for it"),
    ]
}

/// Judges a history.
pub(super) fn judge(history: &History) -> Verdict {
    let connections = &history.connections;
    let attempts = || connections.iter().flat_map(|connection| &connection.attempts);
    let granted = attempts().filter(|attempt| attempt.grant().is_some()).count();
    let (gaps, pauses): (Vec<_>, Vec<_>) = connections
        .iter()
        .map(|connection| gap::longest(history, connection))
        .map(|longest| (longest.gap, longest.finding))
        .unzip();
    let guarantees = guarantees(history, granted, pauses.into_iter().flatten().collect());
    let mut doubts: Vec<String> = Vec::new();
    if granted == 0 {
        doubts.push("nothing was granted".to_owned());
    }
    if history.ended_at.is_none() {
        doubts.push("the history has no end: a request without an answer may get one".to_owned());
    }
    let missed = history.missed_faults.iter();
    doubts.extend(missed.map(|what| format!("the fault {what:?} did not take effect")));
    doubts.extend(guarantees.iter().filter_map(|guarantee| {
        guarantee.doubt.as_ref().map(|doubt| format!("{}: {doubt}", guarantee.name))
    }));
    // Free slots of a connection are no waste while its requests wait for their scopes, for
    // places, for a quota or for a platform's budget.
    let is_plain = |attempt: &Attempt| attempt.scopes.is_empty() && !attempt.limits.is_empty();
    let plain = || {
        connections.iter().filter(|connection| {
            connection.has_only_windows() && connection.attempts.iter().all(is_plain)
        })
    };
    let usage = |connection| Usage::between(connection, Duration::ZERO, Duration::MAX);
    let steady = |connection: &ConnectionHistory| {
        Some((connection.name.clone(), SteadyUsage::of(history, connection)?))
    };
    let lasting = history.faults.iter().filter(|fault| fault.until_nanos.is_none());
    Verdict {
        guarantees,
        steady_usage: plain().filter_map(steady).collect(),
        failovers: lasting.map(|fault| Failover::after(fault, history)).collect(),
        machine: history.machine,
        requests: attempts().count(),
        granted,
        connections: connections.len(),
        faults: history.faults.len(),
        longest_gap: gaps.into_iter().flatten().max(),
        usage: plain().map(usage).fold(Usage::default(), Usage::and),
        doubts,
    }
}

impl Verdict {
    /// Whether all guarantees hold.
    pub(crate) fn outcome(&self) -> Outcome {
        let worst = self.guarantees.iter().map(Guarantee::outcome).max().unwrap_or(Outcome::Holds);
        let doubts = if self.doubts.is_empty() { Outcome::Holds } else { Outcome::Inconclusive };
        worst.max(doubts)
    }

    /// How many times the guarantee of this name was violated.
    pub(crate) fn count(&self, name: &str) -> u64 {
        let named = self.guarantees.iter().find(|guarantee| guarantee.name == name);
        named.map_or(0, Guarantee::count)
    }

    fn waste_percent(&self) -> Option<f64> {
        self.usage.is_known().then(|| 100.0 * self.usage.free_share())
    }

    pub(crate) fn summary(&self) -> Summary {
        Summary {
            verdict: self.outcome(),
            requests: self.requests,
            granted: self.granted,
            connections: self.connections,
            faults: self.faults,
            over_the_limit: self.count("limit"),
            priority_inversions: self.count("priority"),
            fifo_inversions: self.count("order"),
            unanswered: self.count("answer"),
            duplicates: self.count("once"),
            wasted: self.count("no waste"),
            stalls: self.count("progress"),
            longest_gap_seconds: self.longest_gap.map(|gap| gap.length.as_secs_f64()),
            waste_percent: self.waste_percent(),
            inconclusive_because: self.doubts.clone(),
        }
    }
}

impl Display for Verdict {
    fn fmt(&self, to: &mut Formatter<'_>) -> fmt::Result {
        let Self { requests, granted, connections, faults, .. } = self;
        writeln!(
            to,
            "{requests} requests on {connections} connections, {granted} granted, {faults} faults\n"
        )?;
        for guarantee in &self.guarantees {
            write!(to, "{}", guarantee.page(Palette::PLAIN))?;
        }
        if let Some(gap) = self.longest_gap {
            let seconds = gap.length.as_secs_f64();
            writeln!(to, "\nlongest time without a grant although there was room: {seconds:.3} s")?;
        }
        if let Some(percent) = self.waste_percent() {
            writeln!(to, "free slots while requests waited: {percent:.1} %")?;
        }
        for doubt in &self.doubts {
            writeln!(to, "inconclusive: {doubt}")?;
        }
        let words = match self.outcome() {
            Outcome::Holds => "every guarantee holds",
            Outcome::Violated => "a guarantee was violated",
            Outcome::Inconclusive => {
                "no guarantee was violated, but the history does not show that all hold"
            }
        };
        writeln!(to, "\n{words}")
    }
}
