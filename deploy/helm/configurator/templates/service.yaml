apiVersion: v1
kind: Service
metadata:
  name: {{ include "configurator.service" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "configurator.metadata" (list $ .Values.service) | nindent 2 }}
spec:
  selector:
    {{- include "configurator.selector" . | nindent 4 }}
  ports:
    - name: metrics
      port: {{ .Values.metrics.port }}
      targetPort: metrics
