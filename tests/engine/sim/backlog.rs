//! One connection with a long backlog, its owner and the ledger, without faults of the network:
//! what headroom and tickets achieve over hours.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::num::NonZeroU64;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use turnstile_engine::accounting::ledger::{
    Action, Batch, BatchNumber, Command, CommandOutcome, Ledger, LedgerEntry, Proposal,
};
use turnstile_engine::accounting::limiter::Limiter;
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{
    CallReport, Incarnation, LogIndex, NodeId, OwnerGeneration, RequestId, Sequence, ShardCount,
};
use turnstile_engine::model::headroom::Headroom;
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::rate::{Niceness, RateLimit};
use turnstile_engine::model::terms::Terms;
use turnstile_engine::model::ticket::Ticket;
use turnstile_engine::scheduling::throttle::{
    Acquire, Effect, Now, Patience, PromptWorkers, Refusal, Throttle, ThrottleConfig,
};

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);
const COMMIT: Duration = Duration::from_millis(3);
const OWNER: Incarnation = Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN };
const BACKGROUND: u32 = 10;

#[derive(Debug, Default)]
struct Job {
    niceness: u32,
    began: Duration,
    runs: u32,
    ticket: Option<Box<Ticket>>,
    granted: Option<Duration>,
}

struct Run {
    limit: RateLimit,
    defer_after: Option<Duration>,
    now: Duration,
    ledger: Ledger,
    entries: u64,
    throttle: Throttle<usize>,
    sequence: Sequence,
    jobs: Vec<Job>,
    /// When jobs run.
    due: BinaryHeap<Reverse<(Duration, usize)>>,
    /// Whether a new job of the background follows each one that is granted.
    is_endless: bool,
}

impl Run {
    fn new(limit: RateLimit) -> Self {
        let mut run = Self {
            limit,
            defer_after: None,
            now: SECOND,
            ledger: Ledger::new(),
            entries: 0,
            throttle: Throttle::new(Limiter::default()),
            sequence: Sequence::after(OwnerGeneration::new(1), 0),
            jobs: Vec::new(),
            due: BinaryHeap::new(),
            is_endless: false,
        };
        let seen = run.ledger.ring().epoch();
        run.commit(Command::Join { incarnation: OWNER, shards: ShardCount::MIN, seen });
        run
    }

    fn key() -> ConnectionKey {
        ConnectionKey::new("sim", "backlog").unwrap()
    }

    fn time(&self) -> Now {
        Now { local: Timestamp::ZERO + self.now, ledger: LedgerTime::ZERO + self.now }
    }

    fn add(&mut self, niceness: u32, began: Duration) {
        self.due.push(Reverse((began, self.jobs.len())));
        self.jobs.push(Job { niceness, began, ..Job::default() });
    }

    fn commit(&mut self, command: Command) -> CommandOutcome {
        self.entries += 1;
        let entry = LedgerEntry { stamp: self.time().ledger, commands: vec![command] };
        self.ledger.apply(LogIndex(self.entries), &entry).remove(0)
    }

    /// Runs until `end`, or until nothing is left to do.
    fn until(&mut self, end: Duration) {
        while self.now < end {
            let mut effects = Vec::new();
            while let Some(&Reverse((at, job))) = self.due.peek()
                && at <= self.now
            {
                self.due.pop();
                self.acquire(job, &mut effects);
            }
            let now = self.time();
            let sequence = &mut self.sequence;
            let action = self.throttle.poll(now, COMMIT, sequence, &mut effects, &PromptWorkers);
            let has_proposed = action.map(|action| self.propose(action, &mut effects)).is_some();
            effects.into_iter().for_each(|effect| self.perform(effect));
            if !has_proposed {
                let wake = self.throttle.next_wake(self.time());
                let wake = wake.map(|at| at.saturating_since(Timestamp::ZERO));
                let job = self.due.peek().map(|Reverse((at, _))| *at);
                let Some(next) = wake.into_iter().chain(job).min() else { return };
                assert!(next > self.now || job == Some(next), "the owner spins at {next:?}");
                self.now = self.now.max(next);
            }
        }
    }

    fn acquire(&mut self, number: usize, effects: &mut Vec<Effect<usize>>) {
        let now = self.time();
        let job = &mut self.jobs[number];
        job.runs += 1;
        let acquire = Acquire {
            request: RequestId::new(number as u128),
            terms: Terms {
                retryable: false,
                is_look: false,
                unstated: Default::default(),
                niceness: Niceness::new(job.niceness),
                cost: Cost::ONE,
                limits: self.limit.into(),
                scoping: None,
                label: None,
            },
            attempt: None,
            waited: Duration::ZERO,
            ranks_by: None,
            patience: self
                .defer_after
                .map_or(Patience::Endless, |delay| Patience::Defer(now.local + delay)),
            ticket: job.ticket.clone(),
            reply: number,
        };
        let config = ThrottleConfig { max_waiters: 100_000, strict_limits: false };
        self.throttle.acquire(now, acquire, config, &mut self.sequence, effects);
    }

    fn propose(&mut self, action: Action, effects: &mut Vec<Effect<usize>>) {
        self.now += COMMIT;
        let proposals =
            vec![Proposal { epoch: self.ledger.ring().epoch(), key: Self::key(), action }];
        let number = BatchNumber(NonZeroU64::new(self.entries).unwrap());
        let outcome =
            self.commit(Command::Propose(Batch { owner: OWNER, number, proposals, unanswered: 0 }));
        let CommandOutcome::Verdicts(verdicts) = outcome else { panic!("{outcome:?}") };
        let now = self.time();
        self.throttle.verdict(
            now,
            COMMIT,
            &verdicts[0],
            &mut self.sequence,
            effects,
            &PromptWorkers,
        );
    }

