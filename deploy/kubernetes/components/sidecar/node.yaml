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
      initContainers:
        - name: turnstile
          image: turnstile
          # Starts before the workers, and ends after them.
          restartPolicy: Always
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
            # More than half of the pods that may start together.
            - {name: TURNSTILE_EXPECT, value: "3"}
            # The NetworkPolicy of the base protects the ports. The component `secure` needs none.
            - {name: TURNSTILE_INSECURE, value: "true"}
            # Half of the memory limit below. Change them together.
            - {name: TURNSTILE_GATEWAY_BUFFER_BYTES, value: "536870912"}
            - {name: TURNSTILE_LOG_FORMAT, value: json}
          ports:
            - {name: turnstile, containerPort: 7878}
            - {name: peers, containerPort: 7978}
          # The workers start when the node has joined. A restart would not bring the missing pods
          # that it waits for, so the probe practically never gives up.
          startupProbe:
            httpGet: {path: /startz, port: turnstile}
            periodSeconds: 1
            failureThreshold: 1000000
          livenessProbe:
            httpGet: {path: /livez, port: turnstile}
            periodSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: turnstile}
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
      volumes:
        # Survives a restart of the container. A new pod is a new node.
        - name: turnstile-data
          emptyDir: {}
