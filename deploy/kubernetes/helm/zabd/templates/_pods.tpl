{{- /* The parts that the pods of voters, of observers and of the check have in common. */}}

{{- /* Takes a list of the chart's context and the name of a script. The comments stay in the chart. */}}
{{- define "zabd.command" -}}
{{- $files := (first .).Files -}}
{{- $text := print ($files.Get "scripts/common.sh") ($files.Get (printf "scripts/%s.sh" (last .))) -}}
command:
  - /bin/bash
  - -c
  - |
    {{- regexReplaceAll "(?m)^ *(#.*)?\n" $text "" | trim | nindent 4 }}
{{- end }}

{{- define "zabd.podSecurity" -}}
automountServiceAccountToken: false
# The environment variables of service links would be mistaken for settings.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- end }}

{{- define "zabd.image" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop:
      - ALL
{{- end }}

{{- /* What all scripts need. */}}
{{- define "zabd.scriptVariables" -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: RELEASE
  value: {{ .Release.Name | quote }}
- name: VOTERS
  value: {{ .Values.replicas | quote }}
- name: LOG_FORMAT
  value: {{ .Values.logFormat | default "text" }}
- name: ZOO_DATA_LOG_DIR
  value: {{ .Values.storage.logSize | empty | ternary "/data" "/datalog" }}
{{- end }}

{{- /* This and the next take a list of the chart's context and whether the member is a voter. Only voters archive. */}}
{{- define "zabd.serverVariables" -}}
{{- $voter := last . }}
{{- with first . -}}
{{- if and $voter (.Values.archive).secretName -}}
envFrom:
  - secretRef:
      name: {{ .Values.archive.secretName | quote }}
{{ end -}}
env:
  {{- include "zabd.scriptVariables" . | nindent 2 }}
  - name: FIRST_ID
    value: {{ $voter | ternary "1" (include "zabd.firstObserverId" .) | quote }}
  - name: ZOO_SERVERS
    value: >-
      {{- include "zabd.servers" . | trim | nindent 6 }}
  - name: ZOO_CFG_EXTRA
    value: >-
      {{- print (include "zabd.config" .) ($voter | ternary (include "zabd.archiveConfig" .) "") | nindent 6 }}
  - name: ZOO_LOG_DIR
    value: /data/logs
{{- end }}
{{- end }}

{{- define "zabd.serverMounts" -}}
{{- $voter := last . }}
{{- with first . -}}
{{ include "zabd.dataMounts" . }}
{{- if .Values.tls.secretName }}
- name: tls
  mountPath: /tls
  readOnly: true
{{- end }}
{{- if (.Values.sasl).secretName }}
- name: sasl
  mountPath: /sasl
  readOnly: true
{{- end }}
{{- if and $voter (.Values.archive).volume }}
- name: archive
  mountPath: /archive
{{- end }}
{{- end }}
{{- end }}

{{- define "zabd.dataMounts" -}}
- name: data
  mountPath: /data
{{- if .Values.storage.logSize }}
- name: log
  mountPath: /datalog
{{- end }}
{{- end }}

{{- define "zabd.secretVolumes" -}}
{{- range $name, $secret := dict "tls" .Values.tls.secretName "sasl" (.Values.sasl).secretName }}
{{- if $secret }}
- name: {{ $name }}
  secret:
    secretName: {{ $secret | quote }}
    defaultMode: 0440
{{- end }}
{{- end }}
{{- end }}

{{- /* What an upgrade finds, as JSON. Without a cluster, as for `helm template`, it finds nothing.
  voters     of the StatefulSet; 0 if there is none
  known      the most voters that a ready pod knows
  ready      how many pods are ready
  missing    the names of the others
  unguarded  by ordinal, the address of each pod of chart 0.2.0, or "-"; empty if there is no such pod
  restores   whether the StatefulSet has the value `restore`
*/}}
{{- define "zabd.found" -}}
{{- $set := dict }}
{{- if .Release.IsUpgrade }}
{{- $set = lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- end }}
{{- $voters := dig "spec" "replicas" 0 $set | int }}
{{- $known := 0 }}
{{- $missing := list }}
{{- $addresses := list }}
{{- range $ordinal := until $voters }}
{{- $name := printf "%s-%d" $.Release.Name $ordinal }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $name }}
{{- $variables := dict }}
{{- range dig "spec" "containers" list $pod }}
{{- range .env }}{{ $_ := set $variables .name .value }}{{ end }}
{{- end }}
{{- $addresses = append $addresses (hasKey $variables "VOTERS" | ternary "-" (dig "status" "podIP" "-" $pod)) }}
{{- $ready := false }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $ready = true }}{{ end }}
{{- end }}
{{- if $ready }}
{{- $known = max $known (regexFindAll ":3888;" $variables.ZOO_SERVERS -1 | len) }}
{{- else }}
{{- $missing = append $missing $name }}
{{- end }}
{{- end }}
{{- $restores := false }}
{{- range dig "spec" "template" "spec" "initContainers" list $set }}
{{- if eq .name "restore" }}{{ $restores = true }}{{ end }}
{{- end }}
{{- dict "voters" $voters "known" $known "ready" (sub $voters (len $missing)) "missing" $missing "restores" $restores
  "unguarded" (without $addresses "-" | empty | ternary "" (join " " $addresses)) | toJson }}
{{- end }}
