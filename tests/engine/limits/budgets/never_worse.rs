//! `follow` is never worse than the fixed limit. The same load meets the same generated platform
//! with and without `follow`, and only what callers and the platform see is compared.

use std::collections::BTreeMap;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::base::time::Timestamp;
use turnstile_engine::model::grant::Grant;
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::reading::{DEFAULT_MAX_PAUSE, Reading};

use super::generated::{Case, Load, Vendor};
use crate::support::owner::{Owner, request};
use crate::support::seeds::{env_number, on_all_cores};
use crate::support::size::short_or_long;

const BULK: Niceness = Niceness::new(1);
const COMMIT: Duration = Duration::from_millis(1);

/// A run is cut off at some point of a burst. So many windows or answers keep that below 5 %.
const ROUNDS: u32 = 24;

enum Event {
    Request(Niceness),
    Arrival(usize, Grant),
    Response(usize, Grant, u16, Reading),
}

#[derive(Debug, Default)]
struct Outcome {
    served: u32,
    refused: u32,
    /// The longest wait of an urgent call.
    urgent_wait: Duration,
    /// The longest time without a grant in which a request waited: the wait of an urgent call that
    /// meets a full limit at the worst moment.
    stall: Duration,
}

struct Run {
    case: Case,
    owner: Owner,
    random: StdRng,
    /// By time, and in the order in which they were added.
    events: BTreeMap<(Timestamp, usize), Event>,
    added: usize,
    /// When each waiting request was made, and its niceness.
    waiting: BTreeMap<usize, (Timestamp, Niceness)>,
    granted_at: Timestamp,
    outcome: Outcome,
}

impl Run {
    fn add(&mut self, after: Duration, event: Event) {
        self.added += 1;
        self.events.insert((self.owner.now + after, self.added), event);
    }

    fn plan_requests(&mut self, length: Duration) {
        let Case { size, window, load, .. } = self.case;
        let (burst, interval) = match load {
            Load::Backlog(callers) => (callers, length),
            Load::Light => (size / 8, window / 3),
        };
        for at in (0..).map(|round| interval * round).take_while(|at| *at < length) {
            for _ in 0..burst {
                self.add(at, Event::Request(BULK));
            }
        }
        for round in 0..2 * ROUNDS {
            let at =
                (length / (2 * ROUNDS)).mul_f64(f64::from(round) + self.random.random::<f64>());
            self.add(at, Event::Request(Niceness::URGENT));
        }
    }

    fn note_waits(&mut self, number: usize) {
        let now = self.owner.now;
        let outcome = &mut self.outcome;
        let oldest = self.waiting.values().next().unwrap().0;
        outcome.stall = outcome.stall.max(now.saturating_since(oldest.max(self.granted_at)));
        if let Some((asked_at, Niceness::URGENT)) = self.waiting.remove(&number) {
            outcome.urgent_wait = outcome.urgent_wait.max(now.saturating_since(asked_at));
        }
        self.granted_at = now;
    }

    /// Lets the owner work until the next event, and sends the calls that it grants.
    fn next(&mut self, end: Timestamp) -> Option<Event> {
        loop {
            for (number, answer) in std::mem::take(&mut self.owner.answers) {
                let grant = answer.unwrap();
                let way = self.random.random_range(1..5);
                self.note_waits(number);
                self.owner.start(&grant);
                self.add(Duration::from_millis(way), Event::Arrival(number, grant));
            }
            let at = self.events.keys().next().map_or(end, |(at, _)| end.min(*at));
            if self.owner.answers.is_empty() && !self.owner.step(at) {
                return self.events.pop_first().map(|(_, event)| event).filter(|_| at < end);
            }
        }
    }
}

