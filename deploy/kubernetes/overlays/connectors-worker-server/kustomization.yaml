# The same workers, if they are written in Rust and call `Server::start`, as
# examples/connectors_worker.rs does. They need the variables and the probe of `embedded()`:
# kubectl apply -k deploy/kubernetes/overlays/connectors-worker-server
#
# A worker that calls `Node::start` serves no probe. It needs `connectors-worker-library`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../connectors-worker-embedded
configMapGenerator:
  - name: turnstile-settings
    behavior: replace
    files: [turnstile.toml]
    options: {disableNameSuffixHash: true}
