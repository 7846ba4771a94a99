//! Renders a ConfigMap's `value` into the `text` of the ConfigMap that its `template` names. The result is the ConfigMap `NAME-output`.

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde_json::json;

use crate::ConfigMap;

pub fn read(input: &Input) -> Result<Output, HandlerError> {
    let source: ConfigMap = input.object()?;
    let get = CONFIG_MAP.get((&source.metadata.namespace, source.get("template")));
    Ok(Output::new().request(Request::new("template", get)))
}

pub fn render(input: &Input) -> Result<Output, HandlerError> {
    let source: ConfigMap = input.object()?;
    let template: ConfigMap = input.result("template")?.object()?;
    let owner = &source.metadata;
    let name = format!("{}-output", owner.name);
    let output = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {
            "namespace": owner.namespace,
            "name": name,
            "labels": {"role": "output"},
            "ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": owner.name, "uid": owner.uid, "controller": true}],
        },
        "data": {"text": template.get("text").replace("{value}", source.get("value"))},
    });
    let apply = CONFIG_MAP.apply((&owner.namespace, name), output).force();
    Ok(Output::new().request(Request::new("output", apply)))
}
