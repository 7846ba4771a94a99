effects:
- after start:
    Website shop/blog:
    - set:
        entries:
          page:
            apiVersion: v1
            data:
              text: News
            kind: ConfigMap
            metadata:
              name: blog-page
          service:
            apiVersion: v1
            kind: Service
            metadata:
              name: blog
            spec:
              ports:
              - port: 80
              selector:
                app: blog
    Website shop/store:
    - set:
        entries:
          page:
            apiVersion: v1
            data:
              text: Welcome
            kind: ConfigMap
            metadata:
              name: store-page
          service:
            apiVersion: v1
            kind: Service
            metadata:
              name: store
            spec:
              ports:
              - port: 80
              selector:
                app: store
- after apply ConfigMap shop/notice:
    Website shop/blog:
    - "set, changed":
        .entries.page.data.text: News (closed on Monday)
    Website shop/store:
    - "set, changed":
        .entries.page.data.text: Welcome (closed on Monday)
end:
  events:
  - DriftRepaired
  objects:
    ConfigMap:
    - shop/store-page
    Service:
    - shop/store
  sets:
  - Website shop/store is Ready
