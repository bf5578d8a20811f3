//! `turnstile import`.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use serde_json::json;
use tonic::Code;

use super::{StateError, fetch_page};
use crate::admin::{self, CommandError, Nodes, NodesArgs, call_first_available, json_line};
use crate::engine::accounting::ledger::{MAX_POLICIES, MAX_RESOURCES, MAX_UPSTREAMS};
use crate::export::input::{MAX_FILE_BYTES, too_large};
use crate::export::reader::{self, Export, Parts, PlacedSetting, ReadError};
use crate::wire::v1;
use crate::wire::v1::state_entry::Entry;
use crate::wire::v1::state_service_client::StateServiceClient;

/// Flags of `turnstile import`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile import state.jsonl
  gunzip < state.jsonl.gz | turnstile import -")]
pub(crate) struct ImportArgs {
    /// The output of `turnstile export`, or - for standard input
    #[arg(value_name = "FILE", value_parser = crate::spelling::path)]
    file: PathBuf,
    /// Print a JSON object instead of text
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    nodes: NodesArgs,
}

/// Checks a whole export, and then merges it into the cluster.
///
/// # Errors
/// If the file is invalid, or no node serves a part of it.
pub(crate) async fn import(args: ImportArgs) -> Result<(), StateError> {
    let ImportArgs { file: path, json, nodes } = args;
    let nodes = nodes.resolve()?;
    let is_input = path.as_os_str() == "-";
    let file = if is_input { "standard input".to_owned() } else { path.display().to_string() };
    let read = if is_input {
        reader::read(io::stdin().lock())
    } else {
        open(&path).map_err(ReadError::Io).and_then(reader::read)
    };
    let export = match read {
        Ok(export) => export,
        Err(ReadError::Io(source)) => return Err(StateError::Unreadable { path, source }),
        Err(ReadError::Invalid(problem)) => return Err(StateError::Invalid { file, problem }),
    };
    let mut settings = Parts::default();
    for setting in &export.settings {
        settings.push(&setting.message);
    }
    let problem = match refused_setting(&nodes, &export, &settings).await? {
        None => setting_without_room(&nodes, &export).await?,
        problem => problem,
    };
    if let Some(problem) = problem {
        return Err(StateError::Invalid { file, problem });
    }
    let total = export.entries();
    let mut done = 0;
    let mut skipped = 0;
    let mut warnings = Vec::new();
    let mut of_upstreams = Vec::new();
    // Pauses come first, because callers may be served meanwhile.
    for entries in export.pauses.iter().chain(settings.iter()).chain(export.charges.iter()) {
        let count = entries.len();
        let request = request(&export, entries);
        let is_upstream = |entry: &v1::StateEntry| matches!(entry.entry, Some(Entry::Upstream(_)));
        let has_upstreams = request.entries.iter().any(is_upstream);
        let response = match send(&nodes, request).await {
            Ok(response) => response,
            Err(source @ CommandError::Refused { .. }) if done == 0 => return Err(source.into()),
            Err(source) => return Err(StateError::Interrupted { done, total, source }),
        };
        done += count;
        skipped += u64::from(response.skipped);
        if has_upstreams {
            of_upstreams.extend(response.warnings);
        } else {
            // They are about the cluster, so the last ones include the earlier.
            warnings = response.warnings;
        }
    }
    for warning in export.warnings.iter().chain(&of_upstreams).chain(&warnings) {
        admin::warn(warning);
    }
    Ok(admin::write(&summary(&export, skipped, json)?)?)
}

fn open(path: &Path) -> io::Result<File> {
    let file = File::open(path)?;
    if file.metadata()?.len() > MAX_FILE_BYTES { Err(too_large()) } else { Ok(file) }
}

fn request(export: &Export, entries: Vec<v1::StateEntry>) -> v1::ImportStateRequest {
    let export_id = export.header.id.clone();
    let cluster = export.header.cluster.clone();
    v1::ImportStateRequest { export_id, cluster, entries, validate_only: false }
}

async fn send(
    nodes: &Nodes,
    request: v1::ImportStateRequest,
) -> Result<v1::ImportStateResponse, CommandError> {
    let sent = call_first_available(nodes, request, async |channel, request| {
        StateServiceClient::new(channel).import_state(request).await
    });
    sent.await
}

