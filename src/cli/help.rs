//! The main page of `--help`, with the subcommands in groups.

use std::fmt::Write as _;

use clap::Command;

/// The groups in display order. Other subcommands go into the last group, [`OTHERS`].
const GROUPS: [(&str, &[&str]); 4] = [
    ("Run a node", &["node", "local", "proxy", "config", "force-new-cluster"]),
    ("Get slots", &["acquire", "try", "exec", "renew", "done", "explain"]),
    (
        "Operate a cluster",
        &[
            "status",
            "doctor",
            "top",
            "connections",
            "waiters",
            "owner",
            "limits",
            "allocations",
            "upstreams",
            "pause",
            "resume",
            "reset",
            "end-wait",
            "export",
            "import",
            "drain",
            "token",
            "fault",
        ],
    ),
    ("Try it out", &["demo", "load", "check", "algorithms"]),
];

const OTHERS: &str = "Other";

/// The width of the column of names, including the space after it.
const NAME_WIDTH: usize = 19;

/// Adds a help page with a heading for each group of subcommands.
pub fn grouped(command: Command) -> Command {
    let mut page = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (heading, subcommands) in groups(&command) {
        // Writing to a string does not fail.
        writeln!(page, "\n{heading}:").ok();
        for subcommand in subcommands {
            let about = subcommand.get_about().map(ToString::to_string).unwrap_or_default();
            writeln!(page, "  {:NAME_WIDTH$}{about}", subcommand.get_name()).ok();
        }
    }
    page.push_str(
        "\nOptions:\n{options}\n\nRun `turnstile COMMAND --help` for details and examples.",
    );
    command.help_template(page)
}

/// The subcommands that are not hidden, under their headings.
pub fn groups(command: &Command) -> Vec<(&'static str, Vec<&Command>)> {
    let shown = || command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set());
    let named = |name: &&str| shown().find(|subcommand| subcommand.get_name() == *name);
    let groups = GROUPS.map(|(heading, names)| (heading, names.iter().filter_map(named).collect()));
    let is_named = |name: &str| GROUPS.iter().any(|(_, names)| names.contains(&name));
    let others = shown().filter(|subcommand| !is_named(subcommand.get_name())).collect();
    groups.into_iter().chain([(OTHERS, others)]).collect()
}
