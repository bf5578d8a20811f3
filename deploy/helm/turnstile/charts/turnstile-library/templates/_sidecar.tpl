{{- /*
Renders Deployments with a node in each pod, and the resources of their common cluster:

  {{ include "turnstile.withSidecar" (list . "my.deployment" "my.other-deployment") }}

Each name is a template of your chart that renders one Deployment. What a Deployment has is kept.
The values are those under the key `turnstile`, so give the dependency that alias.
*/}}
{{- define "turnstile.withSidecar" -}}
{{- $root := first . -}}
{{- if not (($root.Values.turnstile).image).repository -}}
{{- fail "the sidecar has no values: give the dependency turnstile-library `alias: turnstile`" -}}
{{- end -}}
{{- $deployments := list -}}
{{- range rest . -}}
{{- $text := include . $root -}}
{{- if regexMatch "(?ms)^kind:.*^---.*^kind:" $text -}}
{{- fail (printf "the template %s renders several resources: it must render one Deployment" .) -}}
{{- end -}}
{{- $deployment := fromYaml $text -}}
{{- /* A condition may have left the Deployment out. */ -}}
{{- if $deployment -}}
{{- if not (and (eq (toString $deployment.kind) "Deployment")
  (($deployment.spec).template).spec) -}}
{{- fail (printf "the template %s must render a Deployment: %s" .
  ($deployment.Error | default (printf "it renders the kind %v" $deployment.kind))) -}}
{{- end -}}
{{- $deployments = append $deployments $deployment -}}
{{- end -}}
{{- end -}}
{{- $cluster := dict "name" (include "turnstile.name" $root.Release) "release" $root.Release
  "values" $root.Values.turnstile -}}
{{- include "turnstile.checkMove" $cluster -}}
{{ include "turnstile.resources" $cluster }}
---
{{ include "turnstile.rights" $cluster }}
---
{{ include "turnstile.token" $cluster }}
{{- range $deployments }}
{{- include "turnstile.addNode" (list $cluster .spec.template) }}
---
{{ toYaml . }}
{{- end }}
{{- end }}

{{- /* Takes the cluster and a pod template, which it changes. */}}
{{- define "turnstile.addNode" -}}
{{- $cluster := first . -}}
{{- $pod := last . -}}
{{- $resources := include "turnstile.resourcesFor" (list $cluster.values.resources $pod.spec) -}}
{{- $values := set (deepCopy $cluster.values) "resources" (fromJson $resources) -}}
{{- $cluster = set (omit $cluster "values") "values" $values -}}
{{- /* Istio's classic proxy takes over the startup probe, but starts only when that has passed. It
also ends before the node has handed over. */ -}}
{{- $_ := merge $pod (dict "metadata"
  (dict "annotations" (dict "sidecar.istio.io/nativeSidecar" "true"))) -}}
{{- $node := include "turnstile.container" $cluster | fromYaml -}}
{{- /* A native sidecar starts before the workers, and ends after them. */ -}}
{{- $_ = set $node "restartPolicy" "Always" -}}
{{- $_ = set $pod.spec "initContainers"
  (prepend ($pod.spec.initContainers | default list) $node) -}}
{{- /* In memory, a busy disk cannot slow commits, and Cluster Autoscaler may evict the pod. */ -}}
{{- $_ = set $pod.spec "volumes" (concat ($pod.spec.volumes | default list)
  (list (dict "name" "turnstile-data" "emptyDir" (dict "medium" "Memory")))
  (include "turnstile.volumes" $cluster | fromYamlArray)) -}}
{{- $_ = merge $pod (dict "metadata"
  (dict "labels" (include "turnstile.selector" $cluster | fromJson))) -}}
{{- end }}
