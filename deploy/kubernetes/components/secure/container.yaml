apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    spec:
      containers:
        - name: turnstile
          env:
            - {name: TURNSTILE_INSECURE, value: "false"}
            - {name: TURNSTILE_TLS_CERT, value: /tls/tls.crt}
            - {name: TURNSTILE_TLS_KEY, value: /tls/tls.key}
            - {name: TURNSTILE_TLS_CA, value: /tls/ca.crt}
            - {name: TURNSTILE_TLS_PEER_NAME, value: turnstile-peers}
            - {name: TURNSTILE_ACCESS_FILE, value: /access/access}
          startupProbe:
            httpGet: {scheme: HTTPS}
          livenessProbe:
            httpGet: {scheme: HTTPS}
          readinessProbe:
            httpGet: {scheme: HTTPS}
          volumeMounts:
            - {name: turnstile-tls, mountPath: /tls, readOnly: true}
            - {name: turnstile-access, mountPath: /access, readOnly: true}
      volumes:
        - name: turnstile-tls
          secret: {secretName: turnstile-tls}
        - name: turnstile-access
          secret: {secretName: turnstile-access}
