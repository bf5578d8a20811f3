//! The clock. All other code reads time and sleeps through this module.
//!
//! The usual monotonic clock of Linux is slewed while the wall clock is corrected. chronyd makes it
//! up to 83,333 ppm faster or slower, by default after each boot, and limits would be violated by
//! as much. So durations are measured with the clock that is never adjusted, plus the time that the
//! machine was suspended.
//!
//! The runtime's timers stand still during a suspend. So a wait for a [`Timestamp`] must use the
//! methods of [`Clock`]. [`sleep`] and [`timeout`] are for retries and for the time limits of I/O.
//!
//! A node in a user's test has a simulated clock instead, which is that of its tokio runtime.

use std::future::Future;
use std::pin::pin;
use std::sync::LazyLock;
#[cfg(target_os = "linux")]
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use futures_util::FutureExt as _;
use futures_util::future::{Either, select};
use rustix::time::{ClockId, clock_gettime};
use tokio::runtime::Handle;
use tokio::sync::Notify;
use tokio::time::Sleep;

use crate::engine::base::time::Timestamp;
#[cfg(feature = "node")]
use crate::engine::model::calendar::{Reading, SteadyClock};

/// How long before the process start its time line begins. Waiters from other nodes have timestamps
/// from before the start, and none can be older than this.
const BEFORE_START: Duration = Duration::from_secs(365 * 24 * 3600);

/// The longest sleep that is not divided. Timers run on the clock that is slewed.
const SHORT_SLEEP: Duration = Duration::from_millis(100);

/// How soon a sleep notices that the machine has resumed.
const RESUME_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The period of a node's routine work on a simulated clock.
#[cfg(feature = "node")]
pub(crate) const SIMULATED_PERIOD: Duration = Duration::from_secs(24 * 3600);

/// For how long the machine was suspended, in nanoseconds.
#[cfg(target_os = "linux")]
static SUSPENDED: AtomicU64 = AtomicU64::new(0);

/// This process's monotonic clock.
#[derive(Debug, Clone, Copy)]
pub struct Clock(Origin);

/// The start of a clock, as its source reads it.
#[derive(Debug, Clone, Copy)]
enum Origin {
    /// The nanoseconds of [`machine_now`].
    Machine(u64),
    /// For tests, which can pause and advance this clock.
    Tokio(tokio::time::Instant),
}

impl Clock {
    /// A clock for a process that starts now.
    #[must_use]
    pub fn start() -> Self {
        Self(Origin::Machine(machine_now().as_nanos().try_into().unwrap_or(u64::MAX)))
    }

    /// A clock for a test, which follows that of the current tokio runtime.
    pub fn start_simulated() -> Self {
        Self(Origin::Tokio(tokio::time::Instant::now()))
    }

    /// Whether a test may skip hours on this clock. Each periodic timer would slow that down.
    pub(crate) const fn is_simulated(&self) -> bool {
        matches!(self.0, Origin::Tokio(_))
    }

