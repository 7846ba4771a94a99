{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "configurator.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "configurator.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "configurator.selector" . | nindent 6 }}
  policyTypes:
    - Ingress
    - Egress
  {{- $webhooks := and (.Values.webhooks).enabled (or .Values.webhooks.from (kindIs "invalid" .Values.webhooks.from)) }}
  {{- if or $webhooks .Values.networkPolicy.metricsFrom }}
  ingress:
  {{- end }}
  {{- if $webhooks }}
    - ports:
        - port: webhooks
      {{- with .Values.webhooks.from }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- end }}
  {{- with .Values.networkPolicy.metricsFrom }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - port: metrics
  {{- end }}
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
      ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: openshift-dns
      ports:
        - port: 5353
          protocol: UDP
        - port: 5353
          protocol: TCP
    {{- /* A rule without ports would allow all traffic. */}}
    {{- with .Values.networkPolicy.egressPorts }}
    - ports:
        {{- range . }}
        - port: {{ . }}
        {{- end }}
    {{- end }}
    {{- with .Values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
