//! What a host does with restored Commands, Configurators and namespaces, and when it switches to the restored state key.

use anyhow::Result;
use configurator_resource::object_set::ObjectSet;
use configurator_tests::configurator;
use configurator_tests::machine::definition;
use configurator_tests::world::{StoreLocation, until};
use k8s_openapi::api::core::v1::{Event, Namespace, Secret};
use kube::api::{Api, DeleteParams, ListParams, PostParams};
use serde_json::{Value, json};

use super::{CONFIGURATOR, Site, thing};

fn labels() -> Value {
    json!({"velero.io/restore-name": "r"})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_object_that_was_never_held_runs_with_the_restored_key() -> Result<()> {
    let secrets =
        |site: &Site| Api::<Secret>::namespaced(site.servers.cluster.client.clone(), "kube-system");
    let mut site = Site::new().await?;
    site.servers = site.servers.with_cluster_store("kube-system");
    site.prepare(site.flow("ConfigStore")).await?;
    let store = secrets(&site).list(&ListParams::default()).await?;
    let mut backup = site.lose(&[CONFIGURATOR, "Thing"]).await?;

    let servers = StoreLocation::default().open().await?;
    site.servers = servers.with_cluster_store("kube-system");
    let world = site.start().await?;
    // Another machine makes the host create its own key.
    let (mut spec, mut other) = (backup[0]["spec"].clone(), thing());
    (spec["watch"]["kind"], other["kind"]) = (json!("Other"), json!("Other"));
    let others = configurator::of("others", spec);
    for object in [definition("Thing"), definition("Other"), other, others] {
        world.apply(&object).await?;
    }
    world.settled(&["others"]).await?;
    for mut secret in store {
        (secret.metadata.uid, secret.metadata.resource_version) = (None, None);
        match secrets(&site).create(&PostParams::default(), &secret).await {
            Err(kube::Error::Api(status)) if status.code == 409 => {}
            created => drop(created?),
        }
    }
    backup[0]["spec"]["module"]["file"] = json!("missing.wasm");
    site.restore(backup).await?;
    site.carry("Carried", |_| {}).await?;
    let module = json!({"spec": {"module": {"file": "scripted.wasm"}}});
    site.patch(CONFIGURATOR, "things", module).await?;
    let machine = site.machine().await?;
    let has_run = |thing: &Value| thing["status"]["conditions"].is_array();
    machine.until("one", "a first run", has_run).await?;
    let condition = &machine.get("one").await?["status"]["conditions"][0];
    assert_eq!(condition["reason"], "Progressing", "{condition}");
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_command_is_refused_on_a_live_object() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.flow("Status")).await?;
    let machine = site.machine().await?;
    let manager = json!({
        "manager": "configurator", "operation": "Update", "subresource": "status", "apiVersion": "configurator.dev/v1alpha1",
        "fieldsType": "FieldsV1", "fieldsV1": {"f:status": {".": {}, "f:phase": {}}},
    });
    for metadata in [
        json!({"labels": labels()}),
        json!({"managedFields": [manager]}),
    ] {
        let target = json!({"target": {"kind": "Thing", "name": "one"}});
        let name = machine.create_command("one", "Restart", target).await?;
        site.patch("Command", &name, json!({"metadata": metadata}))
            .await?;
        let world = site.start().await?;
        let outcome = || machine.command_outcome(&name);
        until("an outcome", || async { Ok(outcome().await?.is_some()) }).await?;
        let outcome = outcome().await?.unwrap();
        assert!(outcome.contains("restored from a backup"), "{outcome}");
        world.stop().await?;
    }
    assert_eq!(site.endpoint.effects(), ["charge"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_configurator_of_unmarked_objects_waits_for_its_secrets() -> Result<()> {
    let site = Site::new().await?;
    let world = site.start().await?;
    let spec = json!({
        "watch": {"apiVersion": "v1", "kind": "Namespace"}, "module": {"file": "scripted.wasm"},
        "chain": {"phases": [{"name": "root"}]},
        "capabilities": {"secretstore": [{"names": ["*"], "verbs": ["create"]}]},
        "parameters": {"root": {"requests": [{"name": "password", "secret": "{name}"}]}},
    });
    world.apply(&configurator::of("things", spec)).await?;
    let until_status = async |text: &str| {
        let all = || site.all(CONFIGURATOR);
        until(text, || async {
            Ok(all().await?[0]["status"].to_string().contains(text))
        })
        .await
    };
    until_status("moduleDigest").await?;
    until("the first run", || world.has_secret("default")).await?;
    world.stop().await?;
    let label = json!({"metadata": {"labels": labels()}});
    site.patch(CONFIGURATOR, "things", label).await?;
    // The first round is the upgrade of an installation that was restored long ago.
    for is_restored in [false, true] {
        site.servers.secrets.delete("default").await?;
        if is_restored {
            site.restore(site.lose(&[CONFIGURATOR]).await?).await?;
            site.carry("<[]>", |options| options.is_dry_run = true)
                .await?;
        }
        let world = site.start().await?;
        world.settled(&["things"]).await?;
        assert_eq!(world.has_secret("default").await?, !is_restored);
        if is_restored {
            until_status("PartitionHeld").await?;
            site.carry("<[]>", |_| {}).await?;
            until("the hold ends", || world.has_secret("default")).await?;
        }
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_deletion_of_a_held_namespace_ends() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.set()).await?;
    let backup = site.lose(&[CONFIGURATOR, "ObjectSet", "Thing"]).await?;
    let world = site.start().await?;
    let namespaces = Api::<Namespace>::all(world.client.clone());
    // Both come from a backup of `team`, and get their Configurator from a manifest.
    for name in ["team", "clone"] {
        let mut page: ObjectSet = serde_json::from_value(backup[1].clone())?;
        page.spec.configurator.namespace = "team".into();
        let (mut owner, mut spec) = (thing(), backup[0]["spec"].clone());
        owner["metadata"] = json!({"name": "one", "namespace": name, "finalizers": ["team.configurator.dev/things"]});
        spec["capabilities"] = json!({"secretstore": spec["capabilities"]["secretstore"]});
        for object in [
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "annotations": {"configurator.dev/partition": "team/old"}}}),
            json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "Configurator", "metadata": {"name": "things", "namespace": name}, "spec": spec}),
            json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ObjectSet", "spec": page.spec,
                "metadata": {"name": page.metadata.name, "namespace": name, "labels": page.metadata.labels, "finalizers": page.metadata.finalizers}}),
            owner,
        ] {
            world.apply(&object).await?;
        }
        let api =
            Api::<configurator_resource::Configurator>::namespaced(world.client.clone(), name);
        until("a status", || async {
            Ok(api
                .get("things")
                .await?
                .status
                .is_some_and(|status| status.observed_generation > Some(0)))
        })
        .await?;
        let status = json!(api.get("things").await?.status).to_string();
        assert!(status.contains("PartitionHeld"), "{status}");
        namespaces.delete(name, &DeleteParams::default()).await?;
    }
    let events = Api::<Event>::namespaced(world.client.clone(), "default");
    for name in ["team", "clone"] {
        until("the namespace is gone, with a report", || async {
            let events = json!(events.list(&ListParams::default()).await?).to_string();
            Ok(namespaces.get_opt(name).await?.is_none()
                && events.contains(&format!("{name}/things skipped the cleanup")))
        })
        .await?;
    }
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_managers_of_a_lost_status_do_not_hide_the_hold() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.flow("Status")).await?;
    site.restore(site.lose(&["Thing"]).await?).await?;
    let manager = json!({
        "manager": "ccfgr/things/state", "operation": "Apply", "subresource": "status", "apiVersion": "example.org/v1",
        "fieldsType": "FieldsV1", "fieldsV1": {"f:status": {".": {}, "f:phase": {}}},
    });
    site.patch(
        "Thing",
        "one",
        json!({"metadata": {"managedFields": [manager]}}),
    )
    .await?;
    let world = site.start().await?;
    site.until_reason("one", "Restored").await?;
    world.stop().await
}
