//! Each route obeys or refuses a field or a parameter that is meant to have an effect.

use serde_json::json;
use turnstile_server::api::ACCESS_RULES;

use super::support::{JSON, hourly, with_fields};
use crate::support::{Server, send_request};

/// Monitors and caches add parameters to these, and they change nothing.
const IGNORING_QUERIES: [&str; 6] =
    ["/livez", "/startz", "/readyz", "/metrics", "/openapi.json", "/ui"];

#[tokio::test]
async fn no_route_ignores_a_field_or_a_parameter_that_suggests_an_effect() {
    let server = Server::start().await;
    // The gateway passes both on to the platform.
    let is_forwarded = |path: &str| path.starts_with("/proxy/") || path.starts_with("/*/");
    let is_grpc = |path: &str| path.starts_with("/turnstile.") || path.starts_with("/grpc.");
    let rules = ACCESS_RULES.iter().filter(|rule| !is_forwarded(rule.path) && !is_grpc(rule.path));
    let mut tried = 0;
    for rule in rules {
        let method = rule.method;
        let path = rule.path.replace('*', "0123456789abcdef");
        let send = async |path: &str, body: &str| {
            let answer = send_request(server.address, method, path, &[JSON], body.as_bytes()).await;
            assert!([400, 422].contains(&answer.status), "{method} {path} {body}: {answer:?}");
            answer.body
        };
        let refusal = send(&path, r#"{"dryRun":1}"#).await;
        let reason = if ["GET", "DELETE"].contains(&method) { "has no body" } else { "dryRun" };
        assert!(refusal.contains(reason), "{method} {path}: {refusal}");
        if !IGNORING_QUERIES.iter().any(|start| path.starts_with(start)) {
            let refusal = send(&format!("{path}?dryRun=1"), "{}").await;
            assert!(refusal.contains("dryRun"), "{method} {path}: {refusal}");
        }
        tried += 1;
    }
    assert!(tried > 40, "{tried} routes");
    server.stop().await;
}

#[tokio::test]
async fn a_pause_a_resume_and_a_reset_obey_their_bodies() {
    let server = Server::start().await;
    let path = "/v1/connections/test/a";
    let limit = &hourly("a", 1)["rateLimit"];
    let scoped = json!({ "scopes": [{ "name": "site", "rateLimit": limit }] });
    let scoped = with_fields(hourly("a", 2), &scoped);
    let change = |what| format!("{path}/{what}");
    let of_scope = json!({ "scope": "site" });
    server.post("/v1/try", &scoped).await.granted();
    assert_eq!(server.post(&change("reset"), &of_scope).await.status, 204);
    server.post("/v1/try", &scoped).await.granted();
    let refused = server.post("/v1/try", &hourly("a", 2)).await;
    assert_eq!(refused.status, 429, "the connection has kept its charges");

    assert_eq!(server.post(&change("pause"), &json!({ "seconds": 3000 })).await.status, 204);
    assert_eq!(server.post(&change("pause"), &of_scope).await.status, 204);
    assert_eq!(server.post(&change("resume"), &of_scope).await.status, 204);
    assert_eq!(server.get(&format!("{path}?scope=site")).await.json()["isPaused"], false);
    let left = server.get(path).await.json()["pausedForSeconds"].as_f64();
    assert!(left.is_some_and(|left| (2000.0..=3000.0).contains(&left)), "{left:?}");

    for nothing in ["", "{}", " { }\n", "null"] {
        let resume = change("resume");
        let answer = send_request(server.address, "POST", &resume, &[], nothing.as_bytes()).await;
        assert_eq!(answer.status, 204, "{nothing:?}");
    }
    server.stop().await;
}
