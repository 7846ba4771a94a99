{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "configurator.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "configurator.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- include "configurator.strings" . | trim | nindent 4 }}
  {{- end }}
# The Deployment requests the token explicitly. Other Pods that use this account do not get it.
automountServiceAccountToken: false
{{- end }}
