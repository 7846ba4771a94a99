//! Stages a MyKind, waits for its approval, and publishes it.

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Cause, Handler, HandlerError, Input, Output, Request, Wake};
use serde::Deserialize;
use serde_json::json;

#[derive(Deserialize)]
struct MyType {
    metadata: Metadata,
    spec: Spec,
}

#[derive(Deserialize)]
struct Metadata {
    namespace: String,
    name: String,
}

#[derive(Deserialize)]
struct Spec {
    version: String,
}

fn stage(input: &Input) -> Result<Output, HandlerError> {
    deploy(input, "staging")
}

fn approve(input: &Input) -> Result<Output, HandlerError> {
    // The host calls this handler again when the signal arrives.
    Ok(match input.context.cause {
        Cause::Signal(_) => Output::new(),
        _ => Output::new().wait(Wake::new().signal("approved")),
    })
}

fn publish(input: &Input) -> Result<Output, HandlerError> {
    deploy(input, "live")
}

/// Writes the version to the ConfigMap of an environment.
fn deploy(input: &Input, environment: &str) -> Result<Output, HandlerError> {
    let MyType { metadata, spec } = input.object()?;
    let name = format!("{}-{environment}", metadata.name);
    let body = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"namespace": metadata.namespace, "name": name},
        "data": {"version": spec.version},
    });
    let apply = CONFIG_MAP.apply((metadata.namespace, name), body);
    Ok(Output::new().request(Request::new("deploy", apply)))
}

configurator_sdk::module! {
    handlers: [
        Handler::new("stage", stage).description("Deploys the version to staging."),
        Handler::new("approve", approve).description("Waits for an approval."),
        Handler::new("publish", publish).description("Makes the version live."),
    ],
}
