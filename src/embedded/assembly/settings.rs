//! The settings with which a program starts a [`Server`](super::Server).

use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;

use super::settings_file::SettingsFile;
use crate::api::{MetricsRenderer, hex_digest};
use crate::settings::key::{flag, variable};
use crate::settings::table::{ALL, LOG, LOG_FORMAT, OTLP_ENDPOINT, THREADS};
use crate::settings::{self, EMBEDDED_DATA, Origin, Overrides, SettingsProblem, Values};
use crate::spelling::safe_message;

/// The valid settings of a [`Server`](super::Server): those of `turnstile node`, from the same
/// variables and the same file.
///
/// Some defaults differ, so that a worker runs without any setting. The public port is a free one
/// on loopback, and refuses other users of the machine. The log is in memory if the node has peers
/// or a checkpoint, and otherwise in the user's home directory, where only one program at a time
/// can have it.
///
/// `log`, `log_format`, `threads` and `otlp_endpoint` have no effect, because the logger, the
/// runtime and the tracer are those of your program.
#[derive(Debug, Clone)]
pub struct Settings {
    pub(super) values: Values,
    pub(super) file: Option<SettingsFile>,
    pub(super) warnings: Vec<String>,
    pub(super) metrics: Option<MetricsRenderer>,
    pub(super) is_for_own_user: bool,
    /// The digest of the token in [`Settings::embed`].
    pub(super) parent_token: Option<String>,
    pub(super) on_listening: Option<fn(SocketAddr, bool)>,
}

impl Settings {
    /// Reads the variables `TURNSTILE_*`, and the file that `TURNSTILE_CONFIG` names.
    ///
    /// # Errors
    /// With all problems of the settings. One is an address that other machines can reach, without
    /// TLS and roles, and without `insecure`.
    pub fn from_environment() -> Result<Self, InvalidSettings> {
        Self::builder().load()
    }

    /// Like [`Settings::from_environment`], with values that override the environment.
    pub fn builder() -> SettingsBuilder {
        SettingsBuilder(Overrides {
            is_embedded: true,
            default_data: Some(EMBEDDED_DATA),
            ..Overrides::default()
        })
    }

    /// Serves `/metrics`. `render` returns the metrics in Prometheus text format, from the recorder
    /// that your program installs before it starts the server. Give that recorder the buckets of
    /// [`METRICS`](crate::telemetry::METRICS), because the alerts and the dashboard need them.
    #[must_use]
    pub fn with_metrics(self, render: impl Fn() -> String + Send + Sync + 'static) -> Self {
        Self { metrics: Some(MetricsRenderer::new(render)), ..self }
    }

    #[doc(hidden)]
    pub fn load(overrides: Overrides) -> Result<Self, Vec<SettingsProblem>> {
        let mut loaded = settings::load(&overrides, &settings::environment());
        if overrides.is_embedded {
            let of_host = [LOG.key, LOG_FORMAT.key, THREADS.key, OTLP_ENDPOINT.key];
            let sources = loaded.reported.iter().map(|setting| &setting.source);
            let ignored = sources
                .filter(|source| of_host.contains(&source.key) && source.origin != Origin::Default);
            loaded.warnings.extend(ignored.map(|source| {
                format!("{source} has no effect in a node that runs inside another program")
            }));
        }
        let is_embedded = overrides.is_embedded;
        let file = SettingsFile::of(overrides, &loaded);
        let values = loaded.settings?;
        let warnings = loaded.warnings;
        let mut settings = Self {
            values,
            file,
            warnings,
            metrics: None,
            is_for_own_user: false,
            parent_token: None,
            on_listening: None,
        };
        if is_embedded {
            settings.embed(None);
        }
        Ok(settings)
    }

    /// For the node of one program. Each port that nothing else protects refuses other users.
    /// `token` admits that program even after it has changed its user, as servers do.
    #[doc(hidden)]
    pub fn embed(&mut self, token: Option<&str>) {
        let Values { security, node, .. } = &mut self.values;
        self.is_for_own_user = security.access_file.is_none() && !security.is_insecure;
        self.parent_token = token.map(|token| hex_digest(token.as_bytes()));
        if let Some(cluster) = &mut node.cluster {
            cluster.is_for_own_user = cluster.is_unprotected();
        }
    }

    #[doc(hidden)]
    pub const fn values(&mut self) -> &mut Values {
        &mut self.values
    }

    /// For callers that do not wait for the start. `announce` gets the public address once it is
    /// bound, and whether it has TLS.
    #[doc(hidden)]
    pub const fn announce_early(&mut self, announce: fn(SocketAddr, bool)) {
        self.on_listening = Some(announce);
    }

    /// For the node that the programs of one user share. It refuses other users, and counts the
    /// time for which it was down.
    #[doc(hidden)]
    pub const fn share_with_own_user(&mut self) {
        self.is_for_own_user = true;
        self.values.node.counts_downtime = true;
    }
}

/// Settings that a program states itself. They override the environment, as flags do.
#[derive(Debug, Clone)]
#[must_use]
pub struct SettingsBuilder(Overrides);

impl SettingsBuilder {
    /// Names the settings file, in place of `TURNSTILE_CONFIG`. The server follows its changes.
    pub fn file(mut self, path: impl Into<PathBuf>) -> Self {
        self.0.config = Some(path.into());
        self
    }

    /// Sets a setting by its key in the file, such as `peer_listen`. The value is written as in a
    /// variable, so commas separate the entries of a list.
    pub fn set(mut self, key: &str, value: impl fmt::Display) -> Self {
        self.0.texts.insert(key.to_owned(), value.to_string());
        self
    }

    /// Reads the environment and the file, and checks all settings. The access file and the files
    /// for TLS are read when the server starts.
    ///
    /// # Errors
    /// With all problems of the settings.
    pub fn load(self) -> Result<Settings, InvalidSettings> {
        Settings::load(self.0)
            .map_err(|problems| InvalidSettings(problems.iter().map(without_flags).collect()))
    }
}

/// The text of a problem, with variables in place of the flags that only `turnstile node` has.
fn without_flags(problem: &SettingsProblem) -> String {
    let text = problem.to_string();
    let mut words = text.split(' ').peekable();
    let mut changed = String::new();
    while let Some(word) = words.next() {
        let name = word.trim_end_matches([',', ';']);
        let key = ALL.iter().find(|key| flag(key.name) == name);
        changed += &key.map_or(word.to_owned(), |key| word.replacen(name, &variable(key.name), 1));
        if let Some(next) = words.peek() {
            // A placeholder, as in `--data DIRECTORY`.
            let is_value = key.is_some() && name == word && next.starts_with(char::is_uppercase);
            changed.push(if is_value { '=' } else { ' ' });
        }
    }
    safe_message(&changed)
}

/// All problems of the settings, one on each line.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", .0.join("\n"))]
pub struct InvalidSettings(Vec<String>);

impl InvalidSettings {
    /// The problems. Each names the source of a setting, its value and the rule.
    pub fn problems(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }
}

/// `main` prints the error that it returns in this form, so it is the one for people.
impl fmt::Debug for InvalidSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
