{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "configurator.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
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
    {{- /* No selector matches a resolver on the node or of the cloud, and its address depends on the cluster. */}}
    {{- $resolvers := .Values.networkPolicy.dnsTo }}
    {{- if or $resolvers (and (kindIs "invalid" $resolvers) .Values.networkPolicy.egressPorts) }}
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
      {{- with $resolvers }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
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
