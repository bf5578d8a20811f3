//! Invalid requests: the error names the field and the rule.

use std::time::Duration;

use tonic::{Code, Status};
use tonic_types::StatusExt;
use turnstile_core::wire::v1;
use turnstile_core::wire::v1::admin_service_client::AdminServiceClient;

use super::support::{HOUR, SECOND, to_proto};
use crate::support::{Server, acquire, acquire_request, connect, key, soon, try_request};

/// Returns the field and the rule that an error names.
fn field_violation(status: &Status) -> (String, String) {
    assert_eq!(status.code(), Code::InvalidArgument, "{status}");
    let violations = status.get_details_bad_request().expect("a BadRequest").field_violations;
    let [violation] = violations.as_slice() else { panic!("one violation: {violations:?}") };
    (violation.field.clone(), violation.description.clone())
}

type Mutation = fn(&mut v1::Acquire);

const INVALID_ACQUIRES: &[(Mutation, &str, &str)] = &[
    (
        |acquire| acquire.request_id = "7".repeat(257),
        "acquire.request_id",
        "request id \"77777777777777777777777777777777\"… has 257 bytes: must be 1 to 256 bytes of \
         UTF-8, such as a hash of the longer text",
    ),
    (|acquire| acquire.key = None, "acquire.key", "is not set: it is required"),
    (
        |acquire| key_mut(acquire).platform.clear(),
        "acquire.key.platform",
        "platform is empty: must be 1 to 256 bytes of UTF-8",
    ),
    (
        |acquire| key_mut(acquire).platform = "p".repeat(257),
        "acquire.key.platform",
        "platform has 257 bytes: must be 1 to 256 bytes of UTF-8",
    ),
    (
        |acquire| key_mut(acquire).connection.clear(),
        "acquire.key.connection",
        "connection is empty: must be 1 to 256 bytes of UTF-8",
    ),
    (
        |acquire| key_mut(acquire).connection = "a\0".to_owned(),
        "acquire.key.connection",
        "connection \"a\\0\" contains a NUL byte: must be text without NUL",
    ),
    (
        |acquire| acquire.limits.clear(),
        "acquire.limits",
        "connection has 0 limits: must have 1 to 8",
    ),
    (
        |acquire| acquire.limits = vec![acquire.limits[0].clone(); 9],
        "acquire.limits",
        "connection has 9 limits: must have 1 to 8",
    ),
    (
        |acquire| acquire.limits[0].request_count = 0,
        "acquire.limits[0].request_count",
        "request count is 0: must be at least 1",
    ),
    (
        |acquire| acquire.limits[0].window = None,
        "acquire.limits[0].window",
        "is not set: it is required",
    ),
    (
        |acquire| set_window(acquire, 0, 999_999),
        "acquire.limits[0].window",
        "window is 999.999µs: must be 1ms to 366 days",
    ),
    (
        |acquire| set_window(acquire, 31_622_401, 0),
        "acquire.limits[0].window",
        "window is 31622401s: must be 1ms to 366 days",
    ),
    (
        |acquire| set_window(acquire, -1, 0),
        "acquire.limits[0].window",
        "is -1s and 0ns: seconds must be 0 or more, nanos 0 to 999999999",
    ),
    (
        |acquire| set_window(acquire, 1, 1_000_000_000),
        "acquire.limits[0].window",
        "is 1s and 1000000000ns: seconds must be 0 or more, nanos 0 to 999999999",
    ),
    (
        |acquire| acquire.limits[0].dimension = 5,
        "acquire.limits[0].dimension",
        "is 5: must be DIMENSION_UNITS (1), DIMENSION_TOKENS (2), DIMENSION_INPUT_TOKENS (3) or \
         DIMENSION_OUTPUT_TOKENS (4)",
    ),
    (
        |acquire| acquire.limits[0].delivery_bound = Some(to_proto(61 * SECOND)),
        "acquire.limits[0].delivery_bound",
        "delivery bound is 61s: must be 0s to 60s",
    ),
    (
        |acquire| acquire.limits[0].algorithm = 6,
        "acquire.limits[0].algorithm",
        "is 6: must be ALGORITHM_SLIDING_WINDOW (1), ALGORITHM_TOKEN_BUCKET (2), \
         ALGORITHM_LEAKY_BUCKET (3), ALGORITHM_GCRA_VIRTUAL (4) or ALGORITHM_GCRA_CONTINUOUS (5)",
    ),
    (
        |acquire| acquire.limits[0].guard = Some(to_proto(61 * SECOND)),
        "acquire.limits[0].guard",
        "guard is 61s: must be 0s to 60s",
    ),
    (|acquire| acquire.cost = Some(0), "acquire.cost", "cost is 0: must be at least 1"),
    (
        |acquire| acquire.cost = Some(6),
        "acquire.cost",
        "cost of 6 is over the limit of 5 per 3600s",
    ),
    (
        |acquire| {
            acquire.limits[0].dimension = 2;
            acquire.tokens = Some(6);
        },
        "acquire.tokens",
        "cost of 6 is over the limit of 5 tokens per 3600s",
    ),
    (
        |acquire| acquire.timeout = Some(to_proto(Duration::ZERO)),
        "acquire.timeout",
        "is 0s: must be more than 0s and at most 30 days",
    ),
    (
        |acquire| acquire.waited = Some(to_proto(721 * HOUR)),
        "acquire.waited",
        "is 2595600s: must be at most 30 days",
    ),
    (
        |acquire| acquire.timeout = Some(to_proto(721 * HOUR)),
        "acquire.timeout",
        "is 2595600s: must be at most 30 days",
    ),
    (
        |acquire| acquire.max_wait = Some(to_proto(721 * HOUR)),
        "acquire.max_wait",
        "is 2595600s: must be at most 30 days",
    ),
];

