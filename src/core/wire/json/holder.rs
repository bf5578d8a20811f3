//! The calls that hold the places of limits on concurrent calls.

use serde::Serialize;

use super::value::in_seconds;
use crate::wire::v1;

/// A call that holds a concurrency slot. Only the owner that has granted it knows its request and
/// its node.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[cfg_attr(feature = "openapi", derive(schemars::JsonSchema), schemars(rename = "Holder"))]
pub(super) struct JsonHolder {
    /// Name of the scope that has the concurrency slot, unless the connection has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<String>,
    /// Time since its grant.
    held_seconds: f64,
    /// Time until the slot is free, unless its lease is renewed.
    lease_left_seconds: f64,
    /// Id of the request as a UUID. Other text appears as its hash. `null` if the owner does not
    /// know the request, as after a change of the owner.
    request_id: Option<String>,
    /// Label of the request, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    label: Option<String>,
    /// Id of the node that received the request from its caller. `null` like `requestId`.
    node: Option<String>,
    /// Name of that node. `null` if it is not known.
    node_name: Option<String>,
}

impl From<v1::Holder> for JsonHolder {
    fn from(holder: v1::Holder) -> Self {
        Self {
            scope: holder.scope,
            held_seconds: holder.held_for.map(in_seconds).unwrap_or_default(),
            lease_left_seconds: holder.lease_left.map(in_seconds).unwrap_or_default(),
            request_id: holder.request_id,
            label: holder.label,
            node: holder.node,
            node_name: holder.node_name,
        }
    }
}
