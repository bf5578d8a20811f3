//! `turnstile token`: makes a token for a caller, and its line of the access file.

use crate::admin::{self, CommandError};
use crate::api::{Role, hex_digest};

/// Flags of `turnstile token`.
#[derive(Debug, clap::Args)]
#[command(after_long_help = "Examples:\n  turnstile token client workers\n  \
                             turnstile token client importer --platforms 'slack,notion-*'")]
pub(crate) struct TokenArgs {
    /// What the caller may do
    #[arg(value_name = "ROLE")]
    role: Role,
    /// The name of the caller, for messages
    #[arg(value_name = "NAME", value_parser = name)]
    name: String,
    /// Platforms that a client may use, separated by commas, by default all; a * at the end stands
    /// for any rest
    #[arg(long, value_name = "PLATFORM", value_delimiter = ',', value_parser = platform)]
    platforms: Vec<String>,
}

fn name(text: &str) -> Result<String, &'static str> {
    let is_name = !text.is_empty() && !text.contains([':', '\n']) && !text.contains(" #");
    if is_name {
        Ok(text.to_owned())
    } else {
        Err("it must not be empty or contain a colon or a comment")
    }
}

fn platform(text: &str) -> Result<String, &'static str> {
    let text = text.trim();
    let is_platform = !text.is_empty() && !text.contains('\n');
    if is_platform { Ok(text.to_owned()) } else { Err("it must not be empty") }
}

/// Prints a new token.
///
/// # Errors
/// If another role than `client` has platforms, or standard output is closed.
pub(crate) fn run(TokenArgs { role, name, platforms }: &TokenArgs) -> Result<(), CommandError> {
    if !platforms.is_empty() && *role != Role::Client {
        let reason = format!("--platforms is only for clients, and {name} is to be a {role}");
        return Err(CommandError::InvalidFlags { reason });
    }
    let platforms = match platforms.as_slice() {
        [] => String::new(),
        platforms => format!(":{}", platforms.join(",")),
    };
    let token = format!("turnstile-{:032x}", rand::random::<u128>());
    let hash = hex_digest(token.as_bytes());
    admin::write(&format!(
        "token for the caller, which is not stored:\n  {token}\nline for the access file of each \
         node:\n  {role}:{name}:{hash}{platforms}\n"
    ))
}
