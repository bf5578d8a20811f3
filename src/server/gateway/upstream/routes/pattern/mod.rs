//! Patterns for the path and the query of a request, such as `/v0/{base:app*}/**`.
//!
//! Promises: all spellings of a path match alike and give the same names. They may differ in
//! percent-encoding, in the case of ASCII letters, and in doubled or trailing slashes.
//! Must not: allocate while it matches.

#[cfg(any(test, fuzzing))]
pub(super) mod fuzz;

use percent_encoding::{percent_decode, percent_encode_byte};

/// A sequence of segments, in which `**` may stand for any number of others.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Pattern {
    segments: Vec<Segment>,
    /// How many segments precede `**`, if the pattern has it.
    gap: Option<usize>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Segment {
    /// The name in braces.
    name: Option<String>,
    choice: Choice,
}

/// Words of which one must match: `a|b*`.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Choice(Vec<Word>);

/// A text in the form of [`plain`], which may have one `*`.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Word {
    start: Vec<u8>,
    /// What follows the `*`.
    end: Option<Vec<u8>>,
}

/// The names of the queues of a route: fixed segments, and named ones of its path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Template(Pattern);

/// A parameter that a query must have: `alt=media`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Parameter {
    name: Choice,
    value: Option<Choice>,
}

/// One way to divide a path into segments. It skips empty ones.
#[derive(Debug, Clone, Copy)]
pub(super) struct Reading<'a> {
    rest: &'a [u8],
    /// Whether `%2F` and a backslash divide segments, too.
    is_lenient: bool,
    /// The number of segments in the whole path.
    length: usize,
}

impl Pattern {
    /// Parses the pattern of a path.
    ///
    /// # Errors
    /// The rule that it breaks.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        if !text.starts_with('/') {
            return Err("must begin with a slash, such as /search/**".to_owned());
        }
        if text.contains(['?', '#']) {
            return Err("must have no ? and no #: state a parameter in the field query".to_owned());
        }
        let mut pattern = Self { segments: Vec::new(), gap: None };
        for text in text.split('/').filter(|text| !text.is_empty()) {
            if text == "**" {
                if pattern.gap.replace(pattern.segments.len()).is_some() {
                    return Err("must have at most one **: make two routes of it".to_owned());
                }
                continue;
            }
            let segment = Segment::parse(text)?;
            if let Some(name) = segment.name.as_deref().filter(|name| pattern.named(name).is_some())
            {
                return Err(format!("must have {{{name}}} only once"));
            }
            pattern.segments.push(segment);
        }
        Ok(pattern)
    }

    pub(super) fn matches(&self, path: Reading<'_>) -> bool {
        let has_room = match self.gap {
            Some(_) => path.length >= self.segments.len(),
            None => path.length == self.segments.len(),
        };
        has_room && self.pairs(path).all(|(segment, text)| segment.choice.matches(text))
    }

    /// Whether every path that matches `other` certainly matches this pattern.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let covers = |(own, other): (&Segment, &Segment)| own.choice.covers(&other.choice);
        let Some(head) = self.gap else {
            return other.gap.is_none()
                && self.segments.len() == other.segments.len()
                && self.segments.iter().zip(&other.segments).all(covers);
        };
        let tail = self.segments.len() - head;
        let is_long_enough = match other.gap {
            Some(gap) => gap >= head && other.segments.len() - gap >= tail,
            None => other.segments.len() >= self.segments.len(),
        };
        let heads = self.segments.iter().zip(&other.segments).take(head);
        let tails = self.segments.iter().rev().zip(other.segments.iter().rev()).take(tail);
        is_long_enough && heads.chain(tails).all(covers)
    }

    /// Each segment of the pattern with the one at its place in `path`.
    fn pairs<'a>(&self, path: Reading<'a>) -> impl Iterator<Item = (&Segment, &'a [u8])> {
        let head = self.gap.unwrap_or(self.segments.len());
        let tail = self.segments.len() - head;
        let texts = path.take(head).chain(path.skip(path.length.saturating_sub(tail)));
        self.segments.iter().zip(texts)
    }

    /// The segment with this name in a path that matches, in the spelling of names.
    pub(super) fn value(&self, name: &str, path: Reading<'_>) -> Option<String> {
        let mut value = String::new();
        append(&mut value, self.text_of(name, path)?);
        Some(value)
    }

    fn text_of<'a>(&self, name: &str, path: Reading<'a>) -> Option<&'a [u8]> {
        let mut pairs = self.pairs(path);
        pairs.find(|(segment, _)| segment.name.as_deref() == Some(name)).map(|(_, text)| text)
    }

    /// Whether a segment has this name.
    pub(super) fn has(&self, name: &str) -> bool {
        self.named(name).is_some()
    }

    fn named(&self, name: &str) -> Option<&Segment> {
        self.segments.iter().find(|segment| segment.name.as_deref() == Some(name))
    }
}

