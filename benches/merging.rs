//! The cost of merging queries and of splitting their answer.

#![allow(
    dead_code,
    private_interfaces,
    unreachable_pub,
    unused_imports,
    clippy::unwrap_used,
    reason = "a benchmark uses a part of the module, and panics on an unexpected result"
)]

use std::hint::black_box;

use axum::body::Bytes;
use criterion::{BatchSize, Criterion, criterion_group, criterion_main};

/// The module is private, because no program needs it.
#[path = "../src/server/gateway/batch"]
mod batch {
    pub(crate) mod batcher;
    pub(crate) mod habits;
    mod mentions;
    mod object;
    pub(crate) mod parts;
    mod queue;
    pub(crate) mod trapi;
}

mod engine {
    pub(crate) use turnstile_core::engine::{base, model};
}

use batch::batcher::Batcher as _;
use batch::habits::Habits;
use batch::parts::{Parts, Request};
use batch::trapi::Trapi;

const REQUESTS: usize = 100;
const RESULTS: usize = 1_000;

fn merging(criterion: &mut Criterion) {
    let requests: Vec<Bytes> = (0..REQUESTS).map(query).collect();
    let answer = Bytes::from(answer());
    let request = |body: &Bytes| Request { body: body.clone(), is_relayed: false };
    // Otherwise the round number of results would count as a cut.
    let habits = Habits { most_items: usize::MAX, ..Habits::default() };
    let trapi = Trapi::default();
    let mut group = criterion.benchmark_group("100 queries with 1,000 results each");
    group.sample_size(20);
    group.bench_function("merge", |bencher| {
        bencher.iter(|| trapi.merge(black_box(&requests)).unwrap());
    });
    group.bench_function(format!("split {} MB", answer.len() / 1_000_000), |bencher| {
        bencher.iter_batched(
            || Parts::new(answer.clone(), requests.iter().map(request).collect(), usize::MAX),
            |mut parts| {
                trapi.split(black_box(&mut parts), &mut habits.clone()).unwrap();
                let parts = parts.finish().parts;
                assert!(parts.iter().all(Option::is_some));
                parts
            },
            BatchSize::PerIteration,
        );
    });
}

fn query(number: usize) -> Bytes {
    format!(
        r#"{{"message":{{"query_graph":{{"nodes":{{"n0":{{"ids":["CHEBI:{number}"]}},"n1":{{}}}},
        "edges":{{"e":{{"subject":"n0","object":"n1"}}}}}}}}}}"#
    )
    .into()
}

/// An answer in which each query has its own edges, and shares the nodes at their ends.
fn answer() -> String {
    let mut nodes = Vec::new();
    let mut edges = Vec::new();
    let mut results = Vec::new();
    nodes.extend((0..REQUESTS).map(|number| format!(r#""CHEBI:{number}":{{"name":"a drug"}}"#)));
    nodes.extend((0..RESULTS).map(|number| format!(r#""MONDO:{number}":{{"name":"a disease"}}"#)));
    for chemical in 0..REQUESTS {
        for disease in 0..RESULTS {
            edges.push(format!(
                r#""e{chemical}-{disease}":{{"subject":"CHEBI:{chemical}",
                "object":"MONDO:{disease}",
                "predicate":"biolink:treats"}}"#
            ));
            results.push(format!(
                r#"{{"node_bindings":{{"n0":[{{"id":"CHEBI:{chemical}"}}],
                "n1":[{{"id":"MONDO:{disease}"}}]}},"analyses":[{{"edge_bindings":{{"e":[
                {{"id":"e{chemical}-{disease}"}}]}}}}]}}"#
            ));
        }
    }
    let [nodes, edges, results] = [nodes, edges, results].map(|members| members.join(","));
    format!(
        r#"{{"message":{{"knowledge_graph":{{"nodes":{{{nodes}}},"edges":{{{edges}}}}},
        "results":[{results}]}}}}"#
    )
}

criterion_group!(benches, merging);
criterion_main!(benches);
