//! The clusters and their nodes as JSON.

use serde::Serialize;

use super::overview::{Cluster, Overview};
use crate::admin::NodeResult;
use crate::wire::json::JsonStatus;
use crate::wire::v1::GetStatusResponse;

/// What `turnstile status --json` prints.
#[derive(Debug, Serialize)]
pub(super) struct JsonOverview<'a> {
    clusters: Vec<&'a Cluster>,
    nodes: Vec<JsonNode<'a>>,
    /// Why nothing is granted, and the remedy.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    outages: Vec<&'a String>,
}

/// A node: what it responds to `GET /v1/cluster`, or why it does not reply.
#[derive(Debug, Serialize)]
struct JsonNode<'a> {
    address: &'a str,
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a str>,
    #[serde(flatten)]
    status: Option<JsonStatus>,
}

impl<'a> JsonOverview<'a> {
    /// `answers` has the replies in the order of the addresses.
    pub(super) fn new(
        overview: &'a Overview,
        addresses: &'a [String],
        answers: &'a [NodeResult<GetStatusResponse>],
    ) -> Self {
        let node = |(address, answer): (&'a String, &'a NodeResult<GetStatusResponse>)| JsonNode {
            address,
            state: overview.state(answer).name(),
            error: answer.as_ref().err().map(String::as_str),
            status: answer.as_ref().ok().map(|status| status.clone().into()),
        };
        Self {
            clusters: overview.clusters.values().collect(),
            nodes: addresses.iter().zip(answers).map(node).collect(),
            outages: Vec::new(),
        }
    }

    pub(super) fn with_outages(self, outages: impl IntoIterator<Item = &'a String>) -> Self {
        Self { outages: outages.into_iter().collect(), ..self }
    }
}
