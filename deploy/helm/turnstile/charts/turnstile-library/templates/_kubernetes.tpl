{{- /*
What the nodes need to use the API of Kubernetes. See _node.tpl for the cluster.

`helm upgrade --reuse-values` leaves out the defaults of values that the installed chart lacks, so
the two conditions also work without theirs.
*/}}

{{- /* Takes the cluster. It is empty if the nodes find each other by DNS. */}}
{{- define "turnstile.usesKubernetes" -}}
{{- if or (not .hasOwnPods) (eq (toString .values.discovery) "kubernetes") }}true{{ end -}}
{{- end }}

{{- /* Takes the cluster. The name of its Secret, which is empty if it saves no checkpoint. */}}
{{- define "turnstile.checkpointSecret" -}}
{{- if ne (toString .values.checkpoint) "false" }}{{ .name }}-peers-checkpoint{{ end -}}
{{- end }}

{{- /* Takes the cluster. The name of the nodes' service account and Role. */}}
{{- define "turnstile.account" -}}
{{ .name }}-{{ if .hasOwnPods }}nodes{{ else }}cluster{{ end }}
{{- end }}

{{- /* Takes the cluster. */}}
{{- define "turnstile.rights" -}}
{{- $cluster := . -}}
{{- $account := include "turnstile.account" $cluster -}}
{{- $secrets := compact (list (include "turnstile.checkpointSecret" $cluster)) -}}
{{- if not .hasOwnPods -}}
{{- $secrets = append $secrets (printf "%s-peers-key" $cluster.name) -}}
{{- end -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $account }}
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
  annotations: {{- include "turnstile.keep" . | nindent 4 }}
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
  {{- if $secrets }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson $secrets }}
    verbs: [get, update]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
  annotations: {{- include "turnstile.keep" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }}}
subjects:
  {{- /* Without a namespace, a subject is in that of the RoleBinding. */}}
  - {kind: ServiceAccount, name: {{ quote $account }}}
---
# Only the node's container gets a token, from a volume of its own.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
  annotations:
    {{- include "turnstile.keep" . | nindent 4 }}
    {{- /* Kubernetes deletes the Secret of a token whose account does not exist yet. */}}
    argocd.argoproj.io/sync-wave: "-1"
automountServiceAccountToken: false
{{- range $secrets }}
{{- include "turnstile.emptySecret" (list $cluster .) }}
{{- end }}
{{- end }}

{{- /*
The state outlives an uninstall, and the last node needs its rights to save the state. Argo CD and
Flux prune rendered manifests without regard to Helm's policy.
*/}}
{{- define "turnstile.keep" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Delete=false,Prune=false
argocd.argoproj.io/compare-options: IgnoreExtraneous
kustomize.toolkit.fluxcd.io/prune: disabled
{{- end }}

{{- /*
Takes the cluster and the name of a Secret that the nodes fill. They don't create it, because that
right would let them obtain any token of the namespace.

`--force-replace` would empty a resource of the release, so a hook creates the Secret once. The
Secret is a resource if the release owns it already, and under `helm template`, where `lookup` finds
nothing and a hook would replace the Secret at each sync.
*/}}
{{- define "turnstile.emptySecret" -}}
{{- $cluster := first . -}}
{{- $found := lookup "v1" "Secret" $cluster.release.Namespace (last .) -}}
{{- if or (not $found) (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $found) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ last . }}
  labels: {{- include "turnstile.labels" $cluster | nindent 4 }}
  annotations:
    {{- include "turnstile.keep" . | nindent 4 }}
    {{- if and (not $found) (lookup "v1" "Service" $cluster.release.Namespace "") }}
    helm.sh/hook: pre-install,pre-upgrade
    {{- end }}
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
