//! `turnstile reset`.

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde_json::json;

use super::named;
use crate::admin::{
    self, CommandError, ConnectionArgs, Nodes, call_first_available, printable, warn_of_pattern,
};
use crate::engine::model::key::ConnectionKey;
use crate::engine::model::pattern::LimitPattern;
use crate::state::fetch_page;
use crate::wire::fields::{parse_scoped_key, to_key};
use crate::wire::v1;
use crate::wire::v1::admin_service_client::AdminServiceClient;
use crate::wire::v1::state_entry::Entry;

/// How many resets of a pattern are in flight.
const CONCURRENT_RESETS: usize = 32;

/// Flags of `turnstile reset`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
The platform still counts the forgotten calls, so it may refuse calls for one window.

Examples:
  turnstile reset --platform openai --connection main
  turnstile reset --pattern 'drive/*'")]
pub(crate) struct ResetArgs {
    /// Reset all that match: a * at the end of the connection or the scope stands for any text
    #[arg(long)]
    pattern: bool,
    #[command(flatten)]
    connection: ConnectionArgs,
}

/// Forgets all charges of a connection, of one scope, or of all that match a pattern.
///
/// # Errors
/// [`CommandError`] if no node can serve the request.
pub(crate) async fn reset(args: ResetArgs) -> Result<(), CommandError> {
    let ConnectionArgs { key, nodes, json } = args.connection;
    let key = key.into_key();
    let nodes = nodes.resolve()?;
    if args.pattern {
        let count = reset_matching(&nodes, &LimitPattern::of(&key)).await?;
        return admin::write(&if json {
            admin::json_line(&named(&key, json!({ "reset": count > 0, "count": count })))?
        } else {
            let name = printable(&key.to_string());
            format!("{count} reset for {name}; pauses and the operator's limits stay\n")
        });
    }
    warn_of_pattern(&key);
    if key.to_string().ends_with('*') {
        admin::warn("add --pattern to reset all that match");
    }
    reset_one(&nodes, &key).await?;
    admin::write(&if json {
        admin::json_line(&named(&key, json!({ "reset": true })))?
    } else {
        let name = printable(&key.to_string());
        let rest = remaining_charges(&nodes, &key).await;
        format!(
            "no charge of {name} counts any more; its pauses and the operator's limits stay\n{rest}"
        )
    })
}

async fn reset_one(nodes: &Nodes, key: &ConnectionKey) -> Result<(), CommandError> {
    let request = v1::ResetConnectionRequest { key: Some(to_key(key)) };
    let reset = call_first_available(nodes, request, async |channel, request| {
        AdminServiceClient::new(channel).reset_connection(request).await
    });
    reset.await.map(drop)
}

/// Resets each connection or scope that has charges and matches. Returns their number.
async fn reset_matching(nodes: &Nodes, pattern: &LimitPattern) -> Result<usize, CommandError> {
    let mut count = 0;
    let mut page_token = String::new();
    loop {
        let min_window = Some(prost_types::Duration::default());
        let request = v1::ExportStateRequest { page_token, min_window, with_secrets: false };
        let page = fetch_page(nodes, request).await?;
        let mut keys = Vec::new();
        for entry in page.entries {
            if let Some(Entry::Charges(charges)) = entry.entry {
                keys.push(parse_scoped_key("key", charges.key)?);
            }
        }
        keys.retain(|key| pattern.matches(key));
        count += keys.len();
        let resets = stream::iter(&keys).map(|key| reset_one(nodes, key));
        resets.buffer_unordered(CONCURRENT_RESETS).try_collect::<()>().await?;
        if page.next_page_token.is_empty() {
            return Ok(count);
        }
        page_token = page.next_page_token;
    }
}

/// A line about the charges of the same calls that still count, if there are any.
async fn remaining_charges(nodes: &Nodes, key: &ConnectionKey) -> &'static str {
    if key.scope().is_some() {
        return "its connection and the other scopes keep their charges\n";
    }
    // The reset is done, so a failure costs only this hint.
    match super::connections::fetch_one(nodes, key).await {
        Ok(reply) if reply.connection.as_ref().is_some_and(|report| report.scope_count > 0) => {
            "its scopes keep their charges; reset one with --scope\n"
        }
        Ok(_) | Err(_) => "",
    }
}
