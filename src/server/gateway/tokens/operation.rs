//! What a call does with tokens, known by its method and path.

use std::sync::LazyLock;

use axum::http::Method;

/// The kind of a call to a platform that counts tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operation {
    /// It has input and output. This includes unknown operations, which is the safe side.
    Generates,
    /// It has only input.
    Embeds,
    /// It uses no tokens, although its body may name a model and its response may report a usage.
    Free,
    /// It uses no tokens, and its body is a file that names no model.
    Uploads,
}

/// The ends of paths, because platforms, versions and deployments differ in their beginnings. A `*`
/// at either end of a segment stands for any text.
const OPERATIONS: [(Operation, &[&str]); 3] = [
    (
        Operation::Embeds,
        &["embeddings", "embed", "rerank", "*:embedContent", "*:batchEmbedContents", "*:embedText"],
    ),
    (Operation::Uploads, &["files", "uploads/*/parts"]),
    (
        Operation::Free,
        &[
            // Counting and checking.
            "count_tokens",
            "responses/input_tokens",
            "tokenize",
            "detokenize",
            "moderations",
            "*:countTokens",
            "*:computeTokens",
            // Batches, training and videos have limits of their own.
            "batches",
            "batchPredictionJobs",
            "*:batchGenerateContent",
            "*:asyncBatchEmbedContent",
            "*:predictLongRunning",
            "fine_tuning/jobs",
            "fine_tuning/jobs/*/*",
            "videos",
            "videos/*/remix",
            "cancel",
            "*:cancel",
            // Audio is limited by requests or by its duration.
            "audio/speech",
            "audio/transcriptions",
            "audio/translations",
            // Stored objects. The response to a change of one repeats its usage.
            "chat/completions/chatcmpl*",
            "uploads",
            "uploads/*/complete",
            "vector_stores",
            "vector_stores/*",
            "vector_stores/*/*",
            "vector_stores/*/files/*",
            "v1/assistants",
            "openai/assistants",
            "assistants/asst_*",
            "v1/threads",
            "openai/threads",
            "threads/thread_*",
            "threads/thread_*/messages",
            "threads/thread_*/messages/*",
            "threads/thread_*/runs/run_*",
            "conversations/conv_*",
            "conversations/conv_*/items",
            "realtime/client_secrets",
            "realtime/sessions",
        ],
    ),
];

/// The most segments that a pattern of [`OPERATIONS`] has.
const MAX_SEGMENTS: usize = 4;

/// [`OPERATIONS`] with the segments of each pattern, from the last to the first. The usual request
/// is compared with all patterns, and splitting them each time would slow the gateway noticeably.
static PATTERNS: LazyLock<Vec<(Operation, Vec<Segment>)>> = LazyLock::new(|| {
    let rows = OPERATIONS.iter().flat_map(|(operation, patterns)| {
        patterns.iter().map(|pattern| (*operation, pattern.rsplit('/').map(Segment::new).collect()))
    });
    rows.collect()
});

/// A segment of a pattern.
#[derive(Debug, Clone, Copy)]
enum Segment {
    Any,
    Is(&'static str),
    StartsWith(&'static str),
    EndsWith(&'static str),
}

impl Operation {
    /// Returns the operation of a request for `path` below the upstream's `url`.
    ///
    /// `counts` overrides whether the operation uses tokens.
    pub(crate) fn of(method: &Method, url: &str, path: &str, counts: Option<bool>) -> Self {
        let is_reading = method.is_safe() || method == Method::DELETE;
        let known = if is_reading { Self::Free } else { Self::by_path(url, path) };
        match counts {
            Some(true) if !known.uses_tokens() => Self::Generates,
            Some(false) if known.uses_tokens() => Self::Free,
            _ => known,
        }
    }

    fn by_path(url: &str, path: &str) -> Self {
        let segments = last_segments(url, path);
        let row = PATTERNS.iter().find(|(_, pattern)| {
            let mut pairs = pattern.iter().zip(&segments);
            pairs.all(|(wanted, segment)| segment.is_some_and(|segment| wanted.matches(segment)))
        });
        row.map_or(Self::Generates, |(operation, _)| *operation)
    }

    pub(crate) const fn uses_tokens(self) -> bool {
        matches!(self, Self::Generates | Self::Embeds)
    }
}

impl Segment {
    fn new(text: &'static str) -> Self {
        match text.split_once('*') {
            None => Self::Is(text),
            Some(("", "")) => Self::Any,
            Some(("", end)) => Self::EndsWith(end),
            Some((start, _)) => Self::StartsWith(start),
        }
    }

    fn matches(self, segment: &[u8]) -> bool {
        match self {
            Self::Any => true,
            Self::Is(text) => segment == text.as_bytes(),
            Self::StartsWith(start) => segment.starts_with(start.as_bytes()),
            Self::EndsWith(end) => segment.ends_with(end.as_bytes()),
        }
    }
}

/// The segments of `url` and `path` together, from the last to the first.
fn last_segments<'a>(url: &'a str, path: &'a str) -> [Option<&'a [u8]>; MAX_SEGMENTS] {
    let is_slash = |byte: &u8| *byte == b'/';
    // The first three parts of a URL are its scheme and its host.
    let base = url.as_bytes().splitn(4, is_slash).nth(3).unwrap_or_default();
    let segments = path.as_bytes().rsplit(is_slash).chain(base.rsplit(is_slash));
    let mut segments = segments.filter(|segment| !segment.is_empty());
    std::array::from_fn(|_| segments.next())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_path_of_the_upstream_is_a_part_of_the_operation_and_its_host_is_not() {
        let of = |url, path| Operation::of(&Method::POST, url, path, None);
        assert_eq!(of("https://a.example/v1/audio/", "/speech"), Operation::Free);
        assert_eq!(of("https://a.example/v1/embeddings", ""), Operation::Embeds);
        assert_eq!(of("http://files", "/"), Operation::Generates);
    }

    #[test]
    fn each_pattern_matches_its_paths_and_needs_all_of_its_segments() {
        let of = |path: &str| Operation::of(&Method::POST, "https://a.example", path, None);
        for (operation, patterns) in OPERATIONS {
            for pattern in patterns {
                assert!(pattern.split('/').count() <= MAX_SEGMENTS, "{pattern}");
                assert_eq!(of(&format!("/a//{}/", pattern.replace('*', "x"))), operation);
            }
        }
        for path in ["/speech", "/x/remix", "/reembed", "/m:cancelled", "/threads/a_thread_1"] {
            assert_eq!(of(path), Operation::Generates, "{path}");
        }
    }

    #[test]
    fn a_route_overrides_only_whether_tokens_count() {
        for (method, path, counts, expected) in [
            (Method::POST, "/v1/audio/speech", true, Operation::Generates),
            (Method::GET, "/generate", true, Operation::Generates),
            (Method::POST, "/v1/embeddings", true, Operation::Embeds),
            (Method::POST, "/v1/messages", false, Operation::Free),
            (Method::POST, "/v1/files", false, Operation::Uploads),
        ] {
            assert_eq!(Operation::of(&method, "https://a.example", path, Some(counts)), expected);
        }
    }
}
