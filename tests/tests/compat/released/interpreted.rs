//! The one-file operators and the chart's release of the releases since 0.3.0, with today's interpreters.

use anyhow::Result;
use configurator_cluster::objects;
use configurator_tests::guests;
use configurator_tests::polling::until;
use configurator_tests::program::WAIT_TIMEOUT;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::cluster_store::{STORES, serve};
use super::data::{get, stop};
use super::fixture::{Fixture, for_each_recent_release, frozen};

async fn no_member_is_rewritten_and_a_new_revision_keeps_the_generated_values(
    commit: &'static str,
) -> Result<()> {
    let fixture = Fixture::of(commit, &["project", "operators"])?;
    let client = serve(&fixture).await?;
    let host = fixture.program("run").args(STORES);
    let host = host.args("--modules projects/chart --modules");
    let host = host.arg(guests::folder()?).start()?;
    for run in [
        "hello-python default",
        "hello-javascript default",
        "vault default/example",
    ] {
        host.until_printed(&format!("✓ {run}"))?;
    }
    let written: Value = serde_json::from_str(&fixture.read("written.json")?)?;
    let [_, _, map, secret] = objects::items(&written, "/items") else {
        panic!("{written}");
    };
    for member in objects::items(&written, "/items") {
        let (kind, name) = ("/kind", "/metadata/name");
        let found = get(
            &client,
            objects::text(member, kind),
            objects::text(member, name),
        );
        assert_eq!(found.await?, *member);
    }

    let releases = objects::api(&client, "example.org/v1alpha1", "Vault", "default").await?;
    let patch = Patch::Merge(json!({"spec": {"color": "blue"}}));
    releases
        .patch("example", &PatchParams::default(), &patch)
        .await?;
    until("the revision is deployed", WAIT_TIMEOUT, async || {
        let release = json!(releases.get("example").await?);
        let conditions = objects::items(&release, "/status/conditions");
        let is_ready = |found: &Value| found["type"] == "Ready" && found["status"] == "True";
        Ok(release["status"]["revision"] == 2 && conditions.iter().any(is_ready))
    })
    .await?;
    let data = json!({"color": "blue", "node": map["data"]["node"]});
    assert_eq!(get(&client, "ConfigMap", "example").await?["data"], data);
    assert_eq!(
        get(&client, "Secret", "example").await?["data"],
        secret["data"]
    );
    stop(host)
}
for_each_recent_release!(no_member_is_rewritten_and_a_new_revision_keeps_the_generated_values);

#[tokio::test(flavor = "multi_thread")]
async fn a_stored_revision_of_1fbe0fd4_runs_and_a_kept_set_returns() -> Result<()> {
    check_stored_revision_and_kept_set("1fbe0fd4").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stored_revision_of_5d944171_runs_and_a_kept_set_returns() -> Result<()> {
    check_stored_revision_and_kept_set("5d944171").await
}

async fn check_stored_revision_and_kept_set(commit: &'static str) -> Result<()> {
    let fixture = Fixture::of(commit, &["later"])?;
    let client = serve(&fixture).await?;
    let written: Value = serde_json::from_str(&fixture.read("written.json")?)?;
    let [login, settings] = objects::items(&written, "/items") else {
        panic!("{written}");
    };
    // The folder has no module, and the newest text has an error, so only the stored revisions can run.
    std::fs::create_dir(fixture.path("modules"))?;
    let kept = frozen(commit).join("additions/kept.yaml");
    let host = fixture
        .program("run")
        .args(STORES)
        .arg("-f")
        .arg(kept)
        .start()?;
    for run in [
        "hello-python default",
        "shops default/books",
        "kept default/tenant",
    ] {
        host.until_printed(&format!("✓ {run}"))?;
    }
    for (kind, member) in [("Secret", login), ("ConfigMap", settings)] {
        let found = get(&client, kind, objects::text(member, "/metadata/name")).await?;
        assert_eq!(found["data"], member["data"]);
        assert_eq!(found["metadata"]["uid"], member["metadata"]["uid"]);
        assert!(
            found["metadata"]["labels"]["applyset.kubernetes.io/part-of"].is_string(),
            "{found}"
        );
    }
    stop(host)
}
