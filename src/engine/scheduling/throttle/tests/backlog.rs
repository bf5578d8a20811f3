//! A backlog of jobs that look for their turn, as the job integrations do.

use super::*;
use crate::model::grant::OwnerGeneration;
use crate::model::headroom::Headroom;
use crate::model::ticket::Ticket;

const JOBS: u32 = 600;
const PAUSE_MILLIS: u64 = 25_000;

/// The time that a run takes the worker, also if the run only looks.
const RUN_MILLIS: u64 = 25;

/// How long before its turn a job returns, and how near its turn must be for the job to begin.
const EARLY: Duration = ms(1_000);
const NEAR: Duration = ms(2_000);

/// An owner with a limit of 100 paced calls in 10 s, and the jobs that wait for that limit.
struct Backlog {
    owner: Owner,
    millis: u64,
    /// When the worker can start the next run.
    free_at: u64,
    /// The tickets of the next runs, by their time and their job.
    runs: BTreeMap<(u64, u32), Option<Ticket>>,
    requests: u128,
    /// The jobs in the order of their grants.
    served: Vec<u32>,
}

impl Backlog {
    /// The jobs arrive during a pause, so all are deferred before the first has its turn.
    fn new() -> Self {
        let mut owner = Owner::new();
        owner.step(0, In::Pause(PAUSE_MILLIS));
        let runs = (0..JOBS).map(|job| ((u64::from(job) * 10, job), None)).collect();
        Self { owner, millis: 0, free_at: 0, runs, requests: 0, served: Vec::new() }
    }

    fn run_until_served(&mut self, count: u32) {
        while self.served.len() < count as usize {
            let wake = self.owner.throttle.next_wake(now(self.millis));
            let wake = wake.map_or(u64::MAX, |at| at.as_nanos().div_ceil(1_000_000));
            let due = self.runs.first_entry().filter(|run| run.key().0.max(self.free_at) < wake);
            match due.map(|run| run.remove_entry()) {
                Some(((millis, job), ticket)) => {
                    self.millis = self.millis.max(millis).max(self.free_at);
                    self.free_at = self.millis + RUN_MILLIS;
                    let patience = Patience::Defer(local(self.millis) + NEAR);
                    let look = Acquire { ticket: ticket.map(Box::new), patience, ..self.call(job) };
                    self.step(acquire(look.with(|terms| terms.is_look = true)));
                }
                None => {
                    self.millis = self.millis.max(wake);
                    self.step(In::Wake);
                }
            }
        }
    }

    fn call(&mut self, job: u32) -> Acquire<u32> {
        self.requests += 1;
        let limit = bare(100, 10).with_guard(ms(50)).unwrap();
        let limit = limit.with_headroom(Headroom::reserving(0).paced()).unwrap();
        Acquire { reply: job, ..wait(self.requests) }.with(|terms| terms.limits = limit.into())
    }

    fn step(&mut self, input: In) {
        for output in self.owner.step(self.millis, input) {
            match output {
                Release(job) => self.served.push(job),
                Refuse(job, Refusal::Deferred { retry_after, ticket, .. }) => {
                    self.defer(job, retry_after, *ticket);
                }
                Demands(_, most) => self.step(charged(most)),
                other @ (Refuse(..) | Returns(_)) => panic!("{other:?}"),
            }
        }
    }

    fn defer(&mut self, job: u32, retry_after: Duration, ticket: Ticket) {
        if retry_after <= NEAR {
            let call = self.call(job);
            return self.step(acquire(call));
        }
        let sleep = if retry_after > ms(30_000) { retry_after / 2 } else { retry_after - EARLY };
        let at = self.millis + u64::try_from(sleep.as_millis()).unwrap();
        self.runs.insert((at, job), Some(ticket));
    }

    /// Moves the connection to an owner that knows only the ledger.
    fn fail_over(&mut self) {
        let limiter = self.owner.throttle.limiter().clone();
        let waiting: Vec<_> = self.owner.throttle.queue().iter().map(|one| one.request).collect();
        let previous = std::mem::replace(&mut self.owner, Owner::of(Throttle::new(limiter)));
        self.owner.sequence = Sequence::after(OwnerGeneration::new(9), 0);
        self.millis += 600;
        for request in waiting {
            self.step(acquire(previous.acquires[&request.get()].clone()));
        }
    }

    /// The greatest distance of a job from its position in the order of arrival.
    fn farthest_move(&self) -> u32 {
        (0..).zip(&self.served).map(|(position, job)| job.abs_diff(position)).max().unwrap()
    }
}

#[test]
fn a_backlog_keeps_its_order_and_its_pace_with_a_slow_worker_and_through_a_failover() {
    for served_before in [100, 300, JOBS] {
        let mut backlog = Backlog::new();
        backlog.run_until_served(served_before);
        backlog.fail_over();
        backlog.run_until_served(JOBS);
        let moved = backlog.farthest_move();
        let millis = backlog.millis - PAUSE_MILLIS;
        // A job whose estimate shrinks may pass the jobs that are due between `EARLY` and `NEAR`.
        assert!(moved <= 10, "a job has moved by {moved}, with a failover after {served_before}");
        assert!(
            millis <= u64::from(JOBS) * 103,
            "{millis} ms, with a failover after {served_before}"
        );
    }
}
