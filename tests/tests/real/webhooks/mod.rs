//! Webhooks behave the same on the embedded API and on a real one.

mod conversion;
mod cronjob;
mod failed_reads;
mod options;
mod real;
mod repairs;
mod restarts;

use anyhow::{Result, ensure};
use configurator_cluster::objects;
use configurator_tests::program::Program;
use configurator_tests::webhooks::{manifest, widget};
use configurator_tests::world::{WAIT_TIMEOUT, World, apply};
use configurator_tests::{guests, polling};
use kube::Client;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_embedded_api_calls_the_handlers() -> Result<()> {
    let world = World::start().await?;
    check_handlers(&world.client).await?;
    check_finalizers(&world.client, "at most 10").await?;
    check_removal(&world.client).await?;
    apply(&world.client, &namespace("shop")).await?;
    check_tenant(&world.client).await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_metric_counts_or_is_dropped_and_fails_no_review() -> Result<()> {
    let world = World::start().await?;
    let configurator = manifest("configurator.yaml")?;
    apply(&world.client, &manifest("crd.yaml")?).await?;
    apply(&world.client, &configurator).await?;
    let name = objects::text(&configurator, "/metadata/name");
    world.settled(&[name]).await?;
    until_attempt(&world.client, "default", json!({"mode": "count"}), "blue").await?;
    for series in ["counter_reviews_total", "samples_dropped_total"] {
        let line = world.metric(&format!("configurator_handler_{series}"));
        contains(&line, "} 1")?;
    }
    world.stop().await
}

fn namespace(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
}

async fn widgets(client: &Client, version: &str, namespace: &str) -> Result<Api<DynamicObject>> {
    Ok(objects::api(
        client,
        &format!("example.com/{version}"),
        "Widget",
        namespace,
    )
    .await?)
}

/// Creates a Widget of v1 in a dry run. Returns its spec or the error.
async fn attempt(client: &Client, namespace: &str, spec: Value) -> Result<String> {
    let object: DynamicObject = serde_json::from_value(widget("v1", namespace, "attempt", spec))?;
    let params = PostParams {
        dry_run: true,
        ..PostParams::default()
    };
    Ok(outcome(
        widgets(client, "v1", namespace)
            .await?
            .create(&params, &object)
            .await,
    ))
}

fn outcome(result: kube::Result<DynamicObject>) -> String {
    result.map_or_else(
        |error| error.to_string(),
        |object| object.data["spec"].to_string(),
    )
}

fn contains(text: &str, part: &str) -> Result<()> {
    ensure!(text.contains(part), "expected {part:?} in: {text}");
    Ok(())
}

async fn until_contains(part: &str, read: impl AsyncFn() -> Result<String>) -> Result<()> {
    let mut last = String::new();
    let waited = polling::until(part, WAIT_TIMEOUT, async || {
        last = read().await.unwrap_or_else(|error| format!("{error:#}"));
        Ok(last.contains(part))
    })
    .await;
    waited.map_err(|error| error.context(last))
}

async fn until_attempt(client: &Client, namespace: &str, spec: Value, part: &str) -> Result<()> {
    until_contains(part, async || {
        attempt(client, namespace, spec.clone()).await
    })
    .await
}

async fn until_status(client: &Client, configurator: &Value, part: &str) -> Result<()> {
    let text = |pointer: &str| objects::text(configurator, pointer);
    let api = objects::api(
        client,
        text("/apiVersion"),
        text("/kind"),
        text("/metadata/namespace"),
    )
    .await?;
    until_contains(part, async || {
        Ok(api.get(text("/metadata/name")).await?.data["status"].to_string())
    })
    .await
}

async fn patch(api: &Api<DynamicObject>, name: &str, patch: Value) -> String {
    outcome(
        api.patch(name, &PatchParams::default(), &Patch::Merge(patch))
            .await,
    )
}

async fn check_handlers(client: &Client) -> Result<()> {
    apply(client, &manifest("crd.yaml")?).await?;
    // No webhook exists yet, so the API stores this invalid object.
    let mut old = widget("v1", "default", "old", json!({"size": 99}));
    old["metadata"]["finalizers"] = json!(["example.com/a", "example.com/b"]);
    apply(client, &old).await?;
    let mut configurator = manifest("configurator.yaml")?;
    apply(client, &configurator).await?;
    until_attempt(
        client,
        "default",
        json!({"size": 11}),
        "denied the request: spec.replicas must be at most 10",
    )
    .await?;
    until_attempt(
        client,
        "default",
        json!({"note": "kept"}),
        r#"{"color":"blue","note":"kept"}"#,
    )
    .await?;

    let (v1, v2) = (
        widgets(client, "v1", "default").await?,
        widgets(client, "v2", "default").await?,
    );
    until_contains(r#""seen":99"#, async || {
        Ok(v1.get("old").await?.data.to_string())
    })
    .await?;
    apply(
        client,
        &widget(
            "v2",
            "default",
            "new",
            json!({"replicas": 2, "mode": "keep"}),
        ),
    )
    .await?;
    contains(
        &patch(&v2, "new", json!({"spec": {"note": "x"}})).await,
        r#""replicas":2"#,
    )?;
    contains(
        &outcome(v1.get("new").await),
        r#"{"color":"blue","mode":"keep","note":"x","size":2}"#,
    )?;
    contains(
        &patch(&v1, "new", json!({"spec": {"color": "red"}})).await,
        "immutable",
    )?;
    contains(
        &format!("{:?}", v1.delete("new", &DeleteParams::default()).await),
        "protected",
    )?;
    for excluded in ["kube-system", "kube-public"] {
        contains(
            &attempt(client, excluded, json!({"size": 11})).await?,
            r#"{"size":11}"#,
        )?;
    }
    for (spec, part) in [
        (json!({"mode": "trap"}), "unreachable"),
        (json!({"mode": "write"}), "may only set `output`"),
        // The call after this one would run at a low priority.
        (json!({"mode": "loop"}), "200ms"),
        (json!({"note": "x".repeat(100_000)}), "inputSize"),
    ] {
        contains(&attempt(client, "default", spec).await?, part)?;
    }

    configurator["spec"]["webhooks"]["validate"]["failurePolicy"] = json!("Ignore");
    apply(client, &configurator).await?;
    until_attempt(
        client,
        "default",
        json!({"mode": "trap"}),
        r#"{"color":"blue","mode":"trap"}"#,
    )
    .await?;
    contains(
        &attempt(client, "default", json!({"size": 11})).await?,
        "at most 10",
    )?;
    v1.delete("old", &DeleteParams::default()).await?;
    Ok(())
}

