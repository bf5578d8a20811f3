{{- define "connectors-worker.deployment" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {app: {{ quote .Release.Name }}}
  template:
    metadata:
      labels: {app: {{ quote .Release.Name }}}
    spec:
      containers:
        - name: worker
          image: {{ quote .Values.image }}
{{- end }}
{{ include "turnstile.withSidecar" (list . "connectors-worker.deployment") }}
