//! Restored state whose object is missing or was created afresh, and Namespaces as owners.

use anyhow::Result;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_host::internal::restore::{Options, carry_over};
use configurator_store::Store;
use configurator_tests::configurator;
use configurator_tests::machine::definition;
use configurator_tests::world::{StoreLocation, World, until};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::{CONFIGURATOR, MARK, Site, accept_all, thing};

impl Site {
    /// Replaces the cluster with an empty one, keeps the stores, and starts a host.
    async fn start_in_new_cluster(&mut self) -> Result<World> {
        // Forks of the usual template share the identity of their cluster.
        let server =
            ApiServer::open(Store::memory(), ApiServerOptions::new(jiff::Timestamp::now)).await?;
        self.servers.cluster = kube::Client::new(server.clone(), "default").into();
        self.servers.server = Some(server);
        let world = self.start().await?;
        world.apply(&definition("Thing")).await?;
        Ok(world)
    }

    async fn report(&self) -> Result<String> {
        let (servers, options) = (self.servers.clone(), Options::default());
        let client = &servers.cluster.client;
        let report = carry_over(client, servers.config, servers.secrets, &options).await?;
        Ok(format!("{report:?}"))
    }
}

fn match_namespaces(options: &mut Options) {
    options.stores.matches_namespaces = true;
}

