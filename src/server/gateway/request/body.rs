//! The body of a request: read before the request waits, or streamed after its grant.

use std::convert::Infallible;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::HeaderMap;
use futures_util::stream;
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::{Body as HttpBody, Frame, SizeHint};
use metrics::Gauge;
use thiserror::Error;

use crate::clock;
use crate::memory::Memory;
use crate::telemetry::GATEWAY_BUFFERED_BYTES;

/// The largest body that is read before its request waits. It can be sent again.
const MAX_READ_FIRST: u64 = 16 << 20;

/// The same for a body of unknown length, which is usually the stream of a large upload.
const MAX_READ_FIRST_CHUNKED: u64 = 2 << 20;

/// The same for a body whose model, tokens or fields are needed, which may come last. The platforms
/// for language models accept about 50 MB at most.
pub(super) const MAX_READ_FAR: u64 = 64 << 20;

/// From this length on, a body of unknown length gets all the memory that it may need. Doubling its
/// buffer would take up to three times as much.
const SMALL_BODY: usize = 64 * 1024;

/// How long a client may take between two parts of a body.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(30);

/// Why the body of a request was not forwarded.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub(crate) enum BodyError {
    #[error("the body has more than {max_bytes} bytes, the maximum of this upstream")]
    TooLarge { max_bytes: u64 },
    #[error("no part of the body has arrived within {within:?}")]
    TooSlow { within: Duration },
    #[error("the body was interrupted: {reason}")]
    Interrupted { reason: String },
    #[error("the bodies of waiting requests take {max} bytes, the maximum of this node")]
    BuffersFull { max: u64 },
}

/// How much of a large body is read before its request waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::gateway) enum Reach {
    /// As little as possible.
    Usual,
    /// All of it, if it is not huge and memory is plentiful. Otherwise its beginning.
    Far,
}

/// Bounds the memory for the bodies of all requests.
#[derive(Debug)]
pub(in crate::gateway) struct BufferBudget {
    used: AtomicU64,
    /// The setting.
    max: u64,
    memory: Memory,
    /// How long a client may take between two parts of a body.
    chunk_timeout: Duration,
    gauge: Gauge,
}

/// Memory that a body takes from the budget. Dropping it returns the memory.
#[derive(Debug)]
pub(in crate::gateway) struct Reservation {
    budget: Arc<BufferBudget>,
    bytes: u64,
}

/// The body of a request.
#[derive(Debug)]
pub(in crate::gateway) enum RequestBody {
    /// It was read, and can be sent several times.
    Whole { data: Bytes, trailers: Option<HeaderMap>, _reservation: Reservation },
    /// Only its beginning was read. It can be sent once.
    Begun { start: Bytes, rest: Body, max_bytes: u64, reservation: Reservation },
    /// It is to be streamed.
    Unsent(Body),
    /// It was streamed.
    Sent,
}

impl BufferBudget {
    pub(in crate::gateway) fn new(max: u64, memory: Memory) -> Arc<Self> {
        Arc::new(Self {
            used: AtomicU64::new(0),
            max,
            memory,
            chunk_timeout: CHUNK_TIMEOUT,
            gauge: GATEWAY_BUFFERED_BYTES.gauge(),
        })
    }

    /// The budget now, for a caller that is about to add `bytes`. Even a stated budget yields to the
    /// node's memory, because released manifests state half of it without regard to other loads.
    fn max(&self, bytes: u64) -> u64 {
        self.max.min(self.memory.max_body_bytes(bytes))
    }

    /// Whether half of the budget is left after `bytes` more. That half is for the bodies that
    /// cannot be streamed.
    fn can_spare(&self, bytes: u64) -> bool {
        self.used.load(Ordering::Relaxed).saturating_add(bytes) <= self.max(0) / 2
    }

    /// How many bytes are left.
    pub(in crate::gateway) fn room(&self) -> usize {
        let room = self.max(0).saturating_sub(self.used.load(Ordering::Relaxed));
        usize::try_from(room).unwrap_or(usize::MAX)
    }
}

impl Reservation {
    pub(in crate::gateway) fn new(budget: &Arc<BufferBudget>) -> Self {
        Self { budget: Arc::clone(budget), bytes: 0 }
    }

    /// Counts memory that is in use already, even beyond the budget.
    pub(in crate::gateway) fn own(bytes: usize, budget: &Arc<BufferBudget>) -> Self {
        let mut reservation = Self::new(budget);
        drop(reservation.grow(u64::try_from(bytes).unwrap_or_default()));
        reservation
    }

