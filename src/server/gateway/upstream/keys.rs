//! Keys in paths, as bots and webhooks have them: how they are recognised, and kept out of sight.
//!
//! Promises: a definition without its keys is still valid, so that commands can read it. Such a
//! definition is never stored.

use crate::wire::fields::BadField;
use crate::wire::v1;

/// What stands for a key. Further keys of a definition get a number after it.
const HIDDEN: &str = "HIDDEN-KEY";

/// The letters and digits of the shortest key. Most ids that operators read have fewer.
const MIN_KEY: usize = 18;
/// The same for a key that happens to have no digit.
const MIN_LETTERS: usize = 24;
/// Names have shorter words than this on average, and random texts have longer ones.
const MIN_WORD: usize = 6;

/// Segments of a URL after which the others are keys, unless they are as short as `v2`.
const BEFORE_KEYS: [&str; 6] = ["hook", "webhook", "key", "apikey", "token", "secret"];
const MIN_ANNOUNCED: usize = 5;

/// Segments of a URL after which the next one is an id, however random it seems.
const BEFORE_IDS: [&str; 12] = [
    "account",
    "confluence",
    "database",
    "document",
    "jira",
    "org",
    "organization",
    "project",
    "spreadsheet",
    "subscription",
    "workspace",
    "zone",
];

/// Whether a segment seems to be random. The case of its letters makes no difference.
pub(in crate::gateway) fn looks_like_key(segment: &str) -> bool {
    let count = |is_kind: fn(&u8) -> bool| segment.bytes().filter(is_kind).count();
    let letters = count(u8::is_ascii_alphabetic);
    let digits = count(u8::is_ascii_digit);
    if digits == 0 {
        return letters >= MIN_LETTERS && letters == segment.len();
    }
    let words = segment.split(|letter: char| !letter.is_ascii_alphanumeric());
    let words = words.filter(|word| !word.is_empty()).count();
    let is_random = letters > 0 && letters + digits >= MIN_KEY.max(words * MIN_WORD);
    is_random || is_bot_token(segment)
}

/// As Telegram has it: `bot123:…`.
pub(in crate::gateway) fn is_bot_token(segment: &str) -> bool {
    let Some((bot, _)) = segment.split_once(':') else { return false };
    bot.to_ascii_lowercase().strip_prefix("bot").is_some_and(|id| id.parse::<u64>().is_ok())
}

/// Replaces each key in a path, or in the pattern of a route.
pub(in crate::gateway) fn replace_keys(
    pattern: &str,
    mut replacement: impl FnMut(&str) -> String,
) -> String {
    const ENDS: [char; 8] = ['/', '|', '{', '}', '*', '?', '=', '&'];
    let mut shown = String::with_capacity(pattern.len());
    for piece in pattern.split_inclusive(ENDS) {
        let word = piece.trim_end_matches(ENDS);
        let end = piece.strip_prefix(word).unwrap_or_default();
        let after_name = word.find(':').map_or(word.len(), |colon| colon + 1);
        let (name, word) = word.split_at(if shown.ends_with('{') { after_name } else { 0 });
        let word = if looks_like_key(word) { &replacement(word) } else { word };
        shown.extend([name, word, end]);
    }
    shown
}

/// A URL, a path or a pattern as it may be shown.
pub fn without_keys(text: &str) -> String {
    Hider::default().text(text)
}

/// Hides the keys of a definition.
pub fn hide_keys(upstream: &mut v1::Upstream) {
    let mut hider = Hider::default();
    for (_, text) in paths(upstream) {
        *text = hider.text(text);
    }
}

/// Gives a definition the keys back that [`hide_keys`] has taken from `registered`.
pub(super) fn restore_keys(upstream: &mut v1::Upstream, mut registered: v1::Upstream) {
    let mut hider = Hider::default();
    let known = paths(&mut registered).into_iter().map(|(_, whole)| (hider.text(whole), &*whole));
    let known: Vec<(String, &String)> = known.collect();
    for (_, text) in paths(upstream) {
        if let Some((_, whole)) = known.iter().find(|(shown, _)| shown == text) {
            text.clone_from(whole);
        }
    }
}

