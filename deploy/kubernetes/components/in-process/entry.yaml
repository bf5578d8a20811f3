apiVersion: turnstile.dev/v1
kind: ListEntry
metadata:
  name: variables
entry:
  configMapRef: {name: turnstile}
