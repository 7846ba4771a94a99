apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
data:
  password: {{ include "guestbook.password" . | b64enc | quote }}
  {{- /* Without a lookup, `helm upgrade` replaces the values below. */}}
  session-key: {{ randAlphaNum 32 | b64enc | quote }}
  {{- if .Values.tls }}
  {{- $certificate := genSelfSignedCert .Release.Name nil (list .Release.Name) 365 }}
  tls.crt: {{ $certificate.Cert | b64enc | quote }}
  tls.key: {{ $certificate.Key | b64enc | quote }}
  {{- end }}
