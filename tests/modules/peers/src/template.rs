//! Renders a ConfigMap's `value` into the `text` of the ConfigMap that its `template` names. The result is the ConfigMap `NAME-output`.

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Cluster, HandlerError, Input, Output, Request};
use serde_json::json;

use crate::ConfigMap;

/// Does the work of both phases. A template may name a further `template`, whose text follows its own.
pub fn reconcile(source: ConfigMap, cluster: &Cluster) -> Result<Output, HandlerError> {
    let (mut text, mut next) = (String::new(), source.get("template").to_owned());
    while !next.is_empty() {
        let template: ConfigMap = cluster
            .get(CONFIG_MAP, (&source.metadata.namespace, &next))?
            .ok_or_else(|| HandlerError::retry(format!("the template {next} does not exist")))?;
        text += template.get("text");
        template.get("template").clone_into(&mut next);
    }
    Ok(apply(&source, &text))
}

pub fn read(input: &Input) -> Result<Output, HandlerError> {
    let source: ConfigMap = input.object()?;
    let get = CONFIG_MAP.get((&source.metadata.namespace, source.get("template")));
    Ok(Output::new().request(Request::new("template", get)))
}

pub fn render(input: &Input) -> Result<Output, HandlerError> {
    let source: ConfigMap = input.object()?;
    let template: ConfigMap = input.result("template")?.object()?;
    Ok(apply(&source, template.get("text")))
}

fn apply(source: &ConfigMap, text: &str) -> Output {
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
        "data": {"text": text.replace("{value}", source.get("value"))},
    });
    let apply = CONFIG_MAP.apply((&owner.namespace, name), output).force();
    Output::new().request(Request::new("output", apply))
}
