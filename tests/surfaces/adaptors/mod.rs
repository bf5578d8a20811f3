//! The adaptors for `tower` and `reqwest-middleware`: requests of other libraries are throttled.

mod budgets;
mod holds;
mod layers;
mod reqwest_client;

use std::convert::Infallible;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use axum::Router;
use axum::routing::get;
use reqwest_middleware::{ClientBuilder, Error};
use tower::{ServiceBuilder, ServiceExt as _, service_fn};
use turnstile::adaptors::{ThrottleLayer, ThrottleMiddleware};
use turnstile::{AcquireError, Connection, Node, NodeConfig, RateLimit};

use crate::support::TryPatiently;

const WINDOW: Duration = Duration::from_millis(300);

fn connection(name: &str, count: u32, window: Duration) -> Connection {
    Connection::new("test", name, RateLimit::new(count, window).unwrap()).unwrap()
}

#[tokio::test]
async fn a_tower_service_delays_only_throttled_requests() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let starts = Arc::new(Mutex::new(Vec::new()));
    let recorded = Arc::clone(&starts);
    let inner = service_fn(move |request: u32| {
        recorded.lock().unwrap().push((request, Instant::now()));
        async move { Ok::<_, Infallible>(request * 2) }
    });
    let limited = connection("tower", 1, WINDOW);
    let layer = ThrottleLayer::new(node.throttler(), move |request: &u32| {
        (*request < 100).then(|| limited.clone())
    });
    let service = ServiceBuilder::new().layer(layer).service(inner);
    let began = Instant::now();
    let requests =
        [1, 2, 3, 100, 101].map(|request| tokio::spawn(service.clone().oneshot(request)));
    for (request, response) in [1, 2, 3, 100, 101].into_iter().zip(requests) {
        assert_eq!(response.await.unwrap().unwrap(), request * 2);
    }
    let starts = starts.lock().unwrap().clone();
    let at: Vec<Instant> =
        starts.iter().filter(|(request, _)| *request < 100).map(|(_, at)| *at).collect();
    assert_eq!((starts.len(), at.len()), (5, 3));
    assert!((0..).zip(&at).all(|(number, at)| *at - began >= number * WINDOW), "{at:?}");
    assert!(
        starts.iter().position(|(request, _)| *request == 101).unwrap() < 4,
        "a request without a connection does not wait"
    );
    node.shutdown().await;
    let refused = service.oneshot(1).await.unwrap_err();
    assert!(matches!(refused.downcast_ref(), Some(AcquireError::Stopped { .. })), "{refused}");
}

#[tokio::test]
async fn an_http_client_sends_no_request_without_a_slot() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let hits = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&hits);
    let app = Router::new().route(
        "/",
        get(move || async move { counted.fetch_add(1, Ordering::Relaxed).to_string() }),
    );
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let server = tokio::spawn(async move { axum::serve(listener, app).await });
    let limited = connection("reqwest", 1, WINDOW);
    let middleware = ThrottleMiddleware::new(node.throttler(), move |_: &reqwest::Request| {
        Some(limited.clone())
    });
    let client = ClientBuilder::new(reqwest::Client::new()).with(middleware).build();
    let began = Instant::now();
    for number in 0..3 {
        assert_eq!(
            client.get(&url).send().await.unwrap().text().await.unwrap(),
            number.to_string()
        );
    }
    assert!(began.elapsed() >= 2 * WINDOW, "{:?}", began.elapsed());
    node.shutdown().await;
    let refused = client.get(&url).send().await.unwrap_err();
    assert!(
        matches!(&refused, Error::Middleware(cause) if cause.to_string().contains("stopped")),
        "{refused}"
    );
    assert_eq!(hits.load(Ordering::Relaxed), 3, "the request without a slot was not sent");
    server.abort();
}

#[tokio::test]
async fn a_tower_service_charges_the_tokens_of_each_request() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let limit: RateLimit = "1000/1h:tokens".parse().unwrap();
    let model = Connection::new("test", "model", limit).unwrap();
    let layer = ThrottleLayer::new(node.throttler(), |_: &u32| Some(model.clone()))
        .with_tokens(|input: &u32| (*input, 100));
    let inner = service_fn(async |input: u32| Ok::<_, Infallible>(input));
    ServiceBuilder::new().layer(layer).service(inner).oneshot(600).await.unwrap();
    for (tokens, has_capacity) in [(301, false), (300, true)] {
        let tried = node.throttler().request(&model).tokens(tokens).try_patiently().await;
        assert_eq!(tried.unwrap().is_some(), has_capacity, "{tokens}");
    }
    node.shutdown().await;
}
