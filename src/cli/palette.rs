//! Colours on a terminal.

/// Colours text, if colours are wanted.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Palette {
    colours: bool,
}

/// The meaning of a text, which determines its colour.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Ink {
    Strong,
    Faint,
    Good,
    Bad,
    Notable,
}

impl Palette {
    /// Colours on a terminal, unless `NO_COLOR` is set (no-color.org). `CLICOLOR_FORCE` colours
    /// everything (bixense.com/clicolors).
    pub(crate) fn for_terminal(is_terminal: bool) -> Self {
        let is_set = |name: &str| std::env::var_os(name).is_some_and(|value| !value.is_empty());
        Self { colours: !is_set("NO_COLOR") && (is_terminal || is_set("CLICOLOR_FORCE")) }
    }

    /// The text in its colour. Pad it before: escape sequences count as characters.
    pub(crate) fn paint(self, ink: Ink, text: &str) -> String {
        if !self.colours {
            return text.to_owned();
        }
        let code = match ink {
            Ink::Strong => "1",
            Ink::Faint => "2",
            Ink::Good => "32",
            Ink::Bad => "1;31",
            Ink::Notable => "33",
        };
        format!("\x1b[{code}m{text}\x1b[0m")
    }
}
