//! Time for the command line: a stopwatch, sleeps and timeouts.
//!
//! Promises: the clock is monotonic. No other file of `cli` reads it directly.
//!
//! Must not: use wall-clock time.

pub use crate::clock::{Stopwatch, sleep, timeout};
