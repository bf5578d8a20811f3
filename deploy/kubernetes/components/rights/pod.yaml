apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  template:
    metadata:
      annotations:
        # The node's variables take the name from here, where it can follow a namePrefix.
        turnstile.dev/service: turnstile-peers
    spec:
      volumes:
        # The files that Kubernetes would otherwise mount into every container of the pod.
        - name: turnstile-account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
