apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: example.com/v1
kind: Website
metadata: {name: store, namespace: shop}
spec: {title: Welcome}
---
apiVersion: example.com/v1
kind: Website
metadata: {name: blog, namespace: shop}
spec: {title: News}
