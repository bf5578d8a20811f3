//! Bodies that are almost those of a platform or its clients: nothing panics, and every caller gets
//! valid JSON. `make test SUITE=fuzz` tries many.

use axum::body::Bytes;
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, any, prop_oneof, proptest};
use proptest::sample::{Index, select};
use serde::de::IgnoredAny;
use serde_json::Value;

use super::batcher::{BadBody, Batcher, CallFailure};
use super::habits::Habits;
use super::json_array::{JsonArray, Pointer};
use super::parts::Parts;
use super::trapi::Trapi;

const CORPUS: [&str; 4] = [
    include_str!("../../../../tests/support/data/batching/query.json"),
    include_str!("../../../../tests/support/data/batching/answer-1.3.json"),
    include_str!("../../../../tests/support/data/batching/answer-1.5.json"),
    include_str!("../../../../tests/support/data/batching/items.json"),
];

/// What replaces a part of a body.
const PIECES: [&str; 16] = [
    "",
    "null",
    "{}",
    "[]",
    "0",
    "-1",
    "1e999",
    "true",
    "\"\"",
    "\"n0\"",
    "\"CHEBI:6801\"",
    "{",
    "]",
    ",",
    "\\u0000",
    "\"ids\":",
];

fn any_body() -> impl Strategy<Value = Vec<u8>> {
    let piece = prop_oneof![
        8 => select(&PIECES[..]).prop_map(|piece| piece.as_bytes().to_vec()),
        1 => vec(any::<u8>(), 0..8),
        1 => Just(b"[".repeat(200)),
    ];
    let edits = vec((any::<Index>(), 0..40_usize, piece), 0..4);
    (select(&CORPUS[..]), edits).prop_map(|(text, edits)| {
        let mut body = text.trim_end().as_bytes().to_vec();
        for (at, length, piece) in edits {
            // Most edits replace a whole value or name.
            let is_border = |index: &usize| b",:{}[]".contains(&body[*index]);
            let borders: Vec<usize> = (0..body.len()).filter(is_border).collect();
            let Some(begin) = (!borders.is_empty()).then(|| at.index(borders.len())) else { break };
            let end = borders.get(begin + 1 + length / 10).copied().unwrap_or(body.len());
            body.splice((borders[begin] + 1).min(end)..end, piece);
        }
        body
    })
}

fn check(batcher: &dyn Batcher, first: &[u8], second: &[u8], answer: &[u8]) -> Result<(), BadBody> {
    drop(batcher.failure(first, &CallFailure::Status { status: 500 }));
    let group = batcher.shape(first)?.group;
    let other = batcher.shape(second)?.group;
    let requests = if group.is_some() && group == other { [first, second] } else { [first; 2] };
    let requests = requests.map(Bytes::copy_from_slice);
    let merged = batcher.merge(&requests)?;
    if group.is_some() {
        assert_eq!(batcher.shape(&merged)?.group, group, "a merged request changes its group");
    }
    batcher.share(&mut Parts::of(&requests[..1], answer), &mut Habits::default())?;
    let mut parts = Parts::of(&requests, answer);
    batcher.split(&mut parts, &mut Habits::default())?;
    for part in parts.bodies().into_iter().flatten() {
        // A `Value` has no room for some numbers.
        serde_json::from_slice::<IgnoredAny>(&part).expect("each part is valid JSON");
    }
    Ok(())
}

proptest! {
    #[test]
    fn bodies_are_merged_and_split_or_refused(
        first in any_body(), second in any_body(), answer in any_body(),
    ) {
        let pointer = |text| Pointer::parse(text).unwrap();
        let ids = pointer("/ids");
        let items = pointer("/items");
        let id = pointer("/id");
        let trapi = Trapi::default();
        let json_array = JsonArray { ids, items, id };
        for batcher in [&trapi as &dyn Batcher, &json_array] {
            drop(check(batcher, &first, &second, &answer));
            drop(check(batcher, &first, &first, &answer));
        }
    }
}

#[test]
fn the_corpus_is_understood() {
    let query = Bytes::from_static(CORPUS[0].as_bytes());
    for answer in &CORPUS[1..3] {
        let mut parts = Parts::of(&[query.clone(), query.clone()], answer);
        let trapi = Trapi { expands_ids: Some(false), ..Trapi::default() };
        trapi.split(&mut parts, &mut Habits::default()).unwrap();
        for part in parts.bodies() {
            let part: Value = serde_json::from_slice(&part.unwrap()).unwrap();
            assert_eq!(part["message"]["results"].as_array().map(Vec::len), Some(1));
        }
    }
}
