end:
  config: {}
  events:
  - "RunFailed: ResourcePermission: exceeded quota"
  objects:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: copy
      namespace: default
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - body:
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: copy
          namespace: default
      kubernetes: apply configmaps default/copy
      name: copy
  ends:
  - "failed permanently at attempt 1: ResourcePermission: exceeded quota"
  objects:
  - Added default/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - body:
        apiVersion: v1
        kind: ConfigMap
        metadata:
          name: copy
          namespace: default
      kubernetes: apply configmaps default/copy
      name: copy
  ends:
  - succeeded
  objects:
  - Resync default/web
