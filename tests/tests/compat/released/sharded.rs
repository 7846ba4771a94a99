//! A real cluster in which two hosts with shards have left a chart's release and two unfinished rollouts.

use std::collections::BTreeMap;

use anyhow::Result;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_cluster::objects::{self, items, text};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::guests;
use configurator_tests::polling::until;
use configurator_tests::program::WAIT_TIMEOUT;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::data::{get, stop};
use super::fixture::Fixture;

#[tokio::test(flavor = "multi_thread")]
async fn no_member_is_rewritten_and_both_rollouts_continue() -> Result<()> {
    let fixture = Fixture::latest(&["embedded", "project", "sharded"])?;
    let plane = ControlPlane::start(&ControlPlaneOptions::default()).await?;
    let cluster = &plane.info().kubernetes;
    // Seals and records depend on uids, so the objects go straight into the API server's etcd, as in a restore of a snapshot.
    let mut etcd = plane.info().etcd(&[&cluster.etcd]).await?;
    let registry: BTreeMap<String, String> = serde_json::from_str(&fixture.read("registry.json")?)?;
    for (key, value) in registry {
        etcd.put(key, STANDARD.decode(value)?, None).await?;
    }
    let client = plane.info().client().await?;
    let api = async |version, kind| objects::api(&client, version, kind, "").await;
    let group = "configurator.dev/v1alpha1";
    for (version, kind) in [
        (group, "ClusterConfigurator"),
        (group, "ObjectSet"),
        ("example.org/v1alpha1", "Vault"),
    ] {
        until(kind, WAIT_TIMEOUT, async || {
            Ok(api(version, kind).await.is_ok())
        })
        .await?;
    }
    let written: Value = serde_json::from_str(&fixture.read("written.json")?)?;
    let members = async || {
        let mut found = Vec::new();
        for member in items(&written, "/items") {
            found.push(
                get(
                    &client,
                    text(member, "/kind"),
                    text(member, "/metadata/name"),
                )
                .await?,
            );
        }
        anyhow::Ok(found)
    };
    let before = members().await?;
    for (found, member) in before.iter().zip(items(&written, "/items")) {
        assert_eq!(found["data"], member["data"]);
    }

    let program = |command| {
        fixture
            .program(command)
            .env("KUBECONFIG", &cluster.kubeconfig)
    };
    let host = program("run")
        .args("--config settings/shards.toml --modules modules --modules projects/chart --modules");
    let host = host
        .arg(guests::folder()?)
        .arg("--kubeconfig")
        .arg(&cluster.kubeconfig)
        .start()?;
    host.until_printed("✓ vault default/example")?;
    for name in ["held", "stepped"] {
        for number in 1..=4 {
            host.until_printed(&format!("✓ {name} default/{name}-{number}"))?;
        }
    }
    let configurators = api(group, "ClusterConfigurator").await?;
    let until_stage = async |name: &str, stage: &str| {
        until(&format!("{name} is {stage}"), WAIT_TIMEOUT, async || {
            Ok(configurators.get(name).await?.data["status"]["rollout"]["stage"] == stage)
        })
        .await
    };
    until_stage("held", "Held").await?;
    until_stage("stepped", "Canary").await?;
    // The comparison includes the resource versions.
    assert_eq!(members().await?, before);

    program("rollout").args("approve held").succeeds()?;
    let short = json!({"spec": {"module": {"rollout": {"canary": {"duration": "1s"}}}}});
    configurators
        .patch("stepped", &PatchParams::default(), &Patch::Merge(short))
        .await?;
    until_stage("held", "Promoted").await?;
    until_stage("stepped", "Promoted").await?;
    until("every page is new", WAIT_TIMEOUT, async || {
        let is_new = |member: &&Value| member["data"]["version"] == "next";
        Ok(members().await?.iter().filter(is_new).count() == 8)
    })
    .await?;
    stop(host)
}
