global:
  registry: registry.example
replicas: 1
# A template for the heading of the page.
greeting: Welcome to {{ .Release.Name }}
# The password of the administrator. The chart generates one if this is empty.
password: ""
# The size of the volume claim, which outlives the release.
storage: 1Gi
# Generates a self-signed certificate.
tls: false
# Further objects of any kind.
extraObjects: []
cache:
  enabled: true
