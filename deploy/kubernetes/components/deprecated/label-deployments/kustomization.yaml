# The deprecated components patch every Deployment. They do so by labelling those without the label.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: Deployment, labelSelector: "!turnstile.dev/node"}
    patch: |-
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: any
        labels:
          turnstile.dev/node: "true"
