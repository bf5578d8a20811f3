//! Workers that follow the session protocol, a real owner and ledger, and a platform.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use turnstile_engine::grant::{Attempt, CallReport, Grant, StartReport};
use turnstile_engine::rate::{Limits, RateLimit};
use turnstile_engine::scope::Scoping;
use turnstile_engine::shard::StartedCall;
use turnstile_engine::throttle::Acquire;
use turnstile_engine::time::Timestamp;

use crate::support::owner::{Owner, request};

/// An event loop. All times count from the beginning of the run.
#[derive(Debug, Clone, Default)]
pub struct Worker {
    /// How long the worker computes between two turns of its loop.
    pub slice: Duration,
    /// When the worker does nothing at all.
    pub stall: Range<Duration>,
}

impl Worker {
    /// When the worker handles what becomes ready at `at`.
    fn next_turn(&self, at: Duration) -> Duration {
        let slices = at.as_nanos().checked_div(self.slice.as_nanos());
        let turn = slices.map_or(at, |count| self.slice * u32::try_from(count + 1).unwrap());
        if self.stall.contains(&turn) { self.stall.end } else { turn }
    }
}

#[derive(Debug, Clone, Default)]
pub struct Call {
    pub made_at: Duration,
    pub worker: Worker,
    /// The time from getting a socket to the arrival at the platform.
    pub delay: Duration,
    /// The time from that arrival to the answer.
    pub answer: Duration,
    pub loses_report: bool,
}

enum Event {
    Send(usize),
    Receive(usize, Grant),
    Report(StartedCall),
    FailOver,
}

pub struct Run {
    pub limits: Limits,
    pub scoping: Option<Scoping>,
    /// When each socket of the pool is free. Without any, each call has a socket of its own.
    pub sockets: Vec<Duration>,
    /// The numbers of the calls with their starts, in the order of these.
    pub starts: Vec<(usize, Duration)>,
    pub late_grants: usize,
    pub prefetched_grants: usize,
    arrivals: Vec<Duration>,
    calls: Vec<Call>,
    /// How often each call has sent its request, and whether the request waits at the owner.
    sent: Vec<(u64, bool)>,
    owner: Owner,
    origin: Timestamp,
    events: BTreeMap<(Duration, usize), Event>,
    scheduled: usize,
}

impl Run {
    pub fn new(limit: RateLimit, calls: impl IntoIterator<Item = Call>) -> Self {
        let (mut owner, calls) = (Owner::new(), Vec::from_iter(calls));
        owner.commit_delay = Duration::from_millis(2);
        let sends = calls.iter().enumerate().map(|(n, call)| ((call.made_at, n), Event::Send(n)));
        Self {
            limits: limit.into(),
            scoping: None,
            sockets: Vec::new(),
            starts: Vec::new(),
            late_grants: 0,
            prefetched_grants: 0,
            arrivals: Vec::new(),
            events: sends.collect(),
            scheduled: calls.len(),
            sent: vec![(0, false); calls.len()],
            calls,
            origin: owner.now,
            owner,
        }
    }

    pub fn fail_over_at(&mut self, at: Duration) {
        self.schedule(at, Event::FailOver);
    }

    /// Runs until all calls have started.
    pub fn finish(mut self) -> Self {
        const END: Duration = Duration::from_hours(2);
        while self.starts.len() < self.calls.len() {
            assert!(self.now() < END, "only {} calls have started", self.starts.len());
            let next = self.events.keys().next().map_or(END, |(at, _)| *at);
            if !self.owner.step(self.origin + next)
                && let Some((_, event)) = self.events.pop_first()
            {
                self.handle(event);
            }
            for (number, answer) in std::mem::take(&mut self.owner.answers) {
                self.sent[number].1 = false;
                let at = self.calls[number].worker.next_turn(self.now());
                self.schedule(at, Event::Receive(number, answer.unwrap()));
            }
        }
        self.arrivals.sort_unstable();
        self
    }

    /// How many calls have arrived when the platform's window was full.
    pub fn refused(&self, limit: RateLimit) -> usize {
        let later = self.arrivals.iter().skip(limit.request_count().get() as usize);
        self.arrivals
            .iter()
            .zip(later)
            .filter(|(one, next)| **next - **one < limit.window())
            .count()
    }

    /// The percentage of the limit that a backlog has used after its first window.
    pub fn used(&self, limit: RateLimit) -> f64 {
        let count = limit.request_count().get() as usize;
        let pairs = self.starts[count..].iter().zip(&self.starts[2 * count..]);
        let windows = limit.window() * u32::try_from(pairs.len()).unwrap();
        100.0 * windows.div_duration_f64(pairs.map(|(one, next)| next.1 - one.1).sum())
    }

    fn now(&self) -> Duration {
        self.owner.now.saturating_since(self.origin)
    }

    fn schedule(&mut self, at: Duration, event: Event) {
        self.events.insert((at, self.scheduled), event);
        self.scheduled += 1;
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Send(number) => self.send(number),
            Event::Receive(number, grant) if grant.is_expired(self.owner.now) => {
                self.late_grants += 1;
                self.send(number);
            }
            Event::Receive(number, grant) => self.start(number, &grant),
            Event::Report(call) => {
                self.owner.shard.started(self.owner.now, &[call]);
                self.owner.perform_effects();
            }
            Event::FailOver => {
                self.owner.fail_over();
                for number in 0..self.calls.len() {
                    if self.sent[number].1 {
                        self.send(number);
                    }
                }
            }
        }
    }

    fn send(&mut self, number: usize) {
        let message = self.sent[number].0;
        self.sent[number] = (message + 1, true);
        self.owner.acquire(Acquire {
            attempt: Attempt::new(1).map(|attempt| attempt.with_message_number(message)),
            waited: self.now() - self.calls[number].made_at,
            ..request(number, &self.limits, self.scoping.clone()).with(|it| {
                it.retryable = true;
                it.cost = it.cost.with_tokens(1);
            })
        });
    }

    fn start(&mut self, number: usize, grant: &Grant) {
        let (now, call) = (self.now(), self.calls[number].clone());
        let mut own = now;
        let socket = self.sockets.iter_mut().min().unwrap_or(&mut own);
        let arrival = now.max(*socket) + call.delay;
        *socket = arrival + call.answer;
        self.starts.push((number, now));
        self.arrivals.push(arrival);
        self.prefetched_grants += usize::from(grant.proposed_at < grant.arrived_at);
        if call.loses_report || grant.start_report == StartReport::Unneeded {
            return;
        }
        let mut at = call.worker.next_turn(arrival + call.answer);
        let mut duration = at - now;
        let waits_for_end =
            grant.start_report == StartReport::AtEnd && grant.report_within.is_zero();
        if !waits_for_end && duration > grant.report_within {
            (at, duration) =
                (call.worker.next_turn(now + grant.report_within), CallReport::UNFINISHED);
        }
        let report = StartedCall {
            key: self.owner.key.clone(),
            charge: grant.charge,
            grant_number: grant.grant_number,
            age: self.owner.now.saturating_since(grant.proposed_at),
            duration: (!grant.report_within.is_zero()).then_some(duration),
        };
        self.schedule(at, Event::Report(report));
    }
}
