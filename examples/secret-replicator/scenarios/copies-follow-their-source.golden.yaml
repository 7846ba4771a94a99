end:
  config: {}
  events:
  - "NameTaken: own has its own Secret of this name"
  objects:
  - apiVersion: v1
    data:
      password: c2Vjb25k
    kind: Secret
    metadata:
      labels:
        example.com/replicated-from: shared
      name: registry
      namespace: blog
    type: Opaque
  secrets: []
runs:
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team
      name: read#namespaces / a6862470
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=old
      kubernetes: list secrets
      name: read#secrets / ca232b99
    requests: []
  - attempt: 1
    phase: replicate
    requests:
    - body:
        data: {}
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      kubernetes: apply secrets own/old
      name: own
    - body:
        data: {}
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      kubernetes: apply secrets shop/old
      name: shop
  ends:
  - succeeded
  objects:
  - Added shared/old
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      kubernetes: apply secrets shop/registry
      name: shop
  ends:
  - succeeded
  objects:
  - Added shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets shop/registry
      name: shop
  ends:
  - succeeded
  objects:
  - Resync shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team
      name: read#namespaces / a6862470
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=old
      kubernetes: list secrets
      name: read#secrets / ca232b99
    requests: []
  - attempt: 1
    phase: replicate
    requests:
    - body:
        data: {}
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets own/old
      name: own
    - body:
        data: {}
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets shop/old
      name: shop
  ends:
  - succeeded
  objects:
  - Resync shared/old
- calls:
  - again: at once
    attempt: 1
    phase: cleanup
    reads:
    - fieldSelector: metadata.name=old
      kubernetes: list secrets
      name: read#secrets / ca232b99
    requests: []
  - attempt: 1
    phase: cleanup
    requests:
    - kubernetes: delete secrets own/old
      name: own
    - kubernetes: delete secrets shop/old
      name: shop
  chain: deletion
  ends:
  - succeeded
  objects:
  - Deleted shared/old
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      kubernetes: apply secrets blog/registry
      name: blog
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets shop/registry
      name: shop
  ends:
  - succeeded
  objects:
  - Resync shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets blog/registry
      name: blog
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets shop/registry
      name: shop
  ends:
  - succeeded
  objects:
  - Resync shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets blog/registry
      name: blog
    - kubernetes: delete secrets shop/registry
      name: shop
  ends:
  - succeeded
  objects:
  - Resync shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: Zmlyc3Q=
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets blog/registry
      name: blog
  ends:
  - succeeded
  objects:
  - Resync shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: c2Vjb25k
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets blog/registry
      name: blog
  ends:
  - succeeded
  objects:
  - Modified shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: c2Vjb25k
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets blog/registry
      name: blog
  ends:
  - succeeded
  objects:
  - Resync shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: c2Vjb25k
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets blog/registry
      name: blog
  ends:
  - succeeded
  objects:
  - Resync shared/registry
- calls:
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: status.phase=Active
      kubernetes: list namespaces
      labelSelector: team=web
      name: read#namespaces / c2a19aad
    requests: []
  - again: at once
    attempt: 1
    phase: replicate
    reads:
    - fieldSelector: metadata.name=registry
      kubernetes: list secrets
      name: read#secrets / fdac3793
    requests: []
  - attempt: 1
    events:
    - NameTaken: own has its own Secret of this name
    phase: replicate
    requests:
    - body:
        data:
          password: c2Vjb25k
        metadata:
          labels:
            example.com/replicated-from: shared
        type: Opaque
      force: true
      kubernetes: apply secrets blog/registry
      name: blog
  ends:
  - succeeded
  objects:
  - Resync shared/registry
