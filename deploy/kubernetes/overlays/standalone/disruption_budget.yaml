# Draining a machine of the cluster takes one node at a time, so that a majority of the voters
# stays.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: turnstile-nodes
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      turnstile.dev/node: "true"
