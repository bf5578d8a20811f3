# The same workers, if they are written in Rust and start a node themselves:
# kubectl apply -k deploy/kubernetes/overlays/connectors-worker-library
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - ../../workers
components:
  - ../../components/in-process
