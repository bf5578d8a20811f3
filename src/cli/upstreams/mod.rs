//! `turnstile upstreams`: registers, shows and deletes the platforms to which the gateway forwards
//! requests.

mod flags;
#[cfg(test)]
mod page;
mod route;

use std::time::Duration;

use serde_json::json;

use self::flags::UpstreamFlags;
use super::admin::{self, CommandError, NodesArgs, call_first_available, json_line, printable};
use super::table::{Row, table};
use crate::engine::accounting::ledger::UpstreamName;
use crate::gateway::{
    JsonNamedUpstream, JsonUpstreamSet, JsonUpstreams, Upstream, clarify_routes, parse_upstream,
    without_keys,
};
use crate::settings::presets;
use crate::spelling::{Redacted, without_secrets};
use crate::wire::fields::BadField;
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;

/// The largest list: 1,000 upstreams of 16 KiB.
const MAX_LIST_BYTES: usize = 32 << 20;

/// The subcommands of `turnstile upstreams`.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum UpstreamsCommand {
    /// Register an upstream, or replace its definition
    Set(Box<SetArgs>),
    /// Show an upstream; exit code 1 if it is not registered
    #[command(after_long_help = "Example:\n  turnstile upstreams get openai")]
    Get(NameArgs),
    /// Show all upstreams
    #[command(after_long_help = "Example:\n  turnstile upstreams list")]
    List(ListArgs),
    /// Delete an upstream; exit code 1 if it is not registered
    #[command(after_long_help = "Example:\n  turnstile upstreams delete openai")]
    Delete(NameArgs),
}

/// Flags of `turnstile upstreams set`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile upstreams set openai --preset openai
  turnstile upstreams set github --preset github --follow
  turnstile upstreams set crm --url https://crm.example.com --limit 500/60s --limit-by credential
  turnstile upstreams set crm --url https://crm.example.com --limit 50/1s --route '/all cost=9'
  turnstile upstreams set crm --url https://crm.example.com --scope 'user=5/1s by=credential'")]
pub(crate) struct SetArgs {
    /// Name in the paths of the gateway: /proxy/NAME/
    #[arg(value_name = "NAME", value_parser = name)]
    name: UpstreamName,
    /// Start from the URL and the documented limits of a platform; other flags override them
    #[arg(long, value_name = "PLATFORM", value_parser = presets::names())]
    preset: Option<String>,
    /// Take the counts and remainders of the limits from the platform's responses
    #[arg(long)]
    follow: bool,
    #[command(flatten)]
    fields: UpstreamFlags,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// Flags of a command about one upstream.
#[derive(Debug, clap::Args)]
pub(crate) struct NameArgs {
    /// Name of the upstream
    #[arg(value_name = "NAME", value_parser = name)]
    name: UpstreamName,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// Flags of `turnstile upstreams list`.
#[derive(Debug, clap::Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object instead of a table
    #[arg(long)]
    json: bool,
}

fn name(text: &str) -> Result<UpstreamName, String> {
    UpstreamName::new(text).map_err(|invalid| invalid.to_string())
}

/// Runs a subcommand at the first node that can serve it.
///
/// # Errors
/// [`CommandError`] if no node can, or if the upstream does not exist.
pub(crate) async fn run(command: UpstreamsCommand) -> Result<(), CommandError> {
    match command {
        UpstreamsCommand::Set(args) => set(*args).await,
        UpstreamsCommand::Get(args) => get(args).await,
        UpstreamsCommand::List(args) => list(args).await,
        UpstreamsCommand::Delete(args) => delete(args).await,
    }
}

async fn set(args: SetArgs) -> Result<(), CommandError> {
    let SetArgs { name, preset, follow, fields, nodes, json } = args;
    let UpstreamFlags(fields) = fields;
    let nodes = nodes.resolve()?;
    let preset = preset.as_deref().and_then(presets::preset);
    let source = preset.as_ref().filter(|_| !fields.has_limits() && !follow).map(|preset| {
        format!("the limits are those of {}: compare them with your account\n", preset.source)
    });
    let own_routes = fields.0.routes.len();
    let reported = preset.as_ref().map(|preset| preset.reported.clone());
    let mut fields = match preset {
        Some(preset) => preset.with(fields),
        None => fields,
    };
    if follow {
        let invalid =
            |why| CommandError::InvalidFlags { reason: format!("--follow is set, but {why}") };
        fields = fields.following(reported.as_deref()).map_err(invalid)?;
    }
    if !fields.has_url() {
        let reason = "--url is required, because no preset gives it: see `turnstile upstreams set \
                      --help`";
        return Err(CommandError::InvalidFlags { reason: reason.to_owned() });
    }
    let mut message = fields.into_message(name.as_str());
    let warnings = clarify_routes(&mut message);
    let describe = |bad: &BadField| in_flags(bad, &message, own_routes);
    let (_, upstream) = parse_upstream(message.clone())
        .map_err(|bad| CommandError::InvalidFlags { reason: describe(&bad) })?;
    let warnings: Vec<String> = warnings.iter().map(describe).collect();
    let request = v1::SetUpstreamRequest { upstream: Some(message) };
    let set = call_first_available(&nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).set_upstream(request).await
    });
    let v1::SetUpstreamResponse { has_replaced } = set.await?;
    for warning in &warnings {
        admin::warn(warning);
    }
    if let Some(warning) = upstream.batching.as_ref().and_then(|batching| batching.format.warning())
    {
        admin::warn(&warning.replace("expands_ids", "--batching-expands-ids"));
    }
    admin::write(&if json {
        json_line(&JsonUpstreamSet { has_replaced, warnings })?
    } else {
        let before = if has_replaced { ", replacing the previous definition" } else { "" };
        let url = without_keys(&upstream.url);
        let limits = limits(&upstream);
        let source = source.unwrap_or_default();
        format!("/proxy/{name}/ forwards to {url}; limits: {limits}{before}\n{source}")
    })
}

