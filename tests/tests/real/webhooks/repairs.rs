//! The host repairs or reports what keeps a real API server from calling its webhooks.

use std::net::SocketAddr;

use anyhow::Result;
use configurator_tests::program::Program;
use configurator_tests::webhooks::{self, free_address, manifest};
use configurator_tests::world::apply;
use serde_json::json;

use super::real::{Installation, READY};
use super::{contains, until_attempt, until_contains, until_status};

async fn get(address: SocketAddr, path: &str) -> Result<reqwest::Response> {
    configurator_network::ensure_crypto_provider();
    let client = reqwest::Client::builder().no_proxy().build()?;
    Ok(client.get(format!("http://{address}{path}")).send().await?)
}

/// Waits for a line of the metrics that contains all `parts`.
async fn until_metric(address: SocketAddr, parts: &[&str]) -> Result<()> {
    until_contains(parts[0], async || {
        let text = get(address, "/metrics").await?.text().await?;
        Ok(text
            .lines()
            .filter(|line| parts.iter().all(|part| line.contains(part)))
            .collect())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_or_edited_configuration_is_restored() -> Result<()> {
    const OBJECT: &str = "validatingwebhookconfiguration/configurator";
    let installation = Installation::new("configurator.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    cluster.kubectl(&format!("label {OBJECT} owner=helm"), "");
    let _host = installation.host(installation.address)?.start()?;
    apply(client, &manifest("configurator.yaml")?).await?;
    until_attempt(client, "default", json!({"size": 11}), "at most 10").await?;
    // The handler's warning has a line break.
    let widget = webhooks::widget("v1", "default", "a", json!({})).to_string();
    let warned = cluster.kubectl_as(
        &cluster.info.kubernetes.kubeconfig,
        "create --warnings-as-errors -f -",
        &widget,
    );
    contains(&warned.unwrap_err(), "Warning: CREATE by ")?;
    for damage in [
        format!("delete {OBJECT}"),
        format!(
            r#"patch {OBJECT} --type json -p [{{"op":"add","path":"/webhooks/0/failurePolicy","value":"Ignore"}}]"#
        ),
    ] {
        cluster.kubectl(&damage, "");
        let read = format!(
            "get {OBJECT} --ignore-not-found -o jsonpath={{.metadata.labels.owner}},{{.metadata.annotations}},{{..failurePolicy}}"
        );
        until_contains(
            r#"helm,{"admissions.enforcer/disabled":"true"},Fail"#,
            async || Ok(cluster.kubectl(&read, "")),
        )
        .await?;
    }
    let other = super::real::configuration("ValidatingWebhookConfiguration", "other").to_string();
    for verb in ["create", "apply --server-side"] {
        let written = cluster.kubectl_as(
            &cluster.info.dir.join("host.kubeconfig"),
            &format!("{verb} -f -"),
            &other,
        );
        contains(&written.unwrap_err(), "forbidden")?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_host_without_the_module_guards_the_webhooks() -> Result<()> {
    const OBJECT: &str = "validatingwebhookconfiguration/configurator";
    let installation = Installation::new("configurator.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    let printed = |command: &str, arguments: &str| -> Result<String> {
        let output = Program::new(command)
            .args(arguments)
            .arg(&cluster.info.kubernetes.kubeconfig)
            .output()?;
        Ok(String::from_utf8(output.stdout)?)
    };
    let widget = webhooks::widget("v2", "kube-system", "a", json!({"replicas": 3})).to_string();
    let convert = || {
        let admin = &cluster.info.kubernetes.kubeconfig;
        format!(
            "{:?}",
            cluster.kubectl_as(admin, "create --dry-run=server -f -", &widget)
        )
    };
    let valid = manifest("configurator.yaml")?;
    let mut broken = valid.clone();
    broken["spec"]["module"]["file"] = json!("missing.wasm");
    let host = installation.host(installation.address)?.start()?;
    apply(client, &broken).await?;
    until_status(client, &broken, "WritesUnchecked").await?;
    until_contains("is not running", async || Ok(convert())).await?;

    apply(client, &valid).await?;
    until_status(client, &valid, READY).await?;
    let mut unconverted = broken.clone();
    unconverted["spec"]["webhooks"] = json!({"validate": {"handler": "validate"}});
    apply(client, &unconverted).await?;
    until_status(client, &unconverted, "RunningPrevious").await?;
    contains(&printed("conversions", "list --kubeconfig")?, "Previous")?;

    drop(host);
    apply(client, &broken).await?;
    cluster.kubectl(
        r#"patch secret configurator-webhooks -n configurator -p {"data":null}"#,
        "",
    );
    let probes = free_address()?;
    let _host = installation
        .host(installation.address)?
        .env("CONFIGURATOR_METRICS_LISTEN", probes.to_string())
        .start()?;
    until_status(client, &broken, "WritesFail").await?;
    until_metric(probes, &["webhook_broken{", "WritesFail", "} 1"]).await?;
    contains(&printed("doctor", "--kubeconfig")?, "widgets: WritesFail")?;
    until_contains("is not running", async || Ok(convert())).await?;
    for damage in [
        format!(
            r#"patch {OBJECT} --type json -p [{{"op":"add","path":"/webhooks/0/failurePolicy","value":"Ignore"}}]"#
        ),
        format!("delete {OBJECT}"),
    ] {
        cluster.kubectl(&damage, "");
        let read = format!("get {OBJECT} --ignore-not-found -o jsonpath={{..failurePolicy}}");
        until_contains("Fail", async || Ok(cluster.kubectl(&read, ""))).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_invalid_certificate_shows_in_the_status_the_probe_and_the_metrics() -> Result<()> {
    let installation = Installation::new("configurator.yaml", "--webhooks --cluster-store").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    cluster.kubectl("create role issued -n configurator --verb get,list,watch --resource secrets --resource-name issued", "");
    cluster.kubectl("create rolebinding issued -n configurator --role issued --serviceaccount configurator:configurator", "");
    let (valid, mut untrusted) = (webhooks::issued_secret()?, webhooks::issued_secret()?);
    untrusted["stringData"]["ca.crt"] = valid["stringData"]["ca.crt"].clone();
    apply(client, &untrusted).await?;
    let probes = free_address()?;
    let _host = installation
        .host(installation.address)?
        .env("CONFIGURATOR_WEBHOOKS__CERTIFICATE_SECRET", "issued")
        .env("CONFIGURATOR_METRICS_LISTEN", probes.to_string())
        .start()?;
    let mut configurator = manifest("configurator.yaml")?;
    apply(client, &configurator).await?;
    until_status(
        client,
        &configurator,
        r#""CertificateInvalid","status":"False","type":"Ready""#,
    )
    .await?;
    assert_eq!(get(probes, "/readyz/webhooks").await?.status(), 503);

    apply(client, &valid).await?;
    until_status(client, &configurator, READY).await?;
    until_contains("200", async || {
        Ok(get(probes, "/readyz/webhooks").await?.status().to_string())
    })
    .await?;
    until_metric(probes, &["webhook_broken{", "CertificateInvalid", "} 0"]).await?;
    // rcgen's certificates expire in the year 4096.
    until_metric(
        probes,
        &[
            "webhook_certificate_expiry_timestamp_seconds{",
            "} 67090118400",
        ],
    )
    .await?;

    configurator["spec"]["module"]["file"] = json!("missing.wasm");
    apply(client, &configurator).await?;
    until_status(client, &configurator, "RunningPrevious").await?;
    apply(client, &untrusted).await?;
    until_status(client, &configurator, "CertificateInvalid").await?;
    until_metric(probes, &["webhook_broken{", "CertificateInvalid", "} 1"]).await?;
    // The host keeps the certificate that works.
    until_attempt(client, "default", json!({"size": 11}), "at most 10").await?;
    until_attempt(client, "default", json!({"mode": "trap"}), "unreachable").await?;
    for outcome in ["denied", "failed"] {
        until_metric(
            probes,
            &["webhook_reviews_total{", "validate", outcome, "} 1"],
        )
        .await?;
    }
    until_metric(
        probes,
        &["webhook_review_duration_seconds_count{", "validate", "} 2"],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pod_in_its_grace_period_is_still_validated() -> Result<()> {
    let installation = Installation::new("configurator.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    let admin = &cluster.info.kubernetes.kubeconfig;
    apply(client, &json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default", "namespace": "shop"}})).await?;
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": "shop", "finalizers": ["example.com/a"]},
        "spec": {"nodeName": "one", "terminationGracePeriodSeconds": 3600, "containers": [{"name": "a", "image": "web"}]},
    });
    apply(client, &pod).await?;
    cluster.kubectl("delete pod a -n shop --wait=false", "");
    let _host = webhooks::host(admin, installation.address, installation.address)?.start()?;
    let mut configurator = manifest("configurator.yaml")?;
    configurator["spec"]["watch"] = json!({"apiVersion": "v1", "kind": "Pod"});
    // This handler fails every review.
    configurator["spec"]["webhooks"] = json!({"validate": {"handler": "root"}});
    apply(client, &configurator).await?;
    let patch = |metadata: &str| {
        format!(
            "{:?}",
            cluster.kubectl_as(
                admin,
                &format!(r#"patch pod a -n shop --dry-run=server -p {{"metadata":{metadata}}}"#),
                ""
            )
        )
    };
    until_contains("may only set", async || {
        Ok(patch(r#"{"labels":{"a":"b"}}"#))
    })
    .await?;
    contains(
        &patch(r#"{"labels":{"a":"b"},"finalizers":null}"#),
        "may only set",
    )?;
    contains(&patch(r#"{"finalizers":null}"#), "patched")
}
