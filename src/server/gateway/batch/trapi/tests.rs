//! Tests for the merging of TRAPI queries.

use std::time::Duration;

use serde_json::{Value, json};

use super::*;

#[path = "../../../../../tests/support/knowledge_query.rs"]
pub(crate) mod query;

const TRAPI: Trapi = Trapi { strict_errors: Some(false), expands_ids: Some(false) };
const TREATS: &[&str] = &["biolink:treats"];

fn body(value: &Value) -> Bytes {
    value.to_string().into()
}

fn value(body: &[u8]) -> Value {
    serde_json::from_slice(body).unwrap()
}

fn split(queries: &[Bytes], answer: &Value) -> Result<Vec<Option<Value>>, BadBody> {
    let mut parts = Parts::of(queries, body(answer));
    TRAPI.split(&mut parts, &mut Habits::default())?;
    Ok(parts.bodies().into_iter().map(|body| Some(value(&body?))).collect())
}

#[test]
fn only_the_ids_may_differ() {
    let group = |query: &Value| TRAPI.shape(&body(query)).unwrap().group;
    let first = query::query(&["CHEBI:6801"], &["biolink:treats", "biolink:affects"], &[]);
    let other = query::query(&["CHEBI:6802"], &["biolink:treats", "biolink:affects"], &[]);
    assert_eq!(group(&first), group(&other));
    let reversed = query::query(&["CHEBI:6801"], &["biolink:affects", "biolink:treats"], &[]);
    let unpinned = query::query(&[], &["biolink:treats", "biolink:affects"], &[]);
    let with = |path: &str, name: &str, value: Value| {
        let mut query = first.clone();
        query.pointer_mut(path).unwrap()[name] = value;
        query
    };
    for different in [
        reversed,
        with("", "workflow", json!([{ "id": "lookup" }])),
        with("", "log_level", json!("DEBUG")),
        with("/message/query_graph/nodes/n1", "ids", json!(["MONDO:0005148"])),
    ] {
        assert!(group(&different).is_some(), "{different}");
        assert_ne!(group(&first), group(&different), "{different}");
    }
    for dependent in [
        unpinned,
        with("", "workflow", json!([{ "id": "lookup" }, { "id": "filter_results_top_n" }])),
        with("/message", "unknown", json!(1)),
        with("/message/query_graph/nodes/n0", "is_set", json!(true)),
        with("/message/query_graph/nodes/n0", "set_interpretation", json!("ALL")),
        with("/message/query_graph/edges/e01", "knowledge_type", json!("inferred")),
    ] {
        assert_eq!(group(&dependent), None, "{dependent}");
    }
}

#[test]
fn unknown_fields_are_passed_on_unchanged() {
    let query = |id: &str| {
        Bytes::from(format!(
            r#"{{"message":{{"query_graph":{{"nodes":{{"n0":{{"ids":["{id}"],"x":1.50}}}}}}}},
            "y":1e2}}"#
        ))
    };
    let merged = TRAPI.merge(&[query("a"), query("b"), query("a")]).unwrap();
    let expected =
        r#"{"message":{"query_graph":{"nodes":{"n0":{"ids":["a","b"],"x":1.50}}}},"y":1e2}"#;
    assert_eq!(merged, expected);
}

#[test]
fn a_result_belongs_to_the_query_with_its_id() {
    let queries = [body(&query::query(&["a"], &[], &[])), body(&query::query(&["b"], &[], &[]))];
    let bound = |id: &str, more: Value| {
        let mut binding = json!({ "id": id });
        binding.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        json!({ "node_bindings": { "n0": [binding] } })
    };
    let synonym = bound("synonym", json!({ "query_id": "a" }));
    let answer = |results: Value| {
        json!({ "logs": [{ "message": "own" }], "message": {
            "knowledge_graph": { "nodes": { "synonym": {} }, "edges": {} }, "results": results,
        } })
    };
    let parts = split(&queries, &answer(json!([synonym]))).unwrap();
    let [Some(first), Some(second)] = &parts[..] else { panic!("{parts:?}") };
    assert_eq!(first["message"]["results"], json!([synonym]));
    assert_eq!(first["message"]["knowledge_graph"]["nodes"], json!({ "synonym": {} }));
    assert_eq!(second["message"]["results"], json!([]));
    assert_eq!(second["logs"], json!([{ "message": "own" }]));
    for stray in [
        bound("synonym", json!({})),
        json!({ "node_bindings": { "n1": [{ "id": "a" }] } }),
        bound("not in the graph", json!({ "query_id": "b" })),
    ] {
        let parts = split(&queries, &answer(json!([synonym, stray]))).unwrap();
        assert_eq!(parts, [None, None], "{stray}");
    }
}

