//! Behavior that depends on time or on annotations, for which the real cluster of the tests has no counterpart.

use std::time::Duration;

use anyhow::Result;
use configurator_host::objects::text;
use configurator_tests::workloads;
use expect_test::{Expect, expect};
use serde_json::{Value, json};

use crate::case::Step;
use crate::{mirror, summary};

const SCHEDULED: &str = "batch.kubernetes.io/cronjob-scheduled-timestamp";

/// Creates an object, and shows the objects of one kind at these seconds.
async fn check(step: Value, kind: &str, seconds: &[u64], expected: Expect) -> Result<()> {
    let world = workloads::simulated().await?;
    let mirror = mirror::start(&world.client).await?;
    let start = tokio::time::Instant::now();
    serde_json::from_value::<Step>(step)?
        .perform(&world.client, "default")
        .await?;
    let mut lines = String::new();
    for second in seconds {
        tokio::time::sleep_until(start + Duration::from_secs(*second)).await;
        for (_, object) in mirror.borrow()["default"]
            .objects
            .iter()
            .filter(|(key, _)| key.0 == kind)
        {
            let details = match object.pointer("/status/containerStatuses/0") {
                Some(status) => format!(
                    "restarts={} {}",
                    status["restartCount"],
                    text(status, "/state/waiting/reason")
                ),
                None => object["metadata"]["annotations"][SCHEDULED]
                    .as_str()
                    .unwrap_or_default()
                    .to_owned(),
            };
            lines += format!("{second}s: {} {details}", summary::line(kind, object)).trim_end();
            lines += "\n";
        }
    }
    expected.assert_eq(&lines);
    Ok(())
}

fn annotated(annotations: &[(&str, &str)]) -> Value {
    let annotations = annotations
        .iter()
        .map(|(key, value)| (format!("workloads.configurator.dev/{key}"), *value));
    json!({"metadata": {"annotations": Value::from_iter(annotations)}})
}

fn pod(annotations: &[(&str, &str)]) -> Value {
    json!({"do": "create Pod", "with": annotated(annotations)})
}

fn cron_job(policy: &str, run_time: &str) -> Value {
    let job = json!({"spec": {"template": annotated(&[("exit-after", run_time)])}});
    json!({"do": "create CronJob", "spec": {"concurrencyPolicy": policy, "successfulJobsHistoryLimit": 1, "jobTemplate": job}})
}

#[tokio::test(start_paused = true)]
async fn a_pod_becomes_ready_after_its_delay() -> Result<()> {
    let step = pod(&[("ready-after", "1m"), ("restarts", "2")]);
    check(
        step,
        "Pod",
        &[58, 62],
        expect![[r#"
        58s: Pod web v1 Running restarts=2
        62s: Pod web v1 Running Ready=True restarts=2
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_pod_hangs() -> Result<()> {
    let step = pod(&[("behavior", "hang")]);
    check(
        step,
        "Pod",
        &[600],
        expect![[r#"
        600s: Pod web v1 Pending restarts=0 ContainerCreating
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_pod_stays_unready() -> Result<()> {
    let step = pod(&[("behavior", "unready")]);
    check(
        step,
        "Pod",
        &[600],
        expect![[r#"
        600s: Pod web v1 Running restarts=0
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_failing_pod_restarts_with_backoff() -> Result<()> {
    let step = pod(&[("behavior", "fail"), ("exit-after", "5s")]);
    check(
        step,
        "Pod",
        &[2, 8, 18, 38],
        expect![[r#"
        2s: Pod web v1 Running Ready=True restarts=0
        8s: Pod web v1 Running restarts=0 CrashLoopBackOff
        18s: Pod web v1 Running restarts=1 CrashLoopBackOff
        38s: Pod web v1 Running restarts=2 CrashLoopBackOff
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_pod_with_an_invalid_annotation_does_not_start() -> Result<()> {
    let step = pod(&[("behavior", "explode")]);
    check(
        step,
        "Pod",
        &[10],
        expect![[r#"
        10s: Pod web v1 Pending
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_pod_on_a_missing_node_waits_and_is_deleted() -> Result<()> {
    let step = json!({"do": "create Pod", "spec": {"nodeName": "nowhere"}});
    check(
        step,
        "Pod",
        &[10, 45],
        expect![[r#"
        10s: Pod web v1 Pending
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_readiness_gate_keeps_a_pod_unready() -> Result<()> {
    let step = json!({"do": "create Pod", "spec": {"readinessGates": [{"conditionType": "example.com/open"}]}});
    check(
        step,
        "Pod",
        &[10],
        expect![[r#"
        10s: Pod web v1 Running restarts=0
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_job_retries_with_backoff_up_to_its_limit() -> Result<()> {
    let step = json!({"do": "create Job", "spec": {"backoffLimit": 2, "template": annotated(&[("behavior", "fail")])}});
    check(
        step,
        "Job",
        &[5, 15, 25, 35],
        expect![[r#"
        5s: Job failed=1
        15s: Job failed=2
        25s: Job failed=2
        35s: Job failed=3 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn restarts_count_towards_the_limit_of_a_job() -> Result<()> {
    let step = json!({
        "do": "create Job", "pod": {"restartPolicy": "OnFailure"},
        "spec": {"backoffLimit": 2, "template": annotated(&[("behavior", "fail")])},
    });
    check(
        step,
        "Job",
        &[25, 35],
        expect![[r#"
        25s: Job active=1
        35s: Job failed=1 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_cron_job_overlaps_its_jobs_and_limits_their_history() -> Result<()> {
    let step = cron_job("Allow", "90s");
    check(step, "Job", &[50, 250], expect![[r#"
        250s: Job of CronJob succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached 2026-01-01T00:02:00Z
        250s: Job of CronJob active=1 ready=1 2026-01-01T00:03:00Z
        250s: Job of CronJob active=1 ready=1 2026-01-01T00:04:00Z
    "#]]).await
}

#[tokio::test(start_paused = true)]
async fn a_cron_job_replaces_its_job() -> Result<()> {
    let step = cron_job("Replace", "1h");
    check(
        step,
        "Job",
        &[250],
        expect![[r#"
        250s: Job of CronJob active=1 ready=1 2026-01-01T00:04:00Z
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_cron_job_follows_its_time_zone() -> Result<()> {
    let step = json!({"do": "create CronJob", "spec": {"schedule": "10 9 * * THU", "timeZone": "Asia/Tokyo"}});
    check(step, "Job", &[590, 610], expect![[r#"
        610s: Job of CronJob succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached 2026-01-01T00:10:00Z
    "#]]).await
}

#[tokio::test(start_paused = true)]
async fn a_claim_gets_a_volume_of_the_default_class() -> Result<()> {
    let step = json!({"do": "create PersistentVolumeClaim", "spec": {"storageClassName": null}});
    check(
        step,
        "PersistentVolumeClaim",
        &[2],
        expect![[r#"
        2s: PersistentVolumeClaim web 1Gi Bound
    "#]],
    )
    .await
}
