//! Behavior that depends on time or on annotations. The real test cluster has no counterpart for it.

use std::time::Duration;

use anyhow::Result;
use configurator_cluster::objects::text;
use configurator_tests::workloads;
use expect_test::{Expect, expect};
use serde_json::{Value, json};

use crate::workloads::case::Step;
use crate::workloads::{mirror, summary};

const SCHEDULED: &str = "batch.kubernetes.io/cronjob-scheduled-timestamp";

/// Creates an object, and checks the objects of one kind at each of these times, in seconds.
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
            let line = match object.pointer("/status/containerStatuses/0") {
                Some(_) => restarts(object),
                None => {
                    let scheduled = object["metadata"]["annotations"][SCHEDULED].as_str();
                    format!(
                        "{} {}",
                        summary::line(kind, object),
                        scheduled.unwrap_or_default()
                    )
                }
            };
            lines += format!("{second}s: {line}").trim_end();
            lines += "\n";
        }
    }
    expected.assert_eq(&lines);
    Ok(())
}

/// Performs each step, advances virtual time by the step's number of seconds, and checks the Pod `web`.
async fn check_steps(
    steps: &[(Value, u64)],
    render: fn(&Value) -> String,
    expected: &[&str],
) -> Result<()> {
    let world = workloads::simulated().await?;
    let pods = world.objects("v1", "Pod", "default").await?;
    let mut lines = Vec::new();
    for (step, seconds) in steps {
        serde_json::from_value::<Step>(step.clone())?
            .perform(&world.client, "default")
            .await?;
        tokio::time::sleep(Duration::from_secs(*seconds)).await;
        lines.push(render(&serde_json::to_value(pods.get("web").await?)?));
    }
    assert_eq!(lines, expected);
    Ok(())
}

/// Renders the summary of a Pod, with the restart count and waiting reason of its first container.
fn restarts(pod: &Value) -> String {
    let status = &pod["status"]["containerStatuses"][0];
    let (line, reason) = (
        summary::line("Pod", pod),
        text(status, "/state/waiting/reason"),
    );
    format!("{line} restarts={} {reason}", status["restartCount"])
        .trim_end()
        .to_owned()
}

/// Renders the phase of a Pod and its Node. A Pod without a Node is `unschedulable` or `unscheduled`.
fn placement(pod: &Value) -> String {
    let is_unschedulable =
        summary::conditions(pod).contains(&"PodScheduled=False/Unschedulable".to_owned());
    let node = match text(pod, "/spec/nodeName") {
        "" if is_unschedulable => "unschedulable",
        "" => "unscheduled",
        node => node,
    };
    format!("{} {node}", text(pod, "/status/phase"))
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
async fn a_pod_with_the_hang_behavior_stays_pending() -> Result<()> {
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
async fn a_pod_with_the_unready_behavior_runs_but_stays_unready() -> Result<()> {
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
async fn changed_annotations_continue_from_the_status_of_a_running_pod() -> Result<()> {
    let change =
        |behavior: &str| json!({"do": "patch Pod", "with": annotated(&[("behavior", behavior)])});
    let steps = [
        (pod(&[]), 600),
        (change("fail"), 5),
        // The containers restart 10 s and 30 s after the first change.
        (change("fail"), 30),
        (change("run"), 5),
        (change("hang"), 5),
    ];
    let expected = [
        "Pod web v1 Running Ready=True restarts=0",
        "Pod web v1 Running restarts=0 CrashLoopBackOff",
        "Pod web v1 Running restarts=2 CrashLoopBackOff",
        "Pod web v1 Running Ready=True restarts=3",
        "Pod web v1 Running restarts=3",
    ];
    check_steps(&steps, restarts, &expected).await
}

#[tokio::test(start_paused = true)]
async fn a_pod_is_unschedulable_until_a_node_fits() -> Result<()> {
    let steps = [
        (
            json!({"do": "create Pod", "spec": {"nodeSelector": {"disk": "fast"}}}),
            5,
        ),
        (
            json!({"do": "patch Node node-1", "with": {"metadata": {"labels": {"disk": "fast"}}}}),
            5,
        ),
    ];
    check_steps(
        &steps,
        placement,
        &["Pending unschedulable", "Running node-1"],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn a_taint_repels_a_pod_unless_the_pod_tolerates_it() -> Result<()> {
    for (tolerated, on_tainted) in [("other", "Pending unschedulable"), ("gpu", "Running new")] {
        let spec = json!({"nodeSelector": {"case": "default"}, "tolerations": [{"key": tolerated, "operator": "Exists"}]});
        let steps = [
            (json!({"do": "create Pod", "spec": spec}), 5),
            (
                json!({"do": "create Node new", "spec": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}}),
                5,
            ),
            (json!({"do": "patch Node new", "spec": {"taints": null}}), 5),
        ];
        let expected = ["Pending unschedulable", on_tainted, "Running new"];
        check_steps(&steps, placement, &expected).await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_scheduling_gate_holds_a_pod_until_it_is_removed() -> Result<()> {
    let spec = json!({"nodeSelector": {"kubernetes.io/hostname": "node-2"}, "schedulingGates": [{"name": "example.com/wait"}]});
    let steps = [
        (json!({"do": "create Pod", "spec": spec}), 60),
        (
            json!({"do": "patch Pod", "spec": {"schedulingGates": null}}),
            5,
        ),
    ];
    check_steps(
        &steps,
        placement,
        &["Pending unscheduled", "Running node-2"],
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
async fn a_job_backs_off_after_a_pod_that_was_never_ready() -> Result<()> {
    let template = annotated(&[
        ("behavior", "fail"),
        ("exit-after", "30s"),
        ("ready-after", "1m"),
    ]);
    check(
        json!({"do": "create Job", "spec": {"template": template}}),
        "Job",
        &[35, 45],
        expect![[r#"
        35s: Job failed=1
        45s: Job active=1 failed=1
    "#]],
    )
    .await
}

#[tokio::test(start_paused = true)]
async fn restarts_count_toward_the_limit_of_a_job() -> Result<()> {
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