fn run(case @ Case { size, window, answer, .. }: Case, follow: &str) -> Outcome {
    let limit = format!("{size}/{}s{}{follow}", window.as_secs(), case.options.concat());
    let limits = Limits::from(limit.parse::<RateLimit>().unwrap());
    let owner = Owner::new();
    let random = StdRng::seed_from_u64(case.seed);
    let began = owner.now;
    let length = window.max(answer) * ROUNDS;
    let mut run = Run {
        case,
        owner,
        random,
        events: Default::default(),
        added: Default::default(),
        waiting: Default::default(),
        granted_at: began,
        outcome: Default::default(),
    };
    let mut vendor = Vendor::of(case);
    let mut requests = 0;
    run.owner.commit_delay = COMMIT;
    run.plan_requests(length);
    while let Some(event) = run.next(began + length) {
        match event {
            Event::Request(niceness) => {
                requests += 1;
                run.waiting.insert(requests, (run.owner.now, niceness));
                run.owner.acquire(
                    request(requests, &limits, None).with(|terms| terms.niceness = niceness),
                );
            }
            Event::Arrival(number, grant) => {
                let takes = (answer - 5 * COMMIT).mul_f64(run.random.random_range(0.7..1.0));
                let (is_accepted, reading) =
                    vendor.call(run.owner.now.saturating_since(began), takes);
                run.outcome.served += u32::from(is_accepted);
                run.outcome.refused += u32::from(!is_accepted);
                let status = if is_accepted { 200 } else { 429 };
                run.add(takes, Event::Response(number, grant, status, reading));
            }
            Event::Response(number, grant, status, reading) => {
                // The loss of a connection's first report looks like an answer of one second.
                if !run.random.random_ratio(case.lost_percent, 100) || number == 1 {
                    let acquire = request(number, &limits, None);
                    let call = (&acquire, &grant);
                    run.owner.observe_status(call, status, vec![reading], DEFAULT_MAX_PAUSE);
                }
                if matches!(case.load, Load::Backlog(_)) && grant.niceness == BULK {
                    run.add(Duration::ZERO, Event::Request(BULK));
                }
            }
        }
    }
    while let Some(&number) = run.waiting.keys().next() {
        run.note_waits(number);
    }
    assert_eq!(run.owner.replica.ledger.limit_violations(), 0, "{case:?}");
    run.outcome
}

fn violation(seed: u64) -> Option<String> {
    let case = Case::generate(seed);
    let [fixed, following] = ["", ":follow:leave=0%"].map(|follow| run(case, follow));
    // Under a backlog, the limits are full at different times, so their worst moments are compared.
    let is_backlog = matches!(case.load, Load::Backlog(_));
    let usual = fixed.urgent_wait.max(if is_backlog { fixed.stall } else { Duration::ZERO });
    let faults = [
        (following.served * 100 < fixed.served * 95, "serves less"),
        (following.refused > fixed.refused, "is refused more"),
        (following.urgent_wait > usual + case.answer + 2 * COMMIT, "delays an urgent call"),
    ];
    let (_, fault) = faults.into_iter().find(|(applies, _)| *applies)?;
    Some(format!("follow {fault}: {case:?}\n  fixed {fixed:?}\n  follow {following:?}"))
}

/// Until the platform refuses a call, its burst bucket may look like a larger plan. The calls that
/// are on their way by then are refused too, but the limit must not try that size again.
#[test]
fn a_bare_burst_bucket_costs_only_the_refusals_that_reveal_it() {
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(0);
    let seeds = first..first + env_number("TURNSTILE_TEST_SEEDS").unwrap_or(200) / 3;
    let found = on_all_cores(seeds, |seed| {
        let case = Case::with_bare_burst(seed);
        let [fixed, following] = ["", ":follow:leave=0%"].map(|follow| run(case, follow));
        let callers = if let Load::Backlog(callers) = case.load { callers } else { 0 };
        (following.refused > fixed.refused + 2 * callers
            || following.served * 100 < fixed.served * 90)
            .then(|| format!("{case:?}\n  fixed {fixed:?}\n  follow {following:?}"))
    });
    let found: Vec<_> = found.into_iter().flatten().collect();
    assert!(found.is_empty(), "{} platforms:\n{}", found.len(), found.join("\n"));
}

/// The first two responses of a burst are those of calls without a token, nine calls apart.
#[test]
fn two_readings_of_a_lower_size_do_not_stop_a_connection_for_long() {
    assert_eq!(violation(3_561), None);
}

#[test]
fn follow_is_never_worse_than_the_right_fixed_limit() {
    let first = env_number("TURNSTILE_TEST_FIRST").unwrap_or(0);
    let seeds = first..first + env_number("TURNSTILE_TEST_SEEDS").unwrap_or(short_or_long(60, 200));
    let found: Vec<_> = on_all_cores(seeds, violation).into_iter().flatten().collect();
    assert!(found.is_empty(), "{} platforms:\n{}", found.len(), found.join("\n"));
}
