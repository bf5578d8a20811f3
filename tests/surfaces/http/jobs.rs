//! Headroom and tickets, as a job system uses them over HTTP.

use serde_json::{Value, json};

use super::support::{hourly, start_acquire, with_fields};
use crate::support::{Server, read_response};

fn with_headroom(headroom: Value, more: &Value) -> Value {
    let mut body = with_fields(hourly("kept", 3), more);
    body["rateLimit"]["headroom"] = headroom;
    body
}

#[tokio::test]
async fn a_reserve_is_left_to_urgent_requests() {
    let server = Server::start().await;
    let headroom = json!({ "reserve": 1, "upToNiceness": 1, "pace": false });
    let ask = async |more| server.post("/v1/try", &with_headroom(headroom.clone(), &more)).await;
    let too_large = ask(json!({ "niceness": 2, "cost": 3 })).await;
    assert_eq!(too_large.problem(), (400, "COST_OVER_LIMIT".into(), "cost".into()));
    assert!(too_large.body.contains("which leaves 2 to this request"), "{too_large:?}");
    ask(json!({ "niceness": 2, "cost": 2 })).await.granted();
    let refused = ask(json!({ "niceness": 2 })).await.json();
    assert_eq!(refused["blockedBy"]["rateLimit"]["headroom"], headroom);
    ask(json!({ "niceness": 1 })).await.granted();
    server.stop().await;
}

#[tokio::test]
async fn invalid_headroom_is_refused_by_its_field() {
    let server = Server::start().await;
    for (headroom, field) in [
        (json!({ "reserve": 3 }), "rateLimit.headroom.reserve"),
        (json!({ "reserve": -1 }), "rateLimit.headroom.reserve"),
        (json!({ "reserve": 0.5 }), "rateLimit.headroom.reserve"),
        (json!({ "pace": "yes" }), "rateLimit.headroom.pace"),
        (json!([1]), "rateLimit.headroom"),
    ] {
        let refused = server.post("/v1/acquire", &with_headroom(headroom, &json!({}))).await;
        assert_eq!(refused.problem(), (400, "BAD_INPUT".into(), field.into()));
    }
    server.stop().await;
}

#[tokio::test]
async fn a_deferred_request_has_its_own_time_and_comes_back_to_its_place() {
    let server = Server::start().await;
    let plain = hourly("queue", 1);
    let deferrable = with_fields(plain.clone(), &json!({ "deferAfterSeconds": 30 }));
    let permit = server.post("/v1/acquire", &deferrable).await.granted()["permit"].clone();
    let mut tickets = Vec::new();
    for hours in [1.0, 2.0] {
        let deferred = server.post("/v1/acquire", &deferrable).await;
        assert_eq!(deferred.problem(), (429, "DEFERRED".into(), String::new()));
        let wait: f64 = deferred.header("retry-after").unwrap().parse().unwrap();
        assert!((wait - hours * 3600.0).abs() < 60.0, "{deferred:?}");
        tickets.push(deferred.json()["ticket"].clone());
    }
    let later = with_fields(plain.clone(), &json!({ "requestId": "later" }));
    let _later = start_acquire(server.address, &later).await;
    server.wait_for_waiters(1).await;
    let holder = with_fields(plain, &json!({ "ticket": tickets[1] }));
    let holder = start_acquire(server.address, &holder).await;
    server.wait_for_waiters(2).await;
    let explained = server.get("/v1/explain?platform=test&connection=queue&requestId=later").await;
    assert_eq!(
        (&explained.json()["position"], &explained.json()["deferredAhead"]),
        (&json!(2), &json!(1))
    );
    server.post("/v1/give-back", &json!({ "permit": permit })).await;
    read_response(holder).await.granted();
    server.stop().await;
}

#[tokio::test]
async fn a_ticket_that_cannot_be_used_is_refused_with_the_remedy() {
    let server = Server::start().await;
    let deferrable = with_fields(hourly("one", 1), &json!({ "deferAfterSeconds": 0 }));
    server.post("/v1/acquire", &deferrable).await.granted();
    let deferred = server.post("/v1/acquire", &deferrable).await.json();
    let ticket = deferred["ticket"].as_str().unwrap();
    for (path, more, field, rule) in [
        ("/v1/acquire", json!({ "ticket": &ticket[1..] }), "ticket", "is damaged"),
        ("/v1/acquire", json!({ "ticket": ticket }), "ticket", "for another connection: send"),
        ("/v1/try", json!({ "ticket": ticket }), "ticket", "a try must not"),
        ("/v1/try", json!({ "deferAfterSeconds": 1 }), "deferAfterSeconds", "a try must not"),
        ("/v1/acquire", json!({ "deferAfterSeconds": -1 }), "deferAfterSeconds", "is -1"),
        (
            "/v1/acquire",
            json!({ "deferAfterSeconds": 1, "maxWaitSeconds": 1 }),
            "deferAfterSeconds",
            "set only one",
        ),
    ] {
        let refused = server.post(path, &with_fields(hourly("other", 1), &more)).await;
        assert_eq!(refused.problem(), (400, "BAD_INPUT".into(), field.into()));
        assert!(refused.body.contains(rule), "{refused:?}");
    }
    server.stop().await;
}
