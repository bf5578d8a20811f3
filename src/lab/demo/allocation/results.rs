//! What a run has shown: guarantees, the chart, and the same as JSON.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;

use super::chart::chart;
use super::clients::{Client, name};
use super::{CLIENTS, Remark};
use crate::check::history::Machine;
use crate::check::{Finding, Guarantee, Outcome};
use crate::demo::conclusion::{Conclusion, Utilisation};
use crate::demo::{DemoArgs, Killed};
use crate::platform::ConnectionReport;
use turnstile_cli::palette::{Ink, Palette};

/// The part of the limit that steady clients are expected to use at least.
const LEAST_USED: f64 = 0.78;

/// How long clients must be steady, so that their calls show how much they use.
const SHORTEST_STEADY: Duration = Duration::from_secs(3);

/// By how much the shares of equal clients may differ.
const LARGEST_DIFFERENCE: f64 = 0.02;

/// The moment when the clients became steady.
#[derive(Debug, Clone, Copy)]
pub(super) struct Steady {
    pub(super) since: Duration,
    /// How many calls the platform had accepted by then.
    pub(super) accepted: u64,
}

/// Everything that is known about a run.
#[derive(Debug)]
pub(super) struct Results<'a> {
    pub(super) args: &'a DemoArgs,
    pub(super) clients: &'a [Client],
    pub(super) remarks: Vec<Remark>,
    pub(super) killed: Option<Killed>,
    pub(super) steady: Option<Steady>,
    pub(super) lasted: Duration,
    pub(super) counted: ConnectionReport,
    pub(super) machine: Machine,
}

impl Results<'_> {
    fn conclusion(&self) -> Conclusion {
        Conclusion {
            guarantees: vec![self.limit(), self.fairness()],
            utilisation: self.utilisation(),
        }
    }

    /// The worst outcome of all guarantees.
    pub(super) fn outcome(&self) -> Outcome {
        self.conclusion().outcome()
    }

    fn limit(&self) -> Guarantee {
        let ConnectionReport { accepted, refused, stalled, .. } = self.counted;
        let too_many = refused - stalled;
        let finding = || Finding::overall(format!("{too_many} calls were over the limit"));
        let late = || format!("{stalled} calls arrived late, because this machine stalled");
        Guarantee {
            name: "limit",
            summary: format!("the platform accepted {accepted} calls and refused {refused}"),
            violations: (too_many > 0).then(finding).into_iter().collect(),
            doubt: (stalled > 0).then(late),
        }
    }

    /// The part of the limit that steady clients have used.
    fn used(&self) -> Option<f64> {
        let Steady { since, accepted } = self.steady?;
        let lasted = self.lasted.saturating_sub(since);
        let calls = u32::try_from(self.counted.accepted - accepted).ok()?;
        let limit = self.counted.limits.first()?;
        let allowed = limit.calls_per_second() * lasted.as_secs_f64();
        (lasted >= SHORTEST_STEADY).then_some(f64::from(calls) / allowed)
    }

    fn utilisation(&self) -> Utilisation {
        let Some(used) = self.used() else { return Utilisation::too_short() };
        let summary = format!(
            "steady clients used {:.1} % of the limit; at least {:.0} % are expected",
            100.0 * used,
            100.0 * LEAST_USED
        );
        Utilisation { summary, is_as_expected: used >= LEAST_USED }
    }

    fn fairness(&self) -> Guarantee {
        let rates = self.clients.iter().map(|client| client.rate);
        let (lowest, highest) = rates
            .fold((f64::INFINITY, 0.0_f64), |(low, high), rate| (low.min(rate), high.max(rate)));
        let summary = format!(
            "at the end, each of {CLIENTS} clients had {lowest:.1} to {highest:.1} calls per second"
        );
        let finding = Finding::overall("their shares are not equal".to_owned());
        let is_fair = highest > 0.0 && highest - lowest <= LARGEST_DIFFERENCE * highest;
        let violations = if is_fair { Vec::new() } else { vec![finding] };
        let guarantee = Guarantee::timed("fairness", violations, Some(&self.machine));
        if self.used().is_none() {
            let doubt = Some("the run was too short".to_owned());
            return Guarantee { summary, doubt, violations: Vec::new(), ..guarantee };
        }
        Guarantee { summary, ..guarantee }
    }

    pub(super) fn page(&self, palette: Palette) -> String {
        let title = format!(
            "turnstile demo --allocation: {:.1} s, {} nodes, {CLIENTS} clients that share {} calls \
             per second",
            self.lasted.as_secs_f64(),
            self.args.nodes,
            self.counted.limits.first().map_or(0.0, |limit| limit.calls_per_second())
        );
        let remarks = (1..).zip(&self.remarks);
        let remarks = remarks.map(|(number, remark)| format!("  {number}  {}\n", remark.text));
        format!(
            "{}\n\n{}{}\n{}",
            palette.paint(Ink::Strong, &title),
            chart(self.clients, &self.remarks, palette),
            remarks.collect::<String>(),
            self.conclusion().page(palette)
        )
    }

    pub(super) fn json(&self) -> String {
        let rates = (1..).zip(self.clients).map(|(number, client)| (name(number), client.rate));
        json!({
            "verdict": self.outcome(),
            "guarantees": self.conclusion().outcomes(),
            "seconds": self.lasted.as_secs_f64(),
            "nodes": self.args.nodes,
            "accepted": self.counted.accepted,
            "refused": self.counted.refused,
            "utilisation": self.used(),
            "killedNode": self.killed.map(|killed| killed.node),
            "killedAfterSeconds": self.killed.map(|killed| killed.at.as_secs_f64()),
            "callsPerSecond": rates.collect::<BTreeMap<_, _>>(),
        })
        .to_string()
    }
}
