//! The pure core, which decides all scheduling, accounting and membership.
//!
//! It has no I/O, clock, randomness, async, floats or logging. The current time is an argument, and
//! the effects are the return value. So a simulation can replay a run from its seed, and a test is
//! a table of inputs and results. The one exception is `RequestId::random`, which the engine
//! never calls.
//!
//! Programs use the crate `turnstile`. What is public here and not exported there may change.
//!
//! There are five layers, and each imports only those below it:
//!
//! - [`scheduling`] decides which waiting request gets the next slot.
//! - [`accounting`] decides whether a limit has capacity for a charge.
//! - [`cluster`] decides which nodes form the cluster, and which of them may lead.
//! - [`model`] defines the values, such as keys, limits and grants.
//! - [`base`] has time, the versions of formats, and collections.

#![cfg_attr(not(test), deny(clippy::float_arithmetic))]

pub mod accounting;
pub mod base;
pub mod cluster;
pub mod model;
pub mod scheduling;
