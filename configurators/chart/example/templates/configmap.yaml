apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  greeting: {{ tpl .Values.greeting . | quote }}
  {{- /* The ConfigMap `theme` is optional, and belongs to someone else. */}}
  color: {{ lookup "v1" "ConfigMap" .Release.Namespace "theme" | dig "data" "color" "white" | quote }}
