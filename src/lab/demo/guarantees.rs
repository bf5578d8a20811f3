//! The guarantees of a run: those of `turnstile check`, and those that need to know the load. Also
//! its utilisation.

use std::time::Duration;

use super::conclusion::Utilisation;
use super::report::expected;
use super::traffic::is_saturated;
use crate::check::{Failover, Finding, Guarantee, LONGEST_GAP, SteadyUsage, Verdict};
use crate::connections::ConnectionSpec;
use crate::load::Counts;

/// The share of its slots that a saturated connection is expected to leave free at most.
const SPARE_SHARE: f64 = 0.01;

/// How long a cluster may take to heal, with its hold.
pub(crate) const LONGEST_HEALING: Duration = Duration::from_secs(20);

/// All guarantees, in the order of the final page.
pub(crate) fn guarantees(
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
    all.extend(verdict.failovers.iter().map(|failover| served_again(failover, verdict)));
    all
}

/// The saturated connection with the most free slots, of those that could be measured.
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

/// The utilisation of the saturated connection that is furthest below its expectation.
pub(super) fn utilisation(specs: &[ConnectionSpec], verdict: &Verdict) -> Utilisation {
    let Some((name, usage)) = most_wasteful(specs, verdict) else {
        return Utilisation::too_short();
    };
    let used = 100.0 * usage.total.used_share();
    let expected = 100.0 * expected(&usage.total);
    let mut summary =
        format!("{name} used {used:.1} % of its limit; its margins allow {expected:.1} %");
    let is_as_expected = usage.total.spare_share() <= SPARE_SHARE;
    if !is_as_expected {
        // These tell a stall of the machine from a build or a disk that is slow all the time.
        summary += &format!(
            "\n  (the median window left {:.1} % free, and the median grant took {:.1} % of a window)",
            100.0 * usage.median_spare_share,
            100.0 * usage.grant_share
        );
    }
    Utilisation { summary, is_as_expected }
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
    use crate::check::{Outcome, Usage};

    fn outcome(verdict: &Verdict, counts: Counts, failure: Option<&str>) -> Outcome {
        let all = guarantees(verdict, counts, failure);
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
        assert_eq!(outcome(&clean(), granted, None), Outcome::Holds);
        assert_eq!(outcome(&clean(), granted, Some("refused")), Outcome::Violated);
        assert_eq!(outcome(&clean(), Counts::default(), None), Outcome::Violated);
    }

    #[test]
    fn utilisation_is_shown_with_its_expectation() {
        let text = "[[connection]]\nplatform = \"p\"\nconnection = \"c\"\n\
                    limits = [{ requests = 1, window_seconds = 1 }]";
        let specs = crate::connections::parse(text).expect("the text is right");
        let measured = |taken| {
            let mut verdict = Verdict::default();
            let total = Usage::with_taken(taken);
            let usage = SteadyUsage { total, median_spare_share: 0.02, grant_share: 0.004 };
            verdict.steady_usage.insert("p/c".to_owned(), usage);
            utilisation(&specs, &verdict)
        };
        assert!(measured(991).is_as_expected);
        let Utilisation { summary, is_as_expected } = measured(980);
        assert!(!is_as_expected && summary.contains("window left 2.0 % free"), "{summary}");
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
