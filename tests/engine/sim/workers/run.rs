//! Workers that follow the session protocol, a real owner and ledger, and a platform.

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use turnstile_engine::base::time::Timestamp;
use turnstile_engine::model::grant::{Attempt, CallReport, Grant, StartReport};
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::scope::Scoping;
use turnstile_engine::model::terms::stated_delivery_bound;
use turnstile_engine::scheduling::session::{WorkerId, WorkerWatch};
use turnstile_engine::scheduling::shard::StartedCall;
use turnstile_engine::scheduling::throttle::Acquire;

use super::worker::{SESSION_TIMEOUT, Session, Worker};
use crate::support::owner::{Caller, Owner, request};

#[derive(Debug, Clone, Default)]
pub struct Call {
    pub made_at: Duration,
    pub worker: Worker,
    pub niceness: u32,
    /// The time from getting a socket to the arrival at the platform.
    pub delay: Duration,
    /// The time from that arrival to the answer.
    pub answer: Duration,
    pub loses_report: bool,
    /// Whether only the start is reported, as over HTTP or for a permit of release 0.5.0.
    pub has_unseen_end: bool,
}

enum Event {
    Send(usize),
    Receive(usize, Grant),
    /// With the index and the number of its session.
    Report(StartedCall, usize, u64),
    /// The timer of the session with this index.
    Timestamp(usize),
    /// The node checks whether this session is silent.
    Timeout(usize),
    FailOver,
}

/// The request of a call.
#[derive(Clone, Default)]
struct Request {
    /// The index of its worker's session.
    session: usize,
    /// The number of the session in which it was last sent.
    sent_in: u64,
    times_sent: u64,
    has_missed: bool,
    caller: Option<Caller>,
}

pub struct Run {
    pub limits: Limits,
    pub scoping: Option<Scoping>,
    /// When each socket of the pool is free. Without any, each call has a socket of its own.
    pub sockets: Vec<Duration>,
    /// The numbers of the calls with their starts, in the order of these.
    pub starts: Vec<(usize, Duration)>,
    pub late_grants: usize,
    pub closed_sessions: usize,
    pub prefetched_grants: usize,
    arrivals: Vec<Duration>,
    pub calls: Vec<Call>,
    requests: Vec<Request>,
    sessions: Vec<Session>,
    owner: Owner,
    origin: Timestamp,
    events: BTreeMap<(Duration, usize), Event>,
    scheduled: usize,
}

impl Run {
    pub fn new(limit: RateLimit, calls: impl IntoIterator<Item = Call>) -> Self {
        let mut owner = Owner::new();
        let calls = Vec::from_iter(calls);
        owner.commit_delay = Duration::from_millis(2);
        let sends = calls.iter().enumerate().map(|(n, call)| ((call.made_at, n), Event::Send(n)));
        let mut sessions = Vec::<Session>::new();
        let mut requests = Vec::new();
        for call in &calls {
            let known = sessions.iter().position(|session| session.worker == call.worker);
            requests
                .push(Request { session: known.unwrap_or(sessions.len()), ..Request::default() });
            sessions.extend(known.is_none().then(|| Session::new(call.worker.clone())));
        }
        Self {
            limits: limit.into(),
            scoping: None,
            sockets: Vec::new(),
            starts: Vec::new(),
            late_grants: 0,
            closed_sessions: 0,
            prefetched_grants: 0,
            arrivals: Vec::new(),
            events: sends.collect(),
            scheduled: calls.len(),
            requests,
            sessions,
            calls,
            origin: owner.now,
            owner,
        }
    }

    pub fn fail_over_at(&mut self, at: Duration) {
        self.schedule(at, Event::FailOver);
    }

    /// Runs until all calls have started.
    pub fn finish(self) -> Self {
        let run = self.until(Duration::from_hours(2));
        assert!(
            run.starts.len() == run.calls.len(),
            "only {} calls have started",
            run.starts.len()
        );
        run
    }

    /// Runs until `end`, or until all calls have started.
    pub fn until(mut self, end: Duration) -> Self {
        while self.starts.len() < self.calls.len() && self.now() < end {
            let next = self.events.keys().next().map_or(end, |(at, _)| end.min(*at));
            if !self.owner.step(self.origin + next)
                && next < end
                && let Some((_, event)) = self.events.pop_first()
            {
                self.handle(event);
            }
            for (number, answer) in std::mem::take(&mut self.owner.answers) {
                let index = self.requests[number].session;
                self.sessions[index].waiting.remove(&number);
                self.expect_timestamps(index);
                let at = self.calls[number].worker.next_turn(self.now());
                self.schedule(at, Event::Receive(number, answer.unwrap()));
            }
        }
        self.arrivals.sort_unstable();
        self
    }

    /// How many calls have arrived when the platform's window or bucket was full.
    pub fn refused(&self, limit: RateLimit) -> usize {
        if limit.algorithm().is_bucket() {
            return self.refused_by_bucket(limit);
        }
        let later = self.arrivals.iter().skip(limit.request_count().get() as usize);
        self.arrivals
            .iter()
            .zip(later)
            .filter(|(one, next)| **next - **one < limit.window())
            .count()
    }

