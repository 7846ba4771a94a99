{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "configurator.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "configurator.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- include "configurator.strings" . | trim | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "configurator.selector" . | nindent 6 }}
  endpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval | quote }}
{{- end }}
