//! Gives every MyKind a Deployment, and a Service when the Deployment is ready.

use configurator_sdk::{DesiredEntry, DesiredSet, Handler, HandlerError, Input, Output};
use serde_json::{Value, json};

fn root(input: &Input) -> Result<Output, HandlerError> {
    let myobject: Value = input.object()?;
    let name = &myobject["metadata"]["name"];
    let metadata = json!({"namespace": myobject["metadata"]["namespace"], "name": name});
    let labels = json!({"app": name});
    let container = json!({"name": "app", "image": myobject["spec"]["image"]});
    let deployment = json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": metadata,
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
        },
    });
    let service = json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": metadata,
        "spec": {"selector": labels, "ports": [{"port": 80}]},
    });
    let set = DesiredSet::new()
        .entry(DesiredEntry::new("deployment", deployment))
        .entry(DesiredEntry::new("service", service).depends_on("deployment"));
    Ok(Output::new().desired(set))
}

configurator_sdk::module! {
    handlers: [Handler::new("root", root).description("Returns the objects of a MyKind.")],
}
