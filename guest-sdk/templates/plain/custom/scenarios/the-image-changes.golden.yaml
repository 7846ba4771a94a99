effects:
- after start:
    MyKind default/shop:
    - set:
        entries:
          deployment:
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: shop
            spec:
              selector:
                matchLabels:
                  app: shop
              template:
                metadata:
                  labels:
                    app: shop
                spec:
                  containers:
                  - image: nginx:1.27
                    name: main
- after apply MyKind default/shop:
    MyKind default/shop:
    - "set, changed":
        ".entries.deployment.spec.template.spec.containers[0].image": nginx:1.28
end:
  objects:
    Deployment:
    - default/shop
  sets:
  - MyKind default/shop is Progressing
