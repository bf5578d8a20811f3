# The nodes save their checkpoint here. It has no `data`, so that `kubectl apply` keeps what they
# saved. They don't create it, because that right would let them obtain any token of the namespace.
apiVersion: v1
kind: Secret
metadata:
  name: turnstile-peers-checkpoint
  # The state outlives an uninstall.
  labels:
    turnstile.dev/keep: "true"
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
