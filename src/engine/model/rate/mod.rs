//! One rate limit with its margins. [`Limits`] is the set of limits of a connection.

mod following;
mod kind;
mod limits;
mod margin;

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::num::{NonZeroU16, NonZeroU32};
use std::time::Duration;

pub(crate) use self::following::left_to_others;
use self::kind::Kind;
pub use self::limits::Limits;
use self::margin::Margin;
use crate::base::fault::Fault;
#[cfg(feature = "serde")]
use crate::base::format::Since;
use crate::base::time::Nanos;
use crate::model::algorithm::Algorithm;
pub use crate::model::bounds::MAX_LIMITS;
use crate::model::cost::{Cost, Dimension};
use crate::model::headroom::{Headroom, MAX_RESERVE, PackedHeadroom};
use crate::model::invalid::InvalidInput;
pub use crate::model::niceness::Niceness;

/// The allowed length of a window.
pub const WINDOW_RANGE: std::ops::RangeInclusive<Duration> =
    Duration::from_millis(1)..=Duration::from_hours(366 * 24);

/// The delivery bound of a calendar quota. The bound is short, because a call this close to the end
/// of a period counts in both periods.
const CALENDAR_DELIVERY: Duration = Duration::from_secs(1);

/// The longest delay that a default guard covers. Most HTTP clients give up connecting by then.
const LONGEST_DELAY: Duration = Duration::from_secs(30);

/// The maximum of a configured delivery bound or guard.
pub const MAX_MARGIN: Duration = Duration::from_secs(60);

/// A limit of N units per window, counted by an [`Algorithm`]. [`RateLimit::per`] and
/// [`RateLimit::concurrent`] make limits of other kinds.
///
/// A grant takes time to reach the worker, and the call takes time to reach the platform. The limit
/// keeps a margin for both: the delivery bound and the guard.
#[derive(Debug, Clone, Copy)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct RateLimit {
    request_count: NonZeroU32,
    window: Nanos,
    dimension: Dimension,
    delivery: Option<Margin>,
    guard: Option<Margin>,
    algorithm: Algorithm,
    /// Not a part of the limit's identity: an equal limit of a caller shares its charges.
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<11>"))]
    issuer: Option<Issuer>,
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<11>"))]
    headroom: PackedHeadroom,
    #[cfg_attr(feature = "serde", serde(default, with = "Since::<13>"))]
    kind: Kind,
    /// Set only in refusals, whose released types cannot get another field. Not a part of the
    /// limit's identity.
    #[cfg_attr(feature = "serde", serde(skip))]
    count_in_force: Option<NonZeroU32>,
}

/// Identifies the upstream whose definition a limit comes from. The limits of callers apply
/// together until they lapse, but an issuer's new limits replace its previous limits immediately.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Issuer(pub NonZeroU16);

impl PartialEq for RateLimit {
    // Comparing `identity` gives the same result, but adds 4 % to the instructions of a grant.
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        let Self {
            request_count,
            window,
            dimension,
            delivery,
            guard,
            algorithm,
            headroom,
            kind,
            issuer: _,
            count_in_force: _,
        } = self;
        *request_count == other.request_count
            && *window == other.window
            && *dimension == other.dimension
            && *algorithm == other.algorithm
            && *delivery == other.delivery
            && *guard == other.guard
            && *headroom == other.headroom
            && (matches!((kind, &other.kind), (Kind::Window, Kind::Window)) || *kind == other.kind)
    }
}

impl Eq for RateLimit {}

impl PartialOrd for RateLimit {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for RateLimit {
    fn cmp(&self, other: &Self) -> Ordering {
        self.identity().cmp(&other.identity())
    }
}

impl Hash for RateLimit {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.identity().hash(state);
    }
}

