# The first node stores the key here by which nodes authenticate each other. The Secret has no
# `data`, so that `kubectl apply` keeps the key.
apiVersion: v1
kind: Secret
metadata:
  name: turnstile-peers-key
type: Opaque
