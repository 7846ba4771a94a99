//! Webhooks for a Widget, whose `spec.size` of v1 is `spec.replicas` in v2. `spec.mode` makes the validation misbehave.

use configurator_sdk::configstore::Basic;
use configurator_sdk::kubernetes::{CONFIG_MAP, SECRET};
use configurator_sdk::pods::Exec;
use configurator_sdk::{Cluster, Handler, HandlerError, Input, Output, Request, metrics, webhook};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

configurator_sdk::module! {
    handlers: [
        Handler::new("root", root),
        Handler::new("default", |input| webhook::default(input, default)),
        Handler::new("validate", misbehave_or_validate),
        Handler::new("convert", |input| webhook::convert(input, convert)),
        Handler::new("check", |input| webhook::validate_with(input, check)),
        Handler::new("adjust", |input| webhook::default(input, adjust)),
    ],
}

#[derive(Serialize, Deserialize)]
struct Widget {
    spec: Spec,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Spec {
    replicas: u32,
    color: Option<String>,
    mode: String,
}

fn root(input: &Input) -> Result<Output, HandlerError> {
    Ok(Output::new().status(json!({"seen": input.object::<Widget>()?.spec.replicas})))
}

fn default(widget: &mut Widget, _: &mut webhook::Request<Widget>) -> Result<(), HandlerError> {
    widget.spec.color.get_or_insert_with(|| "blue".to_owned());
    Ok(())
}

fn misbehave_or_validate(input: &Input) -> Result<Output, HandlerError> {
    match input.object::<Widget>()?.spec.mode.as_str() {
        "trap" => std::process::abort(),
        "loop" => loop {
            std::hint::black_box(());
        },
        "write" => Ok(Output::new().request(Request::new("write", Basic::new("key").put("value")))),
        "count" => Ok(webhook::validate(input, validate)?
            .request(metrics::counter("reviews", 1.0, &[]))
            .request(metrics::gauge("no name", f64::NAN, &[]))),
        "leak" => Err(HandlerError::fatal(
            input.parameters::<Value>()?.to_string(),
        )),
        _ => webhook::validate(input, validate),
    }
}

fn validate(widget: &Widget, request: &mut webhook::Request<Widget>) -> Result<(), HandlerError> {
    request.warn(format!(
        "{}\nby {}",
        request.operation, request.user_info.username
    ));
    let is_recolored = request
        .old_object
        .as_ref()
        .is_some_and(|old| old.spec.color != widget.spec.color);
    match request.operation.as_str() {
        "DELETE" if widget.spec.mode == "keep" => Err(webhook::deny("the widget is protected")),
        "DELETE" => Ok(()),
        _ if widget.spec.replicas > 10 => Err(webhook::deny("spec.replicas must be at most 10")),
        _ if is_recolored => Err(webhook::deny("spec.color is immutable")),
        _ => Ok(()),
    }
}

/// Limits `spec.size`, and checks that `spec.note` names a ConfigMap.
fn check(
    widget: &Value,
    request: &mut webhook::Request<Value>,
    cluster: &Cluster,
) -> Result<(), HandlerError> {
    let text = |pointer| widget.pointer(pointer).and_then(Value::as_str);
    let namespace = text("/metadata/namespace").unwrap_or_default();
    if widget.pointer("/spec/size").and_then(Value::as_u64) > Some(5) {
        request.deny_field("spec.size", "must be at most 5");
    }
    if let Some(name) = text("/spec/note")
        && cluster
            .get::<Value>(CONFIG_MAP, (namespace, name))?
            .is_none()
    {
        request.deny_field("spec.note", "names no ConfigMap");
    }
    match text("/spec/mode") {
        Some("send") => cluster
            .send("put", Basic::new("key").put("value"))
            .map(drop),
        Some("exec") => cluster
            .exec("run", Exec::new((namespace, "a"), ["true"]))
            .map(drop),
        Some("fetch") => cluster.fetch("endpoint://undeclared/").map(drop),
        Some("neighbor") => cluster.get::<Value>(CONFIG_MAP, ("default", "a")).map(drop),
        Some("secret") => {
            let secret: Value = cluster
                .get(SECRET, (namespace, "login"))?
                .unwrap_or_default();
            let data = json!(secret.get("data")).to_string();
            configurator_sdk::log::warn(&data);
            request.warn(&data);
            request.deny_field(&data, &data);
            Err(webhook::deny(data))
        }
        _ => Ok(()),
    }
}

/// Rounds the replicas up to an even number, and copies the color to the mode.
fn adjust(widget: &mut Widget, request: &mut webhook::Request<Widget>) -> Result<(), HandlerError> {
    widget.spec.replicas = widget.spec.replicas.next_multiple_of(2);
    widget.spec.mode = widget.spec.color.clone().unwrap_or_default() + &request.sub_resource;
    Ok(())
}

fn convert(widget: &mut Value, api_version: &str) -> Result<(), HandlerError> {
    let (from, to) = if api_version.ends_with("/v2") {
        ("size", "replicas")
    } else {
        ("replicas", "size")
    };
    if let Some(Value::Object(spec)) = widget.get_mut("spec")
        && let Some(count) = spec.remove(from)
    {
        spec.insert(to.to_owned(), count);
    }
    Ok(())
}
