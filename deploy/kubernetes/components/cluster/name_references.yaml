nameReference:
  - kind: ServiceAccount
    version: v1
    fieldSpecs:
      - {kind: Secret, path: metadata/annotations/kubernetes.io\/service-account.name}
