//! Waits for slots, and keeps the places of requests that may come back.

mod acquirer;
mod cap;
pub(super) mod places;
pub(super) mod queue;
pub(super) mod room;
mod wanted;

pub(super) use self::wanted::Wanted;
