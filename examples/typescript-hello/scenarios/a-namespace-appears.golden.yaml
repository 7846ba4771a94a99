end:
  config: {}
  events: []
  objects:
  - apiVersion: v1
    data:
      greeting: hello, default
    kind: ConfigMap
    metadata:
      name: hello
      namespace: default
  - apiVersion: v1
    data:
      greeting: hello, kube-node-lease
    kind: ConfigMap
    metadata:
      name: hello
      namespace: kube-node-lease
  - apiVersion: v1
    data:
      greeting: hello, kube-public
    kind: ConfigMap
    metadata:
      name: hello
      namespace: kube-public
  - apiVersion: v1
    data:
      greeting: hello, kube-system
    kind: ConfigMap
    metadata:
      name: hello
      namespace: kube-system
  - apiVersion: v1
    data:
      greeting: hello, shop
    kind: ConfigMap
    metadata:
      name: hello
      namespace: shop
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - body:
        apiVersion: v1
        data:
          greeting: hello, default
        kind: ConfigMap
        metadata:
          name: hello
          namespace: default
      kubernetes: apply configmaps default/hello
      name: hello
  ends:
  - succeeded
  objects:
  - Added default
- calls:
  - attempt: 1
    phase: root
    requests:
    - body:
        apiVersion: v1
        data:
          greeting: hello, kube-node-lease
        kind: ConfigMap
        metadata:
          name: hello
          namespace: kube-node-lease
      kubernetes: apply configmaps kube-node-lease/hello
      name: hello
  ends:
  - succeeded
  objects:
  - Added kube-node-lease
- calls:
  - attempt: 1
    phase: root
    requests:
    - body:
        apiVersion: v1
        data:
          greeting: hello, kube-public
        kind: ConfigMap
        metadata:
          name: hello
          namespace: kube-public
      kubernetes: apply configmaps kube-public/hello
      name: hello
  ends:
  - succeeded
  objects:
  - Added kube-public
- calls:
  - attempt: 1
    phase: root
    requests:
    - body:
        apiVersion: v1
        data:
          greeting: hello, kube-system
        kind: ConfigMap
        metadata:
          name: hello
          namespace: kube-system
      kubernetes: apply configmaps kube-system/hello
      name: hello
  ends:
  - succeeded
  objects:
  - Added kube-system
- calls:
  - attempt: 1
    phase: root
    requests:
    - body:
        apiVersion: v1
        data:
          greeting: hello, shop
        kind: ConfigMap
        metadata:
          name: hello
          namespace: shop
      kubernetes: apply configmaps shop/hello
      name: hello
  ends:
  - succeeded
  objects:
  - Added shop
