//! `turnstile limits`: sets, shows and deletes the limits that override the callers' own limits.

use std::borrow::Borrow;

use serde_json::json;

use super::named;
use crate::admin::{
    self, CommandError, ConnectionArgs, LimitsArgs, Nodes, NodesArgs, PatternArgs,
    call_first_available, platform, printable,
};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::engine::model::policy::Policy;
use crate::engine::model::rate::{Limits, RateLimit};
use crate::table::{Row, table};
use crate::wire::admin::{parse_policy, to_pattern, to_policy};
use crate::wire::fields::{parse_limit, to_key};
use crate::wire::json::{JsonPolicies, JsonPolicy, JsonPolicySet};
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;

/// The subcommands of `turnstile limits`.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum LimitsCommand {
    /// Set the limits of a connection or scope, or of all with a prefix
    Set(SetArgs),
    /// Show the limits that are set for a connection or scope; exit code 1 if there are none
    #[command(
        after_long_help = "Example:\n  turnstile limits get --platform slack --connection acme"
    )]
    Get(ConnectionArgs),
    /// Show all limits that are set
    List(ListArgs),
    /// Delete the limits of a connection, scope or prefix; exit code 1 if there are none
    Delete(DeleteArgs),
}

/// Flags of `turnstile limits set`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile limits set --platform slack --connection acme --limit 20/60s
  turnstile limits set --platform slack --connection 'a*' --limit 90000/1m:tokens:token_bucket
  turnstile limits set github/acme --limit 5000/h:follow:up-to=15000
  turnstile limits set jira/our-app --scope 'site/*' --limit 100/1s")]
pub(crate) struct SetArgs {
    #[command(flatten)]
    pattern: PatternArgs,
    #[command(flatten)]
    limits: LimitsArgs,
    /// Replace all limits of callers and of this pattern, not only those of the same kind and window
    #[arg(long)]
    replace_all: bool,
    /// Only `upstreams set` has this flag. Here it gets an error with the remedy.
    #[arg(long, hide = true, value_parser = no_follow)]
    #[arg(num_args = 0, default_missing_value = "true")]
    follow: Option<String>,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

const fn no_follow(_: &str) -> Result<String, &'static str> {
    Err("follow is an option of each limit: write it like --limit 5000/h:follow")
}

/// Flags of `turnstile limits list`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Example:
  turnstile limits list --platform slack")]
pub(crate) struct ListArgs {
    /// Show only the limits of this platform
    #[arg(long, value_name = "NAME", value_parser = platform)]
    platform: Option<String>,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object instead of a table
    #[arg(long)]
    json: bool,
}

/// Flags of `turnstile limits delete`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Example:
  turnstile limits delete --platform slack --connection 'a*'")]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    pattern: PatternArgs,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// Runs a subcommand at the first node that can serve it.
///
/// # Errors
/// [`CommandError`] if no node can, or if the limits do not exist.
pub(crate) async fn run(command: LimitsCommand) -> Result<(), CommandError> {
    match command {
        LimitsCommand::Set(args) => set(args).await,
        LimitsCommand::Get(args) => get(args).await,
        LimitsCommand::List(args) => list(args).await,
        LimitsCommand::Delete(args) => delete(args).await,
    }
}

async fn set(args: SetArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let pattern = args.pattern.into_pattern();
    let policy = Policy { limits: args.limits.limits()?, is_partial: !args.replace_all };
    let request = v1::SetLimitsRequest { policy: Some(to_policy(&pattern, &policy)) };
    let set = call_first_available(&nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).set_limits(request).await
    });
    let set = set.await?;
    for warning in &set.warnings {
        admin::warn(warning);
    }
    admin::write(&if args.json {
        admin::json_line(&JsonPolicySet::from(&set))?
    } else {
        let before = match list_of_sent(&set.kept_limits) {
            Some(kept) => format!(", and still {kept}"),
            None if set.has_replaced => ", replacing the previous limits".to_owned(),
            None => String::new(),
        };
        let reach = reach_of(&set, &pattern);
        format!("{} may take {}{before}\n{reach}", name(&pattern), list_of(&policy.limits))
    })
}

