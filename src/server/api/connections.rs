//! The holders of one connection or scope and its changes, for gRPC and HTTP.

use std::time::Duration;

use super::access::AuthorizedCaller;
use super::within_quorum_timeout;
use crate::admin::{Admin, ConnectionReport, NodeId};
use crate::client::AcquireError;
use crate::engine::accounting::limiter::SHORT_WINDOW;
use crate::engine::model::key::ConnectionKey;
use crate::events;
use crate::peers::Audience;
use crate::serving::{Problem, Slots};
use crate::spelling::printable;
use crate::wire::admin::to_holders;
use crate::wire::json::JsonConnection;
use crate::wire::v1;

/// The calls that hold the places in an owner's report. `None` if they are not known.
pub async fn holders(
    admin: &Admin,
    owner: NodeId,
    report: &ConnectionReport,
) -> Option<v1::HolderList> {
    let holders = admin.holders(owner, report).await?;
    Some(to_holders(holders, |node| admin.node_name(node)))
}

/// An owner's report with its name and the holders.
pub(super) async fn in_detail(admin: &Admin, found: &(NodeId, ConnectionReport)) -> JsonConnection {
    let (owner, report) = found;
    let holders = holders(admin, *owner, report).await;
    JsonConnection::from(found).with_owner_name(admin.node_name(*owner)).with_holders(holders)
}

/// A change of a connection, or of one scope. That of a connection leaves its scopes as they are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    Penalize(Duration),
    Pause,
    Resume,
    Reset,
}

/// Commits a change. If an operator makes it, all nodes show it and the checkpoint has it when this
/// returns.
///
/// # Errors
/// The outer error: the caller may not use the connection, or the cluster cannot commit the change.
/// The inner one: that of the throttler.
pub async fn change_connection(
    slots: &Slots,
    admin: &Admin,
    caller: &AuthorizedCaller,
    key: &ConnectionKey,
    change: Change,
) -> Result<Result<(), AcquireError>, Problem> {
    caller.check_platform(key.platform())?;
    if [Some(key.connection()), key.scope()].iter().flatten().any(|name| name.ends_with('*')) {
        events::warn!(
            key = printable(&key.to_string()),
            "* is a pattern only for limits, so this changes one name with a * in it: name each one"
        );
    }
    let throttler = slots.throttler();
    let changed = within_quorum_timeout(async {
        match change {
            Change::Penalize(pause) => throttler.penalize(key, pause).await,
            Change::Pause => throttler.pause(key).await,
            Change::Resume => throttler.resume(key).await,
            Change::Reset => slots.reset(key).await,
        }
    });
    let changed = changed.await?;
    if changed.is_ok() && caller.check_operator().is_ok() {
        admin.until_known(Audience::Replicas).await;
        match change {
            // Callers also report their platforms' refusals this way, which must be quick and must
            // not fail for lack of a checkpoint.
            Change::Penalize(pause) if pause <= SHORT_WINDOW => {}
            Change::Penalize(_) => drop(admin.until_saved().await),
            Change::Pause | Change::Resume | Change::Reset => {
                admin.until_saved().await.map_err(|error| Problem::from_admin_error(&error))?;
            }
        }
    }
    Ok(changed)
}
