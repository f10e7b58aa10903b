# For clients: any voter that serves.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "zabd.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- include "zabd.strings" . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "zabd.labels" . | nindent 4 }}
  ports:
    {{- if include "zabd.plaintext" . }}
    - name: client
      port: 2181
      targetPort: client
    {{- end }}
    {{- if .Values.tls.secretName }}
    - name: secure-client
      port: 2281
      targetPort: secure-client
    {{- end }}
{{- range $kind := .Values.observers | empty | ternary (list "members") (list "members" "observers") }}
{{- with $ }}
---
# Gives each member a DNS name, even before it is ready: members need these names to form the ensemble.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-{{ $kind }}
  labels:
    {{- include "zabd.labels" . | nindent 4 }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include (eq $kind "members" | ternary "zabd.labels" "zabd.observerLabels") . | nindent 4 }}
  ports:
    {{- if include "zabd.plaintext" . }}
    - name: client
      port: 2181
    {{- end }}
    {{- if .Values.tls.secretName }}
    - name: secure-client
      port: 2281
    {{- end }}
    - name: quorum
      port: 2888
    - name: election
      port: 3888
    - name: metrics
      port: 7000
    - name: admin
      port: 8080
{{- end }}
{{- end }}