impl Segment {
    fn parse(text: &str) -> Result<Self, String> {
        let Some(inner) = in_braces(text) else {
            return Ok(Self { name: None, choice: Choice::parse(text)? });
        };
        let (name, words) = inner.split_once(':').unwrap_or((inner, "*"));
        if !is_name(name) {
            return Err("must have a name of letters and digits after {, such as {base}".to_owned());
        }
        Ok(Self { name: Some(name.to_owned()), choice: Choice::parse(words)? })
    }
}

impl Choice {
    fn parse(text: &str) -> Result<Self, String> {
        if text.contains(|letter: char| letter.is_whitespace() || letter.is_control()) {
            return Err("must have no spaces: write %20 for one".to_owned());
        }
        if text.contains(['{', '}']) {
            return Err("must have braces around a whole segment, such as {base:app*}".to_owned());
        }
        let word = |text: &str| {
            let (start, end) = text.split_once('*').map_or((text, None), |(a, b)| (a, Some(b)));
            if text.is_empty() {
                return Err("must have no empty word".to_owned());
            }
            if end.is_some_and(|end| end.contains('*')) {
                return Err("must have at most one * in a word, and ** only by itself".to_owned());
            }
            let bytes = |text: &str| plain(text.as_bytes()).collect();
            Ok(Word { start: bytes(start), end: end.map(bytes) })
        };
        text.split('|').map(word).collect::<Result<_, _>>().map(Self)
    }

    fn covers(&self, other: &Self) -> bool {
        other.0.iter().all(|word| self.0.iter().any(|own| own.covers(word)))
    }

    fn matches(&self, text: &[u8]) -> bool {
        let length = plain(text).count();
        self.0.iter().any(|Word { start, end }| {
            let has = |part: &[u8], at| plain(text).skip(at).zip(part).all(|(a, b)| a == *b);
            match end {
                None => length == start.len() && has(start, 0),
                Some(end) => {
                    length >= start.len() + end.len()
                        && has(start, 0)
                        && (end.is_empty() || has(end, length - end.len()))
                }
            }
        })
    }
}

impl Word {
    fn covers(&self, other: &Self) -> bool {
        let Some(end) = &self.end else { return self == other };
        let rest = other.start.strip_prefix(self.start.as_slice());
        rest.is_some_and(|rest| other.end.as_deref().unwrap_or(rest).ends_with(end))
    }
}

impl Template {
    /// Parses the queue of the route with the pattern `path`.
    ///
    /// # Errors
    /// The rule that it breaks.
    pub(super) fn parse(text: &str, path: &Pattern) -> Result<Self, String> {
        let segment = |text: &str| match in_braces(text) {
            Some(name) => {
                path.named(name).cloned().ok_or_else(|| format!("the path must have {{{name}}}"))
            }
            None if is_name(text) => Segment::parse(text),
            None => Err("must be a name of letters, digits, '.', '_' and '-', or a {NAME} of the \
                         path, or several of these with slashes between them"
                .to_owned()),
        };
        let segments = text.split('/').map(segment).collect::<Result<_, _>>()?;
        Ok(Self(Pattern { segments, gap: None }))
    }

    /// Whether callers can choose among any number of names.
    pub(super) fn is_open(&self) -> bool {
        self.0.segments.iter().flat_map(|segment| &segment.choice.0).any(|word| word.end.is_some())
    }

    /// The only name, if no part of it comes from the path.
    pub(super) fn fixed_name(&self) -> Option<String> {
        let is_fixed = self.0.segments.iter().all(|segment| segment.name.is_none());
        is_fixed.then(|| self.fill(|_| None))
    }

    /// Whether `queue` is one of the names.
    pub(super) fn has(&self, queue: &str) -> bool {
        self.0.matches(Reading::new(queue, false))
    }

    /// Rewrites one of the names: `shown` gets each segment from the path, after its name.
    pub(super) fn map_values(&self, queue: &str, shown: impl Fn(&str, &str) -> String) -> String {
        let word = |(segment, text): (&Segment, &str)| match &segment.name {
            Some(name) => shown(name, text),
            None => text.to_owned(),
        };
        self.0.segments.iter().zip(queue.split('/')).map(word).collect::<Vec<_>>().join("/")
    }

