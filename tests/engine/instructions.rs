//! How many processor instructions the engine and the codec take.
//!
//! Unlike times, these hardly depend on what else the machine does. Each case runs twice under
//! valgrind, once with more repetitions. The difference does not contain the start of the program.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    dead_code,
    missing_docs,
    unreachable_pub,
    unused_imports,
    reason = "a test panics on an unexpected result, and uses a part of the modules"
)]

use std::hint::black_box;
use std::num::NonZeroU64;
use std::process::{Command, ExitCode, Stdio};
use std::time::Duration;

use turnstile_engine as engine;
use turnstile_engine::accounting::ledger::{
    Action, Batch, BatchNumber, Command as LedgerCommand, CommandOutcome, Demand, Ledger,
    LedgerEntry, Proposal, Verdict,
};
use turnstile_engine::accounting::limiter::Limiter;
use turnstile_engine::base::time::{LedgerTime, Timestamp};
use turnstile_engine::model::cost::Cost;
use turnstile_engine::model::grant::{
    Epoch, Incarnation, LogIndex, NodeId, RequestId, Sequence, ShardCount,
};
use turnstile_engine::model::key::ConnectionKey;
use turnstile_engine::model::pattern::LimitPattern;
use turnstile_engine::model::rate::{Limits, Niceness, RateLimit};
use turnstile_engine::model::scope::{Scope, Scoping, Tenant};
use turnstile_engine::model::terms::Terms;
use turnstile_engine::scheduling::throttle::{Acquire, Now, Patience, Throttle, ThrottleConfig};

/// It is compiled here, because this program is optimised, and its own crate is not.
#[path = "../../src/core/wire/codec.rs"]
mod codec;
#[path = "../support/rig.rs"]
mod rig;
#[path = "../support"]
mod support {
    pub(crate) mod owner;
    pub(crate) mod skip;
}

use rig::Rig;
use support::owner::{Owner, exact_limit, request};

/// The name of the one test of this program.
const NAME: &str = "no_case_takes_more_instructions_than_its_bound";

/// How often a case is repeated in its first run. The second run repeats it twice as often.
const REPETITIONS: u64 = 1_000;

/// How many connections the entries of the log charge, in turns.
const KEYS: u64 = 100;

/// The connections for which an operator has set limits.
const PATTERNS: [&str; 4] = ["*", "other", "team-*", "team-7"];

/// The entry by which the owner joins the ring.
const JOINED_AT: LogIndex = LogIndex(1);

/// Something that the engine or the codec does.
struct Case {
    name: &'static str,
    repeat: fn(u64),
    /// The most instructions for one repetition: a tenth more than when the case was last changed.
    /// Tests are optimised less than releases.
    most: u64,
}

/// The last one takes minutes, and runs only with `TURNSTILE_TEST_LONG=1`.
const CASES: [Case; 10] = [
    Case { name: "grant a request", repeat: |times| decide(0, times), most: 6_300 },
    Case { name: "grant one of 100,000", repeat: |times| decide(100_000, times), most: 6_750 },
    Case { name: "resume one of 10,000", repeat: resume, most: 1_450 },
    Case { name: "charge the ledger", repeat: |times| charge(&[], times), most: 8_400 },
    Case { name: "charge by a policy", repeat: |times| charge(&PATTERNS, times), most: 8_900 },
    Case { name: "encode a charge", repeat: encode, most: 4_300 },
    Case { name: "decode a charge", repeat: decode, most: 6_900 },
    Case { name: "one of 100 scopes", repeat: |times| take_turns(100, times), most: 54_500 },
    Case { name: "one of 1,000 scopes", repeat: |times| take_turns(1_000, times), most: 63_000 },
    Case {
        name: "one of 100,000 scopes",
        repeat: |times| take_turns(100_000, times),
        most: 65_700,
    },
];

fn decide(backlog: u64, times: u64) {
    let mut rig = Rig::new(500, backlog);
    (0..times).for_each(|_| rig.decide());
}