/// Removes the finalizers of the invalid Widget, whose other updates fail with `refusal`.
async fn check_finalizers(client: &Client, refusal: &str) -> Result<()> {
    let api = widgets(client, "v1", "default").await?;
    let kept = json!(["example.com/b"]);
    for bypass in [
        json!({"metadata": {"finalizers": kept}, "spec": {"size": 98}}),
        json!({"metadata": {"finalizers": kept, "labels": {"a": "b"}}}),
    ] {
        contains(&patch(&api, "old", bypass).await, refusal)?;
    }
    contains(
        &patch(&api, "old", json!({"metadata": {"finalizers": kept}})).await,
        r#"{"size":99}"#,
    )?;
    contains(
        &patch(
            &api,
            "old",
            json!({"metadata": {"finalizers": null}, "spec": {"size": 98}}),
        )
        .await,
        r#"{"size":98}"#,
    )?;
    ensure!(api.get_opt("old").await?.is_none());
    Ok(())
}

async fn check_removal(client: &Client) -> Result<()> {
    let api = objects::api(
        client,
        "configurator.dev/v1alpha1",
        "ClusterConfigurator",
        "",
    )
    .await?;
    api.delete("widgets", &DeleteParams::default()).await?;
    until_attempt(client, "default", json!({"size": 11}), r#"{"size":11}"#).await
}

fn policy(webhooks: bool, verbs: &[&str]) -> Value {
    let capabilities = json!({"kubernetes": [{"apiGroups": ["example.com"], "resources": ["widgets"], "verbs": verbs}]});
    let spec = json!({"webhooks": webhooks, "capabilities": capabilities});
    json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy", "metadata": {"name": "all"}, "spec": spec})
}

async fn check_tenant(client: &Client) -> Result<()> {
    let tenant = manifest("tenant.yaml")?;
    apply(client, &policy(false, &["watch", "patch"])).await?;
    apply(client, &tenant).await?;
    until_status(client, &tenant, "does not allow webhooks").await?;
    apply(client, &policy(true, &["watch"])).await?;
    until_status(client, &tenant, "spec.webhooks.default changes objects").await?;
    apply(client, &policy(true, &["watch", "patch"])).await?;
    until_attempt(client, "shop", json!({"size": 1}), "blue").await?;
    contains(
        &attempt(client, "default", json!({"size": 1})).await?,
        r#"{"size":1}"#,
    )?;

    // An invalid generation leaves the earlier one running, but does not shield it from the policy.
    let mut invalid = tenant.clone();
    invalid["spec"]["webhooks"]["convert"] = json!({"handler": "convert"});
    apply(client, &invalid).await?;
    until_status(client, &tenant, "a conversion affects all namespaces").await?;
    contains(&attempt(client, "shop", json!({"size": 1})).await?, "blue")?;
    // A denied generation stops the runs, but not the webhooks.
    let mut denied = tenant.clone();
    denied["spec"]["watch"] = json!({"apiVersion": "v1", "kind": "Secret"});
    apply(client, &denied).await?;
    until_status(client, &tenant, "WatchNotAllowed").await?;
    contains(&attempt(client, "shop", json!({"size": 1})).await?, "blue")?;
    apply(client, &policy(false, &["watch", "patch"])).await?;
    until_attempt(client, "shop", json!({"size": 1}), r#"{"size":1}"#).await
}

#[tokio::test]
async fn a_failure_hides_secret_parameters_and_shows_in_the_status() -> Result<()> {
    let world = World::start().await?;
    world.apply(&manifest("crd.yaml")?).await?;
    world.apply_yaml("{apiVersion: v1, kind: Secret, metadata: {name: s, namespace: default}, stringData: {token: hunter22hunter22}}").await?;
    let mut configurator = manifest("configurator.yaml")?;
    configurator["spec"]["parametersFrom"] =
        json!([{"secret": {"name": "s", "namespace": "default"}}]);
    world.apply(&configurator).await?;
    until_attempt(&world.client, "default", json!({"mode": "leak"}), "token").await?;
    let message = attempt(&world.client, "default", json!({"mode": "leak"})).await?;
    ensure!(!message.contains("hunter22"), "{message}");
    for condition in [
        r#""True","type":"Degraded""#,
        r#""False","type":"WebhooksReady""#,
    ] {
        let part = format!(r#""reason":"WebhookFailing","status":{condition}"#);
        until_status(&world.client, &configurator, &part).await?;
    }
    let events = objects::api(&world.client, "events.k8s.io/v1", "Event", "default").await?;
    until_contains(
        r#"writes are refused whenever it does; see the host's log""#,
        async || {
            Ok(serde_json::to_string(
                &events.list(&ListParams::default()).await?,
            )?)
        },
    )
    .await?;
    configurator["spec"]["webhooks"]["validate"]["failurePolicy"] = json!("Ignore");
    world.apply(&configurator).await?;
    until_status(&world.client, &configurator, r#""False","type":"Degraded""#).await?;
    attempt(&world.client, "default", json!({"mode": "trap"})).await?;
    until_status(&world.client, &configurator, "writes pass unchecked").await?;
    world.stop().await
}

#[test]
fn validate_checks_the_names_of_the_handlers() -> Result<()> {
    let folder = tempfile::TempDir::new()?;
    let path = folder.path().join("configurator.yaml");
    let mut configurator = manifest("configurator.yaml")?;
    for (handler, part) in [
        ("convert", "✓"),
        ("typo", r#"spec.webhooks.convert names the handler "typo""#),
    ] {
        configurator["spec"]["webhooks"]["convert"]["handler"] = json!(handler);
        std::fs::write(&path, configurator.to_string())?;
        let program = Program::new("validate")
            .arg(&path)
            .arg("--modules")
            .arg(guests::folder()?);
        contains(&String::from_utf8(program.output()?.stdout)?, part)?;
    }
    Ok(())
}

#[test]
fn a_failed_step_of_a_scenario_names_the_missing_module() -> Result<()> {
    // Beside its sources, `simulate` would build the module.
    let copy = tempfile::tempdir()?;
    let scenario = "scenarios/webhooks-default-validate-and-convert.yaml";
    for file in [
        scenario,
        "modules/webhooks/configurator.yaml",
        "modules/webhooks/crd.yaml",
    ] {
        let path = copy.path().join(file);
        std::fs::create_dir_all(path.with_file_name(""))?;
        std::fs::copy(guests::workspace().join("tests").join(file), path)?;
    }
    let output = Program::new("simulate")
        .arg(copy.path().join(scenario))
        .without_env("CONFIGURATOR_MODULES")
        .output()?;
    contains(&String::from_utf8(output.stdout)?, "webhooks.wasm")
}
