//! The arguments of this process, including those that other users must not see.

use std::env;
use std::ffi::OsString;

use clap::error::ErrorKind;

/// A JSON array of further arguments. Clients pass the settings of an embedded node here, because
/// every user can read a command line, but only its own user an environment.
const PRIVATE_ARGUMENTS: &str = "_TURNSTILE_ARGUMENTS";

/// The command line, followed by the private arguments.
///
/// # Errors
/// If the private arguments are not an array of strings.
pub(super) fn arguments() -> Result<Vec<OsString>, clap::Error> {
    let json = env::var(PRIVATE_ARGUMENTS).unwrap_or_else(|_| "[]".to_owned());
    let private: Vec<String> = serde_json::from_str(&json).map_err(|_| {
        let message = format!("{PRIVATE_ARGUMENTS} must be a JSON array of strings; unset it\n");
        clap::Error::raw(ErrorKind::InvalidValue, message)
    })?;
    Ok(env::args_os().chain(private.into_iter().map(OsString::from)).collect())
}
