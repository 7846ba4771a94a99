//! Gives every App a Deployment, and publishes its image in the config store.

pub mod app;

use configurator_sdk::conditions::{self, Condition};
use configurator_sdk::configstore::Basic;
use configurator_sdk::{Cluster, HandlerError, Json, Output, Request, desired, reconciler};
use kube::ResourceExt;
use serde_json::{Value, json};

use crate::app::{App, AppStatus};

/// Returns what should exist for an App, and its status.
pub fn reconcile(app: App, cluster: &Cluster) -> Result<Output, HandlerError> {
    let is_available = conditions::is_true(&cluster.member::<Value>("deployment")?, "Available");
    let reason = if is_available { "Running" } else { "Waiting" };
    let available = Condition::new("Available", is_available, reason, "");
    let status = AppStatus {
        conditions: vec![available.for_object(&app, &cluster.input().context.now)?],
        ..AppStatus::default()
    };
    Ok(desired([("deployment", deployment(&app))])
        .request(Request::new("publish", key(&app).put(&app.spec.image)))
        .status(Json::of(&status)?))
}

/// Removes what is outside the desired set. The host deletes the Deployment.
pub fn cleanup(app: App, _: &Cluster) -> Result<Output, HandlerError> {
    Ok(Output::new().request(Request::new("unpublish", key(&app).delete())))
}

fn key(app: &App) -> Basic {
    let namespace = app.namespace().unwrap_or_default();
    Basic::new(format!("apps.{namespace}.{}", app.name_any()))
}

fn deployment(app: &App) -> Value {
    let labels = json!({"app": app.name_any()});
    json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": app.name_any()},
        "spec": {
            "replicas": app.spec.replicas,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": app.spec.image}]}},
        },
    })
}

configurator_sdk::module! { handlers: [reconciler!(reconcile), reconciler!(cleanup)] }
