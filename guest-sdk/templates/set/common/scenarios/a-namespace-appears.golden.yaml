effects:
- after start:
    Namespace default:
    - set:
        entries:
          hello:
            apiVersion: v1
            data:
              greeting: hello, default
            kind: ConfigMap
            metadata:
              name: hello
    Namespace kube-node-lease:
    - set:
        entries:
          hello:
            apiVersion: v1
            data:
              greeting: hello, kube-node-lease
            kind: ConfigMap
            metadata:
              name: hello
    Namespace kube-public:
    - set:
        entries:
          hello:
            apiVersion: v1
            data:
              greeting: hello, kube-public
            kind: ConfigMap
            metadata:
              name: hello
    Namespace kube-system:
    - set:
        entries:
          hello:
            apiVersion: v1
            data:
              greeting: hello, kube-system
            kind: ConfigMap
            metadata:
              name: hello
    Namespace shop:
    - set:
        entries:
          hello:
            apiVersion: v1
            data:
              greeting: hello, ann
            kind: ConfigMap
            metadata:
              name: hello
- after apply ConfigMap shop/team:
    Namespace shop:
    - "set, changed":
        .entries.hello.data.greeting: hello, bo
end:
  objects:
    ConfigMap:
    - default/hello
    - kube-node-lease/hello
    - kube-public/hello
    - kube-system/hello
    - shop/hello
  sets:
  - Namespace default is Ready
  - Namespace kube-node-lease is Ready
  - Namespace kube-public is Ready
  - Namespace kube-system is Ready
  - Namespace shop is Ready
