end:
  config:
    basic/limits: "10"
  events:
  - "DriftRepaired: config-store key basic/limits was repaired after an external change: the store does not record the writer"
  - "DriftRepaired: secret-store secret password was repaired after an external change: the store does not record the writer"
  - "DriftRepaired: secret-store secret token was repaired after an external change: the store does not record the writer"
  objects:
  - apiVersion: v1
    data:
      greeting: hello
    kind: ConfigMap
    metadata:
      name: books-page
      namespace: default
  secrets:
  - password
  - token
  sets:
  - members: []
    objects: 4
    owner: ConfigMap default/books
    ownerGeneration: 0
    ready: 4
    state: Ready
    waitingFor: ""
runs:
- calls:
  - attempt: 1
    desired:
      entries:
      - dependsOn:
        - token
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - dependsOn:
        - password
        - limits
        name: token
        onExisting: adopt
        secret: token
        value: given by the handler
      - name: password
        secret: password
      - config:
          put basic limits: "10"
        name: limits
        onExisting: adopt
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
        - token
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - dependsOn:
        - password
        - limits
        name: token
        onExisting: adopt
        secret: token
        value: given by the handler
      - name: password
        secret: password
      - config:
          put basic limits: "10"
        name: limits
        onExisting: adopt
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
        - token
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - dependsOn:
        - password
        - limits
        name: token
        onExisting: adopt
        secret: token
        value: given by the handler
      - name: password
        secret: password
      - config:
          put basic limits: "10"
        name: limits
        onExisting: adopt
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
        - token
        name: page
        object:
          apiVersion: v1
          data:
            greeting: hello
          kind: ConfigMap
          metadata:
            name: books-page
      - dependsOn:
        - password
        - limits
        name: token
        onExisting: adopt
        secret: token
        value: given by the handler
      - name: password
        secret: password
      - config:
          put basic limits: "10"
        name: limits
        onExisting: adopt
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/books
