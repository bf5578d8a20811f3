//! The commands that request slots: `turnstile acquire`, `try`, `exec`, `renew`, `done` and
//! `explain`.
//!
//! ```text
//! flags ──► SlotRequest ──► session of the library ──► granted ──► print it, or run the command
//! ```
//!
//! Promises: an interrupted command leaves the queue. The time limits apply to the whole wait,
//! however many nodes are tried.

mod acquire;
mod child;
mod exec;
mod explain;
mod flags;
mod grant;
mod hold;
mod request;
mod scopes;
mod watchdog;

pub(crate) use self::acquire::{AcquireArgs, TryArgs, acquire, try_acquire};
pub(crate) use self::exec::{ExecArgs, ExecError, run as exec};
pub(crate) use self::explain::{ExplainArgs, run as explain};
pub(crate) use self::hold::{HoldArgs, done, renew};
pub use self::scopes::ScopingArgs;
