//! `/metrics`: it matches the table in the page on monitoring, and its values follow the events.

use std::collections::BTreeSet;

use tokio::sync::mpsc;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Request};
use turnstile::telemetry::{METRICS, Metric, MetricKind};
use turnstile_core::wire::v1;

use super::cluster::Cluster;
use super::support::{HOUR, SECOND, Scrape, client, sum};
use crate::support::{
    acquire, acquire_request, eventually, get, is_timed, soon, try_over_grpc, try_request,
    turnstile,
};

/// The type of a metric, as that page and `/metrics` write it.
fn kind_name(metric: &Metric) -> &'static str {
    match metric.kind {
        MetricKind::Counter => "counter",
        MetricKind::Gauge => "gauge",
        MetricKind::Histogram(_) => "histogram",
        _ => panic!("a kind that this test does not know"),
    }
}

/// The row of a metric in that table.
fn page_row(metric: &Metric) -> String {
    let label = metric.label.map_or_else(String::new, |label| {
        let values: Vec<_> = label.values.iter().map(|value| format!("`{value}`")).collect();
        // The value of `release` changes with each release.
        let values = if label.name == "release" {
            String::new()
        } else {
            format!(": {}", values.join(", "))
        };
        format!("`{}`{values}", label.name)
    });
    format!("| `{}` | {} | {label} | {} |", metric.name, kind_name(metric), metric.description)
        .replace("|  |", "| |")
}

#[tokio::test]
async fn the_page_for_operators_lists_exactly_the_metrics_of_a_node() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/operations/monitoring.md");
    let page = std::fs::read_to_string(path).unwrap();
    let written: Vec<_> = page.lines().filter(|line| line.starts_with("| `turnstile_")).collect();
    let table: Vec<String> = METRICS.iter().map(page_row).collect();
    assert_eq!(written.join("\n"), table.join("\n"), "the table should be\n{}", table.join("\n"));

    let cluster = Cluster::started(1).await;
    let scrape = Scrape::fetch(cluster.addresses[0]).await;
    let listed: Vec<_> =
        scrape.kinds.iter().map(|(name, kind)| (name.as_str(), kind.as_str())).collect();
    let mut expected: Vec<_> =
        METRICS.iter().map(|metric| (metric.name, kind_name(metric))).collect();
    expected.sort_unstable();
    assert_eq!(listed, expected);
    for metric in METRICS {
        let begins = |value: &str| {
            let name = if kind_name(metric) == "histogram" {
                format!("{}_count", metric.name)
            } else {
                metric.name.to_owned()
            };
            metric
                .label
                .map_or(name.clone(), |label| format!("{name}{{{}=\"{value}\"}}", label.name))
        };
        let values = metric.label.map_or(&[""] as &[_], |label| label.values);
        let expected: BTreeSet<_> = values.iter().map(|value| begins(value)).collect();
        let own = |series: &&str| series.split('{').next() == begins("").split('{').next();
        assert_eq!(
            scrape.series().filter(own).map(str::to_owned).collect::<BTreeSet<_>>(),
            expected
        );
    }
    let page = get(cluster.addresses[0], "/metrics").await.body;
    assert_eq!(page.matches("# HELP ").count(), scrape.kinds.len());
}

#[test]
fn alert_rules_use_existing_metrics() {
    let rules = include_str!("../../../deploy/alerts.yml");
    let tokens = rules.split(|letter: char| letter != '_' && !letter.is_ascii_alphanumeric());
    let named: BTreeSet<_> = tokens
        .filter(|token| token.starts_with("turnstile_"))
        .map(|token| token.trim_end_matches("_bucket"))
        .collect();
    assert!(named.len() > 5, "{named:?}");
    for name in named {
        assert!(METRICS.iter().any(|metric| metric.name == name), "{name}");
    }
}

