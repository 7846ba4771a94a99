{{- if (.Values.webhooks).enabled }}
{{- $name := include "configurator.webhooks" . }}
{{- $service := printf "%s-webhooks" $name }}
{{- $metadata := merge (dict "name" $service "namespace" .Release.Namespace) (include "configurator.metadata" (list $) | fromYaml) }}
apiVersion: v1
kind: Service
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    {{- include "configurator.selector" . | nindent 4 }}
  ports:
    - name: webhooks
      port: 443
      targetPort: webhooks
{{- /* The hosts fill the configurations and the Secret. An upgrade keeps their content, because the chart does not set those fields. */}}
{{- range list "Mutating" "Validating" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: {{ . }}WebhookConfiguration
metadata:
  name: {{ $name | quote }}
  # Without the annotation, AKS would add selectors, which the hosts would remove again.
  {{- include "configurator.metadata" (list $ (dict "annotations" (dict "admissions.enforcer/disabled" "true"))) | nindent 2 }}
{{- end }}
---
{{- with .Values.webhooks.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  secretName: {{ $service }}-tls
  dnsNames:
    - {{ $service }}.{{ $.Release.Namespace }}.svc
  issuerRef:
    {{- toYaml . | nindent 4 }}
{{- else }}
apiVersion: v1
kind: Secret
metadata:
  {{- toYaml $metadata | nindent 2 }}
{{- end }}
{{- end }}
