{{- define "configurator.name" -}}
{{- if contains .Chart.Name .Release.Name }}{{ .Release.Name | trunc 63 | trimSuffix "-" }}
{{- else }}{{ printf "%s-%s" .Release.Name .Chart.Name | trunc 63 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "configurator.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "configurator.name" .) }}
{{- end }}

{{- define "configurator.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "configurator.labels" -}}
{{ include "configurator.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- /* The settings file. The chart's own settings override those in the values. */ -}}
{{- define "configurator.settings" -}}
{{- $etcd := deepCopy (.Values.settings.etcd | default dict) }}
{{- if .Values.etcd.endpoints }}
{{- $_ := set $etcd "endpoints" .Values.etcd.endpoints }}
{{- $_ := set $etcd "prefix" .Values.etcd.prefix }}
{{- if .Values.etcd.tlsSecret }}
{{- $_ := set $etcd "ca" "/etcd/ca.crt" }}
{{- $_ := set $etcd "cert" "/etcd/tls.crt" }}
{{- $_ := set $etcd "key" "/etcd/tls.key" }}
{{- end }}
{{- end }}
{{- $settings := deepCopy .Values.settings }}
{{- $_ := set $settings "in_cluster" true }}
{{- $_ := set $settings "metrics_listen" (printf "0.0.0.0:%d" (int .Values.metrics.port)) }}
{{- $_ := set $settings "modules" (list "/modules") }}
{{- $_ := set $settings "module_cache" "/cache/modules" }}
{{- $_ := set $settings "module_copies" "/cache/copies" }}
{{- $_ := set $settings "admin_socket" "/cache/admin.sock" }}
{{- if .Values.policy }}
{{- $_ := set $settings "policy" "/config/policy.yaml" }}
{{- end }}
{{- if .Values.recordings.volume }}
{{- $_ := set $settings "record" "/recordings/runs" }}
{{- end }}
{{- if not (hasKey $settings "log_format") }}
{{- $_ := set $settings "log_format" "json" }}
{{- end }}
{{- if $etcd }}
{{- $_ := set $settings "etcd" $etcd }}
{{- end }}
{{- if .Values.shards }}
{{- if not $etcd }}
{{- fail "sharding needs a shared config store; set etcd.endpoints, or replicas: 1 and shards: 0" }}
{{- end }}
{{- if not $settings.vault }}
{{- fail "sharding needs a shared secret store, so that all replicas use the same secrets and seal key; set settings.vault, or replicas: 1 and shards: 0" }}
{{- end }}
{{- $sharding := deepCopy (.Values.settings.sharding | default dict) }}
{{- $_ := set $sharding "shards" .Values.shards }}
{{- $_ := set $sharding "name" (include "configurator.name" .) }}
{{- $_ := set $settings "sharding" $sharding }}
{{- else if gt (int .Values.replicas) 1 }}
{{- fail "without shards, every replica would process every object; set shards, or replicas: 1" }}
{{- end }}
{{- /* Helm parses all numbers in a values file as floats, but the settings need integers. */}}
{{- regexReplaceAll "(?m)^(\\s*\\w+ = -?[0-9]+)\\.0$" (toToml $settings | trim) "${1}" }}
{{- end }}
