{{- define "guestbook.labels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "guestbook.image" -}}
{{ .Values.global.registry }}/{{ .Chart.Name }}:{{ .Chart.AppVersion }}
{{- end }}

{{/* Returns the given password, the stored one or a new one. The Secret and the notes share it through the values. */}}
{{- define "guestbook.password" -}}
{{- if not .Values.password }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace .Release.Name | dig "data" "password" "" | b64dec }}
{{- $_ := set .Values "password" ($stored | default (randAlphaNum 16)) }}
{{- end }}
{{- .Values.password }}
{{- end }}
