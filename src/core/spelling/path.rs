//! Paths, where no shell has expanded them.

use std::path::{Path, PathBuf};

use crate::engine::base::redaction::is_secret;

/// Parses a path. `~` stands for the home directory.
///
/// # Errors
/// The rule that `text` violates. The caller must not show a text with a secret.
pub fn path(text: &str) -> Result<PathBuf, &'static str> {
    resolve(text, std::env::home_dir().as_deref(), Path::exists)
}

fn resolve(
    text: &str,
    home: Option<&Path>,
    exists: impl Fn(&Path) -> bool,
) -> Result<PathBuf, &'static str> {
    // Stored data may be in such a place, because `~` was not always expanded.
    if exists(Path::new(text)) {
        return Ok(text.into());
    }
    let text = text.trim();
    if is_secret(text) {
        return Err("it must be the path of a file, and not the content of one");
    }
    if text.is_empty() || text.contains(['\0', '\n']) {
        return Err("it must be a path");
    }
    if text.starts_with('$') {
        return Err("it must be a path without variables, such as /var/lib/x or ~/x");
    }
    let Some(rest) = text.strip_prefix('~') else { return Ok(text.into()) };
    match home.filter(|_| rest.is_empty() || rest.starts_with('/')) {
        Some(home) => Ok(home.join(rest.trim_start_matches('/'))),
        None => Err("it must be a full path, such as /home/user/x: that home directory is unknown"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tilde_is_the_home_directory_unless_data_is_there_already() {
        let parse = |text| resolve(text, Some(Path::new("/h")), |path| path == Path::new("~/old"));
        for (text, expected) in
            [("~/x", "/h/x"), ("~", "/h"), (" /a b ", "/a b"), ("a/~", "a/~"), ("~/old", "~/old")]
        {
            assert_eq!(parse(text), Ok(expected.into()), "{text}");
        }
        for text in ["", "~other/x", "$HOME/x", "-----BEGIN PRIVATE KEY----- a/b"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
