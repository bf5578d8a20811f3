{{- $name := include "turnstile.name" .Release -}}
{{- $cluster := dict "name" $name "release" .Release "values" .Values "hasOwnPods" true
  "expect" (add1 (div .Values.replicas 2)) -}}
{{- $account := include "turnstile.account" $cluster -}}
{{ include "turnstile.resources" $cluster }}
{{- if include "turnstile.usesKubernetes" $cluster }}
---
{{ include "turnstile.rights" $cluster }}
{{- end }}
---
# The address for workers.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
spec:
  selector: {{ include "turnstile.selector" $cluster }}
  ports:
    - {name: turnstile, port: 7878, targetPort: turnstile}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-peers
  # The nodes form the cluster together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ include "turnstile.selector" $cluster }}
  template:
    metadata:
      labels:
        {{- include "turnstile.selector" $cluster | fromJson | toYaml | nindent 8 }}
        {{- include "turnstile.labels" $cluster | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- if include "turnstile.usesKubernetes" $cluster }}
      serviceAccountName: {{ $account }}
      {{- else }}
      # Nodes find each other by DNS, and need no rights in Kubernetes.
      {{- end }}
      automountServiceAccountToken: false
      securityContext: {fsGroup: 65532}
      # Forwarded calls have 30 s to end, and the node needs 10 s to hand its connections over.
      {{- /* The last node needs 5 s more to save the checkpoint. */}}
      terminationGracePeriodSeconds: 60
      affinity:
        {{- .Values.affinity | default (include "turnstile.affinity" $cluster | fromYaml)
          | toYaml | nindent 8 }}
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "priorityClassName"
        "tolerations" "topologySpreadConstraints" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      containers:
        - {{ include "turnstile.container" $cluster | indent 10 | trim }}
          # Not /startz: a restart would not bring the missing pods that a node waits for.
          startupProbe:
            httpGet:
              path: /livez
              port: turnstile
              scheme: {{ ternary "HTTP" "HTTPS" (empty .Values.tlsSecret) }}
            periodSeconds: 1
            failureThreshold: 300
      volumes:
        {{- include "turnstile.volumes" $cluster | nindent 8 }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: turnstile-data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote .Values.persistence.size }}}}
  {{- else }}
        - name: turnstile-data
          emptyDir: {}
  {{- end }}
