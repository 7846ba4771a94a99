end:
  config: {}
  events:
  - "OutcomeUnknown: the outcome of the requests of InFlight/bindEIPs is unknown, and the host may send them only once; check the server, then skip the step or resume"
  - "PhaseEntered: InFlight → InFlightFailed"
  - "PhaseEntered: InFlight → Succeeded"
  - "PhaseEntered: Initializing → PreFlight"
  - "PhaseEntered: PreFlight → InFlight"
  - "PhaseEntered: the object starts in Initializing"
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
          interfaces:
            eni-2:
              ip: "10.1.0.7"
              new: eni-9
              publicAddress: eip-1
          state: Moved
          vpcId: vpc-old
      phase: Succeeded
      state:
        InFlight:
          description: Move
          done: true
          endTime: "2026-01-31T08:01:08.000Z"
          startTime: "2026-01-31T08:01:08.000Z"
          state:
            attachENIs:
              description: Attach network interfaces
              details:
                objects:
                  ins-1: done
              done: true
              endTime: "2026-01-31T08:00:02.000Z"
              progress:
                message: 1 of 1
                percent: 100
              startTime: "2026-01-31T08:00:02.000Z"
            bindEIPs:
              description: Bind public addresses
              details:
                objects: {}
              done: true
              endTime: "2026-01-31T08:01:08.000Z"
              progress:
                message: 0 of 0
                percent: 100
              startTime: "2026-01-31T08:01:08.000Z"
            cloneENIs:
              description: Clone network interfaces
              details:
                objects:
                  eni-2: done
              done: true
              endTime: "2026-01-31T08:00:02.000Z"
              progress:
                message: 1 of 1
                percent: 100
              startTime: "2026-01-31T08:00:00.000Z"
            detachENIs:
              description: Detach network interfaces
              details:
                objects:
                  eni-2: done
              done: true
              endTime: "2026-01-31T08:00:02.000Z"
              progress:
                message: 1 of 1
                percent: 100
              startTime: "2026-01-31T08:00:02.000Z"
            migrateInstances:
              description: Change the network of the instances
              details:
                objects:
                  ins-1: done
              done: true
              endTime: "2026-01-31T08:00:02.000Z"
              progress:
                message: 1 of 1
                percent: 100
              startTime: "2026-01-31T08:00:02.000Z"
            pause:
              description: Confirmation
              done: true
              endTime: "2026-01-31T08:00:00.000Z"
              progress:
                message: approved
                percent: 100
              startTime: "2026-01-31T08:00:00.000Z"
            unbindEIPs:
              description: Unbind public addresses
              details:
                objects:
                  eip-1: done
              done: true
              endTime: "2026-01-31T08:00:02.000Z"
              progress:
                message: 1 of 1
                percent: 100
              startTime: "2026-01-31T08:00:02.000Z"
          view: ObjectDetail
          visit: 3
        Initializing:
          description: Initialization
          done: true
          endTime: "2026-01-31T08:00:00.000Z"
          startTime: "2026-01-31T08:00:00.000Z"
          visit: 1
        PreFlight:
          description: Precheck
          done: true
          endTime: "2026-01-31T08:00:00.000Z"
          startTime: "2026-01-31T08:00:00.000Z"
          state:
            prechkAccount:
              description: Account checks
              done: true
              endTime: "2026-01-31T08:00:00.000Z"
              startTime: "2026-01-31T08:00:00.000Z"
              state:
                prechkSecretAppId:
                  description: The access key belongs to the account
                  done: true
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
            prechkInstance:
              description: Instance checks
              done: true
              endTime: "2026-01-31T08:00:00.000Z"
              startTime: "2026-01-31T08:00:00.000Z"
              state:
                prechkInsInSrcVpc:
                  description: All instances are in the source network
                  done: true
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
                prechkInsStateRunning:
                  description: All instances exist and run
                  done: true
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
            prechkNetwork:
              description: Network checks
              done: true
              endTime: "2026-01-31T08:00:00.000Z"
              startTime: "2026-01-31T08:00:00.000Z"
              state:
                prechkCIDR:
                  description: The networks have matching subnets
                  done: true
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
                prechkIPsNotOccupied:
                  description: No address is taken in the target network
                  done: true
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
                prechkVpcAppId:
                  description: Both networks belong to the account
                  done: true
                  endTime: "2026-01-31T08:00:00.000Z"
                  startTime: "2026-01-31T08:00:00.000Z"
          view: CheckList
          visit: 2
      subnets:
        old-a:
          cidr: 10.0.1.0/24
          dstSubnetId: new-a
          zone: north-1
      uin: "1"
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
      subnets:
        old-a:
          cidr: 10.0.1.0/24
          dstSubnetId: new-a
          zone: north-1
      uin: "1"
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
    node: PreFlight/prechkAccount/prechkSecretAppId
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
- calls:
  - attempt: 1
    cause: again
    entry: 3
    node: PreFlight/prechkNetwork/prechkCIDR
    phase: PreFlight
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: entered
    entry: 1
    node: InFlight/pause
    phase: InFlight
    progress: "100 %: approved"
    requests: []
    statuses:
    - confirmed: false
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: InFlight/cloneENIs
    phase: InFlight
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
    node: InFlight/cloneENIs
    phase: InFlight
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
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/instances?vpc=vpc-old
      name: query/2
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    data:
      objects:
        eni-2:
          requested: 0
      plan:
        moves:
        - instance: ins-1
          interfaces:
          - old: eni-2
            publicAddress: eip-1
            subnet: new-a
          subnet: new-a
    details:
      objects:
        eni-2: requested
    entry: 3
    node: InFlight/cloneENIs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
    - body: "{\"ip\":null,\"subnetId\":\"new-a\"}"
      headers:
        configurator-repeatable: "true"
        content-type: application/json
        idempotency-key: 77cdc072c422a57ee42448d092901753/InFlight/cloneENIs/eni-2/0
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: POST https://api.cloud.example.org/interfaces
      name: eni-2
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - again: after 2s
    attempt: 1
    cause: again
    data:
      objects:
        eni-2:
          running:
            failures: 0
            operation: op-1
            percent: 0
      plan:
        moves:
        - instance: ins-1
          interfaces:
          - old: eni-2
            publicAddress: eip-1
            subnet: new-a
          subnet: new-a
    details:
      objects:
        eni-2: 0 %
    entry: 4
    node: InFlight/cloneENIs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/operations/op-1
      name: eni-2
  ends:
  - succeeded
  objects:
  - Added default/web
