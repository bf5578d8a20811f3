apiVersion: turnstile.dev/v1
kind: ListEntry
metadata:
  name: in-process
variables:
  configMapRef: {name: turnstile}
service:
  name: PEERS_SERVICE
  valueFrom: {fieldRef: {fieldPath: "metadata.annotations['turnstile.dev/service']"}}
peers: {name: TURNSTILE_PEERS, value: "kubernetes:$(PEERS_SERVICE)"}
account: {name: turnstile-account, mountPath: /var/run/secrets/turnstile, readOnly: true}
storage: {name: turnstile-data, mountPath: /var/run/turnstile}
