# The nodes save their checkpoint here. It has no `data`, so that `kubectl apply` keeps what they
# saved. They don't create it, because that right would let them obtain any token of the namespace.
apiVersion: v1
kind: Secret
metadata:
  name: turnstile-peers-checkpoint
type: Opaque
