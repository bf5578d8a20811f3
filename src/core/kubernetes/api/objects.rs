//! The fields of pods and Services that a node reads, and what they mean.

use std::net::{IpAddr, SocketAddr};

use k8s_openapi::api::core::v1::Service;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube_core::Object;
use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::kubernetes::pods::{Life, Pod};

/// The name of the Service's port for other nodes.
const PEERS_PORT: &str = "peers";

const ZONE_LABEL: &str = "topology.kubernetes.io/zone";

/// The components of Kustomize name a pod's Service in this annotation, and refer to it by this
/// value of `TURNSTILE_PEERS`. Unlike a selector, the annotation follows a `namePrefix`.
const SERVICE_ANNOTATION: &str = "turnstile.dev/service";
const PEERS_FROM_ANNOTATION: &str = "kubernetes:$(PEERS_SERVICE)";

const PEERS_VARIABLE: &str = "TURNSTILE_PEERS";

/// A pod without the many fields that cost time to compile, and memory to keep.
pub(super) type PodObject = Object<Spec, Status>;

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Spec {
    node_name: Option<String>,
    containers: Vec<Container>,
    init_containers: Vec<Container>,
    resources: Resources,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Container {
    name: String,
    ports: Vec<Port>,
    env: Vec<Variable>,
    /// `Always` makes an init container a sidecar.
    restart_policy: String,
    resources: Resources,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Resources {
    requests: Quantities,
    limits: Quantities,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Quantities {
    cpu: Option<String>,
}

impl Quantities {
    fn has_cpu(&self) -> bool {
        self.cpu.as_deref().is_some_and(|cpu| cpu != "0")
    }
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
struct Variable {
    name: String,
    value: String,
}

impl Spec {
    /// The containers in which the node may run. Unless some have the port or the variable for
    /// peers, these are all that run beside the workers.
    fn containers_of_node(&self, port: u16) -> Vec<&str> {
        let sidecars =
            self.init_containers.iter().filter(|container| container.restart_policy == "Always");
        let lasting = self.containers.iter().chain(sidecars);
        let has_peers = |container: &Container| {
            container.ports.iter().any(|declared| declared.container_port == port)
                || container.env.iter().any(|variable| variable.name == PEERS_VARIABLE)
        };
        let is_known = lasting.clone().any(has_peers);
        lasting
            .filter(|container| !is_known || has_peers(container))
            .map(|container| container.name.as_str())
            .collect()
    }

    /// The value of `TURNSTILE_PEERS`, if a container states it.
    fn peers(&self) -> Option<&str> {
        let containers = self.containers.iter().chain(&self.init_containers);
        let mut variables = containers.flat_map(|container| &container.env);
        // Of two variables with one name, the last one applies.
        let peers = variables.rfind(|variable| variable.name == PEERS_VARIABLE)?;
        Some(&peers.value)
    }

    /// Whether the node takes its Service from the annotation. A patch may have named another one.
    fn follows_annotation(&self) -> bool {
        self.peers() == Some(PEERS_FROM_ANNOTATION)
    }

    /// Whether the node is a sidecar that gets the lowest CPU weight, beside a container with more.
    fn lacks_cpu_request(&self, of_node: &[&str]) -> bool {
        let has_request = |container: &Container| container.resources.requests.has_cpu();
        let is_node = |container: &&Container| of_node.contains(&container.name.as_str());
        // The kubelet derives the weight of a container without a request from the pod's limit.
        !self.resources.limits.has_cpu()
            && self.init_containers.iter().filter(is_node).any(|node| !has_request(node))
            && self.containers.iter().any(has_request)
    }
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
    name: String,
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
    fn life(&self, containers: &[&str], is_deleted: bool) -> Life {
        let all = || {
            let statuses = self.container_statuses.iter().chain(&self.init_container_statuses);
            statuses.filter(|status| containers.contains(&status.name.as_str()))
        };
        let runs = all().any(|container| container.state.running.is_some());
        let has_run = |status: &ContainerStatus| {
            status.state.terminated.or(status.last_state.terminated).is_some()
        };
        // A container that is waiting may have started since the kubelet's last report.
        let have_ended = all().count() > 0 && all().all(|status| status.state.terminated.is_some());
        let is_ready = self
            .conditions
            .iter()
            .any(|condition| condition.r#type == "Ready" && condition.status == "True");
        match self.phase.as_str() {
            "Succeeded" | "Failed" if runs => Life::Abandoned,
            "Succeeded" | "Failed" => Life::Ended,
            _ if is_deleted && have_ended => Life::Ended,
            _ if runs || all().count() == 0 => Life::Running { is_ready },
            _ if all().any(has_run) => Life::Restarting,
            _ => Life::Pending,
        }
    }
}

/// Whether a pod runs a node that finds its peers by DNS.
pub(super) fn runs_with_dns(pod: &PodObject) -> bool {
    let runs = pod.status.as_ref().is_some_and(|status| status.phase == "Running");
    runs && pod.spec.peers().is_some_and(|peers| peers.starts_with("dns:"))
}

/// How the pods of a Service are found, and where their nodes listen.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Selection {
    pub labels: String,
    port: Option<IntOrString>,
    /// The name of the Service, if pods that name another one are foreign.
    exclusive_to: Option<String>,
}

impl Selection {
    /// `None` if the Service has no selector.
    ///
    /// With a generated key, the nodes of another Service can never join, and would count as
    /// silent. Without one, they do join, and installations may rely on that shared cluster.
    pub(super) fn of(service: Service, has_generated_key: bool) -> Option<Self> {
        let exclusive_to = service.metadata.name.filter(|_| has_generated_key);
        let spec = service.spec?;
        let labels = spec.selector.filter(|labels| !labels.is_empty())?;
        let labels: Vec<_> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        let port =
            spec.ports.into_iter().flatten().find(|port| port.name.as_deref() == Some(PEERS_PORT));
        let port = port.map(|port| port.target_port.unwrap_or(IntOrString::Int(port.port)));
        Some(Self { labels: labels.join(","), port, exclusive_to })
    }

    fn is_foreign(&self, pod: &PodObject) -> bool {
        let annotations = pod.metadata.annotations.as_ref();
        let service = annotations.and_then(|annotations| annotations.get(SERVICE_ANNOTATION));
        let names = service.zip(self.exclusive_to.as_ref());
        names.is_some_and(|(named, own)| named != own) && pod.spec.follows_annotation()
    }

    /// Reads a pod for the node that listens on `own`.
    pub(super) fn pod(&self, object: PodObject, own: SocketAddr) -> Pod {
        let is_foreign = self.is_foreign(&object);
        let metadata = object.metadata;
        let spec = object.spec;
        let status = object.status.unwrap_or_default();
        let mut ports = spec
            .containers
            .iter()
            .chain(&spec.init_containers)
            .flat_map(|container| &container.ports);
        let port = match &self.port {
            Some(IntOrString::Int(port)) => u16::try_from(*port).ok(),
            Some(IntOrString::String(name)) => {
                ports.find(|port| port.name == *name).map(|port| port.container_port)
            }
            None => None,
        };
        // A pod may have an address of each family, and must count once.
        let ips =
            [&status.pod_ip].into_iter().chain(status.pod_ips.iter().map(|address| &address.ip));
        let ips = ips.filter_map(|ip| ip.parse::<IpAddr>().ok());
        let ip = ips.min_by_key(|ip| ip.is_ipv4() != own.is_ipv4());
        let port = port.unwrap_or(own.port());
        let is_stopping = metadata.deletion_timestamp.is_some();
        let of_node = spec.containers_of_node(port);
        Pod {
            uid: metadata.uid.unwrap_or_default(),
            name: metadata.name.unwrap_or_default(),
            address: ip.map(|ip| SocketAddr::new(ip, port).to_string()),
            life: if is_foreign { Life::Foreign } else { status.life(&of_node, is_stopping) },
            lacks_cpu_request: spec.lacks_cpu_request(&of_node),
            is_stopping,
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
        let statuses = containers.chars().map(|letter| ContainerStatus {
            name: "node".to_owned(),
            state: state(letter == 'r', letter == 't'),
            last_state: state(false, letter == 'c'),
        });
        let phase = phase.to_owned();
        let container_statuses = statuses.collect();
        Status { phase, container_statuses, ..Status::default() }.life(&["node"], is_deleted)
    }

    #[test]
    fn the_node_runs_in_the_containers_with_its_port_or_else_in_any_that_lasts() {
        let container = |name: &str, container_port, policy: &str| Container {
            name: name.to_owned(),
            ports: vec![Port { container_port, ..Port::default() }],
            restart_policy: policy.to_owned(),
            ..Container::default()
        };
        let spec = Spec {
            containers: vec![container("worker", 1, "")],
            init_containers: vec![container("sidecar", 2, "Always"), container("migrate", 3, "")],
            ..Spec::default()
        };
        let found = [1, 2, 3].map(|port| spec.containers_of_node(port).join(" "));
        assert_eq!(found, ["worker", "sidecar", "worker sidecar"]);
    }

    #[test]
    fn a_pod_has_ended_only_when_no_container_runs_or_will() {
        let running = Life::Running { is_ready: false };
        for (phase, containers, is_deleted, expected) in [
            ("Pending", "ww", false, Life::Pending),
            ("Pending", "", false, running),
            ("Pending", "rw", false, running),
            ("Running", "c", false, Life::Restarting),
            ("Running", "t", false, Life::Restarting),
            ("Running", "rt", true, running),
            ("Running", "ct", true, Life::Restarting),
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
