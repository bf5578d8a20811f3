//! `turnstile export` and `turnstile import`: the state of a cluster as a file.
//!
//! ```text
//! export   pages of a node ──► lines ──► standard output
//! import   file ──► lines ──► parts, all checked ──► merged one after another
//! ```
//!
//! Promises: an export that has failed has no last line, and cannot be imported. An import changes
//! nothing before the whole file is known to be valid.

mod export;
mod import;

use std::io;
use std::path::PathBuf;

pub(crate) use self::export::{ExportArgs, export};
pub(crate) use self::import::{ImportArgs, import};
use super::admin::{CommandError, Nodes, call_first_available};
use crate::wire::v1;
use crate::wire::v1::state_service_client::StateServiceClient;

/// The error of an export or an import.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StateError {
    #[error(transparent)]
    Command(#[from] CommandError),
    #[error("cannot read {}", path.display())]
    Unreadable {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// The file cannot be imported. `problem` begins with the place in it.
    #[error("{file}{problem}; nothing was imported")]
    Invalid { file: String, problem: String },
    #[error(
        "the import has stopped after {done} of {total} entries; run it again, which counts \
         nothing twice"
    )]
    Interrupted {
        done: usize,
        total: usize,
        #[source]
        source: CommandError,
    },
    #[error(
        "the export began in cluster {first} and continued in cluster {then}; give only nodes of \
         one cluster, and export again"
    )]
    TwoClusters { first: String, then: String },
}

impl StateError {
    /// Whether the command or its file is invalid.
    pub(crate) const fn is_usage_error(&self) -> bool {
        match self {
            Self::Command(error) => error.is_usage_error(),
            Self::Unreadable { .. } | Self::Invalid { .. } => true,
            Self::Interrupted { .. } | Self::TwoClusters { .. } => false,
        }
    }
}

pub(super) async fn fetch_page(
    nodes: &Nodes,
    request: v1::ExportStateRequest,
) -> Result<v1::ExportStateResponse, CommandError> {
    let page = call_first_available(nodes, request, async |channel, request| {
        StateServiceClient::new(channel).export_state(request).await
    });
    page.await
}
