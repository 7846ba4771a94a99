end:
  config: {}
  events: []
  objects:
  - apiVersion: batch/v1
    kind: Job
    metadata:
      labels:
        batch.example.com/owner: b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
      name: report-1769847600
      namespace: default
      ownerReferences:
      - apiVersion: batch.example.com/v2
        controller: true
        kind: CronJob
        name: report
    spec:
      backoffLimit: 6
      completionMode: NonIndexed
      completions: 1
      manualSelector: false
      parallelism: 1
      podReplacementPolicy: TerminatingOrFailed
      selector:
        matchLabels:
          batch.kubernetes.io/controller-uid: d1467243-cb4c-47d2-aec5-d6c09012b705
      suspend: false
      template:
        metadata:
          labels:
            batch.kubernetes.io/controller-uid: d1467243-cb4c-47d2-aec5-d6c09012b705
            batch.kubernetes.io/job-name: report-1769847600
            controller-uid: d1467243-cb4c-47d2-aec5-d6c09012b705
            job-name: report-1769847600
        spec:
          containers:
          - image: report:1
            imagePullPolicy: IfNotPresent
            name: report
            resources: {}
            terminationMessagePath: /dev/termination-log
            terminationMessagePolicy: File
          dnsPolicy: ClusterFirst
          restartPolicy: OnFailure
          schedulerName: default-scheduler
          securityContext: {}
          terminationGracePeriodSeconds: 30
    status: {}
  secrets: []
runs:
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - kubernetes: list jobs.batch default/
      labelSelector: batch.example.com/owner=b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
      name: read#jobs.batch default/ 514c6102
    requests: []
  - again: after 596s
    attempt: 1
    phase: reconcile
    requests: []
    statuses:
    - active: 0
  ends:
  - succeeded
  objects:
  - Added default/report
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - kubernetes: list jobs.batch default/
      labelSelector: batch.example.com/owner=b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
      name: read#jobs.batch default/ 514c6102
    requests: []
  - again: after 600s
    attempt: 1
    phase: reconcile
    requests:
    - body:
        apiVersion: batch/v1
        kind: Job
        metadata:
          labels:
            batch.example.com/owner: b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
          name: report-1769847000
          namespace: default
          ownerReferences:
          - apiVersion: batch.example.com/v2
            controller: true
            kind: CronJob
            name: report
            uid: b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
        spec:
          template:
            metadata: {}
            spec:
              containers:
              - image: report:1
                name: report
                resources: {}
              restartPolicy: OnFailure
        status: {}
      kubernetes: create jobs.batch default/report-1769847000
      name: start
    statuses:
    - active: 1
      lastScheduleTime: "2026-01-31T08:10:00Z"
  ends:
  - succeeded
  objects:
  - Resync default/report
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - kubernetes: list jobs.batch default/
      labelSelector: batch.example.com/owner=b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
      name: read#jobs.batch default/ 514c6102
    requests: []
  - again: after 600s
    attempt: 1
    phase: reconcile
    requests: []
    statuses:
    - active: 1
      lastScheduleTime: "2026-01-31T08:10:00Z"
  ends:
  - succeeded
  objects:
  - Resync default/report
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - kubernetes: list jobs.batch default/
      labelSelector: batch.example.com/owner=b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
      name: read#jobs.batch default/ 514c6102
    requests: []
  - again: after 85800s
    attempt: 1
    phase: reconcile
    requests: []
    statuses:
    - active: 1
      lastScheduleTime: "2026-01-31T08:10:00Z"
  ends:
  - succeeded
  objects:
  - Resync default/report
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - kubernetes: list jobs.batch default/
      labelSelector: batch.example.com/owner=b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
      name: read#jobs.batch default/ 514c6102
    requests: []
  - again: after 85488s
    attempt: 1
    phase: reconcile
    requests: []
    statuses:
    - active: 1
      lastScheduleTime: "2026-01-31T08:10:00Z"
  ends:
  - succeeded
  objects:
  - Added default/report
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - kubernetes: list jobs.batch default/
      labelSelector: batch.example.com/owner=b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
      name: read#jobs.batch default/ 514c6102
    requests: []
  - again: after 85484s
    attempt: 1
    phase: reconcile
    requests:
    - kubernetes: delete jobs.batch default/report-1769847000
      name: delete-report-1769847000
    - body:
        apiVersion: batch/v1
        kind: Job
        metadata:
          labels:
            batch.example.com/owner: b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
          name: report-1769847600
          namespace: default
          ownerReferences:
          - apiVersion: batch.example.com/v2
            controller: true
            kind: CronJob
            name: report
            uid: b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
        spec:
          template:
            metadata: {}
            spec:
              containers:
              - image: report:1
                name: report
                resources: {}
              restartPolicy: OnFailure
        status: {}
      kubernetes: create jobs.batch default/report-1769847600
      name: start
    statuses:
    - active: 1
      lastScheduleTime: "2026-01-31T08:20:00Z"
  ends:
  - succeeded
  objects:
  - Resync default/report
- calls:
  - again: at once
    attempt: 1
    phase: reconcile
    reads:
    - kubernetes: list jobs.batch default/
      labelSelector: batch.example.com/owner=b4d71bd5-8e98-42b8-917b-570bf5fa0fb9
      name: read#jobs.batch default/ 514c6102
    requests: []
  - again: after 85484s
    attempt: 1
    phase: reconcile
    requests: []
    statuses:
    - active: 1
      lastScheduleTime: "2026-01-31T08:20:00Z"
  ends:
  - succeeded
  objects:
  - Resync default/report
