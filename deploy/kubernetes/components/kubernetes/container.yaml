apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    metadata:
      annotations:
        # The node's variables take the name from here, where it can follow a namePrefix.
        turnstile.dev/service: turnstile-peers
    spec:
      containers:
        - name: turnstile
          env:
            - name: PEERS_SERVICE
              valueFrom: {fieldRef: {fieldPath: "metadata.annotations['turnstile.dev/service']"}}
            - {name: TURNSTILE_PEERS, value: "kubernetes:$(PEERS_SERVICE)"}
            - {name: TURNSTILE_KUBERNETES_ACCOUNT, value: /var/run/secrets/turnstile}
            # The host's name is another one if the pod has `hostname` or `hostNetwork`.
            - name: TURNSTILE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          volumeMounts:
            - {name: turnstile-account, mountPath: /var/run/secrets/turnstile, readOnly: true}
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
