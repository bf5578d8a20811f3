//! What the API and the gateway share: the slots of their node, and the errors that callers get.
//!
//! Must not: know a route, a gRPC service or an upstream.

mod held_permit;
mod http_error;
mod problem;
mod slots;
mod throttled;

pub(crate) use self::held_permit::HeldPermit;
pub use self::http_error::HttpError;
#[cfg(all(test, feature = "openapi"))]
pub(crate) use self::http_error::ProblemBody;
pub use self::http_error::not_now_json;
pub use self::problem::{AcquireField, Problem, ProblemKind, ReachedBound};
pub use self::slots::Slots;
pub use self::throttled::Throttled;
