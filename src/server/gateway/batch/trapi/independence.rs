//! Which queries are known to ask about each of their ids independently of the others.
//!
//! A set, a path, an inference or a workflow asks about all ids together. So may a field that this
//! file does not know.

use serde::Deserialize;
use serde_json::value::RawValue;

use super::super::object::{Object, Text, is_nothing, parse};

/// The fields of each level that do not relate ids to each other, whatever their value.
const OF_QUERY: &[&str] = &["log_level", "submitter", "bypass_cache"];
const OF_NODE: &[&str] = &["categories", "constraints", "name"];
const OF_EDGE: &[&str] = &[
    "subject",
    "object",
    "predicates",
    "attribute_constraints",
    "qualifier_constraints",
    "constraints",
];

/// The fields besides the message.
pub(super) fn of_query(fields: &Object<'_>) -> bool {
    all(fields, OF_QUERY, |name, value| name == "workflow" && only_looks_up(value))
}

/// The fields besides the query graph. Results that a caller sends along belong to its own ids.
pub(super) fn of_message(fields: &Object<'_>) -> bool {
    let is_empty = |graph: Object<'_>| graph.values().all(|member| is_nothing(member));
    all(fields, &[], |name, value| name == "knowledge_graph" && parse(value).is_ok_and(is_empty))
}

/// The fields of a query graph besides its nodes.
pub(super) fn of_graph(fields: &Object<'_>) -> bool {
    let of_edge = |edge: &&RawValue| {
        let is_lookup =
            |name: &str, value: &RawValue| name == "knowledge_type" && is(value, "lookup");
        parse(edge).is_ok_and(|edge| all(&edge, OF_EDGE, is_lookup))
    };
    let of_edges = |edges: Object<'_>| edges.values().all(of_edge);
    all(fields, &[], |name, value| name == "edges" && parse(value).is_ok_and(of_edges))
}

/// The fields of a node besides its ids.
pub(super) fn of_node(fields: &Object<'_>) -> bool {
    all(fields, OF_NODE, |name, value| name == "set_interpretation" && is(value, "BATCH"))
}

/// Whether each field is empty, is one of `known`, or passes `is_harmless`.
fn all(fields: &Object<'_>, known: &[&str], is_harmless: impl Fn(&str, &RawValue) -> bool) -> bool {
    fields.iter().all(|(name, value)| {
        known.contains(&&*name.0) || is_nothing(value) || is_harmless(&name.0, value)
    })
}

fn only_looks_up(workflow: &RawValue) -> bool {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Operation {
        id: String,
    }
    parse::<[Operation; 1]>(workflow).is_ok_and(|[only]| only.id == "lookup")
}

fn is(value: &RawValue, text: &str) -> bool {
    parse::<Text<'_>>(value).is_ok_and(|value| value.0 == text)
}
