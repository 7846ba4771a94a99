end:
  config: {}
  events: []
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    desired:
      entries:
      - name: page
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-page
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/books
- calls: []
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted default/books
