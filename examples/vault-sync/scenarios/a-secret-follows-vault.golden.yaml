end:
  config: {}
  events: []
  objects:
  - apiVersion: v1
    data:
      password: c2Vjb25k
    kind: Secret
    metadata:
      name: db
      namespace: default
      ownerReferences:
      - apiVersion: example.com/v1
        controller: true
        kind: VaultSecret
        name: db
    type: Opaque
  secrets: []
runs:
- calls:
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - name: read#secret apps/db
      secret: get apps/db
    requests: []
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - kubernetes: get secrets default/db
      name: read#secrets default/db
    requests: []
  - again: after 60s
    attempt: 1
    phase: sync
    requests:
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          ownerReferences:
          - apiVersion: example.com/v1
            controller: true
            kind: VaultSecret
            name: db
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
      kubernetes: apply secrets default/db
      name: secret
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        observedGeneration: 1
        reason: Synced
        status: "True"
        type: Ready
  ends:
  - succeeded
  objects:
  - Added default/db
- calls:
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - name: read#secret apps/db
      secret: get apps/db
    requests: []
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - kubernetes: get secrets default/db
      name: read#secrets default/db
    requests: []
  - again: after 60s
    attempt: 1
    phase: sync
    requests:
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          ownerReferences:
          - apiVersion: example.com/v1
            controller: true
            kind: VaultSecret
            name: db
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
      force: true
      kubernetes: apply secrets default/db
      name: secret
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        observedGeneration: 1
        reason: Synced
        status: "True"
        type: Ready
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - name: read#secret apps/db
      secret: get apps/db
    requests: []
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - kubernetes: get secrets default/db
      name: read#secrets default/db
    requests: []
  - again: after 60s
    attempt: 1
    phase: sync
    requests:
    - body:
        data:
          password: "[redacted]"
        metadata:
          ownerReferences:
          - apiVersion: example.com/v1
            controller: true
            kind: VaultSecret
            name: db
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
      force: true
      kubernetes: apply secrets default/db
      name: secret
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        observedGeneration: 1
        reason: Synced
        status: "True"
        type: Ready
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - name: read#secret apps/db
      secret: get apps/db
    requests: []
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - kubernetes: get secrets default/db
      name: read#secrets default/db
    requests: []
  - again: after 60s
    attempt: 1
    phase: sync
    requests:
    - body:
        data:
          password: "[redacted]"
        metadata:
          ownerReferences:
          - apiVersion: example.com/v1
            controller: true
            kind: VaultSecret
            name: db
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
      force: true
      kubernetes: apply secrets default/db
      name: secret
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:00:00Z"
        message: ""
        observedGeneration: 1
        reason: Synced
        status: "True"
        type: Ready
  ends:
  - succeeded
  objects:
  - Resync default/db
- calls:
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - name: read#secret apps/db
      secret: get apps/db
    requests: []
  - again: at once
    attempt: 1
    phase: sync
    reads:
    - kubernetes: get secrets default/db
      name: read#secrets default/db
    requests: []
  - again: after 60s
    attempt: 1
    phase: sync
    requests: []
    statuses:
    - conditions:
      - lastTransitionTime: "2026-01-31T08:02:00Z"
        message: ""
        observedGeneration: 1
        reason: NotInVault
        status: "False"
        type: Ready
  ends:
  - succeeded
  objects:
  - Resync default/db
