# The objects are named RELEASE-configurator, or RELEASE if it contains `configurator`. nameOverride replaces that word, and
# fullnameOverride the whole name. Neither changes a label. Stop the hosts before you rename the objects of a release.
nameOverride: ""
fullnameOverride: ""
# For the Pods and all other objects, except the CRDs. No label overrides app.kubernetes.io/name or app.kubernetes.io/instance.
commonLabels: {}
commonAnnotations: {}

image:
  repository: configurator
  # Defaults to the version of the chart.
  tag: ""
  # A digest such as sha256:… replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 2

# The number of shards that the replicas split the objects into. With 1, one replica works and the others stand by.
# With 0, every replica handles every object, so replicas must be 1. See docs/explanation/scale.md.
shards: 16

# The cluster store keeps the host's records and secrets in Secrets of the release's namespace. The hosts can then read and write all
# Secrets there, so give them a namespace of their own.
clusterStore:
  # null enables it with persistence, or with shards and no other store. Set true to keep it when you add etcd for handlers.
  enabled: null

# A volume for the keys that handlers write to the config store. It needs replicas: 1, and turns shards off. `helm uninstall` keeps it.
persistence:
  enabled: false
  size: 2Gi
  # Defaults to the cluster's default class.
  storageClass: ""
  # The name of a PersistentVolumeClaim to use instead of a new one.
  existingClaim: ""

# etcd as the config store. Without etcd or persistence, the keys of handlers stay in memory. Without the cluster store, etcd also holds
# the host's records.
etcd:
  endpoints: []
  prefix: configurator/
  # A Secret with ca.crt, tls.crt and tls.key, as cert-manager writes it.
  tlsSecret: ""

# Tables and fields of the settings file that no other value sets. docs/reference/settings.md lists all of them. For example:
#   log: info,configurator=debug
#   vault: {addresses: ["https://vault.vault.svc:8200"], auth: {method: kubernetes, role: configurator}}
settings:
  # These must add up to less than resources.limits.memory. See docs/reference/program.md for the formula.
  guest_memory: 256Mi
  response_memory: 128Mi
  read_cache_memory: 128Mi
  parallel_compilations: 2
  compile_memory: 640Mi

# The host's policy, which limits all Configurators. If it is empty, the host has no policy. docs/reference/program.md describes the fields. For example:
#   modules: {registries: [ghcr.io/team/*], source: false}
policy: {}

# With a volume, the host records the runs of all Configurators, except those with `spec.record: false`. The volume must be larger than
# settings.max_recordings_size, which defaults to 1Gi. Replicas must not share it. For example:
#   volume: {emptyDir: {sizeLimit: 2Gi}}
recordings:
  volume: {}

# Modules from a registry need nothing here. For `spec.module.file`, put the files in this optional ConfigMap, or in any other volume.
#   kubectl create configmap configurator-modules --from-file=pod_config.wasm
modules:
  configMap: configurator-modules
  volume: {}

# The cache for compiled modules and copies of modules. A new Pod works without it. A volume other than the default needs at least 2.5Gi.
cache:
  volume: {}

# The permissions that the Configurators need. This command prints them:
#   configurator rbac --output values --namespace NAMESPACE --filename configurators/pod-config
# Pass all Configurators at once. With --separate, the command prints a key rbac:for:NAME for each, and the chart adds up these keys.
rbac:
  # Creates the roles. With the cluster store, they include the host's own permissions. If false, apply the output of
  # `configurator rbac` yourself, with --cluster-store for that store.
  create: true
  # Cluster-wide rules.
  cluster: []
  # Cluster-wide rules with which the host removes its finalizers in a namespace that is being deleted.
  finalizers: []
  # Rules for each namespace, by name.
  namespaces: {}
  # Rules of the ServiceAccounts that Configurators act as, by namespace, then by name.
  serviceAccounts: {}

serviceAccount:
  create: true
  name: ""
  labels: {}
  annotations: {}

# The Service of the metrics.
service:
  labels: {}
  annotations: {}
metrics:
  port: 9090
serviceMonitor:
  # Requires the Prometheus Operator.
  enabled: false
  interval: 30s
  labels: {}
# Alerts. Requires the Prometheus Operator. See docs/how-to/monitor.md.
prometheusRule:
  enabled: false
  labels: {}
  # The names of alerts to omit.
  disabled: []
  # The URL of your copy of docs/how-to/runbook.md.
  runbookUrl: ""
  # The scrape job. Defaults to that of the ServiceMonitor.
  job: ""
# A ConfigMap for Grafana's dashboard sidecar.
grafanaDashboard:
  enabled: false
  # Defaults to {grafana_dashboard: "1"}.
  labels: {}
  # Defaults to the namespace of the release.
  namespace: ""

# Lets Configurators validate, default and convert their kinds. See docs/how-to/webhooks.md.
webhooks:
  enabled: false
  port: 9443
  # A cert-manager issuer with a CA, such as {kind: ClusterIssuer, name: ca}. If empty, the hosts issue and rotate their own certificate.
  issuerRef: {}
  # The peers that the NetworkPolicy lets reach the port. Narrow this to the addresses of the API servers. null admits all, and [] nobody.
  from: null

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

networkPolicy:
  enabled: true
  # The peers that may read metrics. An empty list admits nobody.
  metricsFrom:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  # The TCP ports that the host may reach at any address: the Kubernetes API, etcd and Vault. An empty list leaves only DNS and extraEgress.
  egressPorts: [443, 6443, 2379, 8200]
  # The resolvers besides the cluster's DNS Pods, such as an ipBlock for NodeLocal DNSCache. null allows port 53 at any address, unless
  # egressPorts is empty.
  dnsTo: null
  # Additional egress rules, such as for the hosts of the http sink. Kubernetes reads an empty `to` or `ports` in a rule as "all".
  extraEgress: []

resources:
  requests:
    cpu: 100m
    memory: 256Mi
  limits:
    memory: 2Gi

# Fields of the Pod's securityContext, in addition to runAsNonRoot, fsGroupChangePolicy and seccompProfile.
# OpenShift assigns the IDs itself, so set each of the three to null there.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
# Fields of the container's securityContext. By default, it has a read-only root and no privileges.
securityContext: {}

nodeSelector: {}
tolerations: []
# Overrides the default anti-affinity, which keeps replicas apart.
affinity: {}
# An item needs only topologyKey. The defaults are the Pods of the release, maxSkew: 1 and whenUnsatisfiable: ScheduleAnyway.
topologySpreadConstraints: []
priorityClassName: ""
runtimeClassName: ""
schedulerName: ""
podLabels: {}
podAnnotations: {}

# Opens metrics.port and webhooks.port on the node, so each replica needs its own node. See deploy/README.md.
hostNetwork: false
# With hostNetwork, the default is ClusterFirstWithHostNet.
dnsPolicy: ""
dnsConfig: {}
hostAliases: []

deploymentAnnotations: {}
# Overrides the Deployment's strategy. It needs shards.
strategy: {}
revisionHistoryLimit: null
minReadySeconds: null

# Use these to pass the credentials of stores, such as CONFIGURATOR_ETCD__PASSWORD or a file that a setting names.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
