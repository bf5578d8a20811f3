apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  template:
    metadata:
      labels:
        turnstile.dev/node: "true"
    spec:
      volumes:
        # In memory, so that a busy disk cannot slow commits, and Cluster Autoscaler may evict the
        # pod. The volume survives a restart of the container.
        - name: turnstile-data
          emptyDir: {medium: Memory}
        - name: turnstile-account
          projected: null
          secret:
            secretName: turnstile-nodes-token
            # The kubelet waits until listed keys exist.
            items:
              - {key: token, path: token}
              - {key: ca.crt, path: ca.crt}
              - {key: namespace, path: namespace}
