end:
  config: {}
  events:
  - "RunFailed: ResourceGeneric: entry \"Job.batch migrate\": Failed is True"
  objects:
  - apiVersion: v1
    data:
      event: Upgrade
      postInstall: ""
      revision: "2"
    kind: ConfigMap
    metadata:
      name: shop-helm-release
      namespace: default
  - apiVersion: v1
    data:
      schema: "1"
    kind: ConfigMap
    metadata:
      name: web
      namespace: default
  - apiVersion: batch/v1
    kind: Job
    metadata:
      annotations:
        helm.sh/hook: pre-install,pre-upgrade
      name: migrate
      namespace: default
    spec:
      backoffLimit: 6
      completionMode: NonIndexed
      completions: 1
      manualSelector: false
      parallelism: 1
      podReplacementPolicy: TerminatingOrFailed
      selector:
        matchLabels:
          batch.kubernetes.io/controller-uid: 4d8a0251-c2d7-4bff-8a0d-d64ca5fdc861
      suspend: false
      template:
        metadata:
          annotations:
            manifests.configurator.dev/revision: "2"
          labels:
            batch.kubernetes.io/controller-uid: 4d8a0251-c2d7-4bff-8a0d-d64ca5fdc861
            batch.kubernetes.io/job-name: migrate
            controller-uid: 4d8a0251-c2d7-4bff-8a0d-d64ca5fdc861
            job-name: migrate
        spec:
          containers:
          - image: migrate
            imagePullPolicy: Always
            name: migrate
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          dnsPolicy: ClusterFirst
          restartPolicy: Never
          schedulerName: default-scheduler
          securityContext: {}
          terminationGracePeriodSeconds: 30
    status:
      conditions:
      - lastProbeTime: null
        lastTransitionTime: null
        status: "True"
        type: Failed
  secrets: []
  sets:
  - members:
    - entry: Job.batch migrate
      object: Job.batch default/migrate
      reason: Failed is True
      state: Failed
    - entry: ConfigMap web
      object: ConfigMap default/web
      reason: "waits for Job.batch migrate: Failed is True"
      state: Blocked
      waitsFor: Job.batch migrate
    objects: 3
    owner: Application default/shop
    ownerGeneration: 2
    ready: 1
    state: Failed
    waitingFor: "Job.batch default/migrate: Failed is True"
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - kubernetes: list configmaps default/
      labelSelector: >-
        manifests.configurator.dev/application=shop,manifests.configurator.dev/revision=1
      name: manifests
  - again: at once
    attempt: 1
    phase: apply
    reads:
    - kubernetes: get jobs.batch default/migrate
      name: read#jobs.batch default/migrate 1bef3150
    - kubernetes: get configmaps default/web
      name: read#configmaps default/web b674fa83
    - kubernetes: get configmaps default/shop-helm-release
      name: read#configmaps default/shop-helm-release 1bef3150
      onError: CatchError
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: Job.batch migrate
        object:
          apiVersion: batch/v1
          kind: Job
          metadata:
            annotations:
              helm.sh/hook: pre-install,pre-upgrade
            name: migrate
          spec:
            template:
              metadata:
                annotations:
                  manifests.configurator.dev/revision: "1"
              spec:
                containers:
                - image: migrate
                  name: migrate
                restartPolicy: Never
        onImmutable: recreate
      - dependsOn:
        - Job.batch migrate
        - ConfigMap shop-helm-release
        name: ConfigMap web
        object:
          apiVersion: v1
          data:
            schema: "1"
          kind: ConfigMap
          metadata:
            name: web
      - dependsOn:
        - Job.batch migrate
        name: ConfigMap shop-helm-release
        object:
          apiVersion: v1
          data:
            event: Install
            postInstall: ""
            revision: "1"
          kind: ConfigMap
          metadata:
            name: shop-helm-release
        onExisting: adopt
      terminationPolicyAt: .spec.terminationPolicy
    phase: apply
    requests: []
  ends:
  - succeeded
  objects:
  - Added default/shop
- calls:
  - attempt: 1
    phase: root
    requests:
    - kubernetes: list configmaps default/
      labelSelector: >-
        manifests.configurator.dev/application=shop,manifests.configurator.dev/revision=2
      name: manifests
  - again: at once
    attempt: 1
    phase: apply
    reads:
    - kubernetes: get jobs.batch default/migrate
      name: read#jobs.batch default/migrate 1bef3150
    - kubernetes: get configmaps default/web
      name: read#configmaps default/web b674fa83
    - kubernetes: get configmaps default/shop-helm-release
      name: read#configmaps default/shop-helm-release 1bef3150
      onError: CatchError
    requests: []
  - attempt: 1
    desired:
      entries:
      - name: Job.batch migrate
        object:
          apiVersion: batch/v1
          kind: Job
          metadata:
            annotations:
              helm.sh/hook: pre-install,pre-upgrade
            name: migrate
          spec:
            template:
              metadata:
                annotations:
                  manifests.configurator.dev/revision: "2"
              spec:
                containers:
                - image: migrate
                  name: migrate
                restartPolicy: Never
        onImmutable: recreate
      - dependsOn:
        - Job.batch migrate
        name: ConfigMap web
        object:
          apiVersion: v1
          data:
            schema: "2"
          kind: ConfigMap
          metadata:
            name: web
      - name: ConfigMap shop-helm-release
        object:
          apiVersion: v1
          data:
            event: Upgrade
            postInstall: ""
            revision: "2"
          kind: ConfigMap
          metadata:
            name: shop-helm-release
        onExisting: adopt
      terminationPolicyAt: .spec.terminationPolicy
    phase: apply
    requests: []
  ends:
  - "failed permanently at attempt 1: ResourceGeneric: entry \"Job.batch migrate\": Failed is True"
  objects:
  - Modified default/shop
