apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: turnstile
  labels:
    app: turnstile
    turnstile.dev/node: "true"
spec:
  replicas: 3
  serviceName: turnstile-peers
  # The nodes form the cluster together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: turnstile}
  template:
    metadata:
      labels:
        app: turnstile
        turnstile.dev/node: "true"
    spec:
      serviceAccountName: turnstile
      securityContext: {fsGroup: 65532}
      # Forwarded calls have 30 s to end, and the node needs 10 s to hand its connections over.
      terminationGracePeriodSeconds: 60
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    turnstile.dev/node: "true"
      containers:
        - name: turnstile
          image: turnstile
          args: [node]
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: TURNSTILE_DATA, value: /data}
            - {name: TURNSTILE_LISTEN, value: "0.0.0.0:7878"}
            - {name: TURNSTILE_PEER_LISTEN, value: "0.0.0.0:7978"}
            # With the last dot, no search domain is tried first.
            - name: TURNSTILE_PEERS
              value: dns:turnstile-peers.$(POD_NAMESPACE).svc.cluster.local.:7978
            - {name: TURNSTILE_EXPECT, value: "2"}
            - {name: TURNSTILE_INSECURE, value: "false"}
            - {name: TURNSTILE_TLS_CERT, value: /tls/tls.crt}
            - {name: TURNSTILE_TLS_KEY, value: /tls/tls.key}
            - {name: TURNSTILE_TLS_CA, value: /tls/ca.crt}
            - {name: TURNSTILE_TLS_PEER_NAME, value: turnstile-peers}
            - {name: TURNSTILE_ACCESS_FILE, value: /access/access}
            # Half of the memory limit below. Change them together.
            - {name: TURNSTILE_GATEWAY_BUFFER_BYTES, value: "536870912"}
            - {name: TURNSTILE_LOG_FORMAT, value: json}
          ports:
            - {name: turnstile, containerPort: 7878}
            - {name: peers, containerPort: 7978}
          # Not /startz: a restart would not bring the missing pods that a node waits for.
          startupProbe:
            httpGet: {path: /livez, port: turnstile, scheme: HTTPS}
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: turnstile, scheme: HTTPS}
            periodSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: turnstile, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 2
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 1Gi}
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: turnstile-data, mountPath: /data}
            - {name: turnstile-tls, mountPath: /tls, readOnly: true}
            - {name: turnstile-access, mountPath: /access, readOnly: true}
      volumes:
        - name: turnstile-tls
          secret: {secretName: turnstile-tls}
        - name: turnstile-access
          secret: {secretName: turnstile-access}
  volumeClaimTemplates:
    - metadata:
        name: turnstile-data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
