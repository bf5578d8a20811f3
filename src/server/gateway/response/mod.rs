//! Handles what an upstream answers: refusals, links, and the stream to the client.

pub(super) mod answer;
pub(super) mod cookies;
pub(super) mod early;
pub(super) mod held;
mod json_urls;
pub(super) mod links;
pub(super) mod retry;
