//! A write that needs a conversion fails rather than loses a field.

use anyhow::{Result, ensure};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::webhooks::{file, manifest, widget};
use configurator_tests::world::{World, apply};
use serde_json::{Value, json};

use super::real::{Installation, READY};
use super::{contains, outcome, until_contains, until_status, widgets};
use crate::deploy::cluster::Cluster;

const CRD: &str = "crd/widgets.example.com";
const EVENTS: &str = "get events -n default --ignore-not-found";

/// Returns the CRD with the printed placeholder. No test creates a Service, so the API server has no address to connect to.
fn guarded(flags: &str) -> Result<Value> {
    let printed = Program::new("conversions")
        .arg("placeholder")
        .args(flags)
        .succeeds()?;
    let mut definition = manifest("crd.yaml")?;
    definition["spec"]["conversion"] =
        configurator_yaml::from_str::<Value>(&printed)?["conversion"].take();
    Ok(definition)
}

/// Writes a Widget in the version that is not stored, until the stored spec or the error contains `part`.
async fn until_written(client: &kube::Client, part: &str) -> Result<()> {
    until_contains(part, async || {
        apply(
            client,
            &widget("v2", "kube-system", "a", json!({"replicas": 3})),
        )
        .await?;
        Ok(outcome(
            widgets(client, "v1", "kube-system").await?.get("a").await,
        ))
    })
    .await
}

async fn until_printed(cluster: &Cluster, arguments: &str, part: &str) -> Result<()> {
    until_contains(part, async || Ok(cluster.kubectl(arguments, ""))).await
}

