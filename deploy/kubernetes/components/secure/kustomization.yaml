# TLS and roles for the nodes of each workload that has the label turnstile.dev/node: "true". List
# this component after `sidecar`.
#
# Create two secrets before: `turnstile-tls` with tls.crt, tls.key and ca.crt, as cert-manager makes
# it, and `turnstile-access` with the key `access`. The certificate needs the DNS name
# turnstile-peers, and the one by which workers call the node: localhost, or turnstile for nodes in
# pods of their own. See docs/operations/security.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: Deployment, labelSelector: turnstile.dev/node=true}
    path: sidecar.yaml
  - target: {kind: StatefulSet, labelSelector: turnstile.dev/node=true}
    path: container.yaml
