//! The guarantees of a run: those of `turnstile check`, and two that need to know the load.

use std::time::Duration;

use super::traffic::is_saturated;
use crate::cli::check::{Failover, Finding, Guarantee, LONGEST_GAP, SteadyUsage, Verdict};
use crate::cli::connections::ConnectionSpec;
use crate::cli::load::Counts;

/// The share of its slots that a saturated connection may leave free.
const SPARE_SHARE: f64 = 0.01;

/// How long a cluster may take to heal, without its hold.
pub(crate) const LONGEST_HEALING: Duration = Duration::from_secs(20);

/// All guarantees, in the order of the final page.
pub(crate) fn guarantees(
    specs: &[ConnectionSpec],
    verdict: &Verdict,
    counts: Counts,
    first_failure: Option<&str>,
) -> Vec<Guarantee> {
    let mut all = verdict.guarantees.clone();
    for answer in all.iter_mut().filter(|guarantee| guarantee.name == "answer") {
        // Nothing in this run may fail, and a run without a grant shows nothing.
        if let Some(failure) = first_failure {
            let what = format!("{} requests failed, the first with: {failure}", counts.failed);
            answer.violations.push(Finding::overall(what));
        }
        if counts.granted == 0 {
            let what = "no request was granted".to_owned();
            answer.violations.push(Finding::overall(what));
        }
    }
    all.push(utilisation(specs, verdict));
    all.extend(verdict.failovers.iter().map(|failover| served_again(failover, verdict)));
    all
}

/// The saturated connection with the most free slots, of those that could be judged.
pub(crate) fn most_wasteful<'a>(
    specs: &[ConnectionSpec],
    verdict: &'a Verdict,
) -> Option<(&'a str, &'a SteadyUsage)> {
    saturated(specs, verdict).max_by(|(_, one), (_, other)| {
        one.total.spare_share().total_cmp(&other.total.spare_share())
    })
}

fn saturated<'a>(
    specs: &[ConnectionSpec],
    verdict: &'a Verdict,
) -> impl Iterator<Item = (&'a str, &'a SteadyUsage)> {
    let usage = |spec| verdict.steady_usage.get_key_value(&name(spec));
    specs
        .iter()
        .filter(|spec| is_saturated(spec))
        .filter_map(usage)
        .map(|(name, usage)| (name.as_str(), usage))
}

fn utilisation(specs: &[ConnectionSpec], verdict: &Verdict) -> Guarantee {
    let left = |(name, usage): &(&str, &SteadyUsage)| {
        format!("{name} left {:.1} % of its slots free", 100.0 * usage.total.spare_share())
    };
    let wasteful = saturated(specs, verdict)
        .filter(|(_, usage)| usage.total.spare_share() > SPARE_SHARE)
        .collect::<Vec<_>>();
    let unexplained = wasteful.iter().filter(|(_, usage)| !is_explained(usage));
    let violations = unexplained.map(left).map(Finding::overall).collect();
    let guarantee = Guarantee::timed("utilisation", violations, verdict.machine.as_ref());
    let Some((name, usage)) = most_wasteful(specs, verdict) else {
        let doubt = Some("the run was too short to judge a saturated connection".to_owned());
        return Guarantee { doubt, ..guarantee };
    };
    let explained = wasteful.iter().find(|(_, usage)| is_explained(usage));
    let doubt = explained.map(|(name, usage)| {
        format!(
            "not judged, because this machine stalled or is slow: {}, but {:.1} % in the median \
             window, and the median grant took {:.1} % of a window",
            left(&(*name, *usage)),
            100.0 * usage.median_spare_share,
            100.0 * usage.grant_share
        )
    });
    let summary = format!(
        "at most {:.2} % of the slots were free ({name}), {:.0} % are allowed",
        100.0 * usage.total.spare_share(),
        100.0 * SPARE_SHARE
    );
    Guarantee { summary, doubt: guarantee.doubt.clone().or(doubt), ..guarantee }
}

/// Whether the machine explains the free slots: it stalled in less than half of the windows, or
/// needed long for each grant. A free slot waits for at most two, in addition to what is allowed:
/// the one that is being committed, and its own.
fn is_explained(usage: &SteadyUsage) -> bool {
    usage.median_spare_share <= SPARE_SHARE + 2.0 * usage.grant_share
}