#[tokio::test]
async fn every_outcome_of_an_acquire_is_counted() {
    let cluster = Cluster::started(1).await;
    let all = &cluster.addresses[..];
    let mut caller = client(all[0]).await;
    let one_an_hour = || acquire("one an hour", 1, HOUR);
    let results = |result: &str| format!("turnstile_requests_total{{result=\"{result}\"}}");

    let granted =
        soon(caller.acquire(acquire_request(v1::Acquire { niceness: 3, ..one_an_hour() })))
            .await
            .unwrap()
            .into_inner();
    assert_eq!(granted.outcome(), v1::Outcome::Granted);
    let throttled = try_over_grpc(&caller, one_an_hour()).await;
    assert_eq!(throttled.outcome(), v1::Outcome::Throttled);
    let hasty = v1::Acquire { timeout: Some((SECOND / 20).try_into().unwrap()), ..one_an_hour() };
    assert_eq!(
        soon(caller.acquire(acquire_request(hasty))).await.unwrap_err().code(),
        Code::DeadlineExceeded
    );
    let scrape = Scrape::fetch(all[0]).await;
    let counts = ["granted", "throttled", "deadline", "refused", "unavailable", "cancelled"]
        .map(|result| scrape.value(&results(result)));
    assert_eq!(counts, [1.0, 1.0, 1.0, 0.0, 0.0, 0.0]);
    assert_eq!(scrape.value("turnstile_grants_total"), 1.0);
    assert_eq!(scrape.value("turnstile_time_in_queue_seconds_count{niceness_band=\"1-9\"}"), 1.0);
    assert_eq!(
        (
            scrape.value("turnstile_limit_utilization_max_ratio"),
            scrape.value("turnstile_saturated_limits")
        ),
        (1.0, 1.0)
    );
    assert_eq!(
        (scrape.value("turnstile_active_keys"), scrape.value("turnstile_tracked_connections")),
        (1.0, 1.0)
    );
    assert_eq!(
        (scrape.value("turnstile_is_leader"), scrape.value("turnstile_sessions")),
        (1.0, 0.0)
    );
    for latency in ["commit", "fsync"] {
        assert!(
            scrape.value(&format!("turnstile_{latency}_latency_seconds_count")) >= 1.0,
            "{latency}"
        );
    }

    // Two requests wait in a session. A third with the id of the first is refused. Then the session
    // ends.
    let (requests, outgoing) = mpsc::channel(4);
    let responses = soon(caller.session(ReceiverStream::new(outgoing))).await.unwrap().into_inner();
    for (id, niceness) in [("first", 0), ("second", 10)] {
        let acquire = v1::Acquire { request_id: id.to_owned(), niceness, ..one_an_hour() };
        let message = Some(v1::session_request::Message::Acquire(acquire));
        requests.send(v1::SessionRequest { stamp_nanos: None, message }).await.unwrap();
    }
    let queued = |scrape: &Scrape| {
        ["0", "1-9", "10+"].map(|band| {
            scrape.value(&format!("turnstile_queued_requests{{niceness_band=\"{band}\"}}"))
        })
    };
    eventually("two requests wait", || async {
        queued(&Scrape::fetch(all[0]).await) == [1.0, 0.0, 1.0]
    })
    .await;
    let used = v1::Acquire { request_id: "first".to_owned(), niceness: 7, ..one_an_hour() };
    assert_eq!(
        soon(caller.acquire(Request::new(acquire_request(used)))).await.unwrap_err().code(),
        Code::AlreadyExists
    );
    assert_eq!(
        (sum(all, &results("refused")).await, sum(all, "turnstile_sessions").await),
        (1.0, 1.0)
    );
    drop((responses, requests));
    eventually("both requests have left", || async {
        let scrape = Scrape::fetch(all[0]).await;
        queued(&scrape) == [0.0; 3]
            && scrape.value(&results("cancelled")) == 2.0
            && scrape.value("turnstile_sessions") == 0.0
    })
    .await;

    let permit = granted.grant.unwrap().permit;
    soon(caller.give_back(v1::GiveBackRequest { permit })).await.unwrap();
    eventually("the slot is back", || async {
        sum(all, "turnstile_returned_slots_total").await == 1.0
    })
    .await;
    eventually("the window is empty", || async {
        sum(all, "turnstile_limit_utilization_max_ratio").await == 0.0
    })
    .await;
}

