//! Limits the number of acquires in flight on a node, because the mailboxes of its owners are
//! unbounded.
//!
//! An [`AdmissionGuard`] counts one request until the guard is dropped. The message that cancels an
//! acquire carries the guard, so a cancelled acquire counts until its owner has processed the
//! cancellation.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::engine::accounting::ledger::Adjustment;
use crate::engine::model::key::ConnectionKey;
use crate::memory::Memory;

/// Issues a limited number of admission guards.
#[derive(Debug)]
pub(crate) struct Admission {
    in_flight: Arc<InFlight>,
    max_in_flight: usize,
}

/// The number of live guards. Each guard also counts towards the node's memory, which all
/// [`Admission`]s of the node share.
#[derive(Debug)]
struct InFlight {
    count: AtomicUsize,
    memory: Memory,
}

/// Counts as one request in flight until the guard is dropped.
#[derive(Debug)]
pub struct AdmissionGuard {
    in_flight: Arc<InFlight>,
}

impl Admission {
    pub(crate) fn new(max_in_flight: usize) -> Self {
        Self::within(max_in_flight, Memory::default())
    }

    /// Creates an admission that also refuses requests that do not fit into `memory`.
    pub(crate) fn within(max_in_flight: usize, memory: Memory) -> Self {
        Self { in_flight: Arc::new(InFlight { count: AtomicUsize::new(0), memory }), max_in_flight }
    }

    /// Admits one request, and returns its guard.
    ///
    /// # Errors
    /// Fails with the bound if that many requests are already in flight.
    pub(crate) fn admit(&self) -> Result<AdmissionGuard, usize> {
        let admission_guard = AdmissionGuard { in_flight: Arc::clone(&self.in_flight) };
        let before = self.in_flight.count.fetch_add(1, Ordering::AcqRel);
        let fits = self.in_flight.memory.add_request();
        if before >= self.max_in_flight {
            Err(self.max_in_flight)
        } else {
            fits.map(|()| admission_guard)
        }
    }

    /// Like [`Admission::admit`], but always admits adjustments of holds. A backlog must not make
    /// the running calls lose their concurrency slots.
    pub(crate) fn admit_adjustments(
        &self,
        adjustments: &[(ConnectionKey, Adjustment)],
    ) -> Result<AdmissionGuard, usize> {
        if !adjustments.iter().any(|(_, adjustment)| adjustment.is_of_hold()) {
            return self.admit();
        }
        self.in_flight.count.fetch_add(1, Ordering::AcqRel);
        self.in_flight.memory.add_request().ok();
        Ok(AdmissionGuard { in_flight: Arc::clone(&self.in_flight) })
    }
}

impl Drop for AdmissionGuard {
    fn drop(&mut self) {
        self.in_flight.count.fetch_sub(1, Ordering::AcqRel);
        self.in_flight.memory.remove_request();
    }
}
