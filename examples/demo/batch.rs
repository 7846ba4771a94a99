//! A batch: one call of a handler covers the objects that change together.

use anyhow::Result;
use serde_json::json;

use crate::{Demo, title};

/// Creates three Deployments at once, and waits until workload-config has stored them.
pub async fn show(demo: &Demo) -> Result<()> {
    title("Three Deployments appear together: one run handles them as a batch");
    let create = async |name: &str| {
        demo.apply(&json!({
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": name, "namespace": "shop"},
            "spec": {
                "replicas": 0,
                "selector": {"matchLabels": {"app": name}},
                "template": {
                    "metadata": {"labels": {"app": name}},
                    "spec": {"containers": [{"name": "c", "image": "registry.example/shop/any:1"}]},
                },
            },
        }))
        .await
    };
    tokio::try_join!(create("cart"), create("mail"), create("search"))?;
    demo.until("the config store has all four Deployments", || async {
        Ok(demo.config.scan("resources/workload/shop/").await?.len() == 4)
    })
    .await?;
    demo.wait_until_settled("workload-config").await
}
