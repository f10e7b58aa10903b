{{- /* The pod of a member. Takes the chart's context, with these additions:
  found      see _found.tpl
  observer   whether the member is one
*/}}
{{- define "zabd.member" }}
{{- $voter := not .observer }}
{{- $labels := include ($voter | ternary "zabd.labels" "zabd.observerLabels") . }}
{{- $restores := and $voter (include "zabd.restores" .) }}
{{- /* A pod that has the same claim as two volumes does not start. */}}
{{- $fromArchive := and (.Values.restore).volume (deepEqual (.Values.restore).volume (.Values.archive).volume) -}}
metadata:
  labels:
    {{- /* Prometheus copies `ensemble` to the metrics, where the alerts and the dashboard look for it. */}}
    {{- merge (fromYaml $labels) (include "zabd.strings" .Values.podLabels | fromYaml) (dict "ensemble" .Release.Name) | toYaml | nindent 4 }}
  annotations:
    {{- merge (include "zabd.strings" .Values.podAnnotations | fromYaml) (dict "prometheus.io/scrape" "true" "prometheus.io/port" "7000") | toYaml | nindent 4 }}
spec:
  {{- include "zabd.podSecurity" . | nindent 2 }}
  {{- if $voter }}
  # 30 days. A deleted member keeps serving for as long as the quorum needs it.
  {{- end }}
  terminationGracePeriodSeconds: {{ $voter | ternary 2592000 60 }}
  {{- if not (hasKey (.Values.pod | default dict) "topologySpreadConstraints") }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: DoNotSchedule
      # A node that is being drained does not count as an empty one.
      nodeTaintsPolicy: Honor
      labelSelector:
        matchLabels:
          {{- $labels | nindent 10 }}
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- $labels | nindent 10 }}
  {{- end }}
  {{- with .Values.pod }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- if or $restores .Values.initContainers }}
  initContainers:
  {{- end }}
  {{- with .Values.initContainers }}
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- if $restores }}
    - name: restore
      {{- include "zabd.image" . | nindent 6 }}
      {{- include "zabd.command" (list . "size" "members" "restore") | nindent 6 }}
      {{- with .Values.restore.secretName }}
      envFrom:
        - secretRef:
            name: {{ quote . }}
      {{- end }}
      env:
        {{- include "zabd.scriptVariables" . | nindent 8 }}
        {{- range $name, $key := dict "BUCKET" "bucket" "FETCH" "command" "AT" "at" "ZXID" "zxid" "HISTORY" "history" }}
        - name: {{ $name }}
          value: {{ get $.Values.restore $key | replace "$" "$$" | quote }}
        {{- end }}
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        {{- include "zabd.dataMounts" . | nindent 8 }}
        - name: {{ if $fromArchive }}archive{{ else }}restore{{ end }}
          mountPath: /restore
          readOnly: {{ not (empty .Values.restore.volume) }}
  {{- end }}
  containers:
    - name: zabd
      {{- include "zabd.image" . | nindent 6 }}
      {{- include "zabd.command" (list . "size" "members" "leaving" "serve") | nindent 6 }}
      {{- include "zabd.serverVariables" . | nindent 6 }}
      {{- if and $voter .found.revived }}
        - name: REVIVED
          value: {{ .Release.Revision | quote }}
      {{- end }}
      ports:
        - name: client
          containerPort: 2181
        {{- if .Values.tls.secretName }}
        - name: secure-client
          containerPort: 2281
        {{- end }}
        - name: quorum
          containerPort: 2888
        - name: election
          containerPort: 3888
        - name: metrics
          containerPort: 7000
        - name: admin
          containerPort: 8080
      # Reading the data at the start may take minutes.
      startupProbe:
        httpGet:
          path: /livez
          port: admin
        periodSeconds: 1
        timeoutSeconds: 5
        failureThreshold: 900
        terminationGracePeriodSeconds: 60
      # A member without a quorum is alive: restarting it would not help.
      livenessProbe:
        httpGet:
          path: /livez
          port: admin
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
        terminationGracePeriodSeconds: 60
      readinessProbe:
        {{- if $voter }}
        exec:
          {{- include "zabd.command" (list . "ready") | nindent 10 }}
        {{- else }}
        httpGet:
          path: /readyz
          port: admin
        {{- end }}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 2
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        {{- include "zabd.serverMounts" . | nindent 8 }}
    {{- with .Values.sidecars }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- $volumes := concat (include "zabd.secretVolumes" . | fromYamlArray) (.Values.extraVolumes | default list) }}
  {{- if and $voter (.Values.archive).volume }}
  {{- $volumes = append $volumes (merge (dict "name" "archive") .Values.archive.volume) }}
  {{- end }}
  {{- if and $restores (not $fromArchive) }}
  {{- $volumes = append $volumes (merge (dict "name" "restore") (.Values.restore.volume | default (dict "emptyDir" dict))) }}
  {{- end }}
  {{- with $volumes }}
  volumes:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
