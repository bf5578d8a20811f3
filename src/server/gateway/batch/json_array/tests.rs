//! Tests for the merging of requests with arrays of ids.

use super::super::parts::{FinishedParts, Request};
use super::*;

fn batcher() -> JsonArray {
    let pointer = |text| Pointer::parse(text).unwrap();
    JsonArray { ids: pointer("/query/ids"), items: pointer("/items"), id: pointer("/a~1b/id") }
}

fn request(ids: &str) -> Bytes {
    format!(r#"{{"query":{{"ids":{ids}}}}}"#).into()
}

fn split(requests: &[Bytes], answer: &str) -> Vec<Option<String>> {
    let mut parts = Parts::of(requests, answer);
    batcher().split(&mut parts, &mut Habits::default()).unwrap();
    parts.bodies().into_iter().map(|body| String::from_utf8(body?).ok()).collect()
}

#[test]
fn each_caller_gets_the_items_with_its_ids() {
    let batcher = batcher();
    let requests = [
        br#"{"query":{"ids":["a","b"],"deep":1.50},"sort":"x"}"#.as_slice(),
        br#"{"sort":"x","query":{"deep":1.50,"ids":["b","c"]}}"#,
    ];
    let requests = requests.map(Bytes::from_static);
    let [first, second] = requests.each_ref().map(|body| batcher.shape(body).unwrap());
    assert_eq!((first, first.group.is_some()), (second, true));
    let expected = r#"{"query":{"deep":1.50,"ids":["a","b","c"]},"sort":"x"}"#;
    assert_eq!(batcher.merge(&requests).unwrap(), expected);
    let answer = r#"{"total":3,"items":[{"a/b":{"id":"c"}},{"a/b":{"id":"a"},"x":2.0},
        {"a/b":{"id":"b"}}]}"#;
    let expected = [
        r#"{"items":[{"a/b":{"id":"a"},"x":2.0},{"a/b":{"id":"b"}}],"total":2}"#,
        r#"{"items":[{"a/b":{"id":"c"}},{"a/b":{"id":"b"}}],"total":2}"#,
    ];
    assert_eq!(split(&requests, answer), expected.map(|body| Some(body.to_owned())));
}

#[test]
fn an_error_is_shared_unless_it_repeats_an_id() {
    let requests = [request("[1]"), request("[2]")];
    for (error, is_shared) in [("busy until 10:01:02", true), ("timed out at id 2", false)] {
        let mut parts = Parts::of(&requests, error);
        batcher().share(&mut parts, &mut Habits::default()).unwrap();
        assert!(parts.bodies().iter().all(|body| body.is_some() == is_shared), "{error}");
    }
}

#[test]
fn nobody_gets_a_part_of_an_answer_that_may_be_wrong_for_them() {
    let requests = [request("[1]"), request("[2]")];
    let items = r#""items":[{"a/b":{"id":1}},{"a/b":{"id":"2"}}]"#;
    assert!(split(&requests, &format!("{{{items}}}")).iter().all(Option::is_some));
    for answer in [
        "{}".to_owned(),
        r#"{"items":[{"a/b":{"id":1}},{"a/b":{"id":2}},{"note":"slow"}]}"#.to_owned(),
        r#"{"items":[{"a/b":{"id":1}},{"a/b":{"id":2}},{"a/b":{"id":3}}]}"#.to_owned(),
        format!(r#"{{{items},"paging":{{"next_cursor":"x"}}}}"#),
        format!(r#"{{{items},"hasMore":true}}"#),
        format!(r#"{{{items},"total":9}}"#),
        format!(r#"{{{items},"ok":false}}"#),
        format!(r#"{{{items},"self":"/items?ids=1,2"}}"#),
        format!(r#"{{{items},"status":"Failed"}}"#),
        format!(r#"{{{items},"errors":[{{"id":2}}]}}"#),
        format!(r#"{{{items},"warnings":{{"2":"archived"}}}}"#),
    ] {
        assert_eq!(split(&requests, &answer), [None, None], "{answer}");
    }
}

#[test]
fn ids_that_a_platform_may_read_in_its_own_way_are_not_merged() {
    for ids in ["[]", "[1,1]", r#"[1,"a"]"#, r#"[7,"7"]"#] {
        assert_eq!(batcher().shape(&request(ids)).unwrap().group, None, "{ids}");
    }
    let [numbers, texts] = ["[7]", r#"["7"]"#].map(|ids| batcher().shape(&request(ids)).unwrap());
    assert_ne!(numbers.group, texts.group);
}

#[test]
fn a_long_item_exists_once_however_many_callers_get_it() {
    let requests: Vec<Bytes> = (1..=100).map(|own| request(&format!("[0,{own}]"))).collect();
    let short: Vec<String> = (1..=100).map(|id| format!(r#"{{"a/b":{{"id":{id}}}}}"#)).collect();
    let long = format!(r#"{{"a/b":{{"id":0}},"text":"{}"}}"#, "x".repeat(1 << 20));
    let answer = Bytes::from(format!(r#"{{"items":[{long},{}]}}"#, short.join(",")));
    // A part for another node is copied, so only a few have room.
    for (is_relayed, answered, most_bytes) in [(false, 100, 32 << 10), (true, 3, 4 << 20)] {
        let request = |body: &Bytes| Request { body: body.clone(), is_relayed };
        let mut parts = Parts::new(answer.clone(), requests.iter().map(request).collect(), 4 << 20);
        batcher().split(&mut parts, &mut Habits::default()).unwrap();
        let FinishedParts { parts, bytes } = parts.finish();
        assert_eq!(parts.iter().flatten().count(), answered);
        assert!(bytes < most_bytes, "{bytes} bytes");
    }
}

#[test]
fn requests_without_an_array_of_valid_ids_are_refused() {
    for (request, reason) in [
        ("[", "is not valid JSON"),
        ("{}", "has nothing at /query/ids"),
        (r#"{"query":{"ids":"b"}}"#, "has no array at /query/ids"),
        (r#"{"query":{"ids":["a","\ud800"]}}"#, "has an invalid id at /query/ids/1"),
    ] {
        let refused = batcher().shape(request.as_bytes()).unwrap_err().to_string();
        assert!(refused.contains(reason), "{refused}");
    }
    assert_eq!(Pointer::parse("ids"), None);
}