impl RateLimit {
    /// At most `request_count` units in any half-open rolling window of `window` (1 ms to 366
    /// days). [`RateLimit::with_algorithm`] selects another algorithm.
    ///
    /// # Errors
    /// [`InvalidInput`] if the count is 0 or the window is outside its range.
    pub fn new(request_count: u32, window: Duration) -> Result<Self, InvalidInput> {
        let request_count = NonZeroU32::new(request_count).ok_or(InvalidInput::ZeroCount)?;
        if !WINDOW_RANGE.contains(&window) {
            return Err(InvalidInput::WindowOutOfRange { window });
        }
        let dimension = Dimension::default();
        let algorithm = Algorithm::default();
        Ok(Self {
            request_count,
            window: window.into(),
            dimension,
            delivery: None,
            guard: None,
            algorithm,
            issuer: None,
            count_in_force: None,
            headroom: PackedHeadroom::default(),
            kind: Kind::Window,
        })
    }

    /// The limit that an upstream or a scope without limits declares, because every request must
    /// declare a limit.
    ///
    /// # Errors
    /// None, while a second is a valid window.
    #[doc(hidden)]
    pub fn unlimited() -> Result<Self, InvalidInput> {
        let limit = Self::new(u32::MAX, Duration::from_secs(1))?;
        limit.with_delivery_bound(Duration::ZERO)?.with_guard(Duration::ZERO)
    }

    /// Whether this is [`RateLimit::unlimited`], whose figures mean nothing to people.
    #[doc(hidden)]
    #[must_use]
    pub fn is_unlimited(&self) -> bool {
        self.request_count() == NonZeroU32::MAX
            && Self::unlimited().is_ok_and(|unlimited| unlimited == *self)
    }

    const fn identity(&self) -> impl Ord + Hash + use<> {
        let Self {
            request_count,
            window,
            dimension,
            delivery,
            guard,
            algorithm,
            headroom,
            kind,
            issuer: _,
            count_in_force: _,
        } = *self;
        (request_count, window, dimension, delivery, guard, algorithm, headroom, kind)
    }

    /// The upstream that the limit comes from, if any.
    #[doc(hidden)]
    #[must_use]
    pub const fn issuer(&self) -> Option<Issuer> {
        self.issuer
    }

    /// The same limit from this issuer, or from none.
    #[doc(hidden)]
    #[must_use]
    pub const fn issued_by(self, issuer: Option<Issuer>) -> Self {
        Self { issuer, ..self }
    }

    /// The same limit with another algorithm. For a bucket, the count is its capacity, which is
    /// also the largest burst. The window is the time in which an empty bucket is full again.
    /// Calendar quotas and limits on concurrent calls have no algorithm, and stay as they are.
    #[must_use]
    pub const fn with_algorithm(self, algorithm: Algorithm) -> Self {
        if self.is_window() { Self { algorithm, ..self } } else { self }
    }

    /// The same limit for fewer or more requests.
    #[must_use]
    pub(crate) const fn with_request_count(self, request_count: NonZeroU32) -> Self {
        Self { request_count, ..self }
    }

    /// Whether this limit differs from `other` only in its count and its reserve, and allows less.
    pub(crate) fn is_stricter_than(&self, other: &Self) -> bool {
        let unreserved = |limit: &Self| limit.request_count.get() - limit.headroom().reserve;
        let headroom = Headroom { reserve: other.headroom().reserve, ..self.headroom() };
        let headroom = PackedHeadroom::of(headroom);
        self != other
            && self.request_count <= other.request_count
            && unreserved(self) <= unreserved(other)
            && self.issuer == other.issuer
            && Self { request_count: other.request_count, headroom, ..*self } == *other
    }

    /// The same limit for another component of the cost, such as tokens. A limit on concurrent
    /// calls counts no cost, and stays as it is.
    #[must_use]
    pub const fn counting(self, dimension: Dimension) -> Self {
        if self.is_concurrent() { self } else { Self { dimension, ..self } }
    }

