//! Errors for invalid input. Each names the value and the rule that it breaks.

use std::time::Duration;

use thiserror::Error;

use crate::base::redaction::Redacted;
use crate::model::bounds::{MAX_LIMITS, MAX_PART_BYTES, MAX_SCOPES, MAX_WEIGHT};
use crate::model::source::Source;

/// Invalid input. It is rejected regardless of the state of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum InvalidInput {
    /// A platform or connection name is empty.
    #[error("{part} is empty: must be 1 to {} bytes of UTF-8", MAX_PART_BYTES)]
    EmptyKey {
        /// `platform`, `connection`, `scope` or `fairness key`.
        part: &'static str,
    },
    /// A platform or connection name is too long.
    #[error("{part} has {bytes} bytes: must be 1 to {} bytes of UTF-8", MAX_PART_BYTES)]
    OversizeKey {
        /// `platform`, `connection`, `scope` or `fairness key`.
        part: &'static str,
        /// The length of the name in bytes.
        bytes: usize,
    },
    /// A platform or connection name contains a NUL byte.
    #[error("{part} {value:?} contains a NUL byte: must be text without NUL")]
    NulInKey {
        /// `platform`, `connection`, `scope` or `fairness key`.
        part: &'static str,
        /// The given name.
        value: String,
    },
    /// The text of a request id is empty.
    #[error("request id is empty: must be 1 to 256 bytes of UTF-8, such as a UUID")]
    EmptyRequestId,
    /// The text of a request id is too long.
    #[error(
        "request id {start:?}… has {bytes} bytes: must be 1 to 256 bytes of UTF-8, such as a hash \
         of the longer text"
    )]
    OversizeRequestId {
        /// The first characters of the given text.
        start: String,
        /// The length of the text in bytes.
        bytes: usize,
    },
    /// The request count of a limit is 0.
    #[error("request count is 0: must be at least 1")]
    ZeroCount,
    /// A window is outside its range.
    #[error("window is {window:?}: must be 1ms to 366 days")]
    WindowOutOfRange {
        /// The given window.
        window: Duration,
    },
    /// There is no algorithm with this name.
    #[error(
        "algorithm is {:?}: must be sliding_window, token_bucket, leaky_bucket, gcra_virtual or \
         gcra_continuous",
        Redacted::new(.name)
    )]
    UnknownAlgorithm {
        /// The given name.
        name: String,
    },
    /// A delivery bound or guard is too long.
    #[error("{name} is {value:?}: must be 0s to 60s")]
    MarginOutOfRange {
        /// `delivery bound` or `guard`.
        name: &'static str,
        /// The given margin.
        value: Duration,
    },
    /// A connection has no limits or too many.
    #[error("connection has {count} limits: must have 1 to {}", MAX_LIMITS)]
    LimitCount {
        /// The given number of limits.
        count: usize,
    },
    /// The cost of a request is 0.
    #[error("cost is 0: must be at least 1")]
    ZeroCost,
    /// A pause is too long.
    #[error("pause is {pause:?}: must be at most 7 days")]
    PauseOutOfRange {
        /// The given pause.
        pause: Duration,
    },
    /// The deadline of a request has already passed.
    #[error("deadline passed {ago:?} ago: must be in the future")]
    DeadlineInThePast {
        /// How long ago the deadline was.
        ago: Duration,
    },
    /// A blocking call was made on a thread of an async runtime.
    #[error(
        "a blocking call would stall other tasks on this async runtime thread: use the async method, \
         or spawn_blocking"
    )]
    InsideRuntime,
    /// The reserve of a limit leaves nothing to requests that are not urgent.
    #[error(
        "reserve is {reserve}: must be less than the request count of {count}{}",
        if reserve < count { ", and less than 2147483648" } else { "" }
    )]
    ReserveTooLarge {
        /// The given reserve.
        reserve: u32,
        /// The request count of the limit.
        count: u32,
    },
    /// A text is not a ticket, or was changed.
    #[error(
        "ticket has {bytes} bytes and is damaged: must be the whole text of a deferral; send the \
         request without it, as a new one"
    )]
    DamagedTicket {
        /// The length of the text in bytes.
        bytes: usize,
    },
    /// A ticket was issued for another connection.
    #[error("ticket is for another connection: send the request without it, as a new one")]
    ForeignTicket,
    /// A ticket was due too long ago.
    #[error("ticket is more than an hour overdue: send the request without it, as a new one")]
    OverdueTicket,
    /// A request may both be deferred and be refused for a long wait.
    #[error("the request has a longest wait and a time after which to defer it: set only one")]
    DeferralWithMaxWait,
    /// A request has too many scopes.
    #[error("request has {count} scopes: must have at most {}", MAX_SCOPES)]
    ScopeCount {
        /// The given number of scopes.
        count: usize,
    },
    /// A scope has too many limits.
    #[error("scope has {count} limits: must have at most {}", MAX_LIMITS)]
    ScopeLimitCount {
        /// The given number of limits.
        count: usize,
    },
    /// A request names a scope twice.
    #[error("scope {name:?} is named twice: name it once, with all of its limits")]
    DuplicateScope {
        /// The name of the scope.
        name: String,
    },
    /// The weight of a tenant is outside its range.
    #[error("fairness weight is {weight}: must be 1 to {}", MAX_WEIGHT)]
    WeightOutOfRange {
        /// The given weight.
        weight: u32,
    },
    /// A request has a weight, but no tenant.
    #[error("fairness weight is {weight}, but there is no fairness key: set both, or only the key")]
    WeightWithoutKey {
        /// The given weight.
        weight: u32,
    },
    /// A limit on concurrent calls allows no call.
    #[error("maximum of concurrent calls is 0: must be at least 1; to stop all calls, pause")]
    ZeroConcurrent,
    /// A lease is outside its range.
    #[error("lease is {lease:?}: must be 1s to 3600s")]
    LeaseOutOfRange {
        /// The given lease.
        lease: Duration,
    },
    /// A limit has an option that belongs to another kind of limit.
    #[error("{option} is set: {kind} has none, so leave it out")]
    NotForKind {
        /// The option, such as `pace`.
        option: &'static str,
        /// The kind of the limit, such as `a limit on concurrent calls`.
        kind: &'static str,
    },
    /// There is no period with this name.
    #[error("period is {name:?}: must be hour, day or month")]
    UnknownPeriod {
        /// The given name.
        name: String,
    },
    /// There is no time zone with this name.
    #[error(
        "time zone is {name:?}: must be a name of the IANA database, such as UTC or \
         America/Los_Angeles"
    )]
    UnknownTimeZone {
        /// The first characters of the given name.
        name: String,
    },
    /// A label is too long.
    #[error("label has {bytes} bytes: must have at most 256")]
    LabelTooLong {
        /// The length of the label in bytes.
        bytes: usize,
    },
    /// A text is not a permit.
    #[error("permit has {bytes} bytes and is damaged: must be the whole text of a permit")]
    DamagedPermit {
        /// The length of the text in bytes.
        bytes: usize,
    },
    /// A text is not a limit.
    #[error("the limit {:?} is invalid: {rule}", Redacted::new(.text))]
    #[non_exhaustive]
    UnreadableLimit {
        /// The text.
        text: String,
        /// Its invalid part, and what that must be.
        rule: String,
    },
    /// A limit would leave its whole budget to other programs.
    #[error("the part to leave is {percent} %: must be 0 to 99 %")]
    #[non_exhaustive]
    LeaveOutOfRange {
        /// The given part.
        percent: u32,
    },
    /// The highest count of a following limit is below its stated one.
    #[error(
        "up-to is {up_to}: must be at least the request count of {count}; lower the count, too"
    )]
    #[non_exhaustive]
    UpToTooLow {
        /// The given highest count.
        up_to: u32,
        /// The request count of the limit.
        count: u32,
    },
    /// There is no source of readings with this name.
    #[error(
        "source is {:?}: must be one of {}{}",
        Redacted::new(.name),
        Source::all_names(),
        Source::hint_for(.name)
    )]
    #[non_exhaustive]
    UnknownSource {
        /// The first characters of the given name.
        name: String,
    },
    /// A reading could be meant for several limits.
    #[error(
        "several limits on {dimension} follow the platform: name the source of each, such as \
         follow=hubspot and follow=hubspot-daily, or let only one follow"
    )]
    #[non_exhaustive]
    AmbiguousFollow {
        /// The name of the dimension that these limits count.
        dimension: &'static str,
    },
}
