//! Adaptors that throttle the requests of other libraries, each behind a feature of its name.
//!
//! - A layer for [tower](https://docs.rs/tower) services, such as HTTP and gRPC clients.
//! - A middleware for [reqwest](https://docs.rs/reqwest) clients.

#[cfg(feature = "reqwest-middleware")]
mod reqwest_middleware;
#[cfg(feature = "tower")]
mod tower;

#[cfg(feature = "reqwest-middleware")]
pub use self::reqwest_middleware::{ThrottleMiddleware, take_permit};
#[cfg(feature = "tower")]
pub use self::tower::{Estimator, Observer, ThrottleLayer, Throttled};
