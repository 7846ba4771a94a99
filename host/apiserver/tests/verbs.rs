//! Tests the responses of every verb.

mod discovery;
mod kinds;
mod refusals;

use serde_json::{Value, json};

use crate::support::{Api, config_map};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const PODS: &str = "/api/v1/namespaces/default/pods";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/default/deployments";

fn deployment(name: &str) -> Value {
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": {
        "replicas": 2, "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "main", "image": "nginx"}]}}}})
}

#[tokio::test]
async fn the_generation_changes_only_with_the_spec() {
    let api = Api::new().await;
    let created = api.post(DEPLOYMENTS, deployment("web")).await.ok();
    assert_eq!(created["metadata"]["generation"], 1);
    let path = format!("{DEPLOYMENTS}/web");
    let generation = |value: Value| value["metadata"]["generation"].as_i64().unwrap();
    assert_eq!(
        generation(
            api.patch("merge", &path, json!({"metadata": {"labels": {"a": "b"}}}))
                .await
                .ok()
        ),
        1
    );
    assert_eq!(
        generation(
            api.patch(
                "merge",
                &format!("{path}/status"),
                json!({"status": {"replicas": 1}})
            )
            .await
            .ok()
        ),
        1
    );
    assert_eq!(
        generation(
            api.patch("merge", &path, json!({"spec": {"replicas": 3}}))
                .await
                .ok()
        ),
        2
    );
    let unchanged = api.get(&path).await.ok();
    assert_eq!(
        api.patch("merge", &path, json!({"spec": {"replicas": 3}}))
            .await
            .ok(),
        unchanged
    );
    assert_eq!(api.put(&path, unchanged.clone()).await.ok(), unchanged);
}

#[tokio::test]
async fn scale_changes_replicas() {
    let api = Api::new().await;
    api.post(DEPLOYMENTS, deployment("web")).await.ok();
    let path = format!("{DEPLOYMENTS}/web/scale");
    let mut scale = api.get(&path).await.ok();
    assert_eq!(
        (
            &scale["kind"],
            &scale["spec"]["replicas"],
            &scale["status"]["selector"]
        ),
        (&json!("Scale"), &json!(2), &json!("app=web"))
    );
    scale["spec"]["replicas"] = json!(5);
    assert_eq!(
        api.put(&path, scale.clone()).await.ok()["spec"]["replicas"],
        5
    );
    assert_eq!(
        api.put(&path, scale).await.refused(409).split(':').next(),
        Some("Conflict")
    );
    assert_eq!(
        api.patch("merge", &path, json!({"spec": {"replicas": 6}}))
            .await
            .ok()["spec"]["replicas"],
        6
    );
    let deployment = api.get(&format!("{DEPLOYMENTS}/web")).await.ok();
    assert_eq!(
        (
            &deployment["spec"]["replicas"],
            &deployment["metadata"]["generation"]
        ),
        (&json!(6), &json!(3))
    );
    assert!(
        api.patch("merge", &path, json!({"spec": {"replicas": -1}}))
            .await
            .refused(422)
            .contains("spec.replicas")
    );
}

#[tokio::test]
async fn a_dry_run_changes_nothing() {
    let api = Api::new().await;
    let before = api.get(MAPS).await.ok();
    let dry_run = api
        .post(
            &format!("{MAPS}?dryRun=All"),
            config_map("a", json!({"k": "v"})),
        )
        .await;
    assert_eq!(
        (dry_run.code, &dry_run.body["data"]["k"]),
        (201, &json!("v"))
    );
    assert_eq!(api.get(MAPS).await.ok(), before);
    api.post(MAPS, config_map("a", json!({}))).await.ok();
    assert_eq!(
        api.patch(
            "merge",
            &format!("{MAPS}/a?dryRun=All"),
            json!({"data": {"x": "y"}})
        )
        .await
        .ok()["data"]["x"],
        "y"
    );
    assert_eq!(api.delete(&format!("{MAPS}/a?dryRun=All")).await.code, 200);
    assert!(
        api.get(&format!("{MAPS}/a"))
            .await
            .ok()
            .get("data")
            .is_none_or(|data| data == &json!({}))
    );
}

#[tokio::test]
async fn names_are_generated() {
    let api = Api::new().await;
    let object = json!({"metadata": {"generateName": "job-"}});
    let first = api.post(MAPS, object.clone()).await.ok()["metadata"]["name"]
        .as_str()
        .unwrap()
        .to_owned();
    let second = api.post(MAPS, object).await.ok()["metadata"]["name"]
        .as_str()
        .unwrap()
        .to_owned();
    assert!(
        first.starts_with("job-") && first.len() == 9 && first != second,
        "{first} {second}"
    );
}

#[tokio::test]
async fn large_numbers_are_preserved() {
    let api = Api::new().await;
    let map = json!({"metadata": {"name": "a", "annotations": {"n": "1"}}});
    api.post(MAPS, map).await.ok();
    let deployment = json!({"spec": {"progressDeadlineSeconds": 2_147_483_647}});
    api.post(DEPLOYMENTS, self::deployment("web")).await.ok();
    assert_eq!(
        api.patch("merge", &format!("{DEPLOYMENTS}/web"), deployment)
            .await
            .ok()["spec"]["progressDeadlineSeconds"],
        2_147_483_647
    );
}
