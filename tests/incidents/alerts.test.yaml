# For `promtool test rules`. Each alert fires for one series, and stays silent for the others and at another time.
rule_files: [../../deploy/helm/configurator/files/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="configurator", instance="a"}', values: 0+0x90}
      - {series: 'up{job="configurator", instance="b"}', values: 1+0x20 0+0x70}
    alert_rule_test:
      - {alertname: ConfiguratorDown, eval_time: 20m, exp_alerts: []}
      - alertname: ConfiguratorDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Prometheus reaches no host."}
  - interval: 1m
    input_series:
      - {series: 'configurator_sink_parked{job="configurator", sink="secretstore"}', values: 1+0x90}
      - {series: 'configurator_sink_parked{job="configurator", sink="kubernetes"}', values: 1 1 0+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorSinkParked, eval_time: 4m, exp_alerts: []}
      - alertname: ConfiguratorSinkParked
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, sink: secretstore}
            exp_annotations: {summary: "A server of the sink secretstore is unavailable, and runs wait for it."}
  - interval: 1m
    input_series:
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="bad", type="Ready", status="False", reason="ModuleNotFound"}', values: 1+0x90}
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="suspended", type="Ready", status="False", reason="Suspended"}', values: 1+0x90}
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="good", type="Ready", status="True", reason="Running"}', values: 1+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorNotReady, eval_time: 14m, exp_alerts: []}
      - alertname: ConfiguratorNotReady
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "The Configurator shop/bad is not ready."}
  - interval: 1m
    input_series:
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="bad", type="Permitted", status="False", reason="PermissionsDenied"}', values: 1+0x90}
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="good", type="Permitted", status="Unknown", reason="Checking"}', values: 1+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorPermissionsDenied, eval_time: 9m, exp_alerts: []}
      - alertname: ConfiguratorPermissionsDenied
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "The Configurator shop/bad lacks permissions."}
  - interval: 1m
    input_series:
      - {series: 'configurator_objects{job="configurator", configurator_namespace="shop", configurator="bad", state="failed"}', values: 2+0x90}
      - {series: 'configurator_objects{job="configurator", configurator_namespace="shop", configurator="good", state="failed"}', values: 0+0x90}
      - {series: 'configurator_objects{job="configurator", configurator_namespace="shop", configurator="good", state="existing"}', values: 9+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorObjectsFailed, eval_time: 14m, exp_alerts: []}
      - alertname: ConfiguratorObjectsFailed
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "Objects of shop/bad have failed permanently."}
  - interval: 1m
    input_series:
      - {series: 'configurator_objects{job="configurator", configurator_namespace="shop", configurator="bad", state="queued"}', values: 0+10x90}
      - {series: 'configurator_objects{job="configurator", configurator_namespace="shop", configurator="draining", state="queued"}', values: 9000-10x90}
      - {series: 'configurator_objects{job="configurator", configurator_namespace="shop", configurator="suspended", state="queued"}', values: 0+10x90}
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="suspended", type="Ready", status="False", reason="Suspended"}', values: 1+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorQueueGrowing, eval_time: 30m, exp_alerts: []}
      - alertname: ConfiguratorQueueGrowing
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "Objects of shop/bad arrive faster than the hosts process them."}
  - interval: 1m
    input_series:
      - {series: 'configurator_calls_total{job="configurator", configurator_namespace="shop", configurator="bad", outcome="trap"}', values: 0+1x90}
      - {series: 'configurator_calls_total{job="configurator", configurator_namespace="shop", configurator="bad", outcome="ok"}', values: 0+9x90}
      - {series: 'configurator_calls_total{job="configurator", configurator_namespace="shop", configurator="good", outcome="trap"}', values: 0+1x90}
      - {series: 'configurator_calls_total{job="configurator", configurator_namespace="shop", configurator="good", outcome="error"}', values: 0+99x90}
    alert_rule_test:
      - {alertname: ConfiguratorCallFaults, eval_time: 14m, exp_alerts: []}
      - alertname: ConfiguratorCallFaults
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "More than 5% of the calls of shop/bad crash or exceed a limit."}
  - interval: 1m
    input_series:
      - {series: 'configurator_looping_objects{job="configurator", configurator_namespace="shop", configurator="bad"}', values: 1+0x90}
      - {series: 'configurator_looping_objects{job="configurator", configurator_namespace="shop", configurator="good"}', values: 0+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorHotLoop, eval_time: 14m, exp_alerts: []}
      - alertname: ConfiguratorHotLoop
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "Runs of shop/bad keep changing their own objects."}
  - interval: 1m
    input_series:
      - {series: 'configurator_waiting_oldest_seconds{job="configurator", configurator_namespace="shop", configurator="bad", on="approval"}', values: 0+60x90}
      - {series: 'configurator_waiting_oldest_seconds{job="configurator", configurator_namespace="shop", configurator="good", on="timer"}', values: 0+60x90}
    alert_rule_test:
      - {alertname: ConfiguratorWaitingForPerson, eval_time: 59m, exp_alerts: []}
      - alertname: ConfiguratorWaitingForPerson
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: info, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "An object of shop/bad has waited an hour for someone to approve or resume it."}
  - interval: 1m
    input_series:
      - {series: 'configurator_waiting_oldest_seconds{job="configurator", configurator_namespace="shop", configurator="bad", on="unknown_outcome"}', values: 0+0x10 0+60x9}
      - {series: 'configurator_waiting_oldest_seconds{job="configurator", configurator_namespace="shop", configurator="good", on="resume"}', values: 0+60x90}
    alert_rule_test:
      - {alertname: ConfiguratorOutcomeUnknown, eval_time: 10m, exp_alerts: []}
      - alertname: ConfiguratorOutcomeUnknown
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "A step of shop/bad may or may not have taken effect."}
  - interval: 1m
    input_series:
      - {series: 'configurator_module_swaps_total{job="configurator", configurator_namespace="shop", configurator="bad", outcome="rolled_back"}', values: 0+0x10 1+0x90}
      - {series: 'configurator_module_swaps_total{job="configurator", configurator_namespace="shop", configurator="good", outcome="swapped"}', values: 0+1x90}
    alert_rule_test:
      - {alertname: ConfiguratorCanaryRolledBack, eval_time: 80m, exp_alerts: []}
      - alertname: ConfiguratorCanaryRolledBack
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "The hosts rolled back a new module of shop/bad."}
  - interval: 1m
    input_series:
      - {series: 'configurator_shards_lost_total{job="configurator", instance="a"}', values: 0+0x10 1+0x90}
      - {series: 'configurator_shards_lost_total{job="configurator", instance="b"}', values: 3+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorShardLost, eval_time: 30m, exp_alerts: []}
      - alertname: ConfiguratorShardLost
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "The host a lost a shard."}
  - interval: 1m
    input_series:
      - {series: 'configurator_recordings_failed_total{job="configurator", instance="a"}', values: 0+0x10 1+0x90}
      - {series: 'configurator_recordings_failed_total{job="configurator", instance="b"}', values: 3+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorRecordingsDropped, eval_time: 30m, exp_alerts: []}
      - alertname: ConfiguratorRecordingsDropped
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: info, instance: a}
            exp_annotations: {summary: "The host a could not write recordings."}
  - interval: 1m
    input_series:
      - {series: 'configurator_events_dropped_total{job="configurator", instance="a"}', values: 0+0x10 1+0x90}
      - {series: 'configurator_events_dropped_total{job="configurator", instance="b"}', values: 3+0x90}
    alert_rule_test:
      - {alertname: ConfiguratorEventsDropped, eval_time: 30m, exp_alerts: []}
      - alertname: ConfiguratorEventsDropped
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: info, instance: a}
            exp_annotations: {summary: "The host a dropped Events."}
  - interval: 1m
    input_series:
      - {series: 'configurator_objects_restored{job="configurator", configurator_namespace="shop", configurator="bad"}', values: 1+0x90}
    alert_rule_test:
      - alertname: ConfiguratorObjectsRestored
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "Restored objects of shop/bad wait for their state."}
  - interval: 1m
    input_series:
      - {series: 'configurator_partitions{job="configurator", state="held"}', values: 1+0x90}
    alert_rule_test:
      - alertname: ConfiguratorPartitionHeld
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "A namespace or a partition waits after a restore."}
  - interval: 1m
    input_series:
      - {series: 'configurator_partitions{job="configurator", state="expiring"}', values: 1+0x90}
    alert_rule_test:
      - alertname: ConfiguratorPartitionExpiring
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The hosts will delete the keys and secrets of a missing Namespace."}
  - interval: 1m
    input_series:
      - {series: 'configurator_state_key_at_risk{job="configurator"}', values: 1+0x90}
    alert_rule_test:
      - alertname: ConfiguratorStateKeyAtRisk
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "The secret store lacks the state key that the hosts use."}
  - interval: 1m
    input_series:
      - {series: 'configurator_shards_configured{job="configurator", instance="a"}', values: 16+0x200}
      - {series: 'configurator_shards_configured{job="configurator", instance="b"}', values: 32+0x200}
      - {series: 'configurator_shards{job="configurator", instance="a"}', values: 16+0x20 8+0x80 0+0x100}
      - {series: 'configurator_shards{job="configurator", instance="b"}', values: 0+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorShardsUnheld, eval_time: 20m, exp_alerts: []}
      - alertname: ConfiguratorShardsUnheld
        eval_time: 1h
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Some shards have no holder, so nothing reconciles their objects."}
      - alertname: ConfiguratorShardsUnheld
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "Some shards have no holder, so nothing reconciles their objects."}
  - interval: 1m
    input_series:
      - {series: 'configurator_host_problem{job="configurator", instance="a", reason="LeasesForbidden"}', values: 1+0x200}
      - {series: 'configurator_host_problem{job="configurator", instance="b", reason="ShardCountDiffers"}', values: 1 1 0+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorHostImpaired, eval_time: 4m, exp_alerts: []}
      - alertname: ConfiguratorHostImpaired
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, reason: LeasesForbidden}
            exp_annotations: {summary: "The host a cannot do its share of the work (LeasesForbidden)."}
  - interval: 1m
    input_series:
      - {series: 'configurator_api_unavailable{job="configurator", instance="a", reason="Unauthorized"}', values: 1+0x200}
      - {series: 'configurator_api_unavailable{job="configurator", instance="a", reason="Unreachable"}', values: 0+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorApiUnavailable, eval_time: 4m, exp_alerts: []}
      - alertname: ConfiguratorApiUnavailable
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, reason: Unauthorized}
            exp_annotations: {summary: "The host a cannot use the API server (Unauthorized)."}
  - interval: 1m
    input_series:
      - {series: 'configurator_start_blocked{job="configurator", instance="a"}', values: 1+0x200}
      - {series: 'configurator_start_blocked{job="configurator", instance="b"}', values: 1 0+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorHostNotStarted, eval_time: 4m, exp_alerts: []}
      - alertname: ConfiguratorHostNotStarted
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "The host a waits for the cluster, and has not started."}
  - interval: 1m
    input_series:
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="bad", type="Ready", status="False", reason="PolicyDenied"}', values: 1+0x200}
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="good", type="Ready", status="False", reason="Suspended"}', values: 1+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorBlocked, eval_time: 4m, exp_alerts: []}
      - alertname: ConfiguratorBlocked
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad, reason: PolicyDenied}
            exp_annotations: {summary: "The Configurator shop/bad cannot work (PolicyDenied)."}
  - interval: 1m
    input_series:
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="bad", type="SourceAvailable", status="False", reason="SourceUnavailable"}', values: 1+0x200}
      - {series: 'configurator_condition{job="configurator", configurator_namespace="shop", configurator="good", type="Degraded", status="False", reason="AsExpected"}', values: 1+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorDependencyFailing, eval_time: 9m, exp_alerts: []}
      - alertname: ConfiguratorDependencyFailing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad, type: SourceAvailable, reason: SourceUnavailable}
            exp_annotations: {summary: "The condition SourceAvailable of shop/bad is false (SourceUnavailable)."}
  - interval: 1m
    input_series:
      - {series: 'configurator_webhook_broken{job="configurator", configurator_namespace="shop", configurator="bad", reason="CertificateInvalid"}', values: 1+0x200}
      - {series: 'configurator_webhook_broken{job="configurator", configurator_namespace="shop", configurator="bad", reason="RegistrationFailed"}', values: 0+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorWebhookBroken, eval_time: 4m, exp_alerts: []}
      - alertname: ConfiguratorWebhookBroken
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, configurator_namespace: shop, configurator: bad, reason: CertificateInvalid}
            exp_annotations: {summary: "The API server cannot call the webhooks of shop/bad (CertificateInvalid)."}
  - interval: 1m
    input_series:
      - {series: 'configurator_webhook_reviews_total{job="configurator", configurator_namespace="shop", configurator="bad", webhook="validate", outcome="failed"}', values: 0+1x200}
      - {series: 'configurator_webhook_reviews_total{job="configurator", configurator_namespace="shop", configurator="bad", webhook="validate", outcome="allowed"}', values: 0+9x200}
      - {series: 'configurator_webhook_reviews_total{job="configurator", configurator_namespace="shop", configurator="good", webhook="validate", outcome="denied"}', values: 0+9x200}
    alert_rule_test:
      - {alertname: ConfiguratorWebhookFailing, eval_time: 9m, exp_alerts: []}
      - alertname: ConfiguratorWebhookFailing
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad, webhook: validate}
            exp_annotations: {summary: "More than 5% of the calls of the webhook validate of shop/bad fail."}
  - interval: 1m
    input_series:
      - {series: 'configurator_webhook_certificate_expiry_timestamp_seconds{job="configurator", configurator_namespace="shop", configurator="bad"}', values: 608400+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorCertificateExpiring, eval_time: 60m, exp_alerts: []}
      - alertname: ConfiguratorCertificateExpiring
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The certificate of the webhooks has less than 7 days left."}
  - interval: 1m
    input_series:
      - {series: 'configurator_set_unready_since_seconds{job="configurator", configurator_namespace="shop", configurator="bad"}', values: 60+0x200}
      - {series: 'configurator_set_unready_since_seconds{job="configurator", configurator_namespace="shop", configurator="good"}', values: 0+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorSetUnready, eval_time: 30m, exp_alerts: []}
      - alertname: ConfiguratorSetUnready
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "A desired set of shop/bad has not been ready for 30 minutes."}
  - interval: 1m
    input_series:
      - {series: 'configurator_objects{job="configurator", configurator_namespace="shop", configurator="bad", state="delayed"}', values: 1+0x170 0 1+0x30}
      - {series: 'configurator_objects{job="configurator", configurator_namespace="shop", configurator="good", state="delayed"}', values: 0+0x200}
    alert_rule_test:
      - {alertname: ConfiguratorObjectsDelayed, eval_time: 14m, exp_alerts: []}
      - alertname: ConfiguratorObjectsDelayed
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: warning, configurator_namespace: shop, configurator: bad}
            exp_annotations: {summary: "A quota or another temporary refusal delays objects of shop/bad."}
