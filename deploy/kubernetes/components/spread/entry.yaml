apiVersion: turnstile.dev/v1
kind: ListEntry
metadata:
  name: spread
entry:
  weight: 100
  podAffinityTerm:
    topologyKey: kubernetes.io/hostname
    labelSelector:
      matchLabels:
        turnstile.dev/node: "true"
