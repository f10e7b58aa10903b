{{- /* A release that is always upgraded with --reuse-values has only the values of the chart that installed it. So
others are read as (.Values.a).b, and their defaults are repeated in the templates. */}}

{{- define "zabd.labels" -}}
app.kubernetes.io/name: zabd
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- /* Another name, because the selector of the voters' StatefulSet cannot be changed. */}}
{{- define "zabd.observerLabels" -}}
app.kubernetes.io/name: zabd-observer
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- /* Selects voters and observers. */}}
{{- define "zabd.allMembers" -}}
matchLabels:
  app.kubernetes.io/instance: {{ .Release.Name | quote }}
matchExpressions:
  - key: app.kubernetes.io/name
    operator: In
    values: [zabd, zabd-observer]
{{- end }}

{{- /* "true" if the pods restore from an archive, otherwise empty. */}}
{{- define "zabd.restores" }}
{{- with .Values.restore }}{{ if and (or .bucket .volume .command) (not .done) }}true{{ end }}{{ end }}
{{- end }}

{{- /* "true" if other pods can connect without TLS, otherwise empty. If not, port 2181 listens on loopback, for zabctl in
the pod. The server lines keep it, so that turning TLS on is no reconfiguration. To scale, the leader then asks the other
members at port 2281, for which it needs the trust store. */}}
{{- define "zabd.plaintext" }}
{{- if or (not .Values.tls.secretName) .Values.tls.allowPlaintext }}true{{ end }}
{{- end }}

{{- /* Escapes a value of zoo.cfg for all that reads it: Kubernetes expands dollar signs, the entrypoint splits at
spaces, and the server expands backslashes. */}}
{{- define "zabd.text" }}
{{- . | replace "\\" "\\\\" | replace " " "\\u0020" | replace "\t" "\\t" | replace "\n" "\\n" | replace "$" "$$" }}
{{- end }}

{{- /* Labels and annotations must be strings, but --set makes numbers and booleans. */}}
{{- define "zabd.strings" }}
{{- $strings := dict }}
{{- range $key, $value := . }}
{{- $_ := set $strings $key (kindIs "string" $value | ternary $value (toJson $value)) }}
{{- end }}
{{- toYaml $strings }}
{{- end }}

{{- define "zabd.config" -}}
quorumListenOnAllIPs=true
reconfigEnabled=true
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
{{- if .Values.tls.secretName }}
{{- if not (include "zabd.plaintext" .) }}
clientPortAddress=127.0.0.1
{{- end }}
secureClientPort=2281
ssl.keyStore.location=/tls
ssl.clientAuth={{ .Values.tls.clientAuth }}
{{- if or (ne .Values.tls.clientAuth "none") (not (include "zabd.plaintext" .)) }}
ssl.trustStore.location=/tls
{{- end }}
{{- if ne .Values.tls.members "none" }}
ssl.quorum.keyStore.location=/tls
ssl.quorum.trustStore.location=/tls
sslQuorum={{ ne .Values.tls.members "accept" }}
portUnification={{ ne .Values.tls.members "require" }}
{{- end }}
{{- end }}
{{- if (.Values.sasl).secretName }}
java.security.auth.login.config=/sasl/jaas.conf
{{- if .Values.sasl.required }}
sessionRequireClientSASLAuth=true
{{- end }}
{{- $members := .Values.sasl.members | default "none" }}
{{- if ne $members "none" }}
quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl={{ ne $members "accept" }}
quorum.auth.serverRequireSasl={{ eq $members "require" }}
{{- end }}
{{- end }}
{{- if eq (.Values.logFormat | default "text") "json" }}
zabd.logFormat=json
{{- end }}
{{- range $key, $value := omit (.Values.config | default dict) "reconfigEnabled" "standaloneEnabled" }}
{{ $key }}={{ kindIs "string" $value | ternary $value (toJson $value) | replace "\\u0020" " " | include "zabd.text" }}
{{- end }}
{{- end }}

{{- define "zabd.archiveConfig" }}
{{- if (.Values.archive).volume }}
zabd.archive.directory=/archive
{{- end }}
{{- with (.Values.archive).bucket }}
zabd.archive.store={{ trim . | include "zabd.text" }}
{{- end }}
{{- with (.Values.archive).command }}
zabd.archive.command={{ trim . | include "zabd.text" }}
{{- end }}
{{- end }}
