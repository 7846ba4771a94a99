effects:
- after start:
    MyKind default/old:
    - set:
        entries:
          deployment:
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: old
            spec:
              replicas: 2
              selector:
                matchLabels:
                  app: old
              strategy: {}
              template:
                metadata:
                  labels:
                    app: old
                spec:
                  containers:
                  - image: nginx:1
                    name: app
                    resources: {}
            status: {}
    - status:
        conditions:
        - lastTransitionTime: "2026-01-31T08:00:00Z"
          message: ""
          observedGeneration: 1
          reason: Waiting
          status: "False"
          type: Available
    - put basic mykinds.default.old: nginx:1
    MyKind default/web:
    - set:
        entries:
          deployment:
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: web
            spec:
              replicas: 1
              selector:
                matchLabels:
                  app: web
              strategy: {}
              template:
                metadata:
                  labels:
                    app: web
                spec:
                  containers:
                  - image: nginx:1
                    name: app
                    resources: {}
            status: {}
    - status:
        conditions:
        - lastTransitionTime: "2026-01-31T08:00:00Z"
          message: ""
          observedGeneration: 1
          reason: Waiting
          status: "False"
          type: Available
    - put basic mykinds.default.web: nginx:1
- after status Deployment default/web:
    MyKind default/web:
    - "status, changed":
        ".conditions[0].lastTransitionTime": "2026-01-31T08:00:08Z"
        ".conditions[0].reason": Running
        ".conditions[0].status": "True"
    - put basic mykinds.default.web: nginx:1
- after restart:
    MyKind default/old:
    - delete basic mykinds.default.old
    MyKind default/web:
    - put basic mykinds.default.web: nginx:1
end:
  config:
    basic/mykinds.default.web: nginx:1
  objects:
    Deployment:
    - default/web
  sets:
  - MyKind default/web is Ready
