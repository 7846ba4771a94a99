effects:
- after start:
    App default/old:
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
              template:
                metadata:
                  labels:
                    app: old
                spec:
                  containers:
                  - image: nginx:1
                    name: app
    - status:
        conditions:
        - lastTransitionTime: "2026-01-31T08:00:00Z"
          message: ""
          observedGeneration: 1
          reason: Waiting
          status: "False"
          type: Available
    - put basic apps.default.old: nginx:1
    App default/web:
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
              template:
                metadata:
                  labels:
                    app: web
                spec:
                  containers:
                  - image: nginx:1
                    name: app
    - status:
        conditions:
        - lastTransitionTime: "2026-01-31T08:00:00Z"
          message: ""
          observedGeneration: 1
          reason: Waiting
          status: "False"
          type: Available
    - put basic apps.default.web: nginx:1
- after status Deployment default/web:
    App default/web:
    - "status, changed":
        ".conditions[0].lastTransitionTime": "2026-01-31T08:00:08Z"
        ".conditions[0].reason": Running
        ".conditions[0].status": "True"
    - put basic apps.default.web: nginx:1
- after restart:
    App default/old:
    - delete basic apps.default.old
    App default/web:
    - put basic apps.default.web: nginx:1
end:
  config:
    basic/apps.default.web: nginx:1
  objects:
    Deployment:
    - default/web
  sets:
  - App default/web is Ready
