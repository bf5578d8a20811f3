# Only nodes reach the port for nodes, 7978. The public port, 7878, has a policy of its own. All
# other ports of the pods stay open, for containers that you add.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: turnstile-nodes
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
    - ports:
        - {port: 1, endPort: 7877}
        - {port: 7879, endPort: 7977}
        - {port: 7979, endPort: 65535}
        - {protocol: UDP}
