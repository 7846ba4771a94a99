effects:
- after start:
    Namespace default:
    - apply configmaps default/hello:
        apiVersion: v1
        data:
          greeting: hello, default
        kind: ConfigMap
        metadata:
          name: hello
          namespace: default
    Namespace kube-node-lease:
    - apply configmaps kube-node-lease/hello:
        apiVersion: v1
        data:
          greeting: hello, kube-node-lease
        kind: ConfigMap
        metadata:
          name: hello
          namespace: kube-node-lease
    Namespace kube-public:
    - apply configmaps kube-public/hello:
        apiVersion: v1
        data:
          greeting: hello, kube-public
        kind: ConfigMap
        metadata:
          name: hello
          namespace: kube-public
    Namespace kube-system:
    - apply configmaps kube-system/hello:
        apiVersion: v1
        data:
          greeting: hello, kube-system
        kind: ConfigMap
        metadata:
          name: hello
          namespace: kube-system
    Namespace shop:
    - apply configmaps shop/hello:
        apiVersion: v1
        data:
          greeting: hello, shop
        kind: ConfigMap
        metadata:
          name: hello
          namespace: shop
end:
  objects:
    ConfigMap:
    - default/hello
    - kube-node-lease/hello
    - kube-public/hello
    - kube-system/hello
    - shop/hello
