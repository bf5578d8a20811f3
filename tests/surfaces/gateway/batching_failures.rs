//! Merged queries with upstreams and callers that misbehave.

use serde_json::{Value, json};

use super::batching::{DELAY, JSON, TREATS, ask, register, result_count, start};
use super::node::Gateway;
use super::upstream::{Reply, Upstream};
use crate::support::{eventually, free_addresses, get, query, read_response, send_request, soon};

#[tokio::test]
async fn case_06_a_caller_that_gives_up_leaves_nothing_behind() {
    let upstream = Upstream::start(|_, _| Reply::Silence).await;
    let node = start(&upstream, 0, 1.0, json!({ "batch_delay": 0.01 })).await;
    let body = query(&["a"], TREATS, &[]).to_string();
    let headers = [JSON, "Request-Timeout: 0.5"];
    let late = send_request(node.address, "POST", "/kp/query", &headers, body.as_bytes()).await;
    assert_eq!((late.status, late.json()["reason"].as_str()), (504, Some("DEADLINE_EXCEEDED")));
    drop(node.start_request("POST", "/kp/query", &[JSON], body.as_bytes()).await);
    eventually("both calls have ended", async || upstream.left() == upstream.heads()).await;
}

#[tokio::test]
async fn case_07_a_slow_upstream_is_named_in_the_answer() {
    let upstream = Upstream::start(|_, _| Reply::Silence).await;
    let node = start(&upstream, 0, 1.0, json!({ "timeout": 1, "strict_errors": false })).await;
    let [given] = &ask(&node, &[query(&["a"], TREATS, &[])]).await[..] else { panic!() };
    assert_eq!((result_count(given), &given["logs"][0]["code"]), (0, &json!("UPSTREAM_TIMEOUT")));
}

#[tokio::test]
async fn cases_13_and_14_a_failing_upstream_is_named_in_the_answers() {
    let failing = Upstream::start(|_, _| Reply::refuse("500 Failed", &[], "")).await;
    let node = start(&failing, 0, 1.0, json!({ "strict_errors": false })).await;
    let nowhere = json!({
        "url": format!("http://{}/query", free_addresses(1)[0]), "request_qty": 0,
        "request_duration": 1, "batch_delay": 0.01, "strict_errors": false,
    });
    let queries: Vec<Value> = (0..5).map(|_| query(&["a"], TREATS, &[])).collect();
    for (code, reason) in
        [("UPSTREAM_STATUS", "answered with status 500"), ("UPSTREAM_UNREACHABLE", "refused")]
    {
        for given in ask(&node, &queries).await {
            assert_eq!((result_count(&given), &given["logs"][0]["code"]), (0, &json!(code)));
            let message = given["logs"][0]["message"].as_str().unwrap();
            assert!(message.contains(reason), "{message}");
        }
        assert_eq!(node.get("/unregister/kp").await.status, 200);
        assert_eq!(register(&node, &nowhere).await.status, 200);
    }
    assert_eq!(failing.seen().len(), 1);
}

#[tokio::test]
async fn a_failed_provider_is_an_error_however_it_was_registered() {
    let upstream = Upstream::start(|seen, _| match seen.line.as_str() {
        "POST /query" => Reply::refuse("500 Failed", &[], ""),
        _ => Reply::Silence,
    })
    .await;
    let node = start(&upstream, 0, 1.0, json!({ "batch_delay": 0.01 })).await;
    let batching = json!({ "format": "trapi", "path": "/slow" });
    let definition = json!({ "batching": batching, "firstByteSeconds": 1 });
    node.register("u", &format!("http://{}", upstream.address), definition).await;
    let body = query(&["a"], TREATS, &[]).to_string();
    for (path, status) in [("/kp/query", 502), ("/proxy/u/slow", 504)] {
        let given = send_request(node.address, "POST", path, &[JSON], body.as_bytes()).await;
        assert_eq!(given.status, status, "{given:?}");
    }
}