/// Checks that no key of a definition is hidden.
///
/// # Errors
/// Names the field that lacks a key.
pub fn check_keys(upstream: &v1::Upstream) -> Result<(), BadField> {
    let mut upstream = upstream.clone();
    let lacking = paths(&mut upstream).into_iter().find(|(_, text)| text.contains(HIDDEN));
    lacking.map_or(Ok(()), |(field, _)| {
        let rule = format!(
            "has {HIDDEN} in place of a key: write the key, which `turnstile export \
             --with-secrets` shows"
        );
        Err(BadField::new(field, rule))
    })
}

/// The fields that may have a key, with their names.
fn paths(upstream: &mut v1::Upstream) -> Vec<(String, &mut String)> {
    let mut paths = vec![("url".to_owned(), &mut upstream.url)];
    if let Some(batching) = &mut upstream.batching {
        paths.push(("batching.path".to_owned(), &mut batching.path));
    }
    for (index, route) in upstream.routes.iter_mut().enumerate() {
        paths.push((format!("routes[{index}].path"), &mut route.path));
        paths.extend(route.query.as_mut().map(|query| (format!("routes[{index}].query"), query)));
    }
    paths
}

/// Numbers the keys of a definition, so that routes which differ only in them still differ.
#[derive(Default)]
struct Hider {
    keys: Vec<String>,
}

impl Hider {
    fn text(&mut self, text: &str) -> String {
        let Some((scheme, rest)) = text.split_once("://") else {
            return replace_keys(text, |key| self.key(key));
        };
        let mut segments = rest.split('/');
        let mut shown = format!("{scheme}://{}", segments.next().unwrap_or_default());
        let mut is_announced = false;
        let mut previous = String::new();
        for segment in segments {
            shown.push('/');
            if is_announced && segment.len() >= MIN_ANNOUNCED {
                shown += &self.key(segment);
            } else if BEFORE_IDS.contains(&previous.as_str()) {
                shown += segment;
            } else {
                shown += &replace_keys(segment, |key| self.key(key));
            }
            // The webhooks of Bitrix24 are `rest/USER/KEY`.
            is_announced |= previous == "rest" && segment.parse::<u32>().is_ok();
            previous = segment.trim_end_matches('s').to_ascii_lowercase();
            is_announced |= BEFORE_KEYS.contains(&previous.as_str());
        }
        shown
    }

    fn key(&mut self, key: &str) -> String {
        let known = self.keys.iter().position(|known| known == key);
        let index = known.unwrap_or_else(|| {
            self.keys.push(key.to_owned());
            self.keys.len() - 1
        });
        if index == 0 { HIDDEN.to_owned() } else { format!("{HIDDEN}-{}", index + 1) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_keys_of_bots_and_webhooks_are_hidden() {
        for (text, shown) in [
            ("https://a.example/bot123:A-b_c", "https://a.example/HIDDEN-KEY"),
            (
                "https://a.example/s/T0/XXXXXXXXXXXXXXXXXXXXXXXX",
                "https://a.example/s/T0/HIDDEN-KEY",
            ),
            ("https://a.example/hooks/12/abcdef", "https://a.example/hooks/12/HIDDEN-KEY"),
            ("https://a.example/rest/1/0123abcd", "https://a.example/rest/1/HIDDEN-KEY"),
            ("/00000000-aaaa-4bbb-8ccc-000000000000/**", "/HIDDEN-KEY/**"),
            ("/{bot:bot1:a|bot2:b}/bot1:a", "/{bot:HIDDEN-KEY|HIDDEN-KEY-2}/HIDDEN-KEY"),
            ("key=0123456789abcdef0123", "key=HIDDEN-KEY"),
        ] {
            assert_eq!(without_keys(text), shown);
        }
    }

    #[test]
    fn names_and_short_ids_are_shown() {
        for text in [
            "https://0123456789abcdef0123.example/admin/api/2026-01/webhooks/v3",
            "https://a.example/ex/jira/00000000-aaaa-4bbb-8ccc-000000000000/rest/api/3/search",
            "https://a.example/2010-04-01/Accounts/AC0123456789abcdef0123456789abcdef",
            "/v0/app0123456789abcd/123456789012345678901",
            "/models/gemini-2.5-flash-preview-05-20:generateContent",
            "/{method:admin.conversations.ekm.listOriginalConnectedChannelInfo|oauth.v2.access}",
        ] {
            assert_eq!(without_keys(text), text);
        }
    }
}
