{{- $found := include "zabd.found" . | fromJson }}
{{- $restores := include "zabd.restores" . }}
{{- if lt (add1 .Values.replicas) (int $found.known) }}
{{- fail (printf "replicas=%v could lose writes: a member still knows %v voters. Remove one at a time, and wait for the end of each rollout" .Values.replicas $found.known) }}
{{- end }}
{{- if and $restores $found.voters (not $found.restores) }}
{{- fail "restore fills empty volumes only: uninstall the release, delete its volumes, and install it with this value" }}
{{- end }}
{{- $revived := and $found.voters (le (int $found.ready) (div ($found.known | default $found.voters) 2)) }}
{{- if and $found.voters (not $revived) }}
{{- if and $found.unguarded (ne (int .Values.replicas) (int $found.voters)) }}
{{- fail "replicas cannot change while pods of chart 0.2.0 run: upgrade with the same number first" }}
{{- else if and $found.missing (gt (int .Values.replicas) (int $found.voters)) }}
{{- fail (printf "replicas cannot grow while members are not ready: %s" (join " " $found.missing)) }}
{{- end }}
{{- end }}
{{- /* A pod that has the same claim as two volumes does not start. */}}
{{- $fromArchive := and (.Values.restore).volume (deepEqual (.Values.restore).volume (.Values.archive).volume) }}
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
  replicas: {{ $voter | ternary .Values.replicas .Values.observers }}
  serviceName: {{ .Release.Name }}-{{ $voter | ternary "members" "observers" }}
  # Start all pods at once: a member is ready only when a quorum runs.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- $labels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $labels | nindent 8 }}
        # Prometheus copies it to the metrics, where the alerts and the dashboard look for it.
        ensemble: {{ .Release.Name | quote }}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7000"
    spec:
      {{- include "zabd.podSecurity" . | nindent 6 }}
      {{- if $voter }}
      # 30 days. A deleted member keeps serving for as long as the quorum needs it.
      {{- end }}
      terminationGracePeriodSeconds: {{ $voter | ternary 2592000 60 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # A node that is being drained does not count as an empty one.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              {{- $labels | nindent 14 }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- $labels | nindent 14 }}
      {{- with .Values.pod }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- if and $voter $restores }}
      initContainers:
        - name: restore
          {{- include "zabd.image" . | nindent 10 }}
          {{- include "zabd.command" (list . "restore") | nindent 10 }}
          {{- with .Values.restore.secretName }}
          envFrom:
            - secretRef:
                name: {{ quote . }}
          {{- end }}
          env:
            {{- include "zabd.scriptVariables" . | nindent 12 }}
            {{- range $name, $key := dict "FETCH" "command" "AT" "at" "ZXID" "zxid" "HISTORY" "history" }}
            - name: {{ $name }}
              value: {{ get $.Values.restore $key | replace "$" "$$" | quote }}
            {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            {{- include "zabd.dataMounts" . | nindent 12 }}
            - name: {{ if $fromArchive }}archive{{ else }}restore{{ end }}
              mountPath: /restore
              readOnly: {{ empty .Values.restore.command }}
      {{- end }}
      containers:
        - name: zabd
          {{- include "zabd.image" . | nindent 10 }}
          {{- include "zabd.command" (list . "serve") | nindent 10 }}
          {{- include "zabd.serverVariables" (list . $voter) | nindent 10 }}
          {{- $steers := and $voter (or $revived $found.unguarded) }}
          {{- if $steers }}
            - name: UNGUARDED
              value: {{ $found.unguarded | quote }}
            - name: REVIVED
              value: "{{ if $revived }}{{ .Release.Revision }}{{ end }}"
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
            {{- if $steers }}
            exec:
              {{- include "zabd.command" (list . "ready") | nindent 14 }}
            {{- else }}
            httpGet:
              path: /readyz
              port: admin
            {{- end }}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            {{- include "zabd.serverMounts" (list . $voter) | nindent 12 }}
      {{- $volumes := include "zabd.secretVolumes" . | fromYamlArray }}
      {{- if and $voter (.Values.archive).volume }}
      {{- $volumes = append $volumes (merge (dict "name" "archive") .Values.archive.volume) }}
      {{- end }}
      {{- if and $voter $restores (not $fromArchive) }}
      {{- $volumes = append $volumes (merge (dict "name" "restore") (.Values.restore.volume | default (dict "emptyDir" dict))) }}
      {{- end }}
      {{- with $volumes }}
      volumes:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
    {{- if .Values.storage.logSize }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: log
      spec:
        accessModes:
          - ReadWriteOnce
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.logSize }}
    {{- end }}
{{- end }}
{{- end }}
