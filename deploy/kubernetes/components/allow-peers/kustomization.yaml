# Lets nodes reach each other in a namespace whose NetworkPolicies deny incoming traffic by default.
# Do not use it in another namespace: a pod's first policy closes all of its other ports.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network_policy.yaml
