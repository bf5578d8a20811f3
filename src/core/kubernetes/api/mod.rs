//! The calls to the API server. Only this folder uses kube-core and k8s-openapi.

mod connection;
mod lease;
mod objects;
mod resources;
mod rights;
mod secret;
mod token;
mod watching;

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use self::connection::{CallError, Connection};
use super::{KubernetesError, Needs, View};
use crate::clock::{self, Clock};
use crate::engine::cluster::healing::LeaseWrite;
use crate::engine::model::grant::ClusterId;
use crate::events;

/// How long a start waits for the checks of its rights. A container may restart during an outage of
/// the API, and its peers then find it.
const CHECK_TIMEOUT: Duration = Duration::from_secs(3);

/// The pause after a failed request.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// A node's access to Kubernetes. It is cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Kubernetes(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    connection: Connection,
    needs: Needs,
    clock: Clock,
    view: watch::Sender<View>,
    /// How often the Lease is read. `None` while the node needs no current records.
    interval: watch::Sender<Option<Duration>>,
    order: watch::Sender<Option<(ClusterId, LeaseWrite)>>,
}

impl Kubernetes {
    /// Reads the service account, and checks its rights and the Service.
    ///
    /// # Errors
    /// When something is missing that only an operator can add. An outage is no error. Nor is a
    /// refused token for a node that has run before, because its cluster may stop without it.
    pub(crate) async fn connect(needs: Needs, clock: Clock) -> Result<Self, KubernetesError> {
        let connection = Connection::open(&needs.account, clock)?;
        let shared = Shared {
            connection,
            needs,
            clock,
            view: Default::default(),
            interval: Default::default(),
            order: Default::default(),
        };
        let checked = clock::timeout(CHECK_TIMEOUT, Box::pin(shared.check())).await;
        match checked.unwrap_or_else(|late| Err(CallError::Failed(late.to_string()))) {
            Ok(()) => {}
            Err(CallError::Setup(error @ KubernetesError::Unauthorized { .. }))
                if shared.needs.has_run =>
            {
                events::warn!(%error, "starting without the API server");
            }
            Err(CallError::Setup(error)) => return Err(error),
            Err(error) => {
                events::warn!(%error, "the API server does not answer; starting without it")
            }
        }
        Ok(Self(Arc::new(shared)))
    }

    /// Keeps the view current, and takes the Lease on order. Runs until it is dropped.
    pub(crate) async fn follow(self) {
        let shared = &*self.0;
        tokio::join!(
            Box::pin(shared.follow_pods()),
            Box::pin(shared.follow_zones()),
            Box::pin(shared.follow_lease()),
        );
    }

    pub(crate) fn view(&self) -> watch::Receiver<View> {
        self.0.view.subscribe()
    }

    /// Sets how often the Lease is read. With `None`, the node only waits for changes of the pods.
    pub(crate) fn read_every(&self, interval: Option<Duration>) {
        self.0.interval.send_if_modified(|set| std::mem::replace(set, interval) != interval);
    }

    /// Has a cluster written into the Lease, until this is called with `None`.
    pub(crate) fn take_lease(&self, order: Option<(ClusterId, LeaseWrite)>) {
        self.0.order.send_if_modified(|set| std::mem::replace(set, order) != order);
    }
}

impl Shared {
    async fn check(&self) -> Result<(), CallError> {
        self.check_rights().await?;
        let Some((service, _)) = &self.needs.peers else { return Ok(()) };
        let selection = self.selection(service).await?;
        if self.needs.has_generated_key && !self.needs.has_run {
            self.refuse_pods_with_dns(&selection).await?;
        }
        Ok(())
    }

    /// Records how the requests for one part of the view fare, and logs an outage once.
    async fn report(&self, part: fn(&mut View) -> &mut Option<String>, error: Option<CallError>) {
        let error = match error {
            Some(error) => Some(self.explain(error).await),
            None => None,
        };
        self.view.send_if_modified(|view| {
            let was_failing = view.error().is_some();
            let former = std::mem::replace(part(view), error.clone());
            match (was_failing, view.error()) {
                (false, Some(error)) => events::warn!(
                    error,
                    "the API of Kubernetes fails, which stops no cluster that reaches its nodes"
                ),
                (true, None) => events::info!("the API of Kubernetes answers again"),
                (false, None) | (true, Some(_)) => {}
            }
            former != error
        });
    }
}