fn served_again(failover: &Failover, verdict: &Verdict) -> Guarantee {
    let Failover { at, what, requeued, gap, slowest, inversions } = failover;
    let mut violations = Vec::new();
    if gap.is_some_and(|gap| gap > LONGEST_GAP) {
        violations.push(Finding::new(*at, format!("{slowest} was not served again in time")));
    }
    if *inversions > 0 {
        let what = format!("{inversions} pairs of requests left in the wrong order afterwards");
        violations.push(Finding::new(*at, what));
    }
    let guarantee = Guarantee::timed("failover", violations, verdict.machine.as_ref());
    let fault = format!("{what} at {:.1} s", at.as_secs_f64());
    let Some(gap) = gap else {
        let doubt = format!("{fault}: no waiting request could be served again before the end");
        return Guarantee { doubt: Some(doubt), ..guarantee };
    };
    let summary = format!(
        "{fault}: {requeued} requests waited, next grants within {:.2} s, {:.1} s are allowed",
        gap.as_secs_f64(),
        LONGEST_GAP.as_secs_f64()
    );
    Guarantee { summary, ..guarantee }
}

/// Judges the time from the loss of a majority until a new cluster served.
pub(crate) fn healing(took: Duration, verdict: &Verdict) -> Guarantee {
    let late = (took > LONGEST_HEALING).then(|| Finding::overall("it healed too late".to_owned()));
    let summary = format!(
        "a new cluster had the ledger {:.1} s after two voters were killed, {} s are allowed",
        took.as_secs_f64(),
        LONGEST_HEALING.as_secs()
    );
    let guarantee = Guarantee::timed("healing", Vec::from_iter(late), verdict.machine.as_ref());
    Guarantee { summary, ..guarantee }
}

/// A connection as the user sees it.
pub(crate) fn name(spec: &ConnectionSpec) -> String {
    format!("{}/{}", spec.platform, spec.connection)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::check::history::Machine;
    use crate::cli::check::{Outcome, Usage};

    fn outcome(verdict: &Verdict, counts: Counts, failure: Option<&str>) -> Outcome {
        let all = guarantees(&[], verdict, counts, failure);
        all.iter().map(Guarantee::outcome).max().expect("there are some")
    }

    fn clean() -> Verdict {
        let mut verdict = Verdict::default();
        verdict.guarantees.push(Guarantee::timed("answer", Vec::new(), None));
        verdict
    }

    #[test]
    fn a_run_with_a_failure_or_without_a_grant_violates_a_guarantee() {
        let granted = Counts { granted: 1, ..Counts::default() };
        // Nothing shows the utilisation.
        assert_eq!(outcome(&clean(), granted, None), Outcome::Inconclusive);
        assert_eq!(outcome(&clean(), granted, Some("refused")), Outcome::Violated);
        assert_eq!(outcome(&clean(), Counts::default(), None), Outcome::Violated);
    }

    #[test]
    fn a_saturated_connection_with_spare_slots_violates_a_guarantee() {
        let text = "[[connection]]\nplatform = \"p\"\nconnection = \"c\"\n\
                    limits = [{ requests = 1, window_seconds = 1 }]";
        let specs = crate::cli::connections::parse(text).expect("the text is right");
        let outcome = |taken, median_spare_share, grant_share, mean_delay_seconds| {
            let mut verdict = Verdict::default();
            let total = Usage::with_taken(taken);
            let usage = SteadyUsage { total, median_spare_share, grant_share };
            verdict.steady_usage.insert("p/c".to_owned(), usage);
            verdict.machine.replace(Machine {
                at_nanos: 0,
                mean_delay_seconds,
                max_delay_seconds: 0.0,
                slowest_write_seconds: 0.0,
            });
            utilisation(&specs, &verdict).outcome()
        };
        assert_eq!(outcome(991, 0.0, 0.004, 0.001), Outcome::Holds);
        assert_eq!(outcome(980, 0.02, 0.004, 0.001), Outcome::Violated);
        // Late timers, a stall, and slow commits.
        assert_eq!(outcome(980, 0.02, 0.004, 0.009), Outcome::Inconclusive);
        assert_eq!(outcome(980, 0.005, 0.004, 0.001), Outcome::Inconclusive);
        assert_eq!(outcome(980, 0.02, 0.006, 0.001), Outcome::Inconclusive);
    }

    #[test]
    fn a_failover_that_takes_long_or_mixes_the_order_violates_a_guarantee() {
        let outcome = |failover: Failover| served_again(&failover, &Verdict::default()).outcome();
        let good = Failover { requeued: 3, gap: Some(LONGEST_GAP), ..Failover::default() };
        assert_eq!(outcome(good.clone()), Outcome::Holds);
        assert_eq!(outcome(Failover { gap: None, ..good.clone() }), Outcome::Inconclusive);
        let late = Some(LONGEST_GAP + Duration::from_millis(1));
        assert_eq!(outcome(Failover { gap: late, ..good.clone() }), Outcome::Violated);
        assert_eq!(outcome(Failover { inversions: 1, ..good }), Outcome::Violated);
    }
}
