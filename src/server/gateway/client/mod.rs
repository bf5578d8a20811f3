//! The HTTP client for upstreams.
//!
//! Promises: connections are only made to permitted addresses, or to the operator's proxy. They are
//! kept for reuse, and closed when they have been idle for a while. Must not: report a request as
//! unprocessed that the upstream may have processed.
//!
//! hyper-util's client opens connections by itself while it sends a request. Here, a request needs
//! a connection before it uses its slot.

pub(super) mod address;
mod connect;
mod origin;
mod pool;
mod proxy;
mod stream_errors;

pub(super) use self::connect::ConnectError;
pub(super) use self::origin::Origin;
pub(super) use self::pool::{Pool, PooledConnection, SendError, Unprocessed};
pub(super) use self::proxy::PROXY_CREDENTIALS;
