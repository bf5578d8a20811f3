# The same with TLS and roles. The workers need TURNSTILE_NODES=https://localhost:7878, and a token.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../connectors-worker
components:
  - ../../components/secure
