# Workers with a node in each pod, which uses the API of Kubernetes instead of DNS:
# kubectl apply -k deploy/kubernetes/overlays/connectors-worker-kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../connectors-worker
components:
  - ../../components/kubernetes