    /// The same limit with its own delivery bound (0 to 60 s). If a grant reaches its worker later
    /// than this, the call is not started. With 0, a late grant is used anyway.
    ///
    /// # Errors
    /// [`InvalidInput::MarginOutOfRange`] if the bound is longer than 60 s.
    pub fn with_delivery_bound(self, delivery: Duration) -> Result<Self, InvalidInput> {
        self.check_margin("delivery bound", delivery)?;
        Ok(Self { delivery: Some(delivery.into()), ..self })
    }

    /// The same limit with its own guard (0 to 60 s): the margin for network latency between the
    /// worker and the platform.
    ///
    /// # Errors
    /// [`InvalidInput::MarginOutOfRange`] if the guard is longer than 60 s.
    pub fn with_guard(self, guard: Duration) -> Result<Self, InvalidInput> {
        self.check_margin("guard", guard)?;
        Ok(Self { guard: Some(guard.into()), ..self })
    }

    fn check_margin(&self, name: &'static str, value: Duration) -> Result<(), InvalidInput> {
        if self.is_concurrent() {
            return Err(self.has_no(name));
        }
        if value > MAX_MARGIN {
            Err(InvalidInput::MarginOutOfRange { name, value })
        } else {
            Ok(())
        }
    }

    /// The same limit with capacity that is kept for urgent requests.
    ///
    /// # Errors
    /// [`InvalidInput::ReserveTooLarge`] if the reserve leaves nothing to other requests.
    /// [`InvalidInput::NotForKind`] for a pace of concurrent calls.
    pub const fn with_headroom(self, headroom: Headroom) -> Result<Self, InvalidInput> {
        let reserve = headroom.reserve;
        let count = self.request_count.get();
        if reserve >= count || reserve > MAX_RESERVE {
            return Err(InvalidInput::ReserveTooLarge { reserve, count });
        }
        if headroom.pace && self.is_concurrent() {
            return Err(self.has_no("pace"));
        }
        // A niceness alone has no effect, and must not make two limits differ.
        let headroom = if headroom.is_some() { headroom } else { Headroom::NONE };
        Ok(Self { headroom: PackedHeadroom::of(headroom), ..self })
    }

