//! What must hold for any text as the path of a route: see `make test SUITE=fuzz`.

use percent_encoding::{NON_ALPHANUMERIC, percent_encode};

use super::{Choice, Parameter, Pattern, Reading, Segment, Template, Word};
use crate::gateway::upstream::routes::notation::{doubts, rewritten};
use crate::wire::v1;

/// Checks an input whose first line is a pattern, and whose rest is the path of a request.
///
/// # Panics
/// If a promise of patterns is broken.
pub fn check_route_pattern(input: &[u8]) {
    let input = String::from_utf8_lossy(input);
    let (text, request) = input.split_once('\n').unwrap_or((&*input, ""));
    let clear = rewritten(text);
    assert_eq!(rewritten(&clear), clear);
    let route = v1::UpstreamRoute { path: text.to_owned(), ..Default::default() };
    let url = format!("https://a.example{request}");
    let warnings = doubts(&v1::Upstream { url, routes: vec![route], ..Default::default() });
    assert!(clear == text || warnings.len() == 1, "{text:?} would be stored in silence");
    if let Ok(parameter) = Parameter::parse(text) {
        let value = parameter.value.as_ref().map(example).unwrap_or_default();
        assert!(parameter.is_in(&format!("{request}&{}={value}", example(&parameter.name))));
    }
    for pattern in [text, clear.as_str()].into_iter().filter_map(|text| Pattern::parse(text).ok()) {
        assert_eq!(Pattern::parse(&joined(&pattern, "**", printed)).as_ref(), Ok(&pattern));
        for gap in ["", "a", "a/b"] {
            let path = joined(&pattern, gap, |segment| example(&segment.choice));
            assert!(matches_with_names(&pattern, &path), "{text:?} must match {path:?}");
        }
        matches_with_names(&pattern, request);
    }
}

/// Whether a path matches. If so, checks that each of its names is a queue of the route.
fn matches_with_names(pattern: &Pattern, path: &str) -> bool {
    let Some(reading) = Reading::all(path).find(|reading| pattern.matches(*reading)) else {
        return false;
    };
    for name in pattern.segments.iter().filter_map(|segment| segment.name.as_deref()) {
        let is_consistent = Template::parse(&format!("{{{name}}}"), pattern).is_ok_and(|names| {
            let queue = names.name(pattern, reading);
            names.has(&queue) && pattern.value(name, reading) == Some(queue)
        });
        assert!(is_consistent, "{name} of {path:?}");
    }
    true
}

/// A path with a text for each segment, and with `gap` in the place of `**`.
fn joined(pattern: &Pattern, gap: &str, text: impl Fn(&Segment) -> String) -> String {
    let mut texts: Vec<String> = pattern.segments.iter().map(text).collect();
    if let Some(at) = pattern.gap {
        texts.insert(at, gap.to_owned());
    }
    format!("/{}", texts.join("/"))
}

fn printed(segment: &Segment) -> String {
    let words: Vec<String> = segment.choice.0.iter().map(|word| spelled(word, "*")).collect();
    match &segment.name {
        Some(name) => format!("{{{name}:{}}}", words.join("|")),
        None => words.join("|"),
    }
}

/// A text that matches.
fn example(choice: &Choice) -> String {
    choice.0.last().map(|word| spelled(word, "x")).unwrap_or_default()
}

fn spelled(Word { start, end }: &Word, star: &str) -> String {
    let encoded = |bytes: &[u8]| percent_encode(bytes, NON_ALPHANUMERIC).to_string();
    let end = end.as_deref().map(|end| format!("{star}{}", encoded(end)));
    format!("{}{}", encoded(start), end.unwrap_or_default())
}
