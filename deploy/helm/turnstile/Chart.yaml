apiVersion: v2
name: turnstile
description: A Turnstile cluster in pods of its own, for workers in any pod
type: application
version: 0.6.0
appVersion: 0.6.0
# In the folder `charts`, so that this chart installs without `helm dependency build`.
dependencies:
  - name: turnstile-library
    version: 0.6.0