- calls:
  - attempt: 1
    cause: again
    data:
      objects:
        eni-2:
          done:
            id: eni-9
            ip: "10.1.0.7"
      plan:
        moves:
        - instance: ins-1
          interfaces:
          - old: eni-2
            publicAddress: eip-1
            subnet: new-a
          subnet: new-a
    details:
      objects:
        eni-2: done
    entry: 5
    node: InFlight/cloneENIs
    output:
      moves:
      - instance: ins-1
        interfaces:
        - ip: "10.1.0.7"
          new: eni-9
          old: eni-2
          publicAddress: eip-1
          subnet: new-a
        subnet: new-a
    phase: InFlight
    progress: "100 %: 1 of 1"
    requests: []
    statuses:
    - instances:
        ins-1:
          interfaces:
            eni-2:
              ip: "10.1.0.7"
              new: eni-9
              publicAddress: eip-1
          state: Cloned
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    data:
      objects:
        eni-2:
          requested: 0
    details:
      objects:
        eni-2: requested
    entry: 1
    node: InFlight/detachENIs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    data:
      objects:
        eni-2:
          requested: 0
    details:
      objects:
        eni-2: requested
    entry: 2
    node: InFlight/detachENIs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
    - body: "{}"
      headers:
        configurator-repeatable: "true"
        content-type: application/json
        idempotency-key: 77cdc072c422a57ee42448d092901753/InFlight/detachENIs/eni-2/0
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: POST https://api.cloud.example.org/interfaces/eni-2/detach
      name: eni-2
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    cause: again
    data:
      objects:
        eni-2:
          done: null
    details:
      objects:
        eni-2: done
    entry: 3
    node: InFlight/detachENIs
    phase: InFlight
    progress: "100 %: 1 of 1"
    requests: []
    statuses:
    - instances:
        ins-1:
          state: Detached
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    data:
      objects:
        ins-1:
          requested: 0
    details:
      objects:
        ins-1: requested
    entry: 1
    node: InFlight/migrateInstances
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    data:
      objects:
        ins-1:
          requested: 0
    details:
      objects:
        ins-1: requested
    entry: 2
    node: InFlight/migrateInstances
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
    - body: "{\"ip\":null,\"subnetId\":\"new-a\",\"vpcId\":\"vpc-new\"}"
      headers:
        configurator-repeatable: "true"
        content-type: application/json
        idempotency-key: 77cdc072c422a57ee42448d092901753/InFlight/migrateInstances/ins-1/0
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: POST https://api.cloud.example.org/instances/ins-1/migrate
      name: ins-1
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    cause: again
    data:
      objects:
        ins-1:
          done: null
    details:
      objects:
        ins-1: done
    entry: 3
    node: InFlight/migrateInstances
    phase: InFlight
    progress: "100 %: 1 of 1"
    requests: []
    statuses:
    - instances:
        ins-1:
          state: Migrated
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    data:
      objects:
        ins-1:
          requested: 0
    details:
      objects:
        ins-1: requested
    entry: 1
    node: InFlight/attachENIs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    data:
      objects:
        ins-1:
          requested: 0
    details:
      objects:
        ins-1: requested
    entry: 2
    node: InFlight/attachENIs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
    - body: "{\"instanceId\":\"ins-1\",\"interfaceIds\":[\"eni-9\"]}"
      headers:
        configurator-repeatable: "true"
        content-type: application/json
        idempotency-key: 77cdc072c422a57ee42448d092901753/InFlight/attachENIs/ins-1/0
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: POST https://api.cloud.example.org/attachments
      name: ins-1
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    cause: again
    data:
      objects:
        ins-1:
          done: null
    details:
      objects:
        ins-1: done
    entry: 3
    node: InFlight/attachENIs
    phase: InFlight
    progress: "100 %: 1 of 1"
    requests: []
    statuses:
    - instances:
        ins-1:
          state: Attached
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    data:
      objects:
        eip-1:
          requested: 0
    details:
      objects:
        eip-1: requested
    entry: 1
    node: InFlight/unbindEIPs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    data:
      objects:
        eip-1:
          requested: 0
    details:
      objects:
        eip-1: requested
    entry: 2
    node: InFlight/unbindEIPs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
    - body: "{}"
      headers:
        configurator-repeatable: "true"
        content-type: application/json
        idempotency-key: 77cdc072c422a57ee42448d092901753/InFlight/unbindEIPs/eip-1/0
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: POST https://api.cloud.example.org/addresses/eip-1/unbind
      name: eip-1
      onError: CatchError
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    cause: again
    data:
      objects:
        eip-1:
          done: null
    details:
      objects:
        eip-1: done
    entry: 3
    node: InFlight/unbindEIPs
    phase: InFlight
    progress: "100 %: 1 of 1"
    requests: []
    statuses:
    - instances:
        ins-1:
          state: Unbound
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: entered
    entry: 1
    node: InFlight/bindEIPs
    phase: InFlight
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 2
    node: InFlight/bindEIPs
    phase: InFlight
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/instances?ids=ins-1
      name: query/0
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    data:
      objects:
        eip-1:
          requested: 0
      plan:
        moves:
        - instance: ins-1
          interfaces:
          - ip: "10.1.0.7"
            new: eni-9
            old: eni-2
            publicAddress: eip-1
            subnet: new-a
          subnet: new-a
    details:
      objects:
        eip-1: requested
    entry: 3
    node: InFlight/bindEIPs
    phase: InFlight
    progress: "0 %: 0 of 1"
    requests:
    - name: key
      secret: get cloud-key
    - body: "{\"interfaceId\":\"eni-9\"}"
      headers:
        content-type: application/json
        idempotency-key: 77cdc072c422a57ee42448d092901753/InFlight/bindEIPs/eip-1/0
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: POST https://api.cloud.example.org/addresses/eip-1/bind
      name: eip-1
      onError: CatchError
  ends:
  - "failed permanently at attempt 1: HttpUnavailable: the connection broke off"
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: recovered
    entry: 3
    node: InFlight/bindEIPs
    phase: InFlight
    requests:
    - name: key
      secret: get cloud-key
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - again: at once
    attempt: 1
    cause: again
    entry: 4
    node: InFlight/bindEIPs
    phase: InFlight
    requests:
    - name: key
      secret: get cloud-key
    - headers:
        x-secret-id: AKID
        x-secret-key: "[redacted]"
      http: GET https://api.cloud.example.org/instances?ids=ins-1
      name: query/0
  ends:
  - succeeded
  objects:
  - Resync default/web
- calls:
  - attempt: 1
    cause: again
    data:
      objects: {}
      plan:
        moves:
        - instance: ins-1
          interfaces:
          - ip: "10.1.0.7"
            new: eni-9
            old: eni-2
            subnet: new-a
          subnet: new-a
    details:
      objects: {}
    entry: 5
    node: InFlight/bindEIPs
    phase: InFlight
    progress: "100 %: 0 of 0"
    requests: []
    statuses:
    - instances:
        ins-1:
          state: Moved
  ends:
  - succeeded
  objects:
  - Resync default/web
