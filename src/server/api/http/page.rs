//! `/ui`: the files of the page in the browser. They contain no data, so they need no role.

use axum::http::{HeaderName, Uri, header};
use axum::response::IntoResponse;

use super::routes::{Route, route};
use crate::serving::HttpError;

pub(super) const ROUTES: &[Route] = &[
    route! {
        /// Get the web UI.
        get "/ui", Nothing, file
    },
    route! {
        /// Get the web UI.
        get "/ui/", Nothing, file
    },
    route! {
        /// Get a file of the web UI.
        get "/ui/*", Nothing, file
    },
];

macro_rules! files {
    ($($name:literal),+ $(,)?) => {
        &[$(($name, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/api/http/ui/", $name)))),+]
    };
}

/// The name and the content of each file.
const FILES: &[(&str, &str)] = include!("ui/FILES");

/// Only the node's own files run, and they reach only the node. No other page can frame this one.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
                      connect-src 'self'; base-uri 'none'; form-action 'none'; \
                      frame-ancestors 'none'; require-trusted-types-for 'script'";

async fn file(uri: Uri) -> Result<impl IntoResponse, HttpError> {
    let name = uri.path().strip_prefix("/ui/").filter(|name| !name.is_empty());
    let name = name.unwrap_or("index.html");
    let found = FILES.iter().find(|(known, _)| *known == name);
    let (_, content) = found.ok_or_else(|| HttpError::unknown_path(uri.path()))?;
    let kind = match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "text/plain; charset=utf-8",
    };
    let headers: [(HeaderName, &str); 4] = [
        (header::CONTENT_TYPE, kind),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // The files of two releases must not mix.
        (header::CACHE_CONTROL, "no-cache"),
    ];
    Ok((headers, *content))
}
