//! The envelope of an answer: what it has besides its items. It describes the merged request, so it
//! may be wrong for each part.

use serde_json::value::RawValue;

use super::super::object::{Object, Text, is_nothing, parse};

/// Parts of the names of fields that announce more items than the answer has.
const CONTINUATIONS: [&str; 9] = [
    "next",
    "cursor",
    "more",
    "truncat",
    "continu",
    "partial",
    "incomplete",
    "unprocessed",
    "pagetoken",
];

/// Parts of the names of fields, and of their texts, that report an error.
const ERRORS: [&str; 4] = ["error", "fail", "invalid", "warning"];

/// The names of fields that are false after an error.
const SUCCESSES: [&str; 3] = ["ok", "success", "successful"];

/// Parts of the names of fields that count items.
const COUNTS: [&str; 4] = ["total", "count", "found", "returned"];

/// How deep an envelope is searched. A deeper one cannot be shared.
const MAX_DEPTH: usize = 8;

/// An envelope that is right for each part, once its counts are replaced.
#[derive(Debug, Default)]
pub(super) struct Envelope {
    /// The paths of the fields whose value is the number of items.
    pub counts: Vec<Vec<String>>,
}

/// Reads an envelope.
pub(super) struct EnvelopeReader<'a> {
    /// The path of the items.
    pub items_at: &'a [String],
    pub item_count: usize,
    /// Whether a text mentions an id of the merged request.
    pub is_id: &'a dyn Fn(&str) -> bool,
}

impl EnvelopeReader<'_> {
    /// `None` if the envelope announces more items or an error, or may concern some callers only.
    pub(super) fn read(&self, answer: &RawValue) -> Option<Envelope> {
        let mut envelope = Envelope::default();
        self.visit(answer, &mut Vec::new(), &mut envelope).map(|()| envelope)
    }

    fn visit(&self, value: &RawValue, path: &mut Vec<String>, found: &mut Envelope) -> Option<()> {
        let is_success =
            |name: &String| SUCCESSES.iter().any(|success| success.eq_ignore_ascii_case(name));
        if value.get() == "false" && path.last().is_some_and(is_success) {
            return None;
        }
        if path == self.items_at || is_nothing(value) {
            return Some(());
        }
        let leads_to_items = self.items_at.starts_with(path);
        let is_doubtful = is_named(path, &CONTINUATIONS) || is_named(path, &ERRORS);
        if (!leads_to_items && is_doubtful) || path.len() > MAX_DEPTH {
            return None;
        }
        match value.get().as_bytes().first()? {
            b'{' => parse::<Object<'_>>(value).ok()?.into_iter().try_for_each(|(name, member)| {
                (!(self.is_id)(&name.0)).then_some(())?;
                path.push(name.0.into_owned());
                self.visit(member, path, found)?;
                path.pop().map(drop)
            }),
            // Errors, unknown ids and included objects belong to some callers.
            b'[' => None,
            b'"' => {
                let Text(text) = parse(value).ok()?;
                let is_error = ERRORS.iter().any(|word| text.to_lowercase().contains(word));
                (!is_error && !(self.is_id)(&text)).then_some(())
            }
            b'1'..=b'9' if is_named(path, &COUNTS) => (value.get().parse() == Ok(self.item_count))
                .then(|| found.counts.push(path.clone())),
            _ => Some(()),
        }
    }
}

/// Whether the last name of a path has one of these parts, however its words are joined.
fn is_named(path: &[String], parts: &[&str]) -> bool {
    path.last().is_some_and(|name| {
        let name = name.to_ascii_lowercase().replace(['_', '-'], "").replace("account", "");
        parts.iter().any(|part| name.contains(part))
    })
}
