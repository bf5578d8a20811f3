//! Responses of real platforms, in chunks of any size.

use super::*;

/// A content type, a response, and its usage.
const RESPONSES: [(&str, &str, Usage); 11] = [
    // OpenAI chat: the prompt includes what was read from the cache.
    (
        JSON,
        r#"{"id":"chatcmpl-1","object":"chat.completion","model":"gpt-4o","choices":[{"index":0,
        "message":{"role":"assistant","content":"{\"usage\":{\"prompt_tokens\":9}}","tool_calls":[]},
        "finish_reason":"stop"}],"usage":{"prompt_tokens":2006,"completion_tokens":300,
        "total_tokens":2306,"prompt_tokens_details":{"cached_tokens":1920,"audio_tokens":0},
        "completion_tokens_details":{"reasoning_tokens":128}},"service_tier":"default"}"#,
        Usage { input: Some(86), cached: 1920, output: Some(300) },
    ),
    // OpenAI chat, streamed with `include_usage`.
    (
        EVENTS,
        "data: {\"choices\":[{\"delta\":{\"content\":\"Grüße\"}}],\"usage\":null}\n\n\
        data: {\"choices\":[],\"usage\":{\"prompt_tokens\":9,\"completion_tokens\":12,\
        \"total_tokens\":21}}\n\ndata: [DONE]\n\n",
        Usage { input: Some(9), cached: 0, output: Some(12) },
    ),
    // Groq chat, streamed without `include_usage`.
    (
        EVENTS,
        "data: {\"choices\":[{\"delta\":{},\"finish_reason\":\"stop\"}],\"x_groq\":{\"id\":\"req_1\",\
        \"usage\":{\"prompt_tokens\":18,\"completion_tokens\":5,\"total_tokens\":23}}}\n\n",
        Usage { input: Some(18), cached: 0, output: Some(5) },
    ),
    // OpenAI responses.
    (
        JSON,
        r#"{"id":"resp_1","object":"response","status":"completed","output":[{"type":"message",
        "content":[{"type":"output_text","text":"Hi"}]}],"usage":{"input_tokens":36,
        "input_tokens_details":{"cached_tokens":6},"output_tokens":87,
        "output_tokens_details":{"reasoning_tokens":0},"total_tokens":123}}"#,
        Usage { input: Some(30), cached: 6, output: Some(87) },
    ),
    // The same, streamed with CRLF.
    (
        EVENTS,
        "event: response.created\r\ndata: {\"type\":\"response.created\",\"response\":\
        {\"usage\":null}}\r\n\r\nevent: response.completed\r\ndata: {\"type\":\
        \"response.completed\",\"response\":{\"id\":\"resp_1\",\"usage\":{\"input_tokens\":37,\
        \"output_tokens\":11,\"total_tokens\":48}}}\r\n\r\n",
        Usage { input: Some(37), cached: 0, output: Some(11) },
    ),
    // OpenAI embeddings.
    (
        JSON,
        r#"{"object":"list","data":[{"object":"embedding","index":0,"embedding":[0.0023,-9.3e-3]}],
        "model":"text-embedding-3-small","usage":{"prompt_tokens":8,"total_tokens":8}}"#,
        Usage { input: Some(8), cached: 0, output: Some(0) },
    ),
    // Anthropic messages: the input includes nothing of the cache.
    (
        JSON,
        r#"{"id":"msg_1","type":"message","role":"assistant","content":[{"type":"tool_use",
        "id":"toolu_1","name":"bill","input":{"usage":{"input_tokens":5}}}],"usage":
        {"input_tokens":2095,"cache_creation_input_tokens":248,"cache_read_input_tokens":1800,
        "cache_creation":{"ephemeral_5m_input_tokens":248},"output_tokens":503}}"#,
        Usage { input: Some(2343), cached: 1800, output: Some(503) },
    ),
    // The same, streamed. The last report replaces earlier ones.
    (
        EVENTS,
        "event: message_start\ndata: {\"type\":\"message_start\",\"message\":{\"id\":\"msg_1\",\
        \"usage\":{\"input_tokens\":25,\"cache_creation_input_tokens\":5,\
        \"cache_read_input_tokens\":7,\"output_tokens\":1}}}\n\n\
        event: ping\ndata: {\"type\": \"ping\"}\n\n\
        event: message_delta\ndata: {\"type\":\"message_delta\",\"delta\":{},\
        \"usage\":{\"output_tokens\":9}}\n\n\
        event: message_delta\ndata: {\"type\":\"message_delta\",\"delta\":{},\
        \"usage\":{\"output_tokens\":15}}\n\n",
        Usage { input: Some(30), cached: 7, output: Some(15) },
    ),
    // The same, broken off: the output is not known.
    (
        EVENTS,
        "event: message_start\ndata: {\"type\":\"message_start\",\"message\":{\"id\":\"msg_1\",\
        \"usage\":{\"input_tokens\":25,\"output_tokens\":1}}}\n\nevent: message_del",
        Usage { input: Some(25), cached: 0, output: None },
    ),
    // Gemini, streamed as an array. Thinking is a part of the total only.
    (
        JSON,
        r#"[{"candidates":[],"usageMetadata":{"promptTokenCount":11,"totalTokenCount":11}},
        {"candidates":[],"usageMetadata":{"promptTokenCount":11,"candidatesTokenCount":4,
        "thoughtsTokenCount":20,"cachedContentTokenCount":5,"totalTokenCount":35}}]"#,
        Usage { input: Some(11), cached: 0, output: Some(24) },
    ),
    // An image.
    ("image/png", r#"{"usage":{"prompt_tokens":8,"total_tokens":8}}"#, NO_USAGE),
];

