# Tells the members through DNS how many voters are wanted. Nothing connects to it.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-size
  labels:
    {{- include "zabd.labels" . | nindent 4 }}
spec:
  type: ExternalName
  externalName: {{ empty .Values.paused | ternary .Values.replicas 0 }}.voters.invalid
