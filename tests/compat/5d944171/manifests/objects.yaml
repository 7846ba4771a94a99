apiVersion: v1
kind: ConfigMap
metadata: {name: books, namespace: default, labels: {role: shop}}
data:
  set: |
    {"entries": [
      {"name": "password", "secret": "books-password"},
      {"name": "token", "secret": "books-token", "value": "token-of-spring"},
      {"name": "season", "config": ["books-season", "spring"]},
      {"name": "page", "dependsOn": ["password", "token", "season"],
       "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-page"}, "data": {"season": "spring"}}}
    ]}
---
apiVersion: example.org/v1
kind: Release
metadata: {name: books, namespace: default}
