{{- /* Adds the rules of the second map to the first, in place. */}}
{{- define "configurator.addRules" }}
{{- $all := first . }}
{{- range $key, $value := last . }}
{{- if kindIs "map" $value }}
{{- $_ := set $all $key (get $all $key | default dict) }}
{{- include "configurator.addRules" (list (get $all $key) $value) }}
{{- else if kindIs "slice" $value }}
{{- $_ := set $all $key (concat (get $all $key | default list) $value | uniq) }}
{{- end }}
{{- end }}
{{- end }}

{{- if .Values.rbac.create }}
{{- $rbac := deepCopy .Values.rbac }}
{{- range $key, $parts := .Values }}
{{- if hasPrefix "rbac:for:" $key }}
{{- range $parts }}
{{- include "configurator.addRules" (list $rbac .) }}
{{- end }}
{{- end }}
{{- end }}
{{- $name := include "configurator.name" . }}
{{- range $name, $rules := dict $name $rbac.cluster (printf "%s-finalizers" $name) $rbac.finalizers }}
{{- with $rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
rules:
  {{- toYaml . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "configurator.serviceAccount" $ | quote }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
{{- range $namespace, $rules := $rbac.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name | quote }}
  namespace: {{ $namespace | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
rules:
  {{- toYaml $rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name | quote }}
  namespace: {{ $namespace | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "configurator.serviceAccount" $ | quote }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- range $namespace, $accounts := $rbac.serviceAccounts }}
{{- range $account, $rules := $accounts }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ printf "%s-%s" $name $account | quote }}
  namespace: {{ $namespace | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
rules:
  {{- toYaml $rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ printf "%s-%s" $name $account | quote }}
  namespace: {{ $namespace | quote }}
  {{- include "configurator.metadata" (list $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ printf "%s-%s" $name $account | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ $account | quote }}
    namespace: {{ $namespace | quote }}
{{- end }}
{{- end }}
{{- end }}
