//! The alternate screen of the terminal, for pages that are redrawn in place.
//!
//! Promises: dropping the screen restores the terminal. Write errors are ignored.

use console::Term;

/// Switches to the alternate screen, hides the cursor, and disables line wrapping.
const ENTER: &str = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE: &str = "\x1b[?7h\x1b[?25h\x1b[?1049l";

/// The alternate screen. Dropping it returns to the normal screen.
#[derive(Debug)]
pub struct Screen(());

impl Screen {
    pub fn enter() -> Self {
        write(ENTER);
        Self(())
    }

    /// Replaces the page. Lines below the end of the terminal are left out.
    pub fn draw(&self, page: &str) {
        write(&in_place(page, height()));
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        write(LEAVE);
    }
}

/// The number of lines of the terminal, or `usize::MAX` if it is unknown.
fn height() -> usize {
    Term::stdout().size_checked().map_or(usize::MAX, |(rows, _)| rows.into())
}

/// The number of columns of the terminal, or `usize::MAX` if standard output is none.
pub fn width() -> usize {
    Term::stdout().size_checked().map_or(usize::MAX, |(_, columns)| columns.into())
}

/// Places each line at its own row, so that the page neither scrolls nor flickers.
fn in_place(page: &str, height: usize) -> String {
    let lines = (1..).zip(page.lines().take(height));
    let mut drawn: String = lines.map(|(row, line)| format!("\x1b[{row};1H{line}\x1b[K")).collect();
    drawn.push_str("\x1b[J");
    drawn
}

fn write(text: &str) {
    Term::stdout().write_str(text).ok();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_line_is_placed_at_its_row_and_extra_lines_are_left_out() {
        assert_eq!(in_place("a\nb\nc\n", 2), "\x1b[1;1Ha\x1b[K\x1b[2;1Hb\x1b[K\x1b[J");
    }
}