    /// The current time.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        let elapsed = match self.0 {
            Origin::Machine(started) => machine_now().saturating_sub(Duration::from_nanos(started)),
            Origin::Tokio(started) => started.elapsed(),
        };
        Timestamp::ZERO + BEFORE_START + elapsed
    }

    /// As [`wall_reading`], including the time that a test has skipped.
    #[cfg(feature = "node")]
    #[expect(clippy::disallowed_methods, reason = "this is where the clock is read")]
    pub(crate) fn wall_reading(&self) -> Reading {
        if !self.is_simulated() {
            return wall_reading();
        }
        let skipped = tokio::time::Instant::now().saturating_duration_since(Instant::now().into());
        wall_reading().after(skipped)
    }

    /// Converts an [`Instant`].
    #[must_use]
    #[expect(clippy::disallowed_methods, reason = "this is where the clock is read")]
    pub(crate) fn at(&self, instant: Instant) -> Timestamp {
        let now = self.now();
        let instant_now = Instant::now();
        match instant.checked_duration_since(instant_now) {
            Some(after) => now + after,
            None => now.saturating_sub(instant_now.duration_since(instant)),
        }
    }

    /// Sleeps until `at`. Timers have a resolution of one millisecond. If `at` passes while the
    /// machine is suspended, the sleep ends within a second of the resume. Cancel-safe.
    pub async fn sleep_until(&self, at: Timestamp) {
        loop {
            let left = at.saturating_since(self.now());
            if left <= SHORT_SLEEP || self.is_simulated() {
                return sleep(left).await;
            }
            // Most sleeps end or are cancelled in this first part, and take no process-wide lock.
            sleep((left - left / 10).min(RESUME_CHECK_INTERVAL)).await;
            if at.saturating_since(self.now()) > RESUME_CHECK_INTERVAL {
                Box::pin(self.approach(at)).await;
            }
        }
    }

    /// Sleeps for most of the time until `at`, or until the machine resumes.
    async fn approach(&self, at: Timestamp) {
        // The subscription comes before the reading of the clock, so that no resume is missed.
        let Some(resumed) = resumes().map(Notify::notified) else { return };
        let left = at.saturating_since(self.now());
        timeout(left - left / 10, resumed).await.ok();
    }

    /// Runs `future` until `at`. Returns `None` if it has not completed by then.
    pub async fn timeout_at<F: Future>(&self, at: Timestamp, future: F) -> Option<F::Output> {
        match select(pin!(future), pin!(self.sleep_until(at))).await {
            Either::Left((output, _)) => Some(output),
            Either::Right(_) => None,
        }
    }
}

/// Notifies when the machine may have resumed. One thread polls for all sleeps, because each waiting
/// request can have one. `None` if the thread cannot be started; each sleep then polls by itself.
fn resumes() -> Option<&'static Notify> {
    static RESUMED: Notify = Notify::const_new();
    static IS_WATCHED: LazyLock<bool> = LazyLock::new(|| {
        let mut checked_at = machine_now();
        let watch = move || loop {
            block(RESUME_CHECK_INTERVAL);
            let now = machine_now();
            // The margin is more than slewing or a busy scheduler usually add.
            if now.saturating_sub(checked_at) > RESUME_CHECK_INTERVAL * 3 / 2 {
                RESUMED.notify_waiters();
            }
            checked_at = now;
        };
        std::thread::Builder::new().name("turnstile-clock".to_owned()).spawn(watch).is_ok()
    });
    IS_WATCHED.then_some(&RESUMED)
}

/// Advances every [`Clock`] of this process but no timer, as a suspend does. Only for tests.
#[cfg(target_os = "linux")]
#[doc(hidden)]
pub fn simulate_suspend(span: Duration) {
    SUSPENDED.fetch_add(span.as_nanos().try_into().unwrap_or(0), Relaxed);
}

/// How long the machine has been up, including suspended times. All processes read the same clock.
#[cfg(target_os = "linux")]
pub fn machine_now() -> Duration {
    /// How often suspended times are measured, in nanoseconds. A measurement reads two more clocks.
    const SUSPEND_CHECK_INTERVAL: u64 = 1_000_000;
    static CHECKED_AT: AtomicU64 = AtomicU64::new(0);

    let steady = read(ClockId::MonotonicRaw);
    if steady.saturating_sub(CHECKED_AT.load(Relaxed)) >= SUSPEND_CHECK_INTERVAL {
        CHECKED_AT.store(steady, Relaxed);
        // Only `Boottime` continues while the machine is suspended. In this order of reading, the
        // difference is never too large.
        let with_suspended = read(ClockId::Boottime);
        SUSPENDED.fetch_max(with_suspended.saturating_sub(read(ClockId::Monotonic)), Relaxed);
    }
    Duration::from_nanos(steady + SUSPENDED.load(Relaxed))
}

/// How long the machine has been up. Other systems have no clock that is never adjusted.
#[cfg(not(target_os = "linux"))]
pub fn machine_now() -> Duration {
    Duration::from_nanos(read(ClockId::Monotonic))
}

/// The wall time since the Unix epoch. It can jump, so it only measures a single node's downtime,
/// and how far away a date is that a platform names.
#[cfg(any(feature = "node", feature = "reqwest-middleware"))]
pub fn wall_now() -> Duration {
    Duration::from_nanos(read(ClockId::Realtime))
}

