end:
  config: {}
  events:
  - "PhaseEntered: Initializing → PreFlight"
  - "PhaseEntered: PreFlight → PreFailed"
  - "PhaseEntered: the object starts in Initializing"
  - "StepEnded: PreFlight/prechkAccount/prechkSecretAppId failed permanently: the access key AKID belongs to the account 1250000001, not to 7"
  objects:
  - apiVersion: network.example.org/v1
    kind: MoveToVpc
    metadata:
      name: web
      namespace: default
    spec:
      appId: "7"
      dstVpcId: vpc-new
      keepIps: false
      manuallyConfirm: false
      region: north
      secretId: AKID
      secretKey: cloud-key
      srcVpcId: vpc-old
    status:
      confirmed: false
      instances:
        ins-1:
          state: Pending
          vpcId: vpc-old
      phase: PreFailed
      reasons:
        PreFlight: the access key AKID belongs to the account 1250000001, not to 7
      state:
        Initializing:
          description: Initialization
          done: true
          endTime: "2026-01-31T08:00:00.000Z"
          startTime: "2026-01-31T08:00:00.000Z"
          visit: 1
        PreFlight:
          description: Precheck
          done: false
          endTime: "2026-01-31T08:00:00.000Z"
          error: the access key AKID belongs to the account 1250000001, not to 7
          failed: true
          fatal: true
          startTime: "2026-01-31T08:00:00.000Z"
          state:
            prechkAccount:
              description: Account checks
              done: true
              endTime: "2026-01-31T08:00:00.000Z"
              error: the access key AKID belongs to the account 1250000001, not to 7
              failed: true
              fatal: true
              startTime: "2026-01-31T08:00:00.000Z"
              state:
                prechkSecretAppId:
                  description: The access key belongs to the account
                  done: true
                  endTime: "2026-01-31T08:00:00.000Z"
                  error: the access key AKID belongs to the account 1250000001, not to 7
                  failed: true
                  fatal: true
                  startTime: "2026-01-31T08:00:00.000Z"
            prechkInstance:
              description: Instance checks
              done: false
              endTime: "2026-01-31T08:00:00.000Z"
              startTime: "2026-01-31T08:00:00.000Z"
              state:
                prechkInsInSrcVpc:
                  description: All instances are in the source network
                  done: false
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
                prechkInsStateRunning:
                  description: All instances exist and run
                  done: false
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
            prechkNetwork:
              description: Network checks
              done: false
              endTime: "2026-01-31T08:00:00.000Z"
              startTime: "2026-01-31T08:00:00.000Z"
              state:
                prechkCIDR:
                  description: The networks have matching subnets
                  done: false
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
                prechkIPsNotOccupied:
                  description: No address is taken in the target network
                  done: true
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
                prechkVpcAppId:
                  description: Both networks belong to the account
                  done: false
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
          view: CheckList
          visit: 2
      subnets: {}
      uin: "100000000001"
  secrets:
  - cloud-key
runs:
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: Initializing
    phase: Initializing
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 2
    node: Initializing
    phase: Initializing
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/account
      name: query/0
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/vpcs/vpc-old
      name: query/1
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/vpcs/vpc-new
      name: query/2
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/instances?vpc=vpc-old
      name: query/3
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: again
    entry: 3
    node: Initializing
    phase: Initializing
    requests: []
    statuses:
    - confirmed: false
      instances:
        ins-1:
          ip: null
          state: Pending
          vpcId: vpc-old
      subnets: {}
      uin: "100000000001"
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: PreFlight/prechkAccount/prechkSecretAppId
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: PreFlight/prechkInstance/prechkInsStateRunning
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: PreFlight/prechkInstance/prechkInsInSrcVpc
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: PreFlight/prechkNetwork/prechkVpcAppId
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: PreFlight/prechkNetwork/prechkCIDR
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: PreFlight/prechkNetwork/prechkIPsNotOccupied
    phase: PreFlight
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 2
    node: PreFlight/prechkAccount/prechkSecretAppId
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/account
      name: query/0
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 2
    node: PreFlight/prechkInstance/prechkInsStateRunning
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/instances?vpc=vpc-old
      name: query/0
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 2
    node: PreFlight/prechkInstance/prechkInsInSrcVpc
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/instances?vpc=vpc-old
      name: query/0
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 2
    node: PreFlight/prechkNetwork/prechkVpcAppId
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/vpcs/vpc-old
      name: query/0
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/vpcs/vpc-new
      name: query/1
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 2
    node: PreFlight/prechkNetwork/prechkCIDR
    phase: PreFlight
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/vpcs/vpc-old
      name: query/0
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/vpcs/vpc-new
      name: query/1
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: again
    entry: 3
    failed: the access key AKID belongs to the account 1250000001, not to 7
    node: PreFlight/prechkAccount/prechkSecretAppId
    phase: PreFlight
    requests: []
    statuses:
    - reasons:
        PreFlight: the access key AKID belongs to the account 1250000001, not to 7
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: the access key AKID belongs to the account 1250000001, not to 7 (phase \"PreFlight/prechkAccount/prechkSecretAppId\")"
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: again
    entry: 3
    node: PreFlight/prechkInstance/prechkInsStateRunning
    phase: PreFlight
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: again
    entry: 3
    node: PreFlight/prechkInstance/prechkInsInSrcVpc
    phase: PreFlight
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: again
    entry: 3
    node: PreFlight/prechkNetwork/prechkVpcAppId
    phase: PreFlight
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/web
