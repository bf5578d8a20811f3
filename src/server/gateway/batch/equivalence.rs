//! The rule of merging as a property: each caller's merged answer equals its answer alone, whatever
//! habits the platform has.

use std::collections::HashMap;

use axum::body::Bytes;
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value, json};

use super::batcher::Batcher;
use super::habits::Habits;
use super::json_array::{JsonArray, Pointer};
use super::parts::Parts;
use super::trapi::Trapi;
use super::trapi::tests::query;

#[path = "../../../../tests/support/knowledge_provider.rs"]
mod provider;

/// What each request gets, and the number of calls. As in the gateway, requests without a part are
/// sent again, by halves if no other got one.
fn answers(
    batcher: &dyn Batcher,
    requests: &[Value],
    platform: &dyn Fn(&Value) -> Value,
    habits: &mut Habits,
) -> (Vec<Value>, usize) {
    let bodies: Vec<Bytes> = requests.iter().map(|request| request.to_string().into()).collect();
    let mut groups: HashMap<Vec<u8>, Vec<usize>> = HashMap::new();
    for (number, body) in bodies.iter().enumerate() {
        let group = batcher.shape(body).unwrap().group.filter(|_| habits.apart_because.is_none());
        let group = group.map_or_else(|| body.to_vec(), |group| group.as_bytes().to_vec());
        groups.entry(group).or_default().push(number);
    }
    let mut waiting: Vec<Vec<usize>> = groups.into_values().collect();
    waiting.sort();
    let mut answers = vec![Value::Null; requests.len()];
    let mut calls = 0;
    while let Some(batch) = waiting.pop() {
        let own: Vec<Bytes> = batch.iter().map(|number| bodies[*number].clone()).collect();
        let are_equal = own.iter().all(|body| *body == own[0]);
        let merged = batcher.merge(if are_equal { &own[..1] } else { &own }).unwrap();
        let answer = platform(&serde_json::from_slice(&merged).unwrap());
        let mut parts = Parts::of(&own, answer.to_string());
        let split = if are_equal { Batcher::share } else { Batcher::split };
        split(batcher, &mut parts, habits).unwrap();
        calls += 1;
        let mut left = Vec::new();
        for (number, body) in batch.iter().zip(parts.bodies()) {
            match body {
                Some(body) => answers[*number] = serde_json::from_slice(&body).unwrap(),
                None => left.push(*number),
            }
        }
        let size = if left.len() < batch.len() { left.len() } else { left.len().div_ceil(2) };
        waiting.extend(left.chunks(size.max(1)).map(<[usize]>::to_vec));
    }
    (answers, calls)
}

/// A bulk endpoint. It knows the ids that are no multiple of `unknown_every`.
#[derive(Debug, Clone)]
struct Platform {
    most_items: Option<usize>,
    most_ids: Option<usize>,
    unknown_every: u64,
    has_text_ids: bool,
    order: Order,
    envelope: Envelope,
}

#[derive(Debug, Clone, Copy)]
enum Order {
    AsAsked,
    Ascending,
    Descending,
}

/// What an answer has besides its items.
#[derive(Debug, Clone, Copy)]
enum Envelope {
    Nothing,
    Total,
    Cursor,
    UnknownIds,
    ErrorItems,
    /// One unknown id fails the request.
    AllOrError,
    /// A request without a known id gets another kind of answer.
    NotFound,
}

impl Platform {
    fn answer(&self, request: &Value) -> Value {
        let ids = request["ids"].as_array().unwrap().iter().map(|id| id.as_u64().unwrap());
        let ids = ids.take(self.most_ids.unwrap_or(usize::MAX));
        let (mut known, unknown): (Vec<u64>, Vec<u64>) =
            ids.partition(|id| !id.is_multiple_of(self.unknown_every));
        match self.order {
            Order::AsAsked => {}
            Order::Ascending => known.sort_unstable(),
            Order::Descending => known.sort_unstable_by(|first, second| second.cmp(first)),
        }
        let total = known.len();
        known.truncate(self.most_items.unwrap_or(total));
        let item = |id: &u64| {
            let id = if self.has_text_ids { json!(id.to_string()) } else { json!(id) };
            json!({ "id": id, "name": format!("item {id}") })
        };
        let mut items: Vec<Value> = known.iter().map(item).collect();
        match self.envelope {
            Envelope::AllOrError if !unknown.is_empty() => json!({ "items": [], "ok": false }),
            Envelope::NotFound if items.is_empty() => json!({ "message": "not found" }),
            Envelope::Nothing | Envelope::AllOrError | Envelope::NotFound => {
                json!({ "items": items, "ok": true })
            }
            Envelope::Total => json!({ "items": items, "meta": { "total_count": total } }),
            Envelope::Cursor => {
                json!({ "items": items, "next": known.last().filter(|_| known.len() < total) })
            }
            Envelope::UnknownIds => json!({ "items": items, "skipped": unknown }),
            Envelope::ErrorItems => {
                items.extend(unknown.iter().map(|id| json!({ "error": format!("no {id}") })));
                json!({ "items": items })
            }
        }
    }
}

