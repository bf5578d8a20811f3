# The defaults of the sidecar. Change them under the key `turnstile` of your own values.

# `standard` is the only profile, and the default. Stating it confirms a move from the previous
# set-up, whose upgrade otherwise stops: see docs/operations/kubernetes.md. If it is stated,
# `clusterDomain`, `discovery`, `expect`, `insecure`, `tlsPeerName` and `tolerationSeconds` of that
# set-up are ignored.
profile: ""

# Whether the nodes save their state in a Secret, so that quotas outlive the pods.
checkpoint: true

image:
  repository: turnstile
  tag: 0.6.0
  pullPolicy: IfNotPresent

# The text of the settings file. A change reaches the nodes without replacing a pod.
settings: ""
# Instead of `settings`: the name of your own ConfigMap with the key turnstile.toml.
settingsConfigMap: ""
# The setting `commit_interval`. It saves CPU time from about 200 calls a second on, but calls then
# wait a few ms longer. "0s" turns it off.
commitInterval: 5ms

# More variables of the node's container, as in a pod.
env: []

# The library adapts these defaults to the pod's class of service. It keeps other values.
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 1Gi}
# Memory for the bodies of requests that wait in the gateway. 0 means half of the memory limit.
gatewayBufferBytes: 0

networkPolicy:
  enabled: true
  # Set this if the namespace denies incoming traffic by default. A policy then opens only the
  # nodes' ports. Otherwise there is no policy.
  defaultDeny: false
  # The pods that this policy lets reach the metrics on port 7879, as in its `from`.
  clients: []

# Whether to add a PodDisruptionBudget. A pod that has two budgets cannot be evicted.
disruptionBudget: false
