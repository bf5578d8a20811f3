apiVersion: v1
kind: ServiceAccount
metadata:
  name: turnstile-cluster
  annotations:
    # Kubernetes deletes the Secret of a token whose account does not exist yet.
    argocd.argoproj.io/sync-wave: "-1"
automountServiceAccountToken: false
---
# Kubernetes fills this Secret. A projected token would belong to the pod's service account, so the
# pod would need another account, or all pods that share its account could read the key.
apiVersion: v1
kind: Secret
metadata:
  name: turnstile-cluster-token
  annotations:
    kubernetes.io/service-account.name: turnstile-cluster
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: turnstile-cluster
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
    resourceNames: [turnstile-peers-checkpoint, turnstile-peers-key]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: turnstile-cluster
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: turnstile-cluster}
subjects:
  # Without a namespace, a subject is in that of the RoleBinding.
  - {kind: ServiceAccount, name: turnstile-cluster}
