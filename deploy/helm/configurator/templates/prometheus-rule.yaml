{{- /* After `helm upgrade --reuse-values`, newer values are absent. */ -}}
{{- $options := .Values.prometheusRule | default dict }}
{{- if $options.enabled }}
{{- $job := $options.job | default (include "configurator.service" .) }}
{{- $selector := printf "job=%q, namespace=%q" $job .Release.Namespace }}
{{- $group := first (.Files.Get "files/alerts.yaml" | fromYaml).groups }}
{{- $disabled := $options.disabled | default list }}
{{- $names := list }}
{{- $rules := list }}
{{- range $group.rules }}
{{- $names = append $names .alert }}
{{- if not (has .alert $disabled) }}
{{- $_ := set . "expr" (replace "job=\"configurator\"" $selector .expr) }}
{{- $_ := merge .labels (dict "job" $job "namespace" $.Release.Namespace) }}
{{- if $options.runbookUrl }}
{{- $_ := set .annotations "runbook_url" (printf "%s#%s" $options.runbookUrl (lower .alert)) }}
{{- end }}
{{- $rules = append $rules . }}
{{- end }}
{{- end }}
{{- range $disabled }}
{{- if not (has . $names) }}
{{- fail (printf "prometheusRule.disabled names the unknown alert %s; the alerts are %s" . (join ", " $names)) }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "configurator.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "configurator.metadata" (list $ $options) | nindent 2 }}
spec:
  groups:
    - name: {{ $group.name }}
      rules:
        {{- toYaml $rules | nindent 8 }}
{{- end }}
