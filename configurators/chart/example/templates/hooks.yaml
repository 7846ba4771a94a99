{{- $hooks := list
  (dict "name" "prepare" "events" "pre-install,pre-upgrade" "weight" -5 "policy" "before-hook-creation,hook-succeeded")
  (dict "name" "migrate" "events" "pre-install,pre-upgrade" "weight" 5 "policy" "before-hook-creation")
  (dict "name" "announce" "events" "post-install" "weight" 0 "policy" "hook-succeeded")
  (dict "name" "export" "events" "pre-delete" "weight" 0 "policy" "hook-succeeded,hook-failed")
}}
{{- range $hooks }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ .name }}
  annotations:
    helm.sh/hook: {{ .events }}
    helm.sh/hook-weight: {{ .weight | quote }}
    helm.sh/hook-delete-policy: {{ .policy }}
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: {{ .name }}
          image: {{ include "guestbook.image" $ }}
          args: [{{ .name }}]
{{- end }}
