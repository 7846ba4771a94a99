effects:
- after start:
    Namespace default:
    - set:
        allowEmpty: true
        entries: {}
    Namespace kube-node-lease:
    - set:
        allowEmpty: true
        entries: {}
    Namespace kube-public:
    - set:
        allowEmpty: true
        entries: {}
    Namespace kube-system:
    - set:
        allowEmpty: true
        entries: {}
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
    - shop/hello
  sets:
  - Namespace shop is Ready
