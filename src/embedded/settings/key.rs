//! What a row of the table says about a setting, and the names by which the sources know it.
//!
//! Promises: the key in the file determines the names of the environment variable and the flag.

use std::fmt;
use std::path::PathBuf;

use toml::Value;

use super::rule::{Syntax, shown};
use super::table::ALL;

/// The prefix of the environment variables of all settings.
pub const PREFIX: &str = "TURNSTILE_";

/// A setting whose values are parsed to `T`.
pub struct Setting<T> {
    pub key: Key,
    pub(super) read: fn(&Value) -> Option<T>,
}

/// A setting of any type.
pub type Key = &'static Row;

/// The description of a setting. Texts that do not apply to it are empty.
#[derive(Debug)]
#[cfg_attr(not(test), expect(dead_code, reason = "only the generated files have some texts"))]
pub struct Row {
    /// The key in the file.
    pub name: &'static str,
    /// Keys that stored settings files may have for it. They have no flag and no variable.
    pub(super) former_names: &'static [&'static str],
    pub help: &'static str,
    pub(super) default: fn() -> Option<Value>,
    /// The default in words, if it is no value, or depends on the machine or on other settings.
    pub(super) default_text: &'static str,
    /// When a setting without a default must be set.
    pub required: &'static str,
    /// A value in TOML, for the settings that deploy/turnstile.toml shows.
    pub(super) example: &'static str,
    /// The value as it may be printed.
    pub(super) without_secret: fn(Value) -> Value,
    pub heading: &'static str,
    pub(super) details: &'static str,
    pub syntax: Syntax,
    /// What a value must be.
    pub(super) rule: &'static str,
}

impl Row {
    pub(super) const BLANK: Self = Self {
        name: "",
        former_names: &[],
        help: "",
        default: || None,
        default_text: "",
        required: "",
        example: "",
        without_secret: |value| value,
        heading: "",
        details: "",
        syntax: Syntax::Switch,
        rule: "",
    };

    /// The default as the help and the reference state it, which is the same on all machines.
    pub fn shown_default(&self) -> Option<String> {
        match self.default_text {
            "" => (self.default)().map(|value| shown(&value).trim_matches('"').to_owned()),
            text => Some(text.to_owned()),
        }
    }
}

impl PartialEq for Row {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// All current and former keys of the file, each with its setting.
pub(super) fn names() -> impl Iterator<Item = (&'static str, Key)> {
    ALL.iter()
        .flat_map(|&key| key.former_names.iter().chain([&key.name]).map(move |name| (*name, key)))
}

/// The environment variable for a key of the file.
pub(crate) fn variable(name: &str) -> String {
    format!("{PREFIX}{}", name.to_ascii_uppercase())
}

pub fn flag(name: &str) -> String {
    format!("--{}", name.replace('_', "-"))
}

/// The kind of source of a value. Later variants override earlier ones.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    Default,
    File(PathBuf),
    Environment,
    Flag,
    /// A call of the program that embeds the node.
    Program,
}

/// Where a setting has its value from: the default, a key of the file, an environment variable, or
/// a flag. Errors name it so that the user finds it.
#[derive(Debug, Clone)]
pub struct SettingSource {
    pub key: Key,
    pub origin: Origin,
    /// The key of the setting. That of a stored file may be a former one.
    pub(super) name: &'static str,
}

impl SettingSource {
    /// The key, the variable or the flag, as the source has it.
    pub fn spelling(&self) -> String {
        let name = self.name;
        match self.origin {
            Origin::Default | Origin::File(_) | Origin::Program => name.to_owned(),
            Origin::Environment => variable(name),
            Origin::Flag => flag(name),
        }
    }
}

impl fmt::Display for SettingSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.origin {
            Origin::Default => write!(f, "{} (the default)", self.name),
            Origin::File(path) => write!(f, "{}: {}", path.display(), self.name),
            Origin::Environment | Origin::Flag | Origin::Program => f.write_str(&self.spelling()),
        }
    }
}