fn key_mut(acquire: &mut v1::Acquire) -> &mut v1::ConnectionKey {
    acquire.key.as_mut().unwrap()
}

fn set_window(acquire: &mut v1::Acquire, seconds: i64, nanos: i32) {
    acquire.limits[0].window = Some(prost_types::Duration { seconds, nanos });
}

#[tokio::test]
async fn invalid_fields_are_named_with_their_values() {
    let server = Server::start().await;
    let mut client = server.client().await;
    for (mutate, field, rule) in INVALID_ACQUIRES {
        let mut broken = acquire("connection", 5, HOUR);
        mutate(&mut broken);
        let error = soon(client.acquire(acquire_request(broken))).await.unwrap_err();
        assert_eq!(field_violation(&error), ((*field).to_owned(), (*rule).to_owned()));
        assert!(error.message().contains(rule), "{error}");
    }
    let nothing = soon(client.acquire(v1::AcquireRequest { acquire: None })).await.unwrap_err();
    assert_eq!(field_violation(&nothing).0, "acquire");
    soon(client.acquire(acquire_request(acquire("connection", 5, HOUR)))).await.unwrap();
    server.stop().await;
}

#[tokio::test]
async fn a_try_refuses_timeout_max_wait_and_waited() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let timed = v1::Acquire { timeout: Some(to_proto(SECOND)), ..acquire("tried", 5, HOUR) };
    let waiting = v1::Acquire { max_wait: Some(to_proto(SECOND)), ..acquire("tried", 5, HOUR) };
    let aged = v1::Acquire { waited: Some(to_proto(SECOND)), ..acquire("tried", 5, HOUR) };
    for (broken, field) in
        [(timed, "acquire.timeout"), (waiting, "acquire.max_wait"), (aged, "acquire.waited")]
    {
        let error = soon(client.try_acquire(try_request(broken))).await.unwrap_err();
        assert_eq!(
            field_violation(&error),
            (field.to_owned(), "is 1s: a try must not set it".to_owned())
        );
    }
    server.stop().await;
}

