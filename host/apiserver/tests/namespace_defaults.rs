//! The ServiceAccount and the certificate authority of each namespace.

use configurator_apiserver::ApiServer;
use configurator_store::Store;
use serde_json::{Value, json};

use crate::support::{Api, ApiResponse, options};

const NAMESPACES: &str = "/api/v1/namespaces";

async fn open(store: Store) -> Api {
    let mut options = options();
    options.namespace_defaults = true;
    Api {
        server: ApiServer::open(store, options).await.unwrap(),
    }
}

/// Waits for a response that satisfies `predicate`.
async fn wait_until(api: &Api, path: &str, predicate: impl Fn(&ApiResponse) -> bool) -> Value {
    for _ in 0..10_000 {
        let response = api.get(path).await;
        if predicate(&response) {
            return response.body;
        }
        tokio::task::yield_now().await;
    }
    panic!("timed out waiting for {path} to change")
}

/// Waits for an object.
async fn read(api: &Api, path: &str) -> Value {
    wait_until(api, path, |response| response.code == 200).await
}

fn root_ca(namespace: &str) -> String {
    format!("{NAMESPACES}/{namespace}/configmaps/kube-root-ca.crt")
}

fn account(namespace: &str) -> String {
    format!("{NAMESPACES}/{namespace}/serviceaccounts/default")
}

fn certificate(map: &Value) -> &str {
    map["data"]["ca.crt"].as_str().unwrap()
}

#[tokio::test]
async fn each_namespace_has_a_service_account_and_the_root_ca() {
    let api = open(Store::memory()).await;
    api.post(NAMESPACES, json!({"metadata": {"name": "new"}}))
        .await
        .ok();
    let first_map = read(&api, &root_ca("kube-system")).await;
    for namespace in ["default", "new"] {
        read(&api, &account(namespace)).await;
        let map = read(&api, &root_ca(namespace)).await;
        assert!(certificate(&map).starts_with("-----BEGIN CERTIFICATE-----"));
        assert_eq!(map["data"], first_map["data"]);
    }
}

#[tokio::test]
async fn deleted_and_changed_defaults_are_restored() {
    let api = open(Store::memory()).await;
    let path = root_ca("default");
    let map = read(&api, &path).await;
    api.patch(
        "merge",
        &path,
        json!({"data": {"ca.crt": "mine"}, "metadata": {"labels": {"a": "b"}}}),
    )
    .await
    .ok();
    let is_restored = |response: &ApiResponse| response.body["data"] == map["data"];
    let changed = wait_until(&api, &path, is_restored).await;
    assert_eq!(changed["metadata"]["labels"], json!({"a": "b"}));
    api.delete(&path).await.ok();
    api.delete(&account("default")).await.ok();
    assert_eq!(read(&api, &path).await["data"], map["data"]);
    read(&api, &account("default")).await;
}

#[tokio::test]
async fn a_namespace_with_defaults_can_be_deleted() {
    let api = open(Store::memory()).await;
    let path = format!("{NAMESPACES}/new");
    api.post(NAMESPACES, json!({"metadata": {"name": "new"}}))
        .await
        .ok();
    read(&api, &root_ca("new")).await;
    api.delete(&path).await.ok();
    wait_until(&api, &path, |response| response.code == 404).await;
}

#[tokio::test]
async fn existing_namespaces_get_the_defaults() {
    let store = Store::memory();
    let api = Api::with_store(store.clone()).await;
    api.post(NAMESPACES, json!({"metadata": {"name": "old"}}))
        .await
        .ok();
    assert_eq!(api.get(&account("old")).await.code, 404);
    drop(api);
    let api = open(store).await;
    read(&api, &account("old")).await;
    read(&api, &root_ca("old")).await;
}

#[tokio::test]
async fn the_initial_namespaces_have_the_name_label_and_a_phase() {
    let api = open(Store::memory()).await;
    for name in ["default", "kube-node-lease", "kube-public", "kube-system"] {
        let path = format!("{NAMESPACES}?labelSelector=kubernetes.io/metadata.name%3D{name}");
        assert_eq!(
            read(&api, &path).await["items"][0]["status"]["phase"],
            "Active"
        );
    }
}
