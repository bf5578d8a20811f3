# Adds a node to the pods of each Deployment that has the label turnstile.dev/node: "true", as a
# native sidecar (Kubernetes 1.29 or later). The workers use it at 127.0.0.1:7878, their default.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../spread
patches:
  - target: {kind: Deployment, labelSelector: turnstile.dev/node=true}
    path: node.yaml
