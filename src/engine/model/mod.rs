//! The values that all higher layers share: keys, limits, costs, scopes, grants and the ring.
//!
//! A value is checked when it is constructed, so the higher layers need not check it again.

pub mod algorithm;
mod bounds;
pub mod calendar;
pub mod cost;
pub mod follow;
pub mod grant;
pub mod headroom;
pub mod hold;
pub mod ids;
pub mod invalid;
pub mod key;
pub(crate) mod key_map;
pub mod label;
mod niceness;
pub mod pattern;
pub mod policy;
pub mod rate;
pub mod reading;
#[cfg(feature = "request-ids")]
pub mod request_id;
pub mod ring;
pub mod scope;
mod source;
pub mod spelling;
pub mod terms;
pub mod ticket;
pub mod warnings;
