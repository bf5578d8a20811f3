{{- /*
What the nodes of a cluster need, whichever pods they run in. See _node.tpl for the argument.
*/}}

{{- /* Takes .Release. Long names leave room for the suffixes of a StatefulSet's labels. */}}
{{- define "turnstile.name" -}}
{{- $name := ternary .Name (printf "%s-turnstile" .Name) (contains "turnstile" .Name) -}}
{{- if gt (len $name) 52 -}}
{{- $name = printf "%s-%s" (trunc 43 $name) (sha256sum $name | trunc 8) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- /* Selects the pods of one release, so that two releases in a namespace are two clusters. */}}
{{- define "turnstile.selector" -}}
{{- dict "turnstile.dev/cluster" .name | toJson -}}
{{- end }}

{{- define "turnstile.labels" -}}
app.kubernetes.io/name: turnstile
app.kubernetes.io/instance: {{ quote .release.Name }}
app.kubernetes.io/managed-by: {{ .release.Service }}
{{- end }}

{{- /* If the cluster has pods of its own, port 7878 is open unless its clients are listed. */}}
{{- define "turnstile.resources" -}}
# The addresses of all nodes, ready or not. Founding and healing rely on these records.
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}-peers
  labels: {{- include "turnstile.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "turnstile.selector" . }}
  ports:
    - {name: peers, port: 7978}
{{- if or .hasOwnPods .values.disruptionBudget }}
---
# Draining a machine takes one node at a time, so that a majority of the voters stays.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  labels: {{- include "turnstile.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "turnstile.selector" . }}
{{- end }}
{{- if not .values.settingsConfigMap }}
---
# Exists also without settings, so that the first ones replace no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .name }}-settings
  labels: {{- include "turnstile.labels" . | nindent 4 }}
data:
  turnstile.toml: {{ toJson (.values.settings | default "") }}
{{- end }}
{{- $policy := .values.networkPolicy }}
{{- if and $policy.enabled (or .hasOwnPods $policy.defaultDeny) }}
---
# Only nodes reach port 7978, and only clients the port with the metrics.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .name }}
  labels: {{- include "turnstile.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{ include "turnstile.selector" . }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ include "turnstile.selector" . }}
      ports:
        - port: 7978
    {{- if or $policy.clients .hasOwnPods }}
    - from: {{ toJson ($policy.clients | default list) }}
      ports:
        - port: {{ if .hasOwnPods }}7878{{ else }}7879{{ end }}
    {{- end }}
    {{- if .hasOwnPods }}
    # A pod's first policy would close its other ports.
    - ports:
        - {port: 1, endPort: 7877}
        - {port: 7879, endPort: 7977}
        - {port: 7979, endPort: 65535}
        - {protocol: UDP}
    {{- end }}
{{- end }}
{{- end }}
