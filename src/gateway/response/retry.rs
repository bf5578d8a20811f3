//! What to do when an upstream refuses a request because of its rate.

use std::time::Duration;

use axum::http::{HeaderMap, Method, StatusCode};

use crate::wire::retry_after::retry_after;

/// The pauses after refusals that name no time. After the last one, the refusal is passed on.
const UNANNOUNCED_PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(2)];

/// Codes in the body of a 429 that no wait can change.
const FINAL_CODES: [&str; 2] = ["insufficient_quota", "enforced_spend_limit_reached"];

/// A refused request.
#[derive(Debug, Clone, Copy)]
pub(in crate::gateway) struct RefusedCall<'a> {
    pub method: &'a Method,
    /// The headers of the request.
    pub headers: &'a HeaderMap,
    /// How many earlier refusals named no time.
    pub unannounced: usize,
}

/// What follows from a refusal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::gateway) struct Consequence {
    /// How long the connection pauses.
    pub pause: Option<Duration>,
    /// Whether the request may be sent again after the pause.
    pub is_repeated: bool,
    /// Whether the upstream has named the time.
    pub is_announced: bool,
}

/// Whether a response refuses its request because of a rate.
pub(in crate::gateway) fn is_refusal(status: StatusCode, headers: &HeaderMap) -> bool {
    status == StatusCode::TOO_MANY_REQUESTS
        || (status == StatusCode::SERVICE_UNAVAILABLE && retry_after(headers).is_some())
}

/// Decides what follows from a refusal. `body` is the beginning of its body.
pub(in crate::gateway) fn consequence(
    status: StatusCode,
    headers: &HeaderMap,
    body: &[u8],
    call: RefusedCall<'_>,
) -> Consequence {
    let passed_on = Consequence { pause: None, is_repeated: false, is_announced: false };
    let text = String::from_utf8_lossy(body);
    if headers.get("x-should-retry").is_some_and(|value| value == "false")
        || FINAL_CODES.iter().any(|code| text.contains(code))
    {
        return passed_on;
    }
    let announced = retry_after(headers);
    let pause = announced.or_else(|| UNANNOUNCED_PAUSES.get(call.unannounced).copied());
    // A platform that is overloaded may have processed the request.
    let is_safe = status == StatusCode::TOO_MANY_REQUESTS
        || call.method.is_idempotent()
        || call.headers.contains_key("idempotency-key");
    Consequence {
        pause,
        is_repeated: pause.is_some() && is_safe,
        is_announced: announced.is_some(),
    }
}

#[cfg(test)]
mod tests {
    use axum::http::header;

    use super::*;

    fn headers(lines: &[(&'static str, &str)]) -> HeaderMap {
        let lines = lines
            .iter()
            .map(|(name, value)| (header::HeaderName::from_static(name), value.parse().unwrap()));
        lines.collect()
    }

    fn decide(status: u16, lines: &[(&'static str, &str)], body: &str) -> (Option<u64>, bool) {
        let call =
            RefusedCall { method: &Method::POST, headers: &HeaderMap::new(), unannounced: 0 };
        let status = StatusCode::from_u16(status).unwrap();
        let Consequence { pause, is_repeated, .. } =
            consequence(status, &headers(lines), body.as_bytes(), call);
        (pause.map(|pause| u64::try_from(pause.as_millis()).unwrap()), is_repeated)
    }

    #[test]
    fn the_upstream_names_the_pause() {
        let date = "Sat, 19 Dec 2026 10:00:00 GMT";
        for (lines, millis) in [
            (&[("retry-after", "2")] as &[_], 2_000),
            (&[("retry-after", "0.5")], 500),
            (&[("retry-after-ms", "1500"), ("retry-after", "2")], 1_500),
            (&[("retry-after", "Sat, 19 Dec 2026 10:01:00 GMT"), ("date", date)], 60_000),
            (&[("retry-after", "Sat, 19 Dec 2026 10:01:00 GMT")], 1_000),
            (&[("retry-after", "0")], 1_000),
            (&[("retry-after", "soon")], 1_000),
            (&[("retry-after", "-1")], 1_000),
            (&[], 1_000),
        ] {
            assert_eq!(decide(429, lines, ""), (Some(millis), true), "{lines:?}");
        }
    }

    #[test]
    fn a_refusal_that_no_wait_can_change_is_passed_on() {
        let quota = r#"{"error":{"code":"insufficient_quota"}}"#;
        assert_eq!(decide(429, &[("retry-after", "2")], quota), (None, false));
        let final_ = [("retry-after", "2"), ("x-should-retry", "false")];
        assert_eq!(decide(429, &final_, ""), (None, false));
    }

    #[test]
    fn refusals_without_a_time_are_passed_on_after_the_second_pause() {
        let pauses = [0, 1, 2].map(|unannounced| {
            let (method, headers) = (&Method::POST, &HeaderMap::new());
            let call = RefusedCall { method, headers, unannounced };
            consequence(StatusCode::TOO_MANY_REQUESTS, headers, b"", call).pause
        });
        assert_eq!(pauses, [Some(UNANNOUNCED_PAUSES[0]), Some(UNANNOUNCED_PAUSES[1]), None]);
    }

    #[test]
    fn an_overloaded_upstream_gets_only_safe_requests_again() {
        let overloaded = headers(&[("retry-after", "1")]);
        let status = StatusCode::SERVICE_UNAVAILABLE;
        assert!(is_refusal(status, &overloaded) && !is_refusal(status, &HeaderMap::new()));
        let key = headers(&[("idempotency-key", "a")]);
        for (method, headers, is_repeated) in [
            (&Method::GET, &HeaderMap::new(), true),
            (&Method::POST, &HeaderMap::new(), false),
            (&Method::POST, &key, true),
        ] {
            let call = RefusedCall { method, headers, unannounced: 0 };
            let decided = consequence(status, &overloaded, b"", call);
            assert_eq!(decided.is_repeated, is_repeated, "{method}");
            assert_eq!(decided.pause, Some(Duration::from_secs(1)));
        }
    }
}
