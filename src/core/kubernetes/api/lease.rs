//! Reads the Lease, takes it and releases it.
//!
//! Promises: each write names the version that was read, or creates the Lease, so it fails if
//! another node has written since. The view gets the readings in their order.

use k8s_openapi::api::coordination::v1::Lease as LeaseObject;
use kube_core::ObjectMeta;

use super::connection::CallError;
use super::{Kubernetes, RETRY_DELAY, Shared};
use crate::clock;
use crate::engine::base::time::Timestamp;
use crate::engine::cluster::healing::{ExpectedLease, Lease, LeaseVersion, LeaseWrite};
use crate::engine::model::grant::{ClusterId, NodeId};
use crate::events;
use crate::kubernetes::view::{Follows, LeaseReading};

/// The cluster that has ended in order.
const RELEASED_BY: &str = "turnstile.dev/released-by";

/// [`Follows`]: the id of a cluster, or [`NOBODY`].
const FOLLOWS: &str = "turnstile.dev/follows";
const NOBODY: &str = "nobody";

/// [`LeaseVersion::founder`].
const FOUNDER: &str = "turnstile.dev/founder";

/// Another node has written first: it has changed the Lease, or created it.
const LOST_RACE: [u16; 2] = [409, 422];

/// A name that is no id stands for a cluster that no node belongs to.
fn cluster(name: &str) -> ClusterId {
    ClusterId(u128::from_str_radix(name, 16).unwrap_or_default())
}

fn annotation<'a>(object: &'a LeaseObject, name: &str) -> Option<&'a str> {
    object.metadata.annotations.as_ref()?.get(name).map(String::as_str)
}

fn state(object: &LeaseObject) -> Lease {
    let spec = object.spec.as_ref();
    let holder =
        spec.and_then(|spec| spec.holder_identity.as_deref()).filter(|holder| !holder.is_empty());
    match (holder, annotation(object, RELEASED_BY)) {
        (Some(holder), _) => Lease::Held(cluster(holder)),
        (None, Some(last)) => Lease::Released(cluster(last)),
        (None, None) => Lease::Unused,
    }
}

fn version(object: &LeaseObject) -> LeaseVersion {
    let transitions = object.spec.as_ref().and_then(|spec| spec.lease_transitions);
    let founder = annotation(object, FOUNDER).and_then(|id| u64::from_str_radix(id, 16).ok());
    LeaseVersion {
        transitions: transitions.unwrap_or_default().cast_unsigned(),
        founder: founder.map(NodeId::new),
    }
}

/// The object with another holder, and with only this of Turnstile's annotations.
fn changed(
    mut object: LeaseObject,
    holder: Option<ClusterId>,
    note: Option<(&str, String)>,
) -> LeaseObject {
    let spec = object.spec.get_or_insert_default();
    spec.holder_identity = holder.map(|cluster| cluster.to_string());
    let transitions =
        spec.lease_transitions.map(|count| count.saturating_add(holder.is_some().into()));
    spec.lease_transitions = Some(transitions.unwrap_or_default());
    let annotations = object.metadata.annotations.get_or_insert_default();
    annotations.retain(|name, _| ![RELEASED_BY, FOLLOWS, FOUNDER].contains(&name.as_str()));
    annotations.extend(note.map(|(name, value)| (name.to_owned(), value)));
    object
}

impl Shared {
    /// Keeps the Lease of the view current, and takes it on order. Runs until it is dropped.
    pub(super) async fn follow_lease(&self) {
        let Some(name) = &self.needs.lease else { return };
        let mut intervals = self.interval.subscribe();
        let mut orders = self.order.subscribe();
        loop {
            let interval = *intervals.borrow_and_update();
            let order = *orders.borrow_and_update();
            let is_idle = interval.is_none() && order.is_none();
            // Cancel-safe: a write that has landed is found by the next reading.
            let done = tokio::select! {
                done = self.read_and_take(name, order), if !is_idle => done,
                _ = orders.changed() => continue,
                _ = intervals.changed(), if is_idle => continue,
            };
            let has_failed = done.is_err();
            self.report(|view| &mut view.lease_error, done.err()).await;
            if has_failed {
                clock::sleep(RETRY_DELAY).await;
            } else {
                drop(clock::timeout(interval.unwrap_or(RETRY_DELAY), orders.changed()).await);
            }
        }
    }

