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
