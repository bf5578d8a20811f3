//! The names of former releases, so that their programs still compile.
//!
//! A renamed type is a deprecated alias. A type that has only moved is exported again, without a
//! warning: an alias would be a second item of its name, which is ambiguous in a program that
//! imports both modules with `*`, and whose variants cannot be imported.
//!
//! Must not: be used by the rest of the crate, or appear in its documentation.

#![allow(non_upper_case_globals, reason = "constants stand in for former variants")]

#[cfg(feature = "local")]
pub use self::of_local::*;
#[cfg(feature = "node")]
pub use self::of_node::*;
pub use crate::engine::cost::Cost;
pub use crate::engine::grant::{ArrivalNumber, NodeId};
use crate::engine::grant::{GrantNumber, OwnerGeneration};
pub use crate::engine::invalid::InvalidInput;
pub use crate::engine::key::ConnectionKey;
pub use crate::engine::pattern::LimitPattern;
pub use crate::engine::rate::Limits;

#[doc(hidden)]
#[deprecated(since = "0.2.0", note = "use `client::GrantNumber`")]
pub type ReleaseNumber = GrantNumber;

#[doc(hidden)]
#[deprecated(since = "0.2.0", note = "use `client::OwnerGeneration`")]
pub type Tenure = OwnerGeneration;

#[cfg(feature = "local")]
mod of_local {
    use std::time::Duration;

    use super::{Cost, Limits};
    use crate::engine::cost::Dimension;
    use crate::engine::deprecated::at_least_one_token;
    use crate::local::LocalPermit;
    pub use crate::local::{KeyedLimiter, LocalError, LocalLimiter, TooManyKeys};

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `local::LocalPermit`")]
    pub type Granted<'a> = LocalPermit<'a>;

    /// The former methods charge 1 token if a cost states none, and the current ones charge 0.
    fn estimated(cost: Cost) -> Cost {
        if cost == Cost::ZERO { cost } else { at_least_one_token(cost, Dimension::ALL) }
    }

    #[doc(hidden)]
    impl LocalLimiter {
        #[deprecated(since = "0.2.0", note = "use `with_limits`")]
        #[must_use]
        pub fn of(limits: &Limits) -> Self {
            Self::with_limits(limits)
        }

        #[deprecated(since = "0.2.0", note = "use `acquire_timeout`")]
        pub fn acquire_within(
            &self,
            amount: u32,
            timeout: Duration,
        ) -> Result<LocalPermit<'_>, LocalError> {
            self.acquire_timeout(amount, timeout)
        }

        #[deprecated(since = "0.2.0", note = "use `acquire_cost` or `acquire_cost_timeout`")]
        pub fn acquire_all(
            &self,
            cost: Cost,
            timeout: Option<Duration>,
        ) -> Result<LocalPermit<'_>, LocalError> {
            match timeout {
                Some(timeout) => self.acquire_cost_timeout(estimated(cost), timeout),
                None => self.acquire_cost(estimated(cost)),
            }
        }

        #[deprecated(since = "0.2.0", note = "use `try_acquire_cost`")]
        pub fn try_acquire_all(&self, cost: Cost) -> Result<LocalPermit<'_>, LocalError> {
            self.try_acquire_cost(estimated(cost))
        }

        #[cfg(feature = "local-async")]
        #[deprecated(since = "0.2.0", note = "use `acquire_cost_async`")]
        pub async fn acquire_all_async(
            &self,
            cost: Cost,
            timeout: Option<Duration>,
        ) -> Result<LocalPermit<'_>, LocalError> {
            let acquire = self.acquire_cost_async(estimated(cost));
            let Some(timeout) = timeout else { return acquire.await };
            let acquired = tokio::time::timeout(timeout, acquire).await;
            acquired.unwrap_or(Err(LocalError::TimedOut { timeout }))
        }
    }

    #[doc(hidden)]
    impl LocalPermit<'_> {
        #[deprecated(since = "0.2.0", note = "use `reconcile_input_output`")]
        pub fn reconcile_apart(self, input: u32, output: u32) {
            self.reconcile_input_output(input, output);
        }
    }
}