/// The problem of the first setting that a node refuses, such as an upstream on a private host.
async fn refused_setting(
    nodes: &Nodes,
    export: &Export,
    settings: &Parts,
) -> Result<Option<String>, CommandError> {
    let mut first = 0;
    for entries in settings.iter() {
        let count = entries.len();
        let checked = v1::ImportStateRequest { validate_only: true, ..request(export, entries) };
        if let Err(error) = send(nodes, checked).await {
            let CommandError::Refused { code: Code::InvalidArgument, reason, .. } = &error else {
                return Err(error);
            };
            // The reason begins with the path of the field.
            let problem = reason.strip_prefix("entries[").and_then(|rest| {
                let (index, rule) = rest.split_once("].")?;
                let setting = export.settings.get(first + index.parse::<usize>().ok()?)?;
                Some(format!("{}: {rule}", setting.place))
            });
            return problem.map(Some).ok_or(error);
        }
        first += count;
    }
    Ok(None)
}

/// The problem of the first setting with which the cluster would have too many of its kind.
async fn setting_without_room(
    nodes: &Nodes,
    export: &Export,
) -> Result<Option<String>, CommandError> {
    let mut names = Names::default();
    let mut page_token = String::new();
    while !export.settings.is_empty() {
        let request = v1::ExportStateRequest { page_token, ..Default::default() };
        let page = fetch_page(nodes, request).await?;
        // Settings come first, and share no page with other entries.
        let settings = page.entries.iter().filter_map(|entry| names.add(entry)).count();
        if settings == 0 || page.next_page_token.is_empty() {
            break;
        }
        page_token = page.next_page_token;
    }
    Ok(export.settings.iter().find_map(|PlacedSetting { place, message }| {
        let KindCount { count, max } = names.add(message)?;
        (count > max).then(|| {
            format!(
                "{place}: the cluster would have more than {max} of this kind: delete some first"
            )
        })
    }))
}

/// The names of settings, by their kind.
#[derive(Debug, Default)]
struct Names {
    limits: BTreeSet<SettingName>,
    allocations: BTreeSet<SettingName>,
    upstreams: BTreeSet<String>,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct SettingName {
    platform: String,
    connection: String,
    scope: String,
}

/// How many settings of one kind there are, and how many there may be.
struct KindCount {
    count: usize,
    max: usize,
}

impl Names {
    /// Adds a setting. Returns the count of its kind.
    fn add(&mut self, entry: &v1::StateEntry) -> Option<KindCount> {
        match entry.entry.as_ref()? {
            Entry::Limits(policy) => {
                let v1::LimitPattern { platform, connection, scope } = policy.pattern.clone()?;
                self.limits.insert(SettingName { platform, connection, scope });
                Some(KindCount { count: self.limits.len(), max: MAX_POLICIES })
            }
            Entry::Allocation(sharing) => {
                let v1::ConnectionKey { platform, connection, .. } = sharing.key.clone()?;
                self.allocations.insert(SettingName { platform, connection, scope: String::new() });
                Some(KindCount { count: self.allocations.len(), max: MAX_RESOURCES })
            }
            Entry::Upstream(upstream) => {
                self.upstreams.insert(upstream.name.clone());
                Some(KindCount { count: self.upstreams.len(), max: MAX_UPSTREAMS })
            }
            Entry::Pause(_) | Entry::Charges(_) => None,
        }
    }
}

fn summary(export: &Export, skipped: u64, is_json: bool) -> Result<String, CommandError> {
    let settings = export.settings.len();
    let pauses = export.pauses.entries;
    let charges = export.charges.entries;
    if is_json {
        return json_line(&json!({
            "settings": settings, "pauses": pauses, "charges": charges, "skipped": skipped,
        }));
    }
    let scopes = export.charged_scopes;
    let connections = charges - export.charged_scopes;
    let scopes = if scopes > 0 { format!(", scopes with charges {scopes}") } else { String::new() };
    let mut text = format!(
        "imported: settings {settings}, pauses {pauses}, connections with charges \
         {connections}{scopes}\n"
    );
    if skipped > 0 {
        text += &format!(
            "left out: {skipped} of these, which a warning names, the cluster has already, or a \
             settings file has declared; check that the cluster's own file declares the last\n"
        );
    }
    Ok(text)
}
