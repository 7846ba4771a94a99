//! The details that a person needs before acting: members, requests, Events and all causes.

use anyhow::Result;
use configurator_tests::console::{ConsoleClient, lacks};
use configurator_tests::endpoint::Endpoint;
use serde_json::json;

use super::{APP, CHAIN, Scene, WEB, manifests};
use crate::sandbox::Sandbox;

#[tokio::test]
async fn a_member_opens_to_its_manifest_and_difference_without_secrets() -> Result<()> {
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "key", "annotations": {"copy": "hunter2-hunter2"}}, "stringData": {"token": "hunter2-hunter2"}});
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "page"}, "data": {"at": "{now}", "color": "<blue>"}});
    let script = json!({"root": {"desired": {"entries": [{"name": "key", "object": secret}, {"name": "page", "object": map}]}}});
    let manifests = manifests(&format!("{CHAIN}\n  sets: {{}}\n  parameters: {script}"))
        .replace("[configmaps]", "[configmaps, secrets]")
        .replace(
            "kind: Secret,",
            "kind: Secret, fieldSelector: metadata.name=web,",
        );
    let scene = Scene::start(&manifests, "", "")?;
    let client = &scene.client;
    let link = |kind: &str, name: &str| format!("{WEB}/members/{kind}%20default%2F{name}");
    let page = client.until(WEB, &["2 of 2 ready"]).await?;
    assert!(page.contains(&link("ConfigMap", "page")), "{page}");
    client
        .until(
            &link("ConfigMap", "page"),
            &["&lt;blue&gt;", "/data/at</td>", "<h2>Events"],
        )
        .await?;
    let page = client.until(&link("Secret", "key"), &["token:"]).await?;
    lacks(&page, &["hunter2", "aHVudGVy", "/data/at"])?;
    let stranger = client.http.get(client.url(&link("Secret", "web")));
    assert_eq!(stranger.send().await?.status(), 404);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn an_unknown_outcome_shows_its_request_and_asks_before_a_resend() -> Result<()> {
    let (sandbox, endpoint) = (Sandbox::new()?, Endpoint::start().await?);
    endpoint.drop_responses(true);
    let server = endpoint.authority();
    let request = json!({"name": "charge", "http": {"method": "POST", "url": format!("http://{server}/?token=hunter2")}});
    let machine = json!({"state": {"in": "ConfigMap"}, "phases": [
        {"name": "Pay", "onDone": "Paid", "onError": "Stopped", "serial": [{"name": "card", "handler": "root", "once": true, "parameters": {"script": {"requests": [request]}}}]},
        {"name": "Paid", "terminal": true},
        {"name": "Stopped", "stable": true},
    ]});
    let spec = format!("  http: [{{hosts: ['{server}'], methods: [POST]}}]\n  machine: {machine}");
    sandbox.write(
        "app.yaml",
        &manifests(&spec).replace("app.wasm", "scripted.wasm"),
    )?;
    let host = sandbox
        .host("-f app.yaml --listen 127.0.0.1:0")
        .env(
            "CONFIGURATOR_HTTP_INTERNAL_HOSTS",
            format!("[\"{server}\"]"),
        )
        .start()?;
    host.until_printed(" applied")?;
    let console = sandbox.program("console", "--data-dir data").start()?;
    let client = ConsoleClient::of(&console)?;

    let page = client.until(WEB, &["Outcome unknown", ">Resume<"]).await?;
    lacks(&page, &[r#"name="action""#, "hunter2"])?;
    let shown = sandbox
        .program("flow", "show app web --kubeconfig data/kubeconfig")
        .succeeds()?;
    for text in [page, shown] {
        assert!(
            text.contains(&format!("charge: POST http://{server}")),
            "{text}"
        );
        assert!(
            text.contains(endpoint.keys()[0].trim_matches('"')),
            "{text}"
        );
    }
    client
        .until(APP, &["<dt>Failed</dt><dd>1</dd>", r#"title="Degraded""#])
        .await?;

    // One confirmation covers one resend.
    let form = client
        .form(&format!("{WEB}?confirm=resume"), "resume")
        .await?;
    client.post(WEB, &form).send().await?.error_for_status()?;
    endpoint.requests(2).await;
    let mut polling = configurator_tests::polling::Polling::start();
    while client
        .form(&format!("{WEB}?confirm=resume"), "resume")
        .await?
        == form
    {
        polling.pause().await;
    }
    assert_eq!(client.post(WEB, &form).send().await?.status(), 409);

    client.press(&format!("{WEB}?confirm=skip"), "skip").await?;
    client.press(WEB, "resume").await?;
    client.until(WEB, &["Current phase Paid"]).await?;
    assert_eq!(endpoint.keys().len(), 2);
    Ok(())
}

#[tokio::test]
async fn an_object_shows_no_events_of_another_configurator() -> Result<()> {
    let failing = |message: &str| {
        manifests(&format!(
            "{CHAIN}\n  parameters: {{root: {{fail: {{message: {message}, isFatal: true}}}}}}"
        ))
    };
    let other = failing("their-fault").replace("{name: app}", "{name: other}");
    let both = format!(
        "{}---{}",
        failing("our-fault"),
        other.split_once("---").unwrap().1
    );
    let scene = Scene::start(&both, "", "")?;
    for (name, own, foreign) in [
        ("other", "their-fault", "our-fault"),
        ("app", "our-fault", "their-fault"),
    ] {
        let page = scene
            .client
            .until(&WEB.replace("app", name), &[r#"title="Warning""#, own])
            .await?;
        lacks(&page, &[foreign])?;
        lacks(&scene.command("events", name)?, &[foreign])?;
    }
    Ok(())
}
