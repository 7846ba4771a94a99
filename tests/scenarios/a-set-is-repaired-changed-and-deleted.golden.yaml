end:
  config: {}
  events:
  - "DriftRepaired: ConfigMap default/books-page was repaired after an external change: 1 conflict: conflict with \"scenario\": .data.greeting (Conflict)"
  objects: []
  secrets: []
runs:
- calls:
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - settings
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - name: settings
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-settings
      - dependsOn:
        - page
        name: old
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-old
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/books
- calls:
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - settings
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - name: settings
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-settings
      - dependsOn:
        - page
        name: old
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-old
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/books
- calls:
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - settings
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - name: settings
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-settings
      - dependsOn:
        - page
        name: old
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-old
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/books
- calls:
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - settings
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - name: settings
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-settings
      - dependsOn:
        - page
        name: old
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-old
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/books
- calls:
  - attempt: 1
    desired:
      entries:
      - name: page
        object:
          apiVersion: v1
          data:
            greeting: welcome
          kind: ConfigMap
          metadata:
            name: books-page
      - dependsOn:
        - page
        name: settings
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-settings
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Modified default/books
- calls:
  - attempt: 1
    desired:
      entries:
      - name: page
        object:
          apiVersion: v1
          data:
            greeting: welcome
          kind: ConfigMap
          metadata:
            name: books-page
      - dependsOn:
        - page
        name: settings
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: books-settings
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
