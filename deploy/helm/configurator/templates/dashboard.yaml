{{- $options := .Values.grafanaDashboard | default dict }}
{{- if $options.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ printf "%s-dashboard" (include "configurator.name" .) | quote }}
  namespace: {{ $options.namespace | default .Release.Namespace | quote }}
  {{- include "configurator.metadata" (list $ (dict "labels" ($options.labels | default (dict "grafana_dashboard" "1")))) | nindent 2 }}
data:
  configurator.json: |
    {{- .Files.Get "files/dashboard.json" | trim | nindent 4 }}
{{- end }}
