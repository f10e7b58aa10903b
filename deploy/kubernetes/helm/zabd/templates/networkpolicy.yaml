{{- if .Values.networkPolicy.enabled }}
# The ports between members have no authentication by default, so only members may reach them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "zabd.labels" . | nindent 4 }}
spec:
  podSelector:
    {{- include "zabd.allMembers" . | nindent 4 }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            {{- include "zabd.allMembers" . | nindent 12 }}
    {{- if include "zabd.plaintext" . }}
    - ports:
        - port: client
      {{- with .Values.networkPolicy.clientsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    - ports:
        {{- if .Values.tls.secretName }}
        - port: secure-client
        {{- end }}
        - port: metrics
        - port: admin
{{- end }}