/// Waits until the CRD names the host, which owns none of its fields.
async fn until_registered(cluster: &Cluster) -> Result<()> {
    until_contains("registered", async || {
        let live = cluster.kubectl(
            &format!("get {CRD} -o jsonpath={{.spec.conversion}}{{..fieldsV1}}"),
            "",
        );
        ensure!(
            live.contains("/convert/widgets/")
                && !live.contains("waiting")
                && !live.contains("f:caBundle"),
            "{live}"
        );
        Ok("registered".to_owned())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_embedded_api_refuses_until_a_configurator_converts() -> Result<()> {
    let world = World::start().await?;
    world.apply(&guarded("")?).await?;
    until_written(&world.client, "nothing converts this kind").await?;
    world.apply(&manifest("configurator.yaml")?).await?;
    until_written(&world.client, r#"{"size":3}"#).await?;
    world.stop().await
}

#[tokio::test]
async fn on_a_cluster_a_scaffold_has_the_placeholder_and_needs_no_host() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::default()).await;
    let folder = tempfile::TempDir::new()?;
    for (template, path) in [
        ("machine", "crd.yaml"),
        ("graph", "crd.yaml"),
        ("operator", "crds/example.org_apps.yaml"),
    ] {
        Program::new("new")
            .args(&format!("go my-{template} --template {template}"))
            .folder(folder.path())
            .succeeds()?;
        let text = std::fs::read_to_string(folder.path().join(format!("my-{template}/{path}")))?;
        let definition: Value = configurator_yaml::from_str(&text)?;
        assert_eq!(
            definition["spec"]["conversion"],
            guarded("")?["spec"]["conversion"]
        );
        cluster.kubectl("apply -f -", &text);
    }
    cluster.kubectl("wait --for condition=Established crd --all", "");
    cluster.kubectl("create namespace shop", "");
    let app = json!({"apiVersion": "example.org/v1", "kind": "App", "metadata": {"name": "a"}, "spec": {"image": "web"}});
    cluster.kubectl("apply --server-side -n shop -f -", &app.to_string());
    cluster.kubectl("delete namespace shop --timeout 120s", "");
    let listed = Program::new("conversions")
        .args("list -o name --kubeconfig")
        .arg(&cluster.info.kubernetes.kubeconfig)
        .succeeds()?;
    assert_eq!(listed, "");
    Ok(())
}

#[test]
fn validate_warns_about_a_definition_without_the_placeholder() -> Result<()> {
    let folder = tempfile::TempDir::new()?;
    let warns = |definition: Value| {
        let path = folder.path().join("crd.yaml");
        std::fs::write(&path, definition.to_string())?;
        let output = Program::new("validate")
            .arg(path)
            .arg(file("configurator.yaml"))
            .arg("--modules")
            .arg(guests::folder()?)
            .output()?;
        ensure!(output.status.success(), "{output:?}");
        Ok(String::from_utf8(output.stderr)?.contains("configurator conversions placeholder"))
    };
    ensure!(warns(manifest("crd.yaml")?)?);
    let mut definition = guarded("")?;
    ensure!(!warns(definition.clone())?);
    definition["spec"]["conversion"]["webhook"]["conversionReviewVersions"] = json!(["v1"]);
    ensure!(!warns(definition)?);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_a_cluster_the_placeholder_holds_from_the_install_to_the_uninstall() -> Result<()> {
    let definition = guarded("")?.to_string();
    let installation = Installation::new("configurator.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    cluster.kubectl(&format!("delete {CRD}"), "");
    cluster.kubectl("apply --server-side -f -", &definition);
    let configurator = manifest("configurator.yaml")?;
    apply(client, &configurator).await?;
    until_written(client, "conversion webhook").await?;

    let _host = installation.host(installation.address)?.start()?;
    until_status(client, &configurator, READY).await?;
    for verb in [
        "apply --server-side",
        "apply --server-side",
        "replace --save-config",
        "apply",
        "apply",
    ] {
        cluster.kubectl(&format!("{verb} -f -"), &definition);
        until_registered(cluster).await?;
        until_written(client, r#"{"size":3}"#).await?;
    }
    until_printed(cluster, EVENTS, "ConversionReset").await?;
    ensure!(
        !cluster
            .kubectl("get ccfgr/widgets -o json", "")
            .contains("ConversionGuarded")
    );

    let conversions = || {
        Program::new("conversions")
            .args("list --kubeconfig")
            .arg(&cluster.info.kubernetes.kubeconfig)
            .succeeds()
    };
    contains(&conversions()?, "Declared")?;
    cluster.kubectl("delete ccfgr/widgets", "");
    until_printed(cluster, EVENTS, "ConversionStranded").await?;
    let doctor = Program::new("doctor")
        .arg("--kubeconfig")
        .arg(&cluster.info.kubernetes.kubeconfig)
        .output()?;
    contains(
        &String::from_utf8(doctor.stdout)?,
        "✗ conversions: no ClusterConfigurator converts widgets.example.com",
    )?;
    let listed = conversions()?;
    contains(&listed, "Stranded")?;
    let (_, way_out) = listed.rsplit_once("kubectl ").unwrap();
    cluster.kubectl(&way_out.replace('\'', ""), "");
    ensure!(!conversions()?.contains("widgets"));
    until_printed(
        cluster,
        "get widgets.v1.example.com/a -n kube-system -o jsonpath={.spec}",
        r#"{"size":3}"#,
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_a_cluster_an_apply_changes_nothing_if_the_placeholder_names_the_service() -> Result<()>
{
    let definition = guarded("--service configurator/configurator-webhooks")?.to_string();
    let installation = Installation::new("configurator.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    cluster.kubectl("apply --server-side -f -", &definition);
    let _host = installation
        .host(installation.address)?
        .without_env("CONFIGURATOR_WEBHOOKS__URL")
        .start()?;
    let mut configurator = manifest("configurator.yaml")?;
    apply(client, &configurator).await?;
    until_registered(cluster).await?;
    let generation = || {
        cluster.kubectl(
            &format!("get {CRD} -o jsonpath={{.metadata.generation}}"),
            "",
        )
    };
    let before = generation();
    for verb in [
        "apply --server-side",
        "apply set-last-applied --create-annotation",
        "apply",
    ] {
        cluster.kubectl(&format!("{verb} -f -"), &definition);
        assert_eq!(generation(), before, "{verb}");
    }

    until_status(client, &configurator, READY).await?;
    configurator["spec"]["webhooks"] = json!({"validate": {"handler": "validate"}});
    apply(client, &configurator).await?;
    until_printed(cluster, EVENTS, "ConversionStranded").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_a_cluster_the_host_warns_about_a_missing_placeholder_and_a_missing_rule() -> Result<()>
{
    let installation = Installation::new("configurator.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    let host = installation.host(installation.address)?.start()?;
    let configurator = manifest("configurator.yaml")?;
    apply(client, &configurator).await?;
    until_status(client, &configurator, "PlaceholderMissing").await?;
    until_printed(cluster, EVENTS, "PlaceholderMissing").await?;
    cluster.kubectl("replace -f -", &manifest("crd.yaml")?.to_string());
    until_registered(cluster).await?;
    drop(host);

    // The roles of 0.2.0.
    let mut role: Value =
        serde_json::from_str(&cluster.kubectl("get clusterrole configurator -o json", ""))?;
    for rule in role["rules"].as_array_mut().unwrap() {
        if rule["resourceNames"] == json!(["widgets.example.com"]) {
            rule["verbs"] = json!(["get", "patch"]);
        }
    }
    cluster.kubectl("replace -f -", &role.to_string());
    cluster.kubectl("apply --server-side -f -", &guarded("")?.to_string());
    let _host = installation.host(installation.address)?.start()?;
    until_status(client, &configurator, "DefinitionNotWatched").await?;
    until_status(client, &configurator, READY).await?;
    until_written(client, r#"{"size":3}"#).await
}
