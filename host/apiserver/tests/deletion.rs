//! Deletion of objects with finalizers, of owners and their dependents, and of namespaces.

use configurator_store::Store;
use serde_json::{Value, json};

use crate::support::{self, Api, config_map};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

/// Returns a ConfigMap with owners, each given as (name, uid).
fn owned(name: &str, owners: &[(&str, &str)], blocks: bool) -> Value {
    let references: Vec<Value> = owners
        .iter()
        .map(|(name, uid)| json!({"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": uid, "blockOwnerDeletion": blocks}))
        .collect();
    json!({"metadata": {"name": name, "ownerReferences": references}})
}

async fn create(api: &Api, object: Value) -> String {
    api.post(MAPS, object).await.ok()["metadata"]["uid"]
        .as_str()
        .unwrap()
        .to_owned()
}

async fn settle() {
    for _ in 0..200 {
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn finalizers_delay_a_deletion() {
    let api = Api::new().await;
    create(
        &api,
        json!({"metadata": {"name": "a", "finalizers": ["example.com/hold"]}}),
    )
    .await;
    let path = format!("{MAPS}/a");
    let terminating = api.delete(&path).await.ok();
    assert!(terminating["metadata"]["deletionTimestamp"].is_string());
    assert_eq!(api.delete(&path).await.ok(), terminating);
    let added = api
        .patch(
            "merge",
            &path,
            json!({"metadata": {"finalizers": ["example.com/hold", "example.com/more"]}}),
        )
        .await;
    assert!(
        added
            .refused(422)
            .contains("no new finalizers can be added if the object is being deleted")
    );
    api.patch("merge", &path, json!({"metadata": {"finalizers": null}}))
        .await
        .ok();
    assert_eq!(api.get(&path).await.code, 404);
}

#[tokio::test]
async fn a_deletion_checks_its_uid_precondition() {
    let api = Api::new().await;
    let uid = create(&api, config_map("a", json!({}))).await;
    let path = format!("{MAPS}/a");
    let delete = |uid: &str| {
        json!({"kind": "DeleteOptions", "apiVersion": "v1", "preconditions": {"uid": uid}})
            .to_string()
    };
    let refused = api
        .request(
            "DELETE",
            &path,
            &[("content-type", "application/json")],
            delete("other"),
        )
        .await
        .refused(409);
    assert!(
        refused.contains("the UID in the precondition (other) does not match the UID in record"),
        "{refused}"
    );
    let deleted = api
        .request(
            "DELETE",
            &path,
            &[("content-type", "application/json")],
            delete(&uid),
        )
        .await
        .ok();
    assert_eq!(
        (&deleted["status"], &deleted["details"]["uid"]),
        (&json!("Success"), &json!(uid))
    );
}

#[tokio::test]
async fn dependents_are_deleted_with_their_last_owner() {
    let api = Api::new().await;
    let (a, b) = (
        create(&api, config_map("a", json!({}))).await,
        create(&api, config_map("b", json!({}))).await,
    );
    create(&api, owned("both", &[("a", &a), ("b", &b)], false)).await;
    let child = create(&api, owned("child", &[("a", &a)], false)).await;
    create(&api, owned("grandchild", &[("child", &child)], false)).await;
    api.delete(&format!("{MAPS}/a")).await.ok();
    api.wait_until_deleted(&format!("{MAPS}/grandchild")).await;
    assert_eq!(api.get(&format!("{MAPS}/child")).await.code, 404);
    let both = api.get(&format!("{MAPS}/both")).await.ok();
    assert_eq!(
        both["metadata"]["ownerReferences"]
            .as_array()
            .unwrap()
            .len(),
        1
    );
    api.delete(&format!("{MAPS}/b")).await.ok();
    api.wait_until_deleted(&format!("{MAPS}/both")).await;
}

#[tokio::test]
async fn an_owner_is_identified_by_its_uid() {
    let api = Api::new().await;
    let old = create(&api, config_map("a", json!({}))).await;
    api.delete(&format!("{MAPS}/a")).await.ok();
    let new = create(&api, config_map("a", json!({}))).await;
    create(&api, owned("of-the-old", &[("a", &old)], false)).await;
    create(&api, owned("of-the-new", &[("a", &new)], false)).await;
    api.wait_until_deleted(&format!("{MAPS}/of-the-old")).await;
    settle().await;
    api.get(&format!("{MAPS}/of-the-new")).await.ok();
}

#[tokio::test]
async fn a_foreground_deletion_waits_for_the_dependents() {
    let api = Api::new().await;
    let a = create(&api, config_map("a", json!({}))).await;
    let mut child = owned("child", &[("a", &a)], true);
    child["metadata"]["finalizers"] = json!(["example.com/hold"]);
    create(&api, child).await;
    api.delete(&format!("{MAPS}/a?propagationPolicy=Foreground"))
        .await
        .ok();
    settle().await;
    assert_eq!(
        api.get(&format!("{MAPS}/a")).await.ok()["metadata"]["finalizers"],
        json!(["foregroundDeletion"])
    );
    assert!(
        api.get(&format!("{MAPS}/child")).await.ok()["metadata"]["deletionTimestamp"].is_string()
    );
    api.patch(
        "json",
        &format!("{MAPS}/child"),
        json!([{"op": "remove", "path": "/metadata/finalizers"}]),
    )
    .await
    .ok();
    api.wait_until_deleted(&format!("{MAPS}/a")).await;
}

#[tokio::test]
async fn the_orphan_policy_keeps_the_dependents() {
    let api = Api::new().await;
    let a = create(&api, config_map("a", json!({}))).await;
    create(&api, owned("child", &[("a", &a)], false)).await;
    api.delete(&format!("{MAPS}/a?propagationPolicy=Orphan"))
        .await
        .ok();
    api.wait_until_deleted(&format!("{MAPS}/a")).await;
    settle().await;
    assert!(
        api.get(&format!("{MAPS}/child")).await.ok()["metadata"]
            .get("ownerReferences")
            .is_none()
    );
}

#[tokio::test]
async fn deleting_a_namespace_deletes_its_content() {
    let api = Api::new().await;
    let namespace = api
        .post("/api/v1/namespaces", json!({"metadata": {"name": "team"}}))
        .await
        .ok();
    assert_eq!(
        (
            &namespace["status"]["phase"],
            &namespace["spec"]["finalizers"]
        ),
        (&json!("Active"), &json!(["kubernetes"]))
    );
    let maps = "/api/v1/namespaces/team/configmaps";
    api.post(maps, config_map("plain", json!({}))).await.ok();
    api.post(
        maps,
        json!({"metadata": {"name": "held", "finalizers": ["example.com/hold"]}}),
    )
    .await
    .ok();
    let terminating = api.delete("/api/v1/namespaces/team").await.ok();
    assert_eq!(terminating["status"]["phase"], "Terminating");
    let refused = api
        .post(maps, config_map("late", json!({})))
        .await
        .refused(403);
    assert_eq!(
        refused,
        "Forbidden: configmaps \"late\" is forbidden: unable to create new content in namespace team because it is being terminated"
    );
    api.wait_until_deleted(&format!("{maps}/plain")).await;
    settle().await;
    api.get("/api/v1/namespaces/team").await.ok();
    api.patch(
        "merge",
        &format!("{maps}/held"),
        json!({"metadata": {"finalizers": []}}),
    )
    .await
    .ok();
    api.wait_until_deleted("/api/v1/namespaces/team").await;
    api.post("/api/v1/namespaces", json!({"metadata": {"name": "team"}}))
        .await
        .ok();
    assert!(
        api.delete("/api/v1/namespaces/default")
            .await
            .refused(403)
            .contains("may not be deleted")
    );
}

#[tokio::test]
async fn collections_are_deleted_by_selector() {
    let api = Api::new().await;
    for (name, app) in [("a", "x"), ("b", "x"), ("c", "y")] {
        create(
            &api,
            json!({"metadata": {"name": name, "labels": {"app": app}}}),
        )
        .await;
    }
    let deleted = api
        .delete(&format!("{MAPS}?labelSelector=app%3Dx"))
        .await
        .ok();
    assert_eq!(deleted["items"].as_array().unwrap().len(), 2);
    assert_eq!(
        api.get(MAPS).await.ok()["items"].as_array().unwrap().len(),
        1
    );
}

#[tokio::test]
async fn interrupted_garbage_collection_resumes_at_the_next_start() {
    let store = Store::memory();
    let api = Api::with_store(store.clone()).await;
    let a = create(&api, config_map("a", json!({}))).await;
    create(&api, owned("child", &[("a", &a)], false)).await;
    // The test drops the server before the collector has run.
    api.delete(&format!("{MAPS}/a")).await.ok();
    assert_eq!(api.get(&format!("{MAPS}/child")).await.code, 200);
    drop(api);
    let api = Api::with_store(store).await;
    api.wait_until_deleted(&format!("{MAPS}/child")).await;
}

#[tokio::test]
async fn a_namespace_deletes_its_pods_first() {
    const SHOP: &str = "/api/v1/namespaces/shop";
    let api = Api::new().await;
    api.post("/api/v1/namespaces", json!({"metadata": {"name": "shop"}}))
        .await
        .ok();
    let mut pod = support::pod("a");
    pod["metadata"]["finalizers"] = json!(["example.com/held"]);
    api.post(&format!("{SHOP}/pods"), pod).await.ok();
    api.post(
        &format!("{SHOP}/configmaps"),
        support::config_map("a", json!({})),
    )
    .await
    .ok();
    let deleted = api.delete(SHOP).await.ok();
    let version = deleted["metadata"]["resourceVersion"].as_str().unwrap();
    // The next change of the namespace reports the remaining Pod.
    api.watch(
        &format!("/api/v1/namespaces?watch=true&resourceVersion={version}"),
        1,
    )
    .await;
    api.get(&format!("{SHOP}/configmaps/a")).await.ok();
    let mut pod = api.get(&format!("{SHOP}/pods/a")).await.ok();
    pod["metadata"]["finalizers"] = json!([]);
    api.put(&format!("{SHOP}/pods/a"), pod).await.ok();
    api.wait_until_deleted(SHOP).await;
}

#[tokio::test]
async fn jobs_and_replication_controllers_orphan_by_default() {
    let api = Api::new().await;
    for (group, kind, restart_policy) in [
        ("/apis/batch/v1", "Job", "Never"),
        ("/api/v1", "ReplicationController", "Always"),
    ] {
        let owners = format!("{group}/namespaces/default/{}s", kind.to_lowercase());
        let pod = json!({"restartPolicy": restart_policy, "containers": [{"name": "main", "image": "nginx"}]});
        let template = json!({"metadata": {"labels": {"app": "a"}}, "spec": pod});
        for (query, finalizers, orphans) in [
            ("", json!([]), true),
            ("", json!(["foregroundDeletion"]), false),
            ("?propagationPolicy=Background", json!([]), false),
            ("?orphanDependents=false", json!([]), false),
        ] {
            let owner = json!({"metadata": {"name": "a", "finalizers": finalizers}, "spec": {"template": template}});
            let owner = api.post(&owners, owner).await.ok();
            let reference = json!({"apiVersion": owner["apiVersion"], "kind": kind, "name": "a", "uid": owner["metadata"]["uid"]});
            create(
                &api,
                json!({"metadata": {"name": "child", "ownerReferences": [reference]}}),
            )
            .await;
            let deleted = api.delete(&format!("{owners}/a{query}")).await;
            let warns = kind == "Job" && query.is_empty();
            assert_eq!(deleted.warnings.len(), usize::from(warns), "{kind}{query}");
            deleted.ok();
            api.wait_until_deleted(&format!("{owners}/a")).await;
            let child = format!("{MAPS}/child");
            if orphans {
                let orphan = api.get(&child).await.ok();
                assert_eq!(orphan["metadata"]["ownerReferences"], Value::Null, "{kind}");
                api.delete(&child).await.ok();
            }
            api.wait_until_deleted(&child).await;
        }
    }
}

#[tokio::test]
async fn a_namespace_held_by_a_finalizer_reports_that_its_content_is_gone() {
    const SHOP: &str = "/api/v1/namespaces/shop";
    let api = Api::new().await;
    let next_version = async |namespace: &Value| {
        let version = namespace["metadata"]["resourceVersion"].as_str().unwrap();
        let path = format!("/api/v1/namespaces?watch=true&resourceVersion={version}");
        api.watch(&path, 1).await[0]["object"].clone()
    };
    let held = json!({"metadata": {"name": "shop", "finalizers": ["example.com/hold"]}});
    api.post("/api/v1/namespaces", held.clone()).await.ok();
    api.post(&format!("{SHOP}/configmaps"), held).await.ok();
    let waiting = next_version(&api.delete(SHOP).await.ok()).await;
    let release = json!({"metadata": {"finalizers": []}});
    api.patch("merge", &format!("{SHOP}/configmaps/shop"), release)
        .await
        .ok();
    let emptied = next_version(&waiting).await;
    let true_conditions = |namespace: &Value| {
        let conditions = namespace["status"]["conditions"].as_array().unwrap().iter();
        conditions
            .filter(|condition| condition["status"] == "True")
            .count()
    };
    assert_eq!([&waiting, &emptied].map(true_conditions), [2, 0]);
}
