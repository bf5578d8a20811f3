//! Shared parts of the commands that call nodes: connections to nodes, common flags, and formatted
//! output.
//!
//! Promises: text from a node cannot control the terminal. Each error is one line with the address
//! of the node.

mod flags;
mod key;
mod nodes;

use std::io::{self, Write as _};
use std::time::Duration;

use serde::Serialize;
use tonic::Code;

use crate::local::LocalError;
use crate::wire::fields::BadField;

pub use self::flags::LimitsArgs;
pub(crate) use self::flags::{
    ConnectionArgs, LimitList, limit_list, max_wait, pause_duration, platform, request_id, timeout,
};
pub use self::key::KeyArgs;
pub(crate) use self::key::{PatternArgs, ScopedKeyArgs, warn_of_pattern};
pub(crate) use self::nodes::{
    CredentialsArgs, DEFAULT_NODE, NODES_VARIABLE, REPLY_TIMEOUT, call_all, call_one,
    can_try_next_node, refusal,
};
pub use self::nodes::{NodeResult, Nodes, NodesArgs, address, call_first_available};
pub(crate) use crate::spelling::limit as parse_limit;
pub use crate::spelling::printable;

/// The error of a command that calls nodes.
#[derive(Debug, thiserror::Error)]
pub enum CommandError {
    #[error(
        "{NODES_VARIABLE} has {entry:?}; each must be a host and a port, such as {DEFAULT_NODE}, \
         separated by commas"
    )]
    InvalidVariable { entry: String },
    /// Flags that are invalid together.
    #[error("{reason}")]
    InvalidFlags { reason: String },
    /// There is no node for `--node local`.
    #[error(transparent)]
    Local(#[from] LocalError),
    /// A node did not reply, or returned an error.
    #[error("{address}: {reason}")]
    Failed { address: String, reason: String },
    /// A node rejected the request. Other nodes would reject it too.
    #[error("{address}: {reason}")]
    Refused { address: String, code: Code, reason: String },
    /// No node served the request.
    #[error(
        "no node served the request: {reasons}; check that a node runs there, or give another \
         address with --node or {NODES_VARIABLE}"
    )]
    AllNodesFailed { reasons: String },
    #[error("invalid reply from a node; check that it runs the same release as this command")]
    InvalidReply(#[from] BadField),
    #[error("cannot handle signals")]
    Signals {
        #[source]
        source: io::Error,
    },
    #[error("cannot write to standard output")]
    Write {
        #[source]
        source: io::Error,
    },
}

impl CommandError {
    /// Whether the command itself is invalid.
    pub const fn is_usage_error(&self) -> bool {
        matches!(
            self,
            Self::InvalidVariable { .. }
                | Self::InvalidFlags { .. }
                | Self::Refused { code: Code::InvalidArgument, .. }
        )
    }

    /// Whether the same command may succeed later.
    pub(crate) const fn is_temporary(&self) -> bool {
        matches!(
            self,
            Self::AllNodesFailed { .. }
                | Self::Refused { code: Code::DeadlineExceeded | Code::ResourceExhausted, .. }
        )
    }
}

/// The message of an error from a node.
pub(crate) fn status_message(status: &tonic::Status) -> String {
    printable(match (status.message(), status.code()) {
        ("", Code::Unimplemented) => {
            "the node does not know this call: this is its port for peers and not that of \
             --listen, or its release is older than this command"
        }
        ("", code) => code.description(),
        (message, _) => message,
    })
}

/// Formats a duration in seconds with three decimals.
pub(crate) fn seconds(span: Duration) -> String {
    format!("{:.3} s", span.as_secs_f64())
}

/// Formats an object as one line of JSON.
///
/// # Errors
/// [`CommandError::Write`] if the object has no JSON form.
pub fn json_line(object: &impl Serialize) -> Result<String, CommandError> {
    let line = serde_json::to_string(object);
    line.map(|line| line + "\n").map_err(|error| CommandError::Write { source: error.into() })
}

/// Tells the user of something that does not stop the command.
pub(crate) fn warn(warning: &str) {
    eprintln!("turnstile: warning: {}", printable(warning));
}

/// Writes complete output to standard output.
pub fn write(answer: &str) -> Result<(), CommandError> {
    let mut stdout = io::stdout().lock();
    stdout
        .write_all(answer.as_bytes())
        .and_then(|()| stdout.flush())
        .map_err(|source| CommandError::Write { source })
}