    /// The same limit with the headroom that suits most programs: a pace, and a reserve of a tenth
    /// of the count, but at least 1, for requests of niceness 0.
    ///
    /// A count of 1 has no reserve, because no other request could ever be granted. A limit on
    /// concurrent calls has no pace.
    ///
    /// ```
    /// # use turnstile_engine::model::rate::RateLimit;
    /// let limit = "50/m".parse::<RateLimit>()?.with_default_headroom();
    /// assert_eq!(limit, "50/m:reserve=5:pace".parse()?);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub const fn with_default_headroom(self) -> Self {
        let reserve = match self.request_count.get() {
            1 => 0,
            2..10 => 1,
            count => count / 10,
        };
        let headroom = Headroom::new(reserve, Niceness::URGENT, !self.is_concurrent());
        Self { headroom: PackedHeadroom::of(headroom), ..self }
    }

    /// The capacity that is kept for urgent requests.
    #[must_use]
    pub const fn headroom(&self) -> Headroom {
        self.headroom.get()
    }

    /// The units that all clients together may lease. Leased calls have no niceness, so they must
    /// leave the reserve. Only a window with a fixed count can be leased, because a lease's rate
    /// can enforce no other kind of limit.
    pub(crate) const fn leasable_count(&self) -> u32 {
        let count = self.request_count.get().saturating_sub(self.headroom().reserve);
        if matches!(self.kind, Kind::Window) { count } else { 0 }
    }

    /// The maximum units in one window or period, or of concurrent calls. For a bucket, its
    /// capacity.
    #[must_use]
    pub const fn request_count(&self) -> NonZeroU32 {
        self.request_count
    }

    /// Whether a request of this cost can never be granted, even in an empty window.
    #[must_use]
    pub fn is_exceeded_by(&self, cost: Cost) -> bool {
        self.amount_of(cost) > u64::from(self.highest_count())
    }

    /// As [`RateLimit::is_exceeded_by`], for a request that may have to leave the reserve free.
    #[must_use]
    pub fn is_exceeded_for(&self, cost: Cost, niceness: Niceness) -> bool {
        let needed = self.amount_of(cost).saturating_add(self.headroom().kept_from(niceness));
        needed > u64::from(self.request_count.get()) && needed > u64::from(self.highest_count())
    }

    /// The length of the rolling window. For a bucket, the time in which it is refilled. For the
    /// other kinds, the usual length of the period, or the lease.
    #[must_use]
    pub const fn window(&self) -> Duration {
        self.window.get()
    }

    /// The algorithm that counts requests.
    #[must_use]
    pub const fn algorithm(&self) -> Algorithm {
        self.algorithm
    }

    /// The component of the cost that is counted.
    #[must_use]
    pub const fn dimension(&self) -> Dimension {
        self.dimension
    }

    /// The configured delivery bound, if there is one.
    #[must_use]
    pub const fn configured_delivery_bound(&self) -> Option<Duration> {
        if let Some(delivery) = self.delivery { Some(delivery.get()) } else { None }
    }

    /// The configured guard, if there is one.
    #[must_use]
    pub const fn configured_guard(&self) -> Option<Duration> {
        if let Some(guard) = self.guard { Some(guard.get()) } else { None }
    }

    /// How late a grant may reach its worker. The default is 5 % of the window, from 100 ms to 5 s.
    ///
    /// A slot counts from the latest start until the actual start of the call is reported. So a
    /// long bound costs nothing if calls start promptly. A worker that is usually late gets a wider
    /// default.
    #[must_use]
    pub fn delivery_bound(&self) -> Duration {
        self.configured_delivery_bound().unwrap_or_else(|| {
            let longest =
                if self.calendar().is_some() { CALENDAR_DELIVERY } else { Duration::from_secs(5) };
            (self.window() / 20).clamp(Duration::from_millis(100), longest)
        })
    }

    /// For how long slots may be prefetched: half of the window, at most 5 s.
    ///
    /// The time is zero in these cases:
    ///
    /// - A delivery bound is configured. Prefetched slots count from a later time than that bound
    ///   allows.
    /// - The limit has headroom. The niceness of later requests is not known.
    /// - The limit is not a window, or follows its platform.
    ///
    /// A bucket does not refill before its last charge counts, so it allows only a sixty-fourth of
    /// the window.
    #[must_use]
    pub fn charge_ahead_time(&self) -> Duration {
        if self.delivery.is_some() || self.headroom().is_some() || self.kind != Kind::Window {
            return Duration::ZERO;
        }
        let parts = if self.algorithm.is_bucket() { 64 } else { 2 };
        (self.window() / parts).min(Duration::from_secs(5))
    }

    /// How soon a call must start after its grant if the caller can't report its start: 1 % of the
    /// window, from 20 ms to 100 ms, but at most the configured delivery bound.
    #[must_use]
    pub fn start_allowance(&self) -> Duration {
        if self.is_concurrent() {
            return self.delivery_bound();
        }
        let allowance =
            (self.window() / 100).clamp(Duration::from_millis(20), Duration::from_millis(100));
        self.configured_delivery_bound()
            .filter(|bound| !bound.is_zero())
            .map_or(allowance, |bound| bound.min(allowance))
    }

    /// The margin for network latency between the worker and the platform.
    ///
    /// The default adapts to each call, up to half of the window. This method then returns its
    /// lower bound, which only a call that has returned can get: 0.5 % of the window, from 10 ms to
    /// 100 ms, plus 1/2000 of the window for clocks that run at different rates.
    #[must_use]
    pub fn guard(&self) -> Duration {
        self.configured_guard().unwrap_or_else(|| self.default_guard())
    }

    pub(crate) fn default_guard(&self) -> Duration {
        let latency =
            (self.window() / 200).clamp(Duration::from_millis(10), Duration::from_millis(100));
        match self.kind {
            Kind::Window | Kind::FollowingWindow(_) => latency + self.drift(),
            // A quota needs no margin for drift, because its bounds follow the wall clock.
            Kind::Calendar(_) | Kind::FollowingCalendar(_) => latency,
            Kind::Concurrent => Duration::ZERO,
        }
    }

    /// By how much clocks that run at different rates may differ after one window.
    pub(crate) fn drift(&self) -> Duration {
        self.window() / 2000
    }

    /// The guard of a steadily slow call, and of a call whose end is not seen. A call that returns
    /// sooner counts only until then, so the guard can be generous: by default a sixth of the
    /// window, at most 1 s, and at least [`RateLimit::guard`]. The default grows to half of the
    /// window for a call that is slower than others, and in the first window.
    // The engine's comments call this the steady guard, and `delayed_guard` the longest guard.
    #[must_use]
    pub fn longest_guard(&self) -> Duration {
        let generous = || (self.window() / 6).min(Duration::from_secs(1)).max(self.default_guard());
        self.configured_guard().unwrap_or_else(generous)
    }

    /// The same limit with [`RateLimit::longest_guard`] as its stated guard.
    pub(crate) fn with_steady_guard(self) -> Self {
        self.with_guard(self.longest_guard()).unwrap_or(self)
    }

    /// The guard of a call that is delayed or not reported. The default is half of the window, and
    /// at most 30 s.
    #[doc(hidden)]
    #[must_use]
    pub fn delayed_guard(&self) -> Duration {
        let default = || (self.window() / 2).min(LONGEST_DELAY).max(self.default_guard());
        self.configured_guard().unwrap_or_else(default)
    }

    /// By how much a call without a report counts for longer than [`RateLimit::guard`].
    #[inline]
    pub(crate) fn unreported_guard(&self) -> Duration {
        if Fault::MarginIgnored.is_planted() {
            return Duration::ZERO;
        }
        self.delayed_guard().saturating_sub(self.guard())
    }

    /// The time in which a bucket is refilled. For a sliding window, its length.
    ///
    /// A bucket is refilled in the window plus 1/2000 of it (at most the guard), because clocks run
    /// at different rates. In a busy bucket this difference adds up. In a sliding window it ends
    /// with the window.
    #[must_use]
    pub fn period(&self) -> Duration {
        if !self.algorithm.is_bucket() || Fault::MarginIgnored.is_planted() {
            return self.window();
        }
        self.window() + self.drift().min(self.guard())
    }

    /// How long a charge counts at most, from the latest start of its call: the period plus the
    /// guard.
    #[must_use]
    pub fn span(&self) -> Duration {
        if let Some((period, _)) = self.calendar() {
            return period.longest() + self.drift() + self.guard();
        }
        if Fault::MarginIgnored.is_planted() {
            return self.window();
        }
        self.period() + self.guard()
    }
}

/// Written like `5 per 60s`, followed by the algorithm if it is a bucket, by what it follows, and
/// by its headroom.
impl fmt::Display for RateLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_unlimited() {
            return f.write_str("no limit");
        }
        let count = self.count_in_force.unwrap_or(self.request_count);
        let dimension = self.dimension;
        match self.kind {
            Kind::Window | Kind::FollowingWindow(_) => {
                write!(f, "{count}{dimension} per {:?}", self.window())?;
            }
            Kind::Calendar((period, zone)) | Kind::FollowingCalendar(((period, zone), _)) => {
                write!(f, "{count}{dimension} per calendar {period} in {zone}")?;
            }
            Kind::Concurrent => write!(f, "{count} at once (lease {:?})", self.window())?,
        }
        if self.algorithm.is_bucket() {
            write!(f, " by {}", self.algorithm)?;
        }
        self.follow().map_or(Ok(()), |follow| write!(f, " {follow}"))?;
        if self.count_in_force.is_some() {
            write!(f, " (stated as {})", self.request_count)?;
        }
        if self.headroom().is_some() { write!(f, " with {}", self.headroom()) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests;
