//! Grants per second for one client in another process: with unary calls, and with one stream, for
//! the same number of acquires in flight.
//!
//! Prints the results next to their target and asserts nothing. The node is the `turnstile` binary,
//! in memory, on loopback. Both methods take turns because the speed of the machine may vary. The
//! result is the median ratio of all turns.

#![allow(
    clippy::disallowed_methods,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a benchmark reads the clock and panics on an unexpected result"
)]

use std::time::{Duration, Instant};

use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use tonic::transport::{Channel, Endpoint};
use turnstile::RequestId;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Response;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

mod machine;
#[path = "../tests/support/mod.rs"]
mod support;

use support::{ServerProcess, memory_node};

/// The allocator of the node, so that the client uses as little processor time.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// The numbers of acquires in flight.
const IN_FLIGHT: [usize; 3] = [1, 256, 1024];
/// The number of connections that the acquires use.
const CONNECTIONS: usize = 64;
/// How often each method is measured.
const TURNS: usize = 9;
const WARM_UP: Duration = Duration::from_millis(300);
const COUNTED: Duration = Duration::from_secs(1);

const RATIO_TARGET: f64 = 5.0;

type Client = ThrottleServiceClient<Channel>;

fn main() {
    machine::print_size();
    let node = ServerProcess::start(memory_node().arg("--log=warn"));
    let url = format!("http://{}", node.address());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    for in_flight in IN_FLIGHT {
        let turns: Vec<[f64; 2]> = runtime.block_on(async {
            let client =
                Client::new(Endpoint::from_shared(url.clone()).unwrap().connect().await.unwrap());
            let mut turns = Vec::new();
            for _ in 0..TURNS {
                let unary = measure_unary_calls(&client, in_flight).await;
                // On a worker thread, like the callers.
                let stream = tokio::spawn(measure_stream(client.clone(), in_flight)).await.unwrap();
                turns.push([unary, stream]);
            }
            turns
        });
        let of_turns = |figure: fn(&[f64; 2]) -> f64| spread(turns.iter().map(figure).collect());
        let [_, unary, _] = of_turns(|turn| turn[0]);
        let [_, stream, _] = of_turns(|turn| turn[1]);
        let [least, ratio, most] = of_turns(|turn| turn[1] / turn[0]);
        println!(
            "{in_flight} in flight: unary {unary:.0} acquires/s, stream {stream:.0}: ratio \
             {ratio:.1}, {least:.1} to {most:.1} (target {RATIO_TARGET})"
        );
    }
}

/// The minimum, the median and the maximum.
fn spread(mut figures: Vec<f64>) -> [f64; 3] {
    figures.sort_by(f64::total_cmp);
    [figures[0], figures[figures.len() / 2], figures[figures.len() - 1]]
}

/// An acquire that is granted at once.
fn acquire(number: usize, request_id: String) -> v1::Acquire {
    let limit = v1::RateLimit {
        request_count: u32::MAX,
        window: Some(prost_types::Duration { seconds: 1, nanos: 0 }),
        ..v1::RateLimit::default()
    };
    let connection = format!("connection {}", number % CONNECTIONS);
    let key =
        Some(v1::ConnectionKey { platform: "bench".to_owned(), connection, scope: String::new() });
    v1::Acquire { request_id, key, limits: vec![limit], ..v1::Acquire::default() }
}

/// Grants per second for `callers` that share one HTTP/2 connection. Each makes one call at a time.
async fn measure_unary_calls(client: &Client, callers: usize) -> f64 {
    let counted_from = Instant::now() + WARM_UP;
    let mut calling = JoinSet::new();
    for number in 0..callers {
        let mut client = client.clone();
        calling.spawn(async move {
            let mut granted = 0_u64;
            while Instant::now() < counted_from + COUNTED {
                let request = v1::AcquireRequest { acquire: Some(acquire(number, String::new())) };
                client.acquire(request).await.unwrap();
                granted += u64::from(Instant::now() >= counted_from);
            }
            granted
        });
    }
    calling.join_all().await.iter().sum::<u64>() as f64 / COUNTED.as_secs_f64()
}

/// Grants per second over one session with `in_flight` acquires open at all times.
async fn measure_stream(mut client: Client, in_flight: usize) -> f64 {
    let (requests, outgoing) = mpsc::channel(2 * in_flight);
    let mut answers = client.session(ReceiverStream::new(outgoing)).await.unwrap().into_inner();
    let send = async |message| {
        requests
            .send(v1::SessionRequest { stamp_nanos: None, message: Some(message) })
            .await
            .unwrap()
    };
    let mut number = 0_usize;
    let next = |number: &mut usize| {
        *number += 1;
        let id = RequestId::new(u128::try_from(*number).unwrap());
        Message::Acquire(acquire(*number, id.to_string()))
    };
    for _ in 0..in_flight {
        send(next(&mut number)).await;
    }
    let counted_from = Instant::now() + WARM_UP;
    let mut granted = 0_u64;
    while Instant::now() < counted_from + COUNTED {
        let answer = answers.message().await.unwrap().expect("the session is open");
        if let Some(Response::Granted(_)) = answer.message {
            granted += u64::from(Instant::now() >= counted_from);
            send(Message::Done(v1::Done { request_id: answer.request_id, ..Default::default() }))
                .await;
            send(next(&mut number)).await;
        }
    }
    granted as f64 / COUNTED.as_secs_f64()
}
