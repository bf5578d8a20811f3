# Three nodes of their own, with TLS and roles, for workers in any pod:
# kubectl apply -k deploy/kubernetes/overlays/standalone
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - stateful_set.yaml
  - service.yaml
  - network_policy.yaml
components:
  - ../../components/secure
images:
  - name: turnstile
    newName: turnstile
    newTag: 0.6.0
