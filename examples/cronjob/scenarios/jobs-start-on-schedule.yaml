description: A CronJob of v1 gets its defaults, starts Jobs in its time zone, and removes the finished ones
manifests: [../definition.yaml]
steps:
  - apply:
      apiVersion: batch.example.com/v1
      kind: CronJob
      metadata: {name: report, namespace: default}
      spec:
        schedule: "10,20 9 * * *"
        timeZone: Europe/Berlin
        concurrencyPolicy: Forbid
        historyLimit: 0
        jobTemplate: {spec: {template: {spec: {containers: [{name: report, image: "report:1"}]}}}}
  # The second Job waits for the first one.
  - wait: 25m
  - restart: {}
  - apply:
      apiVersion: batch/v1
      kind: Job
      metadata: {name: report-1769847000, namespace: default}
      status: {conditions: [{type: Complete, status: "True"}]}
expect:
  objects:
    - {apiVersion: batch/v1, kind: Job, metadata: {name: report-1769847600, namespace: default}}
    - apiVersion: batch.example.com/v2
      kind: CronJob
      metadata: {name: report, namespace: default}
      spec: {schedule: {cron: "10,20 9 * * *", timeZone: Europe/Berlin}, startingDeadlineSeconds: 3600}
      status: {active: 1, lastScheduleTime: "2026-01-31T08:20:00Z"}
