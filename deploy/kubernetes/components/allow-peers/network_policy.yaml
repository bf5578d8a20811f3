apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: turnstile-peers
spec:
  podSelector:
    matchLabels:
      turnstile.dev/node: "true"
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              turnstile.dev/node: "true"
      ports:
        - port: 7978
