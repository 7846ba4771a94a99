//! What the pages of the console show.

use anyhow::Result;
use configurator_tests::console::{ConsoleClient, lacks};
use serde_json::json;

use super::{APP, CHAIN, Scene, WEB, manifests};

/// The value of the watched Secret, plain and in Base64.
const SECRET: &[&str] = &["correct-horse-battery", "Y29ycmVjdC1ob3JzZS1iYXR0ZXJ5"];

/// Returns the link to the newest run of an object.
async fn newest_run(client: &ConsoleClient, object: &str) -> Result<String> {
    let list = client
        .until(&format!("{APP}/runs?object={object}"), &[".json?"])
        .await?;
    Ok(list
        .split(['"', '?'])
        .find(|part| part.ends_with(".json"))
        .unwrap()
        .to_owned())
}

#[tokio::test]
async fn names_and_messages_stay_text() -> Result<()> {
    let script = json!({"root": {"fail": {"message": "<u>\"broken\"", "isFatal": true}}});
    let role = "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {namespace: default, name: '<u>\"?'}";
    let manifests = manifests(&format!("{CHAIN}\n  parameters: {script}\n---\n{role}"));
    let manifests = manifests.replace(
        "v1, kind: Secret",
        "rbac.authorization.k8s.io/v1, kind: Role",
    );
    let scene = Scene::start(&manifests, "--record data/recordings", "")?;
    let client = &scene.client;
    let (object, run) = (
        format!("{APP}/objects/default/%3Cu%3E%22%3F"),
        newest_run(client, "default/%3Cu%3E%22%3F").await?,
    );
    client.until("", &["Handler failed", &object]).await?;
    for link in [
        String::new(),
        format!("{APP}?filter=<u>\"&state=<u>&done=<u>"),
        object,
        run,
        format!("{APP}/plan"),
    ] {
        let page = client
            .until(
                &link,
                &["default/&lt;u&gt;&quot;?", "&lt;u&gt;&quot;broken"],
            )
            .await?;
        lacks(&page, &["<u>"])?;
    }
    Ok(())
}

#[tokio::test]
async fn a_run_and_a_plan_show_their_changes_and_no_secret() -> Result<()> {
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "default", "name": "copy"}, "data": {"at": "{now}", "password": "{parameter}"}});
    let script = json!({"root": {"requests": [{"name": "write-copy", "apply": map}]}});
    let spec = format!(
        "{CHAIN}\n  parameters: {script}\n  parametersFrom: [{{secret: {{namespace: default, name: web}}}}]"
    );
    let manifests = manifests(&spec).replace("{password:", "{parameter:");
    let scene = Scene::start(
        &manifests,
        "--record data/recordings",
        "--module modules/nothing.wasm",
    )?;
    let client = &scene.client;
    let run = newest_run(client, "default/web").await?;
    for (link, parts) in [
        (String::new(), vec!["Nothing needs your attention"]),
        (APP.to_owned(), vec!["default/web", ">Runs<", ">Plan<"]),
        (WEB.to_owned(), vec!["Secret in v1"]),
        (
            run.clone(),
            vec![
                "The object was created",
                "kind: Secret",
                "apply configmaps default/copy",
                "Succeeded",
                "queryObjects",
            ],
        ),
        (
            format!("{run}?module=running"),
            vec!["No compared call differs"],
        ),
        (
            format!("{run}?module=modules/nothing.wasm"),
            vec!["Call 1 of root differs", "name: write-copy</del>"],
        ),
        (
            format!("{run}?module=app.wasm"),
            vec!["does not have this module"],
        ),
        (format!("{run}?download=scenario"), vec!["kind: Secret"]),
        (
            format!("{APP}/plan?object=web"),
            vec![
                "1 to update",
                "/data/at</td><td class=\"value\"><del>",
                "<ins>",
            ],
        ),
        (
            format!("{APP}/plan?module=modules/nothing.wasm"),
            vec!["no changes"],
        ),
    ] {
        lacks(&client.until(&link, &parts).await?, SECRET)?;
    }
    let file = run.replace("configurators/-/app/runs", "data/recordings/app");
    let scenario = scene
        .sandbox
        .program("recordings", "to-scenario")
        .arg(file)
        .succeeds()?;
    assert_eq!(
        client.page(&format!("{run}?download=scenario")).await?,
        scenario
    );
    Ok(())
}

