apiVersion: v1
kind: Secret
metadata:
  name: any
  labels:
    turnstile.dev/keep: "true"
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
