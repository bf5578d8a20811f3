//! Why a node cannot use Kubernetes.

use thiserror::Error;

/// A reason, other than an outage, for which a node cannot use the API of Kubernetes.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum KubernetesError {
    /// The program was built without the feature `kubernetes`.
    #[error(
        "this program was built without Kubernetes: build it with the feature `kubernetes`, or use \
         a package or the image"
    )]
    NotBuilt,
    /// The variables or the files that Kubernetes gives to a pod are missing.
    #[error(
        "this node is not in a pod with a service account: {problem}; outside Kubernetes, give the \
         peers as dns:NAME:PORT, and the checkpoint as a path"
    )]
    #[non_exhaustive]
    NotInPod {
        /// What is missing.
        problem: String,
    },
    /// The API server does not accept the token.
    #[error("the API server refuses the token in {account}: {remedy}")]
    #[non_exhaustive]
    Unauthorized {
        /// The directory of the service account.
        account: String,
        /// How to replace a token of this kind.
        remedy: String,
    },
    /// The service account lacks rights.
    #[error(
        "the node's service account lacks rights in the namespace {namespace}; correct `peers` or \
         `checkpoint` if a name below is wrong, or else add these rules to a Role that is bound to \
         the account: {rules}"
    )]
    #[non_exhaustive]
    MissingRights {
        /// The namespace of the pod.
        namespace: String,
        /// The rules, as a list in YAML.
        rules: String,
    },
    /// The Service does not exist, or selects no pods.
    #[error(
        "the namespace {namespace} has no Service {service:?} with a selector: create one that \
         selects all pods with a node, or correct `peers`"
    )]
    #[non_exhaustive]
    NoService {
        /// The namespace of the pod.
        namespace: String,
        /// The name of the Service.
        service: String,
    },
    /// A pod of the Service runs a node whose state cannot reach this node.
    #[error(
        "the pod {pod} runs a node that finds its peers by DNS, so this node could neither join it \
         nor restore its quotas: roll back, and follow \"Moving from the previous set-up\" in \
         docs/operations/kubernetes.md"
    )]
    #[non_exhaustive]
    PodWithDns {
        /// The name of the pod.
        pod: String,
    },
}
