apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  template:
    spec:
      initContainers:
        - name: turnstile
          env:
            - {name: TURNSTILE_CONFIG, value: /etc/turnstile/turnstile.toml}
          volumeMounts:
            - {name: turnstile-settings, mountPath: /etc/turnstile, readOnly: true}
      volumes:
        - name: turnstile-settings
          configMap: {name: turnstile-settings}
