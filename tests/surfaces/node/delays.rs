//! Ordinary delays between the start of a call and its arrival, with default margins and real
//! sockets. `make bench PART=margins` runs this.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};
use turnstile::{Connection, RateLimit, Throttler};

use super::support::node;

/// A backlog. The functions get the number of a call, and return milliseconds.
struct Situation {
    name: &'static str,
    count: u32,
    window_seconds: u64,
    windows: u32,
    sockets: usize,
    /// The time that the call needs for a handshake or a token.
    delay: fn(u32) -> u32,
    answer: fn(u32) -> u32,
}

const SITUATIONS: [Situation; 3] = [
    Situation {
        name: "cold sockets in every tenth window",
        count: 3,
        window_seconds: 1,
        windows: 164,
        sockets: 99,
        delay: |call| if call % 30 < 3 { 300 + call * 37 % 100 } else { 0 },
        answer: |call| 80 + call * 7 % 20,
    },
    Situation {
        name: "a token refresh of 2 s in every second window",
        count: 50,
        window_seconds: 60,
        windows: 4,
        sockets: 99,
        delay: |call| if call % 100 < 50 { 2_000 } else { 0 },
        answer: |_| 80,
    },
    Situation {
        name: "five sockets, and slower answers in every fourth window",
        count: 100,
        window_seconds: 10,
        windows: 16,
        sockets: 5,
        delay: |_| 0,
        answer: |call| if call % 400 < 100 { 220 } else { 100 },
    },
];

/// Serves calls, each of which is the delay of its answer. The answer is 1 if the call is refused.
async fn serve_platform(listener: TcpListener, limit: RateLimit) {
    let accepted = Arc::new(Mutex::new(Vec::<Instant>::new()));
    while let Ok((mut socket, _)) = listener.accept().await {
        let accepted = Arc::clone(&accepted);
        let admit = move || {
            let mut accepted = accepted.lock();
            accepted.retain(|at| at.elapsed() < limit.window());
            let fits = accepted.len() < limit.request_count().get() as usize;
            accepted.extend(fits.then(Instant::now));
            fits
        };
        tokio::spawn(async move {
            while let Ok(millis) = socket.read_u32().await {
                let is_refused = !admit();
                sleep(Duration::from_millis(millis.into())).await;
                socket.write_u8(is_refused.into()).await.unwrap();
            }
        });
    }
}

/// A pool of sockets to the platform.
struct Pool {
    address: SocketAddr,
    free: Semaphore,
    idle: Mutex<Vec<TcpStream>>,
}

impl Pool {
    async fn call(&self, delay: u32, answer: u32) -> u32 {
        let _taken = self.free.acquire().await.unwrap();
        sleep(Duration::from_millis(delay.into())).await;
        let idle = self.idle.lock().pop();
        let mut socket = match idle {
            Some(socket) => socket,
            None => TcpStream::connect(self.address).await.unwrap(),
        };
        socket.write_u32(answer).await.unwrap();
        let refused = socket.read_u8().await.unwrap();
        self.idle.lock().push(socket);
        refused.into()
    }
}

/// Returns whether at most 0.2 % of the calls were refused.
async fn is_covered(throttler: &Throttler, situation: &Situation) -> bool {
    let &Situation { name, count, window_seconds, windows, sockets, delay, answer } = situation;
    let limit = RateLimit::new(count, Duration::from_secs(window_seconds)).unwrap();
    let connection = Connection::new("test", name, limit).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let pool = Pool { address, free: Semaphore::new(sockets), idle: Mutex::default() };
    tokio::spawn(serve_platform(listener, limit));
    let calls = count * windows;
    let began = Instant::now();
    let answers = join_all((0..calls).map(async |call| {
        throttler.throttle(&connection, || pool.call(delay(call), answer(call))).await.unwrap()
    }));
    let refused: u32 = answers.await.into_iter().sum();
    let used = 100.0 * (limit.window() * (windows - 1)).div_duration_f64(began.elapsed());
    println!("{limit}, {name}: {refused} of {calls} refused, {used:.1} % used");
    refused * 500 <= calls
}

#[tokio::test]
#[ignore = "takes four minutes"]
async fn the_default_guard_covers_ordinary_delays() {
    let node = node().await;
    let throttler = node.throttler();
    let covered =
        join_all(SITUATIONS.iter().map(|situation| is_covered(&throttler, situation))).await;
    assert_eq!(covered, [true; 3]);
    node.shutdown().await;
}
