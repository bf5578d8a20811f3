//! The subcommands: their definitions, and the choice of the one that runs.

use std::io;
use std::process::ExitCode;

use clap::{ArgMatches, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use tokio::runtime::Runtime;

use crate::admin::CommandError;
use crate::algorithms::AlgorithmsError;
use crate::config_command::ConfigError;
use crate::force_new_cluster::ForceNewClusterError;
use crate::{
    admin, algorithms, client, completions, config_command, exit, force_new_cluster, local,
    man_pages, node, operate, state, switches, token, upstreams,
};

/// Workers share API rate limits: strict priority, order, exact rolling windows, no server
#[derive(Debug, Parser)]
#[command(name = "turnstile", version, arg_required_else_help = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a node until SIGTERM or Ctrl-C
    Node(node::NodeArgs),
    /// Print the address of the node that all programs of this user share; start it if needed
    Local(local::LocalArgs),
    /// Run a node as a proxy that merges queries; its log is in your home directory by default
    #[command(after_long_help = node::proxy_help())]
    Proxy(node::NodeArgs),
    /// Check or show the settings of `turnstile node`
    #[command(
        subcommand,
        after_long_help = "Example:\n  turnstile config check --config node.toml"
    )]
    Config(config_command::ConfigCommand),
    /// Start a new cluster from one node's data after losing a majority of the voters
    ForceNewCluster(force_new_cluster::ForceNewClusterArgs),
    /// Wait for a slot and print it; exit code 1 on timeout
    Acquire(client::AcquireArgs),
    /// Take a slot if one is free; exit code 1 if not
    Try(client::TryArgs),
    /// Wait for a slot, then run a command and exit with its code
    Exec(client::ExecArgs),
    /// Renew the hold of a permit; exit code 1 if it has none
    Renew(client::HoldArgs),
    /// End the hold of a permit; exit code 1 if it has none
    Done(client::HoldArgs),
    /// Show a waiting request's position and estimated wait
    Explain(client::ExplainArgs),
    /// Show the state of each node; exit code 1 if one is unreachable or there is no leader
    Status(operate::StatusArgs),
    /// Check the whole fleet, and name each remedy; exit code 1 on a problem
    Doctor(operate::DoctorArgs),
    /// Watch the cluster and its busiest connections
    Top(operate::TopCommandArgs),
    /// Show the busiest connections, or one connection in detail
    Connections(operate::ConnectionsCommand),
    /// List the requests that wait for a connection, and why each one waits
    Waiters(operate::WaitersArgs),
    /// Show which node owns a connection
    #[command(after_long_help = "Example:\n  turnstile owner --platform slack --connection acme")]
    Owner(admin::ConnectionArgs),
    /// Set, show and delete limits that override the callers' own limits
    #[command(subcommand, after_long_help = "Example:\n  turnstile limits list")]
    Limits(operate::LimitsCommand),
    /// Divide limits among clients that call too often to ask each time
    #[command(subcommand, after_long_help = "Example:\n  turnstile allocations set api --rate 100")]
    Allocations(operate::AllocationsCommand),
    /// Register, show and delete the platforms to which the gateway forwards requests
    #[command(subcommand, after_long_help = "Example:\n  turnstile upstreams list")]
    Upstreams(upstreams::UpstreamsCommand),
    /// Hold back all requests of a connection or scope, for a time or until `resume`
    Pause(operate::PauseArgs),
    /// End a pause
    #[command(after_long_help = "Example:\n  turnstile resume --platform slack --connection acme")]
    Resume(admin::ConnectionArgs),
    /// Forget all charges of a connection or scope, such as a wrong report of tokens
    Reset(operate::ResetArgs),
    /// End the wait of a new cluster, if no cluster came before
    EndWait(operate::EndWaitArgs),
    /// Print all that operators have set, and the charges of long windows
    Export(state::ExportArgs),
    /// Merge an export into the cluster; twice is the same as once
    Import(state::ImportArgs),
    /// Hand a node's connections and waiting requests to other nodes, then stop it
    Drain(operate::DrainArgs),
    /// Inject faults, for tests; nodes need --enable-fault-injection
    #[command(subcommand, after_long_help = "Example:\n  turnstile fault partition")]
    Fault(operate::FaultCommand),
    /// Compare when each limit algorithm grants the same calls
    Algorithms(algorithms::AlgorithmsArgs),
    /// Make a token for a caller of nodes with an access file
    Token(token::TokenArgs),
    /// Print shell completions
    Completions(completions::CompletionsArgs),
    /// Write the manual pages, for packages
    #[command(hide = true)]
    ManPages(man_pages::ManPagesArgs),
}

