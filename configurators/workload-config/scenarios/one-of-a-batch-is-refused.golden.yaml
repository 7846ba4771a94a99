end:
  config:
    resources/workload/shop/Deployment/api: "{\"uid\":\"ca5dc712-7763-48c8-91b9-23e62ed59fea\",\"value\":\"{\\\"replicas\\\":1,\\\"serviceAccount\\\":\\\"default\\\",\\\"containers\\\":[{\\\"name\\\":\\\"api\\\",\\\"image\\\":\\\"api:1\\\",\\\"ports\\\":[],\\\"env\\\":[]}],\\\"config\\\":{\\\"level\\\":\\\"api\\\"}}\"}"
    resources/workload/shop/Deployment/db: "{\"uid\":\"75b224eb-6982-4f7e-8ad2-58e0dcccae2b\",\"value\":\"{\\\"replicas\\\":1,\\\"serviceAccount\\\":\\\"default\\\",\\\"containers\\\":[{\\\"name\\\":\\\"db\\\",\\\"image\\\":\\\"db:1\\\",\\\"ports\\\":[],\\\"env\\\":[]}],\\\"config\\\":{\\\"level\\\":\\\"db\\\"}}\"}"
    resources/workload/shop/Deployment/web: "{\"uid\":\"d1467243-cb4c-47d2-aec5-d6c09012b705\",\"value\":\"{\\\"replicas\\\":1,\\\"serviceAccount\\\":\\\"default\\\",\\\"containers\\\":[{\\\"name\\\":\\\"web\\\",\\\"image\\\":\\\"web:1\\\",\\\"ports\\\":[],\\\"env\\\":[]}],\\\"config\\\":{\\\"level\\\":\\\"web\\\"}}\"}"
  events:
  - "RunFailed: ResourceGeneric: phase \"write\": the handler returned an error: the request `namespace/shop` failed: not this one"
  - "RunFailed: ResourcePermission: not this one"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - groupBy: namespaces
      kubernetes: get namespaces shop
      name: namespace/shop
    - config: get workload Deployment shop/api
      groupBy: entries
      name: entry/shop/api
      of: shop/api
    - config: get workload Deployment shop/bad
      groupBy: entries
      name: entry/shop/bad
      of: shop/bad
    - config: get workload Deployment shop/db
      groupBy: entries
      name: entry/shop/db
      of: shop/db
    - config: get workload Deployment shop/web
      groupBy: entries
      name: entry/shop/web
      of: shop/web
  - attempt: 1
    phase: write
    requests:
    - config:
        update workload Deployment shop/api: "{\"replicas\":1,\"serviceAccount\":\"default\",\"containers\":[{\"name\":\"api\",\"image\":\"api:1\",\"ports\":[],\"env\":[]}],\"config\":{\"level\":\"api\"}}"
      name: config/shop/api
      of: shop/api
    - config:
        update workload Deployment shop/bad: "{\"replicas\":1,\"serviceAccount\":\"default\",\"containers\":[{\"name\":\"bad\",\"image\":\"bad:1\",\"ports\":[],\"env\":[]}],\"config\":{\"level\":\"bad\"}}"
      name: config/shop/bad
      of: shop/bad
    - config:
        update workload Deployment shop/db: "{\"replicas\":1,\"serviceAccount\":\"default\",\"containers\":[{\"name\":\"db\",\"image\":\"db:1\",\"ports\":[],\"env\":[]}],\"config\":{\"level\":\"db\"}}"
      name: config/shop/db
      of: shop/db
    - config:
        update workload Deployment shop/web: "{\"replicas\":1,\"serviceAccount\":\"default\",\"containers\":[{\"name\":\"web\",\"image\":\"web:1\",\"ports\":[],\"env\":[]}],\"config\":{\"level\":\"web\"}}"
      name: config/shop/web
      of: shop/web
  ends:
  - succeeded
  objects:
  - Added shop/api
  - Added shop/bad
  - Added shop/db
  - Added shop/web
- calls:
  - attempt: 1
    phase: root
    requests:
    - groupBy: namespaces
      kubernetes: get namespaces shop
      name: namespace/shop
    - config: get workload Deployment shop/bad
      groupBy: entries
      name: entry/shop/bad
      of: shop/bad
  - attempt: 1
    fault: "the handler returned an error: the request `namespace/shop` failed: not this one"
    phase: write
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: phase \"write\": the handler returned an error: the request `namespace/shop` failed: not this one"
  objects:
  - Resync shop/bad
