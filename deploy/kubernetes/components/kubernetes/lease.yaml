# The nodes create their Lease, and Kustomize leaves this one out of its output. It is here so that
# the name in the Role follows a namePrefix.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: turnstile-peers-cluster
  annotations:
    config.kubernetes.io/local-config: "true"
