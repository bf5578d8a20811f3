{{- /* What only a sidecar has. See _node.tpl for the cluster. */}}

{{- /* Takes the cluster. */}}
{{- define "turnstile.token" -}}
# Kubernetes fills this Secret. A projected token would belong to the pod's service account, so the
# pod would need another account, or all pods that share its account could read the key.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "turnstile.account" . }}-token
  labels: {{- include "turnstile.labels" . | nindent 4 }}
  annotations:
    {{- include "turnstile.keep" . | nindent 4 }}
    kubernetes.io/service-account.name: {{ include "turnstile.account" . }}
type: kubernetes.io/service-account-token
{{- end }}

{{- /* Takes the cluster. The kubelet waits until the listed keys exist. */}}
{{- define "turnstile.tokenVolume" -}}
- name: turnstile-account
  secret:
    secretName: {{ include "turnstile.account" . }}-token
    items:
      - {key: token, path: token}
      - {key: ca.crt, path: ca.crt}
      - {key: namespace, path: namespace}
{{- end }}

{{- /*
On this port, /startz succeeds within 5 s, with or without a cluster. There is no readiness probe,
which would take the workers out of their Services during an outage.
*/}}
{{- define "turnstile.sidecarProbes" -}}
ports:
  - {name: turnstile-probe, containerPort: 7879}
  - {name: turnstile-peers, containerPort: 7978}
startupProbe:
  httpGet: {path: /startz, port: 7879}
  periodSeconds: 1
  failureThreshold: 300
livenessProbe:
  httpGet: {path: /livez, port: 7879}
  timeoutSeconds: 5
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- /*
Takes the value `resources` and a pod's spec. In place of the default, it returns resources that
keep the pod's class of service.
*/}}
{{- define "turnstile.resourcesFor" -}}
{{- $resources := first . | default dict -}}
{{- $pod := last . -}}
{{- $hasAny := false -}}
{{- $hasAllLimits := true -}}
{{- range $container := concat $pod.containers ($pod.initContainers | default list) -}}
{{- range list "cpu" "memory" -}}
{{- $limit := get (($container.resources).limits | default dict) . -}}
{{- $hasAny = or $hasAny $limit (get (($container.resources).requests | default dict) .) -}}
{{- $hasAllLimits = and $hasAllLimits $limit -}}
{{- end -}}
{{- end -}}
{{- $default := `{"limits":{"memory":"1Gi"},"requests":{"cpu":"50m","memory":"64Mi"}}` -}}
{{- if eq (toJson $resources) $default -}}
{{- if or $pod.resources (not $hasAny) -}}
{{- $resources = dict -}}
{{- else if $hasAllLimits -}}
{{- $size := dict "cpu" "250m" "memory" "512Mi" -}}
{{- $resources = dict "requests" $size "limits" $size -}}
{{- end -}}
{{- end -}}
{{- toJson $resources -}}
{{- end }}