#[cfg(feature = "node")]
mod of_node {
    use super::{ArrivalNumber, GrantNumber, InvalidInput, NodeId, OwnerGeneration};
    pub use crate::admin::{
        Admin, AdminError, ConnectionReport, DrainError, NoPeers, NotReady, PeerReport, Role,
        ShardReport, Status,
    };
    use crate::admin::{PauseStatus, TopConnections};
    pub use crate::client::{BlockingThrottler, Explanation, Permits, ReconcileError, Reconciled};
    use crate::client::{Permit, PermitMargin, Request};
    use crate::discovery::{DiscoveredPeers, DiscoveryError};
    pub use crate::discovery::{Discovery, InvalidPeerSource, PeerSource};
    pub use crate::node::BindError;
    pub use crate::telemetry::{METRICS, Metric, MetricKind, MetricLabel};

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `admin::TopConnections`")]
    pub type Busiest = TopConnections;

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `admin::PauseStatus`")]
    pub type Pause = PauseStatus;

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `client::PermitMargin`")]
    pub type Margin = PermitMargin;

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `discovery::DiscoveredPeers`")]
    pub type Found = DiscoveredPeers;

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `discovery::DiscoveryError`")]
    pub type Trouble = DiscoveryError;

    #[doc(hidden)]
    impl DrainError {
        #[deprecated(since = "0.2.0", note = "use `DrainError::NoOtherNode`")]
        pub const NobodyElse: Self = Self::NoOtherNode;
    }

    #[doc(hidden)]
    impl Request<'_> {
        #[deprecated(since = "0.2.0", note = "use `input_output_tokens`")]
        pub const fn tokens_apart(self, input: u32, output: u32) -> Self {
            self.input_output_tokens(input, output)
        }
    }

    #[doc(hidden)]
    impl Permit {
        #[deprecated(since = "0.2.0", note = "use `owner_generation`")]
        #[must_use]
        pub const fn tenure(&self) -> OwnerGeneration {
            self.owner_generation()
        }

        #[deprecated(since = "0.2.0", note = "use `grant_number`")]
        #[must_use]
        pub const fn release(&self) -> GrantNumber {
            self.grant_number()
        }

        #[deprecated(since = "0.2.0", note = "use `requeued_at`")]
        #[must_use]
        pub const fn waits_since(&self) -> ArrivalNumber {
            self.requeued_at()
        }

        #[deprecated(since = "0.2.0", note = "use `reconcile_input_output`")]
        pub async fn reconcile_apart(
            self,
            input: u32,
            output: u32,
        ) -> Result<Reconciled, ReconcileError> {
            self.reconcile_input_output(input, output).await
        }
    }

    #[doc(hidden)]
    impl BlockingThrottler {
        #[deprecated(since = "0.2.0", note = "use `block_on`")]
        pub fn wait<F: Future>(&self, work: F) -> Result<F::Output, InvalidInput> {
            self.block_on(work)
        }
    }

    #[doc(hidden)]
    impl Admin {
        #[deprecated(since = "0.2.0", note = "use `top_connections`")]
        pub async fn busiest(&self, top: usize) -> TopConnections {
            self.top_connections(top).await
        }

        #[deprecated(since = "0.2.0", note = "use `inject_partition`")]
        pub fn refuse_peers(&self, nodes: impl IntoIterator<Item = NodeId>) -> Result<(), NoPeers> {
            self.inject_partition(nodes)
        }
    }

    #[doc(hidden)]
    impl Discovery {
        #[deprecated(since = "0.2.0", note = "use `discover`")]
        pub async fn look(&self) -> DiscoveredPeers {
            self.discover().await
        }
    }
}
