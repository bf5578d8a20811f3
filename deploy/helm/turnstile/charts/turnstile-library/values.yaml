# The defaults of the sidecar. Change them under the key `turnstile` of your own values.

# Use `standard` for a new installation. It adds a sidecar that is secure by itself, and leaves the
# rest of the Deployment unchanged. It ignores `expect`, `discovery`, `insecure` and
# `tolerationSeconds`. `legacy` is the default, because existing installations rely on it.
profile: legacy

# How many nodes found the cluster. 0 means a majority of the Deployments' replicas. With an
# autoscaler and DNS, set it to more than half of the pods that may start together.
expect: 0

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
# Allows nodes without the two secrets. Only the NetworkPolicy protects their ports then.
insecure: true

# The text of the settings file. A change reaches the nodes without replacing a pod.
settings: ""
# Instead of `settings`: the name of your own ConfigMap with the key turnstile.toml.
settingsConfigMap: ""
# The setting `commit_interval` of the profile `standard`. It saves CPU time from about 200 calls a
# second on, but calls then wait a few ms longer. "0s" turns it off.
commitInterval: 5ms

# More variables of the node's container, as in a pod.
env: []

# The profile `standard` adapts these defaults to the pod's class of service. It keeps other values.
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 1Gi}
# Memory for the bodies of requests that wait in the gateway. 0 means half of the memory limit.
gatewayBufferBytes: 0

# Only for `discovery: dns`.
clusterDomain: cluster.local
networkPolicy:
  enabled: true
  # Set this if the namespace denies incoming traffic by default. The policy then opens only the
  # nodes' ports. Otherwise `standard` has no policy, and that of `legacy` opens all other ports.
  defaultDeny: false
  # The pods that reach the metrics, as in the `from` of a NetworkPolicy. Their port is 7879, or
  # with `legacy` the public port 7878.
  clients: []

# Whether to add a PodDisruptionBudget. By default, only `legacy` does. A pod that has two budgets
# cannot be evicted.
disruptionBudget: null

# How long the pods of a dead machine wait for their replacement, unless the Deployment has its own
# tolerations for that. Kubernetes' default is 300.
tolerationSeconds: 30
