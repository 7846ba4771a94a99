apiVersion: batch.example.com/v1
kind: CronJob
metadata: {name: report, namespace: default}
spec:
  schedule: "30 9 * * *"
  timeZone: Europe/Berlin
  jobTemplate:
    spec: {template: {spec: {containers: [{name: report, image: "busybox:1.37", command: [date]}]}}}
