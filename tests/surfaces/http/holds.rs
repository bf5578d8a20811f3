//! Limits on concurrent calls over HTTP, and the fields of all kinds of limits.

use serde_json::{Value, json};

use super::support::{JSON, hourly, post, with_fields};
use crate::support::{
    Server, eventually, get, send_request, soon, start_cluster, temporary_directory,
};

fn limited(limits: &Value) -> Value {
    json!({ "platform": "test", "connection": "c", "rateLimits": limits })
}

fn places(count: u32, lease: u32) -> Value {
    limited(&json!([{ "maxConcurrent": count, "leaseSeconds": lease }]))
}

async fn hold(server: &Server, acquire: &Value) -> Value {
    json!({ "permit": server.post("/v1/acquire", acquire).await.granted()["permit"] })
}

async fn used(server: &Server) -> Vec<u64> {
    let report = server.get("/v1/connections/test/c").await.json();
    report["limits"]
        .as_array()
        .unwrap()
        .iter()
        .map(|limit| limit["used"].as_u64().unwrap())
        .collect()
}

#[tokio::test]
async fn a_place_has_its_lease_and_is_taken_until_its_call_is_done() {
    let server = Server::start().await;
    let acquire = places(1, 600);
    let first = hold(&server, &acquire).await;
    let refused = server.post("/v1/try", &acquire).await;
    assert_eq!(refused.json()["blockedBy"]["rateLimit"]["maxConcurrent"], 1, "{refused:?}");
    assert_eq!(server.post("/v1/done", &first).await.status, 204);
    assert_eq!(server.post("/v1/acquire", &acquire).await.granted()["leaseSeconds"], 600.0);
    server.stop().await;
}

#[tokio::test]
async fn a_hold_that_has_ended_or_is_foreign_is_reported_and_changes_nothing() {
    let server = Server::start().await;
    let other = Server::start().await;
    let acquire = places(2, 600);
    let ended = hold(&server, &acquire).await;
    let living = hold(&server, &acquire).await;
    let foreign = hold(&other, &acquire).await;
    let plain = hold(&server, &hourly("w", 1)).await;
    assert_eq!(server.post("/v1/done", &ended).await.status, 204);
    for permit in [&ended, &foreign, &plain] {
        for path in ["/v1/done", "/v1/renew"] {
            let (status, reason, _) = server.post(path, permit).await.problem();
            assert_eq!((status, reason.as_str()), (404, "NOT_HELD"));
        }
    }
    assert_eq!(server.post("/v1/done", &json!({ "permit": "AAAA" })).await.problem().2, "permit");
    let both = json!({ "permits": [ended["permit"], living["permit"]] });
    let outcomes =
        json!([{ "outcome": "not_held" }, { "outcome": "renewed", "leaseSeconds": 600.0 }]);
    assert_eq!(server.post("/v1/renew", &both).await.json()["renewals"], outcomes);
    assert_eq!(used(&server).await, [1]);
    tokio::join!(server.stop(), other.stop());
}

#[tokio::test]
async fn a_hold_that_a_reset_has_ended_in_one_account_is_renewed_in_no_other() {
    for (reset, other) in [("", "?scope=s"), ("?scope=s", "")] {
        let server = Server::start().await;
        let scope =
            json!({ "name": "s", "rateLimit": { "maxConcurrent": 1, "leaseSeconds": 600 } });
        let permit =
            hold(&server, &with_fields(places(1, 600), &json!({ "scopes": [scope] }))).await;
        // The time from the charge to the end of the lease, which only a renewal changes.
        let lasts_for = async || {
            let report = server.get(&format!("/v1/connections/test/c{other}")).await.json();
            let seconds = |field| report["holders"][0][field].as_f64().expect("a holder");
            seconds("heldSeconds") + seconds("leaseLeftSeconds")
        };
        assert_eq!(server.post("/v1/renew", &permit).await.status, 200);
        let before = lasts_for().await;
        let path = format!("/v1/connections/test/c/reset{reset}");
        assert_eq!(server.post(&path, &json!({})).await.status, 204);
        assert_eq!(server.post("/v1/renew", &permit).await.problem().1, "NOT_HELD");
        assert!((lasts_for().await - before).abs() < 1e-6);
        assert_eq!(server.post("/v1/done", &permit).await.status, 204);
        server.stop().await;
    }
}

