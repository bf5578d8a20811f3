//! Replaces the estimated tokens of a call by those that its response reports.

use std::sync::Arc;

use axum::http::HeaderMap;

use super::{Usage, UsageReader};
use crate::client::PermitRef;
use crate::gateway::{Gateway, TokenAccounting};

/// A call that was charged an estimate. When it is dropped, the usage so far is settled.
#[derive(Debug)]
pub(in crate::gateway) struct Settlement {
    gateway: Arc<Gateway>,
    permit: PermitRef,
    accounting: TokenAccounting,
    reader: UsageReader,
}

impl Settlement {
    /// Begins with the headers of a response.
    pub(in crate::gateway) fn new(
        gateway: &Arc<Gateway>,
        permit: PermitRef,
        accounting: TokenAccounting,
        headers: &HeaderMap,
    ) -> Self {
        let (gateway, reader) = (Arc::clone(gateway), UsageReader::new(headers));
        Self { gateway, permit, accounting, reader }
    }

    /// Reads the next part of the response.
    pub(in crate::gateway) fn push(&mut self, part: &[u8]) {
        self.reader.push(part);
    }

    /// The tokens that the response has reported so far.
    pub(in crate::gateway) fn usage(&self) -> Usage {
        self.reader.usage()
    }
}

impl Drop for Settlement {
    fn drop(&mut self) {
        let actual = self.usage().settle(self.permit.slot.cost, self.accounting);
        if let Some(actual) = actual {
            let (gateway, permit) = (Arc::clone(&self.gateway), self.permit.clone());
            // The last response may be dropped when its runtime ends.
            let runtime = gateway.runtime.clone();
            runtime.spawn(async move { gateway.queue.reconcile(&permit, actual).await });
        }
    }
}
