//! The content of a body, without its compression.

use std::borrow::Cow;
use std::io::Read as _;

use axum::http::{HeaderMap, header};

use crate::gateway::coding;

/// How many bytes are decompressed at a time.
const STEP: usize = 32 * 1024;

pub(in crate::gateway) fn is_compressed(headers: &HeaderMap) -> bool {
    let mut names = headers.get_all(header::CONTENT_ENCODING).iter();
    names.any(|name| !name.is_empty() && !name.as_bytes().eq_ignore_ascii_case(b"identity"))
}

/// Passes about `max_bytes` at most of a compressed body to `on_content`, in parts.
///
/// Returns whether that was all. It is not if the encoding is unknown or the body is damaged.
pub(super) fn decompress(
    headers: &HeaderMap,
    body: &[u8],
    max_bytes: usize,
    mut on_content: impl FnMut(&[u8]),
) -> bool {
    let Some(mut decoder) = coding::decoder(headers, body) else { return false };
    let mut buffer = vec![0; STEP];
    let mut decoded = 0;
    while decoded <= max_bytes {
        let Ok(length) = decoder.read(&mut buffer) else { return false };
        if length == 0 {
            return true;
        }
        on_content(buffer.split_at(length).0);
        decoded += length;
    }
    false
}

/// The media type of a body, in lower case and without parameters.
pub(in crate::gateway) fn media_type(headers: &HeaderMap) -> Cow<'static, str> {
    const USUAL: &str = "application/json";
    let value = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    match value.and_then(|value| value.split(';').next()).unwrap_or_default().trim() {
        USUAL => Cow::Borrowed(USUAL),
        other => Cow::Owned(other.to_ascii_lowercase()),
    }
}
