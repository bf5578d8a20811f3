# What the components `turnstile` and `turnstile-in-process` share: the Service, the nodes' own
# service account and Secrets, and the pods' volumes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - service.yaml
  - rights.yaml
  - state.yaml
configurations:
  - name_references.yaml
patches:
  - target: {kind: Deployment, labelSelector: turnstile.dev/node=true}
    path: pod.yaml
  # The state outlives an uninstall, and the last node needs its rights to save the state.
  - target: {name: turnstile-(cluster|cluster-token|peers-checkpoint|peers-key)}
    path: keep.yaml
