apiVersion: turnstile.dev/v1
kind: ListEntry
metadata:
  name: kubernetes
service:
  name: PEERS_SERVICE
  valueFrom: {fieldRef: {fieldPath: "metadata.annotations['turnstile.dev/service']"}}
# Overrides the variable in the ConfigMap of `in-process`.
peers: {name: TURNSTILE_PEERS, value: "kubernetes:$(PEERS_SERVICE)"}
account: {name: TURNSTILE_KUBERNETES_ACCOUNT, value: /var/run/secrets/turnstile}
# The host's name is another one if the pod has `hostname` or `hostNetwork`.
nodeName:
  name: TURNSTILE_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
mount: {name: turnstile-account, mountPath: /var/run/secrets/turnstile, readOnly: true}
