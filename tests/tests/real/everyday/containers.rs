//! A Namespace or a CustomResourceDefinition does not take other people's objects along.

use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Result;
use configurator_core::desired::marks::CONFIRM_PRUNE;
use configurator_tests::configurator::scripted;
use http::{Request, Response};
use kube::api::{DeleteParams, ListParams};
use kube::client::Body;
use serde_json::{Value, json};

use super::stage::{Stage, object};
use super::{buckets, member, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both};

const NAMESPACE: (&str, &str) = ("v1", "Namespace");
const BUCKET: (&str, &str) = ("held.example/v1", "Bucket");

fn definition() -> Value {
    json!({"name": "definition", "object": buckets("held.example", 1)})
}

impl Scene {
    /// Starts with a set of these entries, and a user's Bucket.
    async fn with_bucket(entries: Value) -> Result<Self> {
        let scene = Self::embedded("shop").await?;
        scene.allow_all().await?;
        scene.apply_until_ready(entries).await?;
        scene
            .add(BUCKET, "private", json!({"namespace": "shop"}))
            .await?;
        Ok(scene)
    }

    async fn add(&self, kind: (&str, &str), name: &str, metadata: Value) -> Result<()> {
        self.world
            .apply(&member(kind, name, json!({"metadata": metadata}))["object"])
            .await
    }

    /// Waits for a request for a confirmation that mentions `reason`, and grants it.
    async fn confirm(&self, reason: &str) -> Result<()> {
        let status = self.until_reason("web", reason).await?;
        assert_eq!(status.state, "Unconfirmed");
        self.annotate("web", CONFIRM_PRUNE, status.waiting_for.rsplit('"').nth(1))
            .await
    }
}

