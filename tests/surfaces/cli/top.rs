//! `turnstile top` on a terminal, which the tool `script` provides.

use std::io::{Read as _, Write as _};
use std::process::{Child, Command, Stdio};

use super::support::RunningNode;
use crate::support::turnstile;

/// Enters the alternate screen, and turns cursor and line wrapping off. `LEAVE` reverts it.
const ENTER: &str = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE: &str = "\x1b[?7h\x1b[?25h\x1b[?1049l";

/// The most bytes that a test reads before it gives up. A page is far smaller.
const MAX_BYTES: usize = 1 << 20;

/// A command that runs on its own terminal.
struct Terminal {
    script: Child,
    /// Output that no test has read yet.
    sent: String,
}

impl Terminal {
    /// Runs `top` for a node on a terminal with this number of rows.
    fn start_top(node: &RunningNode, rows: u16) -> Self {
        let top = turnstile(&["top", "--every", "0.1"]);
        let args =
            [top.get_program()].into_iter().chain(top.get_args()).map(|arg| arg.to_str().unwrap());
        let command =
            format!("stty rows {rows} cols 80 && exec '{}'", args.collect::<Vec<_>>().join("' '"));
        let mut script = Command::new("script");
        script
            .args(["--quiet", "--return", "--command", &command, "/dev/null"])
            .env("TURNSTILE_NODES", &node.address);
        let script = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        Self { script, sent: String::new() }
    }

    /// Waits for `text`, and returns the output up to its end.
    fn read_until(&mut self, text: &str) -> String {
        loop {
            if let Some(at) = self.sent.find(text) {
                let rest = self.sent.split_off(at + text.len());
                return std::mem::replace(&mut self.sent, rest);
            }
            assert!(self.sent.len() < MAX_BYTES, "{text:?} never came: {:?}", self.sent);
            let mut bytes = [0; 4096];
            let length = self.script.stdout.as_mut().unwrap().read(&mut bytes).unwrap();
            assert!(length > 0, "it ended before {text:?} came: {:?}", self.sent);
            self.sent.push_str(&String::from_utf8_lossy(&bytes[..length]));
        }
    }

    fn press(&mut self, key: &str) {
        self.script.stdin.as_mut().unwrap().write_all(key.as_bytes()).unwrap();
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        // Both fail if `script` has already exited. The command ends with its terminal.
        self.script.kill().ok();
        self.script.wait().ok();
    }
}

#[test]
fn the_page_is_redrawn_and_ctrl_c_restores_the_terminal() {
    let node = RunningNode::in_memory();
    let try_one = |connection: &str| {
        let args = ["try", "--platform", "test", "--connection", connection, "--limit", "9/1h"];
        assert_eq!(node.run(&args).code, Some(0));
    };
    try_one("first");
    let mut terminal = Terminal::start_top(&node, 24);
    assert!(terminal.read_until("\x1b[1;1H").ends_with(&format!("{ENTER}\x1b[1;1H")));
    assert!(terminal.read_until("test/first").contains("nodes: 1 of 1 replied"));
    // The next page replaces this one in place.
    try_one("second");
    let drawn = terminal.read_until("test/second");
    assert!(drawn.contains("\x1b[1;1H") && !drawn.contains('\n'), "{drawn:?}");
    terminal.press("\x03");
    let left = terminal.read_until(LEAVE);
    assert!(!left.contains(ENTER), "{left:?}");
    assert_eq!(terminal.script.wait().unwrap().code(), Some(0));
}

#[test]
fn the_page_is_cut_to_the_height_of_the_terminal() {
    let node = RunningNode::in_memory();
    let mut terminal = Terminal::start_top(&node, 2);
    terminal.read_until("\x1b[2;1H");
    let rest = terminal.read_until("\x1b[1;1H");
    assert!(!rest.contains("\x1b[3;1H") && rest.contains("\x1b[J"), "{rest:?}");
    terminal.press("\x03");
    terminal.read_until(LEAVE);
}

#[test]
fn the_page_fits_80_columns_and_q_ends_it() {
    let node = RunningNode::in_memory();
    let acquire = format!(
        "acquire test/{} --limit 1/1h --limit 90000/1m:tokens --tokens 1",
        "long".repeat(30)
    );
    node.succeed(&acquire);
    let _waiting = node.start_command(&acquire.split(' ').collect::<Vec<_>>());
    let mut terminal = Terminal::start_top(&node, 24);
    terminal.read_until("waiting requests: 1");
    terminal.read_until("\x1b[J");
    let page = terminal.read_until("\x1b[J");
    assert!(page.contains("longest wait") && page.contains("1 of 1 per 3600s"), "{page:?}");
    for line in page.split("\x1b[K") {
        // Each escape sequence ends with a letter.
        let parts = line.split('\x1b').filter_map(|part| part.split_once(['H', 'm', 'J']));
        let width: usize = parts.map(|(_, text)| text.chars().count()).sum();
        assert!(width <= 80, "{line:?}");
    }
    terminal.press("q");
    terminal.read_until(LEAVE);
    assert_eq!(terminal.script.wait().unwrap().code(), Some(0));
}
