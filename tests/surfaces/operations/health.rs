//! `/livez`, `/startz` and `/readyz` of a node that starts, serves, loses its quorum and stops.

use serde_json::json;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tonic::Code;
use turnstile::{Connection, Node, NodeConfig, RateLimit, Throttler};
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::admin_service_client::AdminServiceClient;
use turnstile_embedded::port;
use turnstile_server::api::ApiServices;

use super::cluster::{Cluster, is_up};
use super::support::{HOUR, SECOND, client, problem_reason};
use crate::support::{
    acquire, connect, eventually, get, send_request, soon, subscribe, try_request,
};

#[tokio::test]
async fn a_starting_node_is_live_but_not_ready() {
    let mut cluster = Cluster::new(3);
    let first = cluster.addresses[0];
    cluster.start(0);
    eventually("the node listens", || is_up(first)).await;
    let lives = get(first, "/livez").await;
    assert_eq!((lives.status, lives.json()), (200, json!({ "status": "ok" })));
    for path in ["/startz", "/readyz", "/metrics", "/anything"] {
        let response = get(first, path).await;
        assert_eq!(problem_reason(&response, 503), "STARTING");
        assert_eq!(response.header("retry-after"), Some("1"), "{response:?}");
    }
    let mut early_client = client(first).await;
    let refused =
        soon(early_client.try_acquire(try_request(acquire("early", 1, HOUR)))).await.unwrap_err();
    // The cause follows as soon as the node has opened its log.
    let state = refused.message().split(": ").next();
    assert_eq!((refused.code(), state), (Code::Unavailable, Some("the node is starting")));

    cluster.start(1);
    cluster.start(2);
    cluster.wait_until_connected().await;
    assert_eq!(get(first, "/startz").await.json(), json!({ "status": "ok" }));
    // The same client still works. Its connection was opened while the node was starting.
    eventually("the client gets a slot", async || {
        let tried = early_client.try_acquire(try_request(acquire("early", 1, HOUR))).await;
        tried.is_ok_and(|tried| tried.into_inner().outcome() == v1::Outcome::Granted)
    })
    .await;
}

#[tokio::test]
async fn a_node_without_a_quorum_is_live_but_not_ready() {
    let mut cluster = Cluster::started(3).await;
    let first = cluster.addresses[0];
    let head = send_request(first, "HEAD", "/readyz", &[], b"").await;
    assert_eq!((head.status, head.body.as_str()), (200, ""));
    cluster.kill(1);
    eventually("two of three are ready", async || get(first, "/readyz").await.status == 200).await;

    cluster.kill(2);
    eventually("it is not ready", || async { get(first, "/readyz").await.status == 503 }).await;
    assert_eq!(problem_reason(&get(first, "/readyz").await, 503), "NO_QUORUM");
    assert_eq!(send_request(first, "HEAD", "/readyz", &[], b"").await.status, 503);
    for path in ["/livez", "/startz", "/metrics"] {
        assert_eq!(get(first, path).await.status, 200, "{path}");
    }

    // Without a quorum it cannot drain. It reports DRAINING while it tries.
    let mut admin = AdminServiceClient::new(connect(first).await);
    let within = Some((10 * SECOND).try_into().unwrap());
    let drained = tokio::spawn(async move { admin.drain(v1::DrainRequest { within }).await });
    eventually("it is draining", || async {
        problem_reason(&get(first, "/readyz").await, 503) == "DRAINING"
    })
    .await;
    assert_eq!(soon(drained).await.unwrap().unwrap_err().code(), Code::Unavailable);
    assert_eq!(problem_reason(&get(first, "/readyz").await, 503), "NO_QUORUM");

    cluster.start(1);
    eventually("it is ready again", || async { get(first, "/readyz").await.status == 200 }).await;
}

#[tokio::test]
async fn an_embedded_node_serves_health_but_no_metrics() {
    let node = Node::start(NodeConfig::in_memory()).await.unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (stop, stopped) = oneshot::channel::<()>();
    let served = ApiServices::new(node.throttler(), node.admin());
    let serving = tokio::spawn(port::serve(served, listener, async { drop(stopped.await) }));
    for path in ["/livez", "/startz", "/readyz"] {
        assert_eq!(get(address, path).await.json(), json!({ "status": "ok" }), "{path}");
    }
    assert_eq!(problem_reason(&get(address, "/metrics").await, 404), "NO_METRICS");
    assert_eq!(send_request(address, "POST", "/readyz", &[], b"").await.status, 405);
    assert_eq!(node.admin().ready(), Ok(()));

    soon(node.shutdown()).await;
    assert_eq!(problem_reason(&get(address, "/readyz").await, 503), "NODE_STOPPED");
    assert_eq!(get(address, "/livez").await.status, 200);
    drop(stop);
    soon(serving).await.unwrap();
}

#[tokio::test]
async fn a_client_with_one_address_warns_with_the_message_of_its_isolated_node() {
    let log = tempfile::NamedTempFile::new().unwrap();
    let subscriber = tracing_subscriber::fmt().with_max_level(tracing::Level::WARN);
    let subscriber = subscriber.with_ansi(false).with_writer(log.reopen().unwrap());
    let _logging = subscribe(subscriber.finish());
    let read_log = || std::fs::read_to_string(log.path()).unwrap();

    let mut cluster = Cluster::started(3).await;
    let first = cluster.addresses[0];
    let throttler =
        soon(Throttler::connect([first.to_string()]).timeout(HOUR).into_future()).await.unwrap();
    cluster.kill(1);
    cluster.kill(2);
    let connection = Connection::new("test", "waits", RateLimit::new(1, HOUR).unwrap()).unwrap();
    let waiting = tokio::spawn(async move { throttler.acquire(&connection).await.map(drop) });
    let warning = format!("the cluster cannot grant reason={first}: ");
    eventually("the client warns", || async { read_log().contains(&warning) }).await;
    assert!(read_log().contains("majority"), "{}", read_log());

    cluster.start(1);
    soon(waiting).await.unwrap().unwrap();
    assert_eq!(read_log().matches(&warning).count(), 1, "{}", read_log());
}

mod timed {
    use super::{Cluster, get};

    /// The election must end before the others miss their quorum.
    #[tokio::test]
    async fn the_others_stay_ready_after_the_loss_of_one_node() {
        let mut cluster = Cluster::started(3).await;
        cluster.kill(1);
        for _ in 0..200 {
            assert_eq!(get(cluster.addresses[0], "/readyz").await.status, 200);
        }
    }
}