/// Grants and replaces requests at a full connection, with its ledger. Each tenant has a scope of its
/// own within a shared one, and two requests.
fn take_turns(tenants: usize, times: u64) {
    let second = Duration::from_secs(1);
    let mut owner = Owner::new();
    let limits = exact_limit(100, second).into();
    let send = |owner: &mut Owner, number: usize| {
        let name = format!("{:06}", number % tenants);
        let scopes =
            [&*name, "all"].map(|name| Scope::new(name, [exact_limit(1 << 20, second)]).unwrap());
        let scoping = Scoping::new(scopes.into(), Tenant::new(&name, 1).ok()).unwrap();
        owner.acquire(request(number, &limits, scoping));
    };
    (0..2 * tenants).for_each(|number| send(&mut owner, number));
    let mut grants = 0;
    // Each scope is checked once after 10 s, which is a cost of its arrival.
    while grants < 1_200 + times {
        assert!(owner.step(owner.now + 2 * second), "nothing is granted any more");
        for (number, answer) in std::mem::take(&mut owner.answers) {
            answer.unwrap();
            grants += 1;
            send(&mut owner, number + 2 * tenants);
        }
    }
}

/// Sends requests again that were suspended, as a router does after it has lost its session.
/// A retry that searched all suspended requests would make this quadratic.
fn resume(times: u64) {
    let mut throttle = Throttle::new(Limiter::default());
    let now = Now { local: Timestamp::ZERO, ledger: LedgerTime::ZERO };
    let config = ThrottleConfig { max_waiters: 10_000, strict_limits: false };
    let mut sequence = Sequence::default();
    let mut effects = Vec::new();
    let limits = limits();
    let acquire = |number: u64| Acquire {
        ticket: None,
        request: RequestId::new(number.into()),
        terms: Terms {
            retryable: true,
            is_look: false,
            unstated: Default::default(),
            niceness: Niceness::URGENT,
            cost: Cost::ONE,
            limits: limits.clone(),
            scoping: None,
            label: None,
        },
        attempt: None,
        waited: Duration::ZERO,
        ranks_by: None,
        patience: Patience::Endless,
        reply: (),
    };
    for number in 0..10_000 {
        throttle.acquire(now, acquire(number), config, &mut sequence, &mut effects);
    }
    throttle.poll(now, Duration::ZERO, &mut sequence, &mut effects, &SilentWorkers);
    for number in 0..times {
        throttle.acquire(now, acquire(number), config, &mut sequence, &mut effects);
    }
    assert_eq!(throttle.queue().iter().count() as u64, times);
}

fn charge(patterns: &[&str], times: u64) {
    let mut ledger = Ledger::new();
    let incarnation = owner();
    let shards = ShardCount::MIN;
    let seen = ledger.ring().epoch();
    ledger.apply(JOINED_AT, &entry(1, LedgerCommand::Join { incarnation, shards, seen }));
    for pattern in patterns {
        let pattern = LimitPattern::new("slack", pattern).unwrap();
        ledger.apply(
            JOINED_AT,
            &entry(1, LedgerCommand::SetLimits { pattern, limits: limits(), is_partial: false }),
        );
    }
    for number in 1..=times {
        let outcomes = ledger.apply(LogIndex(number + 1), &entry(number + 1, propose(number)));
        let [CommandOutcome::Verdicts(verdicts)] = &*outcomes else { panic!("{outcomes:?}") };
        assert!(matches!(**verdicts, [Verdict::Charged { .. }]), "{verdicts:?}");
    }
}

fn encode(times: u64) {
    let entry = entry(1, propose(1));
    (0..times).for_each(|_| drop(black_box(codec::encode(black_box(&entry)).unwrap())));
}

fn decode(times: u64) {
    let bytes = codec::encode(&entry(1, propose(1))).unwrap();
    for _ in 0..times {
        black_box(codec::decode::<LedgerEntry>(black_box(&bytes)).unwrap());
    }
}

