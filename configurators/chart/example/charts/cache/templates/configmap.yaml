apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-{{ .Chart.Name }}
data:
  megabytes: {{ .Values.megabytes | quote }}
  registry: {{ .Values.global.registry }}
