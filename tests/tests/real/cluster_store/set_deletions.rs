//! The deletion of a set across a restart.

use std::time::Duration;

use anyhow::Result;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{DeleteParams, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use serde_json::json;

use super::hosts::settle;
use super::set_costs::Operator;

#[tokio::test(start_paused = true)]
async fn an_owner_that_another_finalizer_holds_gets_no_members_again() -> Result<()> {
    let cleanup = json!({"deletion": {"by": "Finalizer", "phases": [{"name": "gone", "handler": "root"}]}, "parameters": {"gone": {}}});
    for fields in [json!({}), cleanup] {
        let operator = Operator::with(&fields).await?;
        let world = operator.site.start().await?;
        operator.apply(0, &["1"]).await?;
        settle(&world).await?;
        let owners = &operator.site.things.api;
        let hold =
            json!([{"op": "add", "path": "/metadata/finalizers/-", "value": "example.org/hold"}]);
        let hold = Patch::Json::<()>(serde_json::from_value(hold)?);
        owners.patch("o0", &PatchParams::default(), &hold).await?;
        operator.site.delete("o0").await?;
        let is_cleaned = async || -> Result<()> {
            let owner = owners.get("o0").await?;
            assert_eq!(owner.finalizers(), ["example.org/hold"]);
            assert_ne!(owner.data["status"]["conditions"][0]["status"], "True");
            assert!(operator.text_of("o0-0").await.is_err(), "{fields}");
            Ok(())
        };
        settle(&world).await?;
        is_cleaned().await?;
        world.stop().await?;
        let world = operator.site.start().await?;
        is_cleaned().await?;
        let status = owners.get("o0").await?.data["status"].to_string();
        assert!(status.contains("finalizers of others"), "{status}");
        let release = Patch::Merge(json!({"metadata": {"finalizers": null}}));
        owners
            .patch("o0", &PatchParams::default(), &release)
            .await?;
        settle(&world).await?;
        assert!(owners.get_opt("o0").await?.is_none());
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_choice_to_orphan_outlasts_a_restart_during_the_cleanup() -> Result<()> {
    let cleanup = json!({
        "deletion": {"by": "Finalizer", "phases": [{"name": "gone", "handler": "root"}]},
        "parameters": {"gone": {"againAfterMs": 60_000}},
    });
    let operator = Operator::with(&cleanup).await?;
    let world = operator.site.start().await?;
    operator.apply(0, &["1"]).await?;
    settle(&world).await?;
    let owners = &operator.site.things.api;
    owners.delete("o0", &DeleteParams::orphan()).await?;
    settle(&world).await?;
    let finalizers = owners.get("o0").await?.metadata.finalizers;
    assert_eq!(finalizers.unwrap(), ["configurator.dev/things"]);
    world.stop().await?;
    let client = &operator.site.wire.direct;
    let version = "configurator.dev/v1alpha1";
    let all =
        configurator_cluster::objects::api(client, version, "ClusterConfigurator", "").await?;
    let done = json!({"spec": {"parameters": {"gone": {"againAfterMs": null}}}});
    all.patch("things", &PatchParams::default(), &Patch::Merge(done))
        .await?;
    let world = operator.site.start().await?;
    assert!(owners.get_opt("o0").await?.is_none());
    assert_eq!(operator.text_of("o0-0").await?, "1");
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_set_whose_owner_was_deleted_without_the_finalizer_does_not_stay_ready() -> Result<()> {
    let cleanup = json!({"deletion": {"by": "Finalizer", "phases": [{"name": "gone", "handler": "root"}]}, "parameters": {"gone": {}}});
    let (held, plain) = (json!(["example.org/hold"]), json!({}));
    for (fields, finalizers) in [(&plain, &held), (&cleanup, &held), (&plain, &json!([]))] {
        let operator = Operator::with(fields).await?;
        let world = operator.site.start().await?;
        operator.apply(0, &["1"]).await?;
        settle(&world).await?;
        world.stop().await?;
        let patch = Patch::Merge(json!({"metadata": {"finalizers": finalizers}}));
        let owners = &operator.site.things.api;
        owners.patch("o0", &PatchParams::default(), &patch).await?;
        operator.site.delete("o0").await?;
        let world = operator.site.start_unsettled().await?;
        tokio::time::sleep(Duration::from_secs(30)).await;
        let members: Api<ConfigMap> = Api::default_namespaced(operator.site.wire.direct.clone());
        members.delete("o0-0", &DeleteParams::default()).await?;
        tokio::time::sleep(Duration::from_secs(30)).await;
        let status = operator.set_of("o0").await?.status.unwrap();
        assert_ne!(status.state, "Ready", "{fields} {finalizers}");
        assert!(operator.text_of("o0-0").await.is_err());
        world.stop().await?;
    }
    Ok(())
}
