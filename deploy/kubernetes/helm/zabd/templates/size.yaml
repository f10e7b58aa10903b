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
{{- /* Only while pods of chart 0.5.0 run. They need exactly one name RELEASE-size-N that resolves. Helm would not delete
those that failed upgrades have left, so it adopts them as aliases without an address. The next upgrade deletes all. */}}
{{- if (include "zabd.found" . | fromJson).readsNames }}
{{- range $size := untilStep 1 16 1 }}
{{- $name := printf "%s-size-%d" $.Release.Name $size }}
{{- $wanted := eq $size (int $.Values.replicas) }}
{{- if or $wanted (lookup "v1" "Service" $.Release.Namespace $name) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "zabd.labels" $ | nindent 4 }}
spec:
  {{- if $wanted }}
  type: ClusterIP
  {{- else }}
  type: ExternalName
  externalName: unused.invalid
  {{- end }}
  ports:
    - name: discard
      port: 9
{{- end }}
{{- end }}
{{- end }}
