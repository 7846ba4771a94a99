//! Previews of straight-line handlers. The test program `languages` runs their scenarios.

use anyhow::Result;
use configurator_core::request::ObjectRef;
use configurator_host::preview::{Preview, PreviewRequest, Subject};
use configurator_tests::guests;
use configurator_tests::world::{World, read};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

fn file(name: &str) -> Result<String> {
    read(&guests::workspace().join(format!("tests/modules/conformance/straight/{name}.yaml")))
}

async fn plan(world: &World, name: &str) -> Result<Preview> {
    let key = ObjectRef {
        namespace: String::new(),
        name: name.into(),
    };
    let request = PreviewRequest {
        declaration: Some(configurator_yaml::from_str::<Value>(&file(name)?)?),
        ..PreviewRequest::new(key, Subject::All)
    };
    let preview = world.previewer.plan(request).await?;
    assert!(!preview.has_errors(), "{preview:#?}");
    Ok(preview)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_preview_answers_reads_and_members_and_ends_at_an_http_request() -> Result<()> {
    let world = World::start().await?;
    world.apply_yaml(&file("objects")?).await?;
    world.settled(&[]).await?;
    for (name, expected) in [
        ("members", "Deployment.apps default/web"),
        ("edges", "/status/listed"),
        (
            "account",
            "needs the response to a request that was not sent",
        ),
    ] {
        let preview = format!("{:#?}", plan(&world, name).await?);
        assert!(preview.contains(expected), "{preview}");
    }
    let deployments = world.objects("apps/v1", "Deployment", "default").await?;
    assert!(deployments.get_opt("web").await?.is_none());

    world.apply_yaml(&file("members")?).await?;
    let apps = world.objects("test.example/v1", "App", "default").await?;
    world
        .until("the member", || async {
            Ok(deployments.get_opt("web").await?.is_some())
        })
        .await?;
    let status = Patch::Merge(json!({"status": {"replicas": 3, "readyReplicas": 2}}));
    deployments
        .patch_status("web", &PatchParams::default(), &status)
        .await?;
    world
        .until("the status", || async {
            Ok(apps.get("shop").await?.data["status"]["ready"] == 2)
        })
        .await?;
    // A preview that missed the member would reset the status.
    let preview = plan(&world, "members").await?;
    assert_eq!(
        (preview.owners.len(), preview.writes().count()),
        (1, 0),
        "{preview:#?}"
    );
    world.stop().await
}