/// Words a field's problem with its flag. The routes after `own_routes` are those of a preset.
fn in_flags(bad: &BadField, upstream: &v1::Upstream, own_routes: usize) -> String {
    let BadField { field, rule } = bad;
    let item_of = |list: &str| {
        let (index, field) = field.strip_prefix(list)?.strip_prefix('[')?.split_once("].")?;
        Some((index.parse::<usize>().ok()?, flags::flag_name(field)))
    };
    let of_scope = item_of("scopes").and_then(|(index, field)| {
        Some(format!("--scope {}: {field}", Redacted::new(&upstream.scopes.get(index)?.name)))
    });
    let flag = match item_of("routes") {
        Some((index, field)) if index < own_routes => {
            format!("--route number {}: {field}", index + 1)
        }
        Some((_, field)) => format!("a route of --preset: {field}"),
        None => of_scope.unwrap_or_else(|| format!("--{}", flags::flag_name(field))),
    };
    format!("{flag}: {rule}")
}

async fn get(args: NameArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let request = v1::GetUpstreamRequest { name: args.name.to_string() };
    let upstream = call_first_available(&nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).get_upstream(request).await
    });
    let (name, upstream) = parse_upstream(upstream.await?.upstream.unwrap_or_default())?;
    admin::write(&if args.json {
        json_line(&JsonNamedUpstream::new(&name, &upstream))?
    } else {
        details(&name, &upstream)
    })
}

async fn list(args: ListArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let request = v1::ListUpstreamsRequest {};
    let listed = call_first_available(&nodes, request, async |channel, request| {
        let client = AdminServiceClient::new(channel);
        client.max_decoding_message_size(MAX_LIST_BYTES).list_upstreams(request).await
    });
    let upstreams = listed.await?.upstreams.into_iter().map(parse_upstream);
    let upstreams = upstreams.collect::<Result<Vec<_>, _>>()?;
    admin::write(&if args.json {
        let objects = upstreams.iter().map(|(name, one)| JsonNamedUpstream::new(name, one));
        json_line(&JsonUpstreams { upstreams: objects.collect() })?
    } else if upstreams.is_empty() {
        "no upstreams are registered: see `turnstile upstreams set --help`\n".to_owned()
    } else {
        let row = |(name, upstream): &(UpstreamName, Upstream)| {
            let connections = connections(name, upstream);
            let url = printable(&upstream.url);
            Row::Full([name.to_string(), url, limits(upstream), connections])
        };
        let rows: Vec<Row<4>> = upstreams.iter().map(row).collect();
        table(["name", "url", "limits", "connections"], 4, &rows)
    })
}

