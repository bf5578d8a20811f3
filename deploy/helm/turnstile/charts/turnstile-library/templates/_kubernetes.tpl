{{- /*
What the nodes need for `discovery: kubernetes`. See _node.tpl for the cluster.

`helm upgrade --reuse-values` leaves out the defaults of values that the installed chart lacks, so
the two conditions also work without theirs.
*/}}

{{- /* Takes the values. It is empty if the nodes find each other by DNS. */}}
{{- define "turnstile.usesKubernetes" -}}
{{- if eq (toString .discovery) "kubernetes" }}true{{ end -}}
{{- end }}

{{- /* Takes the cluster. The name of its Secret, which is empty if it saves no checkpoint. */}}
{{- define "turnstile.checkpointSecret" -}}
{{- if ne (toString .values.checkpoint) "false" }}{{ .name }}-peers-checkpoint{{ end -}}
{{- end }}

{{- /* Takes the cluster. The service account of pods that have none of their own. */}}
{{- define "turnstile.account" -}}
{{ .name }}-nodes
{{- end }}

{{- /* Takes the cluster and the names of its pods' service accounts. */}}
{{- define "turnstile.rights" -}}
{{- $cluster := first . -}}
{{- $accounts := last . | uniq -}}
{{- $account := include "turnstile.account" $cluster -}}
{{- $secret := include "turnstile.checkpointSecret" $cluster -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $cluster.name }}-nodes
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [services]
    resourceNames: [{{ $cluster.name }}-peers]
    verbs: [get]
  # A Role can't select pods by their labels.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  # The zones of the pods.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ $cluster.name }}-peers-cluster]
    verbs: [get, create, update]
  {{- if $secret }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $secret }}]
    verbs: [get, update]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $cluster.name }}-nodes
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $cluster.name }}-nodes}
subjects:
  {{- /* Without a namespace, a subject is in that of the RoleBinding. */}}
  {{- range $accounts }}
  - {kind: ServiceAccount, name: {{ quote . }}}
  {{- end }}
{{- if has $account $accounts }}
---
# Only the node's container gets a token, from a volume of its own.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
{{- if $secret }}
---
# The nodes save their checkpoint here. It has no `data`, so that an upgrade keeps what they saved.
# They don't create it, because that right would let them obtain any token of the namespace.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
type: Opaque
{{- end }}
{{- end }}

{{- /* The files that Kubernetes would otherwise mount into every container of the pod. */}}
{{- define "turnstile.accountVolume" -}}
- name: turnstile-account
  projected:
    sources:
      - serviceAccountToken: {path: token}
      - configMap:
          name: kube-root-ca.crt
          items: [{key: ca.crt, path: ca.crt}]
      - downwardAPI:
          items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
{{- end }}