    /// Whether both have the same names.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let others = other.0.segments.iter().map(|segment| &segment.choice);
        self.0.segments.iter().map(|segment| &segment.choice).eq(others)
    }

    /// The name for a path that `pattern` matches.
    pub(super) fn name(&self, pattern: &Pattern, path: Reading<'_>) -> String {
        self.fill(|name| pattern.text_of(name, path))
    }

    fn fill<'a>(&'a self, value: impl Fn(&str) -> Option<&'a [u8]>) -> String {
        let mut name = String::new();
        for segment in &self.0.segments {
            if !name.is_empty() {
                name.push('/');
            }
            let fixed = || Some(segment.choice.0.first()?.start.as_slice());
            append(&mut name, segment.name.as_deref().map_or_else(fixed, &value).unwrap_or(b""));
        }
        name
    }
}

impl Parameter {
    /// Parses `NAME` or `NAME=VALUE`.
    ///
    /// # Errors
    /// The rule that it breaks.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        if text.contains(['&', '?', '#']) {
            return Err("must be one parameter, such as alt=media".to_owned());
        }
        let (name, value) = text.split_once('=').map_or((text, None), |(a, b)| (a, Some(b)));
        Ok(Self { name: Choice::parse(name)?, value: value.map(Choice::parse).transpose()? })
    }

    /// Whether every query that has `other` also has this parameter.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let covers_value = |own: &Choice| other.value.as_ref().is_some_and(|its| own.covers(its));
        self.name.covers(&other.name) && self.value.as_ref().is_none_or(covers_value)
    }

    pub(super) fn is_in(&self, query: &str) -> bool {
        query.split('&').filter(|pair| !pair.is_empty()).any(|pair| {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            self.name.matches(name.as_bytes())
                && self.value.as_ref().is_none_or(|wanted| wanted.matches(value.as_bytes()))
        })
    }
}

impl<'a> Reading<'a> {
    /// The readings of a path. Some platforms take `%2F` for a slash, and others for a part of an
    /// id. The lenient reading is first, because its names cannot be varied by moving a slash.
    pub(super) fn all(path: &'a str) -> impl Iterator<Item = Self> + Clone {
        let strict = path.contains(['%', '\\']).then(|| Self::new(path, false));
        std::iter::once(Self::new(path, true)).chain(strict)
    }

    fn new(path: &'a str, is_lenient: bool) -> Self {
        let reading = Self { rest: path.as_bytes(), is_lenient, length: 0 };
        Self { length: reading.count(), ..reading }
    }

    /// What follows the separator with which `text` begins.
    const fn after_separator(self, text: &[u8]) -> Option<&[u8]> {
        match (text, self.is_lenient) {
            ([b'/', rest @ ..], _)
            | (
                [b'\\', rest @ ..]
                | [b'%', b'2', b'f' | b'F', rest @ ..]
                | [b'%', b'5', b'c' | b'C', rest @ ..],
                true,
            ) => Some(rest),
            _ => None,
        }
    }
}

impl<'a> Iterator for Reading<'a> {
    type Item = &'a [u8];

    fn next(&mut self) -> Option<&'a [u8]> {
        while let Some(rest) = self.after_separator(self.rest) {
            self.rest = rest;
        }
        let is_end =
            |at: &usize| self.rest.get(*at..).and_then(|tail| self.after_separator(tail)).is_some();
        let end = (0..self.rest.len()).find(is_end).unwrap_or(self.rest.len());
        let (segment, rest) = self.rest.split_at(end);
        self.rest = rest;
        Some(segment).filter(|segment| !segment.is_empty())
    }
}

/// The bytes that all spellings of a text have: decoded, in lower case, and with `+` for a space.
fn plain(text: &[u8]) -> impl Iterator<Item = u8> {
    percent_decode(text).map(|byte| if byte == b' ' { b'+' } else { byte.to_ascii_lowercase() })
}

/// Appends a segment to a name, in the one form that all of its spellings have.
fn append(name: &mut String, segment: &[u8]) {
    for byte in plain(segment) {
        if byte.is_ascii_graphic() && !b"%/".contains(&byte) {
            name.push(byte.into());
        } else {
            name.push_str(percent_encode_byte(byte));
        }
    }
}

fn in_braces(text: &str) -> Option<&str> {
    text.strip_prefix('{')?.strip_suffix('}')
}

fn is_name(text: &str) -> bool {
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}
