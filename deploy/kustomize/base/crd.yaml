apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: configurators.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: Configurator
    plural: configurators
    shortNames:
    - cfgr
    singular: configurator
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.watch.kind
      name: Watches
      type: string
    - jsonPath: .status.mode
      name: Mode
      type: string
    - jsonPath: .status.module
      name: Module
      type: string
    - jsonPath: .status.counts.objects
      name: Objects
      type: integer
    - jsonPath: .status.counts.failed
      name: Failed
      type: integer
    - jsonPath: .spec.suspend
      name: Suspended
      type: boolean
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: >-
          Declares which objects of its namespace to watch, which module handles them, in
          which phases, and with which capabilities.
        properties:
          spec:
            description: >-
              Declares which objects to watch, which module handles them, in which phases,
              and with which capabilities.
            properties:
              cache:
                description: >-
                  Answers the reads of handlers from watches, and runs an object again when
                  something changes that it read.
                nullable: true
                properties:
                  dependencies:
                    description: |-
                      Runs an object again when a Kubernetes object or list changes that its last run read. Reads of stores and HTTP are not tracked.
                      Defaults to true in the short form, and otherwise to false.
                    type: boolean
                  reads:
                    description: |-
                      Makes `cached` the default of every `get` and `list`, and skips applies and status writes that would change nothing. Defaults to
                      true in the short form, and otherwise to false.
                    type: boolean
                type: object
              capabilities:
                default: {}
                description: |-
                  Rules that grant permissions to the requests of handlers, within the limits of the host's policy. The host refuses requests that no
                  rule allows.
                properties:
                  configstore:
                    description: Rules for requests to the config store.
                    items:
                      description: Grants verbs on keys of the config store.
                      properties:
                        namespaces:
                          description: |-
                            The namespaces whose partitions the rule applies to. A partition is the part of the store that belongs to one namespace. Defaults to
                            the Configurator's own partition. A ClusterConfigurator must use exact names. In a policy, `*` matches any number of characters. A
                            namespaced Configurator can name only its own namespace.
                          items:
                            type: string
                          type: array
                        prefixes:
                          description: Key prefixes, such as `resources/pod/`.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs. A `put` requires `update`.
                          items:
                            description: A verb on keys of the config store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - prefixes
                      - verbs
                      type: object
                    type: array
                  exec:
                    description: Rules for commands in containers. No other rule allows a command.
                    items:
                      description: |-
                        Grants programs in containers. In each list, `*` matches any number of characters. No rule reaches a Pod that runs as the host's
                        ServiceAccount.
                      properties:
                        containers:
                          description: >-
                            Names of containers. Defaults to all. If you limit them, each request must name
                            its container.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces of Pods. A namespaced Configurator and a ConfiguratorPolicy default to the Configurator's namespace.
                            `[SameAsObject]` means the namespace of the watched object, and is the default in the short form.
                          items:
                            type: string
                          type: array
                        pods:
                          description: Names of Pods.
                          items:
                            type: string
                          type: array
                        programs:
                          description: >-
                            Programs, as the first element of a command spells them. The rule does not
                            limit the arguments.
                          items:
                            type: string
                          type: array
                      required:
                      - pods
                      - programs
                      type: object
                    type: array
                  extension:
                    description: Rules for requests to extensions of the host.
                    items:
                      description: |-
                        Grants verbs on the targets of extensions. An extension sends requests to another kind of server. The program that embeds the host adds
                        the extensions. In each list, `*` matches any number of characters.
                      properties:
                        extensions:
                          description: Names of extensions.
                          items:
                            type: string
                          type: array
                        targets:
                          description: The allowed targets. A target is an address within the extension.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs of the extension.
                          items:
                            type: string
                          type: array
                      required:
                      - extensions
                      - targets
                      - verbs
                      type: object
                    type: array
                  http:
                    description: Rules for HTTP requests.
                    items:
                      description: Grants methods on HTTP hosts.
                      properties:
                        hosts:
                          description: >-
                            Host names, with `:port` unless the port is the default for the scheme. `*`
                            matches any number of characters.
                          items:
                            type: string
                          type: array
                        methods:
                          description: Methods, in upper case.
                          items:
                            type: string
                          type: array
                      required:
                      - hosts
                      - methods
                      type: object
                    type: array
                  kubernetes:
                    description: Rules for requests to the Kubernetes API.
                    items:
                      description: |-
                        Grants verbs on Kubernetes resources. In each list, `*` matches any number of characters, and an empty list matches nothing. Wildcards do
                        not match the API groups for RBAC, admission, certificates, CustomResourceDefinitions and configurator.dev, or subresources such as
                        `pods/exec` and `serviceaccounts/token`. Name these explicitly.
                      properties:
                        apiGroups:
                          description: API groups. "" is the core group.
                          items:
                            type: string
                          type: array
                        names:
                          description: Names of objects. Defaults to all.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces. `*` grants access to all namespaces and to cluster-scoped resources. `[SameAsObject]` grants access only
                            to the namespace of the watched object, or to the watched Namespace. It is the default in the short form.
                          items:
                            type: string
                          type: array
                        resources:
                          description: Resources, by their plural names, such as `configmaps`.
                          items:
                            type: string
                          type: array
                        subresources:
                          description: >-
                            Subresources, such as `status`. If set, the rule does not grant access to the
                            resource itself.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: |-
                            The allowed verbs. You need `watch` for the kinds in `spec.watch.related`, for the objects of desired sets, and for objects that a
                            machine waits for.
                          items:
                            description: A verb on Kubernetes resources.
                            enum:
                            - get
                            - list
                            - patch
                            - delete
                            - create
                            - replace
                            - apply
                            - watch
                            type: string
                          type: array
                      required:
                      - apiGroups
                      - resources
                      - verbs
                      type: object
                    type: array
                  secretstore:
                    description: Rules for requests to the secret store.
                    items:
                      description: Grants verbs on secrets of the secret store.
                      properties:
                        names:
                          description: Names of secrets. `*` matches any number of characters.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            The namespaces whose partitions the rule applies to. A partition is the part of the store that belongs to one namespace. Defaults to
                            the Configurator's own partition. A ClusterConfigurator must use exact names. In a policy, `*` matches any number of characters. A
                            namespaced Configurator can name only its own namespace.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs.
                          items:
                            description: A verb on secrets of the secret store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - names
                      - verbs
                      type: object
                    type: array
                type: object
              chain:
                description: A sequence of phases that each run passes through. Set either this or `machine`.
                nullable: true
                properties:
                  batch:
                    description: If set, handlers receive a batch (a list of objects) instead of a single object.
                    nullable: true
                    properties:
                      maxDelay:
                        default: 200ms
                        description: The maximum time that an object waits for other objects to join its batch.
                        pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                        type: string
                      maxSize:
                        default: 100
                        description: The maximum number of objects in a batch.
                        format: int64
                        maximum: 10000.0
                        minimum: 1.0
                        type: integer
                    type: object
                  phases:
                    description: >-
                      The phases, in order. The first phase, called the root phase, receives the
                      object, but no request results.
                    items:
                      description: A phase of a chain.
                      properties:
                        handler:
                          description: The handler of the phase. Defaults to the name of the phase.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Must be unique in the chain.
                          maxLength: 253
                          minLength: 1
                          type: string
                        pipeline:
                          description: |-
                            A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                            host executes the plan after the last handler.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                required:
                - phases
                type: object
                x-kubernetes-validations:
                - fieldPath: .phases
                  message: phase names must be unique
                  rule: self.phases.all(p, self.phases.exists_one(q, q.name == p.name))
              concurrency:
                default: 4
                description: >-
                  The maximum number of concurrent runs, and of concurrent requests within one
                  run.
                format: int64
                maximum: 1024.0
                minimum: 1.0
                type: integer
              deletion:
                description: Settings for handling the deletion of objects.
                properties:
                  by:
                    description: |-
                      The method that the host uses to detect deletions. Defaults to `Ledger`. The short form defaults to `Finalizer`, except for Pods,
                      Nodes and Namespaces.
                    enum:
                    - Ledger
                    - Finalizer
                    type: string
                  everyObject:
                    description: |-
                      If true, the deletion phases run for every watched object. Otherwise, they are certain only for an object for which a handler has
                      returned a status, a set or a request that writes. Use this for an operator that only cleans up.
                    type: boolean
                  phases:
                    default: []
                    description: >-
                      The chain of phases to run for a deleted object. If the list is empty, the host
                      runs no deletion phases.
                    items:
                      description: A phase of a chain.
                      properties:
                        handler:
                          description: The handler of the phase. Defaults to the name of the phase.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Must be unique in the chain.
                          maxLength: 253
                          minLength: 1
                          type: string
                        pipeline:
                          description: |-
                            A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                            host executes the plan after the last handler.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                  sets:
                    description: |-
                      The action to take on the desired sets when you delete the Configurator itself. A desired set consists of the members (objects, keys
                      and secrets) that the host maintains for one watched object, its owner. Defaults to `Block`, and to `Keep` in the short form.
                    enum:
                    - Block
                    - Delete
                    - Orphan
                    - Keep
                    type: string
                  timeout:
                    description: |-
                      The maximum time that a finalizer delays the deletion of an object. Without it, the host keeps trying and never gives up. It does not
                      apply to a Configurator with sets.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                type: object
              endpoints:
                description: >-
                  HTTP servers that handlers address by name. The host adds their credentials,
                  which handlers never see.
                items:
                  description: An HTTP server whose credentials the host adds.
                  properties:
                    azure:
                      description: A login to Azure.
                      nullable: true
                      properties:
                        audience:
                          description: The audience of its token. Defaults to `api://AzureADTokenExchange`.
                          nullable: true
                          type: string
                        authorityHost:
                          description: The URL of Entra ID. Defaults to `https://login.microsoftonline.com`.
                          nullable: true
                          type: string
                        ca:
                          description: The only authorities to trust for `authorityHost`.
                          nullable: true
                          properties:
                            key:
                              description: The key in the Secret. Defaults to `ca.crt`.
                              nullable: true
                              type: string
                            pem:
                              description: The certificates in PEM. Set either this or `secret`.
                              nullable: true
                              type: string
                            secret:
                              description: The Secret with the certificates in PEM.
                              nullable: true
                              properties:
                                name:
                                  description: The name.
                                  minLength: 1
                                  type: string
                                namespace:
                                  description: >-
                                    The namespace. Defaults to the Configurator's namespace. Required in a
                                    ClusterConfigurator.
                                  type: string
                              required:
                              - name
                              type: object
                          type: object
                        clientId:
                          description: >-
                            The application or the managed identity. Defaults to the ServiceAccount's
                            annotation `azure.workload.identity/client-id`.
                          nullable: true
                          type: string
                        scope:
                          description: The scope, such as `https://management.azure.com/.default`.
                          type: string
                        secret:
                          description: >-
                            The Secret with a certificate in `tls.crt` and its RSA key in `tls.key`,
                            instead of `serviceAccount`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccount:
                          description: The ServiceAccount of a workload identity.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              type: string
                            namespace:
                              description: |-
                                The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                each watched object.
                              type: string
                          required:
                          - name
                          type: object
                        tenantId:
                          description: >-
                            The tenant. Defaults to the ServiceAccount's annotation
                            `azure.workload.identity/tenant-id`.
                          nullable: true
                          type: string
                      required:
                      - scope
                      type: object
                    basicAuth:
                      description: A basic login from the keys `username` and `password` of a Secret.
                      nullable: true
                      properties:
                        secret:
                          description: The Secret. Required without `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                    ca:
                      description: The only certificate authorities to trust. Defaults to those of the system.
                      nullable: true
                      properties:
                        key:
                          description: The key in the Secret. Defaults to `ca.crt`.
                          nullable: true
                          type: string
                        pem:
                          description: The certificates in PEM. Set either this or `secret`.
                          nullable: true
                          type: string
                        secret:
                          description: The Secret with the certificates in PEM.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                    clientCertificate:
                      description: A client certificate from the keys `tls.crt` and `tls.key` of a Secret.
                      nullable: true
                      properties:
                        secret:
                          description: The Secret. Required without `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                    fromObject:
                      description: The fields of the watched object that complete the endpoint.
                      nullable: true
                      properties:
                        ca:
                          description: The path of certificate authorities in PEM. An object may omit them.
                          nullable: true
                          type: string
                        caSecret:
                          description: >-
                            The path of the name of a Secret in the object's namespace, with authorities in
                            `ca.crt`. An object may omit it.
                          nullable: true
                          type: string
                        region:
                          description: The path of the region for `sigv4`.
                          nullable: true
                          type: string
                        secret:
                          description: >-
                            The path of the name of a Secret in the object's namespace. It serves each
                            credential that names no Secret.
                          nullable: true
                          type: string
                        url:
                          description: The path of the base URL, such as `.spec.url`.
                          nullable: true
                          type: string
                      type: object
                    githubApp:
                      description: A login as a GitHub App.
                      nullable: true
                      properties:
                        apiUrl:
                          description: >-
                            The URL of the API. Defaults to `https://api.github.com`. For GitHub Enterprise
                            Server, it ends with `/api/v3`.
                          nullable: true
                          type: string
                        appId:
                          description: The ID of the app.
                          format: int64
                          minimum: 0.0
                          type: integer
                        installationId:
                          description: The ID of its installation.
                          format: int64
                          minimum: 0.0
                          type: integer
                        key:
                          description: The key in the Secret. Defaults to `private-key.pem`.
                          nullable: true
                          type: string
                        permissions:
                          additionalProperties:
                            type: string
                          description: "The permissions to which the token is limited, such as `{contents: read}`."
                          type: object
                        repositories:
                          description: The names of the repositories to which the token is limited.
                          items:
                            type: string
                          type: array
                        secret:
                          description: The Secret with the app's private key. Defaults to that of `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      required:
                      - appId
                      - installationId
                      type: object
                    google:
                      description: A login to Google Cloud.
                      nullable: true
                      properties:
                        audience:
                          description: >-
                            The audience of the ServiceAccount's token. Defaults to the provider's full
                            name, or to GKE's `PROJECT.svc.id.goog`.
                          nullable: true
                          type: string
                        ca:
                          description: The only authorities to trust for these two URLs.
                          nullable: true
                          properties:
                            key:
                              description: The key in the Secret. Defaults to `ca.crt`.
                              nullable: true
                              type: string
                            pem:
                              description: The certificates in PEM. Set either this or `secret`.
                              nullable: true
                              type: string
                            secret:
                              description: The Secret with the certificates in PEM.
                              nullable: true
                              properties:
                                name:
                                  description: The name.
                                  minLength: 1
                                  type: string
                                namespace:
                                  description: >-
                                    The namespace. Defaults to the Configurator's namespace. Required in a
                                    ClusterConfigurator.
                                  type: string
                              required:
                              - name
                              type: object
                          type: object
                        gke:
                          description: The cluster, if it is one of GKE.
                          nullable: true
                          properties:
                            cluster:
                              description: Its name.
                              type: string
                            location:
                              description: Its region or zone.
                              type: string
                            project:
                              description: The ID of its project.
                              type: string
                          required:
                          - cluster
                          - location
                          - project
                          type: object
                        iamCredentialsUrl:
                          description: >-
                            The URL of the service for impersonation. Defaults to
                            `https://iamcredentials.googleapis.com`.
                          nullable: true
                          type: string
                        impersonate:
                          description: >-
                            The address of a Google service account to act as. Defaults to the
                            ServiceAccount's annotation `iam.gke.io/gcp-service-account`.
                          nullable: true
                          type: string
                        key:
                          description: The key in the Secret. Defaults to `key.json`.
                          nullable: true
                          type: string
                        provider:
                          description: "The provider that trusts the cluster: `projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME`."
                          nullable: true
                          type: string
                        scopes:
                          description: >-
                            The scopes. Defaults to `https://www.googleapis.com/auth/cloud-platform`. For
                            other ones, a ServiceAccount must impersonate.
                          items:
                            type: string
                          type: array
                        secret:
                          description: >-
                            The Secret with the key file of a Google service account, instead of
                            `serviceAccount`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccount:
                          description: The ServiceAccount of a workload identity. It needs either `provider` or `gke`.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              type: string
                            namespace:
                              description: |-
                                The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                each watched object.
                              type: string
                          required:
                          - name
                          type: object
                        tokenUrl:
                          description: >-
                            The URL that issues the first token. Defaults to that of `sts.googleapis.com`,
                            or for a key file of `oauth2.googleapis.com`.
                          nullable: true
                          type: string
                      type: object
                    header:
                      description: >-
                        A header with a value from a Secret. An endpoint has either this or one of the
                        logins.
                      nullable: true
                      properties:
                        key:
                          description: The key in the Secret. Defaults to `token`.
                          nullable: true
                          type: string
                        name:
                          description: The name of the header. Defaults to `Authorization`.
                          nullable: true
                          type: string
                        prefix:
                          description: The text before the value, such as `Bearer` and a space.
                          maxLength: 1024
                          nullable: true
                          type: string
                        secret:
                          description: The Secret with the value. Required without `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                    headers:
                      description: Further headers with values from Secrets. They may stand beside a login.
                      items:
                        description: A header with a credential.
                        properties:
                          key:
                            description: The key in the Secret. Defaults to `token`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the header. Defaults to `Authorization`.
                            nullable: true
                            type: string
                          prefix:
                            description: The text before the value, such as `Bearer` and a space.
                            maxLength: 1024
                            nullable: true
                            type: string
                          secret:
                            description: The Secret with the value. Required without `fromObject.secret`.
                            properties:
                              name:
                                description: The name.
                                minLength: 1
                                type: string
                              namespace:
                                description: >-
                                  The namespace. Defaults to the Configurator's namespace. Required in a
                                  ClusterConfigurator.
                                type: string
                            required:
                            - name
                            type: object
                        type: object
                      maxItems: 8
                      type: array
                    idempotencyKeys:
                      description: What a server does with the header `Idempotency-Key`.
                      enum:
                      - Honored
                      - Ignored
                      nullable: true
                      type: string
                    login:
                      description: Any other login that exchanges a credential for a token.
                      nullable: true
                      properties:
                        annotations:
                          description: >-
                            Annotations of that ServiceAccount. Each replaces `{NAME}` in the paths and the
                            fields of the steps. Not valid with a Secret.
                          items:
                            type: string
                          maxItems: 8
                          type: array
                        header:
                          description: >-
                            The header that carries the last token. By default, it is a bearer token in
                            `Authorization`.
                          nullable: true
                          type: string
                        secret:
                          description: >-
                            The Secret for `signedJwt`, `secretFields` and `basicAuth`. Defaults to that of
                            `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccountToken:
                          description: A token of a ServiceAccount as the first credential.
                          nullable: true
                          properties:
                            audience:
                              description: The audience of the token. It cannot be one that the API server accepts.
                              type: string
                            serviceAccount:
                              description: The ServiceAccount. It cannot be the host's own.
                              properties:
                                name:
                                  description: The name.
                                  type: string
                                namespace:
                                  description: |-
                                    The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                    each watched object.
                                  type: string
                              required:
                              - name
                              type: object
                          required:
                          - audience
                          - serviceAccount
                          type: object
                        signedJwt:
                          description: A JWT that the host signs, as the first credential.
                          nullable: true
                          properties:
                            algorithm:
                              description: The algorithm of a JWT's signature.
                              enum:
                              - RS256
                              - PS256
                              - ES256
                              nullable: true
                              type: string
                            certificate:
                              description: >-
                                The key in the Secret with a certificate in PEM, whose digest becomes the
                                header `x5t#S256`.
                              nullable: true
                              type: string
                            claims:
                              additionalProperties:
                                type: string
                              description: >-
                                The claims. The host adds `iat` and `exp`, and beside a `sub` also `nbf` and
                                `jti`.
                              type: object
                            googleKeyFile:
                              description: >-
                                If true, `key` holds the JSON key file of a Google service account, which also
                                gives `kid` and `iss`.
                              type: boolean
                            key:
                              description: The key in the Secret with the private key in PEM. Defaults to `tls.key`.
                              nullable: true
                              type: string
                            keyId:
                              description: The header `kid`.
                              nullable: true
                              type: string
                          type: object
                        steps:
                          description: The requests, in order.
                          items:
                            description: One `POST` request of a login.
                            properties:
                              advice:
                                description: What to check if the server refuses the request. The error has this text.
                                maxLength: 1024
                                nullable: true
                                type: string
                              basicAuth:
                                description: >-
                                  If true, the request has a basic login from the keys `client_id` and
                                  `client_secret` of the Secret.
                                type: boolean
                              ca:
                                description: >-
                                  The only authorities to trust for `url`. Defaults to the endpoint's for the
                                  same host and port, and else to the system's.
                                nullable: true
                                properties:
                                  key:
                                    description: The key in the Secret. Defaults to `ca.crt`.
                                    nullable: true
                                    type: string
                                  pem:
                                    description: The certificates in PEM. Set either this or `secret`.
                                    nullable: true
                                    type: string
                                  secret:
                                    description: The Secret with the certificates in PEM.
                                    nullable: true
                                    properties:
                                      name:
                                        description: The name.
                                        minLength: 1
                                        type: string
                                      namespace:
                                        description: >-
                                          The namespace. Defaults to the Configurator's namespace. Required in a
                                          ClusterConfigurator.
                                        type: string
                                    required:
                                    - name
                                    type: object
                                type: object
                              credentialField:
                                description: >-
                                  The field that carries the first credential, or the token of the step before.
                                  By default, that is a bearer token.
                                nullable: true
                                type: string
                              expiry:
                                description: >-
                                  The path of the token's lifetime in seconds, or of the time of its end.
                                  Defaults to `.expires_in`.
                                nullable: true
                                type: string
                              form:
                                additionalProperties:
                                  type: string
                                description: The fields of a form. Without any, the body is JSON.
                                type: object
                              json:
                                description: The fields of a body in JSON.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              optional:
                                description: >-
                                  If true, the host skips this step for a ServiceAccount that lacks one of its
                                  annotations. Not valid for the first step.
                                type: boolean
                              secretFields:
                                additionalProperties:
                                  type: string
                                description: Further fields, each with the key of its value in the Secret.
                                type: object
                              token:
                                description: The path of the token in the response. Defaults to `.access_token`.
                                nullable: true
                                type: string
                              url:
                                description: The URL. `capabilities.http` must allow `POST` to its host.
                                type: string
                            required:
                            - url
                            type: object
                          maxItems: 3
                          type: array
                      type: object
                    name:
                      description: "The name in the URLs of handlers: `endpoint://NAME/PATH`."
                      type: string
                    oauth2:
                      description: A bearer token that the host obtains from a server of OAuth 2.
                      nullable: true
                      properties:
                        ca:
                          description: >-
                            The only authorities to trust for `tokenUrl`. Defaults to the endpoint's for
                            the same host and port, and else to the system's.
                          nullable: true
                          properties:
                            key:
                              description: The key in the Secret. Defaults to `ca.crt`.
                              nullable: true
                              type: string
                            pem:
                              description: The certificates in PEM. Set either this or `secret`.
                              nullable: true
                              type: string
                            secret:
                              description: The Secret with the certificates in PEM.
                              nullable: true
                              properties:
                                name:
                                  description: The name.
                                  minLength: 1
                                  type: string
                                namespace:
                                  description: >-
                                    The namespace. Defaults to the Configurator's namespace. Required in a
                                    ClusterConfigurator.
                                  type: string
                              required:
                              - name
                              type: object
                          type: object
                        clientAuthentication:
                          description: The way in which a client of OAuth 2 proves who it is.
                          enum:
                          - Header
                          - Body
                          - PrivateKeyJwt
                          - ServiceAccountToken
                          - None
                          nullable: true
                          type: string
                        clientId:
                          description: The ID of a client that has no `client_secret`.
                          nullable: true
                          type: string
                        grant:
                          description: A grant of OAuth 2.
                          enum:
                          - ClientCredentials
                          - Password
                          - TokenExchange
                          nullable: true
                          type: string
                        parameters:
                          additionalProperties:
                            type: string
                          description: Further parameters of the token request, such as `audience` or `resource`.
                          type: object
                        privateKeyJwt:
                          description: "The settings for `clientAuthentication: PrivateKeyJwt`."
                          nullable: true
                          properties:
                            algorithm:
                              description: The algorithm of a JWT's signature.
                              enum:
                              - RS256
                              - PS256
                              - ES256
                              nullable: true
                              type: string
                            audience:
                              description: The audience. Defaults to `tokenUrl`.
                              nullable: true
                              type: string
                            key:
                              description: The key in the Secret with the private key in PEM. Defaults to `tls.key`.
                              nullable: true
                              type: string
                            keyId:
                              description: The header `kid`.
                              nullable: true
                              type: string
                          type: object
                        scopes:
                          description: The scopes to request.
                          items:
                            type: string
                          type: array
                        secret:
                          description: >-
                            The Secret with `client_id` and `client_secret`, or with what `grant` and
                            `clientAuthentication` need. Defaults to that of `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccountToken:
                          description: The token to exchange, or to send as the client's assertion.
                          nullable: true
                          properties:
                            audience:
                              description: The audience of the token. It cannot be one that the API server accepts.
                              type: string
                            serviceAccount:
                              description: The ServiceAccount. It cannot be the host's own.
                              properties:
                                name:
                                  description: The name.
                                  type: string
                                namespace:
                                  description: |-
                                    The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                    each watched object.
                                  type: string
                              required:
                              - name
                              type: object
                          required:
                          - audience
                          - serviceAccount
                          type: object
                        tokenUrl:
                          description: The URL that issues tokens. `capabilities.http` must allow `POST` to its host.
                          type: string
                      required:
                      - tokenUrl
                      type: object
                    rateLimit:
                      description: The rate at which each host may send requests. Further requests wait.
                      nullable: true
                      properties:
                        burst:
                          description: >-
                            The number of requests that may start together after a quiet time. Defaults to
                            1.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                        per:
                          description: The period, from `1ms` to `24h`. Defaults to `1s`.
                          nullable: true
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        requests:
                          description: The number of requests in each period. The host spaces them evenly.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 1.0
                          type: integer
                      required:
                      - requests
                      type: object
                    secretResponseFields:
                      description: |-
                        The paths of the fields in which responses hold secrets, such as `.password`. The host keeps their values out of logs, statuses and
                        recordings. They add to those that the host knows for Vault and the secret managers of AWS, Google and Azure. `[]` drops those.
                      items:
                        type: string
                      maxItems: 16
                      nullable: true
                      type: array
                    serviceAccountToken:
                      description: A bearer token of a ServiceAccount.
                      nullable: true
                      properties:
                        audience:
                          description: The audience of the token. It cannot be one that the API server accepts.
                          type: string
                        serviceAccount:
                          description: The ServiceAccount. It cannot be the host's own.
                          properties:
                            name:
                              description: The name.
                              type: string
                            namespace:
                              description: |-
                                The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                each watched object.
                              type: string
                          required:
                          - name
                          type: object
                      required:
                      - audience
                      - serviceAccount
                      type: object
                    sigv4:
                      description: A signature of each request, with AWS Signature Version 4.
                      nullable: true
                      properties:
                        assumeRole:
                          description: >-
                            A role that the host assumes with the keys of `secret` or `webIdentity`, as in
                            another account.
                          nullable: true
                          properties:
                            ca:
                              description: >-
                                The only authorities to trust for `stsUrl`. Defaults to the endpoint's for the
                                same host and port, and else to the system's.
                              nullable: true
                              properties:
                                key:
                                  description: The key in the Secret. Defaults to `ca.crt`.
                                  nullable: true
                                  type: string
                                pem:
                                  description: The certificates in PEM. Set either this or `secret`.
                                  nullable: true
                                  type: string
                                secret:
                                  description: The Secret with the certificates in PEM.
                                  nullable: true
                                  properties:
                                    name:
                                      description: The name.
                                      minLength: 1
                                      type: string
                                    namespace:
                                      description: >-
                                        The namespace. Defaults to the Configurator's namespace. Required in a
                                        ClusterConfigurator.
                                      type: string
                                  required:
                                  - name
                                  type: object
                              type: object
                            externalId:
                              description: The external ID that the role's trust policy demands.
                              nullable: true
                              type: string
                            region:
                              description: The region of the Security Token Service. Defaults to `sigv4.region`.
                              nullable: true
                              type: string
                            roleArn:
                              description: The ARN of the role.
                              type: string
                            stsUrl:
                              description: >-
                                Its URL. `capabilities.http` must allow `POST` to its host. Defaults to that of
                                AWS in `region`.
                              nullable: true
                              type: string
                          required:
                          - roleArn
                          type: object
                        region:
                          description: The region, such as `eu-west-1`. Required without `fromObject.region`.
                          type: string
                        secret:
                          description: |-
                            The Secret with the keys `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`. Defaults to that of
                            `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        service:
                          description: The signing name of the service, such as `s3` or `route53`.
                          type: string
                        webIdentity:
                          description: A role whose temporary keys the host obtains. Not valid with `secret`.
                          nullable: true
                          properties:
                            audience:
                              description: >-
                                The audience of the token. It cannot be one that the API server accepts.
                                Defaults to `sts.amazonaws.com`.
                              nullable: true
                              type: string
                            ca:
                              description: >-
                                The only authorities to trust for `stsUrl`. Defaults to the endpoint's for the
                                same host and port, and else to the system's.
                              nullable: true
                              properties:
                                key:
                                  description: The key in the Secret. Defaults to `ca.crt`.
                                  nullable: true
                                  type: string
                                pem:
                                  description: The certificates in PEM. Set either this or `secret`.
                                  nullable: true
                                  type: string
                                secret:
                                  description: The Secret with the certificates in PEM.
                                  nullable: true
                                  properties:
                                    name:
                                      description: The name.
                                      minLength: 1
                                      type: string
                                    namespace:
                                      description: >-
                                        The namespace. Defaults to the Configurator's namespace. Required in a
                                        ClusterConfigurator.
                                      type: string
                                  required:
                                  - name
                                  type: object
                              type: object
                            roleArn:
                              description: >-
                                The ARN of the role. Defaults to the ServiceAccount's annotation
                                `eks.amazonaws.com/role-arn`.
                              nullable: true
                              type: string
                            serviceAccount:
                              description: The ServiceAccount. It cannot be the host's own.
                              properties:
                                name:
                                  description: The name.
                                  type: string
                                namespace:
                                  description: |-
                                    The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                    each watched object.
                                  type: string
                              required:
                              - name
                              type: object
                            stsUrl:
                              description: >-
                                The URL of the Security Token Service. `capabilities.http` must allow `POST` to
                                its host. Defaults to that of AWS in `region`.
                              nullable: true
                              type: string
                          required:
                          - serviceAccount
                          type: object
                      required:
                      - service
                      type: object
                    url:
                      description: >-
                        The base URL. A handler cannot leave its path. `capabilities.http` must allow
                        its host. Set either this or `fromObject.url`.
                      type: string
                    vault:
                      description: A login to Vault.
                      nullable: true
                      properties:
                        audience:
                          description: The audience of its token. Defaults to `vault`.
                          nullable: true
                          type: string
                        method:
                          description: An auth method of Vault.
                          enum:
                          - kubernetes
                          - jwt
                          - approle
                          nullable: true
                          type: string
                        mount:
                          description: The path at which the method is enabled. Defaults to its name.
                          nullable: true
                          type: string
                        namespace:
                          description: Vault's namespace in which the method is enabled.
                          nullable: true
                          type: string
                        role:
                          description: >-
                            The role, except for `approle`. Defaults to the ServiceAccount's annotation
                            `vault.hashicorp.com/role`.
                          nullable: true
                          type: string
                        secret:
                          description: >-
                            The Secret with `role_id` and `secret_id` for `approle`, or with a token in
                            `jwt` instead of `serviceAccount`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccount:
                          description: The ServiceAccount for `kubernetes` and `jwt`.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              type: string
                            namespace:
                              description: |-
                                The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                each watched object.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                  required:
                  - name
                  type: object
                maxItems: 64
                type: array
              instancePolicy:
                default: Fresh
                description: "The lifetime of a module instance: one call (`Fresh`), or `limits.instanceCalls` calls (`Reuse`)."
                enum:
                - Fresh
                - Reuse
                type: string
              limits:
                default:
                  deadline: 1s
                  inputSize: 4Mi
                  instanceCalls: 100
                  memory: 64Mi
                  outputSize: 1Mi
                  requests: 1000
                description: Limits for each handler call.
                properties:
                  deadline:
                    default: 1s
                    description: >-
                      The maximum CPU time of a call. A call may take ten times as long in wall-clock
                      time.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  inputSize:
                    default: 4Mi
                    description: The maximum size of the input of a call.
                    pattern: ^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$
                    x-kubernetes-int-or-string: true
                  instanceCalls:
                    default: 100
                    description: "The number of calls that an instance serves before the host replaces it. Applies only with `instancePolicy: Reuse`."
                    format: int64
                    maximum: 1000000.0
                    minimum: 1.0
                    type: integer
                  memory:
                    default: 64Mi
                    description: The maximum linear memory of an instance, such as `64Mi`.
                    pattern: ^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$
                    x-kubernetes-int-or-string: true
                  outputSize:
                    default: 1Mi
                    description: The maximum size of the output of a call.
                    pattern: ^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$
                    x-kubernetes-int-or-string: true
                  requests:
                    default: 1000
                    description: The maximum number of requests in the output of a call.
                    format: int64
                    maximum: 100000.0
                    minimum: 1.0
                    type: integer
                  rounds:
                    description: >-
                      The maximum number of times that a straight-line handler may wait for answers
                      in one attempt. Defaults to 100.
                    format: int64
                    maximum: 1000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              machine:
                description: >-
                  A state machine. Each object is in one of its phases, and the host stores the
                  object's progress. Set either this or `chain`.
                nullable: true
                properties:
                  checkpointInterval:
                    description: |-
                      The maximum time that the host may delay storing the state while handlers run one after another. After a crash, the host repeats the
                      handler invocations whose results it had not stored. Defaults to 0s.
                    nullable: true
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  errorCodes:
                    additionalProperties:
                      description: The policy for errors that have a given code.
                      properties:
                        action:
                          description: The action that resolves the error. Defaults to Manual.
                          enum:
                          - Manual
                          - Remediate
                          type: string
                        attempts:
                          description: |-
                            The maximum number of times that the remediation handler runs for one failing handler or pipeline. After that, you
                            must resolve the error yourself.
                          format: int64
                          maximum: 1000.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                        guidance:
                          description: |-
                            Guidance on how to resolve the error, in Markdown. It appears in the status, in Events and in the output of the `configurator`
                            program.
                          type: string
                        handler:
                          description: >-
                            The remediation handler for the action Remediate. It runs before the host
                            retries the failed handler.
                          nullable: true
                          type: string
                      type: object
                    description: The policies for handler errors, by error code.
                    type: object
                  flows:
                    additionalProperties:
                      description: A named sequence of steps, in `spec.machine.flows` or in a Flow resource.
                      properties:
                        flowName:
                          description: >-
                            The name of the flow. Defaults to the key in `spec.machine.flows` or the name
                            of the resource.
                          nullable: true
                          type: string
                        hooks:
                          description: >-
                            Handlers that run around the flow and its steps. They receive the parameter
                            `hook`.
                          nullable: true
                          properties:
                            afterStep:
                              description: The handler that runs after each step that is done.
                              nullable: true
                              type: string
                            beforeStep:
                              description: The handler that runs before each step.
                              nullable: true
                              type: string
                            onEnd:
                              description: The handler that runs after the last step is done.
                              nullable: true
                              type: string
                            onFailure:
                              description: The handler that runs when the flow fails permanently or is canceled.
                              nullable: true
                              type: string
                            onStart:
                              description: The handler that runs before the first step.
                              nullable: true
                              type: string
                          type: object
                        recoverFrom:
                          description: The step at which an interrupted flow resumes.
                          enum:
                          - FailedStep
                          - FirstStep
                          nullable: true
                          type: string
                        recoverFromFirstStep:
                          description: >-
                            An alternative to `recoverFrom`. True means `FirstStep`, and false means
                            `FailedStep`.
                          nullable: true
                          type: boolean
                        serial:
                          description: The steps. Set either this or `steps`.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                            properties:
                              description:
                                description: A human-readable description.
                                type: string
                              flow:
                                description: >-
                                  The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                                  resource.
                                nullable: true
                                type: string
                              handler:
                                description: The name of the handler to call.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: |-
                                  If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                                  to continue.
                                type: boolean
                              parallel:
                                description: Nodes that run concurrently.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: |-
                                  A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                                  host executes the plan after the last handler.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: The retry policy for handler failures.
                                properties:
                                  delay:
                                    description: >-
                                      The delay before the next attempt. Defaults to the value of the parent node,
                                      and then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                    type: string
                                  threshold:
                                    description: |-
                                      The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                      threshold, retries are unlimited.
                                    format: int64
                                    maximum: 4294967295.0
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The maximum duration of the node, including waits and retries.
                                nullable: true
                                pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                type: string
                              view:
                                description: The display style of the node. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        steps:
                          description: >-
                            The steps. Each step has a `stepName`, and names its handler in `className`,
                            which defaults to `stepName`.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                            properties:
                              className:
                                description: The same as `handler`. Defaults to `stepName`.
                                nullable: true
                                type: string
                              description:
                                description: A human-readable description.
                                type: string
                              flow:
                                description: >-
                                  The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                                  resource.
                                nullable: true
                                type: string
                              handler:
                                description: The name of the handler to call.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: |-
                                  If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                                  to continue.
                                type: boolean
                              parallel:
                                description: Nodes that run concurrently.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: |-
                                  A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                                  host executes the plan after the last handler.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: The retry policy for handler failures.
                                properties:
                                  delay:
                                    description: >-
                                      The delay before the next attempt. Defaults to the value of the parent node,
                                      and then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                    type: string
                                  threshold:
                                    description: |-
                                      The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                      threshold, retries are unlimited.
                                    format: int64
                                    maximum: 4294967295.0
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              stepName:
                                description: The same as `name`.
                                nullable: true
                                type: string
                              timeout:
                                description: The maximum duration of the node, including waits and retries.
                                nullable: true
                                pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                type: string
                              view:
                                description: The display style of the node. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        whenUnfinished:
                          description: >-
                            The action to take when the flow is about to start while another flow is
                            unfinished. Defaults to Finish.
                          enum:
                          - Finish
                          - Cancel
                          - Refuse
                          type: string
                      type: object
                    description: Flows that phases use by name.
                    type: object
                  initialPhase:
                    description: The phase of a new object. Defaults to the first phase.
                    nullable: true
                    type: string
                  moduleUpgrade:
                    description: The module that continues a phase in progress when you roll out a new module.
                    enum:
                    - NextEntry
                    - Pinned
                    nullable: true
                    type: string
                  phases:
                    description: The phases.
                    items:
                      description: A phase of a machine. It has a tree of handlers, or is stable or terminal.
                      properties:
                        description:
                          description: A human-readable description.
                          type: string
                        events:
                          description: >-
                            The events that end a stable phase. The first matching event in the list
                            determines the next phase.
                          items:
                            description: An event that ends a stable phase. Set either `when` or `handler`.
                            properties:
                              handler:
                                description: A handler. The event occurs when the handler returns `done`.
                                nullable: true
                                type: string
                              to:
                                description: The next phase.
                                minLength: 1
                                type: string
                              when:
                                description: A CEL expression over `object`. The event occurs when the expression is true.
                                nullable: true
                                type: string
                            required:
                            - to
                            type: object
                          type: array
                        flow:
                          description: >-
                            The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                            resource.
                          nullable: true
                          type: string
                        handler:
                          description: The name of the handler to call.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Must be unique in the machine.
                          maxLength: 253
                          minLength: 1
                          type: string
                        next:
                          description: |-
                            Phases that the handlers of this phase may choose as `next`. You must list a phase here if an object cannot reach it in any other
                            way.
                          items:
                            type: string
                          type: array
                        onDone:
                          description: The next phase when the work is done. If unset, the object stays in this phase.
                          nullable: true
                          type: string
                        onError:
                          description: >-
                            The next phase when the work fails permanently or is canceled. If unset, the
                            object stays in this phase.
                          nullable: true
                          type: string
                        once:
                          description: |-
                            If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                            to continue.
                          type: boolean
                        parallel:
                          description: Nodes that run concurrently.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                            properties:
                              description:
                                description: A human-readable description.
                                type: string
                              flow:
                                description: >-
                                  The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                                  resource.
                                nullable: true
                                type: string
                              handler:
                                description: The name of the handler to call.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: |-
                                  If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                                  to continue.
                                type: boolean
                              parallel:
                                description: Nodes that run concurrently.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: |-
                                  A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                                  host executes the plan after the last handler.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: The retry policy for handler failures.
                                properties:
                                  delay:
                                    description: >-
                                      The delay before the next attempt. Defaults to the value of the parent node,
                                      and then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                    type: string
                                  threshold:
                                    description: |-
                                      The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                      threshold, retries are unlimited.
                                    format: int64
                                    maximum: 4294967295.0
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The maximum duration of the node, including waits and retries.
                                nullable: true
                                pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                type: string
                              view:
                                description: The display style of the node. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        parameters:
                          description: Parameters for the handlers of this phase. They override `spec.parameters`.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        pipeline:
                          description: |-
                            A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                            host executes the plan after the last handler.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                        retry:
                          description: The retry policy for handler failures.
                          properties:
                            delay:
                              description: >-
                                The delay before the next attempt. Defaults to the value of the parent node,
                                and then to `spec.machine.requeueAfter`.
                              nullable: true
                              pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                              type: string
                            threshold:
                              description: |-
                                The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                threshold, retries are unlimited.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 1.0
                              nullable: true
                              type: integer
                          type: object
                        serial:
                          description: Nodes that run one after another.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                            properties:
                              description:
                                description: A human-readable description.
                                type: string
                              flow:
                                description: >-
                                  The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                                  resource.
                                nullable: true
                                type: string
                              handler:
                                description: The name of the handler to call.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: |-
                                  If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                                  to continue.
                                type: boolean
                              parallel:
                                description: Nodes that run concurrently.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: |-
                                  A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                                  host executes the plan after the last handler.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: The retry policy for handler failures.
                                properties:
                                  delay:
                                    description: >-
                                      The delay before the next attempt. Defaults to the value of the parent node,
                                      and then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                    type: string
                                  threshold:
                                    description: |-
                                      The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                      threshold, retries are unlimited.
                                    format: int64
                                    maximum: 4294967295.0
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The maximum duration of the node, including waits and retries.
                                nullable: true
                                pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                type: string
                              view:
                                description: The display style of the node. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        stable:
                          description: If true, the object waits in this phase until one of the `events` occurs.
                          type: boolean
                        terminal:
                          description: If true, the object leaves this phase only by a Restart Command.
                          type: boolean
                        timeout:
                          description: The maximum duration of the phase, including waits and retries.
                          nullable: true
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        upkeep:
                          description: |-
                            The handler that returns the object's desired set (the objects that should exist for it) in a stable or terminal phase. The host
                            keeps these objects in their desired state. If unset, the host reports changes by other clients, but does not repair them. Requires
                            `spec.sets`.
                          nullable: true
                          type: string
                        upkeepPipeline:
                          description: A pipeline to use instead of `upkeep`.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                        view:
                          description: The display style of the phase. Defaults to None.
                          enum:
                          - None
                          - CheckList
                          - ObjectDetail
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                  requeueAfter:
                    description: The delay before the host retries a non-fatal failure. Defaults to 1m.
                    nullable: true
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  state:
                    description: >-
                      The storage settings for an object's state. By default, the host stores the
                      state in the object's status.
                    nullable: true
                    properties:
                      in:
                        default: Status
                        description: |-
                          The storage location of the state. `Status` requires a kind of your own whose schema has the fields named by `phasePath`, `statePath`
                          and `mementoPath`.
                        enum:
                        - Status
                        - ConfigMap
                        - ConfigStore
                        type: string
                      mementoPath:
                        default: .status.memento
                        description: |-
                          The field that holds the memento, which only the host reads. The memento is the stored state with a keyed checksum. Applies only
                          with `in: Status`.
                        type: string
                      phasePath:
                        default: .status.phase
                        description: "The field that holds the name of the phase. Applies only with `in: Status`."
                        type: string
                      statePath:
                        default: .status.state
                        description: "The field that holds the progress of the nodes. Applies only with `in: Status`."
                        type: string
                    type: object
                required:
                - phases
                type: object
                x-kubernetes-validations:
                - fieldPath: .phases
                  message: phase names must be unique
                  rule: self.phases.all(p, self.phases.exists_one(q, q.name == p.name))
              manages:
                description: "The kinds of the objects that the handler returns. This field, `patches` or `reads` selects the short form: the host calls `reconcile`, keeps its set, follows its reads, prefers finalizers, and leaves the members when you delete the Configurator. An explicit field wins."
                items:
                  description: Objects of one kind.
                  properties:
                    apiVersion:
                      description: The API version, such as `apps/v1`.
                      minLength: 1
                      type: string
                    kind:
                      description: The kind, such as `Deployment`.
                      minLength: 1
                      type: string
                    names:
                      description: |-
                        Names of objects. `*` matches any number of characters. Defaults to all. A cluster-scoped kind needs this field, or
                        `namespaces: ["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    namespaces:
                      description: |-
                        Namespaces. `*` matches any number of characters. Defaults to the namespace of the watched object, or to the watched Namespace. A
                        cluster-scoped custom kind needs `["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    plural:
                      description: The plural of the kind. Set it only if it is irregular.
                      minLength: 1
                      nullable: true
                      type: string
                  required:
                  - apiVersion
                  - kind
                  type: object
                maxItems: 256
                type: array
              module:
                description: "The handlers: a WebAssembly component, or source code."
                properties:
                  configMap:
                    description: A key of a ConfigMap that holds the module.
                    nullable: true
                    properties:
                      key:
                        default: module.wasm
                        description: The key in `binaryData`.
                        minLength: 1
                        type: string
                      name:
                        description: The name.
                        minLength: 1
                        type: string
                      namespace:
                        description: >-
                          The namespace. Defaults to the Configurator's namespace. Required in a
                          ClusterConfigurator.
                        type: string
                    required:
                    - name
                    type: object
                  digest:
                    description: "The digest that the module must have: `sha256:` followed by 64 hexadecimal digits."
                    nullable: true
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  file:
                    description: |-
                      A file in one of the host's module folders. The commands also take a `.py` or `.js` file beside the manifest, which
                      `configurator pack` turns into `source`.
                    nullable: true
                    type: string
                  javascript:
                    description: "Source code. Short for `source: {language: javascript, inline: …}`."
                    maxLength: 1048576
                    minLength: 1
                    type: string
                  oci:
                    description: An artifact in an OCI registry.
                    nullable: true
                    properties:
                      interval:
                        default: 300s
                        description: |-
                          The interval at which the host checks whether the tag has moved. The minimum is `1s`. The host does not check a module that you pin
                          by digest.
                        pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                        type: string
                      pullSecret:
                        description: >-
                          A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the
                          registry.
                        nullable: true
                        properties:
                          name:
                            description: The name.
                            minLength: 1
                            type: string
                          namespace:
                            description: >-
                              The namespace. Defaults to the Configurator's namespace. Required in a
                              ClusterConfigurator.
                            type: string
                        required:
                        - name
                        type: object
                      reference:
                        description: >-
                          The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or
                          `ghcr.io/team/greeter@sha256:…` to pin it.
                        minLength: 1
                        type: string
                    required:
                    - reference
                    type: object
                  python:
                    description: "Source code. Short for `source: {language: python, inline: …}`."
                    maxLength: 1048576
                    minLength: 1
                    type: string
                  rollout:
                    description: The rollout strategy for a new module. Valid only in `spec.module`.
                    properties:
                      approved:
                        description: >-
                          The upgrade that may proceed although the hosts hold it, as the status names
                          it. `configurator rollout approve` sets it.
                        nullable: true
                        type: string
                      attempt:
                        description: >-
                          Raise this number to try a module again that the hosts have rolled back.
                          `configurator rollout retry` raises it.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        nullable: true
                        type: integer
                      canary:
                        description: If set, the new module first handles only some of the objects.
                        nullable: true
                        properties:
                          duration:
                            default: 600s
                            description: The minimum time before the host promotes the canary.
                            pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                            type: string
                          maxFaults:
                            default: 5
                            description: |-
                              The maximum percentage of faulty runs, such as runs whose handler returns an error. The host rolls back a canary that exceeds this
                              value.
                            format: int64
                            maximum: 100.0
                            minimum: 0.0
                            type: integer
                          minRuns:
                            default: 20
                            description: |-
                              The minimum number of finished runs before the host promotes the canary. In a machine, the host counts entries (invocations of
                              handlers) instead. If the canary handles fewer objects than this, one run per object is enough.
                            format: int64
                            maximum: 4294967295.0
                            minimum: 0.0
                            type: integer
                          percent:
                            default: 10
                            description: >-
                              The percentage of objects that the canary handles. The host selects the objects
                              by a hash of their uids.
                            format: int64
                            maximum: 99.0
                            minimum: 1.0
                            type: integer
                          steps:
                            description: >-
                              The steps, which replace `percent`. The last one is always 100. Each lasts for
                              `duration`, and until its objects are ready.
                            items:
                              description: "A percentage, or an object with either `percent` or a label `selector`. With `approval: true`, the step waits for one."
                              x-kubernetes-preserve-unknown-fields: true
                            maxItems: 20
                            type: array
                        type: object
                        x-kubernetes-map-type: atomic
                      rehearse:
                        description: >-
                          If set, the hosts plan each new revision for every object before it runs. A
                          revision is the module with `spec.parameters`.
                        nullable: true
                        properties:
                          holdOn:
                            default:
                            - Restart
                            - Delete
                            - Failure
                            - Unknown
                            description: >-
                              The effects that hold the rollout until `approved` names it. `Update` includes
                              `Restart`.
                            items:
                              description: What a new revision does to an object.
                              enum:
                              - Delete
                              - Restart
                              - Update
                              - Create
                              - Unknown
                              - Failure
                              type: string
                            type: array
                        type: object
                        x-kubernetes-map-type: atomic
                    type: object
                  source:
                    description: >-
                      Handlers as JavaScript or Python text, which needs no build. Set exactly one of
                      `inline` and `configMap`.
                    nullable: true
                    properties:
                      configMap:
                        description: >-
                          A key of a ConfigMap that holds the text. The host swaps the module when the
                          text changes.
                        nullable: true
                        properties:
                          key:
                            description: The key in `data`.
                            minLength: 1
                            type: string
                          name:
                            description: The name.
                            minLength: 1
                            type: string
                          namespace:
                            description: >-
                              The namespace. Defaults to the Configurator's namespace. Required in a
                              ClusterConfigurator.
                            type: string
                        required:
                        - key
                        - name
                        type: object
                      inline:
                        description: The text.
                        maxLength: 1048576
                        minLength: 1
                        nullable: true
                        type: string
                      language:
                        description: The language of the text.
                        enum:
                        - javascript
                        - python
                        type: string
                      name:
                        description: >-
                          The name of the file that the text comes from, such as `handler.py`. Errors
                          have this name instead of `source.py` or `source.js`.
                        maxLength: 255
                        nullable: true
                        pattern: ^[^/:]+\.(py|m?js)$
                        type: string
                    required:
                    - language
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of inline and configMap
                      rule: has(self.inline) != has(self.configMap)
                type: object
                x-kubernetes-validations:
                - message: "a module needs one source: file, configMap, oci or source, which python and javascript abbreviate"
                  rule: "[has(self.file), has(self.configMap), has(self.oci), has(self.source), has(self.python), has(self.javascript)].exists_one(named, named)"
                - message: a module in a ConfigMap needs a digest
                  rule: "!has(self.configMap) || has(self.digest)"
                - message: >-
                    a cluster cannot read a source file beside the manifest; apply the output of
                    `configurator pack -f FILE`
                  rule: "!has(self.file) || !(self.file.endsWith('.py') || self.file.endsWith('.js') || self.file.endsWith('.mjs'))"
              modules:
                additionalProperties:
                  description: >-
                    The source of the module. Set exactly one of `file`, `configMap`, `oci` and
                    `source`.
                  properties:
                    configMap:
                      description: A key of a ConfigMap that holds the module.
                      nullable: true
                      properties:
                        key:
                          default: module.wasm
                          description: The key in `binaryData`.
                          minLength: 1
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to the Configurator's namespace. Required in a
                            ClusterConfigurator.
                          type: string
                      required:
                      - name
                      type: object
                    digest:
                      description: "The digest that the module must have: `sha256:` followed by 64 hexadecimal digits."
                      nullable: true
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    file:
                      description: |-
                        A file in one of the host's module folders. The commands also take a `.py` or `.js` file beside the manifest, which
                        `configurator pack` turns into `source`.
                      nullable: true
                      type: string
                    javascript:
                      description: "Source code. Short for `source: {language: javascript, inline: …}`."
                      maxLength: 1048576
                      minLength: 1
                      type: string
                    oci:
                      description: An artifact in an OCI registry.
                      nullable: true
                      properties:
                        interval:
                          default: 300s
                          description: |-
                            The interval at which the host checks whether the tag has moved. The minimum is `1s`. The host does not check a module that you pin
                            by digest.
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        pullSecret:
                          description: >-
                            A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the
                            registry.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        reference:
                          description: >-
                            The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or
                            `ghcr.io/team/greeter@sha256:…` to pin it.
                          minLength: 1
                          type: string
                      required:
                      - reference
                      type: object
                    python:
                      description: "Source code. Short for `source: {language: python, inline: …}`."
                      maxLength: 1048576
                      minLength: 1
                      type: string
                    rollout:
                      description: The rollout strategy for a new module. Valid only in `spec.module`.
                      properties:
                        approved:
                          description: >-
                            The upgrade that may proceed although the hosts hold it, as the status names
                            it. `configurator rollout approve` sets it.
                          nullable: true
                          type: string
                        attempt:
                          description: >-
                            Raise this number to try a module again that the hosts have rolled back.
                            `configurator rollout retry` raises it.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        canary:
                          description: If set, the new module first handles only some of the objects.
                          nullable: true
                          properties:
                            duration:
                              default: 600s
                              description: The minimum time before the host promotes the canary.
                              pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                              type: string
                            maxFaults:
                              default: 5
                              description: |-
                                The maximum percentage of faulty runs, such as runs whose handler returns an error. The host rolls back a canary that exceeds this
                                value.
                              format: int64
                              maximum: 100.0
                              minimum: 0.0
                              type: integer
                            minRuns:
                              default: 20
                              description: |-
                                The minimum number of finished runs before the host promotes the canary. In a machine, the host counts entries (invocations of
                                handlers) instead. If the canary handles fewer objects than this, one run per object is enough.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            percent:
                              default: 10
                              description: >-
                                The percentage of objects that the canary handles. The host selects the objects
                                by a hash of their uids.
                              format: int64
                              maximum: 99.0
                              minimum: 1.0
                              type: integer
                            steps:
                              description: >-
                                The steps, which replace `percent`. The last one is always 100. Each lasts for
                                `duration`, and until its objects are ready.
                              items:
                                description: "A percentage, or an object with either `percent` or a label `selector`. With `approval: true`, the step waits for one."
                                x-kubernetes-preserve-unknown-fields: true
                              maxItems: 20
                              type: array
                          type: object
                          x-kubernetes-map-type: atomic
                        rehearse:
                          description: >-
                            If set, the hosts plan each new revision for every object before it runs. A
                            revision is the module with `spec.parameters`.
                          nullable: true
                          properties:
                            holdOn:
                              default:
                              - Restart
                              - Delete
                              - Failure
                              - Unknown
                              description: >-
                                The effects that hold the rollout until `approved` names it. `Update` includes
                                `Restart`.
                              items:
                                description: What a new revision does to an object.
                                enum:
                                - Delete
                                - Restart
                                - Update
                                - Create
                                - Unknown
                                - Failure
                                type: string
                              type: array
                          type: object
                          x-kubernetes-map-type: atomic
                      type: object
                    source:
                      description: >-
                        Handlers as JavaScript or Python text, which needs no build. Set exactly one of
                        `inline` and `configMap`.
                      nullable: true
                      properties:
                        configMap:
                          description: >-
                            A key of a ConfigMap that holds the text. The host swaps the module when the
                            text changes.
                          nullable: true
                          properties:
                            key:
                              description: The key in `data`.
                              minLength: 1
                              type: string
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - key
                          - name
                          type: object
                        inline:
                          description: The text.
                          maxLength: 1048576
                          minLength: 1
                          nullable: true
                          type: string
                        language:
                          description: The language of the text.
                          enum:
                          - javascript
                          - python
                          type: string
                        name:
                          description: >-
                            The name of the file that the text comes from, such as `handler.py`. Errors
                            have this name instead of `source.py` or `source.js`.
                          maxLength: 255
                          nullable: true
                          pattern: ^[^/:]+\.(py|m?js)$
                          type: string
                      required:
                      - language
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of inline and configMap
                        rule: has(self.inline) != has(self.configMap)
                  type: object
                  x-kubernetes-validations:
                  - message: "a module needs one source: file, configMap, oci or source, which python and javascript abbreviate"
                    rule: "[has(self.file), has(self.configMap), has(self.oci), has(self.source), has(self.python), has(self.javascript)].exists_one(named, named)"
                  - message: a module in a ConfigMap needs a digest
                    rule: "!has(self.configMap) || has(self.digest)"
                  - message: >-
                      a cluster cannot read a source file beside the manifest; apply the output of
                      `configurator pack -f FILE`
                    rule: "!has(self.file) || !(self.file.endsWith('.py') || self.file.endsWith('.js') || self.file.endsWith('.mjs'))"
                description: |-
                  Additional modules for pipeline steps, by name. You can name at most 16 modules. They share the Configurator's capabilities and
                  limits, and cannot have a canary.
                maxProperties: 16
                type: object
              parameters:
                default: {}
                description: Parameters that the host passes to each handler call.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              parametersFrom:
                description: >-
                  ConfigMaps and Secrets with additional parameters. A later source overrides an
                  earlier one, and `parameters` overrides them all.
                items:
                  description: A ConfigMap or a Secret with parameters. Set either `configMap` or `secret`.
                  properties:
                    configMap:
                      description: A ConfigMap with parameters.
                      nullable: true
                      properties:
                        key:
                          description: The key to use as a parameter. Defaults to all keys.
                          minLength: 1
                          nullable: true
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to the Configurator's namespace. Required in a
                            ClusterConfigurator.
                          type: string
                        optional:
                          description: If true, the Configurator runs even if the object or the key is missing.
                          type: boolean
                        parameter:
                          description: The name of the parameter that receives the value of `key`. Defaults to the key.
                          minLength: 1
                          nullable: true
                          type: string
                      required:
                      - name
                      type: object
                    secret:
                      description: >-
                        A Secret with parameters. The host keeps its values out of logs, Events,
                        statuses and recordings.
                      nullable: true
                      properties:
                        key:
                          description: The key to use as a parameter. Defaults to all keys.
                          minLength: 1
                          nullable: true
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to the Configurator's namespace. Required in a
                            ClusterConfigurator.
                          type: string
                        optional:
                          description: If true, the Configurator runs even if the object or the key is missing.
                          type: boolean
                        parameter:
                          description: The name of the parameter that receives the value of `key`. Defaults to the key.
                          minLength: 1
                          nullable: true
                          type: string
                      required:
                      - name
                      type: object
                  type: object
                  x-kubernetes-validations:
                  - message: must have either a configMap or a secret
                    rule: has(self.configMap) != has(self.secret)
                maxItems: 16
                type: array
              patches:
                description: The kinds that the handler reads and patches. See `manages`.
                items:
                  description: Objects of one kind.
                  properties:
                    apiVersion:
                      description: The API version, such as `apps/v1`.
                      minLength: 1
                      type: string
                    kind:
                      description: The kind, such as `Deployment`.
                      minLength: 1
                      type: string
                    names:
                      description: |-
                        Names of objects. `*` matches any number of characters. Defaults to all. A cluster-scoped kind needs this field, or
                        `namespaces: ["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    namespaces:
                      description: |-
                        Namespaces. `*` matches any number of characters. Defaults to the namespace of the watched object, or to the watched Namespace. A
                        cluster-scoped custom kind needs `["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    plural:
                      description: The plural of the kind. Set it only if it is irregular.
                      minLength: 1
                      nullable: true
                      type: string
                  required:
                  - apiVersion
                  - kind
                  type: object
                maxItems: 256
                type: array
              reads:
                description: The kinds that the handler reads. See `manages`.
                items:
                  description: Objects of one kind.
                  properties:
                    apiVersion:
                      description: The API version, such as `apps/v1`.
                      minLength: 1
                      type: string
                    kind:
                      description: The kind, such as `Deployment`.
                      minLength: 1
                      type: string
                    names:
                      description: |-
                        Names of objects. `*` matches any number of characters. Defaults to all. A cluster-scoped kind needs this field, or
                        `namespaces: ["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    namespaces:
                      description: |-
                        Namespaces. `*` matches any number of characters. Defaults to the namespace of the watched object, or to the watched Namespace. A
                        cluster-scoped custom kind needs `["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    plural:
                      description: The plural of the kind. Set it only if it is irregular.
                      minLength: 1
                      nullable: true
                      type: string
                  required:
                  - apiVersion
                  - kind
                  type: object
                maxItems: 256
                type: array
              record:
                description: >-
                  If true, the host records runs for `configurator replay`. Defaults to the
                  host's setting.
                nullable: true
                type: boolean
              retry:
                default:
                  initialDelay: 1s
                  maxAttempts: 10
                  maxDelay: 60s
                description: Settings for retrying failed runs.
                properties:
                  initialDelay:
                    default: 1s
                    description: The delay after the first failure. It doubles after each further failure.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  maxAttempts:
                    default: 10
                    description: The maximum number of attempts for a run, including the first.
                    format: int64
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                  maxDelay:
                    default: 60s
                    description: The maximum delay between two attempts.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  maxResyncDelay:
                    description: |-
                      The longest wait for the early resync of an object that has failed on a request or used up its attempts. `0s` disables early resyncs.
                      Defaults to `5m`, or to `0s` if `watch.resyncPeriod` is `0s`.
                    nullable: true
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                type: object
              secureRandom:
                description: The runs that share their secure random numbers.
                enum:
                - Fresh
                - Stable
                nullable: true
                type: string
              serviceAccountName:
                description: |-
                  The ServiceAccount that the host impersonates to read and write objects. It must be in the Configurator's namespace. Defaults to the
                  ServiceAccount that a ConfiguratorPolicy names, or else to `default`. You cannot set this field in a ClusterConfigurator, which acts
                  as the host.
                maxLength: 253
                minLength: 1
                nullable: true
                type: string
              sets:
                description: |-
                  Lets handlers return a desired set: the objects that should exist for the watched object. You cannot use sets with batches. Pods
                  and Nodes cannot own a set, because the host adds no finalizers to them.
                nullable: true
                properties:
                  adoptedManagers:
                    default:
                    - before-first-apply
                    - helm
                    - kubectl
                    - kubectl-client-side-apply
                    - kubectl-create
                    - cfgr/*/released
                    - ccfgr/*/released
                    description: |-
                      The field managers whose fields the set takes over when an object becomes a member through `on-existing: adopt`. `*` matches any
                      number of characters. The host removes fields that these managers have set and that the entry does not mention. Other managers keep
                      their fields. The default list also stands for any manager that owns the entry's selector, containers or data keys. Any other list is
                      exact.
                    items:
                      type: string
                    maxItems: 64
                    type: array
                  idleAfter:
                    default: 60s
                    description: |-
                      The idle timeout of a complete set, which has only ready entries and no members left to delete. After this time without events, the
                      host keeps only a summary of the set in memory. A later change then reads the set's ObjectSet again, unless the set has at most 32
                      members and `cache.reads` is on. The minimum is `1s`.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  maxEntries:
                    default: 1000
                    description: The maximum number of entries in a set. The host refuses a larger set entirely.
                    format: int64
                    maximum: 20000.0
                    minimum: 1.0
                    type: integer
                  maxPrunePercent:
                    default: 50
                    description: >-
                      The maximum percentage of members that one change to a set may delete. A change
                      that deletes more prunes nothing until you confirm it.
                    format: int64
                    maximum: 100.0
                    minimum: 0.0
                    type: integer
                  maxWatches:
                    default: 500
                    description: |-
                      The maximum number of watches for members. A watch covers one kind in one namespace. A ClusterConfigurator with members of a kind in
                      8 or more namespaces uses one watch for all namespaces, if RBAC allows it. Every `pollInterval`, the host lists the kinds and
                      namespaces that exceed this limit or that RBAC does not let it watch.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 1.0
                    type: integer
                  pollInterval:
                    default: 60s
                    description: |-
                      The poll interval for members that no watch covers: members in the config store or the secret store, and objects that the host does
                      not watch. The minimum is `1s`. While a member in a store is not ready, the host polls it every 5 seconds.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  pruneEarly:
                    description: |-
                      Deletes the members that no longer have an entry at once, instead of after all entries are ready. Set this if a new member needs
                      something that an old one holds, such as a node port.
                    type: boolean
                  pruneFrom:
                    default: 5
                    description: |-
                      The minimum number of members that a change must delete before `maxPrunePercent` applies. The host allows a change that deletes
                      fewer members, regardless of the percentage.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    type: integer
                  rerunOnMemberChange:
                    default: false
                    description: |-
                      Runs the chain again whenever a member object or its status changes, at most once per second. Set this if a handler derives the
                      owner's status from its members. By default, the host calls no handler when a member progresses. Requires `spec.chain`.
                    type: boolean
                  undo:
                    description: >-
                      Keeps earlier revisions of each set in the secret store, so that `configurator
                      undo` can restore them.
                    nullable: true
                    properties:
                      keep:
                        default: 5
                        description: The maximum number of earlier revisions to keep.
                        format: int64
                        maximum: 100.0
                        minimum: 1.0
                        type: integer
                      maxBytes:
                        default: 262144
                        description: >-
                          The maximum total size of all revisions of one set, in bytes. You cannot
                          restore a revision that is larger than half this size.
                        format: int64
                        maximum: 8388608.0
                        minimum: 1024.0
                        type: integer
                    type: object
                  waitForStatus:
                    description: |-
                      Counts an object as healthy only after it has a status, if its kind has the `status` subresource. By default, a custom object without
                      a status is healthy.
                    type: boolean
                type: object
              statusConditions:
                description: |-
                  Keeps `observedGeneration` and the conditions `Ready`, `Reconciling` and `Stalled` in the status of each watched object. The kind needs
                  the `status` subresource, and a schema that allows these fields.
                type: boolean
              suspend:
                default: false
                description: >-
                  Suspends the Configurator. No new runs start, except for deletions that a
                  finalizer is blocking.
                type: boolean
              watch:
                description: The objects to watch.
                properties:
                  apiVersion:
                    description: The API version of the objects, such as `v1` or `apps/v1`.
                    minLength: 1
                    type: string
                  events:
                    default:
                    - Added
                    - Modified
                    description: The events that start runs.
                    items:
                      description: An event that starts runs.
                      enum:
                      - Added
                      - Modified
                      - Deleted
                      type: string
                    type: array
                  excludeNamespaces:
                    default: []
                    description: Namespaces to exclude. `*` matches any number of characters, as in `kube-*`.
                    items:
                      type: string
                    type: array
                  fieldSelector:
                    default: ""
                    description: A field selector, in the syntax of `kubectl get --field-selector`.
                    type: string
                  fields:
                    default: []
                    description: |-
                      JSONPaths of the fields that the host keeps for each object. If the list is empty, the host keeps all fields except managedFields.
                      Handlers do not receive other fields, and changes to other fields do not start runs.
                    items:
                      type: string
                    type: array
                  kind:
                    description: The kind, such as `Pod`.
                    minLength: 1
                    type: string
                  labelSelector:
                    default: {}
                    description: Selects objects by their labels. An empty selector selects all objects.
                    properties:
                      matchExpressions:
                        description: >-
                          matchExpressions is a list of label selector requirements. The requirements are
                          ANDed.
                        items:
                          description: >-
                            A label selector requirement is a selector that contains values, a key, and an
                            operator that relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector applies to.
                              type: string
                            operator:
                              description: >-
                                operator represents a key's relationship to a set of values. Valid operators
                                are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: >-
                                values is an array of string values. If the operator is In or NotIn, the values
                                array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                array must be empty. This array is replaced during a strategic merge patch.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: >-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the
                          matchLabels map is equivalent to an element of matchExpressions, whose key field is
                          "key", the operator is "In", and the values array contains only "value". The
                          requirements are ANDed.
                        type: object
                    type: object
                  namespaceSelector:
                    default: {}
                    description: >-
                      Selects the namespaces of the objects by their labels. An empty selector
                      selects all namespaces.
                    properties:
                      matchExpressions:
                        description: >-
                          matchExpressions is a list of label selector requirements. The requirements are
                          ANDed.
                        items:
                          description: >-
                            A label selector requirement is a selector that contains values, a key, and an
                            operator that relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector applies to.
                              type: string
                            operator:
                              description: >-
                                operator represents a key's relationship to a set of values. Valid operators
                                are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: >-
                                values is an array of string values. If the operator is In or NotIn, the values
                                array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                array must be empty. This array is replaced during a strategic merge patch.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: >-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the
                          matchLabels map is equivalent to an element of matchExpressions, whose key field is
                          "key", the operator is "In", and the values array contains only "value". The
                          requirements are ANDed.
                        type: object
                    type: object
                  namespaces:
                    default: []
                    description: |-
                      The namespaces to watch. In a ClusterConfigurator, an empty list selects all namespaces. A Configurator watches only its own
                      namespace.
                    items:
                      type: string
                    type: array
                  related:
                    description: |-
                      Other kinds whose changes start runs, such as the Pods of a ReplicaSet. This field requires `spec.chain`. Each kind requires a
                      capability with the verb `watch`.
                    items:
                      description: A kind whose changes start runs of the watched objects.
                      properties:
                        apiVersion:
                          description: The API version of the related objects, such as `v1` or `apps/v1`.
                          minLength: 1
                          type: string
                        interval:
                          default: 250ms
                          description: |-
                            The debounce interval. The first change starts runs at once. The host then collects further changes for this long. The minimum is
                            `10ms`.
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        kind:
                          description: The kind, such as `Pod`.
                          minLength: 1
                          type: string
                        labelSelector:
                          description: >-
                            Selects the related objects by their labels. An object that starts or stops
                            matching counts as changed.
                          nullable: true
                          properties:
                            matchExpressions:
                              description: >-
                                matchExpressions is a list of label selector requirements. The requirements are
                                ANDed.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: >-
                                      operator represents a key's relationship to a set of values. Valid operators
                                      are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: >-
                                      values is an array of string values. If the operator is In or NotIn, the values
                                      array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                      array must be empty. This array is replaced during a strategic merge patch.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: >-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                "key", the operator is "In", and the values array contains only "value". The
                                requirements are ANDed.
                              type: object
                          type: object
                        relation:
                          default: Owned
                          description: Selects the watched objects that a change affects.
                          enum:
                          - Owned
                          - Adoptable
                          - SameName
                          - Any
                          type: string
                      required:
                      - apiVersion
                      - kind
                      type: object
                    maxItems: 16
                    type: array
                  resyncPeriod:
                    default: 36000s
                    description: "The resync interval: the maximum time between two runs of an unchanged object. `0s` disables resyncs."
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  schedule:
                    description: Runs every object at fixed times, with the event `resync`.
                    nullable: true
                    properties:
                      catchUp:
                        description: |-
                          Runs the last tick that an object has missed during a restart, a hand-over or a suspension. The host records each object's last tick
                          in the config store. Defaults to `true`.
                        nullable: true
                        type: boolean
                      cron:
                        description: >-
                          A cron expression with five fields, such as `30 2 * * MON-FRI`, or a macro such
                          as `@daily`.
                        maxLength: 512
                        minLength: 1
                        type: string
                      startingDeadline:
                        description: The age beyond which `catchUp` skips a tick. By default, there is no limit.
                        nullable: true
                        pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                        type: string
                      timeZone:
                        description: The IANA name of the time zone, such as `Europe/Berlin`. Defaults to `UTC`.
                        nullable: true
                        type: string
                    required:
                    - cron
                    type: object
                required:
                - apiVersion
                - kind
                type: object
              webhooks:
                description: |-
                  Handlers that validate, default or convert objects of the watched kind for the API server. With them, you can omit both `chain`
                  and `machine`.
                nullable: true
                properties:
                  convert:
                    description: Converts a custom resource between its versions. Requires a ClusterConfigurator.
                    nullable: true
                    properties:
                      handler:
                        description: The name of a handler of the main module.
                        type: string
                    required:
                    - handler
                    type: object
                  default:
                    description: Changes an object before the API server validates it.
                    nullable: true
                    properties:
                      failurePolicy:
                        default: Fail
                        description: The effect on a write if the handler fails or no host responds.
                        enum:
                        - Fail
                        - Ignore
                        type: string
                      handler:
                        description: The name of a handler of the main module.
                        type: string
                      matchConditions:
                        description: Conditions that must all hold for a write to reach the handler.
                        items:
                          description: A condition on the writes that reach a webhook.
                          properties:
                            expression:
                              description: A boolean CEL expression over `object`, `oldObject` and `request`.
                              type: string
                            name:
                              description: A unique name, in the form of a label's key.
                              type: string
                          required:
                          - expression
                          - name
                          type: object
                        maxItems: 16
                        type: array
                      operations:
                        default:
                        - Create
                        - Update
                        description: The operations that call the handler. Only `validate` supports `Delete`.
                        items:
                          description: An operation on an object.
                          enum:
                          - Create
                          - Update
                          - Delete
                          type: string
                        type: array
                      reinvocationPolicy:
                        description: The rule for calling a defaulting webhook a second time.
                        enum:
                        - Never
                        - IfNeeded
                        nullable: true
                        type: string
                      subresources:
                        description: |-
                          The subresources whose updates also call the handler, with the whole object: `scale`, `status`, and for Pods, `ephemeralcontainers`
                          and `resize`. A validator of a custom kind also gets `scale`, unless the list is empty.
                        items:
                          type: string
                        maxItems: 4
                        nullable: true
                        type: array
                      timeoutSeconds:
                        default: 10
                        description: The time for which the API server waits for a response.
                        format: int64
                        maximum: 30.0
                        minimum: 1.0
                        type: integer
                    required:
                    - handler
                    type: object
                  validate:
                    description: Allows or denies a write.
                    nullable: true
                    properties:
                      failurePolicy:
                        default: Fail
                        description: The effect on a write if the handler fails or no host responds.
                        enum:
                        - Fail
                        - Ignore
                        type: string
                      handler:
                        description: The name of a handler of the main module.
                        type: string
                      matchConditions:
                        description: Conditions that must all hold for a write to reach the handler.
                        items:
                          description: A condition on the writes that reach a webhook.
                          properties:
                            expression:
                              description: A boolean CEL expression over `object`, `oldObject` and `request`.
                              type: string
                            name:
                              description: A unique name, in the form of a label's key.
                              type: string
                          required:
                          - expression
                          - name
                          type: object
                        maxItems: 16
                        type: array
                      operations:
                        default:
                        - Create
                        - Update
                        description: The operations that call the handler. Only `validate` supports `Delete`.
                        items:
                          description: An operation on an object.
                          enum:
                          - Create
                          - Update
                          - Delete
                          type: string
                        type: array
                      reinvocationPolicy:
                        description: The rule for calling a defaulting webhook a second time.
                        enum:
                        - Never
                        - IfNeeded
                        nullable: true
                        type: string
                      subresources:
                        description: |-
                          The subresources whose updates also call the handler, with the whole object: `scale`, `status`, and for Pods, `ephemeralcontainers`
                          and `resize`. A validator of a custom kind also gets `scale`, unless the list is empty.
                        items:
                          type: string
                        maxItems: 4
                        nullable: true
                        type: array
                      timeoutSeconds:
                        default: 10
                        description: The time for which the API server waits for a response.
                        format: int64
                        maximum: 30.0
                        minimum: 1.0
                        type: integer
                    required:
                    - handler
                    type: object
                type: object
            required:
            - module
            - watch
            type: object
            x-kubernetes-validations:
            - message: >-
                must have either a chain or a machine, or only webhooks; the short form needs a
                list under manages, patches or reads, which may be []
              rule: "has(self.chain) ? !has(self.machine) : has(self.machine) || has(self.webhooks) || has(self.manages) || has(self.patches) || has(self.reads)"
            - fieldPath: .deletion.by
              message: "the host never places a finalizer on Pods, Nodes or Namespaces: use deletion.by: Ledger"
              rule: "!has(self.deletion) || !has(self.deletion.by) || self.deletion.by != 'Finalizer' || !(self.watch.apiVersion == 'v1' && self.watch.kind in ['Pod', 'Node', 'Namespace'])"
            - fieldPath: .sets
              message: "sets are not valid with batches: a set belongs to one object"
              rule: "!has(self.sets) || !has(self.chain) || !has(self.chain.batch)"
            - fieldPath: .sets
              message: Pods and Nodes cannot own a set, because the host adds no finalizers to them
              rule: "!has(self.sets) || !(self.watch.apiVersion == 'v1' && self.watch.kind in ['Pod', 'Node'])"
          status:
            default:
              observedGeneration: -1
            description: The state of a Configurator, as its hosts report it.
            nullable: true
            properties:
              canary:
                description: >-
                  The canary in progress, if any. A canary is a new module that handles some of
                  the objects, while the stable module handles the rest.
                nullable: true
                properties:
                  awaits:
                    description: The condition that the canary must meet before the host promotes it.
                    type: string
                  digest:
                    description: The digest of the canary module.
                    type: string
                  faults:
                    description: The number of faulty canary runs.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    type: integer
                  percent:
                    description: The percentage of objects that the canary handles.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    type: integer
                  runs:
                    description: The number of finished canary runs.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    type: integer
                  since:
                    description: The time at which the canary started.
                    type: string
                required:
                - digest
                - faults
                - percent
                - runs
                - since
                type: object
              conditions:
                description: |-
                  The conditions Ready, Reconciling, Stalled, ModuleLoaded, Bootstrapped, Degraded and Permitted. Further conditions appear while they
                  are false.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another. This should be when the underlying condition changed.  If that is not
                        known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: >-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon. For instance, if .metadata.generation is currently 12, but the
                        .status.conditions[x].observedGeneration is 9, the condition is out of date with
                        respect to the current state of the instance.
                      format: int64
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition. Producers of specific condition types may define expected
                        values and meanings for this field, and whether the values are considered a
                        guaranteed API. The value should be a CamelCase string. This field may not be empty.
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              counts:
                description: The object counts.
                nullable: true
                properties:
                  delayed:
                    default: 0
                    description: |-
                      The number of objects that are delayed because a server temporarily refused a request or did not respond. The host retries these
                      objects without limit.
                    format: int64
                    minimum: 0.0
                    type: integer
                  failed:
                    description: The number of objects that failed.
                    format: int64
                    minimum: 0.0
                    type: integer
                  objects:
                    description: The number of existing objects.
                    format: int64
                    minimum: 0.0
                    type: integer
                  unready:
                    default: 0
                    description: The number of objects whose desired set is not ready.
                    format: int64
                    minimum: 0.0
                    type: integer
                required:
                - failed
                - objects
                type: object
              delayed:
                description: |-
                  Objects that are delayed because a server temporarily refused a request or did not respond. The list has at most 50 items, and ends
                  with the newest refusal.
                items:
                  description: |-
                    An object that is delayed because a server temporarily refused a request or did not respond. The host retries it with increasing
                    backoff. These retries do not count as attempts.
                  properties:
                    cause:
                      description: The cause, as in `failures`.
                      nullable: true
                      type: string
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: The message from the server.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    refusals:
                      description: The number of consecutive refusals.
                      format: int64
                      maximum: 4294967295.0
                      minimum: 0.0
                      type: integer
                    request:
                      description: The request that the server refused. Empty if the host made the request itself.
                      type: string
                    time:
                      description: The time of the last refusal.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - kind
                  - message
                  - name
                  - refusals
                  - time
                  - uid
                  type: object
                type: array
              earlierRevisions:
                description: >-
                  The revisions of interrupted rollouts that some objects still run, the newest
                  first.
                items:
                  description: >-
                    The revision of a rollout that another one has interrupted. Its objects keep it
                    until a step gives them another.
                  properties:
                    added:
                      description: The uids of its further objects.
                      items:
                        type: string
                      type: array
                    moduleDigest:
                      default: ""
                      description: The digest of its module.
                      type: string
                    percent:
                      default: 0
                      description: The percentage of the objects that the hashes of their uids select.
                      format: int64
                      maximum: 255.0
                      minimum: 0.0
                      type: integer
                    revision:
                      default: ""
                      description: The revision. Without a rehearsal, this is the digest of the module.
                      type: string
                  type: object
                type: array
              failures:
                description: >-
                  Objects that failed. The list has at most 50 items, and ends with the newest
                  failure.
                items:
                  description: An object that failed.
                  properties:
                    attempts:
                      description: The number of failed attempts.
                      format: int64
                      maximum: 4294967295.0
                      minimum: 0.0
                      type: integer
                    cause:
                      description: |-
                        The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
                        releases may add causes, and earlier ones report none.
                      nullable: true
                      type: string
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: A human-readable explanation.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    request:
                      description: The request that failed. Empty if the handler failed.
                      type: string
                    time:
                      description: The time of the failure.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - attempts
                  - kind
                  - message
                  - name
                  - time
                  - uid
                  type: object
                type: array
              hosts:
                description: The report of each host, if several hosts share the objects.
                items:
                  description: The status that one of several hosts reports for its objects.
                  properties:
                    canary:
                      description: The progress of the canary on this host.
                      nullable: true
                      properties:
                        awaited:
                          description: >-
                            The number of the canary's objects on this host that have not finished a canary
                            run yet.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          type: integer
                        cohort:
                          description: The state of the canary's objects on this host.
                          nullable: true
                          properties:
                            example:
                              description: One of those objects, and what it waits for.
                              nullable: true
                              type: string
                            fit:
                              default: 0
                              description: The number of objects that do not fail on the stable module.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            isSpareFit:
                              default: false
                              description: True if that object does not fail on the stable module.
                              type: boolean
                            name:
                              default: ""
                              description: The revision and the step that the counts are about.
                              type: string
                            named:
                              default: 0
                              description: >-
                                The number of existing objects that the canary handles because the status names
                                them.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            recurring:
                              description: >-
                                The number of ready objects whose handlers ask for another run, and may always
                                do so.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            shards:
                              description: The shards whose objects the host has counted.
                              items:
                                format: int64
                                maximum: 65535.0
                                minimum: 0.0
                                type: integer
                              type: array
                            spare:
                              description: The uid of an object that the canary could add.
                              nullable: true
                              type: string
                            unready:
                              default: 0
                              description: The number of objects that the step waits for.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                          type: object
                        digest:
                          description: The digest of the canary module.
                          type: string
                        faults:
                          description: The number of faulty canary runs on this host.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          type: integer
                        faulty:
                          description: Up to three objects with a faulty run on this host, each with its error.
                          items:
                            type: string
                          type: array
                        objects:
                          description: >-
                            The number of objects that the canary handles on this host. Absent until the
                            host knows all its objects.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        runs:
                          description: The number of finished canary runs on this host.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          type: integer
                      required:
                      - awaited
                      - digest
                      - faults
                      - runs
                      type: object
                    conditions:
                      description: >-
                        The conditions that are false on this host, among those that appear only while
                        they are false.
                      items:
                        description: A condition that is false on one host.
                        properties:
                          message:
                            description: A human-readable explanation.
                            type: string
                          reason:
                            description: The reason, in CamelCase.
                            type: string
                          type:
                            description: The name of the condition.
                            type: string
                        required:
                        - message
                        - reason
                        - type
                        type: object
                      type: array
                    counts:
                      description: The object counts of this host.
                      properties:
                        delayed:
                          default: 0
                          description: |-
                            The number of objects that are delayed because a server temporarily refused a request or did not respond. The host retries these
                            objects without limit.
                          format: int64
                          minimum: 0.0
                          type: integer
                        failed:
                          description: The number of objects that failed.
                          format: int64
                          minimum: 0.0
                          type: integer
                        objects:
                          description: The number of existing objects.
                          format: int64
                          minimum: 0.0
                          type: integer
                        unready:
                          default: 0
                          description: The number of objects whose desired set is not ready.
                          format: int64
                          minimum: 0.0
                          type: integer
                      required:
                      - failed
                      - objects
                      type: object
                    degraded:
                      description: The reason why the host is degraded. Absent if it is not degraded.
                      nullable: true
                      properties:
                        message:
                          description: A human-readable explanation.
                          type: string
                        reason:
                          description: The reason, in CamelCase.
                          type: string
                      required:
                      - message
                      - reason
                      type: object
                    delayed:
                      description: |-
                        This host's objects that are delayed because a server temporarily refused a request or did not respond. The list has at most 50
                        items, and ends with the newest refusal.
                      items:
                        description: |-
                          An object that is delayed because a server temporarily refused a request or did not respond. The host retries it with increasing
                          backoff. These retries do not count as attempts.
                        properties:
                          cause:
                            description: The cause, as in `failures`.
                            nullable: true
                            type: string
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: The message from the server.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          refusals:
                            description: The number of consecutive refusals.
                            format: int64
                            maximum: 4294967295.0
                            minimum: 0.0
                            type: integer
                          request:
                            description: The request that the server refused. Empty if the host made the request itself.
                            type: string
                          time:
                            description: The time of the last refusal.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - kind
                        - message
                        - name
                        - refusals
                        - time
                        - uid
                        type: object
                      type: array
                    failures:
                      description: >-
                        This host's objects that failed. The list has at most 50 items, and ends with
                        the newest failure.
                      items:
                        description: An object that failed.
                        properties:
                          attempts:
                            description: The number of failed attempts.
                            format: int64
                            maximum: 4294967295.0
                            minimum: 0.0
                            type: integer
                          cause:
                            description: |-
                              The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
                              releases may add causes, and earlier ones report none.
                            nullable: true
                            type: string
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: A human-readable explanation.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          request:
                            description: The request that failed. Empty if the handler failed.
                            type: string
                          time:
                            description: The time of the failure.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - attempts
                        - kind
                        - message
                        - name
                        - time
                        - uid
                        type: object
                      type: array
                    isBootstrapped:
                      description: >-
                        True if all objects that existed when the host started have settled, which
                        means that they no longer delay the host's readiness.
                      type: boolean
                    isListed:
                      description: True if the host has listed its objects.
                      type: boolean
                    moduleDigest:
                      description: |-
                        The digest of the module that handles this host's objects. During a canary, this is the digest of the stable module. When one host
                        promotes the canary, the others follow.
                      nullable: true
                      type: string
                    name:
                      description: The name of the host in its Leases.
                      type: string
                    observedGeneration:
                      description: The generation that the report describes.
                      format: int64
                      type: integer
                    retrying:
                      description: >-
                        Objects whose last attempt failed, and that have attempts left. The list has at
                        most 50 items, and ends with the newest failure.
                      items:
                        description: An object that failed.
                        properties:
                          attempts:
                            description: The number of failed attempts.
                            format: int64
                            maximum: 4294967295.0
                            minimum: 0.0
                            type: integer
                          cause:
                            description: |-
                              The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
                              releases may add causes, and earlier ones report none.
                            nullable: true
                            type: string
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: A human-readable explanation.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          request:
                            description: The request that failed. Empty if the handler failed.
                            type: string
                          time:
                            description: The time of the failure.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - attempts
                        - kind
                        - message
                        - name
                        - time
                        - uid
                        type: object
                      type: array
                    rolledBack:
                      description: The last canary that the host rolled back. The other hosts roll it back as well.
                      nullable: true
                      properties:
                        attempt:
                          description: The value of `spec.module.rollout.attempt`.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        digest:
                          description: The digest of the canary module.
                          type: string
                        message:
                          description: The reason for the rollback.
                          type: string
                        revision:
                          description: With a rehearsal, the revision. The module can then run with other parameters.
                          nullable: true
                          type: string
                      required:
                      - digest
                      - message
                      type: object
                    shards:
                      description: The number of shards (subsets of the objects) that the host holds.
                      format: int64
                      maximum: 65535.0
                      minimum: 0.0
                      type: integer
                    uncached:
                      description: >-
                        The reason why cached reads of this host go to the server. Absent if its cache
                        works.
                      nullable: true
                      properties:
                        message:
                          description: A human-readable explanation.
                          type: string
                        reason:
                          description: The reason, in CamelCase.
                          type: string
                      required:
                      - message
                      - reason
                      type: object
                  required:
                  - counts
                  - isBootstrapped
                  - isListed
                  - name
                  - observedGeneration
                  - shards
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              missingPermissions:
                description: >-
                  The RBAC permissions that the Configurator needs and the cluster refuses. The
                  host checks at most 256 permissions.
                items:
                  description: An RBAC permission that an account lacks.
                  properties:
                    group:
                      description: The API group. Empty for the core group.
                      type: string
                    name:
                      description: The name of the object. Empty for all objects.
                      type: string
                    namespace:
                      description: The namespace. Empty for the whole cluster.
                      type: string
                    resource:
                      description: The plural name of the resource.
                      type: string
                    serviceAccount:
                      description: >-
                        The ServiceAccount that lacks the permission, as `NAMESPACE/NAME`. Empty if the
                        host lacks it.
                      type: string
                    subresource:
                      description: The subresource, if any.
                      type: string
                    verb:
                      description: The verb, such as `list`.
                      type: string
                  required:
                  - resource
                  - verb
                  type: object
                type: array
              mode:
                description: "The mode of the Configurator: a chain or a machine."
                enum:
                - Chain
                - Machine
                nullable: true
                type: string
              module:
                description: The first 12 digits of `moduleDigest`, for `kubectl get`.
                nullable: true
                type: string
              moduleDigest:
                description: >-
                  The digest of the running module. During a canary, this is the digest of the
                  stable module.
                nullable: true
                type: string
              observedGeneration:
                description: The generation that the conditions describe.
                format: int64
                nullable: true
                type: integer
              previousModuleDigest:
                description: The digest of the previous module.
                nullable: true
                type: string
              previousRevision:
                description: With a rehearsal, the previous revision.
                nullable: true
                type: string
              retrying:
                description: >-
                  Objects whose last attempt failed, and that have attempts left. The list has at
                  most 50 items, and ends with the newest failure.
                items:
                  description: An object that failed.
                  properties:
                    attempts:
                      description: The number of failed attempts.
                      format: int64
                      maximum: 4294967295.0
                      minimum: 0.0
                      type: integer
                    cause:
                      description: |-
                        The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
                        releases may add causes, and earlier ones report none.
                      nullable: true
                      type: string
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: A human-readable explanation.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    request:
                      description: The request that failed. Empty if the handler failed.
                      type: string
                    time:
                      description: The time of the failure.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - attempts
                  - kind
                  - message
                  - name
                  - time
                  - uid
                  type: object
                type: array
              revision:
                description: "With a rehearsal, the running revision: the module with its parameters."
                nullable: true
                type: string
              rolledBack:
                description: |-
                  The last canary that the host rolled back. Its module does not become a canary again, unless you raise
                  `spec.module.rollout.attempt`.
                nullable: true
                properties:
                  attempt:
                    description: The value of `spec.module.rollout.attempt`.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  digest:
                    description: The digest of the canary module.
                    type: string
                  message:
                    description: The reason for the rollback.
                    type: string
                  revision:
                    description: With a rehearsal, the revision. The module can then run with other parameters.
                    nullable: true
                    type: string
                required:
                - digest
                - message
                type: object
              rollout:
                description: >-
                  The rollout in progress, or the last one. A canary without steps or a rehearsal
                  has it only if the hosts have added an object.
                nullable: true
                properties:
                  added:
                    description: The uids of the objects that the canary handles beyond its percentage.
                    items:
                      type: string
                    type: array
                  attempt:
                    description: The value of `spec.module.rollout.attempt`.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  excused:
                    description: >-
                      The uids of the objects whose failure was approved. They get the revision at
                      once, and hold no step.
                    items:
                      type: string
                    type: array
                  from:
                    default: ""
                    description: The revision that it replaces.
                    type: string
                  heldStep:
                    description: >-
                      The number of the step that waits for its own approval. The number after the
                      last step stands for the promotion.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  message:
                    default: ""
                    description: What the rollout does or waits for.
                    type: string
                  moduleDigest:
                    description: The digest of its module.
                    type: string
                  percent:
                    description: >-
                      The percentage of the objects that the hashes of their uids select for the
                      revision.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  rehearsal:
                    description: The result of the rehearsal.
                    nullable: true
                    properties:
                      broken:
                        default: 0
                        description: The number of objects that fail alike on both revisions.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      busy:
                        description: >-
                          The number of objects whose plan ends early on the revision that they run, as
                          that of a machine in an active phase does.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      deferred:
                        description: >-
                          The number of objects whose upgrade goes on at a time that no plan can tell.
                          Each step then waits for an approval.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      denied:
                        description: >-
                          The number of objects that fail on the revision that they run, because the
                          capabilities no longer allow one of its requests.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      effects:
                        description: The effects, the gravest first. An object can have several.
                        items:
                          description: The objects on which a new revision has one effect.
                          properties:
                            effect:
                              description: The effect.
                              enum:
                              - Delete
                              - Restart
                              - Update
                              - Create
                              - Unknown
                              - Failure
                              type: string
                            error:
                              description: For a failure, the error of the first example.
                              nullable: true
                              type: string
                            examples:
                              description: Up to three of the watched objects.
                              items:
                                type: string
                              type: array
                            kind:
                              description: The kind of what is written, or the kind of fault.
                              type: string
                            objects:
                              description: The number of watched objects.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            paths:
                              description: Up to three of the changed paths.
                              items:
                                type: string
                              type: array
                            stays:
                              description: True if the deleted object only leaves its set, and stays with its data.
                              type: boolean
                          required:
                          - effect
                          - objects
                          type: object
                        type: array
                      failing:
                        description: The uids of the objects that fail only on the new revision, until it proceeds.
                        items:
                          type: string
                        type: array
                      first:
                        description: >-
                          The uids of an earlier rollout's objects, which the steps take before all
                          others.
                        items:
                          type: string
                        type: array
                      generation:
                        default: 0
                        description: The generation of the Configurator that the hosts have rehearsed.
                        format: int64
                        type: integer
                      objects:
                        default: 0
                        description: The number of planned objects.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      time:
                        default: ""
                        description: The time at which the rehearsal ended.
                        type: string
                      unchanged:
                        default: 0
                        description: The number of objects that stay as they are.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      witnesses:
                        description: >-
                          The uids of changed objects. Each step of the canary takes one more of them,
                          and the rest replace those that are deleted.
                        items:
                          type: string
                        type: array
                    type: object
                  revision:
                    default: ""
                    description: The new revision. Without a rehearsal, this is the digest of the module.
                    type: string
                  since:
                    description: The time at which the current step began.
                    nullable: true
                    type: string
                  stage:
                    default: Rehearsing
                    description: The stage.
                    enum:
                    - Rehearsing
                    - Held
                    - Canary
                    - Halted
                    - Promoted
                    type: string
                  step:
                    description: The number of the canary's step, from 1.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  steps:
                    description: The number of steps.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                type: object
              secureRandom:
                description: The secure random numbers that the running modules get.
                enum:
                - Fresh
                - Stable
                - Mixed
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: Configurator
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterconfigurators.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: ClusterConfigurator
    plural: clusterconfigurators
    shortNames:
    - ccfgr
    singular: clusterconfigurator
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.watch.kind
      name: Watches
      type: string
    - jsonPath: .status.mode
      name: Mode
      type: string
    - jsonPath: .status.module
      name: Module
      type: string
    - jsonPath: .status.counts.objects
      name: Objects
      type: integer
    - jsonPath: .status.counts.failed
      name: Failed
      type: integer
    - jsonPath: .spec.suspend
      name: Suspended
      type: boolean
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: >-
          Declares which objects of the cluster to watch, which module handles them, in
          which phases, and with which capabilities.
        properties:
          spec:
            description: >-
              Declares which objects of the cluster to watch, which module handles them, in
              which phases, and with which capabilities.
            properties:
              cache:
                description: >-
                  Answers the reads of handlers from watches, and runs an object again when
                  something changes that it read.
                nullable: true
                properties:
                  dependencies:
                    description: |-
                      Runs an object again when a Kubernetes object or list changes that its last run read. Reads of stores and HTTP are not tracked.
                      Defaults to true in the short form, and otherwise to false.
                    type: boolean
                  reads:
                    description: |-
                      Makes `cached` the default of every `get` and `list`, and skips applies and status writes that would change nothing. Defaults to
                      true in the short form, and otherwise to false.
                    type: boolean
                type: object
              capabilities:
                default: {}
                description: |-
                  Rules that grant permissions to the requests of handlers, within the limits of the host's policy. The host refuses requests that no
                  rule allows.
                properties:
                  configstore:
                    description: Rules for requests to the config store.
                    items:
                      description: Grants verbs on keys of the config store.
                      properties:
                        namespaces:
                          description: |-
                            The namespaces whose partitions the rule applies to. A partition is the part of the store that belongs to one namespace. Defaults to
                            the Configurator's own partition. A ClusterConfigurator must use exact names. In a policy, `*` matches any number of characters. A
                            namespaced Configurator can name only its own namespace.
                          items:
                            type: string
                          type: array
                        prefixes:
                          description: Key prefixes, such as `resources/pod/`.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs. A `put` requires `update`.
                          items:
                            description: A verb on keys of the config store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - prefixes
                      - verbs
                      type: object
                    type: array
                  exec:
                    description: Rules for commands in containers. No other rule allows a command.
                    items:
                      description: |-
                        Grants programs in containers. In each list, `*` matches any number of characters. No rule reaches a Pod that runs as the host's
                        ServiceAccount.
                      properties:
                        containers:
                          description: >-
                            Names of containers. Defaults to all. If you limit them, each request must name
                            its container.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces of Pods. A namespaced Configurator and a ConfiguratorPolicy default to the Configurator's namespace.
                            `[SameAsObject]` means the namespace of the watched object, and is the default in the short form.
                          items:
                            type: string
                          type: array
                        pods:
                          description: Names of Pods.
                          items:
                            type: string
                          type: array
                        programs:
                          description: >-
                            Programs, as the first element of a command spells them. The rule does not
                            limit the arguments.
                          items:
                            type: string
                          type: array
                      required:
                      - pods
                      - programs
                      type: object
                    type: array
                  extension:
                    description: Rules for requests to extensions of the host.
                    items:
                      description: |-
                        Grants verbs on the targets of extensions. An extension sends requests to another kind of server. The program that embeds the host adds
                        the extensions. In each list, `*` matches any number of characters.
                      properties:
                        extensions:
                          description: Names of extensions.
                          items:
                            type: string
                          type: array
                        targets:
                          description: The allowed targets. A target is an address within the extension.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs of the extension.
                          items:
                            type: string
                          type: array
                      required:
                      - extensions
                      - targets
                      - verbs
                      type: object
                    type: array
                  http:
                    description: Rules for HTTP requests.
                    items:
                      description: Grants methods on HTTP hosts.
                      properties:
                        hosts:
                          description: >-
                            Host names, with `:port` unless the port is the default for the scheme. `*`
                            matches any number of characters.
                          items:
                            type: string
                          type: array
                        methods:
                          description: Methods, in upper case.
                          items:
                            type: string
                          type: array
                      required:
                      - hosts
                      - methods
                      type: object
                    type: array
                  kubernetes:
                    description: Rules for requests to the Kubernetes API.
                    items:
                      description: |-
                        Grants verbs on Kubernetes resources. In each list, `*` matches any number of characters, and an empty list matches nothing. Wildcards do
                        not match the API groups for RBAC, admission, certificates, CustomResourceDefinitions and configurator.dev, or subresources such as
                        `pods/exec` and `serviceaccounts/token`. Name these explicitly.
                      properties:
                        apiGroups:
                          description: API groups. "" is the core group.
                          items:
                            type: string
                          type: array
                        names:
                          description: Names of objects. Defaults to all.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces. `*` grants access to all namespaces and to cluster-scoped resources. `[SameAsObject]` grants access only
                            to the namespace of the watched object, or to the watched Namespace. It is the default in the short form.
                          items:
                            type: string
                          type: array
                        resources:
                          description: Resources, by their plural names, such as `configmaps`.
                          items:
                            type: string
                          type: array
                        subresources:
                          description: >-
                            Subresources, such as `status`. If set, the rule does not grant access to the
                            resource itself.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: |-
                            The allowed verbs. You need `watch` for the kinds in `spec.watch.related`, for the objects of desired sets, and for objects that a
                            machine waits for.
                          items:
                            description: A verb on Kubernetes resources.
                            enum:
                            - get
                            - list
                            - patch
                            - delete
                            - create
                            - replace
                            - apply
                            - watch
                            type: string
                          type: array
                      required:
                      - apiGroups
                      - resources
                      - verbs
                      type: object
                    type: array
                  secretstore:
                    description: Rules for requests to the secret store.
                    items:
                      description: Grants verbs on secrets of the secret store.
                      properties:
                        names:
                          description: Names of secrets. `*` matches any number of characters.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            The namespaces whose partitions the rule applies to. A partition is the part of the store that belongs to one namespace. Defaults to
                            the Configurator's own partition. A ClusterConfigurator must use exact names. In a policy, `*` matches any number of characters. A
                            namespaced Configurator can name only its own namespace.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs.
                          items:
                            description: A verb on secrets of the secret store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - names
                      - verbs
                      type: object
                    type: array
                type: object
              chain:
                description: A sequence of phases that each run passes through. Set either this or `machine`.
                nullable: true
                properties:
                  batch:
                    description: If set, handlers receive a batch (a list of objects) instead of a single object.
                    nullable: true
                    properties:
                      maxDelay:
                        default: 200ms
                        description: The maximum time that an object waits for other objects to join its batch.
                        pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                        type: string
                      maxSize:
                        default: 100
                        description: The maximum number of objects in a batch.
                        format: int64
                        maximum: 10000.0
                        minimum: 1.0
                        type: integer
                    type: object
                  phases:
                    description: >-
                      The phases, in order. The first phase, called the root phase, receives the
                      object, but no request results.
                    items:
                      description: A phase of a chain.
                      properties:
                        handler:
                          description: The handler of the phase. Defaults to the name of the phase.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Must be unique in the chain.
                          maxLength: 253
                          minLength: 1
                          type: string
                        pipeline:
                          description: |-
                            A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                            host executes the plan after the last handler.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                required:
                - phases
                type: object
                x-kubernetes-validations:
                - fieldPath: .phases
                  message: phase names must be unique
                  rule: self.phases.all(p, self.phases.exists_one(q, q.name == p.name))
              concurrency:
                default: 4
                description: >-
                  The maximum number of concurrent runs, and of concurrent requests within one
                  run.
                format: int64
                maximum: 1024.0
                minimum: 1.0
                type: integer
              deletion:
                description: Settings for handling the deletion of objects.
                properties:
                  by:
                    description: |-
                      The method that the host uses to detect deletions. Defaults to `Ledger`. The short form defaults to `Finalizer`, except for Pods,
                      Nodes and Namespaces.
                    enum:
                    - Ledger
                    - Finalizer
                    type: string
                  everyObject:
                    description: |-
                      If true, the deletion phases run for every watched object. Otherwise, they are certain only for an object for which a handler has
                      returned a status, a set or a request that writes. Use this for an operator that only cleans up.
                    type: boolean
                  phases:
                    default: []
                    description: >-
                      The chain of phases to run for a deleted object. If the list is empty, the host
                      runs no deletion phases.
                    items:
                      description: A phase of a chain.
                      properties:
                        handler:
                          description: The handler of the phase. Defaults to the name of the phase.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Must be unique in the chain.
                          maxLength: 253
                          minLength: 1
                          type: string
                        pipeline:
                          description: |-
                            A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                            host executes the plan after the last handler.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                      required:
                      - name
                      type: object
                    maxItems: 64
                    type: array
                  sets:
                    description: |-
                      The action to take on the desired sets when you delete the Configurator itself. A desired set consists of the members (objects, keys
                      and secrets) that the host maintains for one watched object, its owner. Defaults to `Block`, and to `Keep` in the short form.
                    enum:
                    - Block
                    - Delete
                    - Orphan
                    - Keep
                    type: string
                  timeout:
                    description: |-
                      The maximum time that a finalizer delays the deletion of an object. Without it, the host keeps trying and never gives up. It does not
                      apply to a Configurator with sets.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                type: object
              endpoints:
                description: >-
                  HTTP servers that handlers address by name. The host adds their credentials,
                  which handlers never see.
                items:
                  description: An HTTP server whose credentials the host adds.
                  properties:
                    azure:
                      description: A login to Azure.
                      nullable: true
                      properties:
                        audience:
                          description: The audience of its token. Defaults to `api://AzureADTokenExchange`.
                          nullable: true
                          type: string
                        authorityHost:
                          description: The URL of Entra ID. Defaults to `https://login.microsoftonline.com`.
                          nullable: true
                          type: string
                        ca:
                          description: The only authorities to trust for `authorityHost`.
                          nullable: true
                          properties:
                            key:
                              description: The key in the Secret. Defaults to `ca.crt`.
                              nullable: true
                              type: string
                            pem:
                              description: The certificates in PEM. Set either this or `secret`.
                              nullable: true
                              type: string
                            secret:
                              description: The Secret with the certificates in PEM.
                              nullable: true
                              properties:
                                name:
                                  description: The name.
                                  minLength: 1
                                  type: string
                                namespace:
                                  description: >-
                                    The namespace. Defaults to the Configurator's namespace. Required in a
                                    ClusterConfigurator.
                                  type: string
                              required:
                              - name
                              type: object
                          type: object
                        clientId:
                          description: >-
                            The application or the managed identity. Defaults to the ServiceAccount's
                            annotation `azure.workload.identity/client-id`.
                          nullable: true
                          type: string
                        scope:
                          description: The scope, such as `https://management.azure.com/.default`.
                          type: string
                        secret:
                          description: >-
                            The Secret with a certificate in `tls.crt` and its RSA key in `tls.key`,
                            instead of `serviceAccount`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccount:
                          description: The ServiceAccount of a workload identity.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              type: string
                            namespace:
                              description: |-
                                The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                each watched object.
                              type: string
                          required:
                          - name
                          type: object
                        tenantId:
                          description: >-
                            The tenant. Defaults to the ServiceAccount's annotation
                            `azure.workload.identity/tenant-id`.
                          nullable: true
                          type: string
                      required:
                      - scope
                      type: object
                    basicAuth:
                      description: A basic login from the keys `username` and `password` of a Secret.
                      nullable: true
                      properties:
                        secret:
                          description: The Secret. Required without `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                    ca:
                      description: The only certificate authorities to trust. Defaults to those of the system.
                      nullable: true
                      properties:
                        key:
                          description: The key in the Secret. Defaults to `ca.crt`.
                          nullable: true
                          type: string
                        pem:
                          description: The certificates in PEM. Set either this or `secret`.
                          nullable: true
                          type: string
                        secret:
                          description: The Secret with the certificates in PEM.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                    clientCertificate:
                      description: A client certificate from the keys `tls.crt` and `tls.key` of a Secret.
                      nullable: true
                      properties:
                        secret:
                          description: The Secret. Required without `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                    fromObject:
                      description: The fields of the watched object that complete the endpoint.
                      nullable: true
                      properties:
                        ca:
                          description: The path of certificate authorities in PEM. An object may omit them.
                          nullable: true
                          type: string
                        caSecret:
                          description: >-
                            The path of the name of a Secret in the object's namespace, with authorities in
                            `ca.crt`. An object may omit it.
                          nullable: true
                          type: string
                        region:
                          description: The path of the region for `sigv4`.
                          nullable: true
                          type: string
                        secret:
                          description: >-
                            The path of the name of a Secret in the object's namespace. It serves each
                            credential that names no Secret.
                          nullable: true
                          type: string
                        url:
                          description: The path of the base URL, such as `.spec.url`.
                          nullable: true
                          type: string
                      type: object
                    githubApp:
                      description: A login as a GitHub App.
                      nullable: true
                      properties:
                        apiUrl:
                          description: >-
                            The URL of the API. Defaults to `https://api.github.com`. For GitHub Enterprise
                            Server, it ends with `/api/v3`.
                          nullable: true
                          type: string
                        appId:
                          description: The ID of the app.
                          format: int64
                          minimum: 0.0
                          type: integer
                        installationId:
                          description: The ID of its installation.
                          format: int64
                          minimum: 0.0
                          type: integer
                        key:
                          description: The key in the Secret. Defaults to `private-key.pem`.
                          nullable: true
                          type: string
                        permissions:
                          additionalProperties:
                            type: string
                          description: "The permissions to which the token is limited, such as `{contents: read}`."
                          type: object
                        repositories:
                          description: The names of the repositories to which the token is limited.
                          items:
                            type: string
                          type: array
                        secret:
                          description: The Secret with the app's private key. Defaults to that of `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      required:
                      - appId
                      - installationId
                      type: object
                    google:
                      description: A login to Google Cloud.
                      nullable: true
                      properties:
                        audience:
                          description: >-
                            The audience of the ServiceAccount's token. Defaults to the provider's full
                            name, or to GKE's `PROJECT.svc.id.goog`.
                          nullable: true
                          type: string
                        ca:
                          description: The only authorities to trust for these two URLs.
                          nullable: true
                          properties:
                            key:
                              description: The key in the Secret. Defaults to `ca.crt`.
                              nullable: true
                              type: string
                            pem:
                              description: The certificates in PEM. Set either this or `secret`.
                              nullable: true
                              type: string
                            secret:
                              description: The Secret with the certificates in PEM.
                              nullable: true
                              properties:
                                name:
                                  description: The name.
                                  minLength: 1
                                  type: string
                                namespace:
                                  description: >-
                                    The namespace. Defaults to the Configurator's namespace. Required in a
                                    ClusterConfigurator.
                                  type: string
                              required:
                              - name
                              type: object
                          type: object
                        gke:
                          description: The cluster, if it is one of GKE.
                          nullable: true
                          properties:
                            cluster:
                              description: Its name.
                              type: string
                            location:
                              description: Its region or zone.
                              type: string
                            project:
                              description: The ID of its project.
                              type: string
                          required:
                          - cluster
                          - location
                          - project
                          type: object
                        iamCredentialsUrl:
                          description: >-
                            The URL of the service for impersonation. Defaults to
                            `https://iamcredentials.googleapis.com`.
                          nullable: true
                          type: string
                        impersonate:
                          description: >-
                            The address of a Google service account to act as. Defaults to the
                            ServiceAccount's annotation `iam.gke.io/gcp-service-account`.
                          nullable: true
                          type: string
                        key:
                          description: The key in the Secret. Defaults to `key.json`.
                          nullable: true
                          type: string
                        provider:
                          description: "The provider that trusts the cluster: `projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME`."
                          nullable: true
                          type: string
                        scopes:
                          description: >-
                            The scopes. Defaults to `https://www.googleapis.com/auth/cloud-platform`. For
                            other ones, a ServiceAccount must impersonate.
                          items:
                            type: string
                          type: array
                        secret:
                          description: >-
                            The Secret with the key file of a Google service account, instead of
                            `serviceAccount`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccount:
                          description: The ServiceAccount of a workload identity. It needs either `provider` or `gke`.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              type: string
                            namespace:
                              description: |-
                                The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                each watched object.
                              type: string
                          required:
                          - name
                          type: object
                        tokenUrl:
                          description: >-
                            The URL that issues the first token. Defaults to that of `sts.googleapis.com`,
                            or for a key file of `oauth2.googleapis.com`.
                          nullable: true
                          type: string
                      type: object
                    header:
                      description: >-
                        A header with a value from a Secret. An endpoint has either this or one of the
                        logins.
                      nullable: true
                      properties:
                        key:
                          description: The key in the Secret. Defaults to `token`.
                          nullable: true
                          type: string
                        name:
                          description: The name of the header. Defaults to `Authorization`.
                          nullable: true
                          type: string
                        prefix:
                          description: The text before the value, such as `Bearer` and a space.
                          maxLength: 1024
                          nullable: true
                          type: string
                        secret:
                          description: The Secret with the value. Required without `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                    headers:
                      description: Further headers with values from Secrets. They may stand beside a login.
                      items:
                        description: A header with a credential.
                        properties:
                          key:
                            description: The key in the Secret. Defaults to `token`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the header. Defaults to `Authorization`.
                            nullable: true
                            type: string
                          prefix:
                            description: The text before the value, such as `Bearer` and a space.
                            maxLength: 1024
                            nullable: true
                            type: string
                          secret:
                            description: The Secret with the value. Required without `fromObject.secret`.
                            properties:
                              name:
                                description: The name.
                                minLength: 1
                                type: string
                              namespace:
                                description: >-
                                  The namespace. Defaults to the Configurator's namespace. Required in a
                                  ClusterConfigurator.
                                type: string
                            required:
                            - name
                            type: object
                        type: object
                      maxItems: 8
                      type: array
                    idempotencyKeys:
                      description: What a server does with the header `Idempotency-Key`.
                      enum:
                      - Honored
                      - Ignored
                      nullable: true
                      type: string
                    login:
                      description: Any other login that exchanges a credential for a token.
                      nullable: true
                      properties:
                        annotations:
                          description: >-
                            Annotations of that ServiceAccount. Each replaces `{NAME}` in the paths and the
                            fields of the steps. Not valid with a Secret.
                          items:
                            type: string
                          maxItems: 8
                          type: array
                        header:
                          description: >-
                            The header that carries the last token. By default, it is a bearer token in
                            `Authorization`.
                          nullable: true
                          type: string
                        secret:
                          description: >-
                            The Secret for `signedJwt`, `secretFields` and `basicAuth`. Defaults to that of
                            `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccountToken:
                          description: A token of a ServiceAccount as the first credential.
                          nullable: true
                          properties:
                            audience:
                              description: The audience of the token. It cannot be one that the API server accepts.
                              type: string
                            serviceAccount:
                              description: The ServiceAccount. It cannot be the host's own.
                              properties:
                                name:
                                  description: The name.
                                  type: string
                                namespace:
                                  description: |-
                                    The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                    each watched object.
                                  type: string
                              required:
                              - name
                              type: object
                          required:
                          - audience
                          - serviceAccount
                          type: object
                        signedJwt:
                          description: A JWT that the host signs, as the first credential.
                          nullable: true
                          properties:
                            algorithm:
                              description: The algorithm of a JWT's signature.
                              enum:
                              - RS256
                              - PS256
                              - ES256
                              nullable: true
                              type: string
                            certificate:
                              description: >-
                                The key in the Secret with a certificate in PEM, whose digest becomes the
                                header `x5t#S256`.
                              nullable: true
                              type: string
                            claims:
                              additionalProperties:
                                type: string
                              description: >-
                                The claims. The host adds `iat` and `exp`, and beside a `sub` also `nbf` and
                                `jti`.
                              type: object
                            googleKeyFile:
                              description: >-
                                If true, `key` holds the JSON key file of a Google service account, which also
                                gives `kid` and `iss`.
                              type: boolean
                            key:
                              description: The key in the Secret with the private key in PEM. Defaults to `tls.key`.
                              nullable: true
                              type: string
                            keyId:
                              description: The header `kid`.
                              nullable: true
                              type: string
                          type: object
                        steps:
                          description: The requests, in order.
                          items:
                            description: One `POST` request of a login.
                            properties:
                              advice:
                                description: What to check if the server refuses the request. The error has this text.
                                maxLength: 1024
                                nullable: true
                                type: string
                              basicAuth:
                                description: >-
                                  If true, the request has a basic login from the keys `client_id` and
                                  `client_secret` of the Secret.
                                type: boolean
                              ca:
                                description: >-
                                  The only authorities to trust for `url`. Defaults to the endpoint's for the
                                  same host and port, and else to the system's.
                                nullable: true
                                properties:
                                  key:
                                    description: The key in the Secret. Defaults to `ca.crt`.
                                    nullable: true
                                    type: string
                                  pem:
                                    description: The certificates in PEM. Set either this or `secret`.
                                    nullable: true
                                    type: string
                                  secret:
                                    description: The Secret with the certificates in PEM.
                                    nullable: true
                                    properties:
                                      name:
                                        description: The name.
                                        minLength: 1
                                        type: string
                                      namespace:
                                        description: >-
                                          The namespace. Defaults to the Configurator's namespace. Required in a
                                          ClusterConfigurator.
                                        type: string
                                    required:
                                    - name
                                    type: object
                                type: object
                              credentialField:
                                description: >-
                                  The field that carries the first credential, or the token of the step before.
                                  By default, that is a bearer token.
                                nullable: true
                                type: string
                              expiry:
                                description: >-
                                  The path of the token's lifetime in seconds, or of the time of its end.
                                  Defaults to `.expires_in`.
                                nullable: true
                                type: string
                              form:
                                additionalProperties:
                                  type: string
                                description: The fields of a form. Without any, the body is JSON.
                                type: object
                              json:
                                description: The fields of a body in JSON.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              optional:
                                description: >-
                                  If true, the host skips this step for a ServiceAccount that lacks one of its
                                  annotations. Not valid for the first step.
                                type: boolean
                              secretFields:
                                additionalProperties:
                                  type: string
                                description: Further fields, each with the key of its value in the Secret.
                                type: object
                              token:
                                description: The path of the token in the response. Defaults to `.access_token`.
                                nullable: true
                                type: string
                              url:
                                description: The URL. `capabilities.http` must allow `POST` to its host.
                                type: string
                            required:
                            - url
                            type: object
                          maxItems: 3
                          type: array
                      type: object
                    name:
                      description: "The name in the URLs of handlers: `endpoint://NAME/PATH`."
                      type: string
                    oauth2:
                      description: A bearer token that the host obtains from a server of OAuth 2.
                      nullable: true
                      properties:
                        ca:
                          description: >-
                            The only authorities to trust for `tokenUrl`. Defaults to the endpoint's for
                            the same host and port, and else to the system's.
                          nullable: true
                          properties:
                            key:
                              description: The key in the Secret. Defaults to `ca.crt`.
                              nullable: true
                              type: string
                            pem:
                              description: The certificates in PEM. Set either this or `secret`.
                              nullable: true
                              type: string
                            secret:
                              description: The Secret with the certificates in PEM.
                              nullable: true
                              properties:
                                name:
                                  description: The name.
                                  minLength: 1
                                  type: string
                                namespace:
                                  description: >-
                                    The namespace. Defaults to the Configurator's namespace. Required in a
                                    ClusterConfigurator.
                                  type: string
                              required:
                              - name
                              type: object
                          type: object
                        clientAuthentication:
                          description: The way in which a client of OAuth 2 proves who it is.
                          enum:
                          - Header
                          - Body
                          - PrivateKeyJwt
                          - ServiceAccountToken
                          - None
                          nullable: true
                          type: string
                        clientId:
                          description: The ID of a client that has no `client_secret`.
                          nullable: true
                          type: string
                        grant:
                          description: A grant of OAuth 2.
                          enum:
                          - ClientCredentials
                          - Password
                          - TokenExchange
                          nullable: true
                          type: string
                        parameters:
                          additionalProperties:
                            type: string
                          description: Further parameters of the token request, such as `audience` or `resource`.
                          type: object
                        privateKeyJwt:
                          description: "The settings for `clientAuthentication: PrivateKeyJwt`."
                          nullable: true
                          properties:
                            algorithm:
                              description: The algorithm of a JWT's signature.
                              enum:
                              - RS256
                              - PS256
                              - ES256
                              nullable: true
                              type: string
                            audience:
                              description: The audience. Defaults to `tokenUrl`.
                              nullable: true
                              type: string
                            key:
                              description: The key in the Secret with the private key in PEM. Defaults to `tls.key`.
                              nullable: true
                              type: string
                            keyId:
                              description: The header `kid`.
                              nullable: true
                              type: string
                          type: object
                        scopes:
                          description: The scopes to request.
                          items:
                            type: string
                          type: array
                        secret:
                          description: >-
                            The Secret with `client_id` and `client_secret`, or with what `grant` and
                            `clientAuthentication` need. Defaults to that of `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccountToken:
                          description: The token to exchange, or to send as the client's assertion.
                          nullable: true
                          properties:
                            audience:
                              description: The audience of the token. It cannot be one that the API server accepts.
                              type: string
                            serviceAccount:
                              description: The ServiceAccount. It cannot be the host's own.
                              properties:
                                name:
                                  description: The name.
                                  type: string
                                namespace:
                                  description: |-
                                    The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                    each watched object.
                                  type: string
                              required:
                              - name
                              type: object
                          required:
                          - audience
                          - serviceAccount
                          type: object
                        tokenUrl:
                          description: The URL that issues tokens. `capabilities.http` must allow `POST` to its host.
                          type: string
                      required:
                      - tokenUrl
                      type: object
                    rateLimit:
                      description: The rate at which each host may send requests. Further requests wait.
                      nullable: true
                      properties:
                        burst:
                          description: >-
                            The number of requests that may start together after a quiet time. Defaults to
                            1.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                        per:
                          description: The period, from `1ms` to `24h`. Defaults to `1s`.
                          nullable: true
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        requests:
                          description: The number of requests in each period. The host spaces them evenly.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 1.0
                          type: integer
                      required:
                      - requests
                      type: object
                    secretResponseFields:
                      description: |-
                        The paths of the fields in which responses hold secrets, such as `.password`. The host keeps their values out of logs, statuses and
                        recordings. They add to those that the host knows for Vault and the secret managers of AWS, Google and Azure. `[]` drops those.
                      items:
                        type: string
                      maxItems: 16
                      nullable: true
                      type: array
                    serviceAccountToken:
                      description: A bearer token of a ServiceAccount.
                      nullable: true
                      properties:
                        audience:
                          description: The audience of the token. It cannot be one that the API server accepts.
                          type: string
                        serviceAccount:
                          description: The ServiceAccount. It cannot be the host's own.
                          properties:
                            name:
                              description: The name.
                              type: string
                            namespace:
                              description: |-
                                The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                each watched object.
                              type: string
                          required:
                          - name
                          type: object
                      required:
                      - audience
                      - serviceAccount
                      type: object
                    sigv4:
                      description: A signature of each request, with AWS Signature Version 4.
                      nullable: true
                      properties:
                        assumeRole:
                          description: >-
                            A role that the host assumes with the keys of `secret` or `webIdentity`, as in
                            another account.
                          nullable: true
                          properties:
                            ca:
                              description: >-
                                The only authorities to trust for `stsUrl`. Defaults to the endpoint's for the
                                same host and port, and else to the system's.
                              nullable: true
                              properties:
                                key:
                                  description: The key in the Secret. Defaults to `ca.crt`.
                                  nullable: true
                                  type: string
                                pem:
                                  description: The certificates in PEM. Set either this or `secret`.
                                  nullable: true
                                  type: string
                                secret:
                                  description: The Secret with the certificates in PEM.
                                  nullable: true
                                  properties:
                                    name:
                                      description: The name.
                                      minLength: 1
                                      type: string
                                    namespace:
                                      description: >-
                                        The namespace. Defaults to the Configurator's namespace. Required in a
                                        ClusterConfigurator.
                                      type: string
                                  required:
                                  - name
                                  type: object
                              type: object
                            externalId:
                              description: The external ID that the role's trust policy demands.
                              nullable: true
                              type: string
                            region:
                              description: The region of the Security Token Service. Defaults to `sigv4.region`.
                              nullable: true
                              type: string
                            roleArn:
                              description: The ARN of the role.
                              type: string
                            stsUrl:
                              description: >-
                                Its URL. `capabilities.http` must allow `POST` to its host. Defaults to that of
                                AWS in `region`.
                              nullable: true
                              type: string
                          required:
                          - roleArn
                          type: object
                        region:
                          description: The region, such as `eu-west-1`. Required without `fromObject.region`.
                          type: string
                        secret:
                          description: |-
                            The Secret with the keys `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`. Defaults to that of
                            `fromObject.secret`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        service:
                          description: The signing name of the service, such as `s3` or `route53`.
                          type: string
                        webIdentity:
                          description: A role whose temporary keys the host obtains. Not valid with `secret`.
                          nullable: true
                          properties:
                            audience:
                              description: >-
                                The audience of the token. It cannot be one that the API server accepts.
                                Defaults to `sts.amazonaws.com`.
                              nullable: true
                              type: string
                            ca:
                              description: >-
                                The only authorities to trust for `stsUrl`. Defaults to the endpoint's for the
                                same host and port, and else to the system's.
                              nullable: true
                              properties:
                                key:
                                  description: The key in the Secret. Defaults to `ca.crt`.
                                  nullable: true
                                  type: string
                                pem:
                                  description: The certificates in PEM. Set either this or `secret`.
                                  nullable: true
                                  type: string
                                secret:
                                  description: The Secret with the certificates in PEM.
                                  nullable: true
                                  properties:
                                    name:
                                      description: The name.
                                      minLength: 1
                                      type: string
                                    namespace:
                                      description: >-
                                        The namespace. Defaults to the Configurator's namespace. Required in a
                                        ClusterConfigurator.
                                      type: string
                                  required:
                                  - name
                                  type: object
                              type: object
                            roleArn:
                              description: >-
                                The ARN of the role. Defaults to the ServiceAccount's annotation
                                `eks.amazonaws.com/role-arn`.
                              nullable: true
                              type: string
                            serviceAccount:
                              description: The ServiceAccount. It cannot be the host's own.
                              properties:
                                name:
                                  description: The name.
                                  type: string
                                namespace:
                                  description: |-
                                    The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                    each watched object.
                                  type: string
                              required:
                              - name
                              type: object
                            stsUrl:
                              description: >-
                                The URL of the Security Token Service. `capabilities.http` must allow `POST` to
                                its host. Defaults to that of AWS in `region`.
                              nullable: true
                              type: string
                          required:
                          - serviceAccount
                          type: object
                      required:
                      - service
                      type: object
                    url:
                      description: >-
                        The base URL. A handler cannot leave its path. `capabilities.http` must allow
                        its host. Set either this or `fromObject.url`.
                      type: string
                    vault:
                      description: A login to Vault.
                      nullable: true
                      properties:
                        audience:
                          description: The audience of its token. Defaults to `vault`.
                          nullable: true
                          type: string
                        method:
                          description: An auth method of Vault.
                          enum:
                          - kubernetes
                          - jwt
                          - approle
                          nullable: true
                          type: string
                        mount:
                          description: The path at which the method is enabled. Defaults to its name.
                          nullable: true
                          type: string
                        namespace:
                          description: Vault's namespace in which the method is enabled.
                          nullable: true
                          type: string
                        role:
                          description: >-
                            The role, except for `approle`. Defaults to the ServiceAccount's annotation
                            `vault.hashicorp.com/role`.
                          nullable: true
                          type: string
                        secret:
                          description: >-
                            The Secret with `role_id` and `secret_id` for `approle`, or with a token in
                            `jwt` instead of `serviceAccount`.
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        serviceAccount:
                          description: The ServiceAccount for `kubernetes` and `jwt`.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              type: string
                            namespace:
                              description: |-
                                The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
                                each watched object.
                              type: string
                          required:
                          - name
                          type: object
                      type: object
                  required:
                  - name
                  type: object
                maxItems: 64
                type: array
              instancePolicy:
                default: Fresh
                description: "The lifetime of a module instance: one call (`Fresh`), or `limits.instanceCalls` calls (`Reuse`)."
                enum:
                - Fresh
                - Reuse
                type: string
              limits:
                default:
                  deadline: 1s
                  inputSize: 4Mi
                  instanceCalls: 100
                  memory: 64Mi
                  outputSize: 1Mi
                  requests: 1000
                description: Limits for each handler call.
                properties:
                  deadline:
                    default: 1s
                    description: >-
                      The maximum CPU time of a call. A call may take ten times as long in wall-clock
                      time.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  inputSize:
                    default: 4Mi
                    description: The maximum size of the input of a call.
                    pattern: ^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$
                    x-kubernetes-int-or-string: true
                  instanceCalls:
                    default: 100
                    description: "The number of calls that an instance serves before the host replaces it. Applies only with `instancePolicy: Reuse`."
                    format: int64
                    maximum: 1000000.0
                    minimum: 1.0
                    type: integer
                  memory:
                    default: 64Mi
                    description: The maximum linear memory of an instance, such as `64Mi`.
                    pattern: ^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$
                    x-kubernetes-int-or-string: true
                  outputSize:
                    default: 1Mi
                    description: The maximum size of the output of a call.
                    pattern: ^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$
                    x-kubernetes-int-or-string: true
                  requests:
                    default: 1000
                    description: The maximum number of requests in the output of a call.
                    format: int64
                    maximum: 100000.0
                    minimum: 1.0
                    type: integer
                  rounds:
                    description: >-
                      The maximum number of times that a straight-line handler may wait for answers
                      in one attempt. Defaults to 100.
                    format: int64
                    maximum: 1000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              machine:
                description: >-
                  A state machine. Each object is in one of its phases, and the host stores the
                  object's progress. Set either this or `chain`.
                nullable: true
                properties:
                  checkpointInterval:
                    description: |-
                      The maximum time that the host may delay storing the state while handlers run one after another. After a crash, the host repeats the
                      handler invocations whose results it had not stored. Defaults to 0s.
                    nullable: true
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  errorCodes:
                    additionalProperties:
                      description: The policy for errors that have a given code.
                      properties:
                        action:
                          description: The action that resolves the error. Defaults to Manual.
                          enum:
                          - Manual
                          - Remediate
                          type: string
                        attempts:
                          description: |-
                            The maximum number of times that the remediation handler runs for one failing handler or pipeline. After that, you
                            must resolve the error yourself.
                          format: int64
                          maximum: 1000.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                        guidance:
                          description: |-
                            Guidance on how to resolve the error, in Markdown. It appears in the status, in Events and in the output of the `configurator`
                            program.
                          type: string
                        handler:
                          description: >-
                            The remediation handler for the action Remediate. It runs before the host
                            retries the failed handler.
                          nullable: true
                          type: string
                      type: object
                    description: The policies for handler errors, by error code.
                    type: object
                  flows:
                    additionalProperties:
                      description: A named sequence of steps, in `spec.machine.flows` or in a Flow resource.
                      properties:
                        flowName:
                          description: >-
                            The name of the flow. Defaults to the key in `spec.machine.flows` or the name
                            of the resource.
                          nullable: true
                          type: string
                        hooks:
                          description: >-
                            Handlers that run around the flow and its steps. They receive the parameter
                            `hook`.
                          nullable: true
                          properties:
                            afterStep:
                              description: The handler that runs after each step that is done.
                              nullable: true
                              type: string
                            beforeStep:
                              description: The handler that runs before each step.
                              nullable: true
                              type: string
                            onEnd:
                              description: The handler that runs after the last step is done.
                              nullable: true
                              type: string
                            onFailure:
                              description: The handler that runs when the flow fails permanently or is canceled.
                              nullable: true
                              type: string
                            onStart:
                              description: The handler that runs before the first step.
                              nullable: true
                              type: string
                          type: object
                        recoverFrom:
                          description: The step at which an interrupted flow resumes.
                          enum:
                          - FailedStep
                          - FirstStep
                          nullable: true
                          type: string
                        recoverFromFirstStep:
                          description: >-
                            An alternative to `recoverFrom`. True means `FirstStep`, and false means
                            `FailedStep`.
                          nullable: true
                          type: boolean
                        serial:
                          description: The steps. Set either this or `steps`.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                            properties:
                              description:
                                description: A human-readable description.
                                type: string
                              flow:
                                description: >-
                                  The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                                  resource.
                                nullable: true
                                type: string
                              handler:
                                description: The name of the handler to call.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: |-
                                  If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                                  to continue.
                                type: boolean
                              parallel:
                                description: Nodes that run concurrently.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: |-
                                  A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                                  host executes the plan after the last handler.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: The retry policy for handler failures.
                                properties:
                                  delay:
                                    description: >-
                                      The delay before the next attempt. Defaults to the value of the parent node,
                                      and then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                    type: string
                                  threshold:
                                    description: |-
                                      The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                      threshold, retries are unlimited.
                                    format: int64
                                    maximum: 4294967295.0
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The maximum duration of the node, including waits and retries.
                                nullable: true
                                pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                type: string
                              view:
                                description: The display style of the node. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        steps:
                          description: >-
                            The steps. Each step has a `stepName`, and names its handler in `className`,
                            which defaults to `stepName`.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                            properties:
                              className:
                                description: The same as `handler`. Defaults to `stepName`.
                                nullable: true
                                type: string
                              description:
                                description: A human-readable description.
                                type: string
                              flow:
                                description: >-
                                  The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                                  resource.
                                nullable: true
                                type: string
                              handler:
                                description: The name of the handler to call.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: |-
                                  If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                                  to continue.
                                type: boolean
                              parallel:
                                description: Nodes that run concurrently.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: |-
                                  A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                                  host executes the plan after the last handler.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: The retry policy for handler failures.
                                properties:
                                  delay:
                                    description: >-
                                      The delay before the next attempt. Defaults to the value of the parent node,
                                      and then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                    type: string
                                  threshold:
                                    description: |-
                                      The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                      threshold, retries are unlimited.
                                    format: int64
                                    maximum: 4294967295.0
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              stepName:
                                description: The same as `name`.
                                nullable: true
                                type: string
                              timeout:
                                description: The maximum duration of the node, including waits and retries.
                                nullable: true
                                pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                type: string
                              view:
                                description: The display style of the node. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        whenUnfinished:
                          description: >-
                            The action to take when the flow is about to start while another flow is
                            unfinished. Defaults to Finish.
                          enum:
                          - Finish
                          - Cancel
                          - Refuse
                          type: string
                      type: object
                    description: Flows that phases use by name.
                    type: object
                  initialPhase:
                    description: The phase of a new object. Defaults to the first phase.
                    nullable: true
                    type: string
                  moduleUpgrade:
                    description: The module that continues a phase in progress when you roll out a new module.
                    enum:
                    - NextEntry
                    - Pinned
                    nullable: true
                    type: string
                  phases:
                    description: The phases.
                    items:
                      description: A phase of a machine. It has a tree of handlers, or is stable or terminal.
                      properties:
                        description:
                          description: A human-readable description.
                          type: string
                        events:
                          description: >-
                            The events that end a stable phase. The first matching event in the list
                            determines the next phase.
                          items:
                            description: An event that ends a stable phase. Set either `when` or `handler`.
                            properties:
                              handler:
                                description: A handler. The event occurs when the handler returns `done`.
                                nullable: true
                                type: string
                              to:
                                description: The next phase.
                                minLength: 1
                                type: string
                              when:
                                description: A CEL expression over `object`. The event occurs when the expression is true.
                                nullable: true
                                type: string
                            required:
                            - to
                            type: object
                          type: array
                        flow:
                          description: >-
                            The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                            resource.
                          nullable: true
                          type: string
                        handler:
                          description: The name of the handler to call.
                          nullable: true
                          type: string
                        name:
                          description: The name of the phase. Must be unique in the machine.
                          maxLength: 253
                          minLength: 1
                          type: string
                        next:
                          description: |-
                            Phases that the handlers of this phase may choose as `next`. You must list a phase here if an object cannot reach it in any other
                            way.
                          items:
                            type: string
                          type: array
                        onDone:
                          description: The next phase when the work is done. If unset, the object stays in this phase.
                          nullable: true
                          type: string
                        onError:
                          description: >-
                            The next phase when the work fails permanently or is canceled. If unset, the
                            object stays in this phase.
                          nullable: true
                          type: string
                        once:
                          description: |-
                            If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                            to continue.
                          type: boolean
                        parallel:
                          description: Nodes that run concurrently.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                            properties:
                              description:
                                description: A human-readable description.
                                type: string
                              flow:
                                description: >-
                                  The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                                  resource.
                                nullable: true
                                type: string
                              handler:
                                description: The name of the handler to call.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: |-
                                  If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                                  to continue.
                                type: boolean
                              parallel:
                                description: Nodes that run concurrently.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: |-
                                  A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                                  host executes the plan after the last handler.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: The retry policy for handler failures.
                                properties:
                                  delay:
                                    description: >-
                                      The delay before the next attempt. Defaults to the value of the parent node,
                                      and then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                    type: string
                                  threshold:
                                    description: |-
                                      The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                      threshold, retries are unlimited.
                                    format: int64
                                    maximum: 4294967295.0
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The maximum duration of the node, including waits and retries.
                                nullable: true
                                pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                type: string
                              view:
                                description: The display style of the node. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        parameters:
                          description: Parameters for the handlers of this phase. They override `spec.parameters`.
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        pipeline:
                          description: |-
                            A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                            host executes the plan after the last handler.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                        retry:
                          description: The retry policy for handler failures.
                          properties:
                            delay:
                              description: >-
                                The delay before the next attempt. Defaults to the value of the parent node,
                                and then to `spec.machine.requeueAfter`.
                              nullable: true
                              pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                              type: string
                            threshold:
                              description: |-
                                The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                threshold, retries are unlimited.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 1.0
                              nullable: true
                              type: integer
                          type: object
                        serial:
                          description: Nodes that run one after another.
                          items:
                            description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                            properties:
                              description:
                                description: A human-readable description.
                                type: string
                              flow:
                                description: >-
                                  The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                                  resource.
                                nullable: true
                                type: string
                              handler:
                                description: The name of the handler to call.
                                nullable: true
                                type: string
                              name:
                                description: >-
                                  The name of the node, unique among its siblings. Defaults to the name of the
                                  handler or flow.
                                nullable: true
                                type: string
                              once:
                                description: |-
                                  If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                                  to continue.
                                type: boolean
                              parallel:
                                description: Nodes that run concurrently.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              parameters:
                                description: Parameters for the handlers. They override the parameters of the parent node.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              pipeline:
                                description: |-
                                  A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                                  host executes the plan after the last handler.
                                items:
                                  description: A step of a pipeline.
                                  properties:
                                    handler:
                                      description: The handler of the step. Defaults to the name of the step.
                                      nullable: true
                                      type: string
                                    module:
                                      description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                      nullable: true
                                      type: string
                                    name:
                                      description: The name of the step, unique in its pipeline.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    parameters:
                                      description: Parameters for this step. They override all other parameters.
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                  required:
                                  - name
                                  type: object
                                maxItems: 64
                                minItems: 1
                                nullable: true
                                type: array
                              retry:
                                description: The retry policy for handler failures.
                                properties:
                                  delay:
                                    description: >-
                                      The delay before the next attempt. Defaults to the value of the parent node,
                                      and then to `spec.machine.requeueAfter`.
                                    nullable: true
                                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                    type: string
                                  threshold:
                                    description: |-
                                      The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                                      threshold, retries are unlimited.
                                    format: int64
                                    maximum: 4294967295.0
                                    minimum: 1.0
                                    nullable: true
                                    type: integer
                                type: object
                              serial:
                                description: Nodes that run one after another.
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                nullable: true
                                type: array
                              timeout:
                                description: The maximum duration of the node, including waits and retries.
                                nullable: true
                                pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                                type: string
                              view:
                                description: The display style of the node. Defaults to None.
                                enum:
                                - None
                                - CheckList
                                - ObjectDetail
                                type: string
                            type: object
                          nullable: true
                          type: array
                        stable:
                          description: If true, the object waits in this phase until one of the `events` occurs.
                          type: boolean
                        terminal:
                          description: If true, the object leaves this phase only by a Restart Command.
                          type: boolean
                        timeout:
                          description: The maximum duration of the phase, including waits and retries.
                          nullable: true
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        upkeep:
                          description: |-
                            The handler that returns the object's desired set (the objects that should exist for it) in a stable or terminal phase. The host
                            keeps these objects in their desired state. If unset, the host reports changes by other clients, but does not repair them. Requires
                            `spec.sets`.
                          nullable: true
                          type: string
                        upkeepPipeline:
                          description: A pipeline to use instead of `upkeep`.
                          items:
                            description: A step of a pipeline.
                            properties:
                              handler:
                                description: The handler of the step. Defaults to the name of the step.
                                nullable: true
                                type: string
                              module:
                                description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                                nullable: true
                                type: string
                              name:
                                description: The name of the step, unique in its pipeline.
                                maxLength: 253
                                minLength: 1
                                type: string
                              parameters:
                                description: Parameters for this step. They override all other parameters.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                            - name
                            type: object
                          maxItems: 64
                          minItems: 1
                          nullable: true
                          type: array
                        view:
                          description: The display style of the phase. Defaults to None.
                          enum:
                          - None
                          - CheckList
                          - ObjectDetail
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 64
                    minItems: 1
                    type: array
                  requeueAfter:
                    description: The delay before the host retries a non-fatal failure. Defaults to 1m.
                    nullable: true
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  state:
                    description: >-
                      The storage settings for an object's state. By default, the host stores the
                      state in the object's status.
                    nullable: true
                    properties:
                      in:
                        default: Status
                        description: |-
                          The storage location of the state. `Status` requires a kind of your own whose schema has the fields named by `phasePath`, `statePath`
                          and `mementoPath`.
                        enum:
                        - Status
                        - ConfigMap
                        - ConfigStore
                        type: string
                      mementoPath:
                        default: .status.memento
                        description: |-
                          The field that holds the memento, which only the host reads. The memento is the stored state with a keyed checksum. Applies only
                          with `in: Status`.
                        type: string
                      phasePath:
                        default: .status.phase
                        description: "The field that holds the name of the phase. Applies only with `in: Status`."
                        type: string
                      statePath:
                        default: .status.state
                        description: "The field that holds the progress of the nodes. Applies only with `in: Status`."
                        type: string
                    type: object
                required:
                - phases
                type: object
                x-kubernetes-validations:
                - fieldPath: .phases
                  message: phase names must be unique
                  rule: self.phases.all(p, self.phases.exists_one(q, q.name == p.name))
              manages:
                description: "The kinds of the objects that the handler returns. This field, `patches` or `reads` selects the short form: the host calls `reconcile`, keeps its set, follows its reads, prefers finalizers, and leaves the members when you delete the Configurator. An explicit field wins."
                items:
                  description: Objects of one kind.
                  properties:
                    apiVersion:
                      description: The API version, such as `apps/v1`.
                      minLength: 1
                      type: string
                    kind:
                      description: The kind, such as `Deployment`.
                      minLength: 1
                      type: string
                    names:
                      description: |-
                        Names of objects. `*` matches any number of characters. Defaults to all. A cluster-scoped kind needs this field, or
                        `namespaces: ["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    namespaces:
                      description: |-
                        Namespaces. `*` matches any number of characters. Defaults to the namespace of the watched object, or to the watched Namespace. A
                        cluster-scoped custom kind needs `["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    plural:
                      description: The plural of the kind. Set it only if it is irregular.
                      minLength: 1
                      nullable: true
                      type: string
                  required:
                  - apiVersion
                  - kind
                  type: object
                maxItems: 256
                type: array
              module:
                description: "The handlers: a WebAssembly component, or source code."
                properties:
                  configMap:
                    description: A key of a ConfigMap that holds the module.
                    nullable: true
                    properties:
                      key:
                        default: module.wasm
                        description: The key in `binaryData`.
                        minLength: 1
                        type: string
                      name:
                        description: The name.
                        minLength: 1
                        type: string
                      namespace:
                        description: >-
                          The namespace. Defaults to the Configurator's namespace. Required in a
                          ClusterConfigurator.
                        type: string
                    required:
                    - name
                    type: object
                  digest:
                    description: "The digest that the module must have: `sha256:` followed by 64 hexadecimal digits."
                    nullable: true
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  file:
                    description: |-
                      A file in one of the host's module folders. The commands also take a `.py` or `.js` file beside the manifest, which
                      `configurator pack` turns into `source`.
                    nullable: true
                    type: string
                  javascript:
                    description: "Source code. Short for `source: {language: javascript, inline: …}`."
                    maxLength: 1048576
                    minLength: 1
                    type: string
                  oci:
                    description: An artifact in an OCI registry.
                    nullable: true
                    properties:
                      interval:
                        default: 300s
                        description: |-
                          The interval at which the host checks whether the tag has moved. The minimum is `1s`. The host does not check a module that you pin
                          by digest.
                        pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                        type: string
                      pullSecret:
                        description: >-
                          A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the
                          registry.
                        nullable: true
                        properties:
                          name:
                            description: The name.
                            minLength: 1
                            type: string
                          namespace:
                            description: >-
                              The namespace. Defaults to the Configurator's namespace. Required in a
                              ClusterConfigurator.
                            type: string
                        required:
                        - name
                        type: object
                      reference:
                        description: >-
                          The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or
                          `ghcr.io/team/greeter@sha256:…` to pin it.
                        minLength: 1
                        type: string
                    required:
                    - reference
                    type: object
                  python:
                    description: "Source code. Short for `source: {language: python, inline: …}`."
                    maxLength: 1048576
                    minLength: 1
                    type: string
                  rollout:
                    description: The rollout strategy for a new module. Valid only in `spec.module`.
                    properties:
                      approved:
                        description: >-
                          The upgrade that may proceed although the hosts hold it, as the status names
                          it. `configurator rollout approve` sets it.
                        nullable: true
                        type: string
                      attempt:
                        description: >-
                          Raise this number to try a module again that the hosts have rolled back.
                          `configurator rollout retry` raises it.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        nullable: true
                        type: integer
                      canary:
                        description: If set, the new module first handles only some of the objects.
                        nullable: true
                        properties:
                          duration:
                            default: 600s
                            description: The minimum time before the host promotes the canary.
                            pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                            type: string
                          maxFaults:
                            default: 5
                            description: |-
                              The maximum percentage of faulty runs, such as runs whose handler returns an error. The host rolls back a canary that exceeds this
                              value.
                            format: int64
                            maximum: 100.0
                            minimum: 0.0
                            type: integer
                          minRuns:
                            default: 20
                            description: |-
                              The minimum number of finished runs before the host promotes the canary. In a machine, the host counts entries (invocations of
                              handlers) instead. If the canary handles fewer objects than this, one run per object is enough.
                            format: int64
                            maximum: 4294967295.0
                            minimum: 0.0
                            type: integer
                          percent:
                            default: 10
                            description: >-
                              The percentage of objects that the canary handles. The host selects the objects
                              by a hash of their uids.
                            format: int64
                            maximum: 99.0
                            minimum: 1.0
                            type: integer
                          steps:
                            description: >-
                              The steps, which replace `percent`. The last one is always 100. Each lasts for
                              `duration`, and until its objects are ready.
                            items:
                              description: "A percentage, or an object with either `percent` or a label `selector`. With `approval: true`, the step waits for one."
                              x-kubernetes-preserve-unknown-fields: true
                            maxItems: 20
                            type: array
                        type: object
                        x-kubernetes-map-type: atomic
                      rehearse:
                        description: >-
                          If set, the hosts plan each new revision for every object before it runs. A
                          revision is the module with `spec.parameters`.
                        nullable: true
                        properties:
                          holdOn:
                            default:
                            - Restart
                            - Delete
                            - Failure
                            - Unknown
                            description: >-
                              The effects that hold the rollout until `approved` names it. `Update` includes
                              `Restart`.
                            items:
                              description: What a new revision does to an object.
                              enum:
                              - Delete
                              - Restart
                              - Update
                              - Create
                              - Unknown
                              - Failure
                              type: string
                            type: array
                        type: object
                        x-kubernetes-map-type: atomic
                    type: object
                  source:
                    description: >-
                      Handlers as JavaScript or Python text, which needs no build. Set exactly one of
                      `inline` and `configMap`.
                    nullable: true
                    properties:
                      configMap:
                        description: >-
                          A key of a ConfigMap that holds the text. The host swaps the module when the
                          text changes.
                        nullable: true
                        properties:
                          key:
                            description: The key in `data`.
                            minLength: 1
                            type: string
                          name:
                            description: The name.
                            minLength: 1
                            type: string
                          namespace:
                            description: >-
                              The namespace. Defaults to the Configurator's namespace. Required in a
                              ClusterConfigurator.
                            type: string
                        required:
                        - key
                        - name
                        type: object
                      inline:
                        description: The text.
                        maxLength: 1048576
                        minLength: 1
                        nullable: true
                        type: string
                      language:
                        description: The language of the text.
                        enum:
                        - javascript
                        - python
                        type: string
                      name:
                        description: >-
                          The name of the file that the text comes from, such as `handler.py`. Errors
                          have this name instead of `source.py` or `source.js`.
                        maxLength: 255
                        nullable: true
                        pattern: ^[^/:]+\.(py|m?js)$
                        type: string
                    required:
                    - language
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of inline and configMap
                      rule: has(self.inline) != has(self.configMap)
                type: object
                x-kubernetes-validations:
                - message: "a module needs one source: file, configMap, oci or source, which python and javascript abbreviate"
                  rule: "[has(self.file), has(self.configMap), has(self.oci), has(self.source), has(self.python), has(self.javascript)].exists_one(named, named)"
                - message: a module in a ConfigMap needs a digest
                  rule: "!has(self.configMap) || has(self.digest)"
                - message: >-
                    a cluster cannot read a source file beside the manifest; apply the output of
                    `configurator pack -f FILE`
                  rule: "!has(self.file) || !(self.file.endsWith('.py') || self.file.endsWith('.js') || self.file.endsWith('.mjs'))"
              modules:
                additionalProperties:
                  description: >-
                    The source of the module. Set exactly one of `file`, `configMap`, `oci` and
                    `source`.
                  properties:
                    configMap:
                      description: A key of a ConfigMap that holds the module.
                      nullable: true
                      properties:
                        key:
                          default: module.wasm
                          description: The key in `binaryData`.
                          minLength: 1
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to the Configurator's namespace. Required in a
                            ClusterConfigurator.
                          type: string
                      required:
                      - name
                      type: object
                    digest:
                      description: "The digest that the module must have: `sha256:` followed by 64 hexadecimal digits."
                      nullable: true
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    file:
                      description: |-
                        A file in one of the host's module folders. The commands also take a `.py` or `.js` file beside the manifest, which
                        `configurator pack` turns into `source`.
                      nullable: true
                      type: string
                    javascript:
                      description: "Source code. Short for `source: {language: javascript, inline: …}`."
                      maxLength: 1048576
                      minLength: 1
                      type: string
                    oci:
                      description: An artifact in an OCI registry.
                      nullable: true
                      properties:
                        interval:
                          default: 300s
                          description: |-
                            The interval at which the host checks whether the tag has moved. The minimum is `1s`. The host does not check a module that you pin
                            by digest.
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        pullSecret:
                          description: >-
                            A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the
                            registry.
                          nullable: true
                          properties:
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - name
                          type: object
                        reference:
                          description: >-
                            The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or
                            `ghcr.io/team/greeter@sha256:…` to pin it.
                          minLength: 1
                          type: string
                      required:
                      - reference
                      type: object
                    python:
                      description: "Source code. Short for `source: {language: python, inline: …}`."
                      maxLength: 1048576
                      minLength: 1
                      type: string
                    rollout:
                      description: The rollout strategy for a new module. Valid only in `spec.module`.
                      properties:
                        approved:
                          description: >-
                            The upgrade that may proceed although the hosts hold it, as the status names
                            it. `configurator rollout approve` sets it.
                          nullable: true
                          type: string
                        attempt:
                          description: >-
                            Raise this number to try a module again that the hosts have rolled back.
                            `configurator rollout retry` raises it.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        canary:
                          description: If set, the new module first handles only some of the objects.
                          nullable: true
                          properties:
                            duration:
                              default: 600s
                              description: The minimum time before the host promotes the canary.
                              pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                              type: string
                            maxFaults:
                              default: 5
                              description: |-
                                The maximum percentage of faulty runs, such as runs whose handler returns an error. The host rolls back a canary that exceeds this
                                value.
                              format: int64
                              maximum: 100.0
                              minimum: 0.0
                              type: integer
                            minRuns:
                              default: 20
                              description: |-
                                The minimum number of finished runs before the host promotes the canary. In a machine, the host counts entries (invocations of
                                handlers) instead. If the canary handles fewer objects than this, one run per object is enough.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            percent:
                              default: 10
                              description: >-
                                The percentage of objects that the canary handles. The host selects the objects
                                by a hash of their uids.
                              format: int64
                              maximum: 99.0
                              minimum: 1.0
                              type: integer
                            steps:
                              description: >-
                                The steps, which replace `percent`. The last one is always 100. Each lasts for
                                `duration`, and until its objects are ready.
                              items:
                                description: "A percentage, or an object with either `percent` or a label `selector`. With `approval: true`, the step waits for one."
                                x-kubernetes-preserve-unknown-fields: true
                              maxItems: 20
                              type: array
                          type: object
                          x-kubernetes-map-type: atomic
                        rehearse:
                          description: >-
                            If set, the hosts plan each new revision for every object before it runs. A
                            revision is the module with `spec.parameters`.
                          nullable: true
                          properties:
                            holdOn:
                              default:
                              - Restart
                              - Delete
                              - Failure
                              - Unknown
                              description: >-
                                The effects that hold the rollout until `approved` names it. `Update` includes
                                `Restart`.
                              items:
                                description: What a new revision does to an object.
                                enum:
                                - Delete
                                - Restart
                                - Update
                                - Create
                                - Unknown
                                - Failure
                                type: string
                              type: array
                          type: object
                          x-kubernetes-map-type: atomic
                      type: object
                    source:
                      description: >-
                        Handlers as JavaScript or Python text, which needs no build. Set exactly one of
                        `inline` and `configMap`.
                      nullable: true
                      properties:
                        configMap:
                          description: >-
                            A key of a ConfigMap that holds the text. The host swaps the module when the
                            text changes.
                          nullable: true
                          properties:
                            key:
                              description: The key in `data`.
                              minLength: 1
                              type: string
                            name:
                              description: The name.
                              minLength: 1
                              type: string
                            namespace:
                              description: >-
                                The namespace. Defaults to the Configurator's namespace. Required in a
                                ClusterConfigurator.
                              type: string
                          required:
                          - key
                          - name
                          type: object
                        inline:
                          description: The text.
                          maxLength: 1048576
                          minLength: 1
                          nullable: true
                          type: string
                        language:
                          description: The language of the text.
                          enum:
                          - javascript
                          - python
                          type: string
                        name:
                          description: >-
                            The name of the file that the text comes from, such as `handler.py`. Errors
                            have this name instead of `source.py` or `source.js`.
                          maxLength: 255
                          nullable: true
                          pattern: ^[^/:]+\.(py|m?js)$
                          type: string
                      required:
                      - language
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of inline and configMap
                        rule: has(self.inline) != has(self.configMap)
                  type: object
                  x-kubernetes-validations:
                  - message: "a module needs one source: file, configMap, oci or source, which python and javascript abbreviate"
                    rule: "[has(self.file), has(self.configMap), has(self.oci), has(self.source), has(self.python), has(self.javascript)].exists_one(named, named)"
                  - message: a module in a ConfigMap needs a digest
                    rule: "!has(self.configMap) || has(self.digest)"
                  - message: >-
                      a cluster cannot read a source file beside the manifest; apply the output of
                      `configurator pack -f FILE`
                    rule: "!has(self.file) || !(self.file.endsWith('.py') || self.file.endsWith('.js') || self.file.endsWith('.mjs'))"
                description: |-
                  Additional modules for pipeline steps, by name. You can name at most 16 modules. They share the Configurator's capabilities and
                  limits, and cannot have a canary.
                maxProperties: 16
                type: object
              parameters:
                default: {}
                description: Parameters that the host passes to each handler call.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              parametersFrom:
                description: >-
                  ConfigMaps and Secrets with additional parameters. A later source overrides an
                  earlier one, and `parameters` overrides them all.
                items:
                  description: A ConfigMap or a Secret with parameters. Set either `configMap` or `secret`.
                  properties:
                    configMap:
                      description: A ConfigMap with parameters.
                      nullable: true
                      properties:
                        key:
                          description: The key to use as a parameter. Defaults to all keys.
                          minLength: 1
                          nullable: true
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to the Configurator's namespace. Required in a
                            ClusterConfigurator.
                          type: string
                        optional:
                          description: If true, the Configurator runs even if the object or the key is missing.
                          type: boolean
                        parameter:
                          description: The name of the parameter that receives the value of `key`. Defaults to the key.
                          minLength: 1
                          nullable: true
                          type: string
                      required:
                      - name
                      type: object
                    secret:
                      description: >-
                        A Secret with parameters. The host keeps its values out of logs, Events,
                        statuses and recordings.
                      nullable: true
                      properties:
                        key:
                          description: The key to use as a parameter. Defaults to all keys.
                          minLength: 1
                          nullable: true
                          type: string
                        name:
                          description: The name.
                          minLength: 1
                          type: string
                        namespace:
                          description: >-
                            The namespace. Defaults to the Configurator's namespace. Required in a
                            ClusterConfigurator.
                          type: string
                        optional:
                          description: If true, the Configurator runs even if the object or the key is missing.
                          type: boolean
                        parameter:
                          description: The name of the parameter that receives the value of `key`. Defaults to the key.
                          minLength: 1
                          nullable: true
                          type: string
                      required:
                      - name
                      type: object
                  type: object
                  x-kubernetes-validations:
                  - message: must have either a configMap or a secret
                    rule: has(self.configMap) != has(self.secret)
                maxItems: 16
                type: array
              patches:
                description: The kinds that the handler reads and patches. See `manages`.
                items:
                  description: Objects of one kind.
                  properties:
                    apiVersion:
                      description: The API version, such as `apps/v1`.
                      minLength: 1
                      type: string
                    kind:
                      description: The kind, such as `Deployment`.
                      minLength: 1
                      type: string
                    names:
                      description: |-
                        Names of objects. `*` matches any number of characters. Defaults to all. A cluster-scoped kind needs this field, or
                        `namespaces: ["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    namespaces:
                      description: |-
                        Namespaces. `*` matches any number of characters. Defaults to the namespace of the watched object, or to the watched Namespace. A
                        cluster-scoped custom kind needs `["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    plural:
                      description: The plural of the kind. Set it only if it is irregular.
                      minLength: 1
                      nullable: true
                      type: string
                  required:
                  - apiVersion
                  - kind
                  type: object
                maxItems: 256
                type: array
              reads:
                description: The kinds that the handler reads. See `manages`.
                items:
                  description: Objects of one kind.
                  properties:
                    apiVersion:
                      description: The API version, such as `apps/v1`.
                      minLength: 1
                      type: string
                    kind:
                      description: The kind, such as `Deployment`.
                      minLength: 1
                      type: string
                    names:
                      description: |-
                        Names of objects. `*` matches any number of characters. Defaults to all. A cluster-scoped kind needs this field, or
                        `namespaces: ["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    namespaces:
                      description: |-
                        Namespaces. `*` matches any number of characters. Defaults to the namespace of the watched object, or to the watched Namespace. A
                        cluster-scoped custom kind needs `["*"]`.
                      items:
                        type: string
                      minItems: 1
                      nullable: true
                      type: array
                    plural:
                      description: The plural of the kind. Set it only if it is irregular.
                      minLength: 1
                      nullable: true
                      type: string
                  required:
                  - apiVersion
                  - kind
                  type: object
                maxItems: 256
                type: array
              record:
                description: >-
                  If true, the host records runs for `configurator replay`. Defaults to the
                  host's setting.
                nullable: true
                type: boolean
              retry:
                default:
                  initialDelay: 1s
                  maxAttempts: 10
                  maxDelay: 60s
                description: Settings for retrying failed runs.
                properties:
                  initialDelay:
                    default: 1s
                    description: The delay after the first failure. It doubles after each further failure.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  maxAttempts:
                    default: 10
                    description: The maximum number of attempts for a run, including the first.
                    format: int64
                    maximum: 1000.0
                    minimum: 1.0
                    type: integer
                  maxDelay:
                    default: 60s
                    description: The maximum delay between two attempts.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  maxResyncDelay:
                    description: |-
                      The longest wait for the early resync of an object that has failed on a request or used up its attempts. `0s` disables early resyncs.
                      Defaults to `5m`, or to `0s` if `watch.resyncPeriod` is `0s`.
                    nullable: true
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                type: object
              secureRandom:
                description: The runs that share their secure random numbers.
                enum:
                - Fresh
                - Stable
                nullable: true
                type: string
              serviceAccountName:
                description: |-
                  The ServiceAccount that the host impersonates to read and write objects. It must be in the Configurator's namespace. Defaults to the
                  ServiceAccount that a ConfiguratorPolicy names, or else to `default`. You cannot set this field in a ClusterConfigurator, which acts
                  as the host.
                maxLength: 253
                minLength: 1
                nullable: true
                type: string
              sets:
                description: |-
                  Lets handlers return a desired set: the objects that should exist for the watched object. You cannot use sets with batches. Pods
                  and Nodes cannot own a set, because the host adds no finalizers to them.
                nullable: true
                properties:
                  adoptedManagers:
                    default:
                    - before-first-apply
                    - helm
                    - kubectl
                    - kubectl-client-side-apply
                    - kubectl-create
                    - cfgr/*/released
                    - ccfgr/*/released
                    description: |-
                      The field managers whose fields the set takes over when an object becomes a member through `on-existing: adopt`. `*` matches any
                      number of characters. The host removes fields that these managers have set and that the entry does not mention. Other managers keep
                      their fields. The default list also stands for any manager that owns the entry's selector, containers or data keys. Any other list is
                      exact.
                    items:
                      type: string
                    maxItems: 64
                    type: array
                  idleAfter:
                    default: 60s
                    description: |-
                      The idle timeout of a complete set, which has only ready entries and no members left to delete. After this time without events, the
                      host keeps only a summary of the set in memory. A later change then reads the set's ObjectSet again, unless the set has at most 32
                      members and `cache.reads` is on. The minimum is `1s`.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  maxEntries:
                    default: 1000
                    description: The maximum number of entries in a set. The host refuses a larger set entirely.
                    format: int64
                    maximum: 20000.0
                    minimum: 1.0
                    type: integer
                  maxPrunePercent:
                    default: 50
                    description: >-
                      The maximum percentage of members that one change to a set may delete. A change
                      that deletes more prunes nothing until you confirm it.
                    format: int64
                    maximum: 100.0
                    minimum: 0.0
                    type: integer
                  maxWatches:
                    default: 500
                    description: |-
                      The maximum number of watches for members. A watch covers one kind in one namespace. A ClusterConfigurator with members of a kind in
                      8 or more namespaces uses one watch for all namespaces, if RBAC allows it. Every `pollInterval`, the host lists the kinds and
                      namespaces that exceed this limit or that RBAC does not let it watch.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 1.0
                    type: integer
                  pollInterval:
                    default: 60s
                    description: |-
                      The poll interval for members that no watch covers: members in the config store or the secret store, and objects that the host does
                      not watch. The minimum is `1s`. While a member in a store is not ready, the host polls it every 5 seconds.
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  pruneEarly:
                    description: |-
                      Deletes the members that no longer have an entry at once, instead of after all entries are ready. Set this if a new member needs
                      something that an old one holds, such as a node port.
                    type: boolean
                  pruneFrom:
                    default: 5
                    description: |-
                      The minimum number of members that a change must delete before `maxPrunePercent` applies. The host allows a change that deletes
                      fewer members, regardless of the percentage.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    type: integer
                  rerunOnMemberChange:
                    default: false
                    description: |-
                      Runs the chain again whenever a member object or its status changes, at most once per second. Set this if a handler derives the
                      owner's status from its members. By default, the host calls no handler when a member progresses. Requires `spec.chain`.
                    type: boolean
                  undo:
                    description: >-
                      Keeps earlier revisions of each set in the secret store, so that `configurator
                      undo` can restore them.
                    nullable: true
                    properties:
                      keep:
                        default: 5
                        description: The maximum number of earlier revisions to keep.
                        format: int64
                        maximum: 100.0
                        minimum: 1.0
                        type: integer
                      maxBytes:
                        default: 262144
                        description: >-
                          The maximum total size of all revisions of one set, in bytes. You cannot
                          restore a revision that is larger than half this size.
                        format: int64
                        maximum: 8388608.0
                        minimum: 1024.0
                        type: integer
                    type: object
                  waitForStatus:
                    description: |-
                      Counts an object as healthy only after it has a status, if its kind has the `status` subresource. By default, a custom object without
                      a status is healthy.
                    type: boolean
                type: object
              statusConditions:
                description: |-
                  Keeps `observedGeneration` and the conditions `Ready`, `Reconciling` and `Stalled` in the status of each watched object. The kind needs
                  the `status` subresource, and a schema that allows these fields.
                type: boolean
              suspend:
                default: false
                description: >-
                  Suspends the Configurator. No new runs start, except for deletions that a
                  finalizer is blocking.
                type: boolean
              watch:
                description: The objects to watch.
                properties:
                  apiVersion:
                    description: The API version of the objects, such as `v1` or `apps/v1`.
                    minLength: 1
                    type: string
                  events:
                    default:
                    - Added
                    - Modified
                    description: The events that start runs.
                    items:
                      description: An event that starts runs.
                      enum:
                      - Added
                      - Modified
                      - Deleted
                      type: string
                    type: array
                  excludeNamespaces:
                    default: []
                    description: Namespaces to exclude. `*` matches any number of characters, as in `kube-*`.
                    items:
                      type: string
                    type: array
                  fieldSelector:
                    default: ""
                    description: A field selector, in the syntax of `kubectl get --field-selector`.
                    type: string
                  fields:
                    default: []
                    description: |-
                      JSONPaths of the fields that the host keeps for each object. If the list is empty, the host keeps all fields except managedFields.
                      Handlers do not receive other fields, and changes to other fields do not start runs.
                    items:
                      type: string
                    type: array
                  kind:
                    description: The kind, such as `Pod`.
                    minLength: 1
                    type: string
                  labelSelector:
                    default: {}
                    description: Selects objects by their labels. An empty selector selects all objects.
                    properties:
                      matchExpressions:
                        description: >-
                          matchExpressions is a list of label selector requirements. The requirements are
                          ANDed.
                        items:
                          description: >-
                            A label selector requirement is a selector that contains values, a key, and an
                            operator that relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector applies to.
                              type: string
                            operator:
                              description: >-
                                operator represents a key's relationship to a set of values. Valid operators
                                are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: >-
                                values is an array of string values. If the operator is In or NotIn, the values
                                array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                array must be empty. This array is replaced during a strategic merge patch.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: >-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the
                          matchLabels map is equivalent to an element of matchExpressions, whose key field is
                          "key", the operator is "In", and the values array contains only "value". The
                          requirements are ANDed.
                        type: object
                    type: object
                  namespaceSelector:
                    default: {}
                    description: >-
                      Selects the namespaces of the objects by their labels. An empty selector
                      selects all namespaces.
                    properties:
                      matchExpressions:
                        description: >-
                          matchExpressions is a list of label selector requirements. The requirements are
                          ANDed.
                        items:
                          description: >-
                            A label selector requirement is a selector that contains values, a key, and an
                            operator that relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector applies to.
                              type: string
                            operator:
                              description: >-
                                operator represents a key's relationship to a set of values. Valid operators
                                are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: >-
                                values is an array of string values. If the operator is In or NotIn, the values
                                array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                array must be empty. This array is replaced during a strategic merge patch.
                              items:
                                type: string
                              type: array
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: >-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the
                          matchLabels map is equivalent to an element of matchExpressions, whose key field is
                          "key", the operator is "In", and the values array contains only "value". The
                          requirements are ANDed.
                        type: object
                    type: object
                  namespaces:
                    default: []
                    description: |-
                      The namespaces to watch. In a ClusterConfigurator, an empty list selects all namespaces. A Configurator watches only its own
                      namespace.
                    items:
                      type: string
                    type: array
                  related:
                    description: |-
                      Other kinds whose changes start runs, such as the Pods of a ReplicaSet. This field requires `spec.chain`. Each kind requires a
                      capability with the verb `watch`.
                    items:
                      description: A kind whose changes start runs of the watched objects.
                      properties:
                        apiVersion:
                          description: The API version of the related objects, such as `v1` or `apps/v1`.
                          minLength: 1
                          type: string
                        interval:
                          default: 250ms
                          description: |-
                            The debounce interval. The first change starts runs at once. The host then collects further changes for this long. The minimum is
                            `10ms`.
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        kind:
                          description: The kind, such as `Pod`.
                          minLength: 1
                          type: string
                        labelSelector:
                          description: >-
                            Selects the related objects by their labels. An object that starts or stops
                            matching counts as changed.
                          nullable: true
                          properties:
                            matchExpressions:
                              description: >-
                                matchExpressions is a list of label selector requirements. The requirements are
                                ANDed.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: >-
                                      operator represents a key's relationship to a set of values. Valid operators
                                      are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: >-
                                      values is an array of string values. If the operator is In or NotIn, the values
                                      array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                      array must be empty. This array is replaced during a strategic merge patch.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: >-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                "key", the operator is "In", and the values array contains only "value". The
                                requirements are ANDed.
                              type: object
                          type: object
                        relation:
                          default: Owned
                          description: Selects the watched objects that a change affects.
                          enum:
                          - Owned
                          - Adoptable
                          - SameName
                          - Any
                          type: string
                      required:
                      - apiVersion
                      - kind
                      type: object
                    maxItems: 16
                    type: array
                  resyncPeriod:
                    default: 36000s
                    description: "The resync interval: the maximum time between two runs of an unchanged object. `0s` disables resyncs."
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  schedule:
                    description: Runs every object at fixed times, with the event `resync`.
                    nullable: true
                    properties:
                      catchUp:
                        description: |-
                          Runs the last tick that an object has missed during a restart, a hand-over or a suspension. The host records each object's last tick
                          in the config store. Defaults to `true`.
                        nullable: true
                        type: boolean
                      cron:
                        description: >-
                          A cron expression with five fields, such as `30 2 * * MON-FRI`, or a macro such
                          as `@daily`.
                        maxLength: 512
                        minLength: 1
                        type: string
                      startingDeadline:
                        description: The age beyond which `catchUp` skips a tick. By default, there is no limit.
                        nullable: true
                        pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                        type: string
                      timeZone:
                        description: The IANA name of the time zone, such as `Europe/Berlin`. Defaults to `UTC`.
                        nullable: true
                        type: string
                    required:
                    - cron
                    type: object
                required:
                - apiVersion
                - kind
                type: object
              webhooks:
                description: |-
                  Handlers that validate, default or convert objects of the watched kind for the API server. With them, you can omit both `chain`
                  and `machine`.
                nullable: true
                properties:
                  convert:
                    description: Converts a custom resource between its versions. Requires a ClusterConfigurator.
                    nullable: true
                    properties:
                      handler:
                        description: The name of a handler of the main module.
                        type: string
                    required:
                    - handler
                    type: object
                  default:
                    description: Changes an object before the API server validates it.
                    nullable: true
                    properties:
                      failurePolicy:
                        default: Fail
                        description: The effect on a write if the handler fails or no host responds.
                        enum:
                        - Fail
                        - Ignore
                        type: string
                      handler:
                        description: The name of a handler of the main module.
                        type: string
                      matchConditions:
                        description: Conditions that must all hold for a write to reach the handler.
                        items:
                          description: A condition on the writes that reach a webhook.
                          properties:
                            expression:
                              description: A boolean CEL expression over `object`, `oldObject` and `request`.
                              type: string
                            name:
                              description: A unique name, in the form of a label's key.
                              type: string
                          required:
                          - expression
                          - name
                          type: object
                        maxItems: 16
                        type: array
                      operations:
                        default:
                        - Create
                        - Update
                        description: The operations that call the handler. Only `validate` supports `Delete`.
                        items:
                          description: An operation on an object.
                          enum:
                          - Create
                          - Update
                          - Delete
                          type: string
                        type: array
                      reinvocationPolicy:
                        description: The rule for calling a defaulting webhook a second time.
                        enum:
                        - Never
                        - IfNeeded
                        nullable: true
                        type: string
                      subresources:
                        description: |-
                          The subresources whose updates also call the handler, with the whole object: `scale`, `status`, and for Pods, `ephemeralcontainers`
                          and `resize`. A validator of a custom kind also gets `scale`, unless the list is empty.
                        items:
                          type: string
                        maxItems: 4
                        nullable: true
                        type: array
                      timeoutSeconds:
                        default: 10
                        description: The time for which the API server waits for a response.
                        format: int64
                        maximum: 30.0
                        minimum: 1.0
                        type: integer
                    required:
                    - handler
                    type: object
                  validate:
                    description: Allows or denies a write.
                    nullable: true
                    properties:
                      failurePolicy:
                        default: Fail
                        description: The effect on a write if the handler fails or no host responds.
                        enum:
                        - Fail
                        - Ignore
                        type: string
                      handler:
                        description: The name of a handler of the main module.
                        type: string
                      matchConditions:
                        description: Conditions that must all hold for a write to reach the handler.
                        items:
                          description: A condition on the writes that reach a webhook.
                          properties:
                            expression:
                              description: A boolean CEL expression over `object`, `oldObject` and `request`.
                              type: string
                            name:
                              description: A unique name, in the form of a label's key.
                              type: string
                          required:
                          - expression
                          - name
                          type: object
                        maxItems: 16
                        type: array
                      operations:
                        default:
                        - Create
                        - Update
                        description: The operations that call the handler. Only `validate` supports `Delete`.
                        items:
                          description: An operation on an object.
                          enum:
                          - Create
                          - Update
                          - Delete
                          type: string
                        type: array
                      reinvocationPolicy:
                        description: The rule for calling a defaulting webhook a second time.
                        enum:
                        - Never
                        - IfNeeded
                        nullable: true
                        type: string
                      subresources:
                        description: |-
                          The subresources whose updates also call the handler, with the whole object: `scale`, `status`, and for Pods, `ephemeralcontainers`
                          and `resize`. A validator of a custom kind also gets `scale`, unless the list is empty.
                        items:
                          type: string
                        maxItems: 4
                        nullable: true
                        type: array
                      timeoutSeconds:
                        default: 10
                        description: The time for which the API server waits for a response.
                        format: int64
                        maximum: 30.0
                        minimum: 1.0
                        type: integer
                    required:
                    - handler
                    type: object
                type: object
            required:
            - module
            - watch
            type: object
            x-kubernetes-validations:
            - message: >-
                must have either a chain or a machine, or only webhooks; the short form needs a
                list under manages, patches or reads, which may be []
              rule: "has(self.chain) ? !has(self.machine) : has(self.machine) || has(self.webhooks) || has(self.manages) || has(self.patches) || has(self.reads)"
            - fieldPath: .deletion.by
              message: "the host never places a finalizer on Pods, Nodes or Namespaces: use deletion.by: Ledger"
              rule: "!has(self.deletion) || !has(self.deletion.by) || self.deletion.by != 'Finalizer' || !(self.watch.apiVersion == 'v1' && self.watch.kind in ['Pod', 'Node', 'Namespace'])"
            - fieldPath: .sets
              message: "sets are not valid with batches: a set belongs to one object"
              rule: "!has(self.sets) || !has(self.chain) || !has(self.chain.batch)"
            - fieldPath: .sets
              message: Pods and Nodes cannot own a set, because the host adds no finalizers to them
              rule: "!has(self.sets) || !(self.watch.apiVersion == 'v1' && self.watch.kind in ['Pod', 'Node'])"
          status:
            default:
              observedGeneration: -1
            description: The state of a Configurator, as its hosts report it.
            nullable: true
            properties:
              canary:
                description: >-
                  The canary in progress, if any. A canary is a new module that handles some of
                  the objects, while the stable module handles the rest.
                nullable: true
                properties:
                  awaits:
                    description: The condition that the canary must meet before the host promotes it.
                    type: string
                  digest:
                    description: The digest of the canary module.
                    type: string
                  faults:
                    description: The number of faulty canary runs.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    type: integer
                  percent:
                    description: The percentage of objects that the canary handles.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    type: integer
                  runs:
                    description: The number of finished canary runs.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    type: integer
                  since:
                    description: The time at which the canary started.
                    type: string
                required:
                - digest
                - faults
                - percent
                - runs
                - since
                type: object
              conditions:
                description: |-
                  The conditions Ready, Reconciling, Stalled, ModuleLoaded, Bootstrapped, Degraded and Permitted. Further conditions appear while they
                  are false.
                items:
                  description: >-
                    Condition contains details for one aspect of the current state of this API
                    Resource.
                  properties:
                    lastTransitionTime:
                      description: >-
                        lastTransitionTime is the last time the condition transitioned from one status
                        to another. This should be when the underlying condition changed.  If that is not
                        known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: >-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      type: string
                    observedGeneration:
                      description: >-
                        observedGeneration represents the .metadata.generation that the condition was
                        set based upon. For instance, if .metadata.generation is currently 12, but the
                        .status.conditions[x].observedGeneration is 9, the condition is out of date with
                        respect to the current state of the instance.
                      format: int64
                      type: integer
                    reason:
                      description: >-
                        reason contains a programmatic identifier indicating the reason for the
                        condition's last transition. Producers of specific condition types may define expected
                        values and meanings for this field, and whether the values are considered a
                        guaranteed API. The value should be a CamelCase string. This field may not be empty.
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              counts:
                description: The object counts.
                nullable: true
                properties:
                  delayed:
                    default: 0
                    description: |-
                      The number of objects that are delayed because a server temporarily refused a request or did not respond. The host retries these
                      objects without limit.
                    format: int64
                    minimum: 0.0
                    type: integer
                  failed:
                    description: The number of objects that failed.
                    format: int64
                    minimum: 0.0
                    type: integer
                  objects:
                    description: The number of existing objects.
                    format: int64
                    minimum: 0.0
                    type: integer
                  unready:
                    default: 0
                    description: The number of objects whose desired set is not ready.
                    format: int64
                    minimum: 0.0
                    type: integer
                required:
                - failed
                - objects
                type: object
              delayed:
                description: |-
                  Objects that are delayed because a server temporarily refused a request or did not respond. The list has at most 50 items, and ends
                  with the newest refusal.
                items:
                  description: |-
                    An object that is delayed because a server temporarily refused a request or did not respond. The host retries it with increasing
                    backoff. These retries do not count as attempts.
                  properties:
                    cause:
                      description: The cause, as in `failures`.
                      nullable: true
                      type: string
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: The message from the server.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    refusals:
                      description: The number of consecutive refusals.
                      format: int64
                      maximum: 4294967295.0
                      minimum: 0.0
                      type: integer
                    request:
                      description: The request that the server refused. Empty if the host made the request itself.
                      type: string
                    time:
                      description: The time of the last refusal.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - kind
                  - message
                  - name
                  - refusals
                  - time
                  - uid
                  type: object
                type: array
              earlierRevisions:
                description: >-
                  The revisions of interrupted rollouts that some objects still run, the newest
                  first.
                items:
                  description: >-
                    The revision of a rollout that another one has interrupted. Its objects keep it
                    until a step gives them another.
                  properties:
                    added:
                      description: The uids of its further objects.
                      items:
                        type: string
                      type: array
                    moduleDigest:
                      default: ""
                      description: The digest of its module.
                      type: string
                    percent:
                      default: 0
                      description: The percentage of the objects that the hashes of their uids select.
                      format: int64
                      maximum: 255.0
                      minimum: 0.0
                      type: integer
                    revision:
                      default: ""
                      description: The revision. Without a rehearsal, this is the digest of the module.
                      type: string
                  type: object
                type: array
              failures:
                description: >-
                  Objects that failed. The list has at most 50 items, and ends with the newest
                  failure.
                items:
                  description: An object that failed.
                  properties:
                    attempts:
                      description: The number of failed attempts.
                      format: int64
                      maximum: 4294967295.0
                      minimum: 0.0
                      type: integer
                    cause:
                      description: |-
                        The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
                        releases may add causes, and earlier ones report none.
                      nullable: true
                      type: string
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: A human-readable explanation.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    request:
                      description: The request that failed. Empty if the handler failed.
                      type: string
                    time:
                      description: The time of the failure.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - attempts
                  - kind
                  - message
                  - name
                  - time
                  - uid
                  type: object
                type: array
              hosts:
                description: The report of each host, if several hosts share the objects.
                items:
                  description: The status that one of several hosts reports for its objects.
                  properties:
                    canary:
                      description: The progress of the canary on this host.
                      nullable: true
                      properties:
                        awaited:
                          description: >-
                            The number of the canary's objects on this host that have not finished a canary
                            run yet.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          type: integer
                        cohort:
                          description: The state of the canary's objects on this host.
                          nullable: true
                          properties:
                            example:
                              description: One of those objects, and what it waits for.
                              nullable: true
                              type: string
                            fit:
                              default: 0
                              description: The number of objects that do not fail on the stable module.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            isSpareFit:
                              default: false
                              description: True if that object does not fail on the stable module.
                              type: boolean
                            name:
                              default: ""
                              description: The revision and the step that the counts are about.
                              type: string
                            named:
                              default: 0
                              description: >-
                                The number of existing objects that the canary handles because the status names
                                them.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            recurring:
                              description: >-
                                The number of ready objects whose handlers ask for another run, and may always
                                do so.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            shards:
                              description: The shards whose objects the host has counted.
                              items:
                                format: int64
                                maximum: 65535.0
                                minimum: 0.0
                                type: integer
                              type: array
                            spare:
                              description: The uid of an object that the canary could add.
                              nullable: true
                              type: string
                            unready:
                              default: 0
                              description: The number of objects that the step waits for.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                          type: object
                        digest:
                          description: The digest of the canary module.
                          type: string
                        faults:
                          description: The number of faulty canary runs on this host.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          type: integer
                        faulty:
                          description: Up to three objects with a faulty run on this host, each with its error.
                          items:
                            type: string
                          type: array
                        objects:
                          description: >-
                            The number of objects that the canary handles on this host. Absent until the
                            host knows all its objects.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        runs:
                          description: The number of finished canary runs on this host.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          type: integer
                      required:
                      - awaited
                      - digest
                      - faults
                      - runs
                      type: object
                    conditions:
                      description: >-
                        The conditions that are false on this host, among those that appear only while
                        they are false.
                      items:
                        description: A condition that is false on one host.
                        properties:
                          message:
                            description: A human-readable explanation.
                            type: string
                          reason:
                            description: The reason, in CamelCase.
                            type: string
                          type:
                            description: The name of the condition.
                            type: string
                        required:
                        - message
                        - reason
                        - type
                        type: object
                      type: array
                    counts:
                      description: The object counts of this host.
                      properties:
                        delayed:
                          default: 0
                          description: |-
                            The number of objects that are delayed because a server temporarily refused a request or did not respond. The host retries these
                            objects without limit.
                          format: int64
                          minimum: 0.0
                          type: integer
                        failed:
                          description: The number of objects that failed.
                          format: int64
                          minimum: 0.0
                          type: integer
                        objects:
                          description: The number of existing objects.
                          format: int64
                          minimum: 0.0
                          type: integer
                        unready:
                          default: 0
                          description: The number of objects whose desired set is not ready.
                          format: int64
                          minimum: 0.0
                          type: integer
                      required:
                      - failed
                      - objects
                      type: object
                    degraded:
                      description: The reason why the host is degraded. Absent if it is not degraded.
                      nullable: true
                      properties:
                        message:
                          description: A human-readable explanation.
                          type: string
                        reason:
                          description: The reason, in CamelCase.
                          type: string
                      required:
                      - message
                      - reason
                      type: object
                    delayed:
                      description: |-
                        This host's objects that are delayed because a server temporarily refused a request or did not respond. The list has at most 50
                        items, and ends with the newest refusal.
                      items:
                        description: |-
                          An object that is delayed because a server temporarily refused a request or did not respond. The host retries it with increasing
                          backoff. These retries do not count as attempts.
                        properties:
                          cause:
                            description: The cause, as in `failures`.
                            nullable: true
                            type: string
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: The message from the server.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          refusals:
                            description: The number of consecutive refusals.
                            format: int64
                            maximum: 4294967295.0
                            minimum: 0.0
                            type: integer
                          request:
                            description: The request that the server refused. Empty if the host made the request itself.
                            type: string
                          time:
                            description: The time of the last refusal.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - kind
                        - message
                        - name
                        - refusals
                        - time
                        - uid
                        type: object
                      type: array
                    failures:
                      description: >-
                        This host's objects that failed. The list has at most 50 items, and ends with
                        the newest failure.
                      items:
                        description: An object that failed.
                        properties:
                          attempts:
                            description: The number of failed attempts.
                            format: int64
                            maximum: 4294967295.0
                            minimum: 0.0
                            type: integer
                          cause:
                            description: |-
                              The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
                              releases may add causes, and earlier ones report none.
                            nullable: true
                            type: string
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: A human-readable explanation.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          request:
                            description: The request that failed. Empty if the handler failed.
                            type: string
                          time:
                            description: The time of the failure.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - attempts
                        - kind
                        - message
                        - name
                        - time
                        - uid
                        type: object
                      type: array
                    isBootstrapped:
                      description: >-
                        True if all objects that existed when the host started have settled, which
                        means that they no longer delay the host's readiness.
                      type: boolean
                    isListed:
                      description: True if the host has listed its objects.
                      type: boolean
                    moduleDigest:
                      description: |-
                        The digest of the module that handles this host's objects. During a canary, this is the digest of the stable module. When one host
                        promotes the canary, the others follow.
                      nullable: true
                      type: string
                    name:
                      description: The name of the host in its Leases.
                      type: string
                    observedGeneration:
                      description: The generation that the report describes.
                      format: int64
                      type: integer
                    retrying:
                      description: >-
                        Objects whose last attempt failed, and that have attempts left. The list has at
                        most 50 items, and ends with the newest failure.
                      items:
                        description: An object that failed.
                        properties:
                          attempts:
                            description: The number of failed attempts.
                            format: int64
                            maximum: 4294967295.0
                            minimum: 0.0
                            type: integer
                          cause:
                            description: |-
                              The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
                              releases may add causes, and earlier ones report none.
                            nullable: true
                            type: string
                          kind:
                            description: The kind of fault.
                            type: string
                          message:
                            description: A human-readable explanation.
                            type: string
                          name:
                            description: The name of the object.
                            type: string
                          namespace:
                            description: The namespace of the object. Empty for a cluster-scoped object.
                            type: string
                          request:
                            description: The request that failed. Empty if the handler failed.
                            type: string
                          time:
                            description: The time of the failure.
                            type: string
                          uid:
                            description: The uid of the object.
                            type: string
                        required:
                        - attempts
                        - kind
                        - message
                        - name
                        - time
                        - uid
                        type: object
                      type: array
                    rolledBack:
                      description: The last canary that the host rolled back. The other hosts roll it back as well.
                      nullable: true
                      properties:
                        attempt:
                          description: The value of `spec.module.rollout.attempt`.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 0.0
                          nullable: true
                          type: integer
                        digest:
                          description: The digest of the canary module.
                          type: string
                        message:
                          description: The reason for the rollback.
                          type: string
                        revision:
                          description: With a rehearsal, the revision. The module can then run with other parameters.
                          nullable: true
                          type: string
                      required:
                      - digest
                      - message
                      type: object
                    shards:
                      description: The number of shards (subsets of the objects) that the host holds.
                      format: int64
                      maximum: 65535.0
                      minimum: 0.0
                      type: integer
                    uncached:
                      description: >-
                        The reason why cached reads of this host go to the server. Absent if its cache
                        works.
                      nullable: true
                      properties:
                        message:
                          description: A human-readable explanation.
                          type: string
                        reason:
                          description: The reason, in CamelCase.
                          type: string
                      required:
                      - message
                      - reason
                      type: object
                  required:
                  - counts
                  - isBootstrapped
                  - isListed
                  - name
                  - observedGeneration
                  - shards
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              missingPermissions:
                description: >-
                  The RBAC permissions that the Configurator needs and the cluster refuses. The
                  host checks at most 256 permissions.
                items:
                  description: An RBAC permission that an account lacks.
                  properties:
                    group:
                      description: The API group. Empty for the core group.
                      type: string
                    name:
                      description: The name of the object. Empty for all objects.
                      type: string
                    namespace:
                      description: The namespace. Empty for the whole cluster.
                      type: string
                    resource:
                      description: The plural name of the resource.
                      type: string
                    serviceAccount:
                      description: >-
                        The ServiceAccount that lacks the permission, as `NAMESPACE/NAME`. Empty if the
                        host lacks it.
                      type: string
                    subresource:
                      description: The subresource, if any.
                      type: string
                    verb:
                      description: The verb, such as `list`.
                      type: string
                  required:
                  - resource
                  - verb
                  type: object
                type: array
              mode:
                description: "The mode of the Configurator: a chain or a machine."
                enum:
                - Chain
                - Machine
                nullable: true
                type: string
              module:
                description: The first 12 digits of `moduleDigest`, for `kubectl get`.
                nullable: true
                type: string
              moduleDigest:
                description: >-
                  The digest of the running module. During a canary, this is the digest of the
                  stable module.
                nullable: true
                type: string
              observedGeneration:
                description: The generation that the conditions describe.
                format: int64
                nullable: true
                type: integer
              previousModuleDigest:
                description: The digest of the previous module.
                nullable: true
                type: string
              previousRevision:
                description: With a rehearsal, the previous revision.
                nullable: true
                type: string
              retrying:
                description: >-
                  Objects whose last attempt failed, and that have attempts left. The list has at
                  most 50 items, and ends with the newest failure.
                items:
                  description: An object that failed.
                  properties:
                    attempts:
                      description: The number of failed attempts.
                      format: int64
                      maximum: 4294967295.0
                      minimum: 0.0
                      type: integer
                    cause:
                      description: |-
                        The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
                        releases may add causes, and earlier ones report none.
                      nullable: true
                      type: string
                    kind:
                      description: The kind of fault.
                      type: string
                    message:
                      description: A human-readable explanation.
                      type: string
                    name:
                      description: The name of the object.
                      type: string
                    namespace:
                      description: The namespace of the object. Empty for a cluster-scoped object.
                      type: string
                    request:
                      description: The request that failed. Empty if the handler failed.
                      type: string
                    time:
                      description: The time of the failure.
                      type: string
                    uid:
                      description: The uid of the object.
                      type: string
                  required:
                  - attempts
                  - kind
                  - message
                  - name
                  - time
                  - uid
                  type: object
                type: array
              revision:
                description: "With a rehearsal, the running revision: the module with its parameters."
                nullable: true
                type: string
              rolledBack:
                description: |-
                  The last canary that the host rolled back. Its module does not become a canary again, unless you raise
                  `spec.module.rollout.attempt`.
                nullable: true
                properties:
                  attempt:
                    description: The value of `spec.module.rollout.attempt`.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  digest:
                    description: The digest of the canary module.
                    type: string
                  message:
                    description: The reason for the rollback.
                    type: string
                  revision:
                    description: With a rehearsal, the revision. The module can then run with other parameters.
                    nullable: true
                    type: string
                required:
                - digest
                - message
                type: object
              rollout:
                description: >-
                  The rollout in progress, or the last one. A canary without steps or a rehearsal
                  has it only if the hosts have added an object.
                nullable: true
                properties:
                  added:
                    description: The uids of the objects that the canary handles beyond its percentage.
                    items:
                      type: string
                    type: array
                  attempt:
                    description: The value of `spec.module.rollout.attempt`.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  excused:
                    description: >-
                      The uids of the objects whose failure was approved. They get the revision at
                      once, and hold no step.
                    items:
                      type: string
                    type: array
                  from:
                    default: ""
                    description: The revision that it replaces.
                    type: string
                  heldStep:
                    description: >-
                      The number of the step that waits for its own approval. The number after the
                      last step stands for the promotion.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  message:
                    default: ""
                    description: What the rollout does or waits for.
                    type: string
                  moduleDigest:
                    description: The digest of its module.
                    type: string
                  percent:
                    description: >-
                      The percentage of the objects that the hashes of their uids select for the
                      revision.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  rehearsal:
                    description: The result of the rehearsal.
                    nullable: true
                    properties:
                      broken:
                        default: 0
                        description: The number of objects that fail alike on both revisions.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      busy:
                        description: >-
                          The number of objects whose plan ends early on the revision that they run, as
                          that of a machine in an active phase does.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      deferred:
                        description: >-
                          The number of objects whose upgrade goes on at a time that no plan can tell.
                          Each step then waits for an approval.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      denied:
                        description: >-
                          The number of objects that fail on the revision that they run, because the
                          capabilities no longer allow one of its requests.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      effects:
                        description: The effects, the gravest first. An object can have several.
                        items:
                          description: The objects on which a new revision has one effect.
                          properties:
                            effect:
                              description: The effect.
                              enum:
                              - Delete
                              - Restart
                              - Update
                              - Create
                              - Unknown
                              - Failure
                              type: string
                            error:
                              description: For a failure, the error of the first example.
                              nullable: true
                              type: string
                            examples:
                              description: Up to three of the watched objects.
                              items:
                                type: string
                              type: array
                            kind:
                              description: The kind of what is written, or the kind of fault.
                              type: string
                            objects:
                              description: The number of watched objects.
                              format: int64
                              maximum: 4294967295.0
                              minimum: 0.0
                              type: integer
                            paths:
                              description: Up to three of the changed paths.
                              items:
                                type: string
                              type: array
                            stays:
                              description: True if the deleted object only leaves its set, and stays with its data.
                              type: boolean
                          required:
                          - effect
                          - objects
                          type: object
                        type: array
                      failing:
                        description: The uids of the objects that fail only on the new revision, until it proceeds.
                        items:
                          type: string
                        type: array
                      first:
                        description: >-
                          The uids of an earlier rollout's objects, which the steps take before all
                          others.
                        items:
                          type: string
                        type: array
                      generation:
                        default: 0
                        description: The generation of the Configurator that the hosts have rehearsed.
                        format: int64
                        type: integer
                      objects:
                        default: 0
                        description: The number of planned objects.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      time:
                        default: ""
                        description: The time at which the rehearsal ended.
                        type: string
                      unchanged:
                        default: 0
                        description: The number of objects that stay as they are.
                        format: int64
                        maximum: 4294967295.0
                        minimum: 0.0
                        type: integer
                      witnesses:
                        description: >-
                          The uids of changed objects. Each step of the canary takes one more of them,
                          and the rest replace those that are deleted.
                        items:
                          type: string
                        type: array
                    type: object
                  revision:
                    default: ""
                    description: The new revision. Without a rehearsal, this is the digest of the module.
                    type: string
                  since:
                    description: The time at which the current step began.
                    nullable: true
                    type: string
                  stage:
                    default: Rehearsing
                    description: The stage.
                    enum:
                    - Rehearsing
                    - Held
                    - Canary
                    - Halted
                    - Promoted
                    type: string
                  step:
                    description: The number of the canary's step, from 1.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  steps:
                    description: The number of steps.
                    format: int64
                    maximum: 255.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                type: object
              secureRandom:
                description: The secure random numbers that the running modules get.
                enum:
                - Fresh
                - Stable
                - Mixed
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: ClusterConfigurator
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: flows.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: Flow
    plural: flows
    shortNames:
    - cfgrflow
    singular: flow
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.flowName
      name: Flow
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A named sequence of steps that several Configurators of its namespace can use.
        properties:
          spec:
            description: A named sequence of steps that several Configurators of its namespace can use.
            properties:
              flowName:
                description: >-
                  The name of the flow. Defaults to the key in `spec.machine.flows` or the name
                  of the resource.
                nullable: true
                type: string
              hooks:
                description: >-
                  Handlers that run around the flow and its steps. They receive the parameter
                  `hook`.
                nullable: true
                properties:
                  afterStep:
                    description: The handler that runs after each step that is done.
                    nullable: true
                    type: string
                  beforeStep:
                    description: The handler that runs before each step.
                    nullable: true
                    type: string
                  onEnd:
                    description: The handler that runs after the last step is done.
                    nullable: true
                    type: string
                  onFailure:
                    description: The handler that runs when the flow fails permanently or is canceled.
                    nullable: true
                    type: string
                  onStart:
                    description: The handler that runs before the first step.
                    nullable: true
                    type: string
                type: object
              recoverFrom:
                description: The step at which an interrupted flow resumes.
                enum:
                - FailedStep
                - FirstStep
                nullable: true
                type: string
              recoverFromFirstStep:
                description: >-
                  An alternative to `recoverFrom`. True means `FirstStep`, and false means
                  `FailedStep`.
                nullable: true
                type: boolean
              serial:
                description: The steps. Set either this or `steps`.
                items:
                  description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                  properties:
                    description:
                      description: A human-readable description.
                      type: string
                    flow:
                      description: >-
                        The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                        resource.
                      nullable: true
                      type: string
                    handler:
                      description: The name of the handler to call.
                      nullable: true
                      type: string
                    name:
                      description: >-
                        The name of the node, unique among its siblings. Defaults to the name of the
                        handler or flow.
                      nullable: true
                      type: string
                    once:
                      description: |-
                        If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                        to continue.
                      type: boolean
                    parallel:
                      description: Nodes that run concurrently.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    parameters:
                      description: Parameters for the handlers. They override the parameters of the parent node.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    pipeline:
                      description: |-
                        A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                        host executes the plan after the last handler.
                      items:
                        description: A step of a pipeline.
                        properties:
                          handler:
                            description: The handler of the step. Defaults to the name of the step.
                            nullable: true
                            type: string
                          module:
                            description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the step, unique in its pipeline.
                            maxLength: 253
                            minLength: 1
                            type: string
                          parameters:
                            description: Parameters for this step. They override all other parameters.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                        - name
                        type: object
                      maxItems: 64
                      minItems: 1
                      nullable: true
                      type: array
                    retry:
                      description: The retry policy for handler failures.
                      properties:
                        delay:
                          description: >-
                            The delay before the next attempt. Defaults to the value of the parent node,
                            and then to `spec.machine.requeueAfter`.
                          nullable: true
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        threshold:
                          description: |-
                            The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                            threshold, retries are unlimited.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                    serial:
                      description: Nodes that run one after another.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    timeout:
                      description: The maximum duration of the node, including waits and retries.
                      nullable: true
                      pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                      type: string
                    view:
                      description: The display style of the node. Defaults to None.
                      enum:
                      - None
                      - CheckList
                      - ObjectDetail
                      type: string
                  type: object
                nullable: true
                type: array
              steps:
                description: >-
                  The steps. Each step has a `stepName`, and names its handler in `className`,
                  which defaults to `stepName`.
                items:
                  description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                  properties:
                    className:
                      description: The same as `handler`. Defaults to `stepName`.
                      nullable: true
                      type: string
                    description:
                      description: A human-readable description.
                      type: string
                    flow:
                      description: >-
                        The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                        resource.
                      nullable: true
                      type: string
                    handler:
                      description: The name of the handler to call.
                      nullable: true
                      type: string
                    name:
                      description: >-
                        The name of the node, unique among its siblings. Defaults to the name of the
                        handler or flow.
                      nullable: true
                      type: string
                    once:
                      description: |-
                        If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                        to continue.
                      type: boolean
                    parallel:
                      description: Nodes that run concurrently.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    parameters:
                      description: Parameters for the handlers. They override the parameters of the parent node.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    pipeline:
                      description: |-
                        A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                        host executes the plan after the last handler.
                      items:
                        description: A step of a pipeline.
                        properties:
                          handler:
                            description: The handler of the step. Defaults to the name of the step.
                            nullable: true
                            type: string
                          module:
                            description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the step, unique in its pipeline.
                            maxLength: 253
                            minLength: 1
                            type: string
                          parameters:
                            description: Parameters for this step. They override all other parameters.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                        - name
                        type: object
                      maxItems: 64
                      minItems: 1
                      nullable: true
                      type: array
                    retry:
                      description: The retry policy for handler failures.
                      properties:
                        delay:
                          description: >-
                            The delay before the next attempt. Defaults to the value of the parent node,
                            and then to `spec.machine.requeueAfter`.
                          nullable: true
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        threshold:
                          description: |-
                            The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                            threshold, retries are unlimited.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                    serial:
                      description: Nodes that run one after another.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    stepName:
                      description: The same as `name`.
                      nullable: true
                      type: string
                    timeout:
                      description: The maximum duration of the node, including waits and retries.
                      nullable: true
                      pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                      type: string
                    view:
                      description: The display style of the node. Defaults to None.
                      enum:
                      - None
                      - CheckList
                      - ObjectDetail
                      type: string
                  type: object
                nullable: true
                type: array
              whenUnfinished:
                description: >-
                  The action to take when the flow is about to start while another flow is
                  unfinished. Defaults to Finish.
                enum:
                - Finish
                - Cancel
                - Refuse
                type: string
            type: object
        required:
        - spec
        title: Flow
        type: object
    served: true
    storage: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterflows.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: ClusterFlow
    plural: clusterflows
    shortNames:
    - ccfgrflow
    singular: clusterflow
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.flowName
      name: Flow
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A named sequence of steps that all Configurators can use.
        properties:
          spec:
            description: A named sequence of steps that all Configurators can use.
            properties:
              flowName:
                description: >-
                  The name of the flow. Defaults to the key in `spec.machine.flows` or the name
                  of the resource.
                nullable: true
                type: string
              hooks:
                description: >-
                  Handlers that run around the flow and its steps. They receive the parameter
                  `hook`.
                nullable: true
                properties:
                  afterStep:
                    description: The handler that runs after each step that is done.
                    nullable: true
                    type: string
                  beforeStep:
                    description: The handler that runs before each step.
                    nullable: true
                    type: string
                  onEnd:
                    description: The handler that runs after the last step is done.
                    nullable: true
                    type: string
                  onFailure:
                    description: The handler that runs when the flow fails permanently or is canceled.
                    nullable: true
                    type: string
                  onStart:
                    description: The handler that runs before the first step.
                    nullable: true
                    type: string
                type: object
              recoverFrom:
                description: The step at which an interrupted flow resumes.
                enum:
                - FailedStep
                - FirstStep
                nullable: true
                type: string
              recoverFromFirstStep:
                description: >-
                  An alternative to `recoverFrom`. True means `FirstStep`, and false means
                  `FailedStep`.
                nullable: true
                type: boolean
              serial:
                description: The steps. Set either this or `steps`.
                items:
                  description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                  properties:
                    description:
                      description: A human-readable description.
                      type: string
                    flow:
                      description: >-
                        The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                        resource.
                      nullable: true
                      type: string
                    handler:
                      description: The name of the handler to call.
                      nullable: true
                      type: string
                    name:
                      description: >-
                        The name of the node, unique among its siblings. Defaults to the name of the
                        handler or flow.
                      nullable: true
                      type: string
                    once:
                      description: |-
                        If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                        to continue.
                      type: boolean
                    parallel:
                      description: Nodes that run concurrently.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    parameters:
                      description: Parameters for the handlers. They override the parameters of the parent node.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    pipeline:
                      description: |-
                        A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                        host executes the plan after the last handler.
                      items:
                        description: A step of a pipeline.
                        properties:
                          handler:
                            description: The handler of the step. Defaults to the name of the step.
                            nullable: true
                            type: string
                          module:
                            description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the step, unique in its pipeline.
                            maxLength: 253
                            minLength: 1
                            type: string
                          parameters:
                            description: Parameters for this step. They override all other parameters.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                        - name
                        type: object
                      maxItems: 64
                      minItems: 1
                      nullable: true
                      type: array
                    retry:
                      description: The retry policy for handler failures.
                      properties:
                        delay:
                          description: >-
                            The delay before the next attempt. Defaults to the value of the parent node,
                            and then to `spec.machine.requeueAfter`.
                          nullable: true
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        threshold:
                          description: |-
                            The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                            threshold, retries are unlimited.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                    serial:
                      description: Nodes that run one after another.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    timeout:
                      description: The maximum duration of the node, including waits and retries.
                      nullable: true
                      pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                      type: string
                    view:
                      description: The display style of the node. Defaults to None.
                      enum:
                      - None
                      - CheckList
                      - ObjectDetail
                      type: string
                  type: object
                nullable: true
                type: array
              steps:
                description: >-
                  The steps. Each step has a `stepName`, and names its handler in `className`,
                  which defaults to `stepName`.
                items:
                  description: "A node of a tree: a handler, a pipeline, a flow, or nodes in series or in parallel. Nested nodes have the same fields."
                  properties:
                    className:
                      description: The same as `handler`. Defaults to `stepName`.
                      nullable: true
                      type: string
                    description:
                      description: A human-readable description.
                      type: string
                    flow:
                      description: >-
                        The name of a flow in `spec.machine.flows`, or of a Flow or ClusterFlow
                        resource.
                      nullable: true
                      type: string
                    handler:
                      description: The name of the handler to call.
                      nullable: true
                      type: string
                    name:
                      description: >-
                        The name of the node, unique among its siblings. Defaults to the name of the
                        handler or flow.
                      nullable: true
                      type: string
                    once:
                      description: |-
                        If true, the host never sends the requests of the handler or pipeline twice. If their outcome is unknown, you must decide how
                        to continue.
                      type: boolean
                    parallel:
                      description: Nodes that run concurrently.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    parameters:
                      description: Parameters for the handlers. They override the parameters of the parent node.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    pipeline:
                      description: |-
                        A sequence of handlers to use instead of `handler`. They edit one shared plan, which holds the requests and the desired objects. The
                        host executes the plan after the last handler.
                      items:
                        description: A step of a pipeline.
                        properties:
                          handler:
                            description: The handler of the step. Defaults to the name of the step.
                            nullable: true
                            type: string
                          module:
                            description: The key of the handler's module in `spec.modules`. Defaults to `spec.module`.
                            nullable: true
                            type: string
                          name:
                            description: The name of the step, unique in its pipeline.
                            maxLength: 253
                            minLength: 1
                            type: string
                          parameters:
                            description: Parameters for this step. They override all other parameters.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                        - name
                        type: object
                      maxItems: 64
                      minItems: 1
                      nullable: true
                      type: array
                    retry:
                      description: The retry policy for handler failures.
                      properties:
                        delay:
                          description: >-
                            The delay before the next attempt. Defaults to the value of the parent node,
                            and then to `spec.machine.requeueAfter`.
                          nullable: true
                          pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                          type: string
                        threshold:
                          description: |-
                            The number of consecutive failures after which the failure is fatal. Defaults to the value of the parent node. If no node sets a
                            threshold, retries are unlimited.
                          format: int64
                          maximum: 4294967295.0
                          minimum: 1.0
                          nullable: true
                          type: integer
                      type: object
                    serial:
                      description: Nodes that run one after another.
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      nullable: true
                      type: array
                    stepName:
                      description: The same as `name`.
                      nullable: true
                      type: string
                    timeout:
                      description: The maximum duration of the node, including waits and retries.
                      nullable: true
                      pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                      type: string
                    view:
                      description: The display style of the node. Defaults to None.
                      enum:
                      - None
                      - CheckList
                      - ObjectDetail
                      type: string
                  type: object
                nullable: true
                type: array
              whenUnfinished:
                description: >-
                  The action to take when the flow is about to start while another flow is
                  unfinished. Defaults to Finish.
                enum:
                - Finish
                - Cancel
                - Refuse
                type: string
            type: object
        required:
        - spec
        title: ClusterFlow
        type: object
    served: true
    storage: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: commands.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: Command
    plural: commands
    shortNames:
    - cfgrcmd
    singular: command
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.configurator.name
      name: Configurator
      type: string
    - jsonPath: .spec.target.name
      name: Object
      type: string
    - jsonPath: .spec.verb
      name: Verb
      type: string
    - jsonPath: .spec.requestedBy
      name: Requester
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.message
      name: Message
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: >-
          Controls the state machine of one object. A Command is immutable, and takes
          effect only once.
        properties:
          spec:
            description: |-
              Controls the state machine of one object. Create the Command in the object's namespace, or in `default` for a cluster-scoped object. A
              Command is immutable, and takes effect only once.
            properties:
              configurator:
                description: The Configurator that runs the object's machine.
                properties:
                  kind:
                    default: Configurator
                    description: "The kind: `Configurator` or `ClusterConfigurator`."
                    enum:
                    - Configurator
                    - ClusterConfigurator
                    type: string
                  name:
                    description: The name.
                    maxLength: 63
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              from:
                description: The step at which an interrupted flow resumes.
                enum:
                - FailedStep
                - FirstStep
                nullable: true
                type: string
              requestedBy:
                description: |-
                  The user who makes the request. The admission policy `configurator-commands` checks that this is the user who creates the Command,
                  and that the user may use the verb. Without that policy, the host shows the user as unverified.
                maxLength: 253
                minLength: 1
                type: string
              signal:
                description: The signal to send, for the verb Signal.
                nullable: true
                properties:
                  data:
                    description: Data for the handlers.
                    nullable: true
                    x-kubernetes-preserve-unknown-fields: true
                  name:
                    description: The name that handlers wait for.
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              skip:
                description: The node to skip, for the verb Skip.
                nullable: true
                properties:
                  node:
                    description: >-
                      The path of the node, starting with the phase, for example
                      `InFlight/attach/bind-eips`.
                    minLength: 1
                    type: string
                  reason:
                    description: The reason for skipping the node.
                    minLength: 1
                    type: string
                required:
                - node
                - reason
                type: object
              target:
                description: The object to control.
                properties:
                  apiVersion:
                    description: >-
                      The API version of the object, such as `apps/v1`. If omitted, only the kind
                      must match.
                    minLength: 1
                    nullable: true
                    type: string
                  kind:
                    description: The kind of the object. Must be the kind that the Configurator watches.
                    minLength: 1
                    type: string
                  name:
                    description: The name of the object.
                    minLength: 1
                    type: string
                  uid:
                    description: |-
                      The uid of the object. It ensures that the Command does not affect a later object with the same name. If omitted, the host looks up
                      the uid when it sees the Command and stores it in `status.targetUid`.
                    minLength: 1
                    nullable: true
                    type: string
                required:
                - kind
                - name
                type: object
              ttlSecondsAfterFinished:
                description: |-
                  The number of seconds after which the host deletes the finished Command. Defaults to the host setting `command_ttl_seconds`, which
                  is also the maximum.
                format: int64
                maximum: 4294967295.0
                minimum: 0.0
                nullable: true
                type: integer
              verb:
                description: The action to take.
                enum:
                - Approve
                - Cancel
                - Resume
                - Restart
                - Signal
                - Skip
                type: string
            required:
            - configurator
            - requestedBy
            - target
            - verb
            type: object
            x-kubernetes-validations:
            - message: "a Command cannot be changed: create another one"
              rule: self == oldSelf
            - fieldPath: .signal
              message: the verb Signal needs a signal name; set spec.signal.name
              rule: self.verb != 'Signal' || has(self.signal)
            - fieldPath: .skip
              message: the verb Skip needs a node and a reason; set spec.skip
              rule: self.verb != 'Skip' || has(self.skip)
          status:
            description: The outcome of a Command.
            nullable: true
            properties:
              message:
                description: >-
                  The reason why the host refused the Command, or why the Command is still
                  pending.
                type: string
              phase:
                description: The phase of a Command.
                enum:
                - Pending
                - Done
                - Refused
                nullable: true
                type: string
              requester:
                description: Indicates whether the API server verified the requester of a Command.
                enum:
                - Verified
                - Unverified
                nullable: true
                type: string
              targetUid:
                description: The uid of the object, if the Command does not specify it.
                nullable: true
                type: string
              time:
                description: The time at which the Command reached its phase.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: Command
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: configuratorpolicies.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: ConfiguratorPolicy
    plural: configuratorpolicies
    shortNames:
    - cfgrpolicy
    singular: configuratorpolicy
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Limits what the Configurators of the selected namespaces may do.
        properties:
          spec:
            description: |-
              Limits what the Configurators in the selected namespaces may do. If several policies select a namespace, all of them must allow an
              action. A Configurator in a namespace that no policy selects does not run.
            properties:
              capabilities:
                default: {}
                description: |-
                  The capabilities that requests may use. A Kubernetes rule with the verb `watch` also lets Configurators watch the matching objects,
                  provided that the rule allows all names. A rule without namespaces applies to each Configurator's own namespace.
                properties:
                  configstore:
                    description: Rules for requests to the config store.
                    items:
                      description: Grants verbs on keys of the config store.
                      properties:
                        namespaces:
                          description: |-
                            The namespaces whose partitions the rule applies to. A partition is the part of the store that belongs to one namespace. Defaults to
                            the Configurator's own partition. A ClusterConfigurator must use exact names. In a policy, `*` matches any number of characters. A
                            namespaced Configurator can name only its own namespace.
                          items:
                            type: string
                          type: array
                        prefixes:
                          description: Key prefixes, such as `resources/pod/`.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs. A `put` requires `update`.
                          items:
                            description: A verb on keys of the config store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - prefixes
                      - verbs
                      type: object
                    type: array
                  exec:
                    description: Rules for commands in containers. No other rule allows a command.
                    items:
                      description: |-
                        Grants programs in containers. In each list, `*` matches any number of characters. No rule reaches a Pod that runs as the host's
                        ServiceAccount.
                      properties:
                        containers:
                          description: >-
                            Names of containers. Defaults to all. If you limit them, each request must name
                            its container.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces of Pods. A namespaced Configurator and a ConfiguratorPolicy default to the Configurator's namespace.
                            `[SameAsObject]` means the namespace of the watched object, and is the default in the short form.
                          items:
                            type: string
                          type: array
                        pods:
                          description: Names of Pods.
                          items:
                            type: string
                          type: array
                        programs:
                          description: >-
                            Programs, as the first element of a command spells them. The rule does not
                            limit the arguments.
                          items:
                            type: string
                          type: array
                      required:
                      - pods
                      - programs
                      type: object
                    type: array
                  extension:
                    description: Rules for requests to extensions of the host.
                    items:
                      description: |-
                        Grants verbs on the targets of extensions. An extension sends requests to another kind of server. The program that embeds the host adds
                        the extensions. In each list, `*` matches any number of characters.
                      properties:
                        extensions:
                          description: Names of extensions.
                          items:
                            type: string
                          type: array
                        targets:
                          description: The allowed targets. A target is an address within the extension.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs of the extension.
                          items:
                            type: string
                          type: array
                      required:
                      - extensions
                      - targets
                      - verbs
                      type: object
                    type: array
                  http:
                    description: Rules for HTTP requests.
                    items:
                      description: Grants methods on HTTP hosts.
                      properties:
                        hosts:
                          description: >-
                            Host names, with `:port` unless the port is the default for the scheme. `*`
                            matches any number of characters.
                          items:
                            type: string
                          type: array
                        methods:
                          description: Methods, in upper case.
                          items:
                            type: string
                          type: array
                      required:
                      - hosts
                      - methods
                      type: object
                    type: array
                  kubernetes:
                    description: Rules for requests to the Kubernetes API.
                    items:
                      description: |-
                        Grants verbs on Kubernetes resources. In each list, `*` matches any number of characters, and an empty list matches nothing. Wildcards do
                        not match the API groups for RBAC, admission, certificates, CustomResourceDefinitions and configurator.dev, or subresources such as
                        `pods/exec` and `serviceaccounts/token`. Name these explicitly.
                      properties:
                        apiGroups:
                          description: API groups. "" is the core group.
                          items:
                            type: string
                          type: array
                        names:
                          description: Names of objects. Defaults to all.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            Namespaces. `*` grants access to all namespaces and to cluster-scoped resources. `[SameAsObject]` grants access only
                            to the namespace of the watched object, or to the watched Namespace. It is the default in the short form.
                          items:
                            type: string
                          type: array
                        resources:
                          description: Resources, by their plural names, such as `configmaps`.
                          items:
                            type: string
                          type: array
                        subresources:
                          description: >-
                            Subresources, such as `status`. If set, the rule does not grant access to the
                            resource itself.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: |-
                            The allowed verbs. You need `watch` for the kinds in `spec.watch.related`, for the objects of desired sets, and for objects that a
                            machine waits for.
                          items:
                            description: A verb on Kubernetes resources.
                            enum:
                            - get
                            - list
                            - patch
                            - delete
                            - create
                            - replace
                            - apply
                            - watch
                            type: string
                          type: array
                      required:
                      - apiGroups
                      - resources
                      - verbs
                      type: object
                    type: array
                  secretstore:
                    description: Rules for requests to the secret store.
                    items:
                      description: Grants verbs on secrets of the secret store.
                      properties:
                        names:
                          description: Names of secrets. `*` matches any number of characters.
                          items:
                            type: string
                          type: array
                        namespaces:
                          description: |-
                            The namespaces whose partitions the rule applies to. A partition is the part of the store that belongs to one namespace. Defaults to
                            the Configurator's own partition. A ClusterConfigurator must use exact names. In a policy, `*` matches any number of characters. A
                            namespaced Configurator can name only its own namespace.
                          items:
                            type: string
                          type: array
                        verbs:
                          description: The allowed verbs.
                          items:
                            description: A verb on secrets of the secret store.
                            enum:
                            - get
                            - create
                            - update
                            - delete
                            type: string
                          type: array
                      required:
                      - names
                      - verbs
                      type: object
                    type: array
                type: object
              limits:
                default: {}
                description: Upper bounds for the limits of each Configurator.
                properties:
                  concurrency:
                    description: The maximum for `spec.concurrency`.
                    format: int64
                    maximum: 1024.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  deadline:
                    description: The maximum for `spec.limits.deadline`.
                    nullable: true
                    pattern: ^\+?(([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))*0?$
                    type: string
                  memory:
                    description: The maximum for `spec.limits.memory`, such as `64Mi`.
                    nullable: true
                    pattern: ^\+?([0-9]+\.?[0-9]*|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?$
                    x-kubernetes-int-or-string: true
                type: object
              modules:
                default:
                  signers: []
                description: |-
                  Restricts the modules that Configurators may run. If several policies restrict registries or signers, all of them must allow the
                  module.
                properties:
                  registries:
                    description: |-
                      Repositories from which the host may pull modules, such as `ghcr.io/our-team/greeter`, or all repositories below a path, such as
                      `ghcr.io/our-team/*`. Defaults to all. An empty list allows none.
                    items:
                      type: string
                    nullable: true
                    type: array
                  signers:
                    default: []
                    description: |-
                      Public keys in PEM. If set, a module needs a signature from one of these keys. Modules in ConfigMaps have no signature, so the host
                      then refuses them. Module files need no signature.
                    items:
                      type: string
                    type: array
                  source:
                    description: |-
                      Allows or forbids modules that are source code, such as `spec.module.source`. Defaults to true, or to false if you set `registries`.
                      A policy with `signers` always forbids them.
                    nullable: true
                    type: boolean
                type: object
              namespaceSelector:
                default: {}
                description: Selects namespaces by their labels. An empty selector selects all namespaces.
                properties:
                  matchExpressions:
                    description: >-
                      matchExpressions is a list of label selector requirements. The requirements are
                      ANDed.
                    items:
                      description: >-
                        A label selector requirement is a selector that contains values, a key, and an
                        operator that relates the key and values.
                      properties:
                        key:
                          description: key is the label key that the selector applies to.
                          type: string
                        operator:
                          description: >-
                            operator represents a key's relationship to a set of values. Valid operators
                            are In, NotIn, Exists and DoesNotExist.
                          type: string
                        values:
                          description: >-
                            values is an array of string values. If the operator is In or NotIn, the values
                            array must be non-empty. If the operator is Exists or DoesNotExist, the values
                            array must be empty. This array is replaced during a strategic merge patch.
                          items:
                            type: string
                          type: array
                      required:
                      - key
                      - operator
                      type: object
                    type: array
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: >-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the
                      matchLabels map is equivalent to an element of matchExpressions, whose key field is
                      "key", the operator is "In", and the values array contains only "value". The
                      requirements are ANDed.
                    type: object
                type: object
              quotas:
                default: {}
                description: Limits on the combined usage of all Configurators in a namespace.
                properties:
                  configurators:
                    description: >-
                      The maximum number of running Configurators. The oldest Configurators run, and
                      the others are Stalled.
                    format: int64
                    maximum: 4294967295.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                  objects:
                    description: |-
                      The maximum number of watched objects. An object counts once for each Configurator that watches it. The oldest Configurators run, and
                      the others are Stalled.
                    format: int64
                    minimum: 0.0
                    nullable: true
                    type: integer
                  runsPerSecond:
                    description: >-
                      The maximum number of runs that start per second, across all hosts. Additional
                      runs wait.
                    format: int64
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              serviceAccountName:
                description: |-
                  The ServiceAccount for Configurators that do not specify one. Defaults to `default`. If several policies set this field, the policy
                  whose name is first in alphabetical order wins.
                maxLength: 253
                minLength: 1
                nullable: true
                type: string
              serviceAccounts:
                default:
                - "*"
                description: >-
                  Names of the ServiceAccounts that Configurators may act as. `*` matches any
                  number of characters. Defaults to all.
                items:
                  type: string
                type: array
              webhooks:
                description: >-
                  Lets Configurators have webhooks, which can deny any user's writes of the
                  watched kind in their namespace.
                type: boolean
              weight:
                description: |-
                  The namespace's share of module CPU time, relative to other namespaces that are waiting for CPU time. Defaults to 1. If several
                  policies apply, the lowest weight wins.
                format: int64
                maximum: 1000.0
                minimum: 1.0
                nullable: true
                type: integer
            type: object
        required:
        - spec
        title: ConfiguratorPolicy
        type: object
    served: true
    storage: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
    applyset.kubernetes.io/is-parent-type: "true"
  name: objectsets.configurator.dev
spec:
  group: configurator.dev
  names:
    categories:
    - cfgrs
    kind: ObjectSet
    plural: objectsets
    shortNames:
    - oset
    singular: objectset
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.owner
      name: Owner
      type: string
    - jsonPath: .status.objects
      name: Objects
      type: integer
    - jsonPath: .status.ready
      name: Ready
      type: integer
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.waitingFor
      name: Waiting For
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: "The inventory of one desired set: the objects that a Configurator created for one owner. The host writes it. Do not edit it."
        properties:
          spec:
            description: |-
              The inventory of one desired set: the members that a Configurator has created for one owner. Only the host may edit the inventory. The
              inventory is the parent of an ApplySet, so `kubectl apply --prune` does not delete its members.
            properties:
              configurator:
                description: The Configurator whose handler returned the set.
                properties:
                  name:
                    description: The name.
                    type: string
                  namespace:
                    description: The namespace. Empty for a ClusterConfigurator.
                    type: string
                  uid:
                    description: The uid.
                    type: string
                required:
                - name
                - uid
                type: object
              hasHistory:
                description: True if the secret store has earlier revisions of the set.
                type: boolean
              members:
                default: []
                description: The members, including those whose creation or deletion is pending.
                items:
                  description: One member of a set.
                  properties:
                    entry:
                      description: The name of the entry that last described the member.
                      type: string
                    group:
                      description: The API group. Empty for the core group.
                      type: string
                    kind:
                      description: The kind. Empty for a member of a store.
                      type: string
                    name:
                      description: The name, or the key in the config store.
                      type: string
                    namespace:
                      description: |-
                        The namespace. Empty for a cluster-scoped object. For a member of a store, this is the namespace that owns the member's partition
                        (its part of the store). The partition of the ClusterConfigurators has no namespace.
                      type: string
                    nonce:
                      description: |-
                        A token that proves that the member belongs to this set. A Kubernetes object carries it in the annotation `configurator.dev/nonce`.
                        For a member of a store, the host keeps it in a separate config store key under `members/`.
                      type: string
                    onDelete:
                      description: >-
                        The action to take on the member when you delete its owner, or when the set no
                        longer has its entry.
                      enum:
                      - WithOwner
                      - Retain
                      - OnlyUnderWipeOut
                      type: string
                    removedIn:
                      description: The first version of the set that no longer had the member's entry.
                      format: int64
                      minimum: 0.0
                      nullable: true
                      type: integer
                    store:
                      description: The server that stores the member.
                      enum:
                      - Kubernetes
                      - Config
                      - Secret
                      type: string
                    uid:
                      description: >-
                        The uid of the member. Absent until the host has seen the member. For a member
                        of a store, this is the nonce.
                      nullable: true
                      type: string
                    wave:
                      description: >-
                        The member's deletion wave. The host deletes one wave at a time, starting at 0.
                        It deletes members without a wave last.
                      format: int64
                      maximum: 4294967295.0
                      minimum: 0.0
                      nullable: true
                      type: integer
                  required:
                  - entry
                  - name
                  - nonce
                  type: object
                maxItems: 500
                type: array
              owner:
                description: The object that the members belong to.
                properties:
                  apiVersion:
                    description: The API version, such as `apps/v1`.
                    type: string
                  kind:
                    description: The kind.
                    type: string
                  name:
                    description: The name.
                    type: string
                  namespace:
                    description: The namespace. Empty for a cluster-scoped object.
                    type: string
                  uid:
                    description: The uid.
                    type: string
                required:
                - apiVersion
                - kind
                - name
                - uid
                type: object
              pages:
                default: 0
                description: |-
                  The number of pages in the inventory. The host splits a large inventory across several ObjectSets, called pages. Their names are
                  `<name>`, `<name>-1`, and so on. Only the first page records the number. On the other pages, this field is 0.
                format: int64
                maximum: 4294967295.0
                minimum: 0.0
                type: integer
              preTerminate:
                description: |-
                  The encrypted requests that the host sends during the deletion of the owner, before it deletes any member. Empty if the set has no
                  such requests.
                type: string
              seal:
                description: A keyed checksum that proves that a host wrote the inventory.
                type: string
              sent:
                description: The `preTerminate` requests that have succeeded.
                items:
                  description: A successful request that the host sent during the deletion of the owner.
                  properties:
                    name:
                      description: The name of the request.
                      type: string
                    object:
                      description: >-
                        The name of the object that the request wrote or read. Empty if the request did
                        not target a single object.
                      type: string
                    ready:
                      description: True if the work that depends on this request may proceed.
                      type: boolean
                  required:
                  - name
                  - ready
                  type: object
                type: array
              sequence:
                description: >-
                  The number of changes to the inventory. Recording the uid of a member does not
                  count.
                format: int64
                minimum: 0.0
                type: integer
              terminationPolicy:
                description: |-
                  The policy that determines what the deletion of the owner does to the members. The value is a policy name, or a JSONPath into the
                  owner that starts with `$` or `.`.
                type: string
              version:
                description: >-
                  The version of the set. It increases when a member comes or goes, or its entry
                  gets another name, wave or `onDelete`.
                format: int64
                minimum: 0.0
                type: integer
            required:
            - configurator
            - owner
            - seal
            - sequence
            - terminationPolicy
            - version
            type: object
          status:
            description: >-
              The state of a set. Every update writes all fields, so that no field keeps a
              stale value.
            nullable: true
            properties:
              cause:
                description: >-
                  The cause of the first item that the set waits for. Absent while the set is
                  ready.
                nullable: true
                type: string
              causes:
                description: >-
                  The causes of the items of `members`. An item that is missing here has the
                  cause `Member`.
                items:
                  description: The cause for which a member is not ready.
                  properties:
                    cause:
                      description: The cause.
                      type: string
                    object:
                      description: The member, as in `members`.
                      type: string
                  required:
                  - cause
                  - object
                  type: object
                type: array
              conditions:
                default: []
                description: "The conditions: `Ready`, and `Held` while `configurator undo` holds the set at an earlier revision."
                items:
                  description: A condition of a set.
                  properties:
                    lastTransitionTime:
                      description: The time at which the status last changed.
                      type: string
                    message:
                      default: ""
                      description: A human-readable explanation.
                      type: string
                    reason:
                      description: >-
                        The reason for the status. For `Ready`, it is the state of the set. For `Held`,
                        it is `Undone`.
                      type: string
                    status:
                      description: "The status of the condition: `True` or `False`."
                      type: string
                    type:
                      description: "The type of the condition: `Ready` or `Held`."
                      type: string
                  required:
                  - lastTransitionTime
                  - reason
                  - status
                  - type
                  type: object
                type: array
              members:
                default: []
                description: >-
                  Entries that are not ready, and members that are pending deletion. The host
                  lists at most 100, with failures first.
                items:
                  description: The state of one member.
                  properties:
                    entry:
                      description: The name of the member's entry.
                      type: string
                    object:
                      description: >-
                        The member, as `Kind.group namespace/name`, `config-store key namespace/key` or
                        `secret-store secret namespace/name`.
                      type: string
                    reason:
                      description: The reason for the state.
                      type: string
                    state:
                      description: |-
                        The state of the member: Unknown, Blocked, Writing, Waiting or Failed. A member without an entry is Deferred, Deleting, Blocked or
                        Failed.
                      type: string
                    waitsFor:
                      description: >-
                        The entry that must be ready first, or the member that the host must delete
                        first. Empty if this member waits for neither.
                      type: string
                  required:
                  - entry
                  - object
                  - state
                  type: object
                type: array
              objects:
                default: 0
                description: The number of members.
                format: int64
                maximum: 4294967295.0
                minimum: 0.0
                type: integer
              owner:
                default: ""
                description: The owner, as `Kind namespace/name`.
                type: string
              ownerGeneration:
                default: 0
                description: The generation of the owner for which the handlers computed the set.
                format: int64
                type: integer
              ready:
                default: 0
                description: The number of entries that are ready.
                format: int64
                maximum: 4294967295.0
                minimum: 0.0
                type: integer
              revision:
                description: >-
                  The latest revision of the set. Absent unless the Configurator has
                  `spec.sets.undo`.
                format: int64
                minimum: 0.0
                nullable: true
                type: integer
              state:
                default: ""
                description: |-
                  The state of the set: Progressing, Ready, Failed, Unconfirmed, Suspended, Drifted, Untended, Deleting or Kept. Unconfirmed means that a
                  prune needs your confirmation. Kept means that the termination policy blocks the deletion. Witness marks an empty ObjectSet
                  from which the host learns of a deletion with `--cascade=orphan`.
                type: string
              waitingFor:
                default: ""
                description: >-
                  The first item that the set waits for, or the first failure. Empty if nothing
                  is pending or has failed.
                type: string
            type: object
        required:
        - spec
        title: ObjectSet
        type: object
    served: true
    storage: true
