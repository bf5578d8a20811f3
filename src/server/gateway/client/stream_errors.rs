//! Tells from an error of HTTP/2 that the server has not processed the request.

use std::error::Error as _;

/// Whether the server has declared that it has not processed a stream. h2 reports a GOAWAY only to
/// the streams after the last one that it names, whatever its error code.
pub(super) fn is_refused(error: &hyper::Error) -> bool {
    cause_of(error).is_some_and(|cause| {
        cause.is_remote()
            && (cause.is_go_away() || cause.reason() == Some(h2::Reason::REFUSED_STREAM))
    })
}

/// Whether the connection has ended while the request waited for a free stream. hyper cancels such
/// a request, or passes the bare error code of the connection. The error of an open stream names
/// the frame that has ended the stream.
pub(super) fn is_unopened(error: &hyper::Error) -> bool {
    let is_bare =
        |cause: &h2::Error| cause.reason().is_some() && !cause.is_go_away() && !cause.is_reset();
    error.is_canceled() || cause_of(error).is_some_and(is_bare)
}

fn cause_of(error: &hyper::Error) -> Option<&h2::Error> {
    error.source()?.downcast_ref()
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::http::Request;
    use futures_util::FutureExt as _;
    use hyper::client::conn::http2;
    use hyper_util::rt::{TokioExecutor, TokioIo};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// The error codes of a GOAWAY: none, an internal error, and too much load. `None` closes the
    /// connection without a GOAWAY.
    const ENDS: [Option<u8>; 4] = [Some(0), Some(2), Some(11), None];

    /// The error of a request on a connection that allows `streams`, and ends without a response.
    async fn error_at(end: Option<u8>, streams: u8) -> hyper::Error {
        let (client, mut server) = tokio::io::duplex(1 << 16);
        let mut builder = http2::Builder::new(TokioExecutor::new());
        builder.initial_max_send_streams(usize::from(streams));
        let (mut sender, mut connection) = builder.handshake(TokioIo::new(client)).await.unwrap();
        let request = Request::post("https://a.example/").body(Body::from("body")).unwrap();
        let response = sender.try_send_request(request);
        assert!((&mut connection).now_or_never().is_none());
        tokio::spawn(connection);

        let settings = [0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, streams];
        server.write_all(&settings).await.unwrap();
        let mut received = Vec::new();
        while streams > 0 && !received.ends_with(b"body") {
            received.push(server.read_u8().await.unwrap());
        }
        if let Some(code) = end {
            // With one stream, the server may have processed stream 1.
            let go_away = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, streams, 0, 0, 0, code];
            server.write_all(&go_away).await.unwrap();
        }
        server.shutdown().await.unwrap();
        response.await.unwrap_err().into_error()
    }

    #[tokio::test]
    async fn a_request_that_waits_for_a_stream_is_unopened_however_the_connection_ends() {
        for end in ENDS {
            let error = error_at(end, 0).await;
            assert!(is_unopened(&error), "{end:?}: {error:?}");
        }
    }

    #[tokio::test]
    async fn a_request_whose_body_has_left_may_have_been_processed() {
        for end in ENDS {
            let error = error_at(end, 1).await;
            assert!(!is_unopened(&error) && !is_refused(&error), "{end:?}: {error:?}");
        }
    }
}