    fn perform(&mut self, effect: Effect<usize>) {
        match effect {
            Effect::Grant { reply, grant, .. } => {
                self.jobs[reply].granted = Some(self.now);
                let report = CallReport { age: COMMIT, duration: Some(Duration::from_millis(5)) };
                self.throttle.reported(self.time(), grant.charge, grant.grant_number, report);
                if self.is_endless && self.jobs[reply].niceness == BACKGROUND {
                    self.add(BACKGROUND, self.now);
                }
            }
            Effect::Refuse { reply, refusal: Refusal::Deferred { retry_after, ticket, .. } } => {
                self.jobs[reply].ticket = Some(ticket);
                // As the integrations do, it comes back a little early.
                let early = self.defer_after.unwrap() / 2;
                self.due.push(Reverse((self.now + retry_after.saturating_sub(early), reply)));
            }
            Effect::Refuse { reply, refusal } => panic!("job {reply} is refused: {refusal:?}"),
        }
    }

    /// Another owner takes over. It knows only the ledger, and the waiting requests come back.
    fn replace_owner(&mut self) {
        let mut moved = Vec::new();
        while !self.throttle.hand_over(&mut moved) {}
        self.now += SECOND * 6 / 10;
        for effect in moved {
            let Effect::Refuse { reply, .. } = effect else { panic!("{effect:?}") };
            self.jobs[reply].runs -= 1;
            self.due.push(Reverse((self.now, reply)));
        }
        self.throttle = Throttle::new(self.ledger.limiter(&Self::key()).unwrap_or_default());
        self.sequence = Sequence::after(OwnerGeneration::new(2), 0);
    }

    /// The times of all grants, in order.
    fn grants(&self) -> Vec<Duration> {
        let mut grants: Vec<_> = self.jobs.iter().filter_map(|job| job.granted).collect();
        grants.sort_unstable();
        let count = self.limit.request_count().get() as usize;
        let mut pairs = grants.iter().zip(grants.iter().skip(count));
        assert!(pairs.all(|(first, next)| *next - *first >= self.limit.window()), "over the limit");
        grants
    }
}

/// Runs an endless backlog at 5,000 an hour for a day. Urgent calls come every two minutes on
/// average, and as a burst of the whole reserve every three hours. Returns the percentage of urgent
/// calls that waited under 1 s, and that of the limit that was used.
fn a_day_with(headroom: Headroom) -> (f64, f64) {
    let mut run = Run::new(RateLimit::new(5_000, HOUR).unwrap().with_headroom(headroom).unwrap());
    run.is_endless = true;
    (0..200).for_each(|_| run.add(BACKGROUND, SECOND));
    let mut random = StdRng::seed_from_u64(1);
    let mut at = SECOND;
    while at < 24 * HOUR {
        run.add(0, at);
        at += SECOND.mul_f64(-120.0 * (1.0 - random.random::<f64>()).ln());
    }
    (0..8).for_each(|burst| (0..100).for_each(|_| run.add(0, HOUR * (3 * burst + 2) + HOUR / 7)));
    run.until(24 * HOUR);
    let urgent: Vec<_> = run.jobs.iter().filter(|job| job.niceness == 0).collect();
    let is_prompt = |job: &&&Job| job.granted.is_some_and(|at| at - job.began < SECOND);
    let percent = |part: usize, of: usize| {
        100.0 * f64::from(u32::try_from(part).unwrap()) / f64::from(u32::try_from(of).unwrap())
    };
    let prompt = percent(urgent.iter().filter(is_prompt).count(), urgent.len());
    let used = percent(run.grants().len(), 24 * 5_000);
    println!("{}: {prompt:.1} % of urgent calls under 1 s, {used:.1} % used", run.limit);
    (prompt, used)
}

#[test]
fn with_a_reserve_and_a_pace_urgent_calls_do_not_wait_for_an_endless_backlog() {
    let (prompt, used) = a_day_with(Headroom::reserving(100).paced());
    assert!(prompt >= 99.0 && used >= 97.0, "{prompt} % under 1 s, {used} % used");
    let (prompt, _) = a_day_with(Headroom::NONE);
    assert!(prompt < 10.0, "the backlog is no obstacle: {prompt} % under 1 s");
    // For the guide.
    a_day_with(Headroom::reserving(100));
    a_day_with(Headroom::NONE.paced());
}

#[test]
fn deferred_jobs_keep_their_turn_with_few_runs_when_their_owner_is_replaced() {
    for (count, window) in [(10, 3 * SECOND), (50, SECOND), (100, 60 * SECOND)] {
        let mut run = Run::new(RateLimit::new(count, window).unwrap());
        run.defer_after = Some(2 * SECOND);
        (0..2_000).for_each(|job| run.add(BACKGROUND, SECOND + SECOND * job / 500));
        run.until(window * (1_000 / count));
        run.replace_owner();
        run.until(24 * HOUR);
        let turns = run.grants();
        assert_eq!(turns.len(), 2_000);
        let distances =
            run.jobs.iter().zip(&turns).map(|(job, turn)| job.granted.unwrap().abs_diff(*turn));
        let furthest = distances.max().unwrap();
        let runs = run.jobs.iter().map(|job| job.runs).sum::<u32>();
        let took = turns[1_999] - turns[0];
        println!("{}: {runs} runs, at most {furthest:?} from the turn, {took:?}", run.limit);
        assert!(runs <= 3 * 2_000 && furthest <= window, "{runs} runs, {furthest:?}");
        assert!(took <= (window * (2_000 / count)).mul_f64(1.05), "{took:?}");
    }
}