#[test]
fn no_part_shows_the_ids_of_another_query() {
    let queries = ["X:mine", "X:theirs"].map(|id| body(&query::query(&[id], &[], &[])));
    let logs = ["began", "X:mine is old", "X:theirs is old", "read ['X:mine', 'X:theirs']"];
    let logs = logs.map(|message| json!({ "message": message }));
    let answer = json!({
        "logs": logs, "status": "Success", "description": "see /q?ids=X%3Atheirs", "X:theirs": 1,
        "message": {
            "results": [], "asked": ["X:theirs"],
            "knowledge_graph": { "nodes": {}, "edges": {}, "missing": { "X:theirs": true } },
        },
    });
    let parts = split(&queries, &answer).unwrap();
    let [Some(mine), Some(theirs)] = &parts[..] else { panic!("{parts:?}") };
    assert!(!mine.to_string().contains("theirs"), "{mine}");
    assert_eq!((&mine["logs"], &mine["status"]), (&json!(logs[..2]), &answer["status"]));
    assert_eq!(theirs["description"], answer["description"]);
    let both = json!({ "node_bindings": { "n0": [{ "id": "X:mine" }, { "id": "X:theirs" }] } });
    let parts = split(&queries, &json!({ "message": { "results": [both] } })).unwrap();
    assert_eq!(parts, [None, None]);
}

#[test]
fn a_query_names_each_id_once() {
    let merged = TRAPI.merge(&[body(&query::query(&["a", "b", "a"], &[], &[]))]).unwrap();
    assert_eq!(value(&merged), query::query(&["a", "b"], &[], &[]));
}

#[test]
fn results_that_are_no_array_are_no_answer() {
    let queries = [body(&query::query(&["a"], &[], &[])), body(&query::query(&["b"], &[], &[]))];
    let answer = json!({ "message": { "results": {} } });
    assert!(split(&queries, &answer).is_err());
    let refused = TRAPI.share(&mut Parts::of(&queries[..1], body(&answer)), &mut Habits::default());
    assert!(refused.unwrap_err().0.contains("has no array at message.results"));
}

#[test]
fn a_failure_is_an_answer_with_a_reason() {
    let request = body(&query::query(&["a"], TREATS, &[]));
    let cause = CallFailure::TimedOut { within: Duration::from_secs(1) };
    let answer = value(&TRAPI.failure(&request, &cause).unwrap());
    assert_eq!(answer["message"]["results"], json!([]));
    assert_eq!(answer["message"]["query_graph"], value(&request)["message"]["query_graph"]);
    assert_eq!(answer["logs"][0]["code"], "UPSTREAM_TIMEOUT");
    let time = std::time::UNIX_EPOCH + Duration::from_secs(1_798_761_599);
    assert_eq!(timestamp(time), "2026-12-31T23:59:59Z");
    for strict_errors in [None, Some(true)] {
        assert!(Trapi { strict_errors, ..TRAPI }.failure(&request, &cause).is_none());
    }
}

#[test]
fn bodies_without_a_query_are_refused() {
    for (request, reason) in [
        ("", "is not valid JSON"),
        ("[]", "is not valid JSON of this format"),
        ("{}", "has no message"),
        (r#"{"message":{}}"#, "has no message.query_graph"),
        (r#"{"message":{"query_graph":null}}"#, "has no message.query_graph"),
        (r#"{"message":{"query_graph":{"nodes":null}}}"#, "has no message.query_graph.nodes"),
    ] {
        let refused = TRAPI.shape(request.as_bytes()).unwrap_err().to_string();
        assert!(refused.starts_with(reason), "{request}: {refused}");
    }
    let deep = format!(r#"{{"message":{{"query_graph":{{"nodes":{{}},"x":{}"#, "[".repeat(100_000));
    assert!(TRAPI.shape(deep.as_bytes()).is_err());
}
