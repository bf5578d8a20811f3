# The deprecated `tls` patches every StatefulSet. It does so by labelling those without the label.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: StatefulSet, labelSelector: "!turnstile.dev/node"}
    patch: |-
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: any
        labels:
          turnstile.dev/node: "true"
