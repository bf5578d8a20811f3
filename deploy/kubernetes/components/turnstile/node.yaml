apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  template:
    metadata:
      annotations:
        # Istio's classic proxy takes over the startup probe, but starts only when that has passed.
        # It also ends before the node has handed over.
        sidecar.istio.io/nativeSidecar: "true"
    spec:
      initContainers:
        - name: turnstile
          image: turnstile
          # Starts before the workers, and ends after them.
          restartPolicy: Always
          args: [node]
          env:
            - name: PEERS_SERVICE
              valueFrom: {fieldRef: {fieldPath: "metadata.annotations['turnstile.dev/service']"}}
            - {name: TURNSTILE_PEERS, value: "kubernetes:$(PEERS_SERVICE)"}
            - {name: TURNSTILE_KUBERNETES_ACCOUNT, value: /var/run/secrets/turnstile}
            - name: TURNSTILE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: TURNSTILE_LISTEN, value: "127.0.0.1:7878"}
            - {name: TURNSTILE_PROBE_LISTEN, value: "0.0.0.0:7879"}
            - {name: TURNSTILE_PEER_LISTEN, value: "0.0.0.0:7978"}
            - {name: TURNSTILE_DATA, value: /data/log}
            - {name: TURNSTILE_PEER_KEY_DIR, value: /data}
            # Saves CPU time from about 200 calls a second on. Calls then wait a few ms longer.
            - {name: TURNSTILE_COMMIT_INTERVAL, value: 5ms}
            - {name: TURNSTILE_LOG_FORMAT, value: json}
          ports:
            - {name: turnstile-probe, containerPort: 7879}
            - {name: turnstile-peers, containerPort: 7978}
          # On this port, /startz succeeds within 5 s, with or without a cluster. There is no
          # readiness probe, which would take the workers out of their Services during an outage.
          startupProbe:
            httpGet: {path: /startz, port: 7879}
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: 7879}
            timeoutSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: turnstile-data, mountPath: /data}
            - {name: turnstile-account, mountPath: /var/run/secrets/turnstile, readOnly: true}
