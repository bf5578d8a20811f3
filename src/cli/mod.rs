//! The command line: parses the arguments, runs a subcommand, and returns an exit code.
//!
//! Exit codes: 0 for success, 1 if a run failed or a guarantee was violated, 2 for invalid flags or
//! settings. `turnstile exec` returns the exit code of its command.

mod admin;
mod algorithms;
mod arguments;
mod client;
mod completions;
mod config_command;
mod force_new_cluster;
mod help;
mod keyboard;
mod lab;
mod local;
mod man_pages;
mod node;
mod operate;
mod palette;
#[cfg(test)]
mod reference;
mod screen;
mod secrets;
mod setting_flags;
mod shutdown;
mod state;
mod switches;
mod table;
mod time;
mod token;
mod upstreams;

use std::io;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use turnstile_server::assembly::with_causes;

use admin::CommandError;
use algorithms::AlgorithmsError;
use config_command::ConfigError;
use force_new_cluster::ForceNewClusterError;
use lab::{check, demo, load, platform};

use crate::spelling::safe_message;

/// The exit code for invalid flags and settings. clap uses the same.
const USAGE_ERROR: u8 = 2;

/// Share the rate limits of APIs between workers: strict priority, arrival order, exact windows
#[derive(Debug, Parser)]
#[command(name = "turnstile", version, about, arg_required_else_help = true)]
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
    /// Saturate emulated platforms and check every guarantee
    Demo(demo::DemoArgs),
    /// Generate load and report how long callers waited
    Load(load::LoadArgs),
    /// Check recorded histories; exit code 0 if all guarantees held, 1 if not, 2 if undecided
    Check(check::CheckArgs),
    /// Compare when each limit algorithm grants the same calls
    Algorithms(algorithms::AlgorithmsArgs),
    /// Make a token for a caller of nodes with an access file
    Token(token::TokenArgs),
    /// Print shell completions
    Completions(completions::CompletionsArgs),
    /// Write the manual pages, for packages
    #[command(hide = true)]
    ManPages(man_pages::ManPagesArgs),
    /// Emulate rate-limited platforms over HTTP, for the demo and tests
    #[command(hide = true)]
    Platform(platform::PlatformArgs),
    /// Call an emulated platform with a share of its limit, for the demo
    #[command(hide = true)]
    DemoClient(demo::DemoClientArgs),
}