#[tokio::test]
async fn objects_have_pages_a_filter_and_the_missing_capability() -> Result<()> {
    let script = json!({"root": {"ifNamed": {"web": {"requests": [{"name": "list", "listConfigMaps": "default"}]}}}});
    let mut manifests = manifests(&format!("{CHAIN}\n  parameters: {script}"));
    manifests.extend((10..70).map(|number| {
        format!("---\n{{apiVersion: v1, kind: Secret, metadata: {{name: key-{number}}}}}\n")
    }));
    let scene = Scene::start(&manifests, "", "")?;
    let client = &scene.client;
    client
        .until(
            APP,
            &[
                "Add this rule to spec.capabilities",
                "<pre>kubernetes:\n  - {apiGroups:",
                "verbs: [list]}\n</pre>",
            ],
        )
        .await?;
    for (query, shown, hidden) in [
        // The failed object comes first, and so pushes key-59 to the second page.
        ("page=x", ["1–50 of 61", "key-58<"], "key-59<"),
        ("page=99", ["51–61 of 61", "key-59<"], "key-58<"),
        ("filter=KEY-2", [">10 of 61", "key-29<"], "key-30<"),
        (
            "filter=key",
            ["?filter=key&amp;page=2", "key-59<"],
            "key-60<",
        ),
        (
            "state=Missing+permission",
            [">1 of 61", "default/web<"],
            "key-10<",
        ),
    ] {
        lacks(
            &client.until(&format!("{APP}?{query}"), &shown).await?,
            &[hidden],
        )?;
    }
    for link in [
        "other",
        "configurators/-/other",
        "configurators/-/app/objects/default/other",
        "configurators/-/app/runs",
    ] {
        assert_eq!(
            client.http.get(client.url(link)).send().await?.status(),
            404,
            "{link}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_set_stays_visible_after_its_host_has_stopped() -> Result<()> {
    let map =
        |name: &str| json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});
    let script = json!({"root": {"desired": {"entries": [
        {"name": "base", "object": map("base"), "readyWhen": "false"},
        {"name": "top", "object": map("top"), "dependsOn": ["base"]},
    ]}}});
    let mut scene = Scene::start(
        &manifests(&format!("{CHAIN}\n  sets: {{}}\n  parameters: {script}")),
        "",
        "",
    )?;
    let set = ["0 of 2 ready", "Stage 2 of 2", "waits for base"];
    scene.client.until(WEB, &set).await?;
    scene.client.until(APP, &[">Suspend<", ">Plan<"]).await?;

    scene.host.signal("TERM")?;
    scene.host.wait_for_exit()?;
    lacks(
        &scene
            .client
            .until(APP, &["The cluster is unreachable", "default/web"])
            .await?,
        &[">Suspend<", ">Plan<"],
    )?;
    scene.console.signal("TERM")?;
    assert!(scene.console.wait_for_exit()?.success());

    let revisions = scene.sandbox.revisions()?;
    let console = scene
        .sandbox
        .program("console", "--data-dir data")
        .start()?;
    let client = ConsoleClient::of(&console)?;
    client.until(WEB, &set).await?;
    lacks(
        &client
            .until(APP, &["read-only snapshot", "default/web"])
            .await?,
        &[">Suspend<", ">Plan<", "incomplete"],
    )?;
    // The console holds no lock, and has written nothing.
    assert_eq!(scene.sandbox.revisions()?, revisions);
    Ok(())
}
