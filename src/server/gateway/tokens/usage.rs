//! Reads the tokens that a call has used from its response.

use axum::http::HeaderMap;

use super::encoding::{decompress, is_compressed, media_type};
use super::input::BYTES_PER_TOKEN;
use super::json::{Scanner, Value};

/// How much of a compressed response is kept, and how much of its content is read, in bytes.
const MAX_COMPRESSED: usize = 1 << 20;
const MAX_DECOMPRESSED: usize = 16 << 20;

/// Reads the usage from a response body in chunks, while they are passed on.
#[derive(Debug)]
pub(super) struct UsageReader {
    compressed: Option<Compressed>,
    format: Format,
    scanner: Scanner,
    counts: Counts,
}

/// A compressed response, which is read at its end.
#[derive(Debug)]
struct Compressed {
    headers: HeaderMap,
    /// The beginning of the body.
    kept: Vec<u8>,
}

#[derive(Debug)]
enum Format {
    Json,
    /// A stream with one JSON document in each line.
    Lines,
    /// Server-sent events, read up to here.
    Events(Line),
    Other,
}

/// A position in a line of server-sent events.
#[derive(Debug)]
enum Line {
    /// After so many bytes of `data:`.
    Start(usize),
    Data,
    Other,
}

const DATA_FIELD: &[u8] = b"data:";

/// The usage as the platform reports it. In a stream, later reports replace earlier ones.
#[derive(Debug, Default)]
struct Counts {
    /// OpenAI's includes `cached_input`, Anthropic's neither `cache_writes` nor `cache_reads`.
    input: Option<u64>,
    /// The results of Gemini's own tools, which are input besides the prompt.
    tool_input: u64,
    cached_input: u64,
    cache_writes: u64,
    cache_reads: u64,
    output: Option<u64>,
    /// The reasoning in Gemini's interactions, which is not a part of `output`.
    thoughts: u64,
    total: Option<u64>,
    text: Text,
}

/// The generated text that has passed.
#[derive(Debug, Default)]
struct Text {
    bytes: u64,
    /// The strings that it came in. Each has at least one token.
    pieces: u64,
    /// Whether the platform has ended its answer, regularly or with an error.
    has_ended: bool,
    /// Whether the response has ended, which shows the end of an answer in an unknown format.
    is_complete: bool,
    /// The last event of OpenAI's Responses API.
    typed_event: Option<TypedEvent>,
}

#[derive(Debug, Clone, Copy)]
struct TypedEvent {
    number: u64,
    /// Whether the event has new text. The other events repeat the text or have audio.
    is_text: bool,
}

/// The tokens that a call has used, as far as its response has reported them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Usage {
    /// Input tokens, without those that were read from a cache.
    pub input: Option<u64>,
    /// Input tokens that were read from a cache.
    pub cached: u64,
    /// Output tokens. `None` if the response broke off before the platform reported them.
    pub output: Option<u64>,
}

/// Everything that a response shows about its tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Report {
    pub usage: Usage,
    /// The part of the input that was written to a cache.
    pub cache_writes: u64,
    /// The estimated tokens of the text that has passed. `None` if no known format was found.
    pub passed: Option<u64>,
    pub is_stream: bool,
    /// Whether the platform has generated nothing after what was read.
    pub is_finished: bool,
}

impl UsageReader {
    /// Returns a reader for the response with these headers.
    ///
    /// The gateway requests responses uncompressed, but some servers compress them anyway.
    pub(super) fn new(headers: &HeaderMap) -> Self {
        let format = match media_type(headers).as_ref() {
            "text/event-stream" => Format::Events(Line::Start(0)),
            "application/x-ndjson" | "application/jsonl" => Format::Lines,
            other if other == "application/json" || other.ends_with("+json") => Format::Json,
            _ => Format::Other,
        };
        let compressed = is_compressed(headers)
            .then(|| Compressed { headers: headers.clone(), kept: Vec::new() });
        Self { compressed, format, scanner: Default::default(), counts: Default::default() }
    }

    /// Reads the next chunk.
    pub(super) fn push(&mut self, chunk: &[u8]) {
        let Self { compressed, format, scanner, counts } = self;
        match (format, compressed) {
            (Format::Other, _) => {}
            (_, Some(Compressed { kept, .. })) => {
                kept.extend(chunk.iter().take(MAX_COMPRESSED - kept.len()))
            }
            (Format::Events(line), None) => line.push(chunk, scanner, counts),
            (Format::Json | Format::Lines, None) => scanner.push(chunk, |value| counts.read(value)),
        }
    }

    /// Records that no more chunks follow, and whether they were the whole response.
    pub(super) fn end(&mut self, is_complete: bool) {
        let is_read = self.compressed.take().is_none_or(|Compressed { headers, kept }| {
            decompress(&headers, &kept, MAX_DECOMPRESSED, |content| self.push(content))
        });
        self.counts.text.is_complete = is_complete && is_read;
    }

    /// Whether no usage can be read only in part.
    pub(super) const fn is_between_documents(&self) -> bool {
        self.scanner.is_between_documents()
    }

    /// What the chunks so far show.
    pub(super) fn report(&self) -> Report {
        let Text { bytes, pieces, has_ended, is_complete, .. } = self.counts.text;
        Report {
            usage: self.counts.usage(),
            cache_writes: self.counts.cache_writes,
            passed: (pieces > 0 || has_ended).then(|| bytes.div_ceil(BYTES_PER_TOKEN).max(pieces)),
            is_stream: matches!(self.format, Format::Events(_) | Format::Lines),
            is_finished: has_ended || is_complete,
        }
    }
}

