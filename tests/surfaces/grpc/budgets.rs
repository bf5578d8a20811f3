//! `Observe` as a call and in a session, and `Permit::observe` of the Rust client.

use tokio::sync::mpsc;
use tonic::Code;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic_types::StatusExt as _;
use turnstile::{
    Connection, Dimension, NodeConfig, Observation, RateLimit, Reading, Scope, Source, Throttler,
};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::admin_service_client::AdminServiceClient;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

use super::rust_client::hourly;
use super::rust_scopes::embedded_and_remote;
use super::support::{HOUR, from_proto, to_proto};
use crate::support::{Server, TryPatiently as _, connect, soon, wait_for_budget};

fn key() -> Option<v1::ConnectionKey> {
    let [platform, connection, scope] = ["test", "c", ""].map(str::to_owned);
    Some(v1::ConnectionKey { platform, connection, scope })
}

/// The permit of a limit that has one slot an hour until its first reading.
async fn permit(client: &mut ThrottleServiceClient<Channel>) -> Vec<u8> {
    let limit = v1::RateLimit {
        request_count: 1,
        window: Some(to_proto(HOUR)),
        follow: Some(Box::default()),
        ..v1::RateLimit::default()
    };
    let acquire = Some(v1::Acquire { key: key(), limits: vec![limit], ..v1::Acquire::default() });
    let response = soon(client.acquire(v1::AcquireRequest { acquire })).await.unwrap();
    let grant = response.into_inner().grant.unwrap();
    assert!(grant.wants_readings);
    grant.permit
}

fn stated(permit: Vec<u8>, limit: f64) -> v1::ObserveRequest {
    let reading = v1::Reading {
        limit: Some(limit),
        remaining: Some(4.0),
        reset_seconds: Some(600.0),
        ..v1::Reading::default()
    };
    v1::ObserveRequest { permit, readings: vec![reading], ..v1::ObserveRequest::default() }
}

#[tokio::test]
async fn observe_sets_the_budget_that_an_operator_reads() {
    let server = Server::start().await;
    let channel = connect(server.address).await;
    let mut client = ThrottleServiceClient::new(channel.clone());
    let mut report = stated(permit(&mut client).await, 9.0);
    report.max_pause = Some(to_proto(HOUR / 2));
    soon(client.observe(report)).await.unwrap();
    wait_for_budget(server.address, "test/c", 9).await;
    permit(&mut client).await;

    let mut admin = AdminServiceClient::new(channel);
    let shown = soon(admin.get_connection(v1::GetConnectionRequest { key: key() })).await.unwrap();
    let budget = shown.into_inner().connection.unwrap().limits[0].budget.unwrap();
    assert_eq!((budget.limit, budget.remaining, budget.fills_in), (9, Some(3), None));
    assert_eq!(from_proto(budget.max_pause), HOUR / 2);
    assert!((HOUR / 12..HOUR / 5).contains(&from_proto(budget.resets_in)), "{budget:?}");
    server.stop().await;
}

#[tokio::test]
async fn an_invalid_report_is_refused_with_its_field() {
    let server = Server::start().await;
    let mut client = ThrottleServiceClient::new(connect(server.address).await);
    let valid = stated(permit(&mut client).await, 9.0);
    let changed = |change: fn(&mut v1::ObserveRequest)| {
        let mut report = valid.clone();
        change(&mut report);
        report
    };
    for (report, field) in [
        (changed(|report| report.permit.clear()), "permit"),
        (changed(|report| report.permit = vec![1; 9]), "permit"),
        (changed(|report| report.readings.resize(17, v1::Reading::default())), "readings"),
        (changed(|report| report.readings[0].dimension = 99), "readings[0].dimension"),
        (changed(|report| report.readings[0].source = "github".to_owned()), "readings[0].source"),
        (changed(|report| report.max_pause.get_or_insert_default().seconds = -1), "max_pause"),
    ] {
        let refused = soon(client.observe(report)).await.unwrap_err();
        assert_eq!(refused.code(), Code::InvalidArgument, "{field}");
        assert_eq!(refused.get_details_bad_request().unwrap().field_violations[0].field, field);
    }
    // These figures are the platform's, so they are no error of the caller.
    for limit in [f64::NAN, f64::INFINITY, -9.0, 9.0] {
        soon(client.observe(stated(valid.permit.clone(), limit))).await.unwrap();
    }
    wait_for_budget(server.address, "test/c", 9).await;
    server.stop().await;
}

#[tokio::test]
async fn a_session_takes_the_report_of_any_permit_and_answers_none() {
    let server = Server::start().await;
    let mut client = ThrottleServiceClient::new(connect(server.address).await);
    let permit = permit(&mut client).await;
    let (requests, outgoing) = mpsc::channel(2);
    let session = soon(client.session(ReceiverStream::new(outgoing))).await.unwrap();
    for permit in [vec![1; 9], permit] {
        let message = Some(Message::Observe(stated(permit, 9.0)));
        requests.send(v1::SessionRequest { stamp_nanos: None, message }).await.unwrap();
    }
    wait_for_budget(server.address, "test/c", 9).await;
    drop(requests);
    assert_eq!(soon(session.into_inner().message()).await.unwrap(), None);
    server.stop().await;
}

fn limit(text: &str) -> RateLimit {
    text.parse().unwrap()
}

/// Takes `count` slots, and fails if there is another.
async fn take_all(throttler: &Throttler, connection: &Connection, count: u32) {
    for _ in 0..count {
        throttler.acquire(connection).await.unwrap().done();
    }
    assert!(throttler.request(connection).try_patiently().await.unwrap().is_none());
}

#[tokio::test]
async fn a_permit_reports_the_headers_of_its_response() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, _| {
        let org = Connection::new("test", "org", limit("1/h:follow:leave=0%")).unwrap();
        let permit = throttler.acquire(&org).await.unwrap();
        assert!(permit.wants_readings());
        permit.observe(Observation::of_response(200, [("Sforce-Limit-Info", "api-usage=17/20")]));
        permit.done();
        take_all(throttler, &org, 3).await;
        assert!(!throttler.acquire(&hourly("plain", 1)).await.unwrap().wants_readings());
    })
    .await;
}

#[tokio::test]
async fn each_reading_of_a_body_goes_to_the_limit_of_its_source_and_dimension() {
    embedded_and_remote(NodeConfig::in_memory(), async |throttler, _| {
        let portal = Scope::new("portal", [limit("1/25h:follow=hubspot-daily:leave=0%")]).unwrap();
        let app = Connection::new("test", "app", limit("1/h:follow=hubspot:leave=0%"))
            .and_then(|connection| connection.and_limit(limit("10/h:tokens:follow:leave=0%")))
            .and_then(|connection| connection.and_scope(portal))
            .unwrap();
        let permit = throttler.request(&app).tokens(10).acquire().await.unwrap();
        let observation = Observation::from(Reading::new(9, 8).of_source(Source::Hubspot))
            .with_reading(Reading::new(50, 3).of_source(Source::HubspotDaily))
            .with_reading(
                Reading::new(900, 500).counting(Dimension::Tokens).resetting_in(HOUR / 2),
            );
        permit.observe(observation);
        permit.done();
        let taking = |tokens| throttler.request(&app).tokens(tokens);
        taking(499).acquire().await.unwrap().done();
        for (tokens, fits) in [(2, false), (1, true), (0, true), (0, false)] {
            assert_eq!(taking(tokens).try_patiently().await.unwrap().is_some(), fits, "{tokens}");
        }
    })
    .await;
}