    fn refused_by_bucket(&self, limit: RateLimit) -> usize {
        let interval = limit.window() / limit.request_count().get();
        let mut drained_at = Duration::ZERO;
        let is_refused = |arrival: &&Duration| {
            let with_call = drained_at.max(**arrival) + interval;
            let fits = with_call <= **arrival + limit.window();
            if fits {
                drained_at = with_call;
            }
            !fits
        };
        self.arrivals.iter().filter(is_refused).count()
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
                let request = &mut self.requests[number];
                if std::mem::replace(&mut request.has_missed, true) {
                    let late_by = self.owner.now.saturating_since(grant.released_at);
                    self.sessions[request.session].watch.record_misses(self.owner.now, late_by);
                }
                self.send(number);
            }
            Event::Receive(number, grant) => self.start(number, &grant),
            // The grants of a session that has ended are never reported.
            Event::Report(_, index, number) if self.sessions[index].number != number => {}
            Event::Report(call, ..) => {
                self.owner.shard.started(self.owner.now, &[call]);
                self.owner.perform_effects();
            }
            Event::Timestamp(index) => {
                self.sessions[index].has_timer = false;
                self.hear(index);
            }
            Event::Timeout(index) => self.close_if_silent(index),
            Event::FailOver => {
                self.owner.fail_over();
                let mut waiting: Vec<_> =
                    self.sessions.iter().flat_map(|session| session.waiting.clone()).collect();
                waiting.sort_unstable();
                for number in waiting {
                    self.acquire(number);
                }
            }
        }
    }

    fn stated_bound(&self) -> Duration {
        stated_delivery_bound(&self.limits, self.scoping.as_ref())
    }

    fn expect_timestamps(&mut self, index: usize) {
        let bound = self.stated_bound();
        let session = &mut self.sessions[index];
        session.watch.expect_within(self.owner.now, (!session.waiting.is_empty()).then_some(bound));
    }

    /// The node gets a timestamp of a worker, which first opens a new session if it must.
    fn hear(&mut self, index: usize) {
        let now = self.now();
        let session = &mut self.sessions[index];
        let silence = now - session.heard_at;
        session.heard_at = now;
        if std::mem::take(&mut session.is_closed) {
            session.watch = WorkerWatch::new(WorkerId(NonZeroU64::MIN));
            session.watch.record_silence(self.owner.now, silence);
            for number in std::mem::take(&mut session.unsent) {
                self.acquire(number);
            }
        } else if session.watch.record_contact(self.owner.now) {
            self.owner.shard.requeue_suspended(self.owner.now);
            self.owner.perform_effects();
        }
        self.start_timer(index);
    }

    fn start_timer(&mut self, index: usize) {
        let now = self.now();
        let due_at = now + (self.stated_bound() / 4).min(Duration::from_millis(250));
        let session = &mut self.sessions[index];
        if session.waiting.is_empty() || std::mem::replace(&mut session.has_timer, true) {
            return;
        }
        let worker = &session.worker;
        let at = if worker.stamps_in_background { due_at } else { worker.next_turn(due_at) };
        self.schedule(at, Event::Timestamp(index));
        if at > now + SESSION_TIMEOUT {
            self.schedule(now + SESSION_TIMEOUT, Event::Timeout(index));
        }
    }

    fn close_if_silent(&mut self, index: usize) {
        let now = self.now();
        let session = &mut self.sessions[index];
        if now < session.heard_at + SESSION_TIMEOUT || session.is_closed {
            return;
        }
        self.closed_sessions += 1;
        session.is_closed = true;
        session.number += 1;
        session.unsent = std::mem::take(&mut session.waiting).into_iter().collect();
        let leaving = session.unsent.clone();
        for number in &leaving {
            self.requests[*number].caller.as_ref().unwrap().is_gone.set(true);
        }
        // Last to first, so that no cancel makes another request the first.
        for number in leaving.into_iter().rev() {
            let id = request(number, &self.limits, None).request;
            self.owner.shard.cancel(self.owner.now, &self.owner.key, id);
        }
        self.owner.perform_effects();
    }

    fn send(&mut self, number: usize) {
        let index = self.requests[number].session;
        // A worker sends all its requests in the order in which it has made them.
        if self.sessions[index].is_closed {
            let unsent = &mut self.sessions[index].unsent;
            unsent.insert(unsent.partition_point(|other| *other < number), number);
            let at = self.now() + Duration::from_micros(1);
            return self.schedule(at, Event::Timestamp(index));
        }
        self.hear(index);
        self.acquire(number);
        self.start_timer(index);
    }

    fn acquire(&mut self, number: usize) {
        let waited = self.now() - self.calls[number].made_at;
        let state = &mut self.requests[number];
        let index = state.session;
        let session = &mut self.sessions[index];
        let mut acquire = request(number, &self.limits, self.scoping.clone()).with(|terms| {
            terms.retryable = true;
            terms.cost = terms.cost.with_tokens(1);
            terms.niceness = Niceness::new(self.calls[number].niceness);
        });
        acquire.reply.worker = Some(Arc::clone(session.watch.worker()));
        let attempt = Attempt::new(1).map(|attempt| attempt.with_message_number(state.times_sent));
        state.times_sent += 1;
        state.sent_in = session.number;
        state.caller = Some(acquire.reply.clone());
        session.waiting.insert(number);
        self.expect_timestamps(index);
        self.owner.acquire(Acquire { attempt, waited, ..acquire });
    }

    fn start(&mut self, number: usize, grant: &Grant) {
        let now = self.now();
        let call = self.calls[number].clone();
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
        if call.has_unseen_end {
            at = now;
        } else if !waits_for_end && duration > grant.report_within {
            at = call.worker.next_turn(now + grant.report_within);
            duration = CallReport::UNFINISHED;
        }
        let report = StartedCall {
            key: self.owner.key.clone(),
            charge: grant.charge,
            grant_number: grant.grant_number,
            age: self.owner.now.saturating_since(grant.proposed_at),
            duration: (!grant.report_within.is_zero() && !call.has_unseen_end).then_some(duration),
        };
        let Request { session, sent_in, .. } = self.requests[number];
        self.schedule(at, Event::Report(report, session, sent_in));
    }
}
