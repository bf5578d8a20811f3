{{- /*
The parts of a pod that runs a node. Each template takes a cluster, which is a dictionary:
  name        the prefix of its resources, and the value of the label turnstile.dev/cluster
  release     Helm's .Release
  values      see values.yaml
  hasOwnPods  true in the chart `turnstile`; otherwise the nodes are sidecars
  expect      how many nodes found it, if it has pods of its own
*/}}

{{- /* The node's container. In a pod of its own, the caller adds a startup probe. */}}
{{- define "turnstile.container" -}}
{{- include "turnstile.checkValues" . -}}
name: turnstile
image: {{ printf "%s:%s" .values.image.repository .values.image.tag | quote }}
imagePullPolicy: {{ .values.image.pullPolicy }}
args: [node]
env:
  {{- $variables := include "turnstile.variables" . | fromYaml }}
  {{- include "turnstile.checkOverrides" (dict "values" .values "variables" $variables) }}
  {{- range $name, $value := $variables }}
  {{- if kindIs "map" $value }}
  - {name: {{ $name }}, valueFrom: {{ toJson $value }}}
  {{- else }}
  - {name: {{ $name }}, value: {{ quote $value }}}
  {{- end }}
  {{- end }}
  {{- with .values.env }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- if .hasOwnPods }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty .values.tlsSecret) }}
ports:
  - {name: turnstile, containerPort: 7878}
  - {name: turnstile-peers, containerPort: 7978}
livenessProbe:
  httpGet: {path: /livez, port: turnstile, scheme: {{ $scheme }}}
  periodSeconds: 5
readinessProbe:
  httpGet: {path: /readyz, port: turnstile, scheme: {{ $scheme }}}
  periodSeconds: 2
  failureThreshold: 2
{{- else }}
{{ include "turnstile.sidecarProbes" . }}
{{- end }}
resources: {{ toJson (.values.resources | default dict) }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
volumeMounts:
  - {name: turnstile-data, mountPath: /data}
  {{- /* Directories, because Kubernetes never updates a subPath. */}}
  - {name: turnstile-settings, mountPath: /etc/turnstile, readOnly: true}
  {{- if .values.tlsSecret }}
  - {name: turnstile-tls, mountPath: /tls, readOnly: true}
  - {name: turnstile-access, mountPath: /access, readOnly: true}
  {{- end }}
  {{- if include "turnstile.usesKubernetes" . }}
  - {name: turnstile-account, mountPath: /var/run/secrets/turnstile, readOnly: true}
  {{- end }}
{{- end }}

{{- /* The settings that follow from the values. A map is a variable's `valueFrom`. */}}
{{- define "turnstile.variables" -}}
TURNSTILE_CONFIG: /etc/turnstile/turnstile.toml
{{- if .hasOwnPods }}
TURNSTILE_DATA: /data
TURNSTILE_LISTEN: "0.0.0.0:7878"
{{- else }}
TURNSTILE_DATA: /data/log
TURNSTILE_LISTEN: "127.0.0.1:7878"
TURNSTILE_PROBE_LISTEN: "0.0.0.0:7879"
TURNSTILE_PEER_KEY_DIR: /data
{{- with .values.commitInterval }}
TURNSTILE_COMMIT_INTERVAL: {{ quote . }}
{{- end }}
{{- end }}
TURNSTILE_PEER_LISTEN: "0.0.0.0:7978"
{{- if include "turnstile.usesKubernetes" . }}
TURNSTILE_PEERS: "kubernetes:{{ .name }}-peers"
TURNSTILE_KUBERNETES_ACCOUNT: /var/run/secrets/turnstile
{{- $secret := include "turnstile.checkpointSecret" . }}
TURNSTILE_CHECKPOINT: {{ ternary "off" (print "secret:" $secret) (empty $secret) | quote }}
{{- /* The host's name is another one if the pod has `hostname` or `hostNetwork`. */}}
TURNSTILE_NAME: {fieldRef: {fieldPath: metadata.name}}
{{- else }}
{{- /* With the last dot, no search domain is tried first. */}}
{{- $domain := printf "%s." (trimSuffix "." .values.clusterDomain) }}
TURNSTILE_PEERS: "dns:{{ .name }}-peers.{{ .release.Namespace }}.svc.{{ $domain }}:7978"
{{- end }}
{{- with .expect }}
TURNSTILE_EXPECT: {{ quote . }}
{{- end }}
{{- with include "turnstile.gatewayBufferBytes" .values }}
TURNSTILE_GATEWAY_BUFFER_BYTES: {{ quote . }}
{{- end }}
{{- if .values.tlsSecret }}
TURNSTILE_TLS_CERT: /tls/tls.crt
TURNSTILE_TLS_KEY: /tls/tls.key
TURNSTILE_TLS_CA: /tls/ca.crt
TURNSTILE_TLS_PEER_NAME: {{ quote .values.tlsPeerName }}
TURNSTILE_ACCESS_FILE: /access/access
{{- else if .hasOwnPods }}
TURNSTILE_INSECURE: "true"
{{- end }}
{{- end }}

{{- /* The container's volumes, except for turnstile-data. */}}
{{- define "turnstile.volumes" -}}
- name: turnstile-settings
  configMap:
    name: {{ .values.settingsConfigMap | default (printf "%s-settings" .name) | quote }}
{{- if .values.tlsSecret }}
- name: turnstile-tls
  secret: {secretName: {{ quote .values.tlsSecret }}}
- name: turnstile-access
  secret: {secretName: {{ quote .values.accessSecret }}}
{{- end }}
{{- if not .hasOwnPods }}
{{ include "turnstile.tokenVolume" . }}
{{- else if include "turnstile.usesKubernetes" . }}
{{ include "turnstile.accountVolume" . }}
{{- end }}
{{- end }}

{{- /* An affinity by which the scheduler prefers machines without a node of this cluster. */}}
{{- define "turnstile.affinity" -}}
podAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {{ include "turnstile.selector" . }}
{{- end }}
