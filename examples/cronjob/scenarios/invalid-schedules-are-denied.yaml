description: The validating webhook checks the schedule in both versions
manifests: [../definition.yaml]
steps:
  - denied:
      message: matches no date
      apply:
        apiVersion: batch.example.com/v1
        kind: CronJob
        metadata: {name: report, namespace: default}
        spec: {schedule: "0 0 30 2 *", jobTemplate: {}}
  - denied:
      message: Europe/Atlantis
      apply:
        apiVersion: batch.example.com/v2
        kind: CronJob
        metadata: {name: report, namespace: default}
        spec: {schedule: {cron: "@daily", timeZone: Europe/Atlantis}, jobTemplate: {}}
