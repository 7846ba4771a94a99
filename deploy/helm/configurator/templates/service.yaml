apiVersion: v1
kind: Service
metadata:
  name: {{ include "configurator.service" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "configurator.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "configurator.selector" . | nindent 4 }}
  ports:
    - name: metrics
      port: {{ .Values.metrics.port }}
      targetPort: metrics
