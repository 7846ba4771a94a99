//! The steps that every chart must pass, with the release `books`.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use super::scene::{OWNERS, Objects, Scene, condition, helm, owner};

/// Continues [`run_until_adopted`] with an upgrade and the deletion of the adopted release.
pub async fn run(scene: &mut Scene, upgrade: &Value) -> Result<()> {
    run_until_adopted(scene, upgrade).await?;
    let of_helm = scene.objects().await?;
    scene.apply("books", upgrade);
    scene.deployed("books", 2).await?;
    assert_same(
        "the upgrade after the adoption",
        &secrets(&of_helm),
        &secrets(&scene.objects().await?),
    );
    delete(scene).await.map(drop)
}

/// Takes a release through its life, and then adopts one from Helm. The values `upgrade` must change a Pod template.
pub async fn run_until_adopted(scene: &mut Scene, upgrade: &Value) -> Result<()> {
    scene.apply("books", &json!({}));
    let mut shown = scene.deployed("books", 1).await?.to_string();
    let installed = scene.objects().await?;
    for (path, workload) in workloads(&installed) {
        assert_eq!(workload["metadata"]["generation"], 1, "{path} has rolled");
    }
    annotate(scene).await?;
    shown += &plan(scene, upgrade, 2)?;

    scene.apply("books", upgrade);
    shown += &scene.deployed("books", 2).await?.to_string();
    let upgraded = scene.objects().await?;
    assert_same("the upgrade", &secrets(&installed), &secrets(&upgraded));
    ensure!(workloads(&installed).any(|(path, old)| content(old) != content(&upgraded[path])));

    drift(scene, &upgraded).await?;
    shown += &undo(scene, &installed, &upgraded).await?;
    plan(scene, upgrade, 0)?;
    restart(scene).await?;
    shown += &(scene.kubectl("get events,objectsets -o json") + &scene.log);
    assert_hidden(&installed, &shown)?;

    for (path, kept) in delete(scene).await? {
        if kept["kind"] != "CustomResourceDefinition" {
            scene.send("DELETE", &path, "").await?;
            scene.until(&path, Value::is_null).await?;
        }
    }
    adopt(scene, &installed).await
}

async fn annotate(scene: &mut Scene) -> Result<()> {
    let runs = scene.idle_after(0).await?;
    let before = scene.objects().await?;
    scene.kubectl("annotate app books example.org/team=web");
    scene.idle_after(runs).await?;
    scene.deployed("books", 1).await?;
    assert_same("an annotation", &before, &scene.objects().await?);
    Ok(())
}

fn plan(scene: &Scene, values: &Value, exit_code: i32) -> Result<String> {
    fs::write(
        scene.cluster.info.dir.join("planned.yaml"),
        owner("books", values),
    )?;
    let output = scene
        .command("plan")
        .args("-f planned.yaml -o wide")
        .output()?;
    assert_eq!(output.status.code(), Some(exit_code), "{output:?}");
    Ok(String::from_utf8(output.stdout)?)
}

/// Changes an image, and deletes the Secrets.
async fn drift(scene: &mut Scene, desired: &Objects) -> Result<()> {
    let hotfix = r#"[{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "hotfix"}]"#;
    scene
        .send("PATCH", workloads(desired).next().unwrap().0, hotfix)
        .await?;
    for path in secrets(desired).keys() {
        scene.send("DELETE", path, "").await?;
    }
    until_same(scene, desired).await?;
    scene.deployed("books", 2).await.map(drop)
}

async fn undo(scene: &mut Scene, installed: &Objects, upgraded: &Objects) -> Result<String> {
    let jobs = started_jobs(scene)?;
    let shown = scene.command("undo").args("shop/books --yes").succeeds()?;
    until_same(scene, installed).await?;
    let is_held = |owner: &Value| condition(owner, "Ready")["reason"] == "Held";
    scene.until(&format!("{OWNERS}/books"), is_held).await?;
    scene
        .command("undo")
        .args("shop/books --release --yes")
        .succeeds()?;
    until_same(scene, upgraded).await?;
    scene.deployed("books", 2).await?;
    assert_eq!(started_jobs(scene)?, jobs, "the undo has run a hook");
    Ok(shown)
}

async fn restart(scene: &mut Scene) -> Result<()> {
    scene.stop("TERM")?;
    let before = scene.audit.writes()?.len();
    scene.start()?;
    scene.idle_after(0).await?;
    scene.command("plan").succeeds()?;
    let mut writes = scene.audit.writes()?.split_off(before);
    // Every host reports in the status of its Configurators that it runs them.
    writes.retain(|write| !write.path.contains("configurators/"));
    ensure!(writes.is_empty(), "the restart has written {writes:#?}");
    Ok(())
}

