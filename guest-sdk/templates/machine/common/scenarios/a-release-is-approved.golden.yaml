end:
  config: {}
  events:
  - "PhaseEntered: Releasing → Released"
  - "PhaseEntered: the object starts in Releasing"
  objects:
  - apiVersion: v1
    data:
      version: "1.4.0"
    kind: ConfigMap
    metadata:
      name: web-live
      namespace: default
  - apiVersion: v1
    data:
      version: "1.4.0"
    kind: ConfigMap
    metadata:
      name: web-staging
      namespace: default
  - apiVersion: example.org/v1
    kind: Release
    metadata:
      name: web
      namespace: default
    spec:
      version: "1.4.0"
    status:
      conditions:
      - lastTransitionTime: "2026-01-31T09:00:08Z"
        message: ""
        reason: Succeeded
        status: "True"
        type: Ready
      - lastTransitionTime: "2026-01-31T09:00:08Z"
        message: ""
        reason: Succeeded
        status: "False"
        type: Reconciling
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        reason: Succeeded
        status: "False"
        type: Stalled
      observedGeneration: 1
      phase: Released
      state:
        Releasing:
          done: true
          endTime: "2026-01-31T09:00:08.000Z"
          startTime: "2026-01-31T08:00:00.000Z"
          state:
            approve:
              done: true
              endTime: "2026-01-31T09:00:08.000Z"
              startTime: "2026-01-31T08:00:00.000Z"
            publish:
              done: true
              endTime: "2026-01-31T09:00:08.000Z"
              startTime: "2026-01-31T09:00:08.000Z"
            stage:
              done: true
              endTime: "2026-01-31T08:00:00.000Z"
              startTime: "2026-01-31T08:00:00.000Z"
          visit: 1
  secrets: []
runs:
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Releasing/stage
    phase: Releasing
    requests:
    - body:
        apiVersion: v1
        data:
          version: "1.4.0"
        kind: ConfigMap
        metadata:
          name: web-staging
          namespace: default
      kubernetes: apply configmaps default/web-staging
      name: deploy
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Releasing/approve
    phase: Releasing
    requests: []
    wait:
      after: null
      objects: []
      signals:
      - approved
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: signal approved
    entry: 2
    node: Releasing/approve
    phase: Releasing
    requests: []
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: Releasing/publish
    phase: Releasing
    requests:
    - body:
        apiVersion: v1
        data:
          version: "1.4.0"
        kind: ConfigMap
        metadata:
          name: web-live
          namespace: default
      kubernetes: apply configmaps default/web-live
      name: deploy
  ends:
  - succeeded
  objects:
  - Resync default/web
