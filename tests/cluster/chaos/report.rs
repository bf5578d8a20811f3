//! Runs one fault, and prints a row with the result.

use std::time::Duration;

use serde_json::Value;

use super::injection::Injection;
use super::nemesis::Nemesis;
use super::run::Run;

/// How long the load runs before the fault is injected.
const WARM_UP: Duration = Duration::from_secs(3);

/// The result of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunOutcome {
    Passed,
    /// This machine cannot inject the fault.
    Skipped,
    /// A limit or the order was broken.
    Broken,
    /// Another promise was broken, a time limit was exceeded, or the fault had no effect. A machine
    /// that stalls can cause these, too.
    Failed,
}

pub(crate) fn print_header() {
    println!(
        "{:<15}{:>9}{:>9}{:>6}{:>6}{:>12}{:>12}{:>8}{:>13}{:>9}{:>9}{:>9}{:>8}",
        "nemesis",
        "requests",
        "granted",
        "over",
        "lost",
        "duplicates",
        "inversions",
        "stalls",
        "longest gap",
        "at most",
        "back in",
        "at most",
        "waste"
    );
}

/// Runs a fault, and prints its row.
pub(crate) fn run_and_print(nemesis: Nemesis, duration: Duration, seed: u64) -> RunOutcome {
    let name = format!("{nemesis:?}");
    let skipped = |reason: &str| {
        println!("{name:<15}  SKIPPED: {reason}");
        RunOutcome::Skipped
    };
    let home = tempfile::tempdir().unwrap();
    let setup = match nemesis.setup(home.path()) {
        Ok(setup) => setup,
        Err(reason) => return skipped(reason),
    };
    let mut run = Run::start(home, setup, duration, seed);
    run.wait(WARM_UP);
    match run.inject(nemesis) {
        Injection::Skipped(reason) => return skipped(reason),
        Injection::Ineffective(reason) => {
            run.failures.push(format!("the fault had no effect: {reason}"))
        }
        Injection::Injected => {}
    }
    let left = run.until.saturating_duration_since(std::time::Instant::now());
    run.wait(left);
    let summary = run.check();
    let slowest = check_times(&mut run, nemesis, &summary);
    let number = |name: &str| summary[name].as_u64().unwrap_or_default();
    let (back_in, back_within) = slowest.unwrap_or_default();
    println!(
        "{name:<15}{:>9}{:>9}{:>6}{:>6}{:>12}{:>12}{:>8}{:>11.3} s{:>7.1} \
         s{back_in:>9}{back_within:>9}{:>6.1} %  {}{}{}",
        number("requests"),
        number("granted"),
        number("overTheLimit"),
        number("unanswered"),
        number("duplicates"),
        number("priorityInversions") + number("fifoInversions"),
        number("stalls"),
        summary["longestGapSeconds"].as_f64().unwrap_or_default(),
        nemesis.longest_gap().as_secs_f64(),
        summary["wastePercent"].as_f64().unwrap_or_default(),
        summary["verdict"].as_str().unwrap_or_default(),
        run.notes.iter().map(|note| format!("; {note}")).collect::<String>(),
        run.failures.iter().map(|failure| format!("; FAILED: {failure}")).collect::<String>(),
    );
    if summary["verdict"] == "holds" && run.failures.is_empty() {
        RunOutcome::Passed
    } else if ["overTheLimit", "priorityInversions", "fifoInversions"].map(number) != [0; 3] {
        RunOutcome::Broken
    } else {
        RunOutcome::Failed
    }
}

/// Records a failure for each exceeded time limit.
///
/// Returns the slowest recovery and its time limit, formatted for the row.
fn check_times(run: &mut Run, nemesis: Nemesis, summary: &Value) -> Option<(String, String)> {
    let most = nemesis.longest_gap();
    if summary["longestGapSeconds"].as_f64().is_none_or(|gap| gap > most.as_secs_f64()) {
        run.failures.push("the longest gap is too long".to_owned());
    }
    let mut longest: Option<(Option<Duration>, Duration)> = None;
    for target in std::mem::take(&mut run.recovery_targets) {
        let after = run.recovery_time(&target);
        if after.is_none_or(|after| after > target.within) {
            run.failures.push(format!(
                "workers {:?} were not served again within {:?}: {after:?}",
                target.workers, target.within
            ));
        }
        let over = |after: Option<Duration>| after.unwrap_or(Duration::MAX);
        if longest.is_none_or(|(former, _)| over(former) < over(after)) {
            longest = Some((after, target.within));
        }
    }
    longest.map(|(after, within)| {
        let after = after
            .map_or_else(|| "never".to_owned(), |after| format!("{:.3} s", after.as_secs_f64()));
        (after, format!("{:.1} s", within.as_secs_f64()))
    })
}
