# Workers with a node in each pod: kubectl apply -k deploy/kubernetes/overlays/connectors-worker
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - ../../workers
components:
  - ../../components/sidecar
images:
  - name: turnstile
    newName: turnstile
    newTag: 0.6.0
