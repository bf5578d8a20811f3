# Stops a kustomization of the previous set-up, which lists this folder. Kustomize cannot print a
# message, but its error quotes an unknown field.
? >-
  Turnstile has removed the set-up with the folder base, and nothing was applied.
  To move without forgetting a quota:
  (1) With the manifests and the image of 0.5.0, add the component kubernetes, or
  kubernetes-in-process, and finish a rolling update, so that the nodes save a checkpoint.
  (2) Replace base and the components that add the node by the component turnstile, or
  turnstile-in-process, and change serviceAccountName: turnstile to default.
  Workers must call their node without TLS.
  (3) Apply without pruning.
  (4) When the old pods have ended, delete their NetworkPolicy, disruption budget and rights.
  See 'Moving from the previous set-up' in docs/operations/kubernetes.md.
: true
