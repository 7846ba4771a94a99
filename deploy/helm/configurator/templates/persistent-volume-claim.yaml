{{- if and (.Values.persistence).enabled (not (.Values.persistence).existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "configurator.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "configurator.metadata" (list $ (dict "annotations" (dict "helm.sh/resource-policy" "keep"))) | nindent 2 }}
spec:
  accessModes:
    - ReadWriteOnce
  {{- with .Values.persistence.storageClass }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ .Values.persistence.size | default "2Gi" | quote }}
{{- end }}
