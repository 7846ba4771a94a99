//! Admission by webhooks in the same process.

use std::sync::Arc;

use configurator_apiserver::{Admission, WebhookError, Webhooks};
use futures::future::BoxFuture;
use serde_json::{Value, json};

use crate::support::Api;

struct Stamp;

impl Webhooks for Stamp {
    fn admits(&self, _: &str, kind: &str) -> bool {
        kind == "ConfigMap"
    }

    fn admit<'a>(
        &'a self,
        write: &'a mut Admission<'_>,
    ) -> BoxFuture<'a, Result<(), WebhookError>> {
        Box::pin(async move {
            let operation = write.operation();
            if let Some(object) = write.object.as_deref_mut().filter(|_| write.is_mutating) {
                object["data"]["stamp"] = json!(operation);
                if object["metadata"]["generateName"] == "choose-"
                    && object["metadata"].get("name").is_none()
                {
                    object["metadata"]["name"] = json!("chosen");
                }
            }
            Ok(())
        })
    }

    fn convert(&self, _: &Value, _: &str) -> Result<Option<Value>, String> {
        Ok(None)
    }
}

#[tokio::test]
async fn a_webhook_may_choose_the_name_instead_of_the_server() {
    let (api, path) = (Api::new().await, "/api/v1/namespaces/default/configmaps");
    api.server.set_webhooks(Arc::new(Stamp));
    for (prefix, start) in [("choose-", "chosen"), ("other-", "other-")] {
        let map =
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"generateName": prefix}});
        let map = api.post(path, map).await.ok();
        let name = map["metadata"]["name"].as_str().unwrap();
        assert!(name.starts_with(start), "{name}");
        assert_eq!(api.get(&format!("{path}/{name}")).await.ok(), map);
    }
}

#[tokio::test]
async fn no_manager_owns_what_a_webhook_sets() {
    let (api, path) = (Api::new().await, "/api/v1/namespaces/default/configmaps");
    api.server.set_webhooks(Arc::new(Stamp));
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"a": "1"}});
    api.post(path, map).await.ok();
    let patch = json!({"data": {"b": "2"}});
    let map = api.patch("merge", &format!("{path}/a"), patch).await.ok();
    assert_eq!(map["data"]["stamp"], "UPDATE");
    assert_eq!(
        map["metadata"]["managedFields"][0]["fieldsV1"],
        json!({"f:data": {".": {}, "f:a": {}, "f:b": {}}})
    );
}
