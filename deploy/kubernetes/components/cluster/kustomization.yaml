# What the components `turnstile` and `turnstile-in-process` share: the Service, the nodes' own
# service account and Secrets, and the pods' volumes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../base
  - key.yaml
  - token.yaml
components:
  - ../rights
configurations:
  - name_references.yaml
patches:
  # Both would change what the workload's own policies and disruption budgets mean.
  - target: {kind: NetworkPolicy|PodDisruptionBudget, name: turnstile-nodes}
    patch: '{$patch: delete, apiVersion: v1, kind: Any, metadata: {name: any}}'
  - target: {kind: Deployment, labelSelector: turnstile.dev/node=true}
    path: pod.yaml
  - target: {kind: Role, name: turnstile-nodes}
    patch: |-
      - {op: add, path: /rules/4/resourceNames/-, value: turnstile-peers-key}
  # The state outlives an uninstall, and the last node needs its rights to save the state.
  - target:
      kind: Role|RoleBinding|Secret|ServiceAccount
      name: turnstile|turnstile-(nodes|nodes-token|peers-checkpoint|peers-key)
    path: keep.yaml
  # Kubernetes deletes the Secret of a token whose account does not exist yet.
  - target: {kind: ServiceAccount, name: turnstile}
    patch: |-
      - {op: add, path: /metadata/annotations/argocd.argoproj.io~1sync-wave, value: "-1"}
