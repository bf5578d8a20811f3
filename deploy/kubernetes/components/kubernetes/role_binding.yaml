apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: turnstile-nodes
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: turnstile-nodes}
subjects:
  # Without a namespace, a subject is in that of the RoleBinding.
  - {kind: ServiceAccount, name: turnstile}
