//! Gives every MyKind a Deployment, and publishes its image in a ConfigMap of the namespace `default`.

pub mod myobject;

use configurator_sdk::conditions::{self, Condition};
use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Cluster, HandlerError, Json, Output, Request, desired, reconciler};
use kube::ResourceExt;
use serde_json::{Value, json};

use crate::myobject::{MyType, MyKindStatus};

/// Returns what should exist for a MyKind, and its status.
pub fn reconcile(myobject: MyType, cluster: &Cluster) -> Result<Output, HandlerError> {
    let is_available = conditions::is_true(&cluster.member::<Value>("deployment")?, "Available");
    let reason = if is_available { "Running" } else { "Waiting" };
    let available = Condition::new("Available", is_available, reason, "");
    let status = MyKindStatus {
        conditions: vec![available.for_object(&myobject, &cluster.input().context.now)?],
        ..MyKindStatus::default()
    };
    let entry = Json::of(&json!({"data": {"image": myobject.spec.image}}))?;
    let publish = CONFIG_MAP.apply(("default", entry_name(&myobject)), entry);
    Ok(desired([("deployment", deployment(&myobject))])
        .request(Request::new("publish", publish))
        .status(Json::of(&status)?))
}

/// Removes what is outside the desired set. The host deletes the Deployment.
pub fn cleanup(myobject: MyType, _: &Cluster) -> Result<Output, HandlerError> {
    let unpublish = CONFIG_MAP.delete(("default", entry_name(&myobject)));
    Ok(Output::new().request(Request::new("unpublish", unpublish)))
}

fn entry_name(myobject: &MyType) -> String {
    let namespace = myobject.namespace().unwrap_or_default();
    format!("mykinds.{namespace}.{}", myobject.name_any())
}

fn deployment(myobject: &MyType) -> Value {
    let labels = json!({"app": myobject.name_any()});
    json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": myobject.name_any()},
        "spec": {
            "replicas": myobject.spec.replicas,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": myobject.spec.image}]}},
        },
    })
}

configurator_sdk::module! { handlers: [reconciler!(reconcile), reconciler!(cleanup)] }
