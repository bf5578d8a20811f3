//! The commands with which operators inspect and control a cluster, through the public addresses of
//! its nodes.
//!
//! Promises: a node that does not reply within 2 s does not delay the command further. Requests
//! about the whole cluster go to one node after another until one can serve them. A drain may take
//! as long as its timeout.
//!
//! Must not: make decisions about the cluster.

mod allocations;
mod budgets;
mod connections;
mod doctor;
mod drain;
mod end_wait;
mod holders;
mod limits;
mod narrow;
mod overview;
mod owner;
mod partition;
mod pause;
mod report;
mod reset;
mod status;
mod top;
mod waiters;

use serde_json::Value;

use super::admin::{NodeResult, Nodes, call_all};
use crate::engine::model::key::ConnectionKey;
use crate::wire::v1;

pub(crate) use self::allocations::{AllocationsCommand, run as allocations};
pub(crate) use self::connections::{ConnectionsCommand, run as connections};
pub(crate) use self::doctor::{DoctorArgs, run as doctor};
pub(crate) use self::drain::{DrainArgs, run as drain};
pub(crate) use self::end_wait::{EndWaitArgs, run as end_wait};
pub(crate) use self::limits::{LimitsCommand, run as limits};
pub use self::owner::owners;
pub(crate) use self::owner::run as owner;
pub(crate) use self::partition::{FaultCommand, run as fault};
pub(crate) use self::pause::{PauseArgs, pause, resume};
pub(crate) use self::reset::{ResetArgs, reset};
pub(crate) use self::status::{StatusArgs, outages, run as status};
pub(crate) use self::top::{TopCommandArgs, run as top};
pub(crate) use self::waiters::{WaitersArgs, run as waiters};

/// The JSON of a result, with the names of the key or pattern that it concerns.
fn named(key: &ConnectionKey, mut result: Value) -> Value {
    if let Value::Object(fields) = &mut result {
        let names = [("platform", key.platform()), ("connection", key.connection())];
        let names = names.into_iter().chain(key.scope().map(|scope| ("scope", scope)));
        fields.extend(names.map(|(field, name)| (field.to_owned(), name.into())));
    }
    result
}

/// Gets the status of all nodes.
pub async fn statuses(nodes: &Nodes) -> Vec<NodeResult<v1::GetStatusResponse>> {
    call_all(nodes, async |mut client| client.get_status(v1::GetStatusRequest {}).await).await
}
