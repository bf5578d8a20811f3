//! Tests for the rules of an upstream's fields.

use std::time::Duration;

use super::*;
use crate::engine::model::cost::Dimension;
use crate::gateway::upstream::fields::MAX_PARTS;
use crate::wire::fields::to_duration;

const DAY: Duration = Duration::from_secs(86_400);

fn minimal() -> v1::Upstream {
    v1::Upstream {
        name: "openai".to_owned(),
        url: "https://api.openai.com".to_owned(),
        ..v1::Upstream::default()
    }
}

fn limit(count: u32) -> RateLimit {
    RateLimit::new(count, Duration::from_secs(60)).unwrap()
}

#[test]
fn fields_that_are_not_set_have_defaults() {
    let (name, upstream) = parse_upstream(minimal()).unwrap();
    let expected = Upstream {
        url: "https://api.openai.com".to_owned(),
        uri: "https://api.openai.com".parse().unwrap(),
        rate_limits: Vec::new(),
        platform: "openai".to_owned(),
        limit_by: Vec::new(),
        model_groups: Vec::new(),
        tokens: None,
        output_estimate: 1000,
        niceness: Niceness::new(3),
        min_niceness: Niceness::new(0),
        max_wait: Duration::from_secs(180),
        first_byte_timeout: Duration::from_secs(600),
        idle_timeout: Duration::from_secs(300),
        max_body_bytes: 536_870_912,
        early_events: false,
        no_caller_queues: false,
        max_pause: Duration::from_secs(3600),
        penalty: None,
        rewrite_urls: false,
        limits: upstream.limits.clone(),
        routes: Routes::default(),
        scopes: Scopes::default(),
        fairness: Fairness::default(),
        is_model_a_part: false,
        batching: None,
        message: upstream.message.clone(),
        credential_key: upstream.credential_key,
    };
    assert_eq!((name.as_str(), upstream), ("openai", expected));
}

#[test]
fn the_longest_upstream_survives_the_ledger() {
    let text = |length| "x".repeat(length);
    let header = |index: usize| format!("header:{index}{}", text(MAX_TEXT_BYTES - 1));
    let limits = (1..=8).map(|count| {
        let limit = limit(u32::MAX - count).counting(Dimension::OutputTokens);
        limit.with_guard(Duration::from_nanos(1_999_999_999)).unwrap()
    });
    let longest = v1::Upstream {
        name: text(63),
        url: format!("https://h/{}", text(2_038)),
        rate_limits: to_limits(&limits.collect::<Vec<_>>()),
        platform: Some(text(256)),
        limit_by: (0..MAX_PARTS).map(header).collect(),
        model_groups: vec![text(MAX_TEXT_BYTES); MAX_MODEL_GROUPS],
        tokens: Some("usage".to_owned()),
        output_estimate: Some(1_000_000),
        niceness: Some(u32::MAX),
        min_niceness: Some(u32::MAX),
        max_wait: Some(to_duration(DAY)),
        first_byte: Some(to_duration(DAY)),
        idle: Some(to_duration(DAY)),
        max_body_bytes: Some(u64::MAX),
        early_events: true,
        no_caller_queues: true,
        max_pause: Some(to_duration(7 * DAY)),
        penalty: Some(to_duration(DAY)),
        rewrite_urls: true,
        batching: None,
        ..v1::Upstream::default()
    };
    let path = || format!("/{}", text(511));
    let merged = v1::Upstream {
        rate_limits: to_limits(&(1..=8).map(limit).collect::<Vec<_>>()),
        tokens: None,
        early_events: false,
        batching: Some(v1::Batching {
            format: "json-array".to_owned(),
            path: path(),
            max_size: Some(10_000),
            delay: Some(to_duration(Duration::from_secs(10))),
            max_calls: Some(1_000),
            strict_errors: None,
            max_ids: Some(1_000_000),
            expands_ids: None,
            ids: Some(path()),
            items: Some(path()),
            id: Some(path()),
        }),
        ..longest.clone()
    };
    for longest in [longest, merged] {
        let (_, registered) = encode_upstream(longest.clone(), &GatewayConfig::default()).unwrap();
        let upstream = decode_upstream(&registered).unwrap();
        assert_eq!(upstream.message, longest);
        assert_eq!(upstream.credential_key, registered.credential_key);
    }
}

