//! Collects what the file and the environment set.
//!
//! Promises: only known settings are collected. All other names become problems or warnings.
//!
//! Must not: validate values. They stay as they are, so that errors can show them.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use toml::Value;

use super::NODES_VARIABLE;
use super::declared::{PAUSES, TABLES};
use super::key::{Origin, PREFIX, SettingSource, names, variable};
use super::rule::Syntax;
use super::table::ALL;
use super::upstreams::PRESET;
use super::{MAX_PROBLEMS, Reader, SettingsProblem};
use crate::spelling::{Redacted, path, unquoted};

/// The variable with the path of the settings file. Like [`NODES_VARIABLE`], it is not a setting.
pub const FILE_VARIABLE: &str = "TURNSTILE_CONFIG";
/// The variable with the token of client commands.
const TOKEN_VARIABLE: &str = "TURNSTILE_TOKEN";
/// The variable with the program that clients in other languages start.
const BIN_VARIABLE: &str = "TURNSTILE_BIN";
/// The variables that are no settings.
const OTHER_VARIABLES: [&str; 4] = [FILE_VARIABLE, NODES_VARIABLE, TOKEN_VARIABLE, BIN_VARIABLE];
/// The prefix of the variables that control the tests of this project.
const TEST_PREFIX: &str = "TURNSTILE_TEST_";
/// How similar a name must be to a known one to be suggested, from 0 to 1.
const MIN_SIMILARITY: f64 = 0.75;
/// A longer name resembles no known one, and would take long to compare.
const MAX_MISSPELT_BYTES: usize = 64;
const HARD_SPACE: &str = "the line has a non-breaking space, as text from a web page can: type a \
                          plain space in its place";

/// The value that one source has for a setting.
pub(super) type Given = (SettingSource, Value);

/// Whether a space that is not ASCII explains the error that follows `before`.
fn is_at_hard_space(text: &str, before: &str) -> bool {
    let is_hard = |space: char| space.is_whitespace() && !space.is_ascii();
    let line_start = before.rfind('\n').map_or(0, |end| end + 1);
    let line = text.get(line_start..).unwrap_or_default();
    // Strings and comments may have such spaces.
    let code = line.split(['\n', '"', '\'', '#']).next().unwrap_or_default();
    let at_error = text.get(before.len()..).unwrap_or_default();
    code.contains(is_hard) || at_error.starts_with(is_hard)
}

impl Reader {
    pub(super) fn add_file(&mut self, path: &Path, text: &str) {
        let table = text.parse::<toml::Table>().map_err(|error| {
            let before = text.get(..error.span().map_or(0, |span| span.start)).unwrap_or(text);
            self.problems.push(SettingsProblem::NotToml {
                path: path.to_owned(),
                line: before.split('\n').count(),
                column: before.rsplit('\n').next().map_or(0, str::len) + 1,
                reason: if is_at_hard_space(text, before) {
                    HARD_SPACE.to_owned()
                } else {
                    error.message().replace('\n', ", ")
                },
            });
        });
        for (name, mut value) in table.unwrap_or_default() {
            let path = path.to_owned();
            if let Some((name, key)) = names().find(|(known, _)| *known == name) {
                self.given.push((SettingSource { key, origin: Origin::File(path), name }, value));
            } else if TABLES.contains(&name.as_str()) {
                if name == PAUSES {
                    dates_to_text(&mut value);
                }
                self.tables.insert(name, (path, value));
            } else if name == PRESET {
                self.problems.push(SettingsProblem::LoosePreset { path });
            } else if self.problems.len() <= MAX_PROBLEMS {
                let suggestion = suggestion(&name, ALL.iter().map(|key| key.name).chain(TABLES));
                let name = Redacted::new(&name);
                self.problems.push(SettingsProblem::UnknownKey { path, name, suggestion });
            }
        }
    }

