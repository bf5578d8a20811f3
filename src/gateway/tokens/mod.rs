//! Counts the tokens of requests to language models: an estimate before the call, and the usage
//! after it.
//!
//! Both readers take the chunks of a body as they arrive, of any size, and keep a few kilobytes.
//! Must not: do I/O, read a clock, or fail. An invalid body has no tokens; the platform refuses it.

mod json;
mod model;
mod request;
pub(super) mod settlement;
mod usage;

#[cfg(test)]
mod tests;

pub(crate) use self::request::RequestReader;
pub(crate) use self::usage::{Usage, UsageReader};
