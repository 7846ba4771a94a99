//! Subresources, match conditions, reinvocation, causes, reads, and Configurators with only webhooks.

use anyhow::{Context as _, Result, ensure};
use configurator_cluster::objects;
use configurator_simulator::scenario::{Scenario, Step};
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::webhooks::{NAMESPACE, file, manifest, widget};
use configurator_tests::world::{World, apply};
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use super::real::{Installation, READY};
use super::{
    attempt, contains, namespace, outcome, policy, until_attempt, until_contains, until_status,
    widgets,
};
use crate::deploy::cluster::rbac;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_embedded_api_reviews_subresources() -> Result<()> {
    let world = World::start().await?;
    check_built_in_scale(&world.client).await?;
    check_custom_subresources(&world.client).await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_reads_from_the_cache_of_an_embedded_api() -> Result<()> {
    let world = World::start().await?;
    apply(&world.client, &namespace("shop")).await?;
    check_reads(&world.client).await?;
    until_contains("true", async || {
        attempt(&world.client, "shop", json!({"note": "settings"})).await?;
        let hits = world.metric_sum("configurator_read_cache_hits_total", "reader");
        Ok((hits > 0).to_string())
    })
    .await?;
    check_lowered_policy(&world.client).await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_a_cluster_subresources_need_only_the_printed_roles() -> Result<()> {
    let installation = Installation::new("scaled.yaml", "--webhooks").await?;
    let cluster = &installation.cluster;
    let path = cluster.info.dir.join("custom.yaml");
    let [operator, adjuster] = custom_configurators()?;
    std::fs::write(&path, format!("---\n{operator}\n---\n{adjuster}\n"))?;
    cluster.kubectl(
        "apply -f -",
        &rbac(&[&file("crd.yaml"), &path], "--separate"),
    );
    cluster.kubectl(
        &format!("-n {NAMESPACE} delete secret configurator-webhooks"),
        "",
    );
    let host = installation.host(installation.address)?.start()?;
    let remedy = format!("-n {NAMESPACE} create secret generic configurator-webhooks");
    until_contains(&remedy, async || Ok(host.stderr())).await?;
    cluster.kubectl(&remedy, "");
    check_built_in_scale(&cluster.client)
        .await
        .with_context(|| host.stderr())?;
    check_custom_subresources(&cluster.client)
        .await
        .with_context(|| host.stderr())?;
    // The host's field manager alone exempts no status.
    let params = PatchParams {
        field_manager: Some("ccfgr/widgets/status".to_owned()),
        ..PatchParams::default()
    };
    contains(&write_status(&cluster.client, &params).await?, "at most 10")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_a_cluster_a_tenant_reads_as_its_account() -> Result<()> {
    let installation = Installation::new("reader.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    let host = installation.host(installation.address)?.start()?;
    check_reads(client).await.with_context(|| host.stderr())?;
    ensure!(!host.stderr().contains(ENCODED), "{}", host.stderr());

    let invalid = widget("v1", "shop", "b", json!({"size": 6, "note": "missing"}));
    let printed = cluster.kubectl_as(
        &cluster.info.dir.join("kubeconfig"),
        "create -f -",
        &invalid.to_string(),
    );
    contains(
        &printed.err().unwrap_or_default(),
        "The Widget \"b\" is invalid: \n* spec.size: must be at most 5\n* spec.note: names no ConfigMap",
    )?;

    // Only the API server knows the fields of `request`. The earlier webhook stays.
    let mut mistyped = manifest("reader.yaml")?;
    mistyped["spec"]["webhooks"]["validate"]["matchConditions"][1]["expression"] =
        json!("request.typo == 1");
    apply(client, &mistyped).await?;
    until_status(client, &mistyped, "undefined field 'typo'").await?;
    contains(
        &attempt(client, "shop", json!({"size": 6})).await?,
        "at most 5",
    )?;

    contains(
        &attempt(client, "shop", json!({"note": "settings"})).await?,
        r#"{"note""#,
    )?;
    let rules = json!({"rules": [{"apiGroups": ["example.com"], "resources": ["widgets"], "verbs": ["list", "watch"]}]});
    cluster.kubectl(
        &format!("-n shop patch role configurator-default --type merge -p {rules}"),
        "",
    );
    until_attempt(
        client,
        "shop",
        json!({"note": "settings"}),
        "system:serviceaccount:shop:default",
    )
    .await?;
    check_lowered_policy(client).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dropping_the_chain_removes_the_finalizers_and_restoring_it_resumes_the_runs() -> Result<()>
{
    let world = World::start().await?;
    world.apply(&manifest("crd.yaml")?).await?;
    let mut operator = manifest("configurator.yaml")?;
    let only_webhooks = without_chain(operator.clone());
    operator["spec"]["deletion"] = json!({"by": "Finalizer", "phases": [{"name": "root"}]});
    let mut held = widget("v1", "default", "a", json!({"size": 1}));
    held["metadata"]["finalizers"] = json!(["configurator.dev/widgets"]);
    world.apply(&held).await?;
    let api = widgets(&world.client, "v1", "default").await?;
    for (configurator, count, finalizers) in
        [(&operator, 1, 1), (&only_webhooks, 0, 0), (&operator, 1, 0)]
    {
        world.apply(configurator).await?;
        until_status(
            &world.client,
            configurator,
            &format!(r#""objects":{count}"#),
        )
        .await?;
        until_status(&world.client, configurator, READY).await?;
        assert_eq!(api.get("a").await?.finalizers().len(), finalizers);
    }
    world.stop().await
}

#[test]
fn without_scale_validate_warns_and_rbac_prints_nothing_for_the_kind() -> Result<()> {
    let folder = tempfile::TempDir::new()?;
    let path = folder.path().join("scaled.yaml");
    let mut configurator = manifest("scaled.yaml")?;
    for (subresources, warns) in [(json!([]), false), (json!(["status"]), true)] {
        configurator["spec"]["webhooks"]["validate"]["subresources"] = subresources;
        std::fs::write(&path, configurator.to_string())?;
        let output = Program::new("validate")
            .arg(&path)
            .arg("--modules")
            .arg(guests::folder()?)
            .output()?;
        let stderr = String::from_utf8(output.stderr)?;
        ensure!(
            output.status.success() && stderr.contains("`kubectl scale`") == warns,
            "{stderr}"
        );
    }
    ensure!(!rbac(&[&path], "").contains("deployments"));
    Ok(())
}

#[test]
fn a_denied_step_of_the_released_form_keeps_its_variant() -> Result<()> {
    let folder = tempfile::TempDir::new()?;
    let path = folder.path().join("a.yaml");
    let released = json!({"denied": {"message": "no", "apply": {}}});
    let steps = json!([released, {"denied": {"message": "no", "status": {}}}, {"restart": {"whileStopped": [released]}}]);
    std::fs::write(
        &path,
        json!({"description": "a", "configurator": file("scaled.yaml"), "steps": steps})
            .to_string(),
    )?;
    let steps = Scenario::read(&path)?.steps;
    let [
        Step::Denied { .. },
        Step::Refused(_),
        Step::Restart { while_stopped },
    ] = &steps[..]
    else {
        anyhow::bail!("{steps:?}");
    };
    ensure!(matches!(while_stopped[..], [Step::Denied { .. }]));
    Ok(())
}

fn without_chain(mut configurator: Value) -> Value {
    if let Some(spec) = configurator["spec"].as_object_mut() {
        spec.remove("chain");
    }
    configurator
}

fn scalable_crd() -> Result<Value> {
    let mut crd = manifest("crd.yaml")?;
    for (index, path) in [".spec.size", ".spec.replicas"].into_iter().enumerate() {
        crd["spec"]["versions"][index]["subresources"]["scale"] =
            json!({"specReplicasPath": path, "statusReplicasPath": ".status.seen"});
    }
    Ok(crd)
}

/// Returns `scaled to N`, or the error.
async fn scale(api: &Api<DynamicObject>, name: &str, replicas: u32) -> String {
    let patch = Patch::Merge(json!({"spec": {"replicas": replicas}}));
    match api.patch_scale(name, &PatchParams::default(), &patch).await {
        Ok(scale) => format!(
            "scaled to {}",
            scale.spec.and_then(|spec| spec.replicas).unwrap_or(0)
        ),
        Err(error) => error.to_string(),
    }
}

async fn write_status(client: &Client, params: &PatchParams) -> Result<String> {
    let patch = Patch::Merge(json!({"status": {"seen": 1}}));
    Ok(outcome(
        widgets(client, "v1", "default")
            .await?
            .patch_status("old", params, &patch)
            .await,
    ))
}

async fn check_built_in_scale(client: &Client) -> Result<()> {
    for (name, checked, paused) in [
        ("web", "true", false),
        ("other", "false", false),
        ("paused", "true", true),
    ] {
        let template = json!({"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "a", "image": "a"}]}});
        let spec = json!({"paused": paused, "selector": {"matchLabels": {"app": name}}, "template": template});
        let metadata =
            json!({"name": name, "namespace": "default", "labels": {"checked": checked}});
        apply(client, &json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec})).await?;
    }
    let api = objects::api(client, "apps/v1", "Deployment", "default").await?;
    let mut released = manifest("scaled.yaml")?;
    released["spec"]["webhooks"]["validate"] = json!({"handler": "validate"});
    apply(client, &released).await?;
    until_status(client, &released, READY).await?;
    until_status(client, &released, "autoscalers bypass the handler").await?;
    contains(&scale(&api, "web", 12).await, "scaled to 12")?;

    apply(client, &manifest("scaled.yaml")?).await?;
    until_contains("at most 10", async || Ok(scale(&api, "web", 11).await)).await?;
    for (name, replicas) in [("web", 0), ("other", 11), ("paused", 11)] {
        contains(
            &scale(&api, name, replicas).await,
            &format!("scaled to {replicas}"),
        )?;
    }
    Ok(())
}

/// Returns an operator, and a defaulter that the API server calls before the operator's.
fn custom_configurators() -> Result<[Value; 2]> {
    let mut operator = manifest("configurator.yaml")?;
    operator["spec"]["webhooks"]["validate"]["subresources"] = json!(["scale", "status"]);
    let mut adjuster = without_chain(operator.clone());
    adjuster["metadata"]["name"] = json!("adjuster");
    adjuster["spec"]["webhooks"] =
        json!({"default": {"handler": "adjust", "subresources": ["scale", "status"]}});
    Ok([operator, adjuster])
}

async fn check_custom_subresources(client: &Client) -> Result<()> {
    apply(client, &scalable_crd()?).await?;
    apply(client, &widget("v1", "default", "old", json!({"size": 99}))).await?;
    // A validator of a custom kind needs no list of subresources.
    let mut plain = manifest("configurator.yaml")?;
    plain["spec"]["suspend"] = json!(true);
    apply(client, &plain).await?;
    let api = widgets(client, "v1", "default").await?;
    until_contains("at most 10", async || Ok(scale(&api, "old", 99).await)).await?;

    let [mut operator, mut adjuster] = custom_configurators()?;
    operator["spec"]["suspend"] = json!(true);
    apply(client, &operator).await?;
    until_contains("at most 10", async || {
        write_status(client, &PatchParams::default()).await
    })
    .await?;
    // The host still reports on the invalid object.
    operator["spec"]["suspend"] = json!(false);
    apply(client, &operator).await?;
    until_contains(r#""seen":99"#, async || {
        Ok(api.get("old").await?.data.to_string())
    })
    .await?;

    apply(client, &adjuster).await?;
    until_attempt(
        client,
        "default",
        json!({"size": 1}),
        r#"{"color":"blue","size":2}"#,
    )
    .await?;
    adjuster["spec"]["webhooks"]["default"]["reinvocationPolicy"] = json!("IfNeeded");
    apply(client, &adjuster).await?;
    until_attempt(client, "default", json!({"size": 1}), r#""mode":"blue""#).await?;

    // The handlers watch another version. Only their change of the replicas applies.
    apply(client, &widget("v1", "default", "new", json!({"size": 2}))).await?;
    contains(&scale(&api, "new", 11).await, "at most 10")?;
    contains(&scale(&api, "new", 3).await, "scaled to 4")?;
    let request = kube::core::Request::new(api.resource_url()).patch_subresource(
        "scale",
        "new",
        &PatchParams::default(),
        &Patch::Merge(json!({"spec": {"replicas": 3}})),
    )?;
    let response = client.send(request.map(Into::into)).await?;
    contains(
        &format!("{:?}", response.headers()),
        "scale changes only the replicas",
    )?;
    let status = Patch::Merge(json!({"status": {"seen": 0}}));
    contains(
        &outcome(
            api.patch_status("new", &PatchParams::default(), &status)
                .await,
        ),
        r#""mode":"blue","size":4"#,
    )
}

/// The value of the Secret. Its key is one that runs presume to be public.
const ENCODED: &str = "aHVudGVyMjJodW50ZXIyMg==";

async fn check_reads(client: &Client) -> Result<()> {
    let mut reading = policy(true, &[]);
    reading["spec"]["capabilities"]["kubernetes"] = json!([{"apiGroups": ["", "example.com"], "resources": ["configmaps", "secrets", "widgets"], "verbs": ["get", "watch"]}]);
    let mut reader = manifest("reader.yaml")?;
    reader["spec"]["suspend"] = json!(true);
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login", "namespace": "shop"}, "data": {"username": ENCODED}});
    for object in [scalable_crd()?, reading, secret, reader] {
        apply(client, &object).await?;
    }
    let both = r#"Widget.example.com "attempt" is invalid: [spec.size: must be at most 5, spec.note: names no ConfigMap]"#;
    until_attempt(client, "shop", json!({"size": 6, "note": "settings"}), both).await?;
    apply(client, &json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings", "namespace": "shop"}})).await?;
    for (spec, part) in [
        (json!({"note": "settings"}), r#"{"note":"settings"}"#),
        (
            json!({"size": 6, "color": "red"}),
            r#"{"color":"red","size":6}"#,
        ),
        (json!({"mode": "send"}), "may only read"),
        (json!({"mode": "exec"}), "may only read"),
        (json!({"mode": "fetch"}), "may only read"),
        (json!({"mode": "neighbor"}), "ResourcePermission"),
        (json!({"mode": "secret"}), "[redacted]"),
    ] {
        let outcome = attempt(client, "shop", spec).await?;
        ensure!(
            outcome.contains(part) && !outcome.contains(ENCODED),
            "{outcome}"
        );
    }
    apply(client, &widget("v1", "shop", "a", json!({"size": 1}))).await?;
    contains(
        &scale(&widgets(client, "v1", "shop").await?, "a", 6).await,
        "spec.size: must be at most 5",
    )
}

async fn check_lowered_policy(client: &Client) -> Result<()> {
    apply(client, &policy(true, &["watch"])).await?;
    until_attempt(
        client,
        "shop",
        json!({"note": "settings"}),
        "ConfiguratorPolicy",
    )
    .await
}
