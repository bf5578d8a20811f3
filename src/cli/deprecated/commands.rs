//! The former commands, with their former arguments.
//!
//! They have a parser of their own, which gets only the arguments that the current parser rejects.
//! So the help, the completions and the suggestions for typing errors cannot mention them.

use std::io::{self, IsTerminal as _};

use clap::error::ErrorKind;
use clap::{Arg, Parser, Subcommand as _};

use crate::cli::admin::ConnectionArgs;
use crate::cli::force_new_cluster::ForceNewClusterArgs;
use crate::cli::operate::{ConnectionsCommand, FaultCommand, PartitionArgs, PauseArgs};
use crate::cli::{Command, setting_flags};

#[derive(Debug, Parser)]
#[command(name = "turnstile")]
enum FormerCommand {
    /// Deprecated: use `turnstile force-new-cluster`
    Recover(Box<ForceNewClusterArgs>),
    /// Deprecated: use `turnstile connections show`
    Queue(ConnectionArgs),
    /// Deprecated: use `turnstile pause --for`
    #[command(mut_arg("span", |span| span.required(true).help("Length of the pause")))]
    Penalize(PauseArgs),
    /// Deprecated: use `turnstile fault partition`
    RefusePeers(PartitionArgs),
    /// Deprecated: use `turnstile owner --platform NAME --connection NAME`
    #[command(mut_arg("platform", positional(1)), mut_arg("connection", positional(2)))]
    #[command(mut_arg("both", |both| both.long("both").hide(true)))]
    Owner(ConnectionArgs),
}

fn positional(index: usize) -> impl FnOnce(Arg) -> Arg {
    move |flag| flag.long(None).index(index)
}

impl From<FormerCommand> for Command {
    fn from(former: FormerCommand) -> Self {
        match former {
            FormerCommand::Recover(args) => Self::ForceNewCluster(*args),
            FormerCommand::Queue(args) => Self::Connections(ConnectionsCommand::queue(args)),
            FormerCommand::Penalize(args) => Self::Pause(args),
            FormerCommand::RefusePeers(args) => Self::Fault(FaultCommand::Partition(args)),
            FormerCommand::Owner(args) => Self::Owner(args),
        }
    }
}

/// Parses the arguments of this process as a former command, after the current parser has
/// `rejected` them.
///
/// # Errors
/// `rejected`, unless the arguments name a command that only former releases have.
pub(in crate::cli) fn parse(rejected: clap::Error) -> Result<Command, clap::Error> {
    let name = std::env::args_os().nth(1).and_then(|name| name.into_string().ok());
    let Some(name) = name.filter(|name| FormerCommand::has_subcommand(name)) else {
        return Err(rejected);
    };
    let parser = <FormerCommand as clap::CommandFactory>::command();
    let advice = parser.find_subcommand(&name).and_then(clap::Command::get_about).cloned();
    let matches = match setting_flags::with_former_flags(parser).try_get_matches() {
        Ok(matches) => matches,
        Err(error) if rejected.kind() == ErrorKind::InvalidSubcommand => return Err(error),
        Err(_) => return Err(rejected),
    };
    // Only for people: a script may parse standard error together with the output.
    if let Some(advice) = advice.filter(|_| io::stderr().is_terminal()) {
        eprintln!("turnstile: {advice}");
    }
    <FormerCommand as clap::FromArgMatches>::from_arg_matches(&matches).map(Command::from)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn the_definitions_of_the_former_commands_are_consistent() {
        setting_flags::with_former_flags(FormerCommand::command()).debug_assert();
    }
}
