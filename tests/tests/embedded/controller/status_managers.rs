//! Two Configurators that write the same field of a status.

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::world::{World, read};
use kube::api::{DeleteParams, Patch, PatchParams};
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_configurator_takes_over_a_status_only_from_a_deleted_one() -> Result<()> {
    let folder = guests::workspace().join("tests/modules/conformance/straight");
    let world = World::start().await?;
    world
        .apply_yaml(&read(&folder.join("objects.yaml"))?)
        .await?;
    let apps = world.objects("test.example/v1", "App", "default").await?;
    let change =
        Patch::Merge(json!({"metadata": {"labels": {"role": "reader"}}, "spec": {"reads": "-"}}));
    apps.patch("shop", &PatchParams::default(), &change).await?;
    // Each run draws another number.
    let number = async || anyhow::Ok(apps.get("shop").await?.data["status"]["number"].clone());
    let configurator =
        read(&folder.join("reads.yaml"))?.replace("cache: {reads: true, dependencies: true}", "");
    world.apply_yaml(&configurator).await?;
    world.settled(&["reads"]).await?;
    let first = number().await?;

    world
        .apply_yaml(&configurator.replace("{name: reads}", "{name: renamed}"))
        .await?;
    let configurators = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    let status =
        async || anyhow::Ok(configurators.get("renamed").await?.data["status"].to_string());
    world
        .until("the conflict", || async {
            Ok(status().await?.contains("ccfgr/reads/status"))
        })
        .await?;
    assert_eq!(number().await?, first);

    configurators
        .delete("reads", &DeleteParams::default())
        .await?;
    world
        .until("the takeover", || async { Ok(number().await? != first) })
        .await?;
    world.stop().await
}
