//! Text of users and callers, as logs and terminals get it.

/// What stands for a secret.
const HIDDEN: &str = "[a secret]";

/// A token of `turnstile token` is this, followed by [`TOKEN_DIGITS`] hexadecimal digits.
const TOKEN_PREFIX: &str = "turnstile-";
const TOKEN_DIGITS: usize = 32;

/// How a PEM file begins in base64, as a Secret of Kubernetes has it, and how the keys within do.
const ENCODED_STARTS: [&str; 5] = ["LS0tLS1CRUdJTi", "MII", "MIG", "MHcC", "MC4C"];

/// The shortest key in base64.
const MIN_ENCODED: usize = 64;

/// Escapes the characters by which text could control a terminal, begin another line of a log, or
/// reorder the line.
pub fn printable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for letter in text.chars() {
        if letter.is_control()
            || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
        {
            shown.extend(letter.escape_default());
        } else {
            shown.push(letter);
        }
    }
    shown
}

/// Hides PEM blocks, tokens and the passwords of URLs, for a message that quotes a value. People
/// give the content of a file where its path belongs, and a proxy's URL to another setting.
pub fn without_secrets(mut text: &str) -> String {
    let mut shown = String::new();
    while let Some((before, after)) = around_block(text) {
        shown.push_str(&without_tokens(before));
        shown.push_str(HIDDEN);
        text = after;
    }
    without_passwords(&(shown + &without_tokens(text)))
}

fn without_passwords(text: &str) -> String {
    let mut parts = text.split("://");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |shown, url| {
        let end = url.find(|it: char| it.is_whitespace() || "/\"".contains(it));
        let (authority, rest) = url.split_at(end.unwrap_or(url.len()));
        match authority.rsplit_once('@').map(|(login, host)| (login.split_once(':'), host)) {
            Some((Some((user, _)), host)) => format!("{shown}://{user}:{HIDDEN}@{host}{rest}"),
            Some((None, _)) | None => format!("{shown}://{url}"),
        }
    })
}

fn without_tokens(mut text: &str) -> String {
    let mut shown = String::new();
    while let Some((before, after)) = around_token(text) {
        shown.extend([before, HIDDEN]);
        text = after;
    }
    shown + text
}

/// Whether a text has a PEM block, or is a token.
pub(super) fn is_secret(text: &str) -> bool {
    around_block(text).is_some() || around_token(text) == Some(("", ""))
}

/// The text before and after the first PEM block. One without an end takes all the rest.
fn around_block(text: &str) -> Option<(&str, &str)> {
    let plain = text.split_once("-----BEGIN").map(|(before, block)| {
        let end = block.split_once("-----END").and_then(|(_, end)| end.split_once("-----"));
        (before, end.map_or("", |(_, after)| after))
    });
    plain.into_iter().chain(around_encoded(text)).min_by_key(|(before, _)| before.len())
}

/// The same for a key in base64, whose lines may have been joined by spaces, or escaped.
fn around_encoded(text: &str) -> Option<(&str, &str)> {
    let is_digit = |letter: char| letter.is_ascii_alphanumeric() || "+/=".contains(letter);
    let starts = ENCODED_STARTS.iter().flat_map(|start| text.match_indices(start));
    let keys = starts.map(|(at, _)| text.split_at(at)).filter(|(before, key)| {
        !before.ends_with(is_digit)
            && key.get(..MIN_ENCODED).is_some_and(|it| it.chars().all(is_digit))
    });
    let (before, key) = keys.min_by_key(|(before, _)| before.len())?;
    Some((before, key.trim_start_matches(|it| is_digit(it) || " \r\n\\".contains(it))))
}

fn around_token(text: &str) -> Option<(&str, &str)> {
    text.match_indices(TOKEN_PREFIX).find_map(|(at, _)| {
        let (before, token) = text.split_at(at);
        let (digits, after) = token.get(TOKEN_PREFIX.len()..)?.split_at_checked(TOKEN_DIGITS)?;
        digits.bytes().all(|digit| digit.is_ascii_hexdigit()).then_some((before, after))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(printable("a\u{1b}[2Jé\n\u{202e}"), "a\\u{1b}[2Jé\\n\\u{202e}");
    }

    #[test]
    fn keys_and_tokens_are_hidden() {
        let token = format!("turnstile-{:032x}", 7);
        let text = format!("{token}, -----BEGIN KEY----- abc -----END KEY-----: turnstile-0");
        assert_eq!(without_secrets(&text), "[a secret], [a secret]: turnstile-0");
        assert_eq!(without_secrets("is -----BEGIN KEY----- abc"), "is [a secret]");
    }

    #[test]
    fn only_the_password_of_a_url_is_hidden() {
        let shown = without_secrets(r#"is "htp://me:a@b:c@h:1/x"; or s://u:p@h"#);
        assert_eq!(shown, r#"is "htp://me:[a secret]@h:1/x"; or s://u:[a secret]@h"#);
        let others = "http://h:1/proxy/u@a, http://***@h:1 and http://h:1 for a@b";
        assert_eq!(without_secrets(others), others);
    }
}
