{{- /* The output of `configurator rbac --cluster-store`, and the statuses in which a host reports the permissions that a Configurator lacks. */}}
{{- define "configurator.hostRoles" }}
- name: host
  rules:
    - {apiGroups: [""], resources: [namespaces], verbs: [get, list, watch]}
    - apiGroups: [apiextensions.k8s.io]
      resources: [customresourcedefinitions]
      resourceNames:
        - clusterconfigurators.configurator.dev
        - clusterflows.configurator.dev
        - commands.configurator.dev
        - configuratorpolicies.configurator.dev
        - configurators.configurator.dev
        - flows.configurator.dev
        - objectsets.configurator.dev
      verbs: [get]
    - {apiGroups: [configurator.dev], resources: [clusterconfigurators, clusterflows, configuratorpolicies, configurators, flows], verbs: [list, watch]}
    - {apiGroups: [configurator.dev], resources: [clusterconfigurators/status, configurators/status], verbs: [patch]}
    - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterrolebindings, clusterroles, rolebindings, roles], verbs: [list, watch]}
- name: store
  namespace: {{ include "configurator.storeNamespace" . | quote }}
  rules:
    - {apiGroups: [""], resources: [secrets], verbs: [create, delete, get, list, update, watch]}
- name: leases
  namespace: {{ (.Values.settings.sharding).namespace | default .Release.Namespace | quote }}
  rules:
    - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create, delete, get, list, patch, watch]}
- name: events
  namespace: default
  rules:
    - {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch]}
{{- end }}

{{- /* The additions of `configurator rbac --webhooks`. */}}
{{- define "configurator.webhookRoles" }}
{{- $name := include "configurator.webhooks" . }}
{{- $issued := empty .Values.webhooks.issuerRef | ternary (.Values.settings.webhooks).certificate_secret (printf "%s-webhooks-tls" $name) }}
- name: webhooks
  rules:
    - apiGroups: [admissionregistration.k8s.io]
      resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
      resourceNames: [{{ $name | quote }}]
      verbs: [create, get, list, patch, update, watch]
- name: certificate
  namespace: {{ .Release.Namespace | quote }}
  rules:
    - apiGroups: [""]
      resources: [secrets]
      resourceNames: [{{ $issued | default (printf "%s-webhooks" $name) | quote }}]
      verbs: [get, list, {{ if not $issued }}update, {{ end }}watch]
{{- end }}

{{- if .Values.rbac.create }}
{{- $roles := list }}
{{- if include "configurator.clusterStore" . }}
{{- $roles = include "configurator.hostRoles" . | fromYamlArray }}
{{- end }}
{{- if (.Values.webhooks).enabled }}
{{- $roles = concat $roles (include "configurator.webhookRoles" . | fromYamlArray) }}
{{- end }}
{{- range $roles }}
{{- $kind := empty .namespace | ternary "ClusterRole" "Role" }}
{{- /* No name of a ServiceAccount has a colon, so these names differ from those in rbac.yaml. */}}
{{- $name := printf "%s:%s" (include "configurator.name" $) .name }}
{{- $metadata := merge (dict "name" $name) (include "configurator.metadata" (list $) | fromYaml) (pick . "namespace") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  {{- toYaml .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ $name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "configurator.serviceAccount" $ | quote }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