const fn owner() -> Incarnation {
    Incarnation { node: NodeId::new(1), run: NonZeroU64::MIN }
}

fn entry(millis: u64, command: LedgerCommand) -> LedgerEntry {
    LedgerEntry { stamp: LedgerTime::from_nanos(millis * 1_000_000), commands: vec![command] }
}

fn limits() -> Limits {
    Limits::new([RateLimit::new(100, Duration::from_secs(1)).unwrap()]).unwrap()
}

/// Proposes to charge one of the connections.
fn propose(number: u64) -> LedgerCommand {
    let key = ConnectionKey::new("slack", &format!("team-{}", number % KEYS)).unwrap();
    let limits = limits();
    let least = Cost::ONE;
    let most = Cost::ONE;
    let demand = Some(Demand {
        limits,
        delivery: Duration::from_millis(50),
        least,
        most,
        class: Default::default(),
    });
    let action =
        Action::Slots { returns: Vec::new(), starts: Vec::new(), reports: Vec::new(), demand };
    let proposals = vec![Proposal { epoch: Epoch(JOINED_AT), key, action }];
    let number = BatchNumber(NonZeroU64::new(number).unwrap());
    LedgerCommand::Propose(Batch { owner: owner(), number, proposals, unanswered: 0 })
}

/// Counts the instructions of one repetition. `None` without valgrind.
fn count(case: &Case) -> Option<u64> {
    let first = count_all(case, REPETITIONS)?;
    Some((count_all(case, 2 * REPETITIONS)? - first) / REPETITIONS)
}

/// Counts the instructions of this program while it repeats a case.
fn count_all(case: &Case, times: u64) -> Option<u64> {
    let output = Command::new("valgrind")
        .args(["--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null"])
        .arg(std::env::current_exe().unwrap())
        .args(["repeat", case.name, &times.to_string()])
        .stdin(Stdio::null())
        .output()
        .ok()?;
    let report = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{}: {report}", case.name);
    let (_, count) = report.split_once("I   refs:").unwrap();
    Some(count.lines().next().unwrap().trim().replace(',', "").parse().unwrap())
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [command, name, times] = arguments.as_slice()
        && command == "repeat"
    {
        let case = CASES.iter().find(|case| case.name == name).unwrap();
        (case.repeat)(times.parse().unwrap());
        return ExitCode::SUCCESS;
    }
    // nextest lists the tests of a program, then those that are ignored, and runs each by its name.
    if arguments.iter().any(|argument| argument == "--list") {
        if !arguments.iter().any(|argument| argument == "--ignored") {
            println!("{NAME}: test");
        }
        return ExitCode::SUCCESS;
    }
    let is_long = std::env::var_os("TURNSTILE_TEST_LONG").is_some_and(|value| value == "1");
    let cases = CASES.iter().take(CASES.len() - usize::from(!is_long));
    let counts: Vec<_> = std::thread::scope(|scope| {
        let counting: Vec<_> = cases.map(|case| scope.spawn(|| count(case))).collect();
        counting.into_iter().map(|thread| thread.join().unwrap()).collect()
    });
    let mut exit = ExitCode::SUCCESS;
    for (case, count) in CASES.iter().zip(counts) {
        let verdict = match count {
            None => {
                support::skip::skip("valgrind is not installed");
                break;
            }
            Some(count) if count <= case.most => format!("{count} instructions"),
            Some(count) => {
                exit = ExitCode::FAILURE;
                format!("{count} instructions, more than {}. If that is right, raise it", case.most)
            }
        };
        println!("{:<23}{verdict}", case.name);
    }
    exit
}

struct SilentWorkers;

impl engine::scheduling::throttle::Workers<()> for SilentWorkers {
    fn is_present(&self, (): &(), _: Duration) -> bool {
        false
    }

    fn lateness(&self, (): &()) -> Duration {
        Duration::ZERO
    }
}
