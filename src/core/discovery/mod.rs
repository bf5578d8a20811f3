//! Finds addresses of other nodes: configured ones, and those behind DNS names.
//!
//! ```text
//! peers ──► PeerSource ──► Discovery::discover ──► dns ──► name server
//!                                └──► DiscoveredPeers: addresses and errors
//! ```
//!
//! Promises: a discovery ends within about 4 s and uses no cache; an error of one source does not
//! hide what others found. Must not: trust its results. An address is a hint; the node there has to
//! identify itself.

mod address;
mod dns;
mod source;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use futures_util::future::join_all;

use self::dns::{DnsClient, LookupResult};
pub use self::source::{InvalidPeerSource, PeerSource};

#[cfg(feature = "server")]
pub use self::address::host_and_port;
#[cfg(feature = "server")]
pub use self::dns::HostResolver;

/// Finds addresses of other nodes from configured sources.
#[derive(Debug, Clone)]
pub struct Discovery {
    sources: Vec<PeerSource>,
    nameserver: Option<SocketAddr>,
}

/// The result of one discovery.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DiscoveredPeers {
    /// Where nodes may be, as `host:port` or `ip:port`: at most 256 of each source.
    pub addresses: BTreeSet<String>,
    /// The errors, in the order of the sources.
    pub errors: Vec<DiscoveryError>,
}

/// The addresses that all sources list together.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Listing {
    pub addresses: BTreeSet<String>,
    /// The longest time to live of the records.
    pub ttl: Duration,
}

/// An error of a source, or of a part of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiscoveryError {
    /// The source.
    pub source: PeerSource,
    /// What failed.
    pub reason: String,
}

impl Discovery {
    /// Discovers peers from these sources. DNS names are resolved by `nameserver`, or by those that
    /// the system has configured (`/etc/resolv.conf`).
    #[must_use]
    pub const fn new(sources: Vec<PeerSource>, nameserver: Option<SocketAddr>) -> Self {
        Self { sources, nameserver }
    }

    /// Queries all sources once, concurrently. Cancel-safe.
    pub async fn discover(&self) -> DiscoveredPeers {
        self.discover_and_list().await.0
    }

    /// Like [`Self::discover`]. Also returns the listing, or why there is none: a query has no
    /// answer, or nothing is listed. Cancel-safe.
    pub(crate) async fn discover_and_list(&self) -> (DiscoveredPeers, Result<Listing, String>) {
        let dns = DnsClient::new(self.nameserver);
        let results = join_all(self.sources.iter().map(|source| lookup(source, &dns))).await;
        let is_complete = results.iter().all(|result| !result.is_incomplete);
        let ttl = results.iter().map(|result| result.ttl).max().unwrap_or_default();
        let mut found = DiscoveredPeers::default();
        for (source, LookupResult { addresses, errors, .. }) in self.sources.iter().zip(results) {
            found.addresses.extend(addresses);
            found.errors.extend(
                errors.into_iter().map(|reason| DiscoveryError { source: source.clone(), reason }),
            );
        }
        let listing = if is_complete && !found.addresses.is_empty() {
            Ok(Listing { addresses: found.addresses.clone(), ttl })
        } else {
            let describe = |error: &DiscoveryError| format!("{}: {}", error.source, error.reason);
            Err(found.errors.first().map_or_else(|| "no peers are given".to_owned(), describe))
        };
        (found, listing)
    }
}

async fn lookup(source: &PeerSource, dns: &DnsClient) -> LookupResult {
    match source {
        PeerSource::Address(address) => {
            LookupResult { addresses: [address.clone()].into(), ..LookupResult::default() }
        }
        PeerSource::Dns { name, port } => dns.lookup_host(name, *port).await,
        PeerSource::Srv { name } => dns.lookup_service(name).await,
    }
}
