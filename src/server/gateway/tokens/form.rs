//! Finds the fields of a `multipart/form-data` body (RFC 7578).

use axum::http::{HeaderMap, header};
use memchr::memmem;

/// A field of a form.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::gateway) struct Part<'a> {
    pub name: &'a str,
    pub is_file: bool,
    /// Empty if the part states none.
    pub media_type: &'a str,
    pub content: &'a [u8],
}

/// The boundary between the parts, if the body is a form.
pub(in crate::gateway) fn boundary(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(header::CONTENT_TYPE)?.to_str().ok()?;
    let is_form = value.split(';').next()?.trim().eq_ignore_ascii_case("multipart/form-data");
    parameter(value, "boundary").filter(|boundary| is_form && !boundary.is_empty())
}

/// Passes each part to `on_part`. If the body is cut off, so is the content of the last part.
pub(in crate::gateway) fn read(body: &[u8], boundary: &str, mut on_part: impl FnMut(Part<'_>)) {
    let delimiter = format!("\r\n--{boundary}");
    // The first delimiter needs no line break before it.
    let first = delimiter.trim_start();
    let Some((_, mut rest)) = split(body, first) else { return };
    while !rest.is_empty() && !rest.starts_with(b"--") {
        let (part, after) = split(rest, &delimiter).unwrap_or((rest, &[]));
        rest = after;
        let Some((head, content)) = split(part, "\r\n\r\n") else { continue };
        let head = String::from_utf8_lossy(head);
        let header = |wanted: &str| {
            let mut lines = head.lines().filter_map(|line| line.split_once(':'));
            lines.find(|(name, _)| name.eq_ignore_ascii_case(wanted)).map_or("", |line| line.1)
        };
        let disposition = header("content-disposition");
        on_part(Part {
            name: parameter(disposition, "name").unwrap_or_default(),
            is_file: ["filename", "filename*"]
                .iter()
                .any(|name| parameter(disposition, name).is_some()),
            media_type: header("content-type").trim(),
            content,
        });
    }
}

fn split<'a>(bytes: &'a [u8], at: &str) -> Option<(&'a [u8], &'a [u8])> {
    let (before, rest) = bytes.split_at(memmem::find(bytes, at.as_bytes())?);
    Some((before, rest.split_at(at.len()).1))
}

fn parameter<'a>(value: &'a str, wanted: &str) -> Option<&'a str> {
    let mut parameters = value.split(';').filter_map(|parameter| parameter.split_once('='));
    let (_, value) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case(wanted))?;
    Some(value.trim().trim_matches('"'))
}
