//! Calls of the generated gRPC client.

use std::net::SocketAddr;
use std::time::Duration;

use tonic::transport::{Channel, Endpoint};
use turnstile_core::wire::v1;

use super::deadline::soon;

pub(crate) async fn connect(address: SocketAddr) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).unwrap();
    soon(endpoint.connect()).await.unwrap()
}

pub(crate) fn key(name: &str) -> Option<v1::ConnectionKey> {
    Some(v1::ConnectionKey {
        platform: "test".to_owned(),
        connection: name.to_owned(),
        scope: String::new(),
    })
}

/// An acquire of a connection with `count` slots per window, without delivery bound and guard.
pub(crate) fn acquire(name: &str, count: u32, window: Duration) -> v1::Acquire {
    let none = Some(prost_types::Duration::default());
    let limit = v1::RateLimit {
        request_count: count,
        window: Some(window.try_into().unwrap()),
        delivery_bound: none,
        guard: none,
        ..v1::RateLimit::default()
    };
    v1::Acquire { key: key(name), limits: vec![limit], ..v1::Acquire::default() }
}
