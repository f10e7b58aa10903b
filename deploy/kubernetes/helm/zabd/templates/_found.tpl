{{- /* What an upgrade finds, as JSON. Without a cluster, as for `helm template`, it finds nothing.
  voters     of the StatefulSet; 0 if there is none
  missing    the names of its pods that are not ready
  revived    whether none of them serves
  paused     whether the release has the value `paused`
  restores   whether the StatefulSet has the value `restore`
It fails at a pod of a chart before 0.6.0.
*/}}
{{- define "zabd.found" -}}
{{- $set := dict }}
{{- $size := dict }}
{{- if .Release.IsUpgrade }}
{{- $set = lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $size = lookup "v1" "Service" .Release.Namespace (print .Release.Name "-size") }}
{{- end }}
{{- $voters := dig "spec" "replicas" 0 $set | int }}
{{- $missing := list }}
{{- $revived := gt $voters 0 }}
{{- /* Also the pods beyond `replicas` that are still terminating. */}}
{{- range $ordinal := until (empty $set | ternary 0 15) }}
{{- $name := printf "%s-%d" $.Release.Name $ordinal }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $name }}
{{- $variables := dict }}
{{- range dig "spec" "containers" list $pod }}
{{- if eq .name "zabd" }}
{{- range .env }}{{ $_ := set $variables .name .value }}{{ end }}
{{- /* Charts up to 0.4.0 have this variable, and chart 0.5.0 has this function. */}}
{{- if or (hasKey $variables "ZOO_SERVERS") (contains "wanted_sizes()" (toString .command)) }}
{{- fail (printf "pod %s is of a chart before 0.6.0: upgrade to chart 0.6.0 first, and wait for its rollout" $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- $ready := false }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $ready = true }}{{ end }}
{{- end }}
{{- /* Pods other than the first may be ready without serving: see ready.sh. */}}
{{- if and $ready (or (eq $ordinal 0) (not $variables.REVIVED)) }}{{ $revived = false }}{{ end }}
{{- if and (not $ready) (lt $ordinal $voters) }}{{ $missing = append $missing $name }}{{ end }}
{{- end }}
{{- $restores := false }}
{{- range dig "spec" "template" "spec" "initContainers" list $set }}
{{- if eq .name "restore" }}{{ $restores = true }}{{ end }}
{{- end }}
{{- dict "voters" $voters "missing" $missing "revived" $revived "restores" $restores
  "paused" (dig "spec" "externalName" "" $size | hasPrefix "0.") | toJson }}
{{- end }}
