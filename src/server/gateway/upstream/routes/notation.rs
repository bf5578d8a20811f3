//! Paths of routes in the notations of other tools, such as `/users/:id`. To a pattern, most of
//! them are plain words, so their routes would match nothing.
//!
//! Promises: a path is rewritten before it is stored, so nodes of all releases understand it alike.
//! A definition that is valid stays valid. What is rewritten or in doubt gets a warning.
//! Must not: change the meaning of a stored path.

use std::sync::Arc;

use prost::Message as _;

use super::shadowing::shadowed_routes;
use crate::engine::accounting::ledger::UpstreamDefinition;
use crate::engine::model::warnings::of_limits;
use crate::gateway::upstream::definition::parse_upstream;
use crate::gateway::upstream::fields::{MAX_ROUTES, MAX_TEXT_BYTES};
use crate::gateway::without_keys;
use crate::wire::fields::BadField;
use crate::wire::upstream::all_limits;
use crate::wire::v1;

/// The nearest that a pattern comes to a number.
const NUMBER: &str = "0*|1*|2*|3*|4*|5*|6*|7*|8*|9*";

/// How other tools ask for a number after the name of a segment.
const NUMBER_TYPES: [&str; 3] = ["int", "[0-9]+", r"\d+"];

/// Other types of a segment. They could also be words of a path.
const OTHER_TYPES: [&str; 11] = [
    "alpha", "float", "guid", "integer", "long", "number", "path", "slug", "str", "string", "uuid",
];

/// How other tools name the rest of a path.
const RESTS: [&str; 5] = ["*filepath", "*path", "*rest", "*splat", "*wildcard"];

/// Rewrites the paths of an upstream that an operator states, where their meaning is clear.
/// Returns the warnings for the operator.
pub fn clarify_routes(upstream: &mut v1::Upstream) -> Vec<BadField> {
    if upstream.routes.len() > MAX_ROUTES {
        return Vec::new();
    }
    let mut clear = upstream.clone();
    let mut warnings = Vec::new();
    for (index, route) in clear.routes.iter_mut().enumerate() {
        let path = rewritten(&route.path);
        if path != route.path {
            let rule = format!(
                "is read as {:?}: write that, or percent-encode a character that stands for itself",
                start(&path)
            );
            warnings.push(BadField::new("path", rule).within_item("routes", index));
            route.path = path;
        }
    }
    // For example, a path may have `:id` twice, but not `{id}`.
    if warnings.is_empty() || (!is_storable(&clear) && is_storable(upstream)) {
        return doubts(upstream);
    }
    *upstream = clear;
    warnings.extend(doubts(upstream));
    warnings
}

/// The warnings about routes that probably match none of the requests for which they are meant, and
/// about limits.
pub(in crate::gateway::upstream) fn doubts(upstream: &v1::Upstream) -> Vec<BadField> {
    let doubt = |(index, route): (usize, &v1::UpstreamRoute)| {
        let rule = foreign_segment(&route.path).or_else(|| repeated_base(upstream, &route.path))?;
        Some(BadField::new("path", rule).within_item("routes", index))
    };
    let of_limits = of_limits(&Vec::from_iter(all_limits(upstream))).into_iter();
    let of_limits = of_limits.map(|rule| BadField::new("rate_limits", rule));
    let of_paths = upstream.routes.iter().enumerate().filter_map(doubt);
    of_paths.chain(shadowed_routes(&upstream.routes)).chain(of_limits).collect()
}

pub(super) fn rewritten(path: &str) -> String {
    let segments = path.split('/').map(|text| variable(text).unwrap_or_else(|| text.to_owned()));
    segments.collect::<Vec<_>>().join("/")
}

/// The pattern for a segment that is a variable in another notation.
fn variable(segment: &str) -> Option<String> {
    let (name, kind) = if let Some(inner) = between('<', segment, '>') {
        inner.split_once(':').map_or((inner, "string"), |(kind, name)| (name, kind))
    } else if let Some(inner) = between('{', segment, '}') {
        inner.split_once(':').filter(|(_, kind)| NUMBER_TYPES.contains(kind))?
    } else {
        (segment.strip_prefix(':').or_else(|| between('[', segment, ']'))?, "string")
    };
    let is_name = name.starts_with(|first: char| !first.is_ascii_digit())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    match kind {
        _ if !is_name => None,
        "str" | "string" => Some(format!("{{{name}}}")),
        _ => NUMBER_TYPES.contains(&kind).then(|| format!("{{{name}:{NUMBER}}}")),
    }
}

fn foreign_segment(path: &str) -> Option<String> {
    let segment = segments(path).find(|segment| is_foreign(segment))?;
    Some(format!(
        "has {:?}, which is neither a variable nor a regular expression here: write {{NAME}} or * \
         for one segment and ** for several, or percent-encode a character that stands for itself",
        start(segment)
    ))
}

/// Real paths have `x:generate`, `$batch` and `Users(7)`, so these raise no doubt.
fn is_foreign(segment: &str) -> bool {
    let named = between('{', segment, '}').and_then(|inner| inner.split_once(':'));
    let words = named.map_or(segment, |(_, words)| words);
    let is_expression = |word: &str| {
        word.starts_with([':', '('])
            || word.ends_with('$')
            || word.contains(['[', ']', '<', '>', '^', '\\'])
            || word.contains(".+")
            || word.contains('(') != word.contains(')')
            || [".*", ".", "..", "...", "%s", "%d"].contains(&word)
    };
    let is_type = named.is_some() && (OTHER_TYPES.contains(&words) || words == "int");
    is_type || RESTS.contains(&segment) || words.split('|').any(is_expression)
}

/// Requests are matched without the path of the upstream's URL, and without that of the gateway.
fn repeated_base(upstream: &v1::Upstream, path: &str) -> Option<String> {
    let own: Vec<&str> = segments(path).collect();
    let after_scheme = upstream.url.split_once("://").map_or("", |(_, rest)| rest);
    let url: Vec<&str> = segments(after_scheme).skip(1).collect();
    let gateway = ["proxy", upstream.name.as_str()];
    let ends = (0..url.len()).filter_map(|at| Some((url.get(at..)?, "the upstream's URL")));
    let mut bases = ends.chain([(gateway.as_slice(), "the gateway's URL")]);
    let (base, whose, rest) =
        bases.find_map(|(base, whose)| Some((base, whose, own.strip_prefix(base)?)))?;
    // A preset has both forms, because it does not know the URL.
    if upstream.routes.iter().any(|other| segments(&other.path).eq(rest.iter().copied())) {
        return None;
    }
    Some(format!(
        "begins with {:?}, as {whose} ends, but is compared with what follows that URL: write {:?}",
        start(&format!("/{}", base.join("/"))),
        start(&format!("/{}", rest.join("/"))),
    ))
}

fn is_storable(upstream: &v1::Upstream) -> bool {
    parse_upstream(upstream.clone()).is_ok_and(|(_, parsed)| {
        let bytes: Arc<[u8]> = parsed.message.encode_to_vec().into();
        UpstreamDefinition::try_from(bytes).is_ok()
    })
}

fn segments(path: &str) -> impl Iterator<Item = &str> {
    path.split('/').filter(|segment| !segment.is_empty())
}

fn between(open: char, text: &str, close: char) -> Option<&str> {
    text.strip_prefix(open)?.strip_suffix(close)
}

fn start(text: &str) -> String {
    without_keys(text).chars().take(MAX_TEXT_BYTES).collect()
}