    async fn read_and_take(
        &self,
        name: &str,
        order: Option<(ClusterId, LeaseWrite)>,
    ) -> Result<(), CallError> {
        let asked_at = self.clock.now();
        let object = self.read_lease(name).await?;
        self.publish(&object, asked_at);
        let former = state(&object);
        let is_expected = |write: &LeaseWrite| {
            write.instead_of.is_none_or(|replaced| {
                replaced == former && write.transitions == version(&object).transitions
            })
        };
        let Some((cluster, write)) = order.filter(|(_, write)| is_expected(write)) else {
            return Ok(());
        };
        let follows = former.cluster().map_or(NOBODY.to_owned(), |last| last.to_string());
        let taken = changed(object, Some(cluster), write.skips_wait.then_some((FOLLOWS, follows)));
        match self.write_lease(name, &taken).await {
            Ok(taken) => {
                events::info!(lease = name, %cluster, at_once = write.skips_wait, "took the Lease");
                self.publish(&taken, asked_at);
                Ok(())
            }
            Err(error) if error.code().is_some_and(|code| LOST_RACE.contains(&code)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// A Lease that does not exist is one without a version.
    async fn read_lease(&self, name: &str) -> Result<LeaseObject, CallError> {
        let found = self.connection.all::<LeaseObject>().get(name);
        let metadata = ObjectMeta { name: Some(name.to_owned()), ..ObjectMeta::default() };
        Ok(found.await?.unwrap_or(LeaseObject { metadata, spec: None }))
    }

    /// Unlike a POST, this can be allowed for one name.
    async fn write_lease(&self, name: &str, lease: &LeaseObject) -> Result<LeaseObject, CallError> {
        self.connection.all::<LeaseObject>().replace(name, lease).await
    }

    fn publish(&self, object: &LeaseObject, asked_at: Timestamp) {
        let follows = annotation(object, FOLLOWS).map(|name| match name {
            NOBODY => Follows::Nobody,
            _ => Follows::Released(cluster(name)),
        });
        let reading =
            LeaseReading { lease: state(object), version: version(object), follows, asked_at };
        self.view.send_modify(|view| view.lease = Some(reading));
    }
}

impl Kubernetes {
    /// Writes a node into the Lease as the founder of the next cluster, if the Lease is still as it
    /// was read. Returns whether the node has won.
    ///
    /// # Errors
    /// With the reason, for people.
    pub(crate) async fn claim_founding(
        &self,
        node: NodeId,
        read: ExpectedLease,
    ) -> Result<bool, String> {
        let Some(name) = &self.0.needs.lease else { return Ok(false) };
        let mut object = self.0.read_lease(name).await.map_err(|error| error.to_string())?;
        if state(&object) != read.lease || version(&object) != read.version {
            return Ok(false);
        }
        let annotations = object.metadata.annotations.get_or_insert_default();
        annotations.insert(FOUNDER.to_owned(), node.to_string());
        match self.0.write_lease(name, &object).await {
            Ok(_) => Ok(true),
            Err(error) if error.code().is_some_and(|code| LOST_RACE.contains(&code)) => Ok(false),
            Err(error) => Err(self.0.explain(error).await),
        }
    }

    /// Records that a cluster has ended in order, if it holds the Lease.
    ///
    /// # Errors
    /// With the reason, for people.
    pub(crate) async fn release_lease(&self, cluster: ClusterId) -> Result<(), String> {
        let Some(name) = &self.0.needs.lease else { return Ok(()) };
        let released = async {
            let object = self.0.read_lease(name).await?;
            if state(&object) == Lease::Held(cluster) {
                let note = Some((RELEASED_BY, cluster.to_string()));
                self.0.write_lease(name, &changed(object, None, note)).await?;
                events::info!(lease = name, "released the Lease");
            }
            Ok(())
        };
        Box::pin(released).await.map_err(|error: CallError| error.to_string())
    }
}
