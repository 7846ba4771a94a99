{{- define "configurator.name" -}}
{{- $name := .Values.nameOverride | default .Chart.Name }}
{{- if .Values.fullnameOverride }}{{ .Values.fullnameOverride | trunc 63 | trimSuffix "-" }}
{{- else if contains $name .Release.Name }}{{ .Release.Name | trunc 63 | trimSuffix "-" }}
{{- else }}{{ printf "%s-%s" .Release.Name $name | trunc 63 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- /* Unlike the name of a release, the name of a Service must start with a letter and have no dots. */ -}}
{{- define "configurator.service" -}}
{{- $name := include "configurator.name" . | replace "." "-" }}
{{- regexReplaceAll "^[0-9]" $name "metrics-${0}" | trunc 63 | trimAll "-" }}
{{- end }}

{{- /* The name of the webhook configurations. With the suffix -webhooks, it names a Service. */ -}}
{{- define "configurator.webhooks" -}}
{{- include "configurator.service" . | trunc 54 | trimAll "-" }}
{{- end }}

{{- define "configurator.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "configurator.name" .) }}
{{- end }}

{{- /* No value changes these labels. A selector is immutable, and commands find the Pods by the first. */ -}}
{{- define "configurator.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- /* The labels and annotations of an object. Takes the root, and then any maps with its own `labels` and `annotations`. */ -}}
{{- define "configurator.metadata" -}}
{{- $root := first . }}
{{- $standard := dict "app.kubernetes.io/version" $root.Chart.AppVersion "app.kubernetes.io/managed-by" $root.Release.Service }}
{{- $common := dict "labels" $root.Values.commonLabels "annotations" $root.Values.commonAnnotations }}
{{- $selector := dict "labels" (include "configurator.selector" $root | fromYaml) }}
{{- $metadata := dict }}
{{- range $layer := concat (list (dict "labels" $standard) $common) (rest .) (list $selector) | compact }}
{{- range $field := list "labels" "annotations" }}
{{- with index $layer $field | include "configurator.strings" | fromYaml }}
{{- $_ := mergeOverwrite $metadata (dict $field .) }}
{{- end }}
{{- end }}
{{- end }}
{{- toYaml $metadata }}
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
{{- if (.Values.webhooks).enabled }}
{{- $listen := printf "0.0.0.0:%d" (int (.Values.webhooks.port | default 9443)) }}
{{- if eq $listen $settings.metrics_listen }}
{{- fail "webhooks.port and metrics.port are equal; change one of them" }}
{{- end }}
{{- $webhooks := dict "enabled" true "listen" $listen "name" (include "configurator.webhooks" .) "namespace" .Release.Namespace }}
{{- if .Values.webhooks.issuerRef }}
{{- $_ := set $webhooks "certificate_secret" (printf "%s-webhooks-tls" $webhooks.name) }}
{{- end }}
{{- $_ := set $settings "webhooks" (merge $webhooks ($settings.webhooks | default dict)) }}
{{- end }}
{{- if .Values.policy }}
{{- $_ := set $settings "policy" "/config/policy.yaml" }}
{{- end }}
{{- if (.Values.recordings).volume }}
{{- $_ := set $settings "record" "/recordings/runs" }}
{{- end }}
{{- if not (hasKey $settings "log_format") }}
{{- $_ := set $settings "log_format" "json" }}
{{- end }}
{{- if $etcd }}
{{- $_ := set $settings "etcd" $etcd }}
{{- end }}
{{- $clusterStore := include "configurator.clusterStore" . }}
{{- if $clusterStore }}
{{- $own := dict "enabled" true "namespace" (include "configurator.storeNamespace" .) }}
{{- $_ := set $settings "cluster_store" (merge $own ($settings.cluster_store | default dict)) }}
{{- else if eq (toString (.Values.clusterStore).enabled) "false" }}
{{- $_ := set $settings "cluster_store" (dict "enabled" false) }}
{{- end }}
{{- if (.Values.persistence).enabled }}
{{- if gt (int .Values.replicas) 1 }}
{{- fail "replicas cannot share the volume of persistence; set replicas: 1, or use etcd.endpoints instead" }}
{{- else if or $etcd $settings.data_dir }}
{{- fail "persistence, etcd and settings.data_dir each select the config store; set only one of them" }}
{{- else if not $clusterStore }}
{{- fail "persistence holds only the config store of handlers, and needs the cluster store for the rest; remove clusterStore.enabled: false" }}
{{- else if or $settings.namespaces $settings.selector }}
{{- fail "settings.namespaces and settings.selector need shards, which persistence turns off; use etcd.endpoints instead" }}
{{- end }}
{{- $_ := set $settings "data_dir" "/data/host" }}
{{- else if .Values.shards }}
{{- if not (or $etcd (and $clusterStore (not $settings.data_dir))) }}
{{- fail "sharding needs a shared config store; set etcd.endpoints, or clusterStore.enabled: true without settings.data_dir, or replicas: 1 and shards: 0" }}
{{- end }}
{{- if not (or $settings.vault $clusterStore) }}
{{- fail "sharding needs a shared secret store, so that all replicas use the same secrets and seal key; set settings.vault, or clusterStore.enabled: true, or replicas: 1 and shards: 0" }}
{{- end }}
{{- $sharding := deepCopy (.Values.settings.sharding | default dict) }}
{{- $_ := set $sharding "shards" .Values.shards }}
{{- $_ := set $sharding "name" (include "configurator.name" .) }}
{{- $_ := set $settings "sharding" $sharding }}
{{- else if gt (int .Values.replicas) 1 }}
{{- fail "without shards, every replica would process every object; set shards, or replicas: 1" }}
{{- end }}
{{- include "configurator.restoreIntegers" $settings }}
{{- /* YAML reads these characters as line breaks. */}}
{{- toToml $settings | trim | replace "\u0085" `\u0085` | replace "\u2028" `\u2028` | replace "\u2029" `\u2029` }}
{{- end }}

{{- /* Converts the whole numbers in a table to integers, in place. Helm parses all numbers in a values file as floats. */ -}}
{{- define "configurator.restoreIntegers" -}}
{{- range $key, $value := . }}
{{- if or (kindIs "map" $value) (kindIs "slice" $value) }}
{{- include "configurator.restoreIntegers" $value }}
{{- else if and (kindIs "map" $) (kindIs "float64" $value) }}
{{- if eq $value (float64 (int64 $value)) }}
{{- $_ := set $ $key (int64 $value) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Labels or annotations. Kubernetes accepts only strings as their values. */ -}}
{{- define "configurator.strings" -}}
{{- range $key, $value := . }}
{{- if not (kindIs "invalid" $value) }}
{{ quote $key }}: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
{{- end }}
{{- end }}
{{- end }}
