{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "configurator.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "configurator.metadata" (list $ .Values.serviceAccount) | nindent 2 }}
# The Deployment requests the token explicitly. Other Pods that use this account do not get it.
automountServiceAccountToken: false
{{- end }}
