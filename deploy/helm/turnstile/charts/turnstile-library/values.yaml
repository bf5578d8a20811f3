# The defaults of the sidecar. Change them under the key `turnstile` of your own values.

# How many nodes found the cluster. 0 means a majority of the Deployments' replicas. With an
# autoscaler, set it to more than half of the pods that may start together.
expect: 0

# How the nodes find each other: `dns`, or `kubernetes`, which is recommended and adds a Role.
# With `kubernetes`, a first deploy grants without a wait, and quotas outlive the pods.
discovery: dns
# With `discovery: kubernetes`: whether the nodes save their state in a Secret.
checkpoint: true

image:
  repository: turnstile
  tag: 0.4.0
  pullPolicy: IfNotPresent

# The names of two secrets: one with tls.crt, tls.key and ca.crt, as cert-manager makes it, and one
# with the callers and their roles in the key `access`.
tlsSecret: ""
accessSecret: ""
# The DNS name that the certificates of all nodes have, and no others.
tlsPeerName: turnstile-peers
# Allows nodes without the two secrets. Only the NetworkPolicy protects their ports then.
insecure: true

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
  # The pods that reach port 7878, such as Prometheus, as in the `from` of a NetworkPolicy.
  # Containers of the same pod always reach it.
  clients: []

# How long the pods of a dead machine wait for their replacement, unless the Deployment has its own
# tolerations for that. Kubernetes' default is 300.
tolerationSeconds: 30
