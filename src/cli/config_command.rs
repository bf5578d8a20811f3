//! `turnstile config`: checks or shows the settings with which a node would run, without starting
//! it.

use std::io::{self, Write as _};

use clap::{Args, Subcommand};
use serde_json::{Map, Value, json};

use super::secrets::hide_in_json;
use super::setting_flags::{self, SettingsArgs};
use super::table::columns;
use crate::api::Access;
use crate::security::TlsServer;
use crate::settings::{self, Loaded, Origin, ReportedSetting, SettingsProblem, Values};
use crate::spelling::{Redacted, safe_message};

/// The subcommands of `turnstile config`.
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Check the settings; print all errors and return exit code 2 if there are any
    #[command(
        after_help = setting_flags::SOURCES,
        after_long_help = setting_flags::sources_and_examples(&["turnstile config check --config \
                                                            node.toml"])
    )]
    Check(CheckArgs),
    /// Print each setting with its value and source
    #[command(
        after_help = setting_flags::SOURCES,
        after_long_help = setting_flags::sources_and_examples(&["turnstile config show --config \
                                                            node.toml"])
    )]
    Show(ShowArgs),
}

/// Flags of `turnstile config check`.
#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// Skip the access file, the checkpoint and the files for TLS, which may exist only where the
    /// node runs
    #[arg(long)]
    no_files: bool,
    #[command(flatten)]
    settings: SettingsArgs,
}

/// Flags of `turnstile config show`.
#[derive(Debug, Args)]
pub(crate) struct ShowArgs {
    /// Print a JSON object instead of a table
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    settings: SettingsArgs,
}

/// The error of `turnstile config`.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConfigError {
    #[error("the settings have {} errors", problems.len())]
    Invalid { problems: Vec<SettingsProblem> },
    #[error("cannot write to standard output")]
    Write {
        #[source]
        source: io::Error,
    },
}

/// Runs a subcommand.
///
/// # Errors
/// See [`ConfigError`].
pub(crate) fn run(command: ConfigCommand) -> Result<(), ConfigError> {
    let (text, loaded) = match command {
        ConfigCommand::Check(args) => {
            let mut loaded = settings::load(&args.settings.0, &settings::environment());
            let checked = loaded.settings.as_ref().ok().filter(|_| !args.no_files);
            let problems = checked.map(problems_of_files).unwrap_or_default();
            if !problems.is_empty() {
                loaded.settings = Err(problems);
            }
            (loaded.settings.as_ref().map_or("", |_| "ok\n").to_owned(), loaded)
        }
        ConfigCommand::Show(args) => {
            let mut loaded = settings::load(&args.settings.0, &settings::environment());
            for ReportedSetting { value, .. } in &mut loaded.reported {
                let hide = |text: &str| Redacted::long(text).unescaped();
                *value = value.take().map(|value| hide_in_json(value, hide));
            }
            (if args.json { object(&loaded) } else { table(&loaded) }, loaded)
        }
    };
    for warning in &loaded.warnings {
        super::admin::warn(warning);
    }
    let mut stdout = io::stdout().lock();
    stdout
        .write_all(text.as_bytes())
        .and_then(|()| stdout.flush())
        .map_err(|source| ConfigError::Write { source })?;
    loaded.settings.map(|_| ()).map_err(|problems| ConfigError::Invalid { problems })
}

/// Reads the files that a node would read when it starts.
fn problems_of_files(values: &Values) -> Vec<SettingsProblem> {
    let Values { security, node, .. } = values;
    let access = security.access_file.as_ref().and_then(|path| Access::from_file(path).err());
    let tls = match node.cluster.as_ref().and_then(|cluster| cluster.tls.as_ref()) {
        Some(peers) => peers.load().err(),
        None => security.tls.as_ref().and_then(|files| TlsServer::new(files, None).err()),
    };
    access
        .into_iter()
        .chain(tls)
        .map(SettingsProblem::from)
        .chain(values.problem_of_checkpoint())
        .collect()
}

fn table(loaded: &Loaded) -> String {
    let cells = |setting: &ReportedSetting| {
        vec![setting.source.key.name.to_owned(), value(setting), source(setting)]
    };
    columns(loaded.reported.iter().map(cells), 3)
}

fn object(loaded: &Loaded) -> String {
    let rows = loaded.reported.iter().map(|setting| {
        let key = setting.source.key;
        let name = setting.source.spelling();
        let mut row = match &setting.source.origin {
            Origin::Default => json!({ "source": "default" }),
            Origin::File(path) => json!({ "source": "file", "name": path.to_string_lossy() }),
            Origin::Environment => json!({ "source": "environment", "name": name }),
            Origin::Flag | Origin::Program => json!({ "source": "flag", "name": name }),
        };
        if let Value::Object(row) = &mut row {
            row.insert("value".to_owned(), setting.value.clone().unwrap_or(Value::Null));
            if let Some(winner) = &setting.overruled_by {
                row.insert("overruledBy".to_owned(), winner.to_string().into());
            }
        }
        (key.name.to_owned(), row)
    });
    let settings = Value::Object(rows.collect::<Map<String, Value>>());
    format!("{settings:#}\n")
}

fn value(setting: &ReportedSetting) -> String {
    match &setting.value {
        None => "-".to_owned(),
        // Escape control characters, because a file must not control the terminal.
        Some(Value::String(text)) => {
            text.escape_debug().to_string().replace("\\\"", "\"").replace("\\'", "'")
        }
        Some(other) => safe_message(&other.to_string()),
    }
}

fn source(setting: &ReportedSetting) -> String {
    let name = setting.source.spelling();
    let source = match &setting.source.origin {
        Origin::Default => "default".to_owned(),
        Origin::File(path) => format!("file {}", path.display()),
        Origin::Environment => format!("environment {name}"),
        Origin::Flag | Origin::Program => format!("flag {name}"),
    };
    match &setting.overruled_by {
        Some(winner) => format!("{source}, overridden by {winner}"),
        None => source,
    }
}
