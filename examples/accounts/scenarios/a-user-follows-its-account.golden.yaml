end:
  config: {}
  events:
  - "AttemptFailed: the host retries after ResourceMutation: DELETE endpoint://users: the server responded with 503"
  objects: []
  secrets: []
runs:
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    requests:
    - name: send#password
      secret: create accounts/ca5dc712-7763-48c8-91b9-23e62ed59fea
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - http: GET endpoint://users/ada
      name: read#http b75b25cb
    requests: []
  - again: at once
    attempt: 1
    phase: reconcile
    requests:
    - body: "{\"password\":\"[redacted]\",\"role\":\"reader\"}"
      headers:
        content-type: application/json
      http: POST endpoint://users/ada
      name: send#create
  - attempt: 1
    phase: reconcile
    requests:
    - body:
        metadata:
          ownerReferences:
          - apiVersion: example.com/v1
            kind: Account
            name: ada
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
        stringData:
          password: "[redacted]"
      kubernetes: apply secrets default/ada-password
      name: secret
    statuses:
    - id: 7
  ends:
  - succeeded
  objects:
  - Added default/ada
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    requests:
    - name: send#password
      secret: create accounts/ca5dc712-7763-48c8-91b9-23e62ed59fea
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - http: GET endpoint://users/ada
      name: read#http b75b25cb
    requests: []
  - again: at once
    attempt: 1
    phase: reconcile
    requests:
    - body: "{\"role\":\"admin\"}"
      headers:
        content-type: application/json
      http: PATCH endpoint://users/ada
      name: send#update
  - attempt: 1
    phase: reconcile
    requests:
    - body:
        metadata:
          ownerReferences:
          - apiVersion: example.com/v1
            kind: Account
            name: ada
            uid: ca5dc712-7763-48c8-91b9-23e62ed59fea
        stringData:
          password: "[redacted]"
      kubernetes: apply secrets default/ada-password
      name: secret
    statuses:
    - id: 7
  ends:
  - succeeded
  objects:
  - Modified default/ada
- calls:
  - again: at once
    attempt: 1
    phase: cleanup
    requests:
    - http: DELETE endpoint://users/ada
      name: send#delete
  - again: at once
    attempt: 2
    phase: cleanup
    requests:
    - http: DELETE endpoint://users/ada
      name: send#delete
  - attempt: 2
    phase: cleanup
    requests:
    - name: password
      secret: delete accounts/ca5dc712-7763-48c8-91b9-23e62ed59fea
  chain: deletion
  ends:
  - "resent: ResourceMutation: DELETE endpoint://users: the server responded with 503"
  - succeeded
  objects:
  - Deleted default/ada