/// The error of a subcommand.
#[derive(Debug, thiserror::Error)]
enum CliError {
    #[error("cannot start the async runtime")]
    Runtime {
        #[source]
        source: io::Error,
    },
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
    Load(#[from] load::LoadError),
    #[error(transparent)]
    ForceNewCluster(#[from] ForceNewClusterError),
    #[error(transparent)]
    Algorithms(#[from] AlgorithmsError),
    #[error(transparent)]
    Check(#[from] check::CheckError),
    #[error(transparent)]
    Demo(#[from] demo::DemoError),
    #[error(transparent)]
    Platform(#[from] platform::PlatformError),
}

/// The command line, with its subcommands in groups.
fn command() -> clap::Command {
    help::grouped(Cli::command())
}

/// Parses the arguments of this process.
fn parse() -> Result<Cli, clap::Error> {
    Cli::from_arg_matches(&switches::parse(command())?)
}

/// Runs the command line with the arguments of this process.
pub(crate) fn run() -> ExitCode {
    match dispatch(parse().unwrap_or_else(|error| exit_with(&error))) {
        Ok(code) => code,
        Err(
            CliError::Node(node::NodeError::Settings { problems })
            | CliError::Config(ConfigError::Invalid { problems })
            | CliError::ForceNewCluster(ForceNewClusterError::Settings { problems }),
        ) => {
            for problem in problems {
                eprintln!("turnstile: {}", safe_message(&problem.to_string()));
            }
            ExitCode::from(USAGE_ERROR)
        }
        Err(error) => {
            eprintln!("turnstile: {}", safe_message(&with_causes(&error)));
            exit_code(&error)
        }
    }
}

/// Ends the process as clap does, unless its message quotes a secret or a long text.
fn exit_with(error: &clap::Error) -> ! {
    let Some(shown) = secrets::changed_message(error) else { error.exit() };
    eprintln!("{}", shown.trim_end());
    std::process::exit(USAGE_ERROR.into())
}

fn exit_code(error: &CliError) -> ExitCode {
    if let CliError::Exec(error) = error
        && let Some(code) = error.exit_code()
    {
        return code;
    }
    let is_usage_error = match error {
        CliError::Command(error)
        | CliError::Exec(client::ExecError::Command(error))
        | CliError::ForceNewCluster(ForceNewClusterError::Command(error))
        | CliError::Load(load::LoadError::Ask(error)) => error.is_usage_error(),
        CliError::State(error) => error.is_usage_error(),
        // Code 1 would say that a guarantee was violated.
        CliError::Check(_) => true,
        CliError::Algorithms(error) => {
            matches!(error, AlgorithmsError::Limit(_) | AlgorithmsError::NoTime { .. })
        }
        CliError::Runtime { .. }
        | CliError::Node(_)
        | CliError::Local(_)
        | CliError::Config(_)
        | CliError::Exec(_)
        | CliError::Load(_)
        | CliError::ForceNewCluster(_)
        | CliError::Demo(_)
        | CliError::Platform(_) => false,
    };
    if is_usage_error { ExitCode::from(USAGE_ERROR) } else { ExitCode::FAILURE }
}

fn dispatch(cli: Cli) -> Result<ExitCode, CliError> {
    let runtime = || {
        tokio::runtime::Builder::new_multi_thread()
            .enable_all()
            .build()
            .map_err(|source| CliError::Runtime { source })
    };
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
        Command::Load(args) => return Ok(runtime()?.block_on(load::run(args))?),
        Command::Token(args) => token::run(&args)?,
        Command::Completions(args) => completions::run(&args, &command())?,
        Command::ManPages(args) => man_pages::run(&args, command())?,
        Command::Status(args) => return Ok(runtime()?.block_on(operate::status(args))?),
        Command::Doctor(args) => return Ok(runtime()?.block_on(operate::doctor(args))?),
        Command::Owner(args) => runtime()?.block_on(operate::owner(args))?,
        Command::ForceNewCluster(args) => {
            return Ok(runtime()?.block_on(force_new_cluster::run(args))?);
        }
        Command::Fault(command) => runtime()?.block_on(operate::fault(command))?,
        Command::Drain(args) => runtime()?.block_on(operate::drain(args))?,
        Command::Algorithms(args) => algorithms::run(args)?,
        Command::Check(args) => return Ok(check::run(&args)?),
        Command::Demo(args) => return Ok(runtime()?.block_on(demo::run(args))?),
        Command::Platform(args) => runtime()?.block_on(platform::run(args))?,
        Command::DemoClient(args) => runtime()?.block_on(demo::run_client(args))?,
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_definitions_of_the_flags_are_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    fn internal_subcommands_are_hidden_from_the_help() {
        let help = command().render_help().to_string();
        assert!(help.contains("demo") && !help.contains("platform "));
    }

    #[test]
    fn invalid_flags_of_the_demo_are_rejected_with_the_reason() {
        let refused = |flags: &[&str]| {
            let all = ["turnstile", "demo"].iter().chain(flags);
            Cli::try_parse_from(all).expect_err("the flags are invalid").to_string()
        };
        assert!(refused(&["--seconds", "0"]).contains("1..=3600"));
        assert!(refused(&["--workers", "0"]).contains("1..=64"));
        assert!(
            refused(&["--kill", "everyone"])
                .contains("possible values: owner, leader, majority, none")
        );
        assert!(refused(&["--seed", "x"]).contains("invalid"));
    }
}
