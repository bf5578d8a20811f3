//! The JSON objects of the HTTP API. The commands print the same objects with `--json`.
//!
//! Names are in camel case. A duration is a number of seconds, and its name ends in `Seconds`. A
//! measured value that does not exist now is `null`. A setting that has its default is left out.
//!
//! The doc comments of the objects and their fields are their descriptions in `openapi.json`.

mod blocker;
mod connection;
mod grant;
mod holder;
mod limit;
mod queue;
#[cfg(feature = "openapi")]
pub mod schema;
mod status;
pub mod value;

pub use self::blocker::JsonBlocker;
pub use self::connection::{JsonConnection, JsonConnections, JsonExplanation};
pub use self::grant::JsonGrant;
pub use self::limit::{JsonLimit, JsonPolicies, JsonPolicy, JsonPolicySet};
pub use self::queue::JsonQueue;
#[cfg(feature = "cli")]
pub use self::queue::JsonWaiters;
pub use self::status::JsonStatus;