/// The line that says what a policy matches and replaces. Empty if the node does not tell.
fn reach_of(set: &v1::SetLimitsResponse, pattern: &LimitPattern) -> String {
    let Some(matched) = set.matched else { return String::new() };
    let kind = if pattern.scope().is_some() { "scope" } else { "connection" };
    let matches = match matched {
        0 => format!("no known {kind}"),
        1 => format!("1 known {kind}"),
        _ => format!("{matched} known {kind}s"),
    };
    list_of_sent(&set.replaced_limits).map_or_else(
        || format!("it matches {matches}\n"),
        |replaced| format!("it matches {matches}, and replaces the callers' {replaced}\n"),
    )
}

/// The limits of a response as text. `None` if there are none.
fn list_of_sent(limits: &[v1::RateLimit]) -> Option<String> {
    let parsed = limits.iter().filter_map(|limit| parse_limit(limit).ok());
    let texts: Vec<String> = parsed.map(|limit| limit.to_string()).collect();
    (!texts.is_empty()).then(|| texts.join(", "))
}

async fn get(args: ConnectionArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let key = args.key.into_key();
    let request = v1::GetLimitsRequest { key: Some(to_key(&key)) };
    let policies = call_first_available(&nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).get_limits(request).await
    });
    let policy = parse_policy("policy", policies.await?.policy)?;
    admin::write(&if args.json {
        admin::json_line(&JsonPolicy::from(&policy))?
    } else {
        let (pattern, policy) = policy;
        format!("{}, set for {}\n", describe(&policy), name(&pattern))
    })
}

async fn list(args: ListArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let policies = pages(&nodes, args.platform.unwrap_or_default()).await?;
    admin::write(&if args.json {
        let limits = policies.iter().map(JsonPolicy::from).collect();
        admin::json_line(&JsonPolicies { limits, next_page_token: None })?
    } else if policies.is_empty() {
        "no limits are set: the callers' own limits apply\n".to_owned()
    } else {
        policy_table(&policies)
    })
}

/// The policies as a table. It has a column for scopes only if a pattern has one.
fn policy_table(policies: &[(LimitPattern, Policy)]) -> String {
    let cells = policies.iter().map(|(pattern, policy)| {
        let key: &ConnectionKey = pattern.borrow();
        // In quotes, because a scope may be named like the dash of a row without one.
        let scope = key.scope().map_or_else(|| "-".to_owned(), |scope| format!("{scope:?}"));
        [printable(&key.without_scope().to_string()), printable(&scope), describe(policy)]
    });
    if policies.iter().any(|(pattern, _)| pattern.scope().is_some()) {
        return table(
            ["connections", "scopes", "limits"],
            3,
            &Vec::from_iter(cells.map(Row::Full)),
        );
    }
    let rows = cells.map(|[connections, _, limits]| Row::Full([connections, limits]));
    table(["connections", "limits"], 2, &Vec::from_iter(rows))
}

/// Gets all pages of the list.
async fn pages(
    nodes: &Nodes,
    platform: String,
) -> Result<Vec<(LimitPattern, Policy)>, CommandError> {
    let mut policies = Vec::new();
    let mut request = v1::ListLimitsRequest { platform, page_size: 0, page_token: String::new() };
    loop {
        let page = call_first_available(nodes, request.clone(), async |channel, request| {
            AdminServiceClient::new(channel).list_limits(request).await
        });
        let v1::ListLimitsResponse { policies: listed, next_page_token } = page.await?;
        for policy in listed {
            policies.push(parse_policy("policies", Some(policy))?);
        }
        if next_page_token.is_empty() {
            return Ok(policies);
        }
        request.page_token = next_page_token;
    }
}

async fn delete(args: DeleteArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let pattern = args.pattern.into_pattern();
    let request = v1::DeleteLimitsRequest { pattern: Some(to_pattern(&pattern)) };
    let deleted = call_first_available(&nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).delete_limits(request).await
    });
    deleted.await?;
    admin::write(&if args.json {
        admin::json_line(&named(pattern.borrow(), json!({ "deleted": true })))?
    } else {
        format!("the limits of {} were deleted\n", name(&pattern))
    })
}

fn name(pattern: &LimitPattern) -> String {
    printable(&pattern.to_string())
}

/// The limits of a policy, with a mark if the policy replaces all limits of callers.
fn describe(policy: &Policy) -> String {
    let extent = if policy.is_partial { "" } else { " (replaces all)" };
    format!("{}{extent}", list_of(&policy.limits))
}

pub(super) fn list_of(limits: &Limits) -> String {
    limits.iter().map(RateLimit::to_string).collect::<Vec<_>>().join(", ")
}
