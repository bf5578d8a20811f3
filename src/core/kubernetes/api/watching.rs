//! Lists and watches the pods of the Service.
//!
//! A watch that is silent may be current or broken. So a node that needs current records has the
//! server end each watch after a few seconds, and continues from the last version.

use std::net::SocketAddr;
use std::time::Duration;

use k8s_openapi::api::core::v1::{Pod, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube_core::params::{ListParams, WatchParams};
use kube_core::{ObjectList, WatchEvent};

use super::connection::CallError;
use super::objects::{PodObject, Selection, runs_with_dns};
use super::{RETRY_DELAY, Shared};
use crate::clock;
use crate::engine::base::time::Timestamp;
use crate::events;
use crate::kubernetes::KubernetesError;

const PAGE_SIZE: u32 = 200;

/// The seconds of a watch: the first after a gap, the following ones, and those of a node that
/// needs no current records. The server sends a bookmark only in a watch of more than 2 s.
const FIRST_WATCH: u32 = 1;
const SHORT_WATCH: u32 = 4;
const LONG_WATCH: u32 = 240;

/// How long after its time a watch may still be open.
const WATCH_GRACE: Duration = Duration::from_secs(3);

/// How often the Service is read, whose selector may change.
const SERVICE_INTERVAL: Duration = Duration::from_secs(30);

/// How soon the zones of new machines are asked for, at first and at last.
const ZONES_DELAY: Duration = Duration::from_secs(1);
const LONGEST_ZONES_DELAY: Duration = Duration::from_secs(600);

/// The status of a version or a page that the server no longer has.
const GONE: u16 = 410;

/// Where the next watch continues.
#[derive(Debug)]
struct Position {
    selection: Selection,
    selected_at: Timestamp,
    /// `None` if the pods must be listed.
    version: Option<String>,
}

impl Shared {
    pub(super) async fn selection(&self, name: &str) -> Result<Selection, CallError> {
        let service = self.connection.all::<Service>().get(name);
        let select = |service| Selection::of(service, self.needs.has_generated_key);
        service.await?.and_then(select).ok_or_else(|| {
            let namespace = self.connection.namespace.clone();
            let service = name.to_owned();
            KubernetesError::NoService { namespace, service }.into()
        })
    }

    /// Refuses to start beside nodes that find their peers by DNS. They lack the generated key and
    /// take no Lease, so this node would found an empty cluster as soon as they have ended.
    pub(super) async fn refuse_pods_with_dns(
        &self,
        selection: &Selection,
    ) -> Result<(), CallError> {
        let first_page = &ListParams::default().labels(&selection.labels).limit(PAGE_SIZE);
        let listed: ObjectList<PodObject> = self.connection.all::<Pod>().list(first_page).await?;
        match listed.items.into_iter().find(runs_with_dns) {
            Some(found) => {
                let pod = found.metadata.name.unwrap_or_default();
                Err(KubernetesError::PodWithDns { pod }.into())
            }
            None => Ok(()),
        }
    }

    /// Keeps the pods of the view current. Runs until it is dropped.
    pub(super) async fn follow_pods(&self) {
        let Some((service, own)) = &self.needs.peers else { return };
        let mut position = None;
        let mut has_expired = false;
        loop {
            let error = self.follow_once(service, *own, &mut position).await.err();
            let had_expired = has_expired;
            has_expired = error.as_ref().is_some_and(|error| error.code() == Some(GONE));
            if let Some(position) = position.as_mut().filter(|_| has_expired) {
                position.version = None;
            }
            // An expired version is no failure, unless the new list expires, too.
            if let Some(error) = error.filter(|_| !has_expired || had_expired) {
                self.report(|view| &mut view.pods_error, Some(error)).await;
                clock::sleep(RETRY_DELAY.mul_f32(rand::random_range(1.0..2.0))).await;
            }
        }
    }

    async fn follow_once(
        &self,
        service: &str,
        own: SocketAddr,
        position: &mut Option<Position>,
    ) -> Result<(), CallError> {
        let now = self.clock.now();
        let position = match position {
            Some(position) => position,
            None => {
                let selection = self.selection(service).await?;
                position.insert(Position { selection, selected_at: now, version: None })
            }
        };
        if now >= position.selected_at + SERVICE_INTERVAL {
            position.selected_at = now;
            // A Service that is deleted and created again selects the same pods meanwhile.
            if let Ok(selection) = self.selection(service).await
                && selection != position.selection
            {
                position.selection = selection;
                position.version = None;
            }
        }
        if position.version.is_none() {
            position.version = Some(self.list(&position.selection, own).await?);
            self.report(|view| &mut view.pods_error, None).await;
        }
        let mut interval = self.interval.subscribe();
        if interval.borrow().is_some() {
            let age = self.view.borrow().pods_at.map(|at| self.clock.now().saturating_since(at));
            let has_gap = age.is_none_or(|age| age > RETRY_DELAY);
            return self
                .watch(position, own, if has_gap { FIRST_WATCH } else { SHORT_WATCH })
                .await;
        }
        let is_needed = async { drop(interval.wait_for(Option::is_some).await) };
        // Cancel-safe: the position advances with each event.
        tokio::select! {
            watched = self.watch(position, own, LONG_WATCH) => watched,
            () = is_needed => Ok(()),
        }
    }

    /// Replaces the pods of the view. Returns the version of the list.
    async fn list(&self, selection: &Selection, own: SocketAddr) -> Result<String, CallError> {
        let asked_at = self.clock.now();
        let mut all = Vec::new();
        let mut request = ListParams::default().labels(&selection.labels).limit(PAGE_SIZE);
        loop {
            let page: ObjectList<PodObject> = self.connection.all::<Pod>().list(&request).await?;
            all.extend(page.items.into_iter().map(|pod| selection.pod(pod, own)));
            request.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
            if request.continue_token.is_none() {
                self.view.send_modify(|view| {
                    view.pods.replace(all, self.clock.now());
                    view.pods_at = Some(asked_at);
                });
                return Ok(page.metadata.resource_version.unwrap_or_default());
            }
        }
    }

    /// Applies the changes of the next `seconds`.
    async fn watch(
        &self,
        position: &mut Position,
        own: SocketAddr,
        seconds: u32,
    ) -> Result<(), CallError> {
        let span = Duration::from_secs(seconds.into());
        let version = position.version.clone();
        let request = WatchParams::default().labels(&position.selection.labels).timeout(seconds);
        let version = version.as_deref().unwrap_or_default();
        let ends_at = self.clock.now() + span;
        let mut events = self.connection.all::<Pod>().watch(&request, version).await?;
        let applied = async {
            while let Some(event) = events.next().await? {
                position.version = self.apply(event, &position.selection, own)?;
            }
            Ok::<(), CallError>(())
        };
        let ended = clock::timeout(span + WATCH_GRACE, applied).await;
        ended.map_err(|_| CallError::Failed("the watch of the pods is silent".to_owned()))??;
        // The clocks may differ slightly in rate.
        let now = self.clock.now();
        if now + span / 100 < ends_at {
            // A server that shuts down does that, and so may a proxy.
            clock::sleep(RETRY_DELAY).await;
            return Ok(());
        }
        self.view.send_modify(|view| view.pods_at = Some(ends_at.min(now)));
        self.report(|view| &mut view.pods_error, None).await;
        Ok(())
    }

    /// Returns the version after the event.
    fn apply(
        &self,
        event: WatchEvent<PodObject>,
        selection: &Selection,
        own: SocketAddr,
    ) -> Result<Option<String>, CallError> {
        let (object, is_gone) = match event {
            WatchEvent::Added(object) | WatchEvent::Modified(object) => (object, false),
            WatchEvent::Deleted(object) => (object, true),
            WatchEvent::Bookmark(bookmark) => return Ok(Some(bookmark.metadata.resource_version)),
            WatchEvent::Error(status) => {
                return Err(CallError::refused(status.code, &status.message));
            }
        };
        let version = object.metadata.resource_version.clone();
        let pod = selection.pod(object, own);
        let now = self.clock.now();
        self.view.send_modify(|view| {
            if is_gone { view.pods.remove(pod, now) } else { view.pods.update(pod, now) }
        });
        Ok(version)
    }

    /// Learns the zones of machines from the Service's EndpointSlices, because the machines
    /// themselves belong to no namespace. Runs until it is dropped.
    pub(super) async fn follow_zones(&self) {
        let Some((service, _)) = &self.needs.peers else { return };
        let request =
            ListParams::default().labels(&format!("kubernetes.io/service-name={service}"));
        let mut view = self.view.subscribe();
        let mut delay = ZONES_DELAY;
        loop {
            // Only the leader uses them, and the view of a replica changes every few seconds.
            drop(
                view.wait_for(|view| view.lacks_zones() && self.interval.borrow().is_some()).await,
            );
            clock::sleep(delay).await;
            let slices = self.connection.all::<EndpointSlice>();
            match slices.list::<ObjectList<EndpointSlice>>(&request).await {
                Ok(slices) => self.view.send_modify(|view| {
                    let all = slices.items.into_iter().flat_map(|slice| slice.endpoints);
                    view.zones = all
                        .filter_map(|endpoint| Some((endpoint.node_name?, endpoint.zone)))
                        .collect();
                }),
                Err(error) => events::debug!(%error, "the zones of the machines are unknown"),
            }
            let lacks_zones = self.view.borrow().lacks_zones();
            delay = if lacks_zones { (delay * 2).min(LONGEST_ZONES_DELAY) } else { ZONES_DELAY };
        }
    }
}
