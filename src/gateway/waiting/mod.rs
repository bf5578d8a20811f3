//! Waits for slots, and keeps the places of requests that may come back.

pub(super) mod places;
pub(super) mod queue;
