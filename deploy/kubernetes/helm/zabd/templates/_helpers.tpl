{{- /* With --reuse-values, values that chart 0.2.0 did not have are missing. So they are read as (.Values.a).b, and
their defaults are repeated in the templates. */}}

{{- define "zabd.labels" -}}
app.kubernetes.io/name: zabd
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* Another name, because the selector of the voters' StatefulSet cannot be changed. */}}
{{- define "zabd.observerLabels" -}}
app.kubernetes.io/name: zabd-observer
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* Selects voters and observers. */}}
{{- define "zabd.allMembers" -}}
matchLabels:
  app.kubernetes.io/instance: {{ .Release.Name }}
matchExpressions:
  - key: app.kubernetes.io/name
    operator: In
    values: [zabd, zabd-observer]
{{- end }}

{{- /* "true" if the pods restore from an archive, otherwise empty. */}}
{{- define "zabd.restores" }}
{{- with .Values.restore }}{{ if and (or .volume .command) (not .done) }}true{{ end }}{{ end }}
{{- end }}

{{- define "zabd.firstObserverId" }}101{{ end }}

{{- /* With the namespace, because clients in other namespaces get these names from /zookeeper/config. */}}
{{- define "zabd.servers" -}}
{{- range $ordinal := until (int .Values.replicas) -}}
server.{{ add1 $ordinal }}={{ $.Release.Name }}-{{ $ordinal }}.{{ $.Release.Name }}-members.$(POD_NAMESPACE).svc:2888:3888;2181
{{ end }}
{{- range $ordinal := until (int .Values.observers) -}}
server.{{ include "zabd.firstObserverId" . | add $ordinal }}={{ $.Release.Name }}-observer-{{ $ordinal }}.{{ $.Release.Name }}-observers.$(POD_NAMESPACE).svc:2888:3888:observer;2181
{{ end }}
{{- end }}

{{- define "zabd.config" -}}
quorumListenOnAllIPs=true
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
{{- if .Values.tls.secretName }}
secureClientPort=2281
ssl.keyStore.location=/tls
ssl.clientAuth={{ .Values.tls.clientAuth }}
{{- if ne .Values.tls.clientAuth "none" }}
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
{{- if and .Values.observers (eq (int .Values.replicas) 1) }}
standaloneEnabled=false
{{- end }}
{{- if eq (.Values.logFormat | default "text") "json" }}
zabd.logFormat=json
{{- end }}
{{- range $key, $value := .Values.config }}
{{ $key }}={{ kindIs "string" $value | ternary $value (toJson $value) }}
{{- end }}
{{- end }}

{{- /* The entrypoint splits at spaces, so they are escaped as zoo.cfg allows. */}}
{{- define "zabd.archiveConfig" }}
{{- if (.Values.archive).volume }}
zabd.archive.directory=/archive
{{- end }}
{{- with (.Values.archive).command }}
zabd.archive.command={{ trim . | replace "\\" "\\\\" | replace " " "\\u0020" | replace "\t" "\\t" | replace "\n" "\\n" | replace "$" "$$" }}
{{- end }}
{{- end }}
