effects:
- after start:
    MyKind default/web:
    - apply configmaps default/web-staging:
        apiVersion: v1
        data:
          version: "1.4.0"
        kind: ConfigMap
        metadata:
          name: web-staging
          namespace: default
    - wait:
        after: null
        objects: []
        signals:
        - approved
- after apply Command default/approve-web:
    MyKind default/web:
    - apply configmaps default/web-live:
        apiVersion: v1
        data:
          version: "1.4.0"
        kind: ConfigMap
        metadata:
          name: web-live
          namespace: default
end:
  events:
  - "PhaseEntered: Releasing → Released"
  - "PhaseEntered: the object starts in Releasing"
  objects:
    ConfigMap:
    - default/web-live
    - default/web-staging
    MyKind:
    - default/web
