# The same workers, if they call `Turnstile.embedded()` in Python or TypeScript, without arguments:
# kubectl apply -k deploy/kubernetes/overlays/connectors-worker-embedded
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - ../../workers
components:
  - ../../components/in-process
patches:
  - path: worker.yaml
configMapGenerator:
  - name: turnstile-settings
    files: [turnstile.toml]
    # The nodes follow the file. A name that changes with it would replace all pods.
    options: {disableNameSuffixHash: true}