#[tokio::test]
async fn invalid_permits_are_refused() {
    let server = Server::start().await;
    let mut client = server.client().await;
    for (permit, rule) in [
        (Vec::new(), "is not set: it is required"),
        (vec![1; 9], "has 9 bytes and is not a valid permit: must be the permit of a grant"),
        (vec![0; 5000], "has 5000 bytes and is not a valid permit: must be the permit of a grant"),
    ] {
        let expected = ("permit".to_owned(), rule.to_owned());
        let give_back = v1::GiveBackRequest { permit: permit.clone() };
        assert_eq!(
            field_violation(&soon(client.give_back(give_back)).await.unwrap_err()),
            expected
        );
        let usage = Some(v1::Usage { tokens: Some(1), ..v1::Usage::default() });
        assert_eq!(
            field_violation(
                &soon(client.reconcile(v1::ReconcileRequest { permit, usage })).await.unwrap_err()
            ),
            expected
        );
    }
    server.stop().await;
}

#[tokio::test]
async fn invalid_admin_requests_are_refused_with_the_field() {
    let server = Server::start().await;
    let mut client = AdminServiceClient::new(connect(server.address).await);
    let limits = acquire("any", 5, HOUR).limits;
    let pattern = |connection: &str| {
        Some(v1::LimitPattern {
            platform: "test".to_owned(),
            connection: connection.to_owned(),
            scope: String::new(),
        })
    };
    let set_limits = |pattern, limits: &[v1::RateLimit]| v1::SetLimitsRequest {
        policy: Some(v1::LimitPolicy { pattern, limits: limits.to_vec(), replace_all: None }),
    };
    for (request, field) in [
        (v1::SetLimitsRequest { policy: None }, "policy"),
        (set_limits(None, &limits), "policy.pattern"),
        (set_limits(pattern(""), &limits), "policy.pattern.connection"),
        (set_limits(pattern("*"), &[]), "policy.limits"),
        (set_limits(pattern("*"), &[v1::RateLimit::default()]), "policy.limits[0].window"),
    ] {
        assert_eq!(field_violation(&soon(client.set_limits(request)).await.unwrap_err()).0, field);
    }
    let page = v1::ListLimitsRequest { page_size: 1001, ..v1::ListLimitsRequest::default() };
    assert_eq!(field_violation(&soon(client.list_limits(page)).await.unwrap_err()).0, "page_size");
    for page_token in ["x", "a/%00", "%ff/a"] {
        let page = v1::ListLimitsRequest {
            page_token: page_token.to_owned(),
            ..v1::ListLimitsRequest::default()
        };
        assert_eq!(
            field_violation(&soon(client.list_limits(page)).await.unwrap_err()).0,
            "page_token"
        );
    }
    let top = v1::ListConnectionsRequest { top: 1001 };
    assert_eq!(field_violation(&soon(client.list_connections(top)).await.unwrap_err()).0, "top");
    let nameless = v1::PauseConnectionRequest { key: None };
    assert_eq!(
        field_violation(&soon(client.pause_connection(nameless)).await.unwrap_err()).0,
        "key"
    );
    for pause in [None, Some(to_proto(169 * HOUR))] {
        let penalty = v1::PenalizeConnectionRequest { key: key("any"), pause };
        assert_eq!(
            field_violation(&soon(client.penalize_connection(penalty)).await.unwrap_err()).0,
            "pause"
        );
    }
    server.stop().await;
}

#[tokio::test]
async fn an_invalid_grpc_timeout_header_is_refused() {
    let server = Server::start().await;
    let mut client = server.client().await;
    let mut request = tonic::Request::new(acquire_request(acquire("any", 5, HOUR)));
    request.metadata_mut().insert("grpc-timeout", "soon".parse().unwrap());
    assert_eq!(
        field_violation(&soon(client.acquire(request)).await.unwrap_err()).0,
        "grpc-timeout"
    );
    server.stop().await;
}