#[tokio::test]
async fn callers_of_one_call_share_no_session_and_no_quoted_id() {
    let upstream = Upstream::start(|_, number| match number {
        0 => Reply::refuse("200 OK", &["Set-Cookie: session=1"], r#"{"message":{}}"#),
        _ => Reply::ok(r#"{"message":"cannot read X:mine and X:theirs"}"#),
    })
    .await;
    let node = start(&upstream, 0, 1.0, json!({ "max_batch_size": 2, "batch_delay": DELAY })).await;
    let send = async |id| {
        let body = query(&[id], TREATS, &[]).to_string();
        send_request(node.address, "POST", "/kp/query", &[JSON], body.as_bytes()).await
    };
    let (first, _) = tokio::join!(send("X:mine"), send("X:mine"));
    assert_eq!((first.status, first.header("set-cookie")), (200, None));
    let (mine, _) = tokio::join!(send("X:mine"), send("X:theirs"));
    assert!(mine.status == 502 && !mine.body.contains("theirs"), "{mine:?}");
    assert_eq!(upstream.seen().len(), 2);
}

#[tokio::test]
async fn one_bad_request_does_not_fail_the_others() {
    let upstream = Upstream::start(|seen, _| {
        if String::from_utf8_lossy(&seen.body).contains("bad") {
            return Reply::refuse("400 Bad Request", &[], "no such id");
        }
        let request: Value = serde_json::from_slice(&seen.body).unwrap();
        let items = request["ids"].as_array().unwrap().iter().map(|id| json!({ "id": id }));
        Reply::Respond(
            "200 OK",
            vec![JSON.to_owned()],
            json!(items.collect::<Vec<_>>()).to_string(),
        )
    })
    .await;
    let batching = json!({ "format": "json-array", "path": "/items", "delaySeconds": DELAY });
    let node = Gateway::start(&upstream, json!({ "batching": batching })).await;
    let mut open = Vec::new();
    for id in ["a", "bad", "b"] {
        let body = json!({ "ids": [id] }).to_string();
        open.push(node.start_request("POST", "/proxy/u/items", &[JSON], body.as_bytes()).await);
    }
    let mut answers = Vec::new();
    for stream in open {
        let answer = soon(read_response(stream)).await;
        answers.push((answer.status, answer.body));
    }
    let item = |id| (200, json!([{ "id": id }]).to_string());
    assert_eq!(answers, [item("a"), (400, "no such id".to_owned()), item("b")]);
    assert_eq!(upstream.seen().len(), 5);
}

#[tokio::test]
async fn invalid_registrations_and_queries_are_refused() {
    let node = Gateway::start_with_defaults().await;
    let upstream = Upstream::echo().await;
    let with = |name: &str, value: Value| {
        let url = format!("http://{}/query", upstream.address);
        let mut registration = json!({ "url": url, "request_qty": 3, "request_duration": 60 });
        registration[name] = value;
        registration
    };
    for (registration, field) in [
        (with("url", json!("ftp://a/query")), "url"),
        (with("url", json!("https://a.example")), "url"),
        (with("url", json!("https://10.0.0.1/query")), "url"),
        (with("request_qty", json!(-1)), "request_qty"),
        (with("request_duration", json!("0")), "request_duration"),
        (with("request_duration", json!("367d")), "request_duration"),
        (with("max_batch_size", json!(0)), "max_batch_size"),
        (with("batcher", json!("xml")), "batcher"),
        (with("burts", json!(1)), "burts"),
    ] {
        let refused = register(&node, &registration).await;
        assert_eq!(
            (refused.status, refused.json()["field"].as_str()),
            (422, Some(field)),
            "{refused:?}"
        );
    }
    let valid = with("burst", json!(null)).to_string();
    for (name, status) in [("v1", 422), ("register", 422), ("a%0d%0ab", 422), ("kp", 200)] {
        let path = format!("/register/{name}");
        let given = send_request(node.address, "POST", &path, &[JSON], valid.as_bytes()).await;
        assert_eq!(given.status, status, "{given:?}");
    }
    for (headers, body, status) in [
        (&[JSON] as &[_], "{}", 400),
        (&[JSON], "[", 400),
        (&[JSON, "Content-Encoding: gzip"], "{}", 400),
        (&[JSON, "Request-Timeout: soon"], "{}", 400),
        (&[JSON, "Niceness: x"], "{}", 400),
    ] {
        let refused =
            send_request(node.address, "POST", "/kp/query", headers, body.as_bytes()).await;
        assert_eq!(refused.status, status, "{refused:?}");
    }
    let unknown = send_request(node.address, "POST", "/kp2/query", &[JSON], b"{}").await;
    assert_eq!(unknown.problem().1, "UNKNOWN_UPSTREAM");
}

#[tokio::test]
async fn an_answer_that_cannot_be_split_is_named() {
    let partial = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n{\"mes";
    let elsewhere = Upstream::echo().await;
    let internal = &*format!("Location: http://{}/latest", elsewhere.address);
    let replies = [
        (Reply::BreakOff(partial), "breaks off"),
        (Reply::refuse("302 Found", &[internal], ""), "status 302"),
        (Reply::ok("<html>"), "is not valid JSON"),
        (Reply::ok("{}"), "has no message"),
        (Reply::refuse("200 OK", &["Content-Encoding: gzip"], "{}"), "is compressed"),
    ];
    let answers = replies.clone();
    let upstream = Upstream::start(move |_, number| answers[number].0.clone()).await;
    let lenient = json!({ "batch_delay": 0.01, "strict_errors": false });
    let node = start(&upstream, 0, 1.0, lenient).await;
    for (_, reason) in replies {
        let [given] = &ask(&node, &[query(&["a"], TREATS, &[])]).await[..] else { panic!() };
        let message = given["logs"][0]["message"].as_str().unwrap();
        assert!(result_count(given) == 0 && message.contains(reason), "{message}");
    }
    assert_eq!(elsewhere.heads(), 0);
}

#[tokio::test]
async fn an_error_of_the_upstream_is_passed_on_by_all_nodes() {
    let upstream = Upstream::start(|_, _| Reply::refuse("503 Busy", &[], "busy")).await;
    let batching = json!({ "format": "json-array", "path": "/items" });
    let nodes = Gateway::cluster(2, &upstream, json!({ "batching": batching })).await;
    for node in &nodes {
        let path = "/proxy/u/items";
        let given = send_request(node.address, "POST", path, &[JSON], br#"{"ids":[1]}"#).await;
        assert_eq!((given.status, &*given.body), (503, "busy"));
    }
    assert_eq!(upstream.seen().len(), 2);
}

#[tokio::test]
async fn unregistering_ends_the_queries_in_flight() {
    let upstream = Upstream::start(|_, _| Reply::Silence).await;
    let node = start(&upstream, 0, 1.0, json!({ "batch_delay": 0.01 })).await;
    let body = query(&["a"], TREATS, &[]).to_string();
    let open = node.start_request("POST", "/kp/query", &[JSON], body.as_bytes()).await;
    eventually("the call has begun", async || upstream.heads() == 1).await;
    assert_eq!(get(node.address, "/unregister/kp").await.status, 200);
    assert_eq!(soon(read_response(open)).await.problem().1, "UNREGISTERED");
    eventually("the call has ended", async || upstream.left() == 1).await;
}
