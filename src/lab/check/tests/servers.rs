//! Servers in virtual time that write histories: a correct one, and some that break one guarantee.

use std::collections::BTreeMap;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::*;

/// The limit. Times are in milliseconds.
const COUNT: usize = 2;
const WINDOW: u64 = 1000;
/// How long a grant travels at most.
const DELIVERY: u64 = 20;
/// The margin for the way to the platform.
const GUARD: u64 = 10;
const REQUESTS: u64 = 30;

/// A bug of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    Nothing,
    /// Counts in windows that begin at whole seconds.
    FixedWindow,
    /// Counts from the release, without a margin for the delivery.
    NoMargin,
    /// Serves the last request first.
    Lifo,
    /// Serves in the order of arrival only.
    IgnoresNiceness,
    /// Forgets one request.
    Loses,
    AnswersTwice,
    /// Restarts its order numbers.
    ForgetsItsNumbers,
    /// Grants nothing for three seconds.
    Sleeps,
}

#[derive(Debug, Clone, Copy)]
struct Waiter {
    request: u64,
    niceness: u32,
    arrival: u64,
}

/// A server, and the history that its clients write. Not all clients write the order numbers.
struct Server {
    fault: Fault,
    random: StdRng,
    knows_numbers: bool,
    lines: Vec<String>,
    queue: Vec<Waiter>,
    releases: Vec<u64>,
    numbers: u64,
    served: u64,
}

impl Server {
    fn history(fault: Fault, seed: u64) -> Vec<String> {
        let mut random = StdRng::seed_from_u64(seed);
        let knows_numbers = random.random();
        // The requests on their way to the server, by arrival, and those that will give up.
        let mut coming: BTreeMap<u64, Vec<(u64, u32)>> = BTreeMap::new();
        let mut leaving: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
        let mut lines = Vec::new();
        for request in 0..REQUESTS {
            let at = random.random_range(0..6000);
            let niceness = random.random_range(0..3);
            lines.push(enqueue(request, niceness, at));
            let arrives = at + random.random_range(0..5);
            coming.entry(arrives).or_default().push((request, niceness));
            if random.random_ratio(1, 10) {
                leaving.entry(arrives + random.random_range(5..3000)).or_default().push(request);
            }
        }
        let queue = Vec::new();
        let releases = Vec::new();
        let mut server =
            Self { fault, random, knows_numbers, lines, queue, releases, numbers: 0, served: 0 };
        for now in 0..60_000 {
            for (request, niceness) in coming.remove(&now).unwrap_or_default() {
                server.arrive(request, niceness, now);
            }
            for request in leaving.remove(&now).unwrap_or_default() {
                server.leave(request, now);
            }
            while server.has_room(now) && server.release(now) {}
        }
        server.lines.push(end(60_000));
        server.lines
    }

    fn number(&mut self) -> u64 {
        self.numbers += 1;
        self.numbers
    }

    fn arrive(&mut self, request: u64, niceness: u32, now: u64) {
        let arrival = self.number();
        self.lines.push(queued(request, now));
        if self.fault != Fault::Loses || request != REQUESTS / 2 {
            self.queue.push(Waiter { request, niceness, arrival });
        }
    }

    fn leave(&mut self, request: u64, now: u64) {
        let before = self.queue.len();
        self.queue.retain(|waiter| waiter.request != request);
        if self.queue.len() < before {
            self.lines.push(left(request, now));
        }
    }

    fn has_room(&self, now: u64) -> bool {
        let kept = if self.fault == Fault::NoMargin { 0 } else { DELIVERY + GUARD };
        let counts = |released: &&u64| {
            if self.fault == Fault::FixedWindow {
                **released / WINDOW == now / WINDOW
            } else {
                **released + WINDOW + kept > now
            }
        };
        let sleeps = self.fault == Fault::Sleeps && (3000..6000).contains(&now);
        !sleeps && self.releases.iter().filter(counts).count() < COUNT
    }

    /// Grants the next request, if one waits.
    fn release(&mut self, now: u64) -> bool {
        let order = |waiter: &Waiter| {
            let niceness = if self.fault == Fault::IgnoresNiceness { 0 } else { waiter.niceness };
            (
                niceness,
                if self.fault == Fault::Lifo { u64::MAX - waiter.arrival } else { waiter.arrival },
            )
        };
        let Some(place) = (0..self.queue.len()).min_by_key(|place| order(&self.queue[*place]))
        else {
            return false;
        };
        let Waiter { request, arrival, .. } = self.queue.remove(place);
        if self.fault == Fault::ForgetsItsNumbers && self.served == REQUESTS / 3 {
            self.numbers = 0;
        }
        let grant_number = self.number();
        self.releases.push(now);
        self.served += 1;
        let way = self.random.random_range(0..=DELIVERY);
        let numbers = self.knows_numbers.then_some((7, arrival, grant_number));
        let answers = if self.fault == Fault::AnswersTwice && self.served == 5 { 2 } else { 1 };
        for _ in 0..answers {
            self.lines.push(granted(request, 0, now + way, numbers));
        }
        true
    }
}

/// Whether the guarantee is violated in one of several runs.
fn is_found(fault: Fault, guarantee: &str) -> bool {
    (0..20).any(|seed| {
        verdict(&Server::history(fault, seed)).to_string().contains(&format!("FAIL  {guarantee}"))
    })
}

fn assert_correct_servers_pass(seeds: u64) {
    for seed in 0..seeds {
        let verdict = verdict(&Server::history(Fault::Nothing, seed));
        assert_eq!(verdict.outcome(), Outcome::Holds, "seed {seed}: {verdict}");
    }
}

#[test]
fn a_correct_server_is_never_accused() {
    assert_correct_servers_pass(200);
}

#[test]
fn a_bug_is_found_as_a_violation_of_its_guarantee() {
    for (fault, guarantee) in [
        (Fault::FixedWindow, "limit"),
        (Fault::NoMargin, "limit"),
        (Fault::Lifo, "order"),
        (Fault::IgnoresNiceness, "priority"),
        (Fault::Loses, "answer"),
        (Fault::AnswersTwice, "once"),
        (Fault::ForgetsItsNumbers, "once"),
        (Fault::Sleeps, "no waste"),
    ] {
        assert!(is_found(fault, guarantee), "{fault:?} does not violate {guarantee}");
    }
    assert_correct_servers_pass(20);
}

#[test]
fn priority_is_judged_without_order_numbers_too() {
    let without_numbers =
        |history: &Vec<String>| history.iter().all(|line| !line.contains("\"owner_generation\""));
    let histories =
        (0..200).map(|seed| Server::history(Fault::IgnoresNiceness, seed)).filter(without_numbers);
    let mut verdicts = histories.map(|history| verdict(&history).outcome());
    assert!(verdicts.any(|outcome| outcome == Outcome::Violated));
}
