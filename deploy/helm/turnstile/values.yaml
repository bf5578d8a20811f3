# Three nodes tolerate the loss of one.
replicas: 3

# How the nodes find each other: `dns`, or `kubernetes`, which is recommended and adds a Role.
# With `kubernetes`, a first deploy grants without a wait, and quotas outlive the pods.
discovery: dns
# With `discovery: kubernetes`: whether the nodes save their state in a Secret.
checkpoint: true

image:
  repository: turnstile
  tag: 0.6.0
  pullPolicy: IfNotPresent

# The names of two secrets: one with tls.crt, tls.key and ca.crt, as cert-manager makes it, and one
# with the callers and their roles in the key `access`.
tlsSecret: ""
accessSecret: ""
# The DNS name that the certificates of all nodes have, and no others.
tlsPeerName: turnstile-peers
# Allows nodes without the two secrets. Every pod that reaches them may then do everything.
insecure: false

# The text of the settings file. A change reaches the nodes without replacing a pod.
settings: ""
# Instead of `settings`: the name of your own ConfigMap with the key turnstile.toml.
settingsConfigMap: ""
# More variables of the node's container, as in a pod.
env: []

resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 1Gi}
# Memory for the bodies of requests that wait in the gateway. 0 means half of the memory limit.
gatewayBufferBytes: 0

# Only for `discovery: dns`.
clusterDomain: cluster.local
networkPolicy:
  enabled: true
  # The pods that reach port 7878, as in the `from` of a NetworkPolicy. By default, all do.
  clients: []

# Without volumes, a new pod is a new node.
persistence:
  enabled: true
  size: 10Gi
  # By default, that of the Kubernetes cluster.
  storageClass: ""

# As in a pod. Without an `affinity`, the pods prefer different machines.
affinity: {}
imagePullSecrets: []
nodeSelector: {}
podAnnotations: {}
priorityClassName: ""
tolerations: []
topologySpreadConstraints: []