/// The wall clock for calendar quotas, with and without its jumps since the first reading.
#[cfg(feature = "node")]
#[expect(clippy::disallowed_methods, reason = "this is where the clock is read")]
pub(crate) fn wall_reading() -> Reading {
    static STEADY: parking_lot::Mutex<Option<SteadyClock>> = parking_lot::Mutex::new(None);
    let mut steady = STEADY.lock();
    let shown =
        std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let now = Timestamp::ZERO + machine_now();
    steady.get_or_insert(SteadyClock::starting(now, shown)).read(now, shown)
}

/// Reads a clock, in nanoseconds since the machine's start. An `u64` holds 584 years.
fn read(clock: ClockId) -> u64 {
    let now = clock_gettime(clock);
    let [seconds, nanos] = [now.tv_sec, now.tv_nsec].map(|part| u64::try_from(part).unwrap_or(0));
    seconds * 1_000_000_000 + nanos
}

/// Sleeps for `span`. Cancel-safe.
#[expect(clippy::disallowed_methods, reason = "this is where time is waited for")]
pub async fn sleep(span: Duration) {
    tokio::time::sleep(span).await;
}

/// A timer of `runtime` for `span`, which any executor can poll.
#[expect(clippy::disallowed_methods, reason = "this is where time is waited for")]
pub(crate) fn timer_of(runtime: &Handle, span: Duration) -> Sleep {
    let _entered = runtime.enter();
    tokio::time::sleep(span)
}

/// Whether a test has paused the clock of the current tokio runtime.
#[cfg(feature = "node")]
#[expect(clippy::disallowed_methods, reason = "this is where the clock is read")]
pub fn is_paused() -> bool {
    let before = tokio::time::Instant::now();
    let real = Instant::now();
    while Instant::now() == real {
        std::hint::spin_loop();
    }
    tokio::time::Instant::now() == before
}

/// The time until the next multiple of `period`, on a time line that the whole process shares.
///
/// Periodic tasks that sleep for this long wake up together. Wake-ups are most of what an idle node
/// costs.
#[cfg(feature = "node")]
#[expect(clippy::disallowed_methods, reason = "timers run on this clock")]
pub fn until_tick(period: Duration) -> Duration {
    static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);
    let passed = ORIGIN.elapsed().as_nanos().checked_rem(period.as_nanos());
    period - Duration::from_nanos_u128(passed.unwrap_or_default())
}

/// Blocks this thread for `span`. Not for threads of the async runtime.
#[expect(clippy::disallowed_methods, reason = "this is where time is waited for")]
pub fn block(span: Duration) {
    std::thread::sleep(span);
}

/// A future did not complete in time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not done within {span:?}")]
pub struct TimedOut {
    span: Duration,
}

/// Runs `future` for at most `span`, from now on.
pub fn timeout<F: Future>(
    span: Duration,
    future: F,
) -> impl Future<Output = Result<F::Output, TimedOut>> {
    // An `async fn` would reserve memory for the future twice.
    tokio::time::timeout(span, future).map(move |ended| ended.map_err(|_| TimedOut { span }))
}

/// Measures the time since it was started. Copies in other processes of this machine measure from
/// the same moment.
#[cfg(feature = "server")]
#[derive(Debug, Clone, Copy, serde::Serialize, serde::Deserialize)]
pub struct Stopwatch {
    /// A reading of the machine's monotonic clock.
    started: Duration,
}

#[cfg(feature = "server")]
impl Stopwatch {
    pub fn start() -> Self {
        Self { started: machine_now() }
    }

    /// The time from the start to `moment`, a reading of the machine's clock. Zero for earlier
    /// moments.
    pub fn elapsed_at(&self, moment: Duration) -> Duration {
        moment.saturating_sub(self.started)
    }

    /// The reading of the machine's clock at `elapsed` after the start.
    pub fn moment(&self, elapsed: Duration) -> Duration {
        self.started + elapsed
    }

    pub fn elapsed(&self) -> Duration {
        machine_now().saturating_sub(self.started)
    }
}
