effects:
- after start:
    MyKind default/web:
    - set:
        entries:
          deployment:
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: web
              namespace: default
            spec:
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
          service:
            dependsOn:
            - deployment
            object:
              apiVersion: v1
              kind: Service
              metadata:
                name: web
                namespace: default
              spec:
                ports:
                - port: 80
                selector:
                  app: web
end:
  objects:
    Deployment:
    - default/web
    Service:
    - default/web
  sets:
  - MyKind default/web is Ready