const NO_USAGE: Usage = Usage { input: None, cached: 0, output: None };

#[test]
fn the_usage_of_every_platform_is_found_in_chunks_of_every_size() {
    for (content_type, body, expected) in RESPONSES {
        for size in 1..=body.len() {
            assert_eq!(usage(content_type, body, size), expected, "chunks of {size}: {body}");
        }
    }
}

#[test]
fn an_event_may_have_several_lines_and_break_off() {
    let stream = "data: {\"usage\": \"it breaks off\ndata: here\n\n: a comment\nid: 7\n\
        data:{\"usage\":\r\ndata: {\"prompt_tokens\": 3,\r\ndata: \"completion_tokens\": 4}}\r\n\r\n";
    assert_eq!(usage(EVENTS, stream, 3), used(3, 4));
}

#[test]
fn cached_input_counts_only_where_the_platform_counts_it() {
    let usage = Usage { input: Some(80), cached: 1920, output: Some(300) };
    let estimate = Cost::ONE.with_input_output_tokens(1000, 100);
    let actual = |accounting| settle(usage, estimate, accounting).unwrap();
    assert_eq!(actual(TokenAccounting::Usage), Cost::ONE.with_input_output_tokens(80, 300));
    assert_eq!(actual(TokenAccounting::Openai), Cost::ONE.with_input_output_tokens(2000, 300));
}

#[test]
fn what_the_response_does_not_tell_stays_estimated() {
    // The estimate was cut to the limit of 1000 tokens.
    let estimate = Cost { tokens: 1000, ..Cost::ONE.with_input_output_tokens(20, 1000) };
    for accounting in ACCOUNTINGS {
        assert_eq!(settle(NO_USAGE, estimate, accounting), None);
    }
    let broken_off = Usage { input: Some(25), cached: 0, output: None };
    let actual = settle(broken_off, estimate, TokenAccounting::Usage);
    assert_eq!(actual, Some(Cost::ONE.with_input_output_tokens(25, 1000)));
}

#[test]
fn errors_and_unreadable_responses_have_no_usage() {
    let error = r#"{"type":"error","error":{"type":"overloaded_error","message":"Overloaded"}}"#;
    assert_eq!(usage(JSON, error, 9), NO_USAGE);
    let body = br#"{"usage":{"prompt_tokens":8,"total_tokens":8}}"#;
    for (encoding, expected) in [("identity", used(8, 0)), ("gzip", NO_USAGE), ("br", NO_USAGE)] {
        let headers = [("content-type", JSON), ("content-encoding", encoding)];
        let mut reader = response_with(&headers);
        reader.push(body);
        reader.end(true);
        assert_eq!(reader.report().usage, expected, "{encoding}");
    }
}

#[test]
fn an_interaction_of_gemini_counts_its_tools_as_input_and_its_thoughts_as_output() {
    let interaction = serde_json::json!({ "usage": {
        "total_input_tokens": 700, "total_tool_use_tokens": 40, "total_cached_tokens": 500,
        "total_output_tokens": 6, "total_thought_tokens": 20, "total_tokens": 766,
        "input_tokens_by_modality": [{ "modality": "text", "tokens": 700 }],
    } });
    assert_eq!(usage(JSON, &interaction.to_string(), 5), used(740, 26));

    let last =
        serde_json::json!({ "event_type": "interaction.completed", "interaction": interaction });
    let mut reader = response_with(&[("content-type", EVENTS)]);
    reader.push(format!("event: interaction.completed\ndata: {last}\n\n").as_bytes());
    let report = reader.report();
    assert_eq!((report.usage, report.is_finished), (used(740, 26), true));
}