    pub(in crate::gateway) const fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Takes more memory.
    ///
    /// # Errors
    /// If the budget is used up. The memory counts anyway.
    pub(in crate::gateway) fn grow(&mut self, bytes: u64) -> Result<(), BodyError> {
        let BufferBudget { used, gauge, .. } = &*self.budget;
        let max = self.budget.max(bytes);
        let before = used.fetch_add(bytes, Ordering::Relaxed);
        self.bytes += bytes;
        #[expect(clippy::cast_precision_loss, reason = "a metric may be rounded")]
        gauge.increment(bytes as f64);
        if before + bytes > max { Err(BodyError::BuffersFull { max }) } else { Ok(()) }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.budget.used.fetch_sub(self.bytes, Ordering::Relaxed);
        #[expect(clippy::cast_precision_loss, reason = "a metric may be rounded")]
        self.budget.gauge.decrement(self.bytes as f64);
    }
}

impl RequestBody {
    /// Reads a body, or only its beginning if it is large.
    ///
    /// # Errors
    /// If the body is larger than `max_bytes`, arrives too slowly, or exceeds the budget.
    pub(in crate::gateway) async fn read(
        mut body: Body,
        max_bytes: u64,
        reach: Reach,
        budget: &Arc<BufferBudget>,
    ) -> Result<Self, BodyError> {
        let mut reservation = Reservation::new(budget);
        let length = body.size_hint().exact();
        if length.is_some_and(|length| length > max_bytes) {
            return Err(BodyError::TooLarge { max_bytes });
        }
        let usual = match length {
            Some(length) if length <= MAX_READ_FIRST => length,
            Some(_) if reach == Reach::Usual => 0,
            Some(_) | None => MAX_READ_FIRST_CHUNKED,
        };
        let is_far = reach == Reach::Far && length.is_none_or(|length| length <= MAX_READ_FAR);
        let max_read = if is_far { length.unwrap_or(MAX_READ_FAR) } else { usual };
        let is_wanted = |read: u64| {
            let rest = length.unwrap_or(read).saturating_sub(read);
            read <= usual || (read <= max_read && budget.can_spare(rest))
        };
        let within = budget.chunk_timeout;
        let mut data = Vec::new();
        let mut trailers = None;
        while (max_read > 0 || length == Some(0)) && is_wanted(reservation.bytes) {
            let frame = clock::timeout(within, body.frame()).await;
            let frame = frame.map_err(|_| BodyError::TooSlow { within })?;
            let Some(frame) = frame else {
                return Ok(Self::Whole { data: data.into(), trailers, _reservation: reservation });
            };
            let frame = frame.map_err(|error| interrupted(&error))?;
            let part = match frame.into_data() {
                Ok(part) => part,
                Err(frame) => {
                    trailers = frame.into_trailers().ok();
                    continue;
                }
            };
            reservation.grow(byte_count(&part))?;
            if data.is_empty() {
                data.reserve_exact(length.and_then(|_| usize::try_from(usual).ok()).unwrap_or(0));
            } else if data.len() > SMALL_BODY && part.len() > data.capacity() - data.len() {
                let most = if reservation.bytes <= usual { usual } else { max_read };
                data.reserve_exact(usize::try_from(most).unwrap_or(0).max(part.len()));
            }
            data.extend_from_slice(&part);
            if reservation.bytes > max_bytes {
                return Err(BodyError::TooLarge { max_bytes });
            }
        }
        Ok(Self::Begun { start: data.into(), rest: body, max_bytes, reservation })
    }

    /// A body that the gateway has made from others.
    pub(in crate::gateway) fn own(data: Bytes, budget: &Arc<BufferBudget>) -> Self {
        let reservation = Reservation::own(data.len(), budget);
        Self::Whole { data, trailers: None, _reservation: reservation }
    }

    /// The body, if it was read.
    pub(in crate::gateway) fn whole(&self) -> Option<&Bytes> {
        match self {
            Self::Whole { data, .. } => Some(data),
            Self::Begun { .. } | Self::Unsent(_) | Self::Sent => None,
        }
    }

    /// Whether it was read, and has no trailers, which another body could not carry.
    pub(in crate::gateway) const fn is_plain(&self) -> bool {
        matches!(self, Self::Whole { trailers: None, .. })
    }

