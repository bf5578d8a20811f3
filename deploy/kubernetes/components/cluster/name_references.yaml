nameReference:
  - kind: ServiceAccount
    fieldSpecs:
      - {kind: Secret, path: metadata/annotations/kubernetes.io\/service-account.name}
