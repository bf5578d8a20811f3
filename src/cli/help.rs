//! The main page of `--help`, with the subcommands in groups.

use std::fmt::Write as _;

use clap::Command;

/// The groups in display order. Other subcommands go into the last group, [`OTHERS`].
const GROUPS: [(&str, &[&str]); 4] = [
    ("Run a node", &["node", "local", "proxy", "config", "force-new-cluster"]),
    ("Get slots", &["acquire", "try", "exec", "explain"]),
    (
        "Operate a cluster",
        &[
            "status",
            "top",
            "connections",
            "owner",
            "limits",
            "allocations",
            "upstreams",
            "pause",
            "resume",
            "reset",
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
pub(super) fn grouped(command: Command) -> Command {
    let mut page = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    let is_named = |name: &str| GROUPS.iter().any(|(_, names)| names.contains(&name));
    let shown: Vec<&Command> =
        command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set()).collect();
    for (heading, names) in GROUPS {
        let named = names
            .iter()
            .filter_map(|name| shown.iter().find(|subcommand| subcommand.get_name() == *name));
        add(&mut page, heading, named.copied());
    }
    add(
        &mut page,
        OTHERS,
        shown.iter().copied().filter(|subcommand| !is_named(subcommand.get_name())),
    );
    page.push_str(
        "\nOptions:\n{options}\n\nRun `turnstile COMMAND --help` for details and examples.",
    );
    command.help_template(page)
}

fn add<'a>(page: &mut String, heading: &str, subcommands: impl Iterator<Item = &'a Command>) {
    // Writing to a string does not fail.
    writeln!(page, "\n{heading}:").ok();
    for subcommand in subcommands {
        let about = subcommand.get_about().map(ToString::to_string).unwrap_or_default();
        writeln!(page, "  {:NAME_WIDTH$}{about}", subcommand.get_name()).ok();
    }
}
