# The fields that follow a namePrefix, besides those that Kustomize knows.
nameReference:
  - kind: Service
    fieldSpecs:
      - {kind: Role, path: rules/resourceNames}
      - {kind: StatefulSet, path: spec/template/metadata/annotations/turnstile.dev\/service}
  - kind: Lease
    group: coordination.k8s.io
    fieldSpecs:
      - {kind: Role, path: rules/resourceNames}
