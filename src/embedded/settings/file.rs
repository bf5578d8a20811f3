//! Reads the text of the settings file, if it can be parsed in a few hundred MiB.
//!
//! The size says little about that. The parser keeps some 80 bytes for each token and more than
//! 1,000 for each table, so that `{a=1},` takes 250 times its length. Its lexer allocates nothing.

use std::io;
use std::path::Path;

use toml_parser::Source;
use toml_parser::lexer::TokenKind;

use crate::spelling::FileBound;

/// Enough for the most upstreams, each of the largest size.
const BOUND: FileBound = FileBound { kind: "a settings file", mebibytes: 24 };

const MAX_TOKENS: usize = 4_000_000;

/// The tokens that take as much memory as one table.
const TOKENS_PER_TABLE: usize = 16;

/// Reads the file.
///
/// # Errors
/// If it cannot be read or decoded, or is too large.
pub(super) fn read(path: &Path) -> io::Result<String> {
    let text = BOUND.read_text(path)?;
    if tokens(&text) > MAX_TOKENS {
        let rule = format!(
            "it is too large: a settings file has at most {MAX_TOKENS} tokens of TOML, where a \
             table counts as {TOKENS_PER_TABLE}; write limits as text, such as \"50/60s\", and \
             cover similar connections by a pattern, such as \"slack/*\""
        );
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, rule));
    }
    Ok(text)
}

/// Counts the tokens, with more for each that may begin a table. Stops after the maximum.
fn tokens(text: &str) -> usize {
    let mut count = 0;
    let mut begins_line = true;
    // The dots of a header that repeats the one before it make no tables.
    let mut header = None;
    let mut is_repeated = false;
    for token in Source::new(text).lex() {
        let kind = token.kind();
        let is_header = begins_line && kind == TokenKind::LeftSquareBracket;
        if is_header {
            let line = text.get(token.span().start()..).and_then(|rest| rest.lines().next());
            is_repeated = std::mem::replace(&mut header, line) == line;
        }
        let is_table = is_header
            || kind == TokenKind::LeftCurlyBracket
            || (kind == TokenKind::Dot && !is_repeated);
        count += if is_table { TOKENS_PER_TABLE } else { 1 };
        if count > MAX_TOKENS {
            break;
        }
        is_repeated &= !matches!(kind, TokenKind::Newline | TokenKind::LeftCurlyBracket);
        begins_line = kind == TokenKind::Newline || (begins_line && kind == TokenKind::Whitespace);
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::accounting::ledger::{MAX_POLICIES, MAX_UPSTREAMS};
    use crate::engine::model::rate::MAX_LIMITS;

    #[test]
    fn the_most_entries_that_a_cluster_takes_are_within_the_bound() {
        let limit = r#"{ request_count = 500, window = "60s" }, "#;
        let policy = format!("\"slack/acme\" = [{}]\n", limit.repeat(MAX_LIMITS));
        assert!(tokens(&policy) * MAX_POLICIES < MAX_TOKENS);
        let route = "[[upstreams.a.routes]]\npath = \"/a\"\nqueue = \"a\"\nrate_limits = \"1/s\"\n";
        assert!(tokens(&route.repeat(64)) * MAX_UPSTREAMS < MAX_TOKENS);
    }
}