    pub(super) fn add_variable(&mut self, name: &str, value: &OsString) {
        if !name.starts_with(PREFIX)
            || name.starts_with(TEST_PREFIX)
            || OTHER_VARIABLES.contains(&name)
        {
            return;
        }
        let known = names().find(|(known, _)| variable(known) == name);
        let is_list = known.is_some_and(|(_, key)| matches!(key.syntax, Syntax::List(_)));
        match (known, value.to_str().map(unquoted)) {
            // Templates leave unused variables empty. An empty list overrides that of the file.
            (_, Some("")) if !is_list => {}
            // To ignore the variable of a former key would lose the bound that it sets.
            (Some((former, key)), _) if former != key.name => {
                let name = Redacted::new(name);
                let suggestion = variable(key.name);
                self.problems.push(SettingsProblem::UnknownVariable { name, suggestion });
            }
            (Some((name, key)), Some(text)) => {
                let source = SettingSource { key, origin: Origin::Environment, name };
                self.given.push((source, key.syntax.value_of(text)));
            }
            (Some((_, key)), None) => {
                let value = (key.without_secret)(format!("{value:?}").into());
                let name = name.to_owned();
                let value = Redacted::new(value.as_str().unwrap_or_default());
                self.problems.push(SettingsProblem::NotUtf8 { name, value });
            }
            (None, text) if is_service_link(name, text.unwrap_or_default()) => {}
            (None, _) => {
                let known = ALL.iter().map(|key| variable(key.name));
                let meant = suggestion(name, known.chain(OTHER_VARIABLES.map(str::to_owned)));
                let name = Redacted::new(name);
                match meant {
                    Some(suggestion) => {
                        self.problems.push(SettingsProblem::UnknownVariable { name, suggestion });
                    }
                    // Other products have variables with this prefix.
                    None => self.warnings.push(format!(
                        "{name} in the environment is not a setting, and is ignored"
                    )),
                }
            }
        }
    }

    /// Warns of the former keys in a stored file. Both keys of a setting in one file are an error,
    /// because neither of them is stronger.
    pub(super) fn check_former_names(&mut self) {
        let all: Vec<SettingSource> = self.given.iter().map(|(source, _)| source.clone()).collect();
        self.given.retain(|(former, _)| {
            if former.name == former.key.name {
                return true;
            }
            let has_both = all
                .iter()
                .any(|source| source.name == former.key.name && source.origin == former.origin);
            if has_both {
                self.problems.push(SettingsProblem::TwoNames { former: former.clone() });
            } else {
                let current = former.key.name;
                self.warnings.push(format!("{former} has a new name; rename it to {current}"));
            }
            !has_both
        });
    }
}

/// Replaces the dates of TOML by their text, because entries are parsed as JSON, which has none.
fn dates_to_text(value: &mut Value) {
    if let Value::Datetime(date) = value {
        *value = date.to_string().into();
    } else if let Value::Table(table) = value {
        for (_, inner) in table {
            dates_to_text(inner);
        }
    }
}

/// The path of the settings file, if the environment sets it.
pub(super) fn file_variable(environment: &BTreeMap<OsString, OsString>) -> Option<PathBuf> {
    let value = environment.get(&OsString::from(FILE_VARIABLE))?;
    match value.to_str().map(unquoted) {
        Some("") => None,
        text => Some(text.and_then(|text| path(text).ok()).unwrap_or_else(|| value.into())),
    }
}

/// Whether Kubernetes set this variable. It adds the addresses of services to each pod, and a
/// service may be named "turnstile".
fn is_service_link(name: &str, value: &str) -> bool {
    name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || name.contains("_PORT_")
        || (name.ends_with("_PORT") && value.contains("://"))
}

/// The known name that `name` is probably meant to be.
pub(super) fn suggestion<N: AsRef<str>>(name: &str, known: impl Iterator<Item = N>) -> Option<N> {
    if name.len() > MAX_MISSPELT_BYTES {
        return None;
    }
    // Without the common prefix, which would make all variables similar.
    let bare = |text: &str| {
        let text = text.to_ascii_lowercase().replace('-', "_");
        text.strip_prefix("turnstile_").unwrap_or(&text).to_owned()
    };
    let similarity =
        |known: &N| strsim::normalized_damerau_levenshtein(&bare(name), &bare(known.as_ref()));
    let likely = known.map(|known| (similarity(&known), known));
    let likely = likely.filter(|(similarity, _)| *similarity >= MIN_SIMILARITY);
    likely.max_by(|left, right| left.0.total_cmp(&right.0)).map(|(_, known)| known)
}
