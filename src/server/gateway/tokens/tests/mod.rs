//! The numbered cases of the gateway's specification that concern tokens.

mod any_bytes;
mod encodings;
mod prefixes;
mod requests;
mod responses;
mod shared_cases;

use axum::http::{HeaderMap, HeaderName, HeaderValue};

use super::Operation;
use super::estimate::Estimate;
use super::request::{Received, RequestReader};
use super::usage::{Report, Usage, UsageReader};
use crate::engine::model::cost::{Cost, TokenEstimate};
use crate::gateway::TokenAccounting;

const ACCOUNTINGS: [TokenAccounting; 3] =
    [TokenAccounting::Openai, TokenAccounting::Azure, TokenAccounting::Usage];

const JSON: &str = "application/json; charset=utf-8";
const EVENTS: &str = "text/event-stream";

fn headers(lines: &[(&str, &str)]) -> HeaderMap {
    let header = |(name, value): &(&str, &str)| {
        (name.parse::<HeaderName>().unwrap(), value.parse::<HeaderValue>().unwrap())
    };
    lines.iter().map(header).collect()
}

fn read_with(lines: &[(&str, &str)], start: &[u8], unread: u64) -> RequestReader {
    RequestReader::read(Received { headers: &headers(lines), start, unread, is_cache_free: true })
}

fn read(body: &[u8]) -> RequestReader {
    read_with(&[], body, 0)
}

/// The estimate for 1000 output tokens if no maximum is stated.
fn estimate_of(request: &RequestReader, accounting: TokenAccounting) -> Estimate {
    Estimate::new(request.demand(), Operation::Generates, accounting, 1000)
}

fn estimate(body: &[u8], accounting: TokenAccounting) -> TokenEstimate {
    estimate_of(&read(body), accounting).charge(0)
}

/// The cost of a call that was `charged`, if its usage changes it.
fn settle(usage: Usage, charged: Cost, accounting: TokenAccounting) -> Option<Cost> {
    let report = Report { usage, ..Report::default() };
    let actual = estimate_of(&read(b"{}"), accounting).after_answer(charged, report);
    (actual != charged).then_some(actual)
}

fn response_with(lines: &[(&str, &str)]) -> UsageReader {
    UsageReader::new(&headers(lines))
}

/// The usage in a response that arrives in chunks of `size` bytes.
fn usage(content_type: &str, body: &str, size: usize) -> Usage {
    let mut reader = response_with(&[("content-type", content_type)]);
    for chunk in body.as_bytes().chunks(size) {
        reader.push(chunk);
    }
    reader.report().usage
}

fn used(input: u64, output: u64) -> Usage {
    Usage { input: Some(input), cached: 0, output: Some(output) }
}

#[test]
fn case_14_each_platform_estimates_in_its_own_way() {
    let body = br#"{"model":"gpt-x","messages":[{"role":"user","content":"hi"}],"max_tokens":5}"#;
    for (accounting, tokens) in
        [(TokenAccounting::Openai, 5), (TokenAccounting::Azure, 8), (TokenAccounting::Usage, 8)]
    {
        let estimate = estimate(body, accounting);
        let expected = TokenEstimate { tokens: Some(tokens), input: Some(3), output: Some(5) };
        assert_eq!(estimate, expected, "{accounting:?}");
    }
}

#[test]
fn case_15_cache_writes_count_and_cache_reads_do_not() {
    let body = r#"{"usage":{"input_tokens":11,"cache_creation_input_tokens":2,
        "cache_read_input_tokens":4,"output_tokens":3}}"#;
    let estimate = Cost::ONE.with_input_output_tokens(100, 1000);
    let actual = settle(usage(JSON, body, 7), estimate, TokenAccounting::Usage);
    assert_eq!(actual, Some(Cost::ONE.with_input_output_tokens(13, 3)));
}

#[test]
fn case_16_usage_only_raises_what_openai_has_reserved() {
    let estimate = Cost { units: 1, tokens: 500, input_tokens: 10, output_tokens: 500 };
    for accounting in [TokenAccounting::Openai, TokenAccounting::Azure] {
        assert_eq!(settle(used(10, 4), estimate, accounting), None);
        let raised = Cost { units: 1, tokens: 900, input_tokens: 300, output_tokens: 600 };
        assert_eq!(settle(used(300, 600), estimate, accounting), Some(raised));
    }
}

#[test]
fn case_18_an_image_counts_1000_tokens_however_large_it_is() {
    let image = "A".repeat(4 << 20);
    let body = format!(r#"{{"image_url":"data:image/png;base64,{image}"}}"#);
    assert_eq!(estimate(body.as_bytes(), TokenAccounting::Usage).input, Some(1000));
}
