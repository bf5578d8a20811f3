# One process in each pod calls `embedded()`. Other processes of the pod use its node at
# 127.0.0.1:7878, which is their default.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: connectors-worker
spec:
  template:
    spec:
      containers:
        - name: worker
          env:
            # By default, the node takes a free port of 127.0.0.1, which the kubelet can't probe.
            - {name: TURNSTILE_LISTEN, value: "0.0.0.0:7878"}
            # The NetworkPolicy of the base protects the ports.
            - {name: TURNSTILE_INSECURE, value: "true"}
            - {name: TURNSTILE_CONFIG, value: /etc/turnstile/turnstile.toml}
          ports:
            - {name: turnstile, containerPort: 7878}
            - {name: peers, containerPort: 7978}
          # A rollout waits until the new node can take the place of a former one.
          readinessProbe:
            httpGet: {path: /readyz, port: turnstile}
            periodSeconds: 2
            failureThreshold: 2
          volumeMounts:
            - {name: turnstile-settings, mountPath: /etc/turnstile, readOnly: true}
      volumes:
        - name: turnstile-settings
          configMap: {name: turnstile-settings}
