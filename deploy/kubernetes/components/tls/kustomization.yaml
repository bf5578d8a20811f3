# Deprecated: use `secure`, which patches only workloads with a label. This component patches every
# Deployment and StatefulSet, unless it has the label turnstile.dev/node: "false".
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../deprecated/label-deployments
  - ../deprecated/label-stateful-sets
  - ../secure