impl Line {
    fn push(&mut self, mut chunk: &[u8], scanner: &mut Scanner, counts: &mut Counts) {
        while let Some((&byte, rest)) = chunk.split_first() {
            if let Self::Start(matched) = *self {
                *self = match byte {
                    b'\n' => {
                        // An empty line ends an event. The next one can be read even if this one
                        // was broken.
                        if matched == 0 {
                            scanner.reset();
                        }
                        Self::Start(0)
                    }
                    b'\r' => Self::Start(matched),
                    _ if DATA_FIELD.get(matched) != Some(&byte) => Self::Other,
                    _ if matched + 1 == DATA_FIELD.len() => Self::Data,
                    _ => Self::Start(matched + 1),
                };
                chunk = rest;
                continue;
            }
            let end = memchr::memchr(b'\n', chunk);
            let (line, rest) = chunk.split_at(end.map_or(chunk.len(), |end| end + 1));
            if matches!(self, Self::Data) {
                scanner.push(line, |value| counts.read(value));
            }
            if end.is_some() {
                *self = Self::Start(0);
            }
            chunk = rest;
        }
    }
}

impl Counts {
    fn read(&mut self, value: Value<'_>) {
        if value.is_string {
            return self.text.read(value);
        }
        // The numbers of an embedding have no name, and there may be millions.
        let Some(count) = Some(value).filter(|value| !value.name.is_empty()).and_then(Value::count)
        else {
            return;
        };
        // OpenAI's event `response.completed`, Anthropic's `message_start`, Groq's last chunk and
        // Gemini's `interaction.completed` wrap the usage.
        let wrappers: [&[u8]; 4] = [b"/response", b"/message", b"/x_groq", b"/interaction"];
        let unwrapped = wrappers.iter().find_map(|wrapper| value.path.strip_prefix(*wrapper));
        let path = unwrapped.unwrap_or(value.path);
        let is_message_start = value.path.starts_with(b"/message/");
        match (path, value.name) {
            (b"/usage", b"prompt_tokens" | b"input_tokens" | b"total_input_tokens")
            | (b"/usageMetadata", b"promptTokenCount")
            | (b"", b"prompt_eval_count") => self.input = Some(count),
            (b"/usageMetadata", b"toolUsePromptTokenCount")
            | (b"/usage", b"total_tool_use_tokens") => self.tool_input = count,
            (b"/usage", b"total_thought_tokens") => self.thoughts = count,
            // At the start of a message, the output has only begun.
            (b"/usage", b"output_tokens") if is_message_start => {}
            (b"/usage", b"completion_tokens" | b"output_tokens" | b"total_output_tokens")
            | (b"", b"eval_count") => {
                self.output = Some(count);
            }
            (b"/usage", b"total_tokens") | (b"/usageMetadata", b"totalTokenCount") => {
                self.total = Some(count);
            }
            (b"/usage", b"cache_creation_input_tokens") => self.cache_writes = count,
            (b"/usage", b"cache_read_input_tokens") => self.cache_reads = count,
            (
                b"/usage/prompt_tokens_details" | b"/usage/input_tokens_details",
                b"cached_tokens",
            ) => {
                self.cached_input = count;
            }
            _ => {}
        }
    }

    fn usage(&self) -> Usage {
        let input = self.input.map(|input| input.saturating_add(self.tool_input));
        let output = self.output.map(|output| output.saturating_add(self.thoughts));
        // Servers for embeddings may report only the total.
        let input = input.or_else(|| Some(self.total?.saturating_sub(output.unwrap_or(0))));
        Usage {
            input: input.map(|input| {
                input.saturating_sub(self.cached_input).saturating_add(self.cache_writes)
            }),
            cached: self.cached_input.saturating_add(self.cache_reads),
            output: output.or_else(|| Some(self.total?.saturating_sub(input?))),
        }
    }
}

impl Text {
    fn read(&mut self, value: Value<'_>) {
        let event = value.containers.first().copied().unwrap_or_default();
        let typed = self.typed_event.filter(|typed| typed.number == event);
        let is_generated = match (value.path, value.name) {
            (b"", b"type") if let Some(kind) = value.text.strip_prefix(b"response.") => {
                self.has_ended |= matches!(kind, b"completed" | b"incomplete" | b"failed");
                let is_text = kind.ends_with(b".delta") && !kind.ends_with(b"audio.delta");
                self.typed_event = Some(TypedEvent { number: event, is_text });
                false
            }
            (b"", b"event_type") => {
                self.has_ended |= value.text.starts_with(b"interaction.complete");
                false
            }
            (b"/choices", b"finish_reason")
            | (b"/candidates", b"finishReason")
            | (b"/delta", b"stop_reason")
            | (b"/error", _) => {
                self.has_ended |= value.bytes > 0;
                false
            }
            (path, name) if let Some(TypedEvent { is_text, .. }) = typed => {
                is_text && path.is_empty() && name == b"delta"
            }
            (_, b"content" | b"text" | b"delta" | b"response" | b"completion" | b"refusal") => true,
            (_, b"arguments" | b"partial_json") => true,
            (_, b"thinking" | b"reasoning" | b"reasoning_content") => true,
            _ => false,
        };
        if is_generated && value.bytes > 0 {
            self.bytes = self.bytes.saturating_add(value.bytes);
            self.pieces += 1;
        }
    }
}
