//! The buttons of the console.

use anyhow::Result;
use configurator_tests::console::lacks;

use super::{APP, CHAIN, Scene, WEB, manifests};

#[tokio::test]
async fn a_configurator_is_retried_suspended_and_rolled_back() -> Result<()> {
    let manifests = manifests(CHAIN).replace(
        "app.wasm",
        "app.wasm, rollout: {canary: {percent: 10, duration: 1h}}",
    );
    let scene = Scene::start(&manifests, "", "")?;
    let client = &scene.client;
    lacks(
        &client.until(APP, &["No failure", "Settled"]).await?,
        &[">Roll back<", ">Resume<", ">Runs<"],
    )?;
    client.press(APP, "retry").await?;
    assert!(
        scene
            .command("status", "app -o yaml")?
            .contains("configurator.dev/retry")
    );

    // An open page follows a change that a command makes.
    let mut stream = client
        .http
        .get(client.url(APP))
        .header("accept", "text/event-stream")
        .send()
        .await?;
    let mut received = String::from_utf8_lossy(&stream.chunk().await?.unwrap()).into_owned();
    scene.command("suspend", "app")?;
    while !received.contains(">Resume<") {
        received += &String::from_utf8_lossy(&stream.chunk().await?.unwrap());
    }
    lacks(&client.page(APP).await?, &[">Retry<", ">Suspend<"])?;
    client.press(APP, "resume").await?;
    client
        .until(APP, &["runs start when objects change"])
        .await?;

    // An empty custom section changes the digest.
    let module = [
        std::fs::read(scene.sandbox.path("app.wasm"))?,
        vec![0, 2, 1, b'x'],
    ]
    .concat();
    std::fs::write(scene.sandbox.path("new.wasm"), module)?;
    std::fs::rename(
        scene.sandbox.path("new.wasm"),
        scene.sandbox.path("app.wasm"),
    )?;
    client
        .until(APP, &["10 % of the objects", ">Roll back<"])
        .await?;
    client
        .press(&format!("{APP}?confirm=rollback"), "rollback")
        .await?;
    client.until(APP, &["Pinned to"]).await?;
    Ok(())
}

const MACHINE: &str = r#"machine:
    errorCodes: {Full: {guidance: "Free **some** <space>."}}
    phases:
      - name: Check
        view: CheckList
        onDone: Work
        parallel: [{name: disk, handler: root, description: The disk has room}]
      - name: Work
        view: ObjectDetail
        onError: Stopped
        serial:
          - {name: first, handler: root, parameters: {scripts: [{wait: {signals: [approved]}, details: {disk-1: "<copied>"}}, {}]}}
          - {name: second, handler: root, parameters: {script: {wait: {signals: [approved]}}}}
          - {name: third, handler: root, parameters: {script: {fail: {message: no room, code: Full, isFatal: true}}}}
      - {name: Stopped, stable: true}
    state: {in: ConfigMap}"#;

#[tokio::test]
async fn a_flow_is_approved_once_canceled_and_resumed() -> Result<()> {
    let scene = Scene::start(&manifests(MACHINE), "", "")?;
    let client = &scene.client;
    client
        .until("", &["Work/first waits for approval", WEB])
        .await?;
    let views = [
        "1 of 1 checks passed",
        "<dt>disk-1</dt><dd>&lt;copied&gt;</dd>",
        "<td>Check/disk</td>",
    ];
    lacks(&client.until(WEB, &views).await?, &[">Resume<"])?;

    let first = client.form(WEB, "approve").await?;
    client.post(WEB, &first).send().await?.error_for_status()?;
    client
        .until(WEB, &["Work/second waits for approval"])
        .await?;
    assert_eq!(
        client.post(WEB, &first).send().await?.status(),
        409,
        "the old page approved the next step"
    );

    client
        .press(&format!("{WEB}?confirm=cancel"), "cancel")
        .await?;
    lacks(
        &client
            .until(WEB, &[">Resume<", "Work was interrupted"])
            .await?,
        &[">Approve<", ">Cancel<"],
    )?;
    client.press(WEB, "resume").await?;
    client
        .until(WEB, &["Work/second waits for approval"])
        .await?;

    scene.command("flow", "skip app web Work/second --reason tested")?;
    client
        .until(
            WEB,
            &[
                "no room (Full)",
                "Free <strong>some</strong> &lt;space&gt;.",
            ],
        )
        .await?;
    Ok(())
}
