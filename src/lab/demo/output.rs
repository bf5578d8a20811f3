//! Where a demo shows how it goes on: a page that is redrawn in place on a terminal, otherwise a
//! line every few seconds.
//!
//! Promises: the terminal is restored when the output is dropped. What cannot be written is
//! skipped, because a closed pipe does not end a run.

use std::io::{self, IsTerminal as _, Write as _};
use std::time::Duration;

use turnstile_cli::palette::Palette;
use turnstile_cli::screen::Screen;

/// The time between two drawings of the page.
const FRAME: Duration = Duration::from_millis(150);

/// The time between two lines.
const LINE: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub(super) enum Output {
    Page(Palette, Screen),
    LinesOnStdout,
    LinesOnStderr,
}

impl Output {
    /// Opens the page if standard output is a terminal and not reserved for JSON.
    pub(super) fn open(is_json: bool) -> Self {
        if is_json {
            Self::LinesOnStderr
        } else if io::stdout().is_terminal() {
            Self::Page(Palette::for_stdout(), Screen::enter())
        } else {
            Self::LinesOnStdout
        }
    }

    pub(super) const fn is_page(&self) -> bool {
        matches!(self, Self::Page(..))
    }

    /// How often [`Output::show`] should be called.
    pub(super) const fn interval(&self) -> Duration {
        match self {
            Self::Page(..) => FRAME,
            Self::LinesOnStdout | Self::LinesOnStderr => LINE,
        }
    }

    /// Draws the page, or writes the line.
    pub(super) fn show(&self, page: impl FnOnce(Palette) -> String, line: impl FnOnce() -> String) {
        match self {
            Self::Page(palette, screen) => screen.draw(&page(*palette)),
            Self::LinesOnStdout | Self::LinesOnStderr => self.write(&line()),
        }
    }

    /// Writes a line, unless there is a page.
    pub(super) fn write(&self, line: &str) {
        let to: &mut dyn io::Write = match self {
            Self::Page(..) => return,
            Self::LinesOnStdout => &mut io::stdout(),
            Self::LinesOnStderr => &mut io::stderr(),
        };
        writeln!(to, "{line}").and_then(|()| to.flush()).ok();
    }
}

/// Prints the final page. With `json`, that goes to standard output and the page to standard error.
pub(super) fn print(page: impl FnOnce(Palette) -> String, json: Option<String>) -> io::Result<()> {
    match json {
        Some(json) => {
            write!(io::stderr(), "\n{}", page(Palette::for_stderr()))?;
            writeln!(io::stdout(), "{json}")
        }
        None => {
            write!(io::stdout(), "\n{}", page(Palette::for_stdout()))
        }
    }
}
