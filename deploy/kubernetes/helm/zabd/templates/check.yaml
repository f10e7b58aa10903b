{{- if .Release.IsUpgrade }}
{{- $found := include "zabd.found" . | fromJson }}
# Aborts an upgrade before it changes anything, if the new image or configuration does not start.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-check
  labels:
    app.kubernetes.io/name: zabd-check
    app.kubernetes.io/instance: {{ .Release.Name }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  {{- include "zabd.podSecurity" . | nindent 2 }}
  {{- /* Pod anti-affinity rules would keep it off nodes that have a member. */}}
  {{- $pod := omit .Values.pod "affinity" }}
  {{- with (.Values.pod.affinity).nodeAffinity }}
  {{- $_ := set $pod "affinity" (dict "nodeAffinity" .) }}
  {{- end }}
  {{- with $pod }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  containers:
    - name: check
      {{- include "zabd.image" . | nindent 6 }}
      {{- include "zabd.command" (list . "check") | nindent 6 }}
      {{- include "zabd.serverVariables" (list . true) | nindent 6 }}
        - name: UNGUARDED
          value: {{ $found.unguarded | quote }}
        - name: OLD_VOTERS
          value: {{ $found.voters | quote }}
      resources:
        requests:
          cpu: 100m
          memory: 128Mi
        limits:
          {{- with (.Values.resources.limits).cpu }}
          cpu: 100m
          {{- end }}
          memory: 128Mi
      volumeMounts:
        {{- include "zabd.serverMounts" (list . true) | nindent 8 }}
  volumes:
    {{- range list "data" "log" "archive" }}
    - name: {{ . }}
      emptyDir: {}
    {{- end }}
    {{- include "zabd.secretVolumes" . | indent 4 }}
{{- end }}
