# Deprecated: use `sidecar`, which patches only Deployments with a label. This component patches
# every Deployment, unless it has the label turnstile.dev/node: "false".
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../deprecated/label-deployments
  - ../sidecar