#[test]
fn an_invalid_field_of_the_batching_is_named() {
    let trapi = || v1::Batching {
        format: "trapi".to_owned(),
        path: "/query".to_owned(),
        ..v1::Batching::default()
    };
    let with = |change: fn(&mut v1::Batching)| {
        let mut batching = trapi();
        change(&mut batching);
        v1::Upstream { batching: Some(batching), ..minimal() }
    };
    let early = v1::Upstream { early_events: true, ..with(|_| {}) };
    let pointer = with(|batching| {
        batching.format = "json-array".to_owned();
        batching.id = Some("id".to_owned());
    });
    for (message, field, rule) in [
        (with(|batching| batching.format.clear()), "batching.format", "is not set"),
        (
            with(|batching| batching.format = "xml".to_owned()),
            "batching.format",
            "trapi, json-array or none",
        ),
        (
            with(|batching| batching.path = "query".to_owned()),
            "batching.path",
            "a path such as /query",
        ),
        (with(|batching| batching.path = "/a?b".to_owned()), "batching.path", "without a query"),
        (with(|batching| batching.max_size = Some(0)), "batching.max_size", "1 to 10000"),
        (with(|batching| batching.max_calls = Some(1001)), "batching.max_calls", "1 to 1000"),
        (
            with(|batching| batching.delay = Some(to_duration(Duration::from_secs(11)))),
            "batching.delay",
            "0 to 10 s",
        ),
        (pointer, "batching.id", "JSON pointer"),
        (early, "batching", "cannot be combined"),
    ] {
        let refused = parse_upstream(message).unwrap_err();
        assert_eq!(refused.field, field, "{refused}");
        assert!(refused.rule.contains(rule), "{refused}");
    }
}

#[test]
fn case_25_an_invalid_field_is_named_with_its_rule() {
    let with = |change: fn(&mut v1::Upstream)| {
        let mut message = minimal();
        change(&mut message);
        message
    };
    let seconds = |seconds| Some(to_duration(Duration::from_secs(seconds)));
    let tokens = to_limits(&[limit(1).counting(Dimension::Tokens)]);
    let eight = to_limits(&(1..=9).map(limit).collect::<Vec<_>>());
    for (message, field, rule) in [
        (with(|upstream| upstream.name = "A".to_owned()), "name", "must be 1 to 63 of a-z"),
        (with(|upstream| upstream.name = "-a".to_owned()), "name", "begin with a letter or digit"),
        (with(|upstream| upstream.url.clear()), "url", "is not set"),
        (with(|upstream| upstream.url = "ftp://x".to_owned()), "url", "must be http or https"),
        (
            with(|upstream| upstream.url = "https://10.0.0.1".to_owned()),
            "url",
            "gateway_allow_hosts",
        ),
        (
            with(|upstream| upstream.url = "http://example.com".to_owned()),
            "url",
            "gateway_allow_hosts",
        ),
        (with(|upstream| upstream.url = "https://h?q".to_owned()), "url", "must have no query"),
        (v1::Upstream { rate_limits: eight, ..minimal() }, "rate_limits", "9 limits"),
        (v1::Upstream { rate_limits: tokens, ..minimal() }, "tokens", "a limit counts tokens"),
        (with(|upstream| upstream.platform = Some(String::new())), "platform", "is empty"),
        (
            with(|upstream| upstream.limit_by = vec!["key".to_owned()]),
            "limit_by[0]",
            "credential, caller, model or",
        ),
        (
            with(|upstream| upstream.limit_by = vec!["header:a b".to_owned()]),
            "limit_by[0]",
            "header:NAME",
        ),
        (
            with(|upstream| upstream.limit_by = vec!["model".to_owned(); 2]),
            "limit_by[1]",
            "repeats model",
        ),
        (with(|upstream| upstream.limit_by = vec!["model".to_owned(); 5]), "limit_by", "at most 4"),
        (
            with(|upstream| upstream.model_groups = vec![String::new()]),
            "model_groups[0]",
            "1 to 128 bytes",
        ),
        (
            with(|upstream| upstream.model_groups = vec!["a".to_owned(); 65]),
            "model_groups",
            "at most 64",
        ),
        (
            with(|upstream| upstream.tokens = Some("none".to_owned())),
            "tokens",
            "openai, azure or usage",
        ),
        (with(|upstream| upstream.output_estimate = Some(0)), "output_estimate", "1 to 1000000"),
        (with(|upstream| upstream.max_body_bytes = Some(0)), "max_body_bytes", "at least 1"),
        (v1::Upstream { max_wait: seconds(86_401), ..minimal() }, "max_wait", "0 to 86400 s"),
        (v1::Upstream { first_byte: seconds(0), ..minimal() }, "first_byte", "1 to 86400 s"),
        (v1::Upstream { idle: seconds(0), ..minimal() }, "idle", "1 to 86400 s"),
    ] {
        let refused = encode_upstream(message, &GatewayConfig::default()).unwrap_err();
        assert_eq!(refused.field, field, "{refused}");
        assert!(refused.rule.contains(rule), "{refused}");
    }
}
