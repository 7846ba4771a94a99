apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: movetovpcs.network.example.org
spec:
  group: network.example.org
  scope: Namespaced
  names: {plural: movetovpcs, singular: movetovpc, kind: MoveToVpc, shortNames: [mtv]}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: From, type: string, jsonPath: .spec.srcVpcId}
        - {name: To, type: string, jsonPath: .spec.dstVpcId}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: Moves cloud instances from one private network to another.
          required: [spec]
          properties:
            spec:
              type: object
              description: The requested move. It is immutable, because completed steps depend on it.
              required: [appId, secretId, secretKey, region, srcVpcId, dstVpcId, keepIps]
              x-kubernetes-validations:
                - {rule: self == oldSelf, message: a move cannot be changed; make another}
                - {rule: self.srcVpcId != self.dstVpcId, message: the networks must not be the same}
              properties:
                appId: {type: string, minLength: 1, maxLength: 64, description: The account.}
                secretId: {type: string, minLength: 1, maxLength: 128, description: The ID of the account's access key.}
                secretKey:
                  type: string
                  description: The name of the secret in the secret store that holds the secret part of the access key.
                  pattern: ^cloud-[a-z0-9.-]{1,100}$
                region: {type: string, minLength: 1, maxLength: 64, description: The region of both networks.}
                srcVpcId: {type: string, pattern: "^vpc-[a-z0-9]{1,32}$", description: The source network.}
                dstVpcId: {type: string, pattern: "^vpc-[a-z0-9]{1,32}$", description: The target network.}
                instances:
                  type: array
                  description: The instances to move. Defaults to all instances of the source network.
                  maxItems: 100
                  items: {type: string, pattern: "^ins-[a-z0-9]{1,32}$"}
                keepIps: {type: boolean, description: Keeps the private addresses.}
                manuallyConfirm: {type: boolean, default: false, description: Requires an approval before the first change.}
                operator: {type: string, maxLength: 128, description: The person who requests the move.}
                teamName: {type: string, maxLength: 128, description: The team that requests the move.}
            status:
              type: object
              description: The progress of the move.
              properties:
                uin: {type: string, description: The owner of the access key.}
                phase: {type: string, description: The current phase.}
                reasons:
                  type: object
                  description: The errors of each phase.
                  additionalProperties: {type: string}
                instances:
                  type: object
                  description: The instances to move and their progress, by ID.
                  additionalProperties:
                    type: object
                    properties:
                      state:
                        type: string
                        enum: [Pending, Cloned, Detached, Migrated, Attached, Unbound, Moved]
                      vpcId: {type: string, description: The instance's original network.}
                      ip: {type: string, description: Its private address before the move.}
                      interfaces:
                        type: object
                        description: The replacement of each old network interface, by the old ID.
                        additionalProperties:
                          type: object
                          properties:
                            new: {type: string}
                            ip: {type: string}
                            publicAddress: {type: string}
                subnets:
                  type: object
                  description: The subnets of the source network, by ID.
                  additionalProperties:
                    type: object
                    properties:
                      cidr: {type: string}
                      zone: {type: string}
                      dstSubnetId: {type: string, description: The subnet of the target network that replaces it.}
                confirmed: {type: boolean, description: True once the move is approved.}
                state:
                  type: object
                  description: The state of the steps of each phase.
                  x-kubernetes-preserve-unknown-fields: true
                memento: {type: string, description: The sealed internal state of the host.}