async fn delete(args: NameArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let request = v1::DeleteUpstreamRequest { name: args.name.to_string() };
    let deleted = call_first_available(&nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).delete_upstream(request).await
    });
    deleted.await?;
    admin::write(&if args.json {
        json_line(&json!({ "name": args.name.as_str(), "deleted": true }))?
    } else {
        format!("{} was deleted; calls that are running continue\n", args.name)
    })
}

/// All fields, one on each line.
fn details(name: &UpstreamName, upstream: &Upstream) -> String {
    let seconds = |span: Duration| format!("{} s", span.as_secs_f64());
    let tokens = upstream.tokens.map_or("not counted".to_owned(), |tokens| {
        format!("{}, output estimate {}", tokens.name(), upstream.output_estimate)
    });
    let niceness = format!("{}, at least {}", upstream.niceness.get(), upstream.min_niceness.get());
    let lines = [
        ("url", upstream.url.clone()),
        ("limits", limits(upstream)),
        ("platform", upstream.platform.clone()),
        ("connections", connections(name, upstream)),
        ("turns", turns(&upstream.message)),
        ("model groups", list_of(&upstream.model_groups)),
        ("tokens", tokens),
        ("niceness", niceness),
        ("longest wait", seconds(upstream.max_wait)),
        ("first byte", format!("within {}", seconds(upstream.first_byte_timeout))),
        ("silence", format!("at most {}", seconds(upstream.idle_timeout))),
        ("pause", format!("at most {}", seconds(upstream.max_pause))),
        ("penalty", upstream.penalty.map(seconds).unwrap_or_default()),
        ("URLs in JSON", if upstream.rewrite_urls { "rewritten" } else { "" }.to_owned()),
        ("request body", format!("at most {} bytes", upstream.max_body_bytes)),
        ("batching", batching(upstream)),
        ("caller queues", if upstream.no_caller_queues { "refused" } else { "" }.to_owned()),
        ("early events", if upstream.early_events { "yes" } else { "no" }.to_owned()),
    ];
    let line = |(label, value): (&str, String)| {
        format!("{label:14}{}\n", printable(&without_secrets(&value)))
    };
    let routes = upstream.message.routes.iter().map(|route| ("route", route::describe(route)));
    let scopes =
        upstream.message.scopes.iter().map(|scope| ("scope", route::describe_scope(scope)));
    lines
        .into_iter()
        .chain(scopes)
        .chain(routes)
        .filter(|(_, value)| !value.is_empty())
        .map(line)
        .collect()
}

/// Who takes turns. Empty if there are no turns.
fn turns(upstream: &v1::Upstream) -> String {
    match (upstream.fairness_by.as_slice(), upstream.fairness_weights.as_slice()) {
        ([], _) => String::new(),
        (parts, []) => format!("by {}", list_of(parts)),
        (parts, weights) => format!("by {}; weights {}", list_of(parts), list_of(weights)),
    }
}

/// How requests are merged.
fn batching(upstream: &Upstream) -> String {
    let Some(batching) = &upstream.batching else { return "none".to_owned() };
    let format = batching.format.name();
    let path = &batching.path;
    let max_size = batching.max_size;
    format!("{format} at {path}, at most {max_size} in one call")
}

fn limits(upstream: &Upstream) -> String {
    let limits = &upstream.rate_limits;
    let limits = if limits.is_empty() { "none".to_owned() } else { list_of(limits) };
    let more = |count: usize, noun: &str| match count {
        0 => String::new(),
        1 => format!(", and 1 {noun}"),
        count => format!(", and {count} {noun}s"),
    };
    let v1::Upstream { scopes, routes, .. } = &upstream.message;
    limits + &more(scopes.len(), "scope") + &more(routes.len(), "route")
}

/// How requests are divided into connections.
fn connections(name: &UpstreamName, upstream: &Upstream) -> String {
    match upstream.limit_by.as_slice() {
        [] => format!("one: {name}"),
        parts => format!("by {}", list_of(parts)),
    }
}

fn list_of(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}
