//! Reviews and new seals, on the embedded servers.

use std::sync::Arc;

use anyhow::Result;
use configurator_core::desired::marks::SKIP_PRE_TERMINATE;
use configurator_host::internal::reseal::Review;
use configurator_resource::object_set::ObjectSet;
use configurator_sinks::configstore::EmbeddedConfigStore;
use configurator_sinks::secretstore::STATE_KEY;
use configurator_tests::machine::definition;
use configurator_tests::world::{Servers, StoreLocation, World};
use kube::api::{DeleteParams, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use serde_json::{Value, json};

use super::workload::{Workload, config_map, machine};

async fn start(servers: &Servers) -> Result<World> {
    World::start_on(servers.clone(), |builder| builder).await
}

async fn set_up() -> Result<(Servers, World, Workload)> {
    let servers = StoreLocation::default().open().await?;
    let world = start(&servers).await?;
    let workload = Workload(world.client.clone());
    Ok((servers, world, workload))
}

async fn review(servers: &Servers) -> Result<Review> {
    Ok(Review::read(
        &servers.cluster.client,
        servers.config.clone(),
        servers.secrets.clone(),
        &|_: &str| true,
    )
    .await?)
}

async fn lose_key(servers: &Servers, world: World) -> Result<()> {
    world.stop().await?;
    assert!(review(servers).await?.candidates.is_empty());
    assert!(servers.secrets.delete(STATE_KEY).await?);
    Ok(())
}

/// Seals every candidate, and returns their names.
async fn reseal(servers: &Servers) -> Result<Vec<String>> {
    let found = review(servers).await?;
    found.create_key().await?;
    for candidate in &found.candidates {
        found.seal(candidate).await?;
    }
    assert!(review(servers).await?.candidates.is_empty());
    Ok(found
        .candidates
        .into_iter()
        .map(|candidate| candidate.name)
        .collect())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refusals_name_the_command_and_the_work_continues_after_it() -> Result<()> {
    let (servers, world, workload) = set_up().await?;
    workload.begin().await?;
    let (effects, password) = (
        workload.effects().await?,
        servers.secrets.get("password").await?,
    );
    lose_key(&servers, world).await?;
    let world = start(&servers).await?;
    workload
        .until_reported("key was lost, run `configurator store reseal`", 3)
        .await?;
    workload
        .until_reported("records were lost, run `configurator store reseal`", 1)
        .await?;
    world.stop().await?;
    assert_eq!(reseal(&servers).await?.len(), 4);
    let world = start(&servers).await?;
    workload.advance(0).await?;
    assert_eq!(servers.secrets.get("password").await?, password);
    workload.finish(&effects).await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_work_of_a_host_with_stores_in_memory_is_recovered() -> Result<()> {
    let (mut servers, world, workload) = set_up().await?;
    workload.begin().await?;
    let staged = workload.get("status-staged").await?;
    lose_key(&servers, world).await?;
    servers.config = Arc::new(EmbeddedConfigStore::memory());
    servers.secrets.delete_all("").await?;
    assert_eq!(
        reseal(&servers).await?,
        [
            "map:default/map",
            "shops:default/books",
            "status:default/status"
        ]
    );
    let world = start(&servers).await?;
    workload.advance(0).await?;
    assert_eq!(workload.get("status-staged").await?, staged);
    workload.finish(&workload.effects().await?).await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_after_the_review_gets_no_seal() -> Result<()> {
    let (servers, world, workload) = set_up().await?;
    workload.begin().await?;
    lose_key(&servers, world).await?;
    let shown = review(&servers).await?;
    assert_eq!(servers.secrets.get(STATE_KEY).await?, None);
    assert_eq!(review(&servers).await?.digest(), shown.digest());

    let (releases, params) = (workload.releases("status").await?, PatchParams::default());
    releases
        .api
        .patch_status(
            "status",
            &params,
            &Patch::Merge(json!({"status": {"phase": "Done"}})),
        )
        .await?;
    let with_phase = review(&servers).await?.digest();
    assert_ne!(with_phase, shown.digest());
    let name = workload.object_sets().await?[0].name_any();
    let sets = Api::<ObjectSet>::namespaced(workload.0.clone(), "default");
    sets.patch(
        &name,
        &params,
        &Patch::Merge(json!({"spec": {"version": 99}})),
    )
    .await?;
    assert_ne!(review(&servers).await?.digest(), with_phase);

    shown.create_key().await?;
    for candidate in &shown.candidates {
        assert_eq!(
            shown.seal(candidate).await.is_err(),
            candidate.name.starts_with("shops:"),
            "{}",
            candidate.name
        );
    }
    assert_eq!(releases.phase("status").await?, "Work");
    assert_eq!(reseal(&servers).await?, ["shops:default/books"]);

    workload
        .apply(&machine("rival", "status", "Status"))
        .await?;
    let found = review(&servers).await?;
    assert!(found.candidates.is_empty());
    assert!(
        found.obstacles[0].starts_with("rival:default/status: another Configurator"),
        "{:?}",
        found.obstacles
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_pre_terminate_requests_block_a_deletion_until_they_are_stored_or_skipped()
-> Result<()> {
    for (is_deleted_first, has_no_answer) in [(true, true), (true, false), (false, false)] {
        let (servers, world, workload) = set_up().await?;
        let entry = json!({"name": "data", "object": config_map("data", json!({"a": "1"}))});
        let backup = json!({"name": "backup", "apply": config_map("backup", json!({}))});
        workload
            .declare_set(json!({"entries": [entry], "preTerminate": [backup]}))
            .await?;
        workload.until_reported("\"preTerminate\"", 1).await?;
        lose_key(&servers, world).await?;
        if has_no_answer {
            workload
                .patch("books", json!({"data": {"set": "broken"}}))
                .await?;
        }
        if is_deleted_first {
            workload.delete_owner().await?;
        }
        reseal(&servers).await?;
        let world = start(&servers).await?;
        if has_no_answer {
            workload
                .until_reported("were lost with the state key", 1)
                .await?;
            assert_ne!(workload.get("data").await?, Value::Null);
            workload
                .patch(
                    "books",
                    json!({"metadata": {"annotations": {SKIP_PRE_TERMINATE: "true"}}}),
                )
                .await?;
        } else if !is_deleted_first {
            world
                .until("the requests are stored", || async {
                    Ok(workload.object_sets().await?[0].spec.pre_terminate != "lost")
                })
                .await?;
            workload.delete_owner().await?;
        }
        workload.until_exists("data", false).await?;
        assert_eq!(workload.get("backup").await?.is_null(), has_no_answer);
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_expired_job_runs_again_only_when_its_entry_changes() -> Result<()> {
    let (servers, world, workload) = set_up().await?;
    let set = |image: &str, next: &str| {
        let pod =
            json!({"restartPolicy": "Never", "containers": [{"name": "main", "image": image}]});
        let spec = json!({"ttlSecondsAfterFinished": 0, "template": {"spec": pod}});
        let job = json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migrate"}, "spec": spec});
        let next = json!({"name": next, "object": config_map(next, json!({"a": "1"})), "dependsOn": ["job"]});
        json!({"entries": [{"name": "job", "object": job}, next]})
    };
    let jobs = world.objects("batch/v1", "Job", "default").await?;
    let exists = || async { anyhow::Ok(jobs.get_opt("migrate").await?.is_some()) };
    workload.declare_set(set("migrate:1", "first")).await?;
    world.until("the Job exists", exists).await?;
    let complete =
        Patch::Merge(json!({"status": {"conditions": [{"type": "Complete", "status": "True"}]}}));
    jobs.patch_status("migrate", &PatchParams::default(), &complete)
        .await?;
    workload
        .until_reported("configurator.dev/completed", 1)
        .await?;
    lose_key(&servers, world).await?;
    jobs.delete("migrate", &DeleteParams::background()).await?;
    reseal(&servers).await?;
    workload.declare_set(set("migrate:1", "second")).await?;
    let world = start(&servers).await?;
    workload.until_exists("second", true).await?;
    assert!(!exists().await?);
    workload.declare_set(set("migrate:2", "second")).await?;
    world.until("the changed Job exists", exists).await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_set_with_two_pages_and_a_large_state_are_sealed() -> Result<()> {
    let (servers, world, workload) = set_up().await?;
    let entry = |number: usize| json!({"name": format!("m{number}"), "object": config_map(&format!("m{number}"), json!({"a": "1"}))});
    workload
        .declare_set(json!({"entries": Vec::from_iter((0..501).map(entry))}))
        .await?;
    workload.apply(&definition("Release")).await?;
    let mut large = machine("large", "large", "Status");
    large["spec"]["machine"]["flows"]["release"]["serial"][0]["parameters"]["script"]["pass"] =
        json!({"large": "x".repeat(300 << 10)});
    workload.apply(&large).await?;
    let metadata = json!({"name": "large", "namespace": "default", "labels": {"in": "large"}});
    workload
        .apply(&json!({"apiVersion": "example.org/v1", "kind": "Release", "metadata": metadata}))
        .await?;
    world
        .until("the state is offloaded", || async {
            Ok(!servers.config.scan("states/").await?.is_empty())
        })
        .await?;
    workload.until_exists("m500", true).await?;
    assert_eq!(workload.object_sets().await?.len(), 2);
    lose_key(&servers, world).await?;
    assert_eq!(reseal(&servers).await?.len(), 2);
    workload.delete_owner().await?;
    let world = start(&servers).await?;
    workload.signal("large", "go").await?;
    workload.until_exists("large-published", true).await?;
    workload.until_exists("m500", false).await?;
    world.stop().await
}