    /// The part that was read before the request waits.
    pub(in crate::gateway) fn received(&self) -> Bytes {
        match self {
            Self::Whole { data: read, .. } | Self::Begun { start: read, .. } => read.clone(),
            Self::Unsent(_) | Self::Sent => Bytes::new(),
        }
    }

    /// How many bytes follow that part. If the length is unknown, it is taken to be as many again.
    pub(in crate::gateway) fn unread(&self) -> u64 {
        match self {
            Self::Begun { start, rest, .. } => {
                rest.size_hint().exact().unwrap_or_else(|| byte_count(start))
            }
            Self::Whole { .. } | Self::Unsent(_) | Self::Sent => 0,
        }
    }

    /// Returns the body for a request to the upstream. Only a whole one can be sent again.
    pub(in crate::gateway) fn take(&mut self) -> Body {
        if let Self::Whole { data, trailers, .. } = self {
            let Some(trailers) = trailers else { return Body::from(data.clone()) };
            let frames = [Frame::data(data.clone()), Frame::trailers(trailers.clone())];
            return Body::new(StreamBody::new(stream::iter(frames.map(Ok::<_, Infallible>))));
        }
        match std::mem::replace(self, Self::Sent) {
            Self::Begun { start, rest, max_bytes, reservation } => Body::new(StreamedBody {
                chunk_timeout: reservation.budget.chunk_timeout,
                start: Some((start, reservation)),
                rest,
                silence: None,
                sent: 0,
                max_bytes,
            }),
            Self::Unsent(body) => body,
            Self::Whole { .. } | Self::Sent => Body::empty(),
        }
    }

    /// Takes back what [`RequestBody::take`] has returned, because it was not sent.
    pub(in crate::gateway) fn take_back(&mut self, unsent: Body) {
        if matches!(self, Self::Sent) {
            *self = Self::Unsent(unsent);
        }
    }
}

pub(in crate::gateway) fn byte_count(bytes: &Bytes) -> u64 {
    u64::try_from(bytes.len()).unwrap_or(u64::MAX)
}

fn interrupted(error: &axum::Error) -> BodyError {
    BodyError::Interrupted { reason: error.to_string() }
}

/// A request's body, sent while it arrives.
struct StreamedBody {
    start: Option<(Bytes, Reservation)>,
    rest: Body,
    chunk_timeout: Duration,
    /// Ends when the client has been silent for too long.
    silence: Option<Pin<Box<dyn Future<Output = ()> + Send>>>,
    sent: u64,
    max_bytes: u64,
}

impl HttpBody for StreamedBody {
    type Data = Bytes;
    type Error = BodyError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BodyError>>> {
        let this = &mut *self;
        if let Some((start, _)) = this.start.take().filter(|(start, _)| !start.is_empty()) {
            this.sent = byte_count(&start);
            return Poll::Ready(Some(Ok(Frame::data(start))));
        }
        let Poll::Ready(frame) = Pin::new(&mut this.rest).poll_frame(context) else {
            let within = this.chunk_timeout;
            let silence = this.silence.get_or_insert_with(|| Box::pin(clock::sleep(within)));
            ready!(silence.as_mut().poll(context));
            return Poll::Ready(Some(Err(BodyError::TooSlow { within })));
        };
        this.silence = None;
        let Some(frame) = frame else { return Poll::Ready(None) };
        let frame = frame.map_err(|error| interrupted(&error))?;
        this.sent += frame.data_ref().map(byte_count).unwrap_or_default();
        let max_bytes = this.max_bytes;
        Poll::Ready(Some(match this.sent {
            sent if sent > max_bytes => Err(BodyError::TooLarge { max_bytes }),
            _ => Ok(frame),
        }))
    }

    fn size_hint(&self) -> SizeHint {
        let start = self.start.as_ref().map(|(start, _)| byte_count(start)).unwrap_or_default();
        let rest = self.rest.size_hint().exact();
        rest.map_or_else(SizeHint::new, |rest| SizeHint::with_exact(start + rest))
    }
}

#[cfg(test)]
mod tests {
    use futures_util::StreamExt as _;

    use super::*;

    const PART: Bytes = Bytes::from_static(&[7; 1 << 20]);

    /// A body of unknown length with `count` parts of 1 MiB, and then silence.
    fn endless(count: usize) -> Body {
        let parts = stream::iter((0..count).map(|_| Ok::<_, Infallible>(PART)));
        Body::from_stream(parts.chain(stream::pending()))
    }

