//! Clients for the tests: plain HTTP/1.1, as a probe uses it, and the generated gRPC client.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use tonic::transport::Channel;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

use crate::support::{HttpResponse, connect, get};

pub(crate) const SECOND: Duration = Duration::from_secs(1);
pub(crate) const HOUR: Duration = Duration::from_secs(3600);

/// Returns the reason of a problem document. Fails if its status is another.
pub(crate) fn problem_reason(response: &HttpResponse, status: u16) -> String {
    let (found, reason, _) = response.problem();
    assert_eq!(found, status, "{response:?}");
    reason
}

/// The parsed response of `/metrics`.
#[derive(Debug)]
pub(crate) struct Scrape {
    /// The type of each metric, by name.
    pub(crate) kinds: BTreeMap<String, String>,
    values: BTreeMap<String, f64>,
}

impl Scrape {
    pub(crate) async fn fetch(address: SocketAddr) -> Self {
        let response = get(address, "/metrics").await;
        assert_eq!(response.status, 200, "{response:?}");
        let kind = response.header("content-type").unwrap();
        assert!(kind.starts_with("text/plain; version=0.0.4"), "{response:?}");
        let mut kinds = BTreeMap::new();
        let mut values = BTreeMap::new();
        for line in response.body.lines().filter(|line| !line.is_empty()) {
            if let Some(declaration) = line.strip_prefix("# TYPE ") {
                let (name, kind) = declaration.split_once(' ').unwrap();
                assert_eq!(
                    kinds.insert(name.to_owned(), kind.to_owned()),
                    None,
                    "{name} is there twice"
                );
            } else if !line.starts_with("# HELP ") {
                let (series, value) = line.rsplit_once(' ').unwrap();
                assert_eq!(
                    values.insert(series.to_owned(), value.parse().unwrap()),
                    None,
                    "{series} is there twice"
                );
            }
        }
        Self { kinds, values }
    }

    /// Returns the value of a series. `series` includes the label, as in `name{label="value"}`.
    pub(crate) fn value(&self, series: &str) -> f64 {
        *self.values.get(series).unwrap_or_else(|| panic!("no {series} in {:?}", self.values))
    }

    pub(crate) fn series(&self) -> impl Iterator<Item = &str> {
        self.values.keys().map(String::as_str)
    }
}

/// Returns the sum of a series over nodes.
pub(crate) async fn sum(addresses: &[SocketAddr], series: &str) -> f64 {
    let mut sum = 0.0;
    for address in addresses {
        sum += Scrape::fetch(*address).await.value(series);
    }
    sum
}

pub(crate) async fn client(address: SocketAddr) -> ThrottleServiceClient<Channel> {
    ThrottleServiceClient::new(connect(address).await)
}
