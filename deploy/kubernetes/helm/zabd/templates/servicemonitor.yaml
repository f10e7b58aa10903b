{{- if .Values.metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "zabd.labels" . | nindent 4 }}
    {{- with .Values.metrics.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "zabd.labels" . | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    - port: metrics
      interval: {{ .Values.metrics.serviceMonitor.interval }}
      # The labels that the alerts and the dashboard look for. The job would be the name of the service.
      relabelings:
        - action: replace
          targetLabel: job
          replacement: zabd
        - action: replace
          targetLabel: ensemble
          replacement: {{ .Release.Name | quote }}
{{- end }}
