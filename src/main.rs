//! The `turnstile` binary: the commands of `turnstile-cli`, and with the feature `cli` the lab's.

#[cfg(test)]
#[path = "../tests/support/generated.rs"]
mod generated;
#[cfg(test)]
mod reference;

use std::process::ExitCode;

/// jemalloc returns freed memory to the system. The default allocator and mimalloc keep it after
/// 100,000 connections were in use.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn command_line() -> clap::Command {
    let definition = turnstile_cli::definition();
    #[cfg(feature = "cli")]
    let definition = turnstile_lab::with_subcommands(definition);
    turnstile_cli::help::grouped(definition)
}

fn main() -> ExitCode {
    let arguments = turnstile_cli::parse(command_line());
    #[cfg(feature = "cli")]
    if let Some(code) = turnstile_lab::run(&arguments) {
        return code;
    }
    turnstile_cli::run(&arguments, command_line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_definitions_of_the_flags_are_consistent() {
        command_line().debug_assert();
    }

    #[test]
    fn internal_subcommands_are_hidden_from_the_help() {
        let help = command_line().render_help().to_string();
        assert!(help.contains("demo") && !help.contains("platform "));
    }
}
