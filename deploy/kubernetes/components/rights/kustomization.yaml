# What nodes need to use the API of Kubernetes, whichever container they run in: the rights, the
# Secret for their checkpoint, and a volume with a token. The components `kubernetes` and
# `kubernetes-in-process` include this one.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - role.yaml
  - role_binding.yaml
  - checkpoint.yaml
  - lease.yaml
configurations:
  - name_references.yaml
patches:
  - target: {kind: Deployment|StatefulSet, labelSelector: turnstile.dev/node=true}
    path: pod.yaml
