apiVersion: apps/v1
kind: Deployment
metadata:
  name: connectors-worker
  labels:
    app: connectors-worker
    # The components patch only Deployments with this label.
    turnstile.dev/node: "true"
spec:
  replicas: 4
  selector:
    matchLabels: {app: connectors-worker}
  strategy:
    rollingUpdate:
      # A new node joins before an old one leaves.
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels: {app: connectors-worker}
    spec:
      serviceAccountName: turnstile
      # The workers end first. Then the node hands its connections over, for which it takes 10 s.
      # The last node needs 5 s more to save a checkpoint.
      terminationGracePeriodSeconds: 60
      # The pods of a dead machine are replaced 30 s after Kubernetes notices it, instead of 300 s.
      tolerations:
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      containers:
        - name: worker
          image: connectors-worker
