apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata:
  name: move-to-vpc
spec:
  watch:
    apiVersion: network.example.org/v1
    kind: MoveToVpc
  module: {file: move_to_vpc.wasm}
  # The cloud's endpoint, the polling interval for operations, and how many network interfaces to request when there are too few.
  parameters: {endpoint: "https://api.cloud.example.org", pollMilliseconds: 2000, interfaceQuota: 200}
  machine:
    requeueAfter: 1m
    initialPhase: Initializing
    phases:
      - name: Initializing
        description: Initialization
        handler: initialize
        retry: {threshold: 5}
        onDone: PreFlight
        onError: InitializeFailed
      - name: PreFlight
        description: Precheck
        view: CheckList
        retry: {threshold: 5}
        onDone: InFlight
        onError: PreFailed
        parallel:
          - name: prechkAccount
            description: Account checks
            parallel:
              - {handler: prechkSecretAppId, description: The access key belongs to the account}
          - name: prechkInstance
            description: Instance checks
            parallel:
              - {handler: prechkInsStateRunning, description: All instances exist and run}
              - {handler: prechkInsInSrcVpc, description: All instances are in the source network}
          - name: prechkNetwork
            description: Network checks
            parallel:
              - {handler: prechkVpcAppId, description: Both networks belong to the account}
              - {handler: prechkCIDR, description: The networks have matching subnets}
              - {handler: prechkIPsNotOccupied, description: No address is taken in the target network}
      - name: InFlight
        description: Move
        view: ObjectDetail
        retry: {threshold: 5, delay: 10s}
        onDone: Succeeded
        onError: InFlightFailed
        serial:
          - {handler: pause, description: Confirmation}
          - {handler: cloneENIs, description: Clone network interfaces, timeout: 30m}
          - {handler: detachENIs, description: Detach network interfaces, timeout: 30m}
          - {handler: migrateInstances, description: Change the network of the instances, timeout: 1h}
          - {handler: attachENIs, description: Attach network interfaces, timeout: 30m}
          - {handler: unbindEIPs, description: Unbind public addresses, timeout: 30m}
          # The public address service executes every request that it receives, even a duplicate.
          - {handler: bindEIPs, description: Bind public addresses, once: true}
      - {name: Succeeded, terminal: true}
      - {name: InitializeFailed, terminal: true}
      - {name: PreFailed, terminal: true}
      # The move is partly done. A person must fix the problem and resume the move.
      - {name: InFlightFailed, stable: true}
    errorCodes:
      AuthFailure:
        guidance: |
          The cloud does not accept the access key. Put the valid key into the secret that `spec.secretKey` names, then resume. If the
          move has not started, create the object again instead.
      AddressInUse:
        guidance: |
          A private address was taken in the target network after the check. Free it in the console, then resume.
      AddressBound:
        guidance: |
          A public address is already bound elsewhere. Check its binding in the console, then resume. An address that is already bound to
          its new network interface stays unchanged.
      QuotaExceeded: {action: Remediate, handler: raiseQuota, attempts: 2}
  capabilities:
    secretstore:
      - {names: ["cloud-*"], verbs: [get]}
    http:
      - {hosts: [api.cloud.example.org], methods: [GET, POST]}
