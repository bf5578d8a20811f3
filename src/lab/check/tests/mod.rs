//! Histories with known verdicts: written by hand, by correct servers, and by servers that break
//! one guarantee.

mod budgets;
mod kinds;
mod progress;
mod scopes;
mod servers;

use serde_json::{Value, json};

use super::attempts::{History, assemble};
use super::*;

const MILLI: u64 = 1_000_000;

/// A request of a connection that allows two calls a second.
pub(super) fn enqueue(request: u64, niceness: u32, at_millis: u64) -> String {
    enqueue_attempt(request, 0, niceness, at_millis, None).to_string()
}

pub(super) fn within(request: u64, at_millis: u64, timeout_seconds: f64) -> String {
    enqueue_attempt(request, 0, 0, at_millis, Some(timeout_seconds)).to_string()
}

fn enqueue_attempt(
    request: u64,
    attempt: u32,
    niceness: u32,
    at_millis: u64,
    timeout: Option<f64>,
) -> Value {
    json!({
        "event": "enqueue",
        "at_nanos": at_millis * MILLI,
        "request": request.to_string(),
        "attempt": attempt,
        "client": "c",
        "platform": "p",
        "connection": "c",
        "limits": [{"requests": 2, "window_seconds": 1.0}],
        "niceness": niceness,
        "timeout_seconds": timeout,
    })
}

/// A granted request with margins of 30 ms. The order numbers are (owner generation, arrival,
/// grant number).
pub(super) fn grant(
    request: u64,
    niceness: u32,
    from_millis: u64,
    at_millis: u64,
    numbers: Option<(u64, u64, u64)>,
) -> Vec<String> {
    vec![enqueue(request, niceness, from_millis), granted(request, 0, at_millis, numbers)]
}

/// Another attempt of a request, which is granted as well.
pub(super) fn again(request: u64, attempt: u32, from_millis: u64, at_millis: u64) -> Vec<String> {
    vec![
        enqueue_attempt(request, attempt, 0, from_millis, None).to_string(),
        granted(request, attempt, at_millis, None),
    ]
}

fn granted(request: u64, attempt: u32, at_millis: u64, numbers: Option<(u64, u64, u64)>) -> String {
    let mut line = json!({
        "event": "grant",
        "at_nanos": at_millis * MILLI,
        "request": request.to_string(),
        "attempt": attempt,
        "delivery_seconds": 0.02,
        "guard_seconds": 0.01,
    });
    if let Some((owner_generation, arrival, grant_number)) = numbers {
        line["owner_generation"] = owner_generation.into();
        line["arrival"] = arrival.into();
        line["grant_number"] = grant_number.into();
    }
    line.to_string()
}

fn event(name: &str, request: u64, at_millis: u64) -> String {
    json!({"event": name, "at_nanos": at_millis * MILLI, "request": request.to_string()})
        .to_string()
}

pub(super) fn queued(request: u64, at_millis: u64) -> String {
    event("queued", request, at_millis)
}

pub(super) fn left(request: u64, at_millis: u64) -> String {
    event("cancel", request, at_millis)
}

/// A fault that is not repaired.
pub(super) fn fault(at_millis: u64) -> String {
    json!({"event": "fault", "at_nanos": at_millis * MILLI, "what": "kill owner"}).to_string()
}

pub(super) fn end(at_millis: u64) -> String {
    json!({"event": "end", "at_nanos": at_millis * MILLI}).to_string()
}

pub(super) fn history(lines: &[String]) -> History {
    assemble(history::parse(&lines.join("\n")).unwrap()).unwrap()
}

fn verdict(lines: &[String]) -> Verdict {
    judge(&lines.join("\n")).unwrap()
}

#[test]
fn a_correct_history_holds() {
    let lines = [
        grant(1, 0, 0, 5, Some((7, 1, 2))),
        grant(2, 0, 1, 9, Some((7, 3, 4))),
        vec![fault(500), end(2000)],
    ]
    .concat();
    let verdict = verdict(&lines);
    assert_eq!(verdict.outcome(), Outcome::Holds, "{verdict}");
    assert_eq!(verdict.summary().granted, 2);
}

#[test]
fn a_history_that_shows_nothing_is_inconclusive() {
    let served = grant(1, 0, 0, 5, None);
    let missed = r#"{"event":"fault","at_nanos":1,"what":"kill owner","struck":false}"#.to_owned();
    for (lines, why) in [
        (vec![end(9)], "nothing was granted"),
        (served.clone(), "the history has no end"),
        ([served, vec![missed, end(9)]].concat(), "\"kill owner\" did not take effect"),
    ] {
        let verdict = verdict(&lines);
        assert_eq!(verdict.outcome(), Outcome::Inconclusive, "{verdict}");
        assert!(verdict.to_string().contains(why), "{verdict}");
    }
}

#[test]
fn a_bad_line_is_refused_with_its_number() {
    let refused = |lines: &[String]| judge(&lines.join("\n")).map(|_| ()).unwrap_err().to_string();
    let begun = enqueue(1, 0, 0);
    assert!(refused(&[begun.clone(), "{".to_owned()]).starts_with("line 2: "));
    assert!(refused(&[begun.replace("niceness", "nicenes")]).contains("unknown field `nicenes`"));
    assert!(refused(&[begun.clone(), begun.clone()]).contains("was enqueued before"));
    assert!(refused(&[left(1, 5)]).contains("was not enqueued"));
    let done = event("done", 1, 5);
    assert!(refused(&[begun.clone(), done]).contains("is done but was not granted"));
    assert!(refused(&[begun.replace("1.0", "0.0")]).contains("window_seconds above 0"));
    let half = granted(1, 0, 5, Some((1, 2, 3))).replace("\"grant_number\":3,", "");
    assert!(refused(&[begun, half]).contains("belong together"));
}

#[test]
fn a_violation_is_named_with_its_time() {
    let calls = (1..4).flat_map(|request| grant(request, 0, 0, 4 + request, None));
    let verdict = verdict(&calls.chain([end(99)]).collect::<Vec<_>>());
    assert_eq!(verdict.outcome(), Outcome::Violated);
    let page = verdict.to_string();
    assert!(page.contains("FAIL  limit        1 of 3 calls were over a limit"), "{page}");
    assert!(
        page.contains("at 0.007000 s  p/c: 3 units started within 1s, 2 are allowed"),
        "{page}"
    );
}

#[test]
fn a_busy_machine_explains_early_starts_but_no_refusal() {
    let calls: Vec<_> =
        (1..4).flat_map(|request| grant(request, 0, 0, 4 + request, None)).collect();
    let outcome = |mean: f64, answer: &str| {
        let machine = json!({
            "event": "machine",
            "at_nanos": 9,
            "mean_delay_seconds": mean,
            "max_delay_seconds": 0.1,
        });
        let done =
            format!(r#"{{"event":"done","at_nanos":9000000,"request":"3","platform":"{answer}"}}"#);
        let verdict = verdict(&[calls.clone(), vec![machine.to_string(), done, end(99)]].concat());
        (verdict.outcome(), verdict.to_string().contains("this machine is busy"))
    };
    assert_eq!(outcome(0.001, "accepted"), (Outcome::Violated, false));
    assert_eq!(outcome(0.009, "accepted"), (Outcome::Inconclusive, true));
    assert_eq!(outcome(0.009, "refused").0, Outcome::Violated);
}
