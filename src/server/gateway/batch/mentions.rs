//! Which callers may read a text that describes a merged call, such as a line of its log.
//!
//! Promises: an id is found in any case of letters, percent-encoded, and with any punctuation, so
//! `CHEBI:6801` is also found in `obo/chebi_6801`. It is not found in `CHEBI:68012`.

use std::collections::{BTreeSet, HashMap};

use percent_encoding::percent_decode_str;
use serde_json::Value;

/// The ids of a merged call.
#[derive(Debug, Default)]
pub(super) struct Ids {
    /// The requests that have an id, by its words.
    owners: HashMap<Vec<String>, BTreeSet<usize>>,
    /// The numbers of words that ids have.
    lengths: BTreeSet<usize>,
}

/// The requests that have every id which a text mentions.
#[derive(Debug)]
pub(super) enum Readers {
    /// It mentions none.
    All,
    Only(BTreeSet<usize>),
}

impl Readers {
    pub(super) fn include(&self, request: usize) -> bool {
        match self {
            Self::All => true,
            Self::Only(requests) => requests.contains(&request),
        }
    }
}

impl Ids {
    /// Collects ids, each with the number of a request that has it.
    pub(super) fn new<'a>(ids: impl IntoIterator<Item = (&'a str, usize)>) -> Self {
        let mut all = Self::default();
        for (id, request) in ids {
            let words = words(id);
            all.lengths.insert(words.len().max(1));
            all.owners.entry(words).or_default().insert(request);
        }
        all
    }

    /// Who may read a text, which may be JSON.
    pub(super) fn readers(&self, text: &str) -> Readers {
        let mut readers = Readers::All;
        // An escape such as `\n` would become a part of the next word.
        match serde_json::from_str(text) {
            Ok(value) => self.narrow_by_value(&value, &mut readers),
            Err(_) => self.narrow(text, &mut readers),
        }
        readers
    }

    fn narrow_by_value(&self, value: &Value, readers: &mut Readers) {
        match value {
            Value::Null | Value::Bool(_) => {}
            Value::Number(number) => self.narrow(&number.to_string(), readers),
            Value::String(text) => self.narrow(text, readers),
            Value::Array(items) => {
                for item in items {
                    self.narrow_by_value(item, readers);
                }
            }
            Value::Object(members) => {
                for (name, member) in members {
                    self.narrow(name, readers);
                    self.narrow_by_value(member, readers);
                }
            }
        }
    }

    fn narrow(&self, text: &str, readers: &mut Readers) {
        let words = words(text);
        let phrases = self.lengths.iter().flat_map(|length| words.windows(*length));
        for owners in phrases.filter_map(|phrase| self.owners.get(phrase)) {
            let left = owners.iter().copied().filter(|owner| readers.include(*owner)).collect();
            *readers = Readers::Only(left);
        }
    }
}

/// The words of a text in lower case. A date, a time or a version is one word, so that its numbers
/// are not taken for ids.
fn words(text: &str) -> Vec<String> {
    let text = percent_decode_str(text).decode_utf8_lossy().to_lowercase();
    let mut words = Vec::new();
    let mut word = String::new();
    let mut letters = text.chars().peekable();
    while let Some(letter) = letters.next() {
        let joins_numbers = matches!(letter, '.' | ':' | '-')
            && word.ends_with(|last: char| last.is_ascii_digit())
            && letters.peek().is_some_and(char::is_ascii_digit);
        if letter.is_alphanumeric() || joins_numbers {
            word.push(letter);
        } else if !word.is_empty() {
            words.push(std::mem::take(&mut word));
        }
    }
    words.extend((!word.is_empty()).then_some(word));
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_for_those_who_have_all_of_its_ids() {
        let ids = Ids::new([("CHEBI:6801", 0), ("7", 0), ("7", 1), ("CHEBI:68", 1)]);
        for (text, expected) in [
            ("took 0.7 s at 10:7:3 for CHEBI:68012", [true, true, true]),
            ("no 7.", [true, true, false]),
            (r#"{"ids":[7,"\nchebi%3A6801"]}"#, [true, false, false]),
            ("obo/CHEBI_68", [false, true, false]),
            ("['CHEBI:6801', 'CHEBI:68']", [false, false, false]),
        ] {
            assert_eq!([0, 1, 2].map(|one| ids.readers(text).include(one)), expected, "{text}");
        }
    }
}
