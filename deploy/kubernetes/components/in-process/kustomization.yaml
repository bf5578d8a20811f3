# For workers that start a node themselves: `Server::start` or `Node::start` in Rust, `embedded()` in
# Python and TypeScript. In each Deployment that has the label turnstile.dev/node: "true", the first
# container gets the settings as variables.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../spread
resources:
  - entry.yaml
configMapGenerator:
  - name: turnstile
    literals:
      - TURNSTILE_PEER_LISTEN=0.0.0.0:7978
      - TURNSTILE_PEERS=dns:turnstile-peers:7978
      # More than half of the pods that may start together.
      - TURNSTILE_EXPECT=3
patches:
  - target: {kind: Deployment, labelSelector: turnstile.dev/node=true}
    patch: |-
      - op: add
        path: /spec/template/metadata/labels/turnstile.dev~1node
        value: "true"
# A patch would replace the whole list. This appends to it, because no entry has `new: entry`.
replacements:
  - source: {group: turnstile.dev, kind: ListEntry, name: variables, fieldPath: entry}
    targets:
      - select: {kind: Deployment, labelSelector: turnstile.dev/node=true}
        fieldPaths:
          - spec.template.spec.containers.0.envFrom.[new=entry]
        options: {create: true}
# The entry was only a source. If it stayed, two kustomizations with this component could not be
# combined.
transformers:
  - |-
    apiVersion: builtin
    kind: PatchTransformer
    metadata: {name: remove-entry}
    target: {group: turnstile.dev, kind: ListEntry, name: variables}
    patch: '{$patch: delete, apiVersion: turnstile.dev/v1, kind: ListEntry, metadata: {name: any}}'
