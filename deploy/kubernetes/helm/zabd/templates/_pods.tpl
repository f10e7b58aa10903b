{{- /* The parts that the pods of voters, of observers and of the check have in common. They take the
chart's context, with the additions that _member.tpl describes. */}}

{{- /* Takes a list of the chart's context and the names of scripts. The comments stay in the chart. */}}
{{- define "zabd.command" -}}
{{- $files := (first .).Files -}}
{{- $text := "" -}}
{{- range prepend (rest .) "common" }}{{ $text = print $text ($files.Get (printf "scripts/%s.sh" .)) }}{{ end -}}
command:
  - /bin/bash
  - -c
  - |
    {{- regexReplaceAll "(?m)^ *(#.*)?\n" $text "" | trim | nindent 4 }}
{{- end }}

{{- define "zabd.podSecurity" -}}
{{- if not (hasKey (.Values.pod | default dict) "automountServiceAccountToken") -}}
automountServiceAccountToken: false
{{- end }}
# The environment variables of service links would be mistaken for settings.
enableServiceLinks: false
securityContext:
  {{- with .Values.podSecurityContext }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  runAsNonRoot: true
  {{- /* OpenShift assigns the ids itself, and refuses others. */}}
  {{- if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
  {{- end }}
{{- end }}

{{- define "zabd.image" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  {{- with .Values.securityContext }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop:
      - ALL
  {{- end }}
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
- name: LOG_FORMAT
  value: {{ .Values.logFormat | default "text" }}
- name: ZOO_DATA_LOG_DIR
  value: {{ .Values.storage.logSize | empty | ternary "/data" "/datalog" }}
{{- end }}

{{- /* Only voters archive. */}}
{{- define "zabd.serverVariables" -}}
{{- $sources := .Values.extraEnvFrom | default list }}
{{- if and (not .observer) (.Values.archive).secretName }}
{{- $sources = append $sources (dict "secretRef" (dict "name" .Values.archive.secretName)) }}
{{- end }}
{{- with $sources -}}
envFrom:
  {{- toYaml . | nindent 2 }}
{{ end -}}
env:
  {{- include "zabd.scriptVariables" . | nindent 2 }}
  - name: FIRST_ID
    value: {{ empty .observer | ternary 1 101 | quote }}
  - name: OBSERVERS
    value: {{ .Values.observers | default 0 | quote }}
  - name: ZOO_STANDALONE_ENABLED
    value: "false"
  - name: ZOO_CFG_EXTRA
    value: >-
      {{- print (include "zabd.config" .) (empty .observer | ternary (include "zabd.archiveConfig" .) "") | nindent 6 }}
  - name: ZOO_LOG_DIR
    value: /data/logs
  {{- range deepCopy (.Values.extraEnv | default list) }}
  {{- if not (kindIs "invalid" .value) }}
  {{- $_ := set . "value" (kindIs "string" .value | ternary .value (toJson .value) | replace "$$" "$$$$") }}
  {{- end }}
  {{- list . | toYaml | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "zabd.serverMounts" -}}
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
{{- if and (not .observer) (.Values.archive).volume }}
- name: archive
  mountPath: /archive
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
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
