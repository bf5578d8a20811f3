//! Colours on a terminal.

use console::Style;

/// Colours text, if colours are wanted.
#[derive(Debug, Clone, Copy)]
pub struct Palette {
    colours: bool,
}

/// The meaning of a text, which determines its colour.
#[derive(Debug, Clone, Copy)]
pub enum Ink {
    Strong,
    Faint,
    Good,
    Bad,
    Notable,
}

impl Palette {
    pub const PLAIN: Self = Self { colours: false };

    /// Colours on a terminal, unless `NO_COLOR` is set (no-color.org). `CLICOLOR_FORCE` colours
    /// everything (bixense.com/clicolors).
    pub fn for_stdout() -> Self {
        Self { colours: console::colors_enabled() }
    }

    /// Like [`Self::for_stdout`], for standard error.
    pub fn for_stderr() -> Self {
        Self { colours: console::colors_enabled_stderr() }
    }

    /// The text in its colour. Pad it before: escape sequences count as characters.
    pub fn paint(self, ink: Ink, text: &str) -> String {
        let style = Style::new().force_styling(self.colours);
        let style = match ink {
            Ink::Strong => style.bold(),
            Ink::Faint => style.dim(),
            Ink::Good => style.green(),
            Ink::Bad => style.red().bold(),
            Ink::Notable => style.yellow(),
        };
        style.apply_to(text).to_string()
    }
}
