# Three nodes of their own, with TLS and roles, for workers in any pod:
# kubectl apply -k deploy/kubernetes/overlays/standalone
#
# Create two secrets before: `turnstile-tls` with tls.crt, tls.key and ca.crt, as cert-manager makes
# it, and `turnstile-access` with the key `access`. The certificate needs the DNS names turnstile
# and turnstile-peers. See docs/operations/security.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - stateful_set.yaml
  - service_account.yaml
  - disruption_budget.yaml
  - service.yaml
  - network_policy.yaml
  - peers_service.yaml
  - peers_network_policy.yaml
images:
  - name: turnstile
    newName: turnstile
    newTag: 0.6.0
