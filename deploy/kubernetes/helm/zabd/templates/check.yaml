{{- if .Release.IsUpgrade }}
{{- /* Other volumes may be in use by the members, or be filled by their other containers. The check gets empty ones. */}}
{{- $volumes := include "zabd.secretVolumes" . | fromYamlArray }}
{{- $empty := list "data" "log" "archive" }}
{{- range .Values.extraVolumes }}
{{- if or .secret .configMap .projected }}{{ $volumes = append $volumes . }}{{ else }}{{ $empty = append $empty .name }}{{ end }}
{{- end }}
{{- range $empty }}{{ $volumes = append $volumes (dict "name" . "emptyDir" dict) }}{{ end }}
{{- $unseen := list "/data" }}
{{- range .Values.extraVolumeMounts }}
{{- if has .name $empty }}{{ $unseen = append $unseen (regexQuoteMeta .mountPath) }}{{ end }}
{{- end }}
# Aborts an upgrade before it changes anything, if the new image or configuration does not start.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-check
  labels:
    {{- /* With a sidecar, the pod would never end. */}}
    {{- $own := dict "app.kubernetes.io/name" "zabd-check" "app.kubernetes.io/instance" .Release.Name "sidecar.istio.io/inject" "false" }}
    {{- merge $own (include "zabd.strings" .Values.podLabels | fromYaml) | toYaml | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  restartPolicy: Never
  {{- /* Helm 4 may create the next check without waiting for this one to go. */}}
  terminationGracePeriodSeconds: 0
  {{- include "zabd.podSecurity" . | nindent 2 }}
  {{- /* Pod anti-affinity rules would keep it off nodes that have a member. */}}
  {{- $pod := omit (.Values.pod | default dict) "affinity" "topologySpreadConstraints" }}
  {{- with ((.Values.pod).affinity).nodeAffinity }}
  {{- $_ := set $pod "affinity" (dict "nodeAffinity" .) }}
  {{- end }}
  {{- with $pod }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  containers:
    - name: check
      {{- include "zabd.image" . | nindent 6 }}
      {{- include "zabd.command" (list . "size" "members" "check") | nindent 6 }}
      {{- include "zabd.serverVariables" . | nindent 6 }}
        - name: VOTERS
          value: {{ .Values.replicas | quote }}
        - name: UNSEEN
          value: {{ join "|" $unseen | quote }}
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
        {{- include "zabd.serverMounts" . | nindent 8 }}
  volumes:
    {{- toYaml $volumes | nindent 4 }}
{{- end }}
