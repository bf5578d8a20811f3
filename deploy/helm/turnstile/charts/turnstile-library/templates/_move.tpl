{{- /*
Stops the upgrade of an installation with the previous set-up, whose nodes have no generated key.
Its nodes and today's cannot reach each other, so only a checkpoint carries the quotas over.
*/}}

{{- /* Takes the cluster. */}}
{{- define "turnstile.checkMove" -}}
{{- include "turnstile.checkProfile" . -}}
{{- /* Empty under `helm template`, which reads nothing from Kubernetes. */ -}}
{{- $installed := lookup "apps/v1" "Deployment" .release.Namespace "" -}}
{{- if and .release.IsUpgrade (not $installed) (not .values.profile) -}}
{{- include "turnstile.stop" (print "this upgrade is rendered without access to Kubernetes, so its "
  "set-up is unknown (if it is the standard one, set turnstile.profile=standard)") -}}
{{- end -}}
{{- range $deployment := $installed.items -}}
{{- $pod := .spec.template -}}
{{- if eq (dig "metadata" "labels" "turnstile.dev/cluster" "" $pod) $.name -}}
{{- range $pod.spec.initContainers -}}
{{- $variables := dict -}}
{{- range .env -}}
{{- $_ := set $variables .name .value -}}
{{- end -}}
{{- if and (eq .name "turnstile") (not $variables.TURNSTILE_PEER_KEY_DIR) -}}
{{- include "turnstile.checkPrepared" (list $ $deployment $variables) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Takes the cluster. The values are all that `helm template` and Argo CD can check. */}}
{{- define "turnstile.checkProfile" -}}
{{- if not .values.profile -}}
{{- range list "accessSecret" "clusterDomain" "discovery" "expect" "insecure" "tlsPeerName"
  "tlsSecret" "tolerationSeconds" -}}
{{- if hasKey $.values . -}}
{{- include "turnstile.stop" (printf (print "turnstile.%s is a value of the previous set-up (in a "
  "new installation, remove it)") .) -}}
{{- end -}}
{{- end -}}
{{- else if ne .values.profile "standard" -}}
{{- include "turnstile.stop"
  (printf "turnstile.profile is %s, but the only profile is standard" .values.profile) -}}
{{- end -}}
{{- end }}

{{- /* Takes the cluster, a Deployment of the previous set-up, and its node's variables. */}}
{{- define "turnstile.checkPrepared" -}}
{{- $cluster := first . -}}
{{- $deployment := index . 1 -}}
{{- $name := $deployment.metadata.name -}}
{{- $status := $deployment.status -}}
{{- if not $cluster.values.profile -}}
{{- include "turnstile.stop" (printf "the Deployment %s has the previous set-up" $name) -}}
{{- end -}}
{{- $saves := hasPrefix "secret:" ((last .).TURNSTILE_CHECKPOINT | default "") -}}
{{- if and $saves (not (include "turnstile.checkpointSecret" $cluster)) -}}
{{- include "turnstile.stop"
  "turnstile.checkpoint is false, so the new nodes would not restore the checkpoint" -}}
{{- end -}}
{{- /* Without pods, no node has a quota to lose or a port to protect. */ -}}
{{- if or $deployment.spec.replicas $status.replicas -}}
{{- if not $saves -}}
{{- include "turnstile.stop"
  (printf "the nodes of the Deployment %s save no checkpoint (step 1)" $name) -}}
{{- end -}}
{{- if or (ne (int $status.observedGeneration) (int $deployment.metadata.generation))
  (ne (int $status.updatedReplicas) (int $status.replicas)) -}}
{{- include "turnstile.stop"
  (printf "the rollout of the Deployment %s has not finished (step 1)" $name) -}}
{{- end -}}
{{- $policy := $cluster.values.networkPolicy -}}
{{- if and $policy.enabled (not $policy.defaultDeny) -}}
{{- with lookup "networking.k8s.io/v1" "NetworkPolicy" $cluster.release.Namespace $cluster.name -}}
{{- if ne (dig "metadata" "annotations" "helm.sh/resource-policy" "" .) "keep" -}}
{{- include "turnstile.stop" (printf (print "Helm would delete the NetworkPolicy %s, which "
  "protects the old pods (step 2)") $cluster.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Takes the reason. */}}
{{- define "turnstile.stop" -}}
{{- fail (print . ".\n"
  "Turnstile has removed its previous set-up, and nothing was changed. "
  "To move without forgetting a quota:\n"
  "(1) With the library and the image of 0.5.0, set turnstile.discovery=kubernetes, leave "
  "turnstile.checkpoint on, and finish a rolling update, so that the nodes save a checkpoint.\n"
  "(2) Annotate Turnstile's NetworkPolicy with helm.sh/resource-policy=keep. Set "
  "turnstile.profile=standard, and remove tlsSecret and accessSecret. Workers must call their "
  "node without TLS.\n"
  "(3) Upgrade, in Argo CD without pruning.\n"
  "(4) When the old pods have ended, delete their NetworkPolicy, Role and RoleBinding.\n"
  "See 'Moving from the previous set-up' in docs/operations/kubernetes.md.") -}}
{{- end }}
