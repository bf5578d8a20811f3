//! Counts the tokens of requests to language models: an estimate before the call, and the usage
//! after it.
//!
//! ```text
//! operation ─┐
//! request ───┼─► estimate ──► queue ──► call ──► usage ──► settlement
//! cache ─────┘                                     │
//!   ▲──────────────────────────────────────────────┘
//! ```
//!
//! `input` has the estimates for each kind of input, such as text, images and files.
//!
//! The readers of requests and responses do no I/O, read no clock, and never fail. The platform
//! refuses an invalid body, and then its tokens are returned.

mod cache;
mod content;
mod encoding;
mod estimate;
pub(super) mod form;
mod input;
mod json;
mod model;
mod operation;
mod prefix;
mod prompt;
mod request;
mod settlement;
mod unsettled;
mod usage;

#[cfg(test)]
mod tests;

pub(super) use self::content::{Addressed, Content};
pub(super) use self::encoding::{is_compressed, media_type};
pub(super) use self::operation::Operation;
pub(super) use self::prompt::{Prompt, Prompts};
pub(super) use self::request::RequestReader;
pub(super) use self::settlement::Settlement;
pub(super) use self::unsettled::{OpenCall, Unsettled};
