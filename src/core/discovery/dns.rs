//! Resolves DNS names to addresses.
//!
//! Promises: a lookup ends within [`LOOKUP_TIMEOUT`], and the number of results is bounded.
//! Must not: cache the addresses of peers, or look for them in the hosts file. For a name with many
//! machines, that file may list only this one.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::OnceLock;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream;
use hickory_resolver::TokioResolver;
use hickory_resolver::config::{
    ConnectionConfig, LookupIpStrategy, NameServerConfig, ResolveHosts, ResolverConfig,
    ResolverOpts,
};
use hickory_resolver::net::NetError;
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::proto::rr::{IntoName, Name, RData, Record};
use hickory_resolver::system_conf::read_system_conf;

use crate::clock;

/// How long a lookup may take. The lookups of all targets of one service share this time.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// How long one attempt may take. Two attempts fit into [`LOOKUP_TIMEOUT`], so a name is found if
/// its A records are answered and its AAAA records are not.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(900);

/// How often an unanswered query is repeated.
const RETRIES: usize = 1;

/// The most addresses of one source, and the most targets of one service.
const MAX_RECORDS: usize = 256;

/// How many targets are looked up at the same time. Each lookup takes two sockets.
const MAX_CONCURRENT_LOOKUPS: usize = 32;

/// A DNS client for one discovery.
pub(super) struct DnsClient {
    nameserver: Option<SocketAddr>,
    /// Created for the first lookup: without DNS names, the system's configuration is not read.
    resolver: OnceLock<Result<TokioResolver, String>>,
}

/// Resolves the names of other services as most programs do: by the hosts file and the system's
/// name servers. Answers are cached as long as they are valid.
#[cfg(feature = "server")]
#[derive(Default)]
pub struct HostResolver(OnceLock<Result<TokioResolver, String>>);

#[cfg(feature = "server")]
impl HostResolver {
    /// Queries only this name server, and caches nothing. For tests.
    pub fn querying(nameserver: SocketAddr) -> Self {
        Self(OnceLock::from(resolver(Some(nameserver))))
    }

    /// Returns the IPv4 addresses of `name`, or its IPv6 addresses if it has no others.
    ///
    /// # Errors
    /// Describes why there are no addresses.
    pub async fn lookup(&self, name: &str) -> Result<Vec<IpAddr>, String> {
        let resolver = self.0.get_or_init(|| {
            let (config, mut options) = system_configuration()?;
            options.ip_strategy = LookupIpStrategy::Ipv4thenIpv6;
            build_resolver(config, options)
        });
        let lookup = async {
            let found = resolver.as_ref().map_err(Clone::clone)?.lookup_ip(name).await;
            let found = found.map_err(|error| describe_error(&error, "addresses"))?;
            Ok(found.iter().take(MAX_RECORDS).collect())
        };
        with_timeout(lookup).await
    }
}

#[cfg(feature = "server")]
impl std::fmt::Debug for HostResolver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HostResolver").finish_non_exhaustive()
    }
}

/// The addresses found for one source, and what failed.
#[derive(Debug, Default)]
pub(super) struct LookupResult {
    pub(super) addresses: BTreeSet<String>,
    pub(super) errors: BTreeSet<String>,
    /// The longest time to live of the records.
    pub(super) ttl: Duration,
    /// Whether a query has no answer. The answer that there are no such records is one.
    pub(super) is_incomplete: bool,
}

/// The records of one query, and their longest time to live.
type Answered<T> = Result<(T, Duration), LookupError>;

/// Why a query has returned no records.
#[derive(Debug)]
struct LookupError {
    reason: String,
    /// Whether a name server has answered that there are none.
    is_answer: bool,
}

impl LookupError {
    fn of(error: &NetError, records: &str) -> Self {
        let is_answer = error.is_nx_domain() || error.is_no_records_found();
        Self { reason: describe_error(error, records), is_answer }
    }
}

impl From<String> for LookupError {
    fn from(reason: String) -> Self {
        Self { reason, is_answer: false }
    }
}

impl DnsClient {
    /// Queries `nameserver`, or the name servers that the system has configured.
    pub(super) const fn new(nameserver: Option<SocketAddr>) -> Self {
        Self { nameserver, resolver: OnceLock::new() }
    }

    /// Looks up all A and AAAA records of `name`.
    pub(super) async fn lookup_host(&self, name: &str, port: u16) -> LookupResult {
        let mut result = LookupResult::default();
        result.add(with_timeout(self.addresses(name)).await, port);
        result.truncated()
    }

    /// Looks up the SRV records of `name`, and the addresses of all their targets.
    pub(super) async fn lookup_service(&self, name: &str) -> LookupResult {
        let mut result = LookupResult::default();
        let targets = match with_timeout(self.targets(name)).await {
            Ok((targets, ttl)) => {
                result.ttl = ttl;
                targets
            }
            Err(error) => {
                result.fail(error);
                return result;
            }
        };
        let count = targets.len();
        if count > MAX_RECORDS {
            result
                .errors
                .insert(format!("it has {count} targets, of which {MAX_RECORDS} are used"));
        }
        let lookup = |(target, port): (Name, u16)| async move {
            let addresses = self.addresses(target.clone()).await;
            let name_target = |error: LookupError| LookupError {
                reason: format!("its target {target}: {}", error.reason),
                ..error
            };
            (addresses.map_err(name_target), port)
        };
        let mut lookups = stream::iter(targets.into_iter().take(MAX_RECORDS))
            .map(lookup)
            .buffer_unordered(MAX_CONCURRENT_LOOKUPS);
        let collected = async {
            while let Some((addresses, port)) = lookups.next().await {
                result.add(addresses, port);
            }
        };
        if clock::timeout(LOOKUP_TIMEOUT, collected).await.is_err() {
            result.fail(LookupError::from(format!(
                "not all of its {count} targets could be looked up within {LOOKUP_TIMEOUT:?}"
            )));
        }
        result.truncated()
    }

