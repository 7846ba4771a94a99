end:
  config: {}
  events: []
  objects:
  - apiVersion: v1
    kind: Pod
    metadata:
      labels:
        example.org/zone: north
      name: api
      namespace: default
    spec:
      containers:
      - image: api:1
        imagePullPolicy: IfNotPresent
        name: api
        resources: {}
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
      dnsPolicy: ClusterFirst
      enableServiceLinks: true
      nodeName: worker-1
      preemptionPolicy: PreemptLowerPriority
      priority: 0
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext: {}
      terminationGracePeriodSeconds: 30
      tolerations:
      - effect: NoExecute
        key: node.kubernetes.io/not-ready
        operator: Exists
        tolerationSeconds: 300
      - effect: NoExecute
        key: node.kubernetes.io/unreachable
        operator: Exists
        tolerationSeconds: 300
    status:
      phase: Pending
      qosClass: BestEffort
  - apiVersion: v1
    kind: Pod
    metadata:
      labels:
        example.org/zone: north
      name: web
      namespace: default
    spec:
      containers:
      - image: web:1
        imagePullPolicy: IfNotPresent
        name: web
        resources: {}
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
      dnsPolicy: ClusterFirst
      enableServiceLinks: true
      nodeName: worker-1
      preemptionPolicy: PreemptLowerPriority
      priority: 0
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext: {}
      terminationGracePeriodSeconds: 30
      tolerations:
      - effect: NoExecute
        key: node.kubernetes.io/not-ready
        operator: Exists
        tolerationSeconds: 300
      - effect: NoExecute
        key: node.kubernetes.io/unreachable
        operator: Exists
        tolerationSeconds: 300
    status:
      phase: Pending
      qosClass: BestEffort
  secrets: []
runs:
- calls:
  - attempt: 1
    phase: root
    requests:
    - groupBy: nodes
      kubernetes: get nodes worker-1
      name: worker-1
    - groupBy: nodes
      kubernetes: get nodes worker-2
      name: worker-2
  - attempt: 1
    phase: label-pods
    requests:
    - body:
        metadata:
          labels:
            example.org/zone: north
      kubernetes: patch pods default/api
      name: default/api
      of: default/api
    - body:
        metadata:
          labels:
            example.org/zone: north
      kubernetes: patch pods default/web
      name: default/web
      of: default/web
  ends:
  - succeeded
  objects:
  - Added default/api
  - Added default/job
  - Added default/web