#[tokio::test(start_paused = true)]
async fn a_definition_is_pruned_when_its_objects_are_gone() -> Result<()> {
    let scene = Scene::with_bucket(json!([
        definition(),
        entry("a", "1"),
        entry("b", "1"),
        entry_after("c", "1", &["b"])
    ]))
    .await?;
    let entries = json!([entry("a", "1")]);
    let plan = scene
        .world
        .previewer
        .plan(scene.request_with_entries(entries.clone()))
        .await?;
    scene.owner("web", entries).await?;
    pass(100).await;
    let message = scene.until_state("web", "Unconfirmed").await?.waiting_for;
    assert!(message.contains("(Bucket)") && !message.contains("private"));
    assert!(scene.render(&plan).contains(&message), "{plan:?}");
    assert_eq!(scene.events("PruneUnconfirmed").await?, [message]);
    assert_eq!(scene.members().await?, ["a"]);

    scene
        .api(BUCKET.0, BUCKET.1)
        .await?
        .delete("private", &DeleteParams::default())
        .await?;
    pass(20).await;
    assert_eq!(scene.until_state("web", "Ready").await?.objects, 1);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn no_other_confirmation_covers_a_container() -> Result<()> {
    let mut entries = Vec::from(["a", "b", "c", "d", "e", "f"].map(|name| entry(name, "1")));
    entries.push(definition());
    let scene = Scene::with_bucket(json!(entries)).await?;
    scene.owner("web", json!([entry("a", "1")])).await?;
    scene.confirm("maxPrunePercent").await?;
    scene.confirm("(Bucket)").await?;
    scene.until_state("web", "Ready").await?;

    // The same change happens again, with the annotation still in place.
    scene.owner("web", json!(entries)).await?;
    pass(5).await;
    scene
        .add(BUCKET, "second", json!({"namespace": "shop"}))
        .await?;
    scene.owner("web", json!([entry("a", "1")])).await?;
    scene.until_reason("web", "(Bucket)").await?;
    scene.apply_until_ready(json!(entries)).await?;
    scene.existing(BUCKET, "second").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_recreation_needs_a_confirmation() -> Result<()> {
    let scene = Scene::with_bucket(json!([definition()])).await?;
    let change = json!({"recreate": true, "object": {"spec": {"scope": "Cluster"}}});
    scene
        .owner("web", json!([merged(definition(), change)]))
        .await?;
    pass(100).await;
    scene.existing(BUCKET, "private").await?;
    scene.confirm("(Bucket)").await?;
    scene.until_state("web", "Ready").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_deleted_owner_releases_an_occupied_container() -> Result<()> {
    let scene = Scene::with_bucket(json!([definition()])).await?;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    scene.events("ContainerKept").await?;
    scene.existing(BUCKET, "private").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_definition_whose_objects_cannot_be_listed_is_held() -> Result<()> {
    let scene = Scene::with_bucket(json!([definition()])).await?;
    let mut unserved = definition();
    unserved["object"]["spec"]["versions"][0]["served"] = json!(false);
    scene.owner("web", json!([unserved])).await?;
    pass(5).await;
    scene.owner("web", json!([entry("a", "1")])).await?;
    scene
        .until_reason("web", "could not list its contents (buckets.held.example)")
        .await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_forbidden_list_holds_a_prune_but_not_the_end_of_a_set() -> Result<()> {
    static REFUSALS: AtomicUsize = AtomicUsize::new(0);
    let mut stage = Stage::open(None, "default").await?;
    let client = stage.client.clone();
    let service = tower::service_fn(move |request: Request<Body>| {
        let client = client.clone();
        async move {
            if !request.uri().path().ends_with("/closed/secrets") {
                return client.send(request).await;
            }
            REFUSALS.fetch_add(1, Ordering::Relaxed);
            Ok(Response::builder().status(403).body(Body::empty()).unwrap())
        }
    });
    stage.servers.cluster = kube::Client::new(service, "default").into();
    let world = stage.start_host(|builder| builder).await?;
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap"});
    let rule = json!({"apiGroups": [""], "resources": ["namespaces"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]});
    let configurator = scripted(
        "keeper",
        watch,
        json!({"desiredAt": "/data/set"}),
        json!({"kubernetes": [rule]}),
    );
    world
        .apply(&merged(configurator, json!({"spec": {"sets": {}}})))
        .await?;
    world.settled(&["keeper"]).await?;
    for name in ["closed", "open"] {
        let set = json!({"entries": [member(NAMESPACE, name, json!({}))]});
        stage
            .apply(object(
                CONFIG_MAP,
                "web",
                json!({"data": {"set": set.to_string()}}),
            ))
            .await?;
        pass(100).await;
    }
    assert_ne!(stage.get(NAMESPACE, "closed").await?, Value::Null);
    assert_eq!(REFUSALS.load(Ordering::Relaxed), 1);

    stage
        .api(CONFIG_MAP)
        .await?
        .delete("web", &DeleteParams::default())
        .await?;
    pass(10).await;
    assert_eq!(stage.get(CONFIG_MAP, "web").await?, Value::Null);
    assert_ne!(stage.get(NAMESPACE, "closed").await?, Value::Null);
    let events = stage
        .api(("v1", "Event"))
        .await?
        .list(&ListParams::default())
        .await?;
    for reason in ["PruneUnconfirmed", "ContainerKept"] {
        let event = events
            .iter()
            .find(|event| event.data["reason"] == reason)
            .unwrap();
        assert!(
            event.data["message"]
                .to_string()
                .contains("`list` for its contents (secrets)")
        );
    }
    world.stop().await
}

on_both!(
    only_foreign_objects_hold_a_namespace,
    async |scene: Scene| {
        let inside = json!({"namespace": "occupied"});
        let parent = member(CONFIG_MAP, "parent", json!({"metadata": inside}));
        scene
            .apply_until_ready(json!([member(NAMESPACE, "occupied", json!({})), parent]))
            .await?;
        let uid = scene
            .world
            .objects("v1", "ConfigMap", "occupied")
            .await?
            .get("parent")
            .await?
            .metadata
            .uid;
        let owners =
            json!([{"apiVersion": "v1", "kind": "ConfigMap", "name": "parent", "uid": uid}]);
        scene
            .add(
                CONFIG_MAP,
                "child",
                json!({"namespace": "occupied", "ownerReferences": owners}),
            )
            .await?;
        scene
            .add(("v1", "ServiceAccount"), "default", inside.clone())
            .await?;
        scene.add(("v1", "Secret"), "private", inside).await?;
        // In a preview, the member and its dependent still exist.
        let entries = json!([entry("a", "1")]);
        let plan = scene
            .world
            .previewer
            .plan(scene.request_with_entries(entries.clone()))
            .await?;
        assert!(scene.render(&plan).contains("(Secret)"), "{plan:?}");
        scene.owner("web", entries).await?;
        scene.confirm("(Secret)").await?;
        scene
            .until_status("web", "the deletion", |status| {
                status.state != "Unconfirmed"
            })
            .await?;
        scene.world.stop().await
    }
);
