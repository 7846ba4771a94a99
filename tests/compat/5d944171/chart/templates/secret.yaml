{{- $stored := (lookup "v1" "Secret" .Release.Namespace .Release.Name).data | default dict }}
{{- $certificate := genSelfSignedCert .Release.Name nil (list .Release.Name) 36500 }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
data:
  looked-up: {{ get $stored "looked-up" | default (randAlphaNum 16 | b64enc) | quote }}
  drawn: {{ randAlphaNum 32 | b64enc | quote }}
  id: {{ uuidv4 | b64enc | quote }}
  tls.crt: {{ $certificate.Cert | b64enc | quote }}
  tls.key: {{ $certificate.Key | b64enc | quote }}
  {{- $lines := list }}
  {{- range .Values.users }}
  {{- $lines = append $lines (printf "%s = %s" . (randAlphaNum 20)) }}
  {{- end }}
  users.conf: {{ join "\n" $lines | b64enc | quote }}