fn platforms() -> impl Strategy<Value = Platform> {
    let orders = select(&[Order::AsAsked, Order::Ascending, Order::Descending]);
    let envelopes = select(&[
        Envelope::Nothing,
        Envelope::Total,
        Envelope::Cursor,
        Envelope::UnknownIds,
        Envelope::ErrorItems,
        Envelope::AllOrError,
        Envelope::NotFound,
    ]);
    let cap = || option::of(1..12_usize);
    (cap(), cap(), select(&[2, 5, 100]), any::<bool>(), orders, envelopes).prop_map(
        |(most_items, most_ids, unknown_every, has_text_ids, order, envelope)| Platform {
            most_items,
            most_ids,
            unknown_every,
            has_text_ids,
            order,
            envelope,
        },
    )
}

fn lookups() -> impl Strategy<Value = Vec<Value>> {
    let distinct = subsequence((1..25_u64).collect::<Vec<_>>(), 1..5).prop_shuffle();
    let ids = prop_oneof![6 => distinct, 1 => vec(1..25_u64, 0..5)];
    vec(ids.prop_map(|ids| json!({ "ids": ids })), 1..9)
}

fn json_array() -> JsonArray {
    let pointer = |text| Pointer::parse(text).unwrap();
    JsonArray { ids: pointer("/ids"), items: pointer("/items"), id: pointer("/id") }
}

/// How a provider of knowledge differs from a plain one.
#[derive(Debug, Clone, Copy)]
enum Provider {
    Plain,
    /// Knows one chemical by another id, and does not say which id was asked for.
    Synonyms,
    /// Answers for a subclass too, and binds it to its own id if the query has that.
    Subclasses,
    /// Answers only for ids that all have a result, if the node is a set.
    Sets,
    /// Has edges that only a later version refers to.
    Newer,
    Truncating,
    /// Fails a whole query because of one id, and says so only in the body.
    Failing,
}

const PARENT: &str = "CHEBI:6806";
const CHILD: &str = "CHEBI:6801";

impl Provider {
    fn answer(self, query: &Value) -> Value {
        let graph = &query["message"]["query_graph"];
        let ids = graph["nodes"]["n0"]["ids"].as_array().cloned().unwrap_or_default();
        let mut asked = query.clone();
        let expands = matches!(self, Self::Subclasses) && ids.contains(&json!(PARENT));
        if expands {
            let all: Vec<Value> = ids.iter().cloned().chain([json!(CHILD)]).collect();
            asked["message"]["query_graph"]["nodes"]["n0"]["ids"] = all.into();
        }
        let mut answer = provider::answer(&asked);
        if matches!(self, Self::Synonyms) {
            let renamed = answer.to_string().replace("CHEBI:6803", "DRUGBANK:3");
            answer = serde_json::from_str(&renamed).unwrap();
        }
        answer["message"]["query_graph"] = graph.clone();
        let results = answer["message"]["results"].as_array_mut().unwrap();
        let bound = |result: &Value| result["node_bindings"]["n0"][0]["id"].clone();
        let is_set = graph["nodes"]["n0"]["set_interpretation"] == "ALL";
        let has_all = ids.iter().all(|id| results.iter().any(|result| bound(result) == *id));
        match self {
            Self::Subclasses if expands && !ids.contains(&json!(CHILD)) => {
                for result in results.iter_mut().filter(|result| bound(result) == CHILD) {
                    result["node_bindings"]["n0"][0]["query_id"] = PARENT.into();
                }
            }
            Self::Sets if is_set && !has_all => results.clear(),
            Self::Newer => {
                answer["schema_version"] = "1.6.0".into();
                answer["message"]["knowledge_graph"]["edges"]["path"] = json!({ "subject": CHILD });
            }
            Self::Truncating if results.len() > 2 => {
                results.truncate(2);
                answer["logs"] = json!([{ "level": "WARNING", "message": "Results truncated" }]);
            }
            Self::Failing if ids.contains(&json!(PARENT)) => {
                answer = json!({ "status": "QueryNotTraversable", "message": { "results": [] } });
            }
            Self::Failing
            | Self::Plain
            | Self::Synonyms
            | Self::Subclasses
            | Self::Sets
            | Self::Truncating => {}
        }
        answer
    }
}

