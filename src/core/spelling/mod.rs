//! Values as people type them, files as they save them, and their text as it is shown again.
//!
//! Each kind of value has one parser, which flags, variables, files and headers share.
//!
//! Promises: an ordinary spelling gives the result of the clean one. An ambiguous one gets a rule
//! with an example. Must not: know what a value is for.

mod address;
mod file;
mod path;
mod text;

#[cfg_attr(not(feature = "cli"), allow(unused_imports, reason = "each feature uses a part"))]
pub use self::{
    address::{socket_address, split_scheme},
    file::{FileBound, as_utf8},
    path::path,
    text::{list, part, rate, size, unquoted, variable, without_mark},
};

pub use crate::engine::base::redaction::{Redacted, printable, safe_message, without_secrets};
pub use crate::engine::model::spelling::{RESERVE_FORMS, duration, limit, limits, reserve, switch};

/// Runs every parser on `bytes`: see `make test SUITE=fuzz`.
#[cfg(fuzzing)]
pub fn parse_all(bytes: &[u8]) {
    let bound = FileBound { kind: "an input", mebibytes: 16 };
    let Ok(text) = bound.text_of(bytes) else { return };
    if let Ok(parsed) = duration(&text) {
        assert_eq!(duration(&format!(" {} NS ", parsed.as_nanos())), Ok(parsed));
    }
    assert!(!printable(&without_secrets(&text)).contains(char::is_control));
    assert!(!Redacted::new(&text).to_string().contains(char::is_control));
    assert!(safe_message(&text).len() <= 4_096);
    assert!(list(&text).all(|entry| !entry.is_empty() && entry == entry.trim()));
    drop((limit(&text), size(&text), switch(&text), path(unquoted(&text))));
    drop((limits(&text), part(&text), rate(&text), reserve(&text, u32::MAX)));
    std::hint::black_box((socket_address(&text), split_scheme(&text)));
}
