# A rule file for Prometheus. docs/how-to/runbook.md has an entry for each alert.
# The chart replaces the job with the job and the namespace of its release.
groups:
  - name: configurator
    rules:
      - alert: ConfiguratorDown
        expr: >-
          (sum(up{job="configurator"}) or vector(0)) < 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus reaches no host.
      - alert: ConfiguratorSinkParked
        expr: >-
          max by (sink) (configurator_sink_parked{job="configurator"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A server of the sink {{ $labels.sink }} is unavailable, and runs wait for it.
      - alert: ConfiguratorShardsUnheld
        expr: >-
          (max(configurator_shards_configured{job="configurator"} and configurator_shards{job="configurator"} > 0) or max(configurator_shards_configured{job="configurator"})) - sum(configurator_shards{job="configurator"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Some shards have no holder, so nothing reconciles their objects.
      - alert: ConfiguratorHostImpaired
        expr: >-
          max by (instance, reason) (max_over_time(configurator_host_problem{job="configurator"}[1m])) > 0
        for: 5m
        labels:
          # One tenant's Configurator without its roles must page nobody.
          severity: '{{ if eq $labels.reason "StatusNotWritten" }}warning{{ else }}critical{{ end }}'
        annotations:
          summary: The host {{ $labels.instance }} cannot do its share of the work ({{ $labels.reason }}).
      - alert: ConfiguratorApiUnavailable
        expr: >-
          max by (instance, reason) (configurator_api_unavailable{job="configurator"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The host {{ $labels.instance }} cannot use the API server ({{ $labels.reason }}).
      - alert: ConfiguratorHostNotStarted
        expr: >-
          max by (instance) (configurator_start_blocked{job="configurator"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The host {{ $labels.instance }} waits for the cluster, and has not started.
      - alert: ConfiguratorBlocked
        expr: >-
          max by (configurator_namespace, configurator, reason) (configurator_condition{job="configurator", type="Ready", status="False", reason!~"Suspended|RunningPrevious|RolloutHeld|RolloutHalted"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The Configurator {{ $labels.configurator_namespace }}/{{ $labels.configurator }} cannot work ({{ $labels.reason }}).
      - alert: ConfiguratorDependencyFailing
        expr: >-
          max by (configurator_namespace, configurator, type, reason) (configurator_condition{job="configurator", status="False", reason!="RolledBack",
          type=~"ModuleLoaded|Watching|StoresAvailable|ServersAvailable|SourceAvailable|WebhooksReady|StateKeyIntact|RevisionStored|HostsHealthy"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The condition {{ $labels.type }} of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} is false ({{ $labels.reason }}).
      - alert: ConfiguratorWebhookBroken
        expr: >-
          max by (configurator_namespace, configurator, reason) (configurator_webhook_broken{job="configurator"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The API server cannot call the webhooks of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} ({{ $labels.reason }}).
      - alert: ConfiguratorWebhookFailing
        expr: >-
          sum by (configurator_namespace, configurator, webhook) (rate(configurator_webhook_reviews_total{job="configurator", outcome="failed"}[10m]))
          / sum by (configurator_namespace, configurator, webhook) (rate(configurator_webhook_reviews_total{job="configurator"}[10m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: More than 5% of the calls of the webhook {{ $labels.webhook }} of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} fail.
      - alert: ConfiguratorCertificateExpiring
        expr: >-
          (min(configurator_webhook_certificate_expiry_timestamp_seconds{job="configurator"}) - time()) / 86400 < 7
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The certificate of the webhooks has less than 7 days left.
      - alert: ConfiguratorSetUnready
        expr: >-
          time() - min by (configurator_namespace, configurator) (configurator_set_unready_since_seconds{job="configurator"} > 0) > 1800
        labels: {severity: warning}
        annotations:
          summary: A desired set of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} has not been ready for 30 minutes.
      - alert: ConfiguratorObjectsDelayed
        expr: >-
          sum by (configurator_namespace, configurator) (max_over_time(configurator_objects{job="configurator", state="delayed"}[2m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A quota or another temporary refusal delays objects of {{ $labels.configurator_namespace }}/{{ $labels.configurator }}.
      - alert: ConfiguratorNotReady
        expr: >-
          max by (configurator_namespace, configurator) (configurator_condition{job="configurator", type="Ready", status!="True", reason!="Suspended"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The Configurator {{ $labels.configurator_namespace }}/{{ $labels.configurator }} is not ready.
      - alert: ConfiguratorPermissionsDenied
        expr: >-
          max by (configurator_namespace, configurator) (configurator_condition{job="configurator", type="Permitted", status="False"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The Configurator {{ $labels.configurator_namespace }}/{{ $labels.configurator }} lacks permissions.
      - alert: ConfiguratorObjectsFailed
        expr: >-
          sum by (configurator_namespace, configurator) (configurator_objects{job="configurator", state="failed"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Objects of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} have failed permanently.
      - alert: ConfiguratorObjectsRestored
        expr: >-
          sum by (configurator_namespace, configurator) (configurator_objects_restored{job="configurator"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Restored objects of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} wait for their state.
      - alert: ConfiguratorPartitionHeld
        expr: >-
          max(configurator_partitions{job="configurator", state=~"held|unclaimed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A namespace or a partition waits after a restore.
      - alert: ConfiguratorPartitionExpiring
        expr: >-
          max(configurator_partitions{job="configurator", state="expiring"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The hosts will delete the keys and secrets of a missing Namespace.
      - alert: ConfiguratorStateKeyAtRisk
        expr: >-
          max(configurator_state_key_at_risk{job="configurator"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The secret store lacks the state key that the hosts use.
      - alert: ConfiguratorQueueGrowing
        expr: >-
          (sum by (configurator_namespace, configurator) (delta(configurator_objects{job="configurator", state="queued"}[15m]))
          unless on (configurator_namespace, configurator) configurator_condition{job="configurator", type="Ready", reason="Suspended"}) > 50
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Objects of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} arrive faster than the hosts process them.
      - alert: ConfiguratorCallFaults
        expr: >-
          sum by (configurator_namespace, configurator) (rate(configurator_calls_total{job="configurator", outcome!~"ok|error"}[10m]))
          / sum by (configurator_namespace, configurator) (rate(configurator_calls_total{job="configurator"}[10m])) > 0.05
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: More than 5% of the calls of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} crash or exceed a limit.
      - alert: ConfiguratorHotLoop
        expr: >-
          sum by (configurator_namespace, configurator) (configurator_looping_objects{job="configurator"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Runs of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} keep changing their own objects.
      - alert: ConfiguratorWaitingForPerson
        expr: >-
          max by (configurator_namespace, configurator) (configurator_waiting_oldest_seconds{job="configurator", on=~"approval|resume"}) > 3600
        labels: {severity: info}
        annotations:
          summary: An object of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} has waited an hour for someone to approve or resume it.
      - alert: ConfiguratorOutcomeUnknown
        expr: >-
          max by (configurator_namespace, configurator) (configurator_waiting_oldest_seconds{job="configurator", on="unknown_outcome"}) > 0
        labels: {severity: warning}
        annotations:
          summary: A step of {{ $labels.configurator_namespace }}/{{ $labels.configurator }} may or may not have taken effect.
      - alert: ConfiguratorCanaryRolledBack
        expr: >-
          sum by (configurator_namespace, configurator) (increase(configurator_module_swaps_total{job="configurator", outcome="rolled_back"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: The hosts rolled back a new module of {{ $labels.configurator_namespace }}/{{ $labels.configurator }}.
      - alert: ConfiguratorShardLost
        expr: >-
          sum by (instance) (increase(configurator_shards_lost_total{job="configurator"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: The host {{ $labels.instance }} lost a shard.
      - alert: ConfiguratorRecordingsDropped
        expr: >-
          sum by (instance) (increase(configurator_recordings_failed_total{job="configurator"}[15m])) > 0
        labels: {severity: info}
        annotations:
          summary: The host {{ $labels.instance }} could not write recordings.
      - alert: ConfiguratorEventsDropped
        expr: >-
          sum by (instance) (increase(configurator_events_dropped_total{job="configurator"}[15m])) > 0
        labels: {severity: info}
        annotations:
          summary: The host {{ $labels.instance }} dropped Events.
