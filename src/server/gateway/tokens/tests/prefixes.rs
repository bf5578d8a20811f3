//! Which requests share a cached prefix.

use std::time::Duration;

use serde_json::{Value, json};

use super::*;
use crate::gateway::tokens::prefix::Prefix;

fn text(word: &str) -> Value {
    json!({ "type": "text", "text": word.repeat(1000) })
}

fn marked(mut block: Value) -> Value {
    block["cache_control"] = json!({ "type": "ephemeral" });
    block
}

fn message(content: Value) -> Value {
    json!({ "role": "user", "content": content })
}

fn prefixes(body: &Value) -> Vec<Prefix> {
    read(body.to_string().as_bytes()).prefixes()
}

/// Whether the second request looks up the longest prefix that the first one stores.
fn reads(first: &Value, second: &Value) -> bool {
    let stored = prefixes(first).last().unwrap().digest;
    prefixes(second).iter().any(|prefix| prefix.digest == stored)
}

#[test]
fn a_prefix_has_tools_system_and_messages_in_this_order() {
    let [tools, system] = [json!([text("tool")]), json!([marked(text("syst"))])];
    let bodies = [
        format!(r#"{{"tools":{tools},"system":{system},"messages":[{{"content":"one"}}]}}"#),
        format!(r#"{{"messages":[{{"content":"two"}}],"system":{system},"tools":{tools}}}"#),
    ];
    let [first, second] = bodies.map(|body| *read(body.as_bytes()).prefixes().last().unwrap());
    assert_eq!(first, second);
    assert_eq!((first.tokens / 100, first.lifetime), (20, Some(Duration::from_secs(300))));
}

#[test]
fn any_change_before_a_marker_makes_another_prefix() {
    let first = json!({
        "tools": [{ "input_schema": { "properties": { "a": {} } } }], "system": "abc",
        "messages": [message(json!([marked(text("long"))]))], "tool_choice": { "type": "auto" },
    });
    assert!(reads(&first, &first));
    for (pointer, value) in [
        ("/tools/0/input_schema/properties", json!({ "b": {} })),
        ("/system", json!("abd")),
        ("/messages/0/content/0/text", json!("long".repeat(999) + "lone")),
        ("/tool_choice/type", json!("any")),
    ] {
        let mut second = first.clone();
        *second.pointer_mut(pointer).unwrap() = value;
        assert!(!reads(&first, &second), "{pointer}");
    }
}

#[test]
fn a_conversation_finds_the_prefix_of_its_last_turn_within_twenty_blocks() {
    let first = json!({ "messages": [message(json!([marked(text("long"))]))] });
    let later = |start: Value, blocks: usize| {
        let mut messages = vec![message(start)];
        messages.extend(vec![message(json!("more")); blocks]);
        json!({ "cache_control": { "type": "ephemeral" }, "messages": messages })
    };
    assert!(reads(&first, &later(json!([text("long")]), 2)));
    assert!(reads(&first, &later(text("long")["text"].clone(), 19)));
    assert!(!reads(&first, &later(json!([text("long")]), 20)));
}

#[test]
fn a_marker_may_state_its_lifetime() {
    let mut block = text("long");
    block["cache_control"] = json!({ "ttl": "1h", "type": "ephemeral" });
    let found = prefixes(&json!({ "system": [block] }));
    assert_eq!(found[0].lifetime, Some(Duration::from_secs(3600)));
}

#[test]
fn a_prompt_that_the_platform_does_not_cache_has_no_prefix() {
    let schema = json!({ "properties": { "cache_control": { "type": "string" } } });
    for body in [
        json!({ "system": [text("cache_control")] }),
        json!({ "tools": [text("long"), { "input_schema": schema }] }),
        json!({ "system": [marked(text("a"))] }),
        json!({ "system": vec![marked(text("long")); 5] }),
    ] {
        assert_eq!(prefixes(&body), []);
    }
}
