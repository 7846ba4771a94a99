apiVersion: example.org/v1
kind: MyKind
metadata: {namespace: default, name: shop}
spec: {image: "nginx:1.27"}
