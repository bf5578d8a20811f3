{{- /* Rules between values, which values.schema.json can't state with a useful message. */}}

{{- /* Takes the cluster. */}}
{{- define "turnstile.checkValues" -}}
{{- with .values -}}
{{- if $.hasOwnPods -}}
{{- if ne (empty .tlsSecret) (empty .accessSecret) -}}
{{- fail "only one of tlsSecret and accessSecret is set: nodes need TLS and roles, so set both" -}}
{{- else if not (or .tlsSecret .insecure) -}}
{{- fail (print "other pods reach the nodes, which needs TLS and roles: set tlsSecret and "
  "accessSecret, or insecure=true if only trusted pods reach them") -}}
{{- end -}}
{{- else if or .tlsSecret .accessSecret -}}
{{- fail (print "tlsSecret or accessSecret is set, but sidecars generate their own key and serve "
  "only their pod: remove both, and let the workers call their node without https://") -}}
{{- end -}}
{{- if and .settings .settingsConfigMap -}}
{{- fail "settings and settingsConfigMap are both set: a node reads one file, so remove one" -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Refuses a second source for the chart's variables, which override the file silently. */}}
{{- define "turnstile.checkOverrides" -}}
{{- $topLevel := regexSplit "(?m)^\\s*\\[" (.values.settings | default "") 2 | first -}}
{{- $remedy := "the chart derives it from its values, so remove it and see values.yaml" -}}
{{- range $name, $_ := .variables -}}
{{- $key := trimPrefix "TURNSTILE_" $name | lower -}}
{{- if regexMatch (printf "(?m)^[\\s\\x{feff}]*[\"']?%s[\"']?\\s*=" $key) $topLevel -}}
{{- fail (printf "settings has the key %s: %s" $key $remedy) -}}
{{- end -}}
{{- range $.values.env -}}
{{- if eq (toString .name) $name -}}
{{- fail (printf "env has %s: %s" $name $remedy) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* The gateway's buffer. It is empty if neither it nor a memory limit is set. */}}
{{- define "turnstile.gatewayBufferBytes" -}}
{{- $buffer := int64 .gatewayBufferBytes -}}
{{- with ((.resources).limits).memory -}}
{{- $half := div (include "turnstile.bytes" .) 2 -}}
{{- if gt $buffer $half -}}
{{- fail (printf (print "gatewayBufferBytes is %d: it must be at most %d, half of the memory "
  "limit, so lower it or raise resources.limits.memory") $buffer $half) -}}
{{- end -}}
{{- $buffer = $buffer | default $half -}}
{{- end -}}
{{- if $buffer }}{{ $buffer }}{{ end -}}
{{- end }}

{{- /* Converts a quantity of Kubernetes, such as 1.5Gi, to bytes. */}}
{{- define "turnstile.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12
  "Ki" 0x400 "Mi" 0x100000 "Gi" 0x40000000 "Ti" 0x10000000000 -}}
{{- $number := regexFind "^[0-9]*\\.?[0-9]+([eE]\\+?[0-9]+)?" (toString .) -}}
{{- $unit := trimPrefix $number (toString .) -}}
{{- if not (and $number (hasKey $units $unit)) -}}
{{- fail (printf "resources.limits.memory is %v: it must be a size such as 512Mi or 2Gi" .) -}}
{{- end -}}
{{- mulf $number (get $units $unit) | int64 -}}
{{- end }}
