//! Reads what a client sends: the route, the options, the headers and the body, and from these the
//! connection and the scopes whose limits apply.

pub(super) mod body;
pub(super) mod connection;
pub(super) mod field;
pub(super) mod headers;
pub(super) mod named_queues;
pub(super) mod options;
pub(super) mod route;
pub(super) mod scoping;
