end:
  config: {}
  events: []
  objects:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: hello
      namespace: blue
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: blue
      namespace: default
  secrets: []
  sets:
  - members: []
    objects: 2
    owner: Namespace blue
    ownerGeneration: 0
    ready: 2
    state: Ready
    waitingFor: ""
runs:
- calls:
  - attempt: 1
    desired:
      entries:
      - name: inside
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: hello
      - name: outside
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: blue
            namespace: default
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Added blue
- calls:
  - attempt: 1
    desired:
      entries:
      - name: inside
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: hello
      - name: outside
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: red
            namespace: default
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Added red
- calls: []
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted blue
- calls: []
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted red
- calls:
  - attempt: 1
    desired:
      entries:
      - name: inside
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: hello
      - name: outside
        object:
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: blue
            namespace: default
    phase: root
    requests: []
  ends:
  - succeeded
  objects:
  - Added blue
