//! `turnstile top`: shows the cluster and its busiest connections, and updates them.
//!
//! Promises: the terminal is restored at the end, also after `q`, Ctrl-C and SIGTERM. An unreachable
//! node is reported on the page and does not end the command.

use std::io::{self, IsTerminal as _};
use std::time::Duration;

use futures_util::future::OptionFuture;
use serde::Serialize;

use super::connections::{self, Busiest, TopArgs};
use super::overview::{Cluster, Overview};
use super::report::JsonOverview;
use crate::admin::{self, CommandError, NodeResult, Nodes, NodesArgs, printable};
use crate::keyboard::Keyboard;
use crate::palette::{Ink, Palette};
use crate::screen::{self, Screen};
use crate::shutdown::Signals;
use crate::spelling::duration as span;
use crate::time;
use crate::wire::json::JsonConnections;
use crate::wire::v1::GetStatusResponse;

const DEFAULT_INTERVAL: Duration = Duration::from_secs(1);

/// How many of the nodes that have left are shown. Each takes a line from the connections.
const SHOWN_EXITS: usize = 3;

/// Flags of `turnstile top`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "\
Examples:
  turnstile top --every 5s
  turnstile top --once --json")]
pub(crate) struct TopCommandArgs {
    /// Interval between updates, such as 0.5 or 5s [default: 1s]
    #[arg(long, value_name = "SECONDS", value_parser = interval, allow_hyphen_values = true)]
    every: Option<Duration>,
    #[command(flatten)]
    top: TopArgs,
    /// Print the state once; this is the default if standard output is not a terminal
    #[arg(long, conflicts_with = "every")]
    once: bool,
    #[command(flatten)]
    nodes: NodesArgs,
    /// Print one JSON object per update
    #[arg(long)]
    json: bool,
}

fn interval(text: &str) -> Result<Duration, String> {
    let every = span(text)?;
    let is_valid = (Duration::from_millis(100)..=Duration::from_secs(3600)).contains(&every);
    if is_valid { Ok(every) } else { Err("it must be 0.1s to 1h".to_owned()) }
}

/// The state of the cluster at one moment.
struct Sample<'a> {
    nodes: &'a Nodes,
    /// The replies in the order of the addresses.
    answers: Vec<NodeResult<GetStatusResponse>>,
    busiest: Result<Busiest, CommandError>,
}

/// The same as `turnstile status --json` and `turnstile connections --json` print.
#[derive(Serialize)]
struct JsonSample<'a> {
    #[serde(flatten)]
    overview: JsonOverview<'a>,
    #[serde(flatten)]
    busiest: JsonConnections,
    /// Why there are no connections.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

/// Shows the cluster until `q` is pressed or the process is interrupted, or once.
///
/// # Errors
/// [`CommandError`] if the state is printed only once and no node can serve the request.
pub(crate) async fn run(args: TopCommandArgs) -> Result<(), CommandError> {
    let nodes = args.nodes.resolve()?;
    let is_terminal = io::stdout().is_terminal();
    if args.once || (!is_terminal && args.every.is_none()) {
        let look = sample(&nodes, args.top).await;
        let text = if args.json { look.json()? } else { look.page(Palette::for_stdout()) };
        return look.busiest.and_then(|_| admin::write(&text));
    }
    let mut signals = Signals::listen().map_err(|source| CommandError::Signals { source })?;
    let screen = (is_terminal && !args.json).then(Screen::enter);
    let mut keyboard = screen.as_ref().and_then(|_| Keyboard::listen());
    loop {
        let next = async {
            let look = sample(&nodes, args.top).await;
            match &screen {
                Some(screen) => screen.draw(&look.page(Palette::for_stdout())),
                None if args.json => admin::write(&look.json()?)?,
                None => admin::write(&look.page(Palette::for_stdout()))?,
            }
            time::sleep(args.every.unwrap_or(DEFAULT_INTERVAL)).await;
            Ok::<_, CommandError>(())
        };
        tokio::select! {
            // Cancelling a request for the state changes nothing at the nodes.
            () = signals.shutdown_requested() => return Ok(()),
            Some(()) = OptionFuture::from(keyboard.as_mut().map(Keyboard::quit_requested)) => return Ok(()),
            next = next => next?,
        }
    }
}

async fn sample(nodes: &Nodes, top: TopArgs) -> Sample<'_> {
    let (answers, busiest) = tokio::join!(super::statuses(nodes), connections::fetch(nodes, top));
    Sample { nodes, answers, busiest }
}

impl Sample<'_> {
    /// A summary of each cluster, and a table of connections.
    fn page(&self, palette: Palette) -> String {
        let overview = Overview::of(&self.answers);
        let called = self.answers.len();
        let replied = self.answers.iter().flatten().count();
        let of_called = || self.answers.iter().flatten().map(|status| status.waiters).sum();
        let of_cluster = self.busiest.as_ref().ok().and_then(|busiest| busiest.waiters);
        let waiters = of_cluster.unwrap_or_else(of_called);
        let width = screen::width();
        let mut page = String::new();
        for cluster in overview.clusters.values() {
            let name = format!("cluster {}", printable(&cluster.id));
            let summary = cluster_summary(cluster);
            let gap = if name.len() + 2 + summary.len() > width { "\n" } else { "  " };
            page.push_str(&format!("{}{gap}{summary}\n", palette.paint(Ink::Strong, &name)));
            if let Some(leader) = &cluster.leader_name {
                page.push_str(&format!("the leader is {}\n", printable(leader)));
            }
            page.extend(cluster.exits.iter().take(SHOWN_EXITS).map(String::as_str));
        }
        page.push_str(&format!(
            "nodes: {replied} of {called} replied, waiting requests: {waiters}\n\n"
        ));
        match &self.busiest {
            Ok(busiest) => page.push_str(&connections::page(busiest, width)),
            Err(error) => {
                page.push_str(&format!("{}\n", palette.paint(Ink::Bad, &error.to_string())))
            }
        }
        page
    }

    fn json(&self) -> Result<String, CommandError> {
        let busiest = self.busiest.as_ref();
        admin::json_line(&JsonSample {
            overview: JsonOverview::new(
                &Overview::of(&self.answers),
                self.nodes.addresses(),
                &self.answers,
            ),
            busiest: busiest.map(Busiest::to_json).unwrap_or_default(),
            error: busiest.err().map(CommandError::to_string),
        })
    }
}

fn cluster_summary(Cluster { leader, members, tracked, .. }: &Cluster) -> String {
    let leader = leader
        .as_ref()
        .map_or_else(|| "no leader".to_owned(), |leader| format!("leader {}", printable(leader)));
    format!("{leader}, members: {}, connections tracked: {tracked}", members.len())
}