fn queries() -> impl Strategy<Value = Vec<Value>> {
    let distinct = |prefix: &'static str, numbers: std::ops::Range<u32>| {
        subsequence(numbers.map(|number| format!("{prefix}{number}")).collect::<Vec<_>>(), 1..4)
    };
    let ids = vec((distinct("CHEBI:", 6801..6807), distinct("MONDO:000", 5147..5152)), 1..8);
    let predicate = select(&["biolink:treats", "biolink:affects"]);
    (any::<[bool; 3]>(), predicate, ids).prop_map(|([has_n0, has_n1, is_set], predicate, ids)| {
        let query = |(chemicals, diseases): (Vec<String>, Vec<String>)| {
            let n0: Vec<&str> = chemicals.iter().map(String::as_str).filter(|_| has_n0).collect();
            let n1: Vec<&str> = diseases.iter().map(String::as_str).filter(|_| has_n1).collect();
            let mut query = query::query(&n0, &[predicate], &n1);
            let interpretation = if is_set { "ALL" } else { "BATCH" };
            query["message"]["query_graph"]["nodes"]["n0"]["set_interpretation"] =
                interpretation.into();
            query
        };
        ids.into_iter().map(query).collect()
    })
}

fn providers() -> impl Strategy<Value = Provider> {
    use Provider::{Failing, Newer, Plain, Sets, Subclasses, Synonyms, Truncating};
    select(&[Plain, Synonyms, Subclasses, Sets, Newer, Truncating, Failing])
}

proptest! {
    #[test]
    fn each_lookup_gets_what_it_would_have_got_alone(
        platform in platforms(), rounds in vec(lookups(), 1..4),
    ) {
        let mut habits = Habits::default();
        let platform = |request: &Value| platform.answer(request);
        for requests in rounds {
            let (answers, calls) = answers(&json_array(), &requests, &platform, &mut habits);
            prop_assert_eq!(answers, requests.iter().map(platform).collect::<Vec<_>>());
            prop_assert!(calls < 2 * requests.len());
        }
    }

    #[test]
    fn each_query_gets_what_it_would_have_got_alone(provider in providers(), queries in queries()) {
        // No answer to a merged query shows that a parent's caller has lost its child.
        let expands_ids = matches!(provider, Provider::Subclasses).then_some(true);
        let trapi = Trapi { strict_errors: None, expands_ids };
        let provider = |query: &Value| provider.answer(query);
        let (answers, _) = answers(&trapi, &queries, &provider, &mut Habits::default());
        prop_assert_eq!(answers, queries.iter().map(provider).collect::<Vec<_>>());
    }
}

#[test]
fn a_platform_without_habits_is_called_once() {
    let lookups: Vec<Value> = (0..8).map(|id| json!({ "ids": [id + 1, id + 2] })).collect();
    let platform = Platform {
        most_items: None,
        most_ids: None,
        unknown_every: 100,
        has_text_ids: true,
        order: Order::AsAsked,
        envelope: Envelope::Total,
    };
    let platform = |request: &Value| platform.answer(request);
    assert_eq!(answers(&json_array(), &lookups, &platform, &mut Habits::default()).1, 1);
    let queries = [CHILD, PARENT, "CHEBI:6804"].map(|id| query::query(&[id], &[], &[]));
    let calls = answers(&Trapi::default(), &queries, &provider::answer, &mut Habits::default()).1;
    assert_eq!(calls, 1);
}

#[test]
fn a_provider_that_has_answered_for_a_subclass_gets_no_merged_query() {
    let provider = |query: &Value| Provider::Subclasses.answer(query);
    let mut habits = Habits::default();
    let queries = [PARENT, CHILD].map(|id| query::query(&[id], &[], &[]));
    answers(&Trapi::default(), &queries[..1], &provider, &mut habits);
    let (answers, calls) = answers(&Trapi::default(), &queries, &provider, &mut habits);
    assert_eq!((answers, calls), (queries.iter().map(provider).collect(), 2));
}
