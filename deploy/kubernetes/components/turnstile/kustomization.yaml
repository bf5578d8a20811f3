# Adds Turnstile to each Deployment that has the label turnstile.dev/node: "true", as a native
# sidecar (Kubernetes 1.29 or later). The workers use it at 127.0.0.1:7878, their default.
#
# See docs/operations/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../cluster
patches:
  - target: {kind: Deployment, labelSelector: turnstile.dev/node=true}
    path: node.yaml
  # Any request would make a BestEffort pod Burstable, and Kustomize cannot tell a pod's class.
  - target:
      kind: Deployment
      labelSelector: turnstile.dev/node=true,turnstile.dev/resources!=none
    path: resources.yaml