/// The async runtime of a subcommand did not start.
#[derive(Debug, thiserror::Error)]
#[error("cannot start the async runtime")]
pub struct RuntimeError(#[source] io::Error);

/// The error of a subcommand.
#[derive(Debug, thiserror::Error)]
enum CliError {
    #[error(transparent)]
    Runtime(#[from] RuntimeError),
    #[error(transparent)]
    Node(#[from] node::NodeError),
    #[error(transparent)]
    Local(#[from] local::LocalError),
    #[error(transparent)]
    Config(#[from] ConfigError),
    #[error(transparent)]
    Command(#[from] CommandError),
    #[error(transparent)]
    Exec(#[from] client::ExecError),
    #[error(transparent)]
    State(#[from] state::StateError),
    #[error(transparent)]
    ForceNewCluster(#[from] ForceNewClusterError),
    #[error(transparent)]
    Algorithms(#[from] AlgorithmsError),
}

impl CliError {
    fn is_usage_error(&self) -> bool {
        match self {
            Self::Command(error)
            | Self::Exec(client::ExecError::Command(error))
            | Self::ForceNewCluster(ForceNewClusterError::Command(error)) => error.is_usage_error(),
            Self::State(error) => error.is_usage_error(),
            Self::Algorithms(error) => {
                matches!(error, AlgorithmsError::Limit(_) | AlgorithmsError::NoTime { .. })
            }
            Self::Runtime(_)
            | Self::Node(_)
            | Self::Local(_)
            | Self::Config(_)
            | Self::Exec(_)
            | Self::ForceNewCluster(_) => false,
        }
    }
}

/// The command line with the subcommands of this crate.
pub fn definition() -> clap::Command {
    Cli::command()
}

/// Parses the arguments of this process. Ends the process if they are invalid, or ask for the help.
pub fn parse(command_line: clap::Command) -> ArgMatches {
    switches::parse(command_line).unwrap_or_else(|error| exit::as_clap_does(&error))
}

/// Runs the subcommand of `arguments`. Completions and manual pages describe `command_line`.
pub fn run(arguments: &ArgMatches, command_line: fn() -> clap::Command) -> ExitCode {
    let cli = Cli::from_arg_matches(arguments).unwrap_or_else(|error| exit::as_clap_does(&error));
    match dispatch(cli, command_line) {
        Ok(code) => code,
        Err(
            CliError::Node(node::NodeError::Settings { problems })
            | CliError::Config(ConfigError::Invalid { problems })
            | CliError::ForceNewCluster(ForceNewClusterError::Settings { problems }),
        ) => exit::invalid_settings(&problems),
        Err(CliError::Exec(error)) if let Some(code) = error.exit_code() => {
            exit::print(&error);
            code
        }
        Err(error) if error.is_usage_error() => exit::usage_error(&error),
        Err(error) => exit::failure(&error),
    }
}

/// Starts the async runtime of a subcommand.
///
/// # Errors
/// If the system starts no threads.
pub fn runtime() -> Result<Runtime, RuntimeError> {
    tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(RuntimeError)
}

fn dispatch(cli: Cli, command_line: fn() -> clap::Command) -> Result<ExitCode, CliError> {
    match cli.command {
        Command::Node(args) => node::run(args)?,
        Command::Local(args) => {
            admin::write(&admin::json_line(&local::find_or_start(&args)?)?)?;
        }
        Command::Proxy(args) => node::run(args.for_proxy())?,
        Command::Config(command) => config_command::run(command)?,
        Command::Acquire(args) => return Ok(runtime()?.block_on(client::acquire(args))?),
        Command::Try(args) => return Ok(runtime()?.block_on(client::try_acquire(args))?),
        Command::Exec(args) => return Ok(runtime()?.block_on(client::exec(args))?),
        Command::Renew(args) => runtime()?.block_on(client::renew(args))?,
        Command::Done(args) => runtime()?.block_on(client::done(args))?,
        Command::Explain(args) => runtime()?.block_on(client::explain(args))?,
        Command::Waiters(args) => runtime()?.block_on(operate::waiters(args))?,
        Command::Top(args) => runtime()?.block_on(operate::top(args))?,
        Command::Connections(args) => return Ok(runtime()?.block_on(operate::connections(args))?),
        Command::Limits(command) => runtime()?.block_on(operate::limits(command))?,
        Command::Allocations(command) => runtime()?.block_on(operate::allocations(command))?,
        Command::Upstreams(command) => runtime()?.block_on(upstreams::run(command))?,
        Command::Pause(args) => runtime()?.block_on(operate::pause(args))?,
        Command::Resume(args) => runtime()?.block_on(operate::resume(args))?,
        Command::Reset(args) => runtime()?.block_on(operate::reset(args))?,
        Command::EndWait(args) => runtime()?.block_on(operate::end_wait(args))?,
        Command::Export(args) => runtime()?.block_on(state::export(args))?,
        Command::Import(args) => runtime()?.block_on(state::import(args))?,
        Command::Token(args) => token::run(&args)?,
        Command::Completions(args) => completions::run(&args, &command_line())?,
        Command::ManPages(args) => man_pages::run(&args, command_line())?,
        Command::Status(args) => return Ok(runtime()?.block_on(operate::status(args))?),
        Command::Doctor(args) => return Ok(runtime()?.block_on(operate::doctor(args))?),
        Command::Owner(args) => runtime()?.block_on(operate::owner(args))?,
        Command::ForceNewCluster(args) => {
            return Ok(runtime()?.block_on(force_new_cluster::run(args))?);
        }
        Command::Fault(command) => runtime()?.block_on(operate::fault(command))?,
        Command::Drain(args) => runtime()?.block_on(operate::drain(args))?,
        Command::Algorithms(args) => algorithms::run(args)?,
    }
    Ok(ExitCode::SUCCESS)
}
