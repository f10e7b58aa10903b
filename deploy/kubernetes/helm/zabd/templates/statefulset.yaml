{{- $found := include "zabd.found" . | fromJson }}
{{- if and (include "zabd.restores" .) $found.voters }}
{{- if not $found.restores }}
{{- fail "restore fills empty volumes only: uninstall the release, delete its volumes, and install it with this value" }}
{{- else if gt (int .Values.replicas) (int $found.voters) }}
{{- fail "new members could restore a second ensemble: also set restore.done=true" }}
{{- end }}
{{- end }}
{{- if and (include "zabd.restores" .) (or .Values.paused $found.paused) }}
{{- fail "a paused release cannot restore: also set restore.done=true" }}
{{- end }}
{{- range $voter := .Values.observers | empty | ternary (list true) (list true false) }}
{{- with $ }}
{{- $labels := include ($voter | ternary "zabd.labels" "zabd.observerLabels") . }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}{{ if not $voter }}-observer{{ end }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  replicas: {{ if .Values.paused }}0{{ else }}{{ $voter | ternary .Values.replicas .Values.observers }}{{ end }}
  serviceName: {{ .Release.Name }}-{{ $voter | ternary "members" "observers" }}
  # Start all pods at once: a member is ready only when a quorum runs.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  updateStrategy:
    {{- with .Values.updateStrategy }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    type: RollingUpdate
    # Only with the feature gate MaxUnavailableStatefulSet. The controller then replaces no pod, not even a broken one,
    # while this many are unavailable. So it may delete all at once, and the members take turns by themselves.
    rollingUpdate:
      maxUnavailable: 101
    {{- end }}
  selector:
    matchLabels:
      {{- $labels | nindent 6 }}
  template:
    {{- include "zabd.member" (merge (dict "found" $found "observer" (not $voter)) .) | nindent 4 }}
  volumeClaimTemplates:
    {{- range $name, $size := dict "data" .Values.storage.size "log" .Values.storage.logSize }}
    {{- if $size }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ $name }}
      spec:
        accessModes:
          - ReadWriteOnce
        {{- with $.Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $size }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
