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
            - {name: TURNSTILE_CONFIG, value: /etc/turnstile/turnstile.toml}
          volumeMounts:
            - {name: turnstile-settings, mountPath: /etc/turnstile, readOnly: true}
      volumes:
        - name: turnstile-settings
          configMap: {name: turnstile-settings}