async fn until_held(world: &World, count: u64) -> Result<()> {
    until("the number of held objects is right", || async {
        Ok(world.metric_sum("configurator_objects_restored", "") == count)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fresh_object_gets_a_restored_flow_only_by_decision() -> Result<()> {
    let mut site = Site::new().await?;
    site.prepare(site.flow("ConfigStore")).await?;
    let backup = site.all(CONFIGURATOR).await?;
    let world = site.start_in_new_cluster().await?;
    site.restore(backup).await?;
    assert!(
        site.report()
            .await?
            .contains("things:default/one: the record of a machine")
    );
    site.restore(vec![thing()]).await?;
    site.until_reason("one", "Restored").await?;
    site.carry("--match-namespaces", |_| {}).await?;
    site.carry("its namespace is new", |options| {
        accept_all(options);
        options.stores.new_namespaces.insert("default".into());
    })
    .await?;
    site.carry("machine in the phase Work", match_namespaces)
        .await?;
    let (machine, go) = (site.machine().await?, json!({"signal": {"name": "go"}}));
    machine.command("one", "Signal", go).await?;
    site.until_reason("one", "Succeeded").await?;
    assert_eq!(site.endpoint.keys().len(), 2);
    // The record is claimed now.
    site.lose(&["Thing"]).await?;
    site.restore(vec![thing()]).await?;
    site.until_reason("one", "Progressing").await?;
    assert!(site.report().await?.contains("unclaimed: []"));
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_object_that_is_recreated_with_its_configurator_is_new() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.flow("ConfigStore")).await?;
    site.lose(&["Thing"]).await?;
    site.restore(site.lose(&[CONFIGURATOR]).await?).await?;
    site.restore(vec![thing()]).await?;
    let world = site.start().await?;
    site.until_reason("one", "Progressing").await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_object_of_another_kind_reveals_a_set_to_a_running_worker() -> Result<()> {
    let mut site = Site::new().await?;
    site.prepare(site.set()).await?;
    let (early, late) = (site.all(CONFIGURATOR).await?, site.all("ObjectSet").await?);
    let world = site.start_in_new_cluster().await?;
    site.restore(early).await?;
    let apply = json!({"verb": "apply", "group": "example.org", "plural": "things", "kind": "Thing", "namespace": "default", "name": "one", "body": thing()});
    let parents = json!({
        "watch": {"apiVersion": "example.org/v1", "kind": "Parent"}, "module": {"file": "scripted.wasm"},
        "capabilities": {"kubernetes": [{"apiGroups": ["example.org"], "resources": ["things"], "namespaces": ["*"], "verbs": ["apply"]}]},
        "chain": {"phases": [{"name": "root"}]}, "parameters": {"root": {"requests": [{"name": "child", "kubernetes": apply}]}},
    });
    world.apply(&definition("Parent")).await?;
    world.apply(&configurator::of("parents", parents)).await?;
    world.settled(&["things", "parents"]).await?;
    site.restore(late).await?;
    let mut parent = thing();
    parent["kind"] = json!("Parent");
    parent["metadata"]["labels"] = json!({"velero.io/restore-name": "r"});
    world.apply(&parent).await?;
    until_held(&world, 1).await?;
    let new = json!({"metadata": {"annotations": {MARK: "new"}}});
    site.patch("Thing", "one", new).await?;
    until_held(&world, 0).await?;
    assert!(
        site.report()
            .await?
            .contains("things:default/one: the ObjectSet default/one-")
    );
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_namespace_keeps_its_set_whether_restored_or_created_afresh() -> Result<()> {
    let mut site = Site::new().await?;
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": {"own": "me"}}});
    let mut spec = site.set();
    spec["watch"] = json!({"apiVersion": "v1", "kind": "Namespace", "labelSelector": {"matchLabels": {"own": "me"}}});
    spec["parameters"]["root"]["desired"]["entries"][0]["object"]["metadata"]["namespace"] =
        json!("default");
    site.restore(vec![namespace.clone()]).await?;
    site.prepare(spec).await?;
    let password = site.servers.secrets.get("shop").await?;
    assert!(password.is_some());
    for is_fresh in [false, true] {
        let owner = json!(site.api("Namespace").get("shop").await?);
        let mut backup: Vec<Value> = Vec::new();
        for kind in ["ConfigMap", "ObjectSet", CONFIGURATOR] {
            backup.extend(site.all(kind).await?);
        }
        let world = site.start_in_new_cluster().await?;
        site.restore(backup).await?;
        let members = site.all("ConfigMap").await?;
        // The members outlast a listing without their Namespace.
        world.settled(&["things"]).await?;
        site.restore(vec![if is_fresh { namespace.clone() } else { owner }])
            .await?;
        until_held(&world, 1).await?;
        site.carry("members: 2", match_namespaces).await?;
        until_held(&world, 0).await?;
        world.settled(&["things"]).await?;
        assert_eq!(site.all("ConfigMap").await?, members);
        // The second one is the witness.
        assert_eq!(site.all("ObjectSet").await?.len(), 2);
        assert_eq!(site.servers.secrets.get("shop").await?, password);
        assert!(site.endpoint.effects().is_empty());
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_namespace_waits_for_its_object_set_and_its_secret() -> Result<()> {
    let mut site = Site::new().await?;
    let mut spec = site.set();
    spec["watch"] =
        json!({"apiVersion": "v1", "kind": "Namespace", "fieldSelector": "metadata.name=shop"});
    spec["parameters"]["root"]["desired"]["entries"] =
        json!([{"name": "password", "secret": "{name}"}]);
    site.restore(vec![
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}),
    ])
    .await?;
    site.prepare(spec).await?;
    let (mut early, late) = (site.all(CONFIGURATOR).await?, site.all("ObjectSet").await?);
    early.push(json!(site.api("Namespace").get("shop").await?));
    site.servers.config = StoreLocation::default().open().await?.config;
    site.servers.secrets.delete("shop").await?;
    site.start_in_new_cluster().await?.stop().await?;
    site.restore(early).await?;
    site.carry("its ObjectSet is missing; complete", |_| {})
        .await?;
    site.restore(late).await?;
    site.carry("may get a new value; complete", |_| {}).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_completed_pod_does_not_run_again() -> Result<()> {
    let site = Site::new().await?;
    let pod =
        json!({"restartPolicy": "Never", "containers": [{"name": "main", "image": "migrate"}]});
    let mut spec = site.set();
    spec["parameters"]["root"]["desired"]["entries"] = json!([{"name": "pod", "object": {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "one"}, "spec": pod}}]);
    site.prepare(spec).await?;
    let done = Patch::Merge(json!({"status": {"phase": "Succeeded"}}));
    site.api("Pod")
        .patch_status("one", &PatchParams::default(), &done)
        .await?;
    let world = site.start().await?;
    site.until_reason("one", "Succeeded").await?;
    world.stop().await?;
    site.lose(&["Pod"]).await?;
    site.restore(site.lose(&["ObjectSet", "Thing", CONFIGURATOR]).await?)
        .await?;
    site.carry("Carried", |_| {}).await?;
    let world = site.start().await?;
    site.until_reason("one", "Succeeded").await?;
    assert!(site.all("Pod").await?.is_empty());
    world.stop().await
}
