{{- /* What an upgrade finds, as JSON. Without a cluster, as for `helm template`, it finds nothing.
  voters     of the StatefulSet; 0 if there is none
  missing    the names of its pods that are not ready
  revived    whether none of them serves
  fixed      how many voters the pods of a chart up to 0.4.0 list; 0 if there is no such pod
  unguarded  by ordinal, the address of each pod of chart 0.2.0, or "-"; empty if there is no such pod
  readsNames whether there is a pod of chart 0.5.0, which reads the size from the name of a Service
  paused     whether the release has the value `paused`
  restores   whether the StatefulSet has the value `restore`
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
{{- $fixed := 0 }}
{{- $readsNames := false }}
{{- $addresses := list }}
{{- /* Also the pods beyond `replicas` that are still terminating. */}}
{{- range $ordinal := until (empty $set | ternary 0 15) }}
{{- $name := printf "%s-%d" $.Release.Name $ordinal }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $name }}
{{- $variables := dict }}
{{- range dig "spec" "containers" list $pod }}
{{- if contains "wanted_sizes()" (toString .command) }}{{ $readsNames = true }}{{ end }}
{{- if eq .name "zabd" }}{{ range .env }}{{ $_ := set $variables .name .value }}{{ end }}{{ end }}
{{- end }}
{{- $fixed = max $fixed (regexFindAll ":3888;" (get $variables "ZOO_SERVERS") -1 | len) }}
{{- $addresses = append $addresses (hasKey $variables "RELEASE" | ternary "-" (dig "status" "podIP" "-" $pod)) }}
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
{{- dict "voters" $voters "missing" $missing "revived" $revived "fixed" $fixed "restores" $restores
  "readsNames" $readsNames "paused" (dig "spec" "externalName" "" $size | hasPrefix "0.")
  "unguarded" (without $addresses "-" | empty | ternary "" (join " " $addresses)) | toJson }}
{{- end }}