/// Deletes the release, and returns the objects that stay.
pub async fn delete(scene: &mut Scene) -> Result<Objects> {
    let before = scene.objects().await?;
    let path = format!("{OWNERS}/books");
    scene.send("DELETE", &path, "").await?;
    scene.until(&path, Value::is_null).await?;
    let left = scene.objects().await?;
    let has_data = !scene.kubectl("get pvc -o name").is_empty();
    for (path, object) in before
        .iter()
        .chain(&left)
        .filter(|(_, object)| !is_hook(object))
    {
        let annotations = &object["metadata"]["annotations"];
        let is_from_crds = object["kind"] == "CustomResourceDefinition"
            && annotations["meta.helm.sh/release-name"].is_null();
        let is_kept = is_from_crds
            || annotations["helm.sh/resource-policy"] == "keep"
            || has_data && object["kind"] == "Secret";
        assert_eq!(
            left.contains_key(path),
            is_kept,
            "{path} after the deletion"
        );
    }
    assert_eq!(scene.kubectl("get objectsets -o name"), "");
    Ok(left)
}

async fn adopt(scene: &mut Scene, installed: &Objects) -> Result<()> {
    helm(&scene.cluster, "install", "-n shop books", &scene.chart)?;
    let of_helm = scene.objects().await?;
    assert_eq!(
        ordinary(installed),
        ordinary(&of_helm),
        "Helm installs other objects"
    );
    let jobs = started_jobs(scene)?;
    scene.apply("books", &json!({}));
    scene.deployed("books", 1).await?;
    assert_same("the adoption", &of_helm, &scene.objects().await?);
    assert_eq!(started_jobs(scene)?, jobs, "the adoption has run a hook");
    Ok(())
}

/// Returns the names of all Jobs in the order of their creation, without the name of the release.
pub fn started_jobs(scene: &mut Scene) -> Result<String> {
    let writes = scene.audit.writes()?;
    let created = writes.iter().filter(|write| write.code == 201);
    let names = created.filter_map(|write| Some(write.path.split_once("/jobs/")?.1));
    Ok(Vec::from_iter(names).join(" ").replace("books-", ""))
}

pub fn secrets(objects: &Objects) -> Objects {
    let mut secrets = objects.clone();
    secrets.retain(|_, object| object["kind"] == "Secret");
    secrets
}

fn workloads(objects: &Objects) -> impl Iterator<Item = (&String, &Value)> {
    objects
        .iter()
        .filter(|(path, _)| path.starts_with("/apis/apps/"))
}

fn is_hook(object: &Value) -> bool {
    object["metadata"]["annotations"]["helm.sh/hook"].is_string()
}

/// Returns the paths of all objects except hooks.
fn ordinary(objects: &Objects) -> BTreeSet<&String> {
    objects
        .keys()
        .filter(|path| !is_hook(&objects[*path]))
        .collect()
}

/// Returns the parts of an object that reach a Pod.
fn content(object: &Value) -> [&Value; 2] {
    [&object["data"], &object["spec"]["template"]]
}

fn assert_same(step: &str, before: &Objects, after: &Objects) {
    assert_eq!(ordinary(before), ordinary(after), "after {step}");
    for (path, old) in before {
        if let Some(new) = after.get(path) {
            let [old, new] = [old, new].map(|object| format!("{:#}", json!(content(object))));
            let difference = similar::TextDiff::from_lines(&old, &new);
            assert!(
                old == new,
                "{step} has changed {path}:\n{}",
                difference.unified_diff()
            );
        }
    }
}

async fn until_same(scene: &Scene, desired: &Objects) -> Result<()> {
    for path in ordinary(desired) {
        scene
            .until(path, |live| {
                !live.is_null() && content(live) == content(&desired[path])
            })
            .await?;
    }
    Ok(())
}

fn assert_hidden(objects: &Objects, shown: &str) -> Result<()> {
    for (path, secret) in secrets(objects) {
        for (key, encoded) in secret["data"].as_object().into_iter().flatten() {
            let encoded = encoded.as_str().unwrap();
            let plain = BASE64_STANDARD.decode(encoded)?;
            let is_shown =
                shown.contains(encoded) || shown.contains(&*String::from_utf8_lossy(&plain));
            // Shorter values are names and numbers.
            ensure!(
                plain.len() < 10 || !is_shown,
                "{key} of {path} is in {shown}"
            );
        }
    }
    Ok(())
}
