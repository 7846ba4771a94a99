{{- include "configurator.checkLayout" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "configurator.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
data:
  config.toml: |
    {{- include "configurator.settings" . | nindent 4 }}
  {{- with .Values.policy }}
  policy.yaml: |
    {{- toYaml . | nindent 4 }}
  {{- end }}