#[tokio::test]
async fn the_first_32_platforms_have_series_of_their_own() {
    let cluster = Cluster::started(1).await;
    let all = &cluster.addresses[..];
    let mut caller = client(all[0]).await;
    let request = |platform: u32, niceness: u32| {
        let mut request = v1::Acquire { niceness, ..acquire("acme", 2, HOUR) };
        request.key.as_mut().unwrap().platform = format!("p{platform}");
        acquire_request(request)
    };
    for platform in 0..40 {
        soon(caller.acquire(request(platform, 0))).await.unwrap();
    }
    soon(caller.acquire(request(0, 5))).await.unwrap();
    let series =
        |name: &str, label: &str| format!("turnstile_platform_{name}{{platform=\"{label}\"}}");
    let scrape = Scrape::fetch(all[0]).await;
    let names = ["grants_total", "urgent_wait_seconds_count", "background_wait_seconds_count"];
    assert_eq!(names.map(|name| scrape.value(&series(name, "p0"))), [2.0, 1.0, 1.0]);
    assert_eq!(names.map(|name| scrape.value(&series(name, "other"))), [8.0, 8.0, 0.0]);
    let grants = scrape.series().filter(|name| name.starts_with("turnstile_platform_grants"));
    assert_eq!(grants.count(), 33);

    let mut second_caller = caller.clone();
    let over_the_limit = request(0, 0);
    let waiting = tokio::spawn(async move { second_caller.acquire(over_the_limit).await });
    let waiters = series("waiters", "p0");
    eventually("a request waits", async || sum(all, &waiters).await == 1.0).await;
    waiting.abort();
    eventually("the request has left", async || sum(all, &waiters).await == 0.0).await;

    let pause = ["pause", "p1/acme", "--node", &all[0].to_string()];
    assert!(turnstile(&pause).output().unwrap().status.success());
    let pauses = series("pauses_total", "p1");
    eventually("the pause is counted", async || sum(all, &pauses).await == 1.0).await;
}

#[tokio::test]
async fn a_failover_exceeds_no_limit_and_a_return_causes_handovers() {
    let mut cluster = Cluster::started(3).await;
    let all = cluster.addresses.clone();
    let load = |addresses: &[std::net::SocketAddr]| {
        let addresses = addresses.to_vec();
        async move {
            for round in 0..4 {
                for name in 0..30 {
                    let mut caller = client(addresses[(round + name) % addresses.len()]).await;
                    // Errors are ignored: the owner may have died just now.
                    drop(
                        soon(caller.try_acquire(try_request(acquire(
                            &format!("connection {name}"),
                            2,
                            HOUR,
                        ))))
                        .await,
                    );
                }
            }
        }
    };
    let read_epoch = async || Scrape::fetch(all[0]).await.value("turnstile_epoch");
    let first_epoch = read_epoch().await;
    load(&all).await;
    let granted = sum(&all, "turnstile_requests_total{result=\"granted\"}").await;
    let grants = sum(&all, "turnstile_grants_total").await;
    let counts = [granted, grants, sum(&all, "turnstile_active_keys").await];
    let epoch = read_epoch().await;
    // A busy machine may cause a failover, which can lose grants.
    assert!(counts == [60.0, 60.0, 30.0] || epoch != first_epoch && granted <= 60.0, "{counts:?}");
    eventually("one node leads", async || sum(&all, "turnstile_is_leader").await == 1.0).await;
    cluster.kill(2);
    let left = &all[..2];
    load(left).await;
    eventually("both report it as silent", || async {
        sum(left, "turnstile_peers{state=\"silent\"}").await == 2.0
    })
    .await;
    eventually("the ring has moved", async || read_epoch().await > epoch).await;
    load(left).await;
    assert_eq!(sum(left, "turnstile_limit_violations_total").await, 0.0);
    let handovers = sum(left, "turnstile_handovers_total").await;
    assert!(handovers == 0.0 || !is_timed(), "a kill is no hand-over");

    cluster.start(2);
    cluster.wait_until_connected().await;
    eventually("what the third owns is handed over", || async {
        sum(left, "turnstile_handovers_total").await > handovers
    })
    .await;
    load(&all).await;
    assert_eq!(sum(&all, "turnstile_limit_violations_total").await, 0.0);
    assert!(sum(&all, "turnstile_requests_total{result=\"throttled\"}").await > 60.0);
}
