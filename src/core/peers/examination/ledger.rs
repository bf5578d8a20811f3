//! Finds the pauses, the policies without a connection, the ignored readings and the longest
//! window in a ledger.
//!
//! Promises: takes about [`TIME_LIMIT`] at most, and its memory and its result have a bounded size.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::time::Duration;

use super::millis;
use crate::clock::machine_now;
use crate::engine::accounting::ledger::{
    ExportCursor, ExportRequest, LedgerSnapshot, Policies, Setting, StateEntry,
};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::rate::RateLimit;
use crate::engine::model::warnings;
use crate::wire::v1;

const TIME_LIMIT: Duration = Duration::from_secs(3);

/// About so many keys are compared with the policies. Of the others, only pauses and longer windows
/// are read, which is much faster.
const SAMPLED_KEYS: usize = 10_000;

/// How many of each kind are named.
const MAX_EXAMPLES: usize = 3;

#[derive(Debug, Default)]
struct Scan {
    found: v1::LedgerExamination,
    keys: Vec<ConnectionKey>,
    longest_window: Duration,
}

/// Blocks its thread.
pub(super) fn examine(
    ledger: &LedgerSnapshot,
    policies: &Policies,
    tracked: usize,
) -> v1::LedgerExamination {
    let until = machine_now() + TIME_LIMIT;
    let mut scan = Scan::default();
    for (pattern, policy) in policies.iter() {
        scan.found.policies += 1;
        for limit in &policy.limits {
            scan.add_limit(limit, pattern);
        }
    }
    let is_complete =
        scan.read_accounts(ledger, until) && scan.find_unmatched(ledger, policies, until);
    for (key, limit, reading) in ledger.ignored_readings() {
        add(
            &mut scan.found.ignored_readings,
            format_args!("{key} with {limit} has ignored {reading}"),
        );
    }
    let platforms: BTreeSet<&str> = scan.keys.iter().map(ConnectionKey::platform).collect();
    for platform in platforms {
        add(&mut scan.found.platforms, platform);
    }
    v1::LedgerExamination {
        tracked: u64::try_from(tracked).unwrap_or(u64::MAX),
        is_complete,
        longest_window_millis: millis(scan.longest_window),
        ..scan.found
    }
}

impl Scan {
    /// Returns whether all accounts were read in time.
    fn read_accounts(&mut self, ledger: &LedgerSnapshot, until: Duration) -> bool {
        let mut next = Some(ExportCursor::Account(None));
        while let Some(cursor) = next {
            if machine_now() >= until {
                return false;
            }
            let is_sampling = self.keys.len() < SAMPLED_KEYS;
            let longer = self.longest_window + Duration::from_millis(1);
            let min_window = if is_sampling { Duration::ZERO } else { longer };
            let page = ledger.export(&ExportRequest { cursor, min_window });
            for entry in page.entries {
                let key = self.add_entry(entry);
                self.keys.extend(key.filter(|_| is_sampling));
            }
            next = page.next;
        }
        true
    }

    fn add_entry(&mut self, entry: StateEntry) -> Option<ConnectionKey> {
        match entry {
            StateEntry::Charges(key, limits) => {
                let applying = limits
                    .iter()
                    .filter(|limit| limit.standing.is_none_or(|standing| !standing.is_replaced));
                for charges in applying {
                    self.add_limit(&charges.limit, &key);
                }
                Some(key)
            }
            StateEntry::Setting { setting: Setting::Pause(key, left), is_declared, .. } => {
                let pauses = match left {
                    _ if is_declared => &mut self.found.declared_pauses,
                    Some(_) => &mut self.found.timed_pauses,
                    None => &mut self.found.open_pauses,
                };
                add(pauses, &key);
                Some(key)
            }
            StateEntry::Setting { .. } => None,
        }
    }

    fn add_limit(&mut self, limit: &RateLimit, of: &impl Display) {
        if !limit.is_concurrent() && !limit.is_unlimited() && limit.window() > self.longest_window {
            self.longest_window = limit.window();
            self.found.longest_limit = format!("{limit} of {of}");
        }
    }

    /// Returns whether it has checked all policies in time.
    fn find_unmatched(
        &mut self,
        ledger: &LedgerSnapshot,
        policies: &Policies,
        until: Duration,
    ) -> bool {
        let applying = self.keys.iter().filter_map(|key| policies.effective_limits(key));
        let used: BTreeSet<&LimitPattern> = applying.map(|(pattern, _)| pattern).collect();
        for (pattern, _) in policies.iter().filter(|(pattern, _)| !used.contains(pattern)) {
            if machine_now() >= until {
                return false;
            }
            if ledger.reach(pattern).matched > 0 {
                continue;
            }
            match mistake(pattern, &self.keys) {
                Some(mistake) => add(&mut self.found.mistaken_policies, mistake),
                None => add(&mut self.found.unmatched_policies, pattern),
            }
        }
        true
    }
}

/// Why a pattern matches nothing, if that is more than a connection that is idle.
fn mistake(pattern: &LimitPattern, keys: &[ConnectionKey]) -> Option<String> {
    if let Some(doubt) = warnings::of_policy(pattern, std::iter::empty()).pop() {
        return Some(doubt);
    }
    let meant = keys.iter().find(|key| matches_in_any_case(pattern, key))?;
    Some(format!("{pattern} does not match {meant}, because upper and lower case differ"))
}

fn matches_in_any_case(pattern: &LimitPattern, key: &ConnectionKey) -> bool {
    let covers = |pattern: &str, name: &str| match pattern.strip_suffix('*') {
        Some(start) => {
            name.get(..start.len()).is_some_and(|prefix| prefix.eq_ignore_ascii_case(start))
        }
        None => name.eq_ignore_ascii_case(pattern),
    };
    pattern.platform().eq_ignore_ascii_case(key.platform())
        && covers(pattern.connection(), key.connection())
        && pattern.scope().is_some() == key.scope().is_some()
        && covers(pattern.scope().unwrap_or_default(), key.scope().unwrap_or_default())
}

fn add(examples: &mut Option<v1::Examples>, example: impl Display) {
    let examples = examples.get_or_insert_default();
    examples.count += 1;
    if examples.first.len() < MAX_EXAMPLES {
        examples.first.push(example.to_string());
    }
}
