# Makes the nodes of each workload that has the label turnstile.dev/node: "true" find each other by
# the API of Kubernetes, hold a Lease and save a checkpoint. List this component after `sidecar`, or
# use it with the overlay `standalone`.
#
# The pods need `serviceAccountName: turnstile`, or your own account in the RoleBinding. See
# docs/operations/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../rights
patches:
  - target: {kind: Deployment, labelSelector: turnstile.dev/node=true}
    path: sidecar.yaml
  - target: {kind: StatefulSet, labelSelector: turnstile.dev/node=true}
    path: container.yaml
