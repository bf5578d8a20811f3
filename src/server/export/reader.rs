//! Reads and checks a whole export, and divides its entries into parts that fit into a request.
//!
//! Promises: the same entries give the same parts, however the file is indented or its lines end.
//! Settings have parts of their own, so that an edited limit does not change a part with charges,
//! by which the cluster recognizes them.

use std::io::{self, Read};

use prost::Message as _;
use serde_json::value::RawValue;

use super::input::{Input, Position};
use super::line::{End, Header, Line, VERSION};
use crate::engine::base::format::RELEASE;
use crate::engine::model::warnings;
use crate::spelling::printable;
use crate::wire::admin::parse_policy;
use crate::wire::v1;
use crate::wire::v1::state_entry::Entry;

/// A node takes requests of 64 KiB.
const MAX_PART_BYTES: usize = 60 * 1024;

/// The ledger is locked while it merges a part.
const MAX_PART_ENTRIES: usize = 512;

/// The longest id and cluster of a header, which every request repeats.
const MAX_ID_BYTES: usize = 256;

const NOT_AN_EXPORT: &str = "the file does not begin like the output of `turnstile export`";

/// Why a file cannot be imported.
#[derive(Debug)]
pub enum ReadError {
    Io(io::Error),
    /// The text that follows the name of the file.
    Invalid(String),
}

/// A setting of the file.
#[derive(Debug)]
pub struct PlacedSetting {
    /// Its line and title, for errors.
    pub place: String,
    pub message: v1::StateEntry,
}

/// A valid export.
#[derive(Debug)]
pub struct Export {
    pub header: Header,
    /// Limits, allocations and upstreams.
    pub settings: Vec<PlacedSetting>,
    pub pauses: Parts,
    pub charges: Parts,
    /// How many of the entries in `charges` are those of scopes.
    pub charged_scopes: usize,
    /// What its policies probably do not do as they were meant.
    pub warnings: Vec<String>,
}

/// Entries in parts. Each is encoded, which takes a tenth of the memory.
#[derive(Debug, Default)]
pub struct Parts {
    parts: Vec<EncodedPart>,
    pub entries: usize,
}

#[derive(Debug)]
struct EncodedPart {
    entries: usize,
    bytes: Vec<u8>,
}

impl Parts {
    pub fn push(&mut self, entry: &v1::StateEntry) {
        let bytes = entry.encode_length_delimited_to_vec();
        let has_room = |part: &&mut EncodedPart| {
            part.entries < MAX_PART_ENTRIES && part.bytes.len() + bytes.len() <= MAX_PART_BYTES
        };
        match self.parts.last_mut().filter(has_room) {
            Some(part) => {
                part.entries += 1;
                part.bytes.extend(bytes);
            }
            None => self.parts.push(EncodedPart { entries: 1, bytes }),
        }
        self.entries += 1;
    }

    pub fn iter(&self) -> impl Iterator<Item = Vec<v1::StateEntry>> {
        self.parts.iter().map(decode_part)
    }

    /// Like [`Self::iter`], and frees each part when it is decoded.
    pub fn into_parts(self) -> impl Iterator<Item = Vec<v1::StateEntry>> {
        self.parts.into_iter().map(|part| decode_part(&part))
    }
}

/// Decodes what [`Parts::push`] has encoded, which cannot fail.
fn decode_part(part: &EncodedPart) -> Vec<v1::StateEntry> {
    let mut rest = part.bytes.as_slice();
    (0..part.entries)
        .filter_map(|_| v1::StateEntry::decode_length_delimited(&mut rest).ok())
        .collect()
}

/// Reads an export to its end.
pub fn read(source: impl Read) -> Result<Export, ReadError> {
    let position = Position::default();
    let input = Input::new(source, &position).map_err(ReadError::Io)?;
    let values = serde_json::Deserializer::from_reader(input).into_iter::<Box<RawValue>>();
    let mut lines = values.map(|value| {
        let value = value.map_err(not_json)?;
        let number = position.line().saturating_sub(value.get().matches('\n').count());
        position.begin_entry();
        Ok((number, parse(number, &value)))
    });
    let header = match lines.next().transpose()? {
        Some((_, Ok(Line::TurnstileExport(header)))) => check_header(header)?,
        Some((_, Err(ReadError::Invalid(problem)))) => {
            return Err(ReadError::Invalid(format!("{problem}; {NOT_AN_EXPORT}")));
        }
        Some((number, _)) => return Err(invalid(number, NOT_AN_EXPORT)),
        None => return Err(ReadError::Invalid(" is empty".to_owned())),
    };
    let mut export = Export {
        header,
        settings: Default::default(),
        pauses: Default::default(),
        charges: Default::default(),
        charged_scopes: Default::default(),
        warnings: Default::default(),
    };
    let mut last_number = 1;
    let mut title = "the header".to_owned();
    while let Some((number, line)) = lines.next().transpose()? {
        let line = line?;
        if let Line::End(End { entries }) = line {
            if let Some((number, _)) = lines.next().transpose()? {
                return Err(invalid(number, "follows the end: import one export at a time"));
            }
            return export.complete(number, entries);
        }
        last_number = number;
        title = line.title();
        export.add(number, &title, line)?;
    }
    let problem = format!("the file is cut off after this entry ({title}): export again");
    Err(invalid(last_number, &problem))
}

