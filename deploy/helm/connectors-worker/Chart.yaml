# helm install workers deploy/helm/connectors-worker --dependency-update
apiVersion: v2
name: connectors-worker
description: An example of workers with a Turnstile node in each pod
type: application
version: 0.6.0
# Native sidecars.
kubeVersion: ">=1.29.0-0"
dependencies:
  - name: turnstile-library
    version: 0.6.0
    repository: file://../turnstile/charts/turnstile-library
    alias: turnstile
