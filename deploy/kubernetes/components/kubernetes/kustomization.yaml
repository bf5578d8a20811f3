# For the overlay `standalone`: its nodes find each other by the API of Kubernetes instead of DNS,
# hold a Lease and save a checkpoint.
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
  - target: {kind: StatefulSet, labelSelector: turnstile.dev/node=true}
    path: container.yaml
