//! Paginated lists, and the expiry of continue tokens.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_store::Store;
use jiff::Timestamp;
use serde_json::{Value, json};

use crate::support::Api;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

/// Starts an API with a frozen clock and three ConfigMaps.
async fn start() -> (Api, Arc<AtomicI64>) {
    let seconds = Arc::new(AtomicI64::new(1_700_000_000));
    let clock = Arc::clone(&seconds);
    let options = ApiServerOptions::new(move || {
        Timestamp::from_second(clock.load(Ordering::Relaxed)).unwrap()
    });
    let server = ApiServer::open(Store::memory(), options).await.unwrap();
    let api = Api { server };
    for name in ["a", "c", "e"] {
        create(&api, name).await;
    }
    (api, seconds)
}

async fn create(api: &Api, name: &str) {
    api.post(MAPS, json!({"metadata": {"name": name}}))
        .await
        .ok();
}

async fn page(api: &Api, token: &str) -> Value {
    let path = format!("{MAPS}?limit=1&continue={token}");
    api.get(&path).await.ok()
}

fn token(list: &Value) -> &str {
    list["metadata"]["continue"].as_str().unwrap()
}

fn name(list: &Value) -> &str {
    list["items"][0]["metadata"]["name"].as_str().unwrap()
}

#[tokio::test]
async fn pages_are_consistent_for_five_minutes() {
    let (api, seconds) = start().await;
    let first = page(&api, "").await;
    create(&api, "b").await;
    seconds.fetch_add(300, Ordering::Relaxed);
    let second = page(&api, token(&first)).await;
    assert_eq!((name(&first), name(&second)), ("a", "c"));

    // The age counts from the first page.
    seconds.fetch_add(1, Ordering::Relaxed);
    let path = format!("{MAPS}?limit=1&continue={}", token(&second));
    let refusal = api.get(&path).await;
    assert_eq!(refusal.code, 410);
    assert_eq!(refusal.body["reason"], "Expired");
    create(&api, "d").await;
    let third = page(&api, token(&refusal.body)).await;
    assert_eq!(name(&third), "d");
    let newest = &third["metadata"]["resourceVersion"];
    assert_ne!(newest, &first["metadata"]["resourceVersion"]);

    // The following pages show the same state.
    create(&api, "dd").await;
    seconds.fetch_add(300, Ordering::Relaxed);
    let last = page(&api, token(&third)).await;
    assert_eq!(name(&last), "e");
    assert_eq!(&last["metadata"]["resourceVersion"], newest);
    assert_eq!(last["metadata"].get("continue"), None);
}
