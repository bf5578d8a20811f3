# The nodes save their checkpoint here. It has no `data`, so that `kubectl apply` keeps what they
# saved. They don't create it, because that right would let them obtain any token of the namespace.
apiVersion: v1
kind: Secret
metadata:
  name: turnstile-peers-checkpoint
type: Opaque
---
# The first node stores the key here by which nodes authenticate each other. The Secret has no
# `data`, so that `kubectl apply` keeps the key.
apiVersion: v1
kind: Secret
metadata:
  name: turnstile-peers-key
type: Opaque
---
# The nodes create their Lease, and Kustomize leaves this one out of its output. It is here so that
# the name in the Role follows a namePrefix.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: turnstile-peers-cluster
  annotations:
    config.kubernetes.io/local-config: "true"
