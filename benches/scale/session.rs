//! A session for acquires, and a probe that measures their latency.

use std::ops::Range;
use std::time::{Duration, Instant};

use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Endpoint;
use turnstile::RequestId;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::session_request::Message;
use turnstile_core::wire::v1::session_response::Message as Answer;
use turnstile_core::wire::v1::throttle_service_client::ThrottleServiceClient;

/// The maximum number of acquires in flight.
const IN_FLIGHT: u32 = 512;

/// The pause between two acquires of a probe.
const PROBE_INTERVAL: Duration = Duration::from_millis(2);

pub(crate) struct Session {
    requests: mpsc::Sender<v1::SessionRequest>,
    answers: tonic::Streaming<v1::SessionResponse>,
    next_id: u128,
}

impl Session {
    pub(crate) async fn open(url: &str) -> Self {
        let channel = Endpoint::from_shared(url.to_owned()).unwrap().connect().await.unwrap();
        let (requests, outgoing) = mpsc::channel(4096);
        let answers = ThrottleServiceClient::new(channel)
            .session(ReceiverStream::new(outgoing))
            .await
            .unwrap()
            .into_inner();
        Self { requests, answers, next_id: rand::random() }
    }

    /// Sends an acquire that waits.
    pub(crate) async fn send_acquire(
        &mut self,
        connection: &str,
        count: u32,
        window: Duration,
        niceness: u32,
    ) {
        let acquire = self.acquire(connection, count, window, niceness);
        self.send(Message::Acquire(acquire)).await;
    }

    /// Sends an acquire that does not wait.
    pub(crate) async fn send_try_acquire(
        &mut self,
        connection: &str,
        count: u32,
        window: Duration,
    ) {
        let acquire = self.acquire(connection, count, window, 0);
        self.send(Message::TryAcquire(acquire)).await;
    }

    fn acquire(
        &mut self,
        connection: &str,
        count: u32,
        window: Duration,
        niceness: u32,
    ) -> v1::Acquire {
        self.next_id = self.next_id.wrapping_add(1);
        let limit = v1::RateLimit {
            request_count: count,
            window: Some(prost_types::Duration::try_from(window).unwrap()),
            ..v1::RateLimit::default()
        };
        v1::Acquire {
            request_id: RequestId::new(self.next_id).to_string(),
            key: Some(v1::ConnectionKey {
                platform: "scale".to_owned(),
                connection: connection.to_owned(),
                scope: String::new(),
            }),
            limits: vec![limit],
            niceness,
            ..v1::Acquire::default()
        }
    }

    /// Acquires once for each key, with many acquires in flight. Returns their number.
    pub(crate) async fn acquire_each(
        &mut self,
        keys: impl Iterator<Item = (u32, Duration)>,
    ) -> u32 {
        let mut sent = 0;
        let mut granted = 0;
        for (key, window) in keys {
            self.send_acquire(&format!("key-{key}"), 1000, window, 0).await;
            sent += 1;
            if sent - granted == IN_FLIGHT {
                self.next_grant().await.unwrap();
                granted += 1;
            }
        }
        for _ in granted..sent {
            self.next_grant().await.unwrap();
        }
        sent
    }

    async fn send(&self, message: Message) {
        self.requests
            .send(v1::SessionRequest { stamp_nanos: None, message: Some(message) })
            .await
            .expect("the session is open");
    }

    /// Waits for the next grant and ends its request.
    ///
    /// # Errors
    /// Fails with the server's message if a request was refused.
    pub(crate) async fn next_grant(&mut self) -> Result<(), String> {
        let answer = self.answers.message().await.unwrap().expect("the session is open");
        match answer.message {
            Some(Answer::Granted(_)) => {
                self.send(Message::Done(v1::Done {
                    request_id: answer.request_id,
                    ..Default::default()
                }))
                .await;
                Ok(())
            }
            Some(Answer::Failed(failed)) => Err(failed.message),
            other => Err(format!("{other:?}")),
        }
    }
}

/// The latency of acquires, shortest first, and when each has ended.
pub(crate) struct Waits(Vec<(Duration, Instant)>);

impl Waits {
    pub(crate) fn longest(&self) -> Duration {
        self.0.last().expect("there was an acquire").0
    }

    /// The longest of the acquires that overlap one of these times.
    pub(crate) fn longest_during(&self, times: &[Range<Instant>]) -> Option<Duration> {
        let overlaps = |(wait, end): &&(Duration, Instant)| {
            times.iter().any(|time| *end > time.start && *end - *wait < time.end)
        };
        self.0.iter().rfind(overlaps).map(|(wait, _)| *wait)
    }

    pub(crate) fn p50(&self) -> Duration {
        self.0[self.0.len() / 2].0
    }

    pub(crate) fn p99(&self) -> Duration {
        self.0[self.0.len() * 99 / 100].0
    }
}

/// A task that acquires for a connection with free slots, one acquire at a time.
pub(crate) struct Probe {
    stop: oneshot::Sender<()>,
    waits: JoinHandle<Waits>,
}

impl Probe {
    pub(crate) async fn start(url: &str) -> Self {
        let mut session = Session::open(url).await;
        let (stop, mut stopped) = oneshot::channel();
        let waits = tokio::spawn(async move {
            let mut waits = Vec::new();
            while stopped.try_recv().is_err() {
                let began = Instant::now();
                session.send_acquire("probe", u32::MAX, Duration::from_secs(1), 0).await;
                session.next_grant().await.unwrap();
                waits.push((began.elapsed(), Instant::now()));
                tokio::time::sleep(PROBE_INTERVAL).await;
            }
            waits.sort_unstable();
            Waits(waits)
        });
        Self { stop, waits }
    }

    pub(crate) async fn stop(self) -> Waits {
        self.stop.send(()).ok();
        self.waits.await.unwrap()
    }
}
