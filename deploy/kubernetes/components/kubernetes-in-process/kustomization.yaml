# The component `kubernetes` for workers that start a node themselves. List it after `in-process`.
# The first container gets the variables and the token, because the node runs in it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../rights
resources:
  - entries.yaml
# A patch would need the container's name. These append to its lists, because no entry has
# `new: entry`.
replacements:
  - source: {group: turnstile.dev, kind: ListEntry, name: kubernetes, fieldPath: service}
    targets:
      - select: {kind: Deployment, labelSelector: turnstile.dev/node=true}
        fieldPaths: ["spec.template.spec.containers.0.env.[new=entry]"]
        options: {create: true}
  - source: {group: turnstile.dev, kind: ListEntry, name: kubernetes, fieldPath: peers}
    targets:
      - select: {kind: Deployment, labelSelector: turnstile.dev/node=true}
        fieldPaths: ["spec.template.spec.containers.0.env.[new=entry]"]
        options: {create: true}
  - source: {group: turnstile.dev, kind: ListEntry, name: kubernetes, fieldPath: account}
    targets:
      - select: {kind: Deployment, labelSelector: turnstile.dev/node=true}
        fieldPaths: ["spec.template.spec.containers.0.env.[new=entry]"]
        options: {create: true}
  - source: {group: turnstile.dev, kind: ListEntry, name: kubernetes, fieldPath: nodeName}
    targets:
      - select: {kind: Deployment, labelSelector: turnstile.dev/node=true}
        fieldPaths: ["spec.template.spec.containers.0.env.[new=entry]"]
        options: {create: true}
  - source: {group: turnstile.dev, kind: ListEntry, name: kubernetes, fieldPath: mount}
    targets:
      - select: {kind: Deployment, labelSelector: turnstile.dev/node=true}
        fieldPaths: ["spec.template.spec.containers.0.volumeMounts.[new=entry]"]
        options: {create: true}
# The entries were only a source.
transformers:
  - |-
    apiVersion: builtin
    kind: PatchTransformer
    metadata: {name: remove-entries}
    target: {group: turnstile.dev, kind: ListEntry, name: kubernetes}
    patch: '{$patch: delete, apiVersion: turnstile.dev/v1, kind: ListEntry, metadata: {name: any}}'
