# One Configurator for each provider. Keep the one that you use, and put in your own zone and identity.
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: dns-route53}
spec:
  watch: {apiVersion: v1, kind: Service, labelSelector: {matchLabels: {example.com/dns: route53}}, fields: [.status.loadBalancer], resyncPeriod: 1h}
  module: {file: handler.py}
  reads: []
  deletion: {phases: [{name: cleanup}]}
  parameters: {provider: route53, domain: aws.example.com, owner: main-cluster}
  endpoints:
    - name: route53
      url: https://route53.amazonaws.com/2013-04-01/hostedzone/Z0123456789
      sigv4: {region: us-east-1, service: route53, webIdentity: {serviceAccount: {namespace: default, name: dns}}}
      rateLimit: {requests: 4, per: 1s}
  capabilities:
    http: [{hosts: [route53.amazonaws.com, sts.us-east-1.amazonaws.com], methods: [GET, POST]}]
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: dns-google}
spec:
  watch: {apiVersion: v1, kind: Service, labelSelector: {matchLabels: {example.com/dns: google}}, fields: [.status.loadBalancer], resyncPeriod: 1h}
  module: {file: handler.py}
  reads: []
  deletion: {phases: [{name: cleanup}]}
  parameters: {provider: google, domain: google.example.com, owner: main-cluster}
  endpoints:
    - name: google
      url: https://dns.googleapis.com/dns/v1/projects/platform/managedZones/services
      google: {serviceAccount: {namespace: default, name: dns}, gke: {project: platform, location: europe-west1, cluster: main}}
  capabilities:
    http: [{hosts: [dns.googleapis.com, sts.googleapis.com, iamcredentials.googleapis.com], methods: [GET, POST]}]
---
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: dns-azure}
spec:
  watch: {apiVersion: v1, kind: Service, labelSelector: {matchLabels: {example.com/dns: azure}}, fields: [.status.loadBalancer], resyncPeriod: 1h}
  module: {file: handler.py}
  reads: []
  deletion: {phases: [{name: cleanup}]}
  parameters: {provider: azure, owner: main-cluster}
  endpoints:
    - name: azure
      url: https://management.azure.com/subscriptions/SUBSCRIPTION/resourceGroups/dns/providers/Microsoft.Network/dnsZones/azure.example.com
      azure: {serviceAccount: {namespace: default, name: dns}, scope: https://management.azure.com/.default}
  capabilities:
    http: [{hosts: [management.azure.com], methods: [GET, PUT, DELETE]}, {hosts: [login.microsoftonline.com], methods: [POST]}]