impl Export {
    fn add(&mut self, number: usize, title: &str, line: Line) -> Result<(), ReadError> {
        let place = || printable(&format!(", line {number} ({title})"));
        let message = line.into_message();
        let message = message.map_err(|bad| {
            ReadError::Invalid(format!("{}: {}", place(), printable(&bad.to_string())))
        })?;
        if let Some(Entry::Charges(v1::ConnectionCharges { key: Some(key), .. })) = &message.entry {
            self.charged_scopes += usize::from(!key.scope.is_empty());
        }
        if let Some(Entry::Limits(policy)) = &message.entry
            && let Ok((pattern, policy)) = parse_policy("limits", Some(policy.clone()))
        {
            self.warnings.extend(warnings::of_policy(&pattern, &policy.limits));
        }
        match message.entry {
            Some(Entry::Charges(_)) => self.charges.push(&message),
            Some(Entry::Pause(_)) => self.pauses.push(&message),
            Some(Entry::Limits(_) | Entry::Allocation(_) | Entry::Upstream(_)) | None => {
                self.settings.push(PlacedSetting { place: place(), message });
            }
        }
        Ok(())
    }

    pub const fn entries(&self) -> usize {
        self.settings.len() + self.pauses.entries + self.charges.entries
    }

    /// The export, if it has as many entries as its end states.
    fn complete(self, number: usize, stated: usize) -> Result<Self, ReadError> {
        let found = self.entries();
        if found == stated {
            return Ok(self);
        }
        let problem = format!(
            "the end states {stated} entries, but the file has {found}: export again, or correct \
             the number if you have edited the file"
        );
        Err(invalid(number, &problem))
    }
}

fn check_header(header: Header) -> Result<Header, ReadError> {
    let numbers = |release: &str| -> Vec<u64> {
        release.split(['.', '-', '+']).take(3).map_while(|part| part.parse().ok()).collect()
    };
    if header.version > VERSION || numbers(&header.release) > numbers(RELEASE) {
        let Header { version, release, .. } = header;
        let problem = format!(
            "the export is of release {release} (version {version}), which is newer than this \
             release {RELEASE} (version {VERSION}): import it with that release"
        );
        return Err(invalid(1, &problem));
    }
    if header.id.is_empty() || header.id.len().max(header.cluster.len()) > MAX_ID_BYTES {
        let problem =
            format!("the header must have an id, and its texts at most {MAX_ID_BYTES} bytes");
        return Err(invalid(1, &problem));
    }
    Ok(header)
}

fn parse(number: usize, value: &RawValue) -> Result<Line, ReadError> {
    let mut reader = serde_json::Deserializer::from_str(value.get());
    serde_path_to_error::deserialize(&mut reader).map_err(|error| {
        let path = Some(error.path().to_string()).filter(|path| path != ".");
        let field = path.map(|path| format!("{path}: ")).unwrap_or_default();
        invalid(number, &format!("{field}{}", without_position(error.inner())))
    })
}

fn not_json(error: serde_json::Error) -> ReadError {
    if error.is_io() {
        ReadError::Io(error.into())
    } else if error.is_eof() {
        invalid(error.line(), "the file is cut off within this entry: export again")
    } else {
        invalid(error.line(), &format!("not JSON: {}", without_position(&error)))
    }
}

fn without_position(error: &serde_json::Error) -> String {
    let text = error.to_string();
    text.rsplit_once(" at line ").map_or(text.as_str(), |(problem, _)| problem).to_owned()
}

fn invalid(line: usize, problem: &str) -> ReadError {
    ReadError::Invalid(format!(", line {line}: {}", printable(problem)))
}
