{{- /* Non-empty if the hosts use the cluster store. With --reuse-values, the values of an older chart lack clusterStore and persistence. */ -}}
{{- define "configurator.clusterStore" -}}
{{- $etcd := or .Values.etcd.endpoints .Values.settings.etcd }}
{{- $enabled := or (.Values.persistence).enabled (and .Values.shards (not (or $etcd .Values.settings.vault .Values.settings.data_dir))) }}
{{- range list (.Values.settings.cluster_store).enabled (.Values.clusterStore).enabled }}
{{- if kindIs "bool" . }}{{ $enabled = . }}{{ end }}
{{- end }}
{{- if $enabled }}true{{ end }}
{{- end }}

{{- define "configurator.storeNamespace" -}}
{{- coalesce (.Values.settings.cluster_store).namespace (.Values.settings.sharding).namespace .Release.Namespace }}
{{- end }}

{{- /* Describes where a rendered settings file keeps the host's state. */ -}}
{{- define "configurator.layout" -}}
{{- $default := regexMatch "(?m)^data_dir =" . | ternary "the data folder" "memory" }}
{{- $records := contains "\n[etcd]" . | ternary "etcd" $default }}
{{- with regexFind `\[cluster_store\]\s+enabled = true\s+namespace = \S+` . }}
{{- $default = printf "the namespace %s" (splitList " " . | last) }}
{{- $records = $default }}
{{- end -}}
records in {{ $records }} and secrets in {{ contains "\n[vault]" . | ternary "Vault" $default }}
{{- end }}

{{- /* Refuses to switch running hosts to or from the cluster store, because the new hosts would start with an empty store. */ -}}
{{- define "configurator.checkLayout" -}}
{{- $name := include "configurator.name" . }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "config.toml" "" }}
{{- $rendered := include "configurator.settings" . }}
{{- $old := include "configurator.layout" $installed }}
{{- $new := include "configurator.layout" $rendered }}
{{- if and .Release.IsUpgrade (not $installed) }}
{{- include "configurator.checkRename" . }}
{{- end }}
{{- if and (eq $old $new) (ne (contains "\n[etcd]" $installed) (contains "\n[etcd]" $rendered)) }}
{{- if lookup "apps/v1" "Deployment" .Release.Namespace $name | dig "spec" "replicas" 0 }}
{{- fail "adding or removing etcd moves the fences, so the new hosts could not stop late writes of the running ones; first stop the hosts with replicas: 0" }}
{{- end }}
{{- end }}
{{- if and (ne $old $new) (ne $old (include "configurator.layout" "")) (contains "namespace" (print $old $new)) }}
{{- if lookup "apps/v1" "Deployment" .Release.Namespace $name | dig "spec" "replicas" 0 }}
{{- fail (printf "the running hosts keep %s, but these values keep %s; pass the values of the release, or first stop the hosts with replicas: 0 and move the data with `configurator store export` and `import`" $old $new) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Refuses a new name for the objects of a release while its hosts run, or if the new hosts would get an empty volume. */ -}}
{{- define "configurator.checkRename" -}}
{{- $selector := include "configurator.selector" . | fromYaml }}
{{- range (lookup "apps/v1" "Deployment" .Release.Namespace "").items }}
{{- if and (deepEqual .spec.selector.matchLabels $selector) (ne .metadata.name (include "configurator.name" $)) }}
{{- if .spec.replicas }}
{{- fail (printf "these values rename the Deployment %s and its Leases; first stop the hosts with replicas: 0" .metadata.name) }}
{{- end }}
{{- range .spec.template.spec.volumes }}
{{- if and (eq .name "data") .persistentVolumeClaim ($.Values.persistence).enabled (not ($.Values.persistence).existingClaim) }}
{{- fail (printf "under a new name, the host would get an empty volume; set persistence.existingClaim: %s" .persistentVolumeClaim.claimName) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