    async fn addresses(&self, name: impl IntoName) -> Answered<Vec<IpAddr>> {
        let found = self
            .resolver()?
            .lookup_ip(name)
            .await
            .map_err(|error| LookupError::of(&error, "addresses"))?;
        Ok((found.iter().collect(), longest_ttl(found.as_lookup().answers())))
    }

    /// Returns the targets of the SRV records. Their priorities and weights are ignored, because
    /// all nodes are needed.
    async fn targets(&self, name: &str) -> Answered<BTreeSet<(Name, u16)>> {
        let found = self
            .resolver()?
            .srv_lookup(name)
            .await
            .map_err(|error| LookupError::of(&error, "SRV records"))?;
        let target = |data: &RData| {
            if let RData::SRV(record) = data {
                Some((record.target.clone(), record.port))
            } else {
                None
            }
        };
        let targets = found.answers().iter().filter_map(|record| target(&record.data)).collect();
        Ok((targets, longest_ttl(found.answers())))
    }

    fn resolver(&self) -> Result<&TokioResolver, String> {
        self.resolver.get_or_init(|| resolver(self.nameserver)).as_ref().map_err(Clone::clone)
    }
}

impl LookupResult {
    fn add(&mut self, addresses: Answered<Vec<IpAddr>>, port: u16) {
        match addresses {
            Ok((addresses, ttl)) => {
                let with_port = |ip| SocketAddr::new(ip, port).to_string();
                self.addresses.extend(addresses.into_iter().map(with_port));
                self.ttl = self.ttl.max(ttl);
            }
            Err(error) => self.fail(error),
        }
    }

    fn fail(&mut self, error: LookupError) {
        self.is_incomplete |= !error.is_answer;
        self.errors.insert(error.reason);
    }

    /// Keeps the first [`MAX_RECORDS`] addresses in sorted order. Answers come in any order, so
    /// this selects the same ones each time.
    fn truncated(mut self) -> Self {
        let count = self.addresses.len();
        if count > MAX_RECORDS {
            self.addresses = self.addresses.into_iter().take(MAX_RECORDS).collect();
            self.errors
                .insert(format!("it has {count} addresses, of which {MAX_RECORDS} are used"));
        }
        self
    }
}

fn resolver(nameserver: Option<SocketAddr>) -> Result<TokioResolver, String> {
    let (config, mut options) = match nameserver {
        Some(address) => (single_nameserver(address), ResolverOpts::default()),
        None => system_configuration()?,
    };
    options.timeout = ATTEMPT_TIMEOUT;
    options.attempts = RETRIES;
    options.ip_strategy = LookupIpStrategy::Ipv4AndIpv6;
    options.use_hosts_file = ResolveHosts::Never;
    options.cache_size = 0;
    build_resolver(config, options)
}

fn system_configuration() -> Result<(ResolverConfig, ResolverOpts), String> {
    read_system_conf().map_err(|error| format!("could not read the system's name servers: {error}"))
}

fn build_resolver(config: ResolverConfig, options: ResolverOpts) -> Result<TokioResolver, String> {
    let builder = TokioResolver::builder_with_config(config, TokioRuntimeProvider::default());
    builder.with_options(options).build().map_err(|error| error.to_string())
}

/// Queries only this name server. Answers too long for a datagram are fetched by TCP from the same
/// port.
fn single_nameserver(nameserver: SocketAddr) -> ResolverConfig {
    let with_port = |mut connection: ConnectionConfig| {
        connection.port = nameserver.port();
        connection
    };
    let connections = [ConnectionConfig::udp(), ConnectionConfig::tcp()].map(with_port);
    ResolverConfig::from_name_servers(vec![NameServerConfig::new(
        nameserver.ip(),
        true,
        connections.into(),
    )])
}

fn longest_ttl(records: &[Record]) -> Duration {
    Duration::from_secs(records.iter().map(|record| record.ttl).max().unwrap_or_default().into())
}

async fn with_timeout<T, E: From<String>>(
    lookup: impl Future<Output = Result<T, E>>,
) -> Result<T, E> {
    clock::timeout(LOOKUP_TIMEOUT, lookup).await.unwrap_or_else(|_| Err(timeout_message().into()))
}

fn timeout_message() -> String {
    format!("no name server answered within {LOOKUP_TIMEOUT:?}")
}

/// Describes why a lookup failed. `records` names what was looked up.
fn describe_error(error: &NetError, records: &str) -> String {
    if error.is_nx_domain() {
        "the name does not exist".to_owned()
    } else if error.is_no_records_found() {
        format!("the name has no {records}")
    } else if matches!(error, NetError::Timeout) {
        timeout_message()
    } else {
        error.to_string()
    }
}
