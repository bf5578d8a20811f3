//! Which features a scenario has used, and how often each pair of them has met.

use std::collections::{BTreeMap, BTreeSet};

use turnstile_engine::accounting::ledger::Adjustment;

use super::account::Account;
use super::engine::{Answer, Event, Kind};
use super::script::{Ask, CONNECTION, Wait};

const NAMES: [&str; 21] = [
    "windows",
    "buckets",
    "quotas",
    "places",
    "tokens",
    "reserves",
    "paces",
    "costs",
    "priorities",
    "scopes",
    "tenants",
    "tickets",
    "tries",
    "holds",
    "refunds",
    "reconciles",
    "pauses",
    "resets",
    "changed limits",
    "partial policies",
    "budgets",
];

/// A feature of a request counts if the request was granted.
#[derive(Debug, Default)]
pub(super) struct Features {
    used: BTreeSet<&'static str>,
    deferred: BTreeSet<usize>,
}

impl Features {
    pub(super) fn note(
        &mut self,
        event: &Event,
        answers: &[Answer],
        (asks, accounts): (&[Ask], &[Account]),
    ) {
        let limits_concurrency = || {
            accounts.iter().flat_map(|account| &account.limits).any(|limit| limit.is_concurrent())
        };
        self.used.extend(match event {
            Event::Unused(_) | Event::GiveBack(_) => Some("refunds"),
            Event::Reconcile(..) => Some("reconciles"),
            Event::Renew(_) if limits_concurrency() => Some("holds"),
            Event::Adjust(_, Adjustment::Pause | Adjustment::Penalize(_)) => Some("pauses"),
            Event::Adjust(_, Adjustment::Reset(())) => Some("resets"),
            Event::Limit(_, Some(_)) => Some("changed limits"),
            Event::PartialLimit(..) => Some("partial policies"),
            Event::Report(_, readings, _) if !readings.is_empty() => Some("budgets"),
            _ => None,
        });
        self.deferred.extend(
            answers.iter().filter(|answer| answer.1 == Kind::Deferred).map(|answer| answer.0),
        );
        for (number, ..) in answers.iter().filter(|answer| answer.1 == Kind::Granted) {
            let ask = &asks[*number];
            let mut used = vec![
                ("costs", ask.units > 1),
                ("priorities", ask.niceness != asks[0].niceness),
                ("scopes", !ask.scopes.is_empty()),
                ("tenants", ask.tenant.is_some()),
                ("tickets", self.deferred.contains(number)),
                ("tries", ask.wait == Wait::Never),
            ];
            let own = ask.scopes.iter().map(|(scope, _)| *scope).chain([CONNECTION]);
            for limit in own.flat_map(|account| &accounts[account].limits) {
                let is_bound = ask.niceness > limit.headroom().up_to_niceness.get();
                used.extend([
                    ("windows", limit.is_window() && !limit.algorithm().is_bucket()),
                    ("buckets", limit.algorithm().is_bucket()),
                    ("quotas", limit.calendar().is_some()),
                    ("places", limit.is_concurrent()),
                    ("tokens", limit.dimension().is_estimated()),
                    ("reserves", is_bound && limit.headroom().reserve > 0),
                    ("paces", is_bound && limit.headroom().pace),
                ]);
            }
            self.used
                .extend(used.into_iter().filter_map(|(name, is_used)| is_used.then_some(name)));
        }
    }
}

/// The pair of features that has met in the fewest of these scenarios, with their number.
pub(super) fn rarest_pair(scenarios: &[Features]) -> (usize, [&'static str; 2]) {
    let pairs = NAMES
        .iter()
        .enumerate()
        .flat_map(|(at, one)| NAMES[..at].iter().map(move |other| [*other, *one]));
    let count = |pair: &[&str; 2]| {
        scenarios
            .iter()
            .filter(|scenario| pair.iter().all(|name| scenario.used.contains(name)))
            .count()
    };
    let counts: BTreeMap<_, _> = pairs.map(|pair| (count(&pair), pair)).collect();
    counts.into_iter().next().unwrap()
}
