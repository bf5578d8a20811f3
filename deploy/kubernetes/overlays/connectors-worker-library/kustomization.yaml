# The same workers, if they are written in Rust and call `Node::start`, which serves no probe:
# kubectl apply -k deploy/kubernetes/overlays/connectors-worker-library
#
# A worker that calls `Server::start` finds its settings here too. Prefer `connectors-worker-server`
# for such a worker, because a rollout then waits for each new node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../connectors-worker-server
patches:
  - target: {kind: Deployment, name: connectors-worker}
    patch: |-
      - op: remove
        path: /spec/template/spec/containers/0/readinessProbe
