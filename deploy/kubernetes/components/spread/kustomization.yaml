# Makes the scheduler prefer machines without a node, so that the loss of one machine leaves a
# majority. The components `sidecar` and `in-process` include this one.
#
# A topology spread constraint would replace the Deployment's own for machines, and turn off the
# scheduler's default for zones. Anti-affinity adds to both.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - entry.yaml
# A patch would replace the whole list. This appends to it, because no entry has `new: entry`.
replacements:
  - source: {group: turnstile.dev, kind: ListEntry, name: spread, fieldPath: entry}
    targets:
      - select: {kind: Deployment, labelSelector: turnstile.dev/node=true}
        fieldPaths:
          - spec.template.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.[new=entry]
        options: {create: true}
# The entry was only a source. If it stayed, two kustomizations with this component could not be
# combined.
transformers:
  - |-
    apiVersion: builtin
    kind: PatchTransformer
    metadata: {name: remove-entry}
    target: {group: turnstile.dev, kind: ListEntry, name: spread}
    patch: '{$patch: delete, apiVersion: turnstile.dev/v1, kind: ListEntry, metadata: {name: any}}'