    fn impatient(max: u64) -> Arc<BufferBudget> {
        let chunk_timeout = Duration::from_millis(20);
        let budget = Arc::into_inner(BufferBudget::new(max, Memory::default())).unwrap();
        Arc::new(BufferBudget { chunk_timeout, ..budget })
    }

    #[tokio::test]
    async fn a_slow_sender_is_refused_before_and_after_the_grant() {
        let budget = impatient(1 << 30);
        let too_slow = BodyError::TooSlow { within: budget.chunk_timeout };
        let read = RequestBody::read(endless(1), u64::MAX, Reach::Usual, &budget).await;
        assert_eq!(read.unwrap_err(), too_slow);
        let mut begun =
            RequestBody::read(endless(6), u64::MAX, Reach::Usual, &budget).await.unwrap();
        assert!(begun.whole().is_none());
        let sent = begun.take().collect().await.unwrap_err();
        assert_eq!(sent.into_inner().downcast_ref::<BodyError>(), Some(&too_slow));
    }

    #[tokio::test]
    async fn all_bodies_together_stay_within_the_budget() {
        let budget = impatient(3 << 20);
        let first =
            RequestBody::read(Body::from(PART), u64::MAX, Reach::Usual, &budget).await.unwrap();
        let second = RequestBody::read(endless(3), u64::MAX, Reach::Usual, &budget).await;
        assert_eq!(second.unwrap_err(), BodyError::BuffersFull { max: 3 << 20 });
        drop(first);
        assert_eq!(budget.used.load(Ordering::Relaxed), 0);
    }

    #[tokio::test]
    async fn a_body_that_is_needed_is_read_while_memory_is_plentiful() {
        let read = async |mebibytes: usize, is_sized, budget: u64, reach| {
            let parts = stream::iter((0..mebibytes).map(|_| Ok::<_, Infallible>(PART)));
            let mut body = Body::from_stream(parts);
            let budget = BufferBudget::new(budget << 20, Memory::default());
            if is_sized {
                let bytes_left = u64::try_from(mebibytes << 20).unwrap();
                body = Body::new(Measured { body, bytes_left });
            }
            let body = RequestBody::read(body, u64::MAX, reach, &budget).await.unwrap();
            (body.received().len() >> 20, body.unread() >> 20)
        };
        assert_eq!(read(17, true, 1024, Reach::Usual).await, (0, 17));
        assert_eq!(read(17, true, 1024, Reach::Far).await, (17, 0));
        assert_eq!(read(17, false, 1024, Reach::Far).await, (17, 0));
        assert_eq!(read(65, true, 1024, Reach::Far).await, (3, 62));
        assert_eq!(read(17, true, 20, Reach::Far).await, (3, 14));
        assert_eq!(read(17, false, 20, Reach::Far).await, (11, 11));
    }

    /// A body with the number of bytes that are left.
    struct Measured {
        body: Body,
        bytes_left: u64,
    }

    impl HttpBody for Measured {
        type Data = Bytes;
        type Error = axum::Error;

        fn poll_frame(
            mut self: Pin<&mut Self>,
            context: &mut Context<'_>,
        ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
            self.bytes_left = self.bytes_left.saturating_sub(byte_count(&PART));
            Pin::new(&mut self.body).poll_frame(context)
        }

        fn size_hint(&self) -> SizeHint {
            SizeHint::with_exact(self.bytes_left)
        }
    }

    #[tokio::test]
    async fn a_large_body_is_sent_once_and_only_up_to_the_maximum() {
        let budget = BufferBudget::new(1 << 30, Memory::default());
        let parts = || Body::from_stream(stream::iter([PART; 6].map(Ok::<_, Infallible>)));
        let mut large = RequestBody::read(parts(), 6 << 20, Reach::Usual, &budget).await.unwrap();
        let unsent = large.take();
        large.take_back(unsent);
        assert_eq!(large.take().collect().await.unwrap().to_bytes().len(), 6 << 20);
        assert_eq!(large.take().collect().await.unwrap().to_bytes().len(), 0);
        let mut too_large =
            RequestBody::read(parts(), 5 << 20, Reach::Usual, &budget).await.unwrap();
        let sent = too_large.take().collect().await.unwrap_err().into_inner();
        let expected = BodyError::TooLarge { max_bytes: 5 << 20 };
        assert_eq!(sent.downcast_ref::<BodyError>(), Some(&expected));
    }
}
