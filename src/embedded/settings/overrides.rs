//! The strongest source of settings: the flags of the program, or the calls of one that embeds a
//! node.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::key::{Key, Origin, SettingSource};
use super::source::{Given, suggestion};
use super::table::{ALL, LISTEN, MEMORY, TLS_CA, TLS_CERT, TLS_KEY};
use super::{Reader, SettingsProblem};
use crate::spelling::{Redacted, path};

/// The [`Overrides::default_data`] of embedded nodes, in every language.
pub const EMBEDDED_DATA: &str = "embedded.data";

/// Settings that override all other sources. Their values stay text, because the values of all
/// sources are parsed in one place.
#[derive(Clone, Default)]
pub struct Overrides {
    pub config: Option<PathBuf>,
    /// By the key of the file.
    pub texts: BTreeMap<String, String>,
    /// Whether a program that embeds the node has set them, rather than flags.
    pub is_embedded: bool,
    /// Set if the node runs without a setting for its log. That log is in memory if the node has
    /// peers or a checkpoint, and otherwise in the user's directory with this name.
    pub default_data: Option<&'static str>,
}

/// Shows no values, because that of a proxy may have a password.
impl std::fmt::Debug for Overrides {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let config = &self.config;
        let keys = self.texts.keys();
        f.debug_struct("Overrides").field("config", config).field("keys", &keys).finish()
    }
}

impl Overrides {
    /// The flags for the CA, the certificate and its key.
    pub fn tls_files(&self) -> [Option<PathBuf>; 3] {
        [TLS_CA, TLS_CERT, TLS_KEY].map(|file| {
            self.texts.get(file.key.name).map(|text| path(text).unwrap_or_else(|_| text.into()))
        })
    }

    /// The settings file, and what has named it.
    pub(super) fn file(&self) -> Option<(&'static str, PathBuf)> {
        let named_by = if self.is_embedded { "the settings file" } else { "--config" };
        Some((named_by, self.config.clone()?))
    }

    /// The defaults in which an embedded node differs: it runs without any setting, also beside
    /// other workers on the same machine.
    pub(super) fn defaults(&self) -> Vec<Given> {
        let default = |(key, text): (Key, &str)| {
            let source = SettingSource { key, origin: Origin::Default, name: key.name };
            (source, key.syntax.value_of(text))
        };
        let listen = self.is_embedded.then_some((LISTEN.key, "127.0.0.1:0"));
        let memory = self.default_data.map(|_| (MEMORY.key, "true"));
        listen.into_iter().chain(memory).map(default).collect()
    }
}

impl Reader {
    pub(super) fn add_overrides(&mut self, overrides: &Overrides) {
        let origin = if overrides.is_embedded { Origin::Program } else { Origin::Flag };
        for &key in ALL {
            let name = key.name;
            let Some(text) = overrides.texts.get(name) else { continue };
            let source = SettingSource { key, origin: origin.clone(), name };
            self.given.push((source, key.syntax.value_of(text)));
        }
        for name in overrides.texts.keys().filter(|name| ALL.iter().all(|key| key.name != *name)) {
            let suggestion = suggestion(name, ALL.iter().map(|key| key.name));
            self.problems
                .push(SettingsProblem::UnknownName { name: Redacted::new(name), suggestion });
        }
    }
}
