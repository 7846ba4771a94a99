//! The operator in `examples/cronjob`.

use anyhow::Result;
use configurator_tests::webhooks::{self, free_address};

use super::real::configuration;
use super::until_contains;
use crate::deploy::example::Example;

#[test]
fn the_scenarios_pass() {
    Example::new("cronjob", "go").simulate();
}

#[tokio::test]
async fn both_versions_work_under_the_printed_roles() -> Result<()> {
    let example = Example::new("cronjob", "go");
    let mut installed = example.install("--webhooks").await;
    installed.kubectl("create secret generic host-webhooks -n host");
    for kind in [
        "MutatingWebhookConfiguration",
        "ValidatingWebhookConfiguration",
    ] {
        installed.apply(&configuration(kind, "host").to_string());
    }
    let address = free_address()?;
    installed.start(|program| {
        webhooks::serving(program, address, address)
            .env("CONFIGURATOR_WEBHOOKS__NAME", "host")
            .env("CONFIGURATOR_WEBHOOKS__NAMESPACE", "host")
    });

    let with_schedule =
        |schedule: &str| example.read("cronjob.yaml").replace("30 9 * * *", schedule);
    let cluster = &installed.cluster;
    until_contains("denied the request: spec.schedule", async || {
        let created = cluster.kubectl_as(
            &cluster.info.kubernetes.kubeconfig,
            "create --dry-run=server -f -",
            &with_schedule("often"),
        );
        Ok(format!("{created:?}"))
    })
    .await?;

    installed.apply(&format!(
        "{}  concurrencyPolicy: Forbid\n",
        with_schedule("@every 2s")
    ));
    let [v1, v2] = ["v1", "v2"]
        .map(|version| format!("cronjobs.{version}.batch.example.com report -n default"));
    installed.until(
        &format!(
            "get {v2} -o jsonpath={{.spec.schedule.cron}},{{.spec.historyLimit}},{{.status.active}}"
        ),
        "@every 2s,3,1",
    );
    let first = installed.kubectl("get jobs -n default -o name");
    assert_eq!(first.lines().count(), 1, "{first}");

    installed.kubectl(&format!(r#"patch {v2} --type merge -p {{"spec":{{"concurrencyPolicy":"Replace","schedule":{{"timeZone":"Asia/Tokyo"}}}}}}"#));
    installed.until(
        &format!("get {v1} -o jsonpath={{.spec.schedule}},{{.spec.timeZone}}"),
        "@every 2s,Asia/Tokyo",
    );
    installed.until(&format!("get {first} -n default --ignore-not-found"), "");
    installed.kubectl(&format!("delete {v1}"));
    installed.until("get jobs -n default -o name", "");
    installed.stop();
    Ok(())
}
