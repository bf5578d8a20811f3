//! The fields of pods and Services that a node reads, and what they mean.

use std::net::{IpAddr, SocketAddr};

use k8s_openapi::api::core::v1::Service;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::core::Object;
use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::kubernetes::pods::{Life, Pod};

/// The name of the Service's port for other nodes.
const PEERS_PORT: &str = "peers";

const ZONE_LABEL: &str = "topology.kubernetes.io/zone";

/// A pod without the many fields that cost time to compile, and memory to keep.
pub(super) type PodObject = Object<Spec, Status>;

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Spec {
    node_name: Option<String>,
    containers: Vec<Container>,
    init_containers: Vec<Container>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Container {
    ports: Vec<Port>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Port {
    name: String,
    container_port: u16,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Status {
    phase: String,
    #[serde(rename = "podIP")]
    pod_ip: String,
    #[serde(rename = "podIPs")]
    pod_ips: Vec<Ip>,
    conditions: Vec<Condition>,
    container_statuses: Vec<ContainerStatus>,
    init_container_statuses: Vec<ContainerStatus>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Ip {
    ip: String,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Condition {
    r#type: String,
    status: String,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ContainerStatus {
    state: State,
    last_state: State,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct State {
    running: Option<IgnoredAny>,
    terminated: Option<IgnoredAny>,
}

impl Status {
    fn life(&self, is_deleted: bool) -> Life {
        let all = || self.container_statuses.iter().chain(&self.init_container_statuses);
        let runs = all().any(|container| container.state.running.is_some());
        let has_run =
            |it: &ContainerStatus| it.state.terminated.or(it.last_state.terminated).is_some();
        // A container that is waiting may have started since the kubelet's last report.
        let have_ended = all().count() > 0 && all().all(|it| it.state.terminated.is_some());
        let is_ready = self.conditions.iter().any(|it| it.r#type == "Ready" && it.status == "True");
        match self.phase.as_str() {
            "Succeeded" | "Failed" if runs => Life::Abandoned,
            "Succeeded" | "Failed" => Life::Ended,
            _ if is_deleted && have_ended => Life::Ended,
            _ if all().count() > 0 && !runs && !all().any(has_run) => Life::Pending,
            _ => Life::Running { is_ready },
        }
    }
}

/// How the pods of a Service are found, and where their nodes listen.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Selection {
    pub labels: String,
    port: Option<IntOrString>,
}

impl Selection {
    /// `None` if the Service has no selector.
    pub(super) fn of(service: Service) -> Option<Self> {
        let spec = service.spec?;
        let labels = spec.selector.filter(|labels| !labels.is_empty())?;
        let labels: Vec<_> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        let port =
            spec.ports.into_iter().flatten().find(|it| it.name.as_deref() == Some(PEERS_PORT));
        let port = port.map(|it| it.target_port.unwrap_or(IntOrString::Int(it.port)));
        Some(Self { labels: labels.join(","), port })
    }

    /// Reads a pod for the node that listens on `own`.
    pub(super) fn pod(&self, object: PodObject, own: SocketAddr) -> Pod {
        let (metadata, spec, status) =
            (object.metadata, object.spec, object.status.unwrap_or_default());
        let mut ports =
            spec.containers.iter().chain(&spec.init_containers).flat_map(|it| &it.ports);
        let port = match &self.port {
            Some(IntOrString::Int(port)) => u16::try_from(*port).ok(),
            Some(IntOrString::String(name)) => {
                ports.find(|port| port.name == *name).map(|port| port.container_port)
            }
            None => None,
        };
        // A pod may have an address of each family, and must count once.
        let ips = [&status.pod_ip].into_iter().chain(status.pod_ips.iter().map(|it| &it.ip));
        let ips = ips.filter_map(|ip| ip.parse::<IpAddr>().ok());
        let ip = ips.min_by_key(|ip| ip.is_ipv4() != own.is_ipv4());
        Pod {
            uid: metadata.uid.unwrap_or_default(),
            address: ip.map(|ip| SocketAddr::new(ip, port.unwrap_or(own.port())).to_string()),
            life: status.life(metadata.deletion_timestamp.is_some()),
            machine: spec.node_name,
            zone: metadata.labels.and_then(|mut labels| labels.remove(ZONE_LABEL)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a container that is `w`aiting, `r`unning, `t`erminated or `c`rashing.
    fn life(phase: &str, containers: &str, is_deleted: bool) -> Life {
        let state = |is_running: bool, has_ended: bool| State {
            running: is_running.then_some(IgnoredAny),
            terminated: has_ended.then_some(IgnoredAny),
        };
        let statuses = containers.chars().map(|it| ContainerStatus {
            state: state(it == 'r', it == 't'),
            last_state: state(false, it == 'c'),
        });
        let (phase, container_statuses) = (phase.to_owned(), statuses.collect());
        Status { phase, container_statuses, ..Status::default() }.life(is_deleted)
    }

    #[test]
    fn a_pod_has_ended_only_when_no_container_runs_or_will() {
        let running = Life::Running { is_ready: false };
        for (phase, containers, is_deleted, expected) in [
            ("Pending", "ww", false, Life::Pending),
            ("Pending", "", false, running),
            ("Pending", "rw", false, running),
            ("Running", "c", false, running),
            ("Running", "t", false, running),
            ("Running", "rt", true, running),
            ("Running", "ct", true, running),
            ("Running", "tt", true, Life::Ended),
            ("Failed", "t", false, Life::Ended),
            ("Succeeded", "", true, Life::Ended),
            // The garbage collector gives up the pods of a machine that is gone.
            ("Failed", "r", true, Life::Abandoned),
        ] {
            assert_eq!(life(phase, containers, is_deleted), expected, "{phase} {containers}");
        }
    }
}
