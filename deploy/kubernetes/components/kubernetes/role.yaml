apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: turnstile-nodes
rules:
  - apiGroups: [""]
    resources: [services]
    resourceNames: [turnstile-peers]
    verbs: [get]
  # A Role can't select pods by their labels.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  # The zones of the pods.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [turnstile-peers-cluster]
    verbs: [get, create, update]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [turnstile-peers-checkpoint]
    verbs: [get, update]