#[tokio::test]
async fn a_bad_limit_of_any_kind_is_refused_with_field_and_rule() {
    let server = Server::start().await;
    for (limit, field, rule) in [
        (json!({ "maxConcurrent": 0 }), "maxConcurrent", "1 to"),
        (json!({ "maxConcurrent": 1, "leaseSeconds": 0.5 }), "leaseSeconds", "3600"),
        (json!({ "maxConcurrent": 1, "leaseSeconds": 3601 }), "leaseSeconds", "3600"),
        (json!({ "maxConcurrent": 1, "requestCount": 1 }), "requestCount", "concurrent"),
        (json!({ "maxConcurrent": 1, "headroom": { "pace": true } }), "pace", "concurrent"),
        (json!({ "requestCount": 1, "per": "day", "windowSeconds": 9 }), "windowSeconds", "quota"),
        (json!({ "requestCount": 1 }), "windowSeconds", "not set"),
        (json!({ "requestCount": 1, "per": "week" }), "per", "month"),
        (json!({ "requestCount": 1, "per": "day", "timeZone": "Mars" }), "timeZone", "\"Mars\""),
        (json!({ "requestCount": 1, "windowSeconds": 9, "timeZone": "UTC" }), "timeZone", "window"),
        (json!({ "requestCount": 1, "windowSeconds": 367 * 86_400 }), "windowSeconds", "366 days"),
    ] {
        let refused = server.post("/v1/acquire", &limited(&json!([limit]))).await;
        let (status, _, named) = refused.problem();
        assert!(status == 400 && named.ends_with(field), "{refused:?}");
        assert!(refused.json()["detail"].as_str().unwrap().contains(rule), "{refused:?}");
    }
    hold(&server, &limited(&json!([{ "requestCount": 1, "windowSeconds": 366 * 86_400 }]))).await;
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_death_of_an_owner_neither_frees_nor_doubles_a_place() {
    let home = temporary_directory();
    let mut nodes = start_cluster(home.path(), 3, &[]).await;
    let acquire = places(2, 600);
    let mut permits = Vec::new();
    for node in &nodes[..2] {
        let grant = post(node.address(), "/v1/acquire", &acquire).await.granted();
        permits.push(json!({ "permit": grant["permit"] }));
    }
    let owner = get(nodes[0].address(), "/v1/connections/test/c").await.json()["owner"].clone();
    nodes.retain(|node| node.ready["node"] != owner);
    let [one, other] = [nodes[0].address(), nodes[1].address()];
    eventually("a renewal", async || post(one, "/v1/renew", &permits[0]).await.status == 200).await;
    assert_eq!(post(other, "/v1/try", &acquire).await.status, 429);
    assert_eq!(post(other, "/v1/done", &permits[1]).await.status, 204);
    post(one, "/v1/acquire", &acquire).await.granted();
    assert_eq!(post(other, "/v1/try", &acquire).await.status, 429);
}

#[tokio::test]
async fn a_quota_that_only_an_operator_has_set_grants() {
    let server = Server::start().await;
    let acquire = with_fields(hourly("c", 9), &json!({ "scopes": [{ "name": "s" }] }));
    for (path, per) in [("/v1/limits/test/c", "day"), ("/v1/limits/test/c?scope=s", "month")] {
        let limits =
            json!({ "rateLimits": [{ "requestCount": 9, "per": per, "timeZone": "UTC" }] });
        let set =
            send_request(server.address, "PUT", path, &[JSON], limits.to_string().as_bytes()).await;
        assert_eq!(set.status / 100, 2, "{set:?}");
        soon(server.post("/v1/acquire", &acquire)).await.granted();
    }
    server.stop().await;
}
