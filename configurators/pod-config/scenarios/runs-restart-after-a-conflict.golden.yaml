end:
  config:
    appconf/shop/web/region: north
    resources/pod/shop/web: "{\"uid\":\"ca5dc712-7763-48c8-91b9-23e62ed59fea\",\"value\":\"{\\\"config\\\":{\\\"region\\\":\\\"north\\\"},\\\"from\\\":{\\\"region\\\":\\\"namespace\\\"},\\\"index\\\":\\\"pods.shop.Pod.web\\\"}\"}"
    two/pods.shop.Pod.web: "{}"
    two/pods.shop.Pod.web/web: "{}"
  events:
  - "AttemptFailed: the host retries after ResourceConflict: the object has been modified"
  objects:
  - apiVersion: v1
    data:
      region: north
    kind: ConfigMap
    metadata:
      labels:
        app.kubernetes.io/managed-by: configurator
      name: web-config
      namespace: shop
      ownerReferences:
      - apiVersion: v1
        kind: Pod
        name: web
  secrets:
  - pod-shop.web
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - kubernetes: get namespaces shop
      name: namespace
      onError: CatchError
    - config: get pod shop/web
      name: entry
      onError: CatchError
  - attempt: 1
    phase: write
    requests:
    - name: config
      transaction:
      - update pod shop/web: "{\"config\":{\"region\":\"north\"},\"from\":{\"region\":\"namespace\"},\"index\":\"pods.shop.Pod.web\"}"
      - update app-conf shop/web region: north
      - update two-layers pods.shop.Pod.web web: "{}"
    - name: secret
      secret: create pod-shop.web
    - body:
        apiVersion: v1
        data:
          region: north
        kind: ConfigMap
        metadata:
          labels:
            app.kubernetes.io/managed-by: configurator
          name: web-config
          namespace: shop
          ownerReferences:
          - apiVersion: v1
            kind: Pod
            name: web
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
      kubernetes: apply configmaps shop/web-config
      name: config-map
  ends:
  - "restarted: ResourceConflict: the object has been modified"
  objects:
  - Added shop/web
- calls:
  - attempt: 2
    phase: root
    requests:
    - kubernetes: get namespaces shop
      name: namespace
      onError: CatchError
    - config: get pod shop/web
      name: entry
      onError: CatchError
  - attempt: 2
    phase: write
    requests:
    - name: secret
      secret: create pod-shop.web
    - body:
        apiVersion: v1
        data:
          region: north
        kind: ConfigMap
        metadata:
          labels:
            app.kubernetes.io/managed-by: configurator
          name: web-config
          namespace: shop
          ownerReferences:
          - apiVersion: v1
            kind: Pod
            name: web
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
      kubernetes: apply configmaps shop/web-config
      name: config-map
  ends:
  - "restarted: ResourceConflict: the object has been modified"
  objects:
  - Added shop/web
- calls:
  - attempt: 3
    phase: root
    requests:
    - kubernetes: get namespaces shop
      name: namespace
      onError: CatchError
    - config: get pod shop/web
      name: entry
      onError: CatchError
  - attempt: 3
    phase: write
    requests:
    - name: secret
      secret: create pod-shop.web
    - body:
        apiVersion: v1
        data:
          region: north
        kind: ConfigMap
        metadata:
          labels:
            app.kubernetes.io/managed-by: configurator
          name: web-config
          namespace: shop
          ownerReferences:
          - apiVersion: v1
            kind: Pod
            name: web
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
      kubernetes: apply configmaps shop/web-config
      name: config-map
  ends:
  - succeeded
  objects:
  - Added shop/web
