# Kubernetes fills this Secret. A projected token would belong to the pod's service account, so the
# pod would need another account, or all pods that share its account could read the key.
apiVersion: v1
kind: Secret
metadata:
  name: turnstile-nodes-token
  annotations:
    kubernetes.io/service-account.name: turnstile
type: kubernetes.io/service-account-token
