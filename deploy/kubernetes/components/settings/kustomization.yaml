# Gives the nodes a settings file: the key turnstile.toml of your ConfigMap `turnstile-settings`.
# List this component after `turnstile`, or use it with the overlay `standalone`.
#
# The ConfigMap is mounted as a directory, because Kubernetes never updates a subPath.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: Deployment, labelSelector: turnstile.dev/node=true}
    path: sidecar.yaml
  - target: {kind: StatefulSet, labelSelector: turnstile.dev/node=true}
    path: container.yaml
