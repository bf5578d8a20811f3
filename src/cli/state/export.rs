//! `turnstile export`.

use std::time::Duration;

use super::{StateError, fetch_page};
use crate::admin::{self, CommandError, NodesArgs, json_line, printable};
use crate::export::line::{End, Header, Line};
use crate::gateway::check_keys;
use crate::settings::wall_clock;
use crate::spelling::duration as span;
use crate::wire::fields::to_duration;
use crate::wire::v1;
use crate::wire::v1::state_entry::Entry;

/// Flags of `turnstile export`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile export > state.jsonl
  turnstile export --node old:7878 | turnstile import --node new:7878 -")]
pub(crate) struct ExportArgs {
    /// Leave out the charges of limits with a shorter window, but no calls in flight [default: 60s]
    #[arg(long, value_name = "SPAN", value_parser = span, allow_hyphen_values = true)]
    min_window: Option<Duration>,
    /// Also print the keys in the paths of upstreams, and those without which the charges of each
    /// credential are lost; needs the role operator
    #[arg(long)]
    with_secrets: bool,
    #[command(flatten)]
    nodes: NodesArgs,
}

/// Prints the state of the cluster, page by page.
///
/// # Errors
/// If no node serves a page, or the output cannot be written.
pub(crate) async fn export(args: ExportArgs) -> Result<(), StateError> {
    let ExportArgs { min_window, with_secrets, nodes } = args;
    let nodes = nodes.resolve()?;
    let request = |page_token| v1::ExportStateRequest {
        page_token,
        min_window: min_window.map(to_duration),
        with_secrets,
    };
    let mut page = fetch_page(&nodes, request(String::new())).await?;
    let cluster = page.cluster.clone();
    let header = Header::new(cluster.clone(), wall_clock::format(wall_clock::now()));
    admin::write(&json_line(&Line::TurnstileExport(header))?)?;
    let mut entries = 0;
    loop {
        if page.cluster != cluster {
            let first = printable(&cluster);
            let then = printable(&page.cluster);
            return Err(StateError::TwoClusters { first, then });
        }
        entries += page.entries.len();
        for entry in &page.entries {
            warn_of_missing_key(entry);
        }
        let lines = page.entries.into_iter().map(|entry| json_line(&Line::of(entry)?));
        admin::write(&lines.collect::<Result<String, CommandError>>()?)?;
        if page.next_page_token.is_empty() {
            return Ok(admin::write(&json_line(&Line::End(End { entries }))?)?);
        }
        page = fetch_page(&nodes, request(page.next_page_token)).await?;
    }
}

fn warn_of_missing_key(entry: &v1::StateEntry) {
    let Some(Entry::Upstream(upstream)) = &entry.entry else { return };
    if check_keys(upstream).is_err() {
        admin::warn(&format!(
            "upstream {} has a key in a path; another cluster can import it only if you export \
             with --with-secrets",
            upstream.name
        ));
    } else if upstream.limit_by.iter().any(|part| part == "credential")
        && entry.credential_key.is_empty()
    {
        admin::warn(&format!(
            "upstream {} limits by credential; its charges and pauses apply in another cluster \
             only if you export with --with-secrets",
            upstream.name
        ));
    }
}
