//! Converts the operation `wait`, which chainsaw passes to `kubectl wait`.

use anyhow::{Context as _, bail, ensure};
use configurator_cluster::objects::text;
use serde_json::{Value, json};

use super::{assertion, fields};

/// Returns the expectations of the step.
pub fn expectations(action: &Value) -> anyhow::Result<Value> {
    let selector = selector(action)?;
    let call = |function: &str, params: Value| json!({"function": function, "params": params, "resource": selector});
    let goals = Vec::from_iter(fields::others(
        action.get("for").unwrap_or(&Value::Null),
        "",
    ));
    let [(name, goal)] = goals[..] else {
        bail!("the operation wait needs exactly one field in `for`");
    };
    fields::check(goal, name, "name path value")?;
    let value = fields::given(goal, "/value").map(|value| {
        value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned)
    });
    let expectation = match name.as_str() {
        "creation" => call("ResourceExists", json!({})),
        "deletion" => call("ResourceNotExists", json!({})),
        "condition" => {
            // kubectl ignores the case of both texts, and a condition of an older generation.
            let [kind, status] = [text(goal, "/name"), value.as_deref().unwrap_or("true")]
                .map(|text| json!(text.to_lowercase()));
            let expression = format!(
                "object.status.conditions.exists(c, c.type.lowerAscii() == {kind} && c.status.lowerAscii() == {status} && \
                 (!has(object.metadata.generation) || object.metadata.generation <= \
                 c.?observedGeneration.orValue(object.status.?observedGeneration.orValue(object.metadata.generation))))"
            );
            call("CEL", json!({"expression": expression}))
        }
        "jsonPath" => {
            let query = |value: Value| {
                call(
                    "JSONPath",
                    json!({"path": text(goal, "/path"), "value": value}),
                )
            };
            match value.as_deref().map(str::parse::<Value>) {
                // kubectl compares the text of a value, so "3" matches a number and a string.
                Some(Ok(typed @ (Value::Number(_) | Value::Bool(_)))) => {
                    return Ok(json!({"anyOf": [query(typed), query(json!(value))]}));
                }
                _ => query(json!(value)),
            }
        }
        _ => bail!("a wait for {name} is unsupported"),
    };
    Ok(json!({"allOf": [expectation]}))
}

fn selector(action: &Value) -> anyhow::Result<Value> {
    ensure!(
        text(action, "/namespace") != "*",
        "a wait in all namespaces is unsupported"
    );
    let pairs = text(action, "/selector")
        .split(',')
        .filter(|pair| !pair.is_empty())
        .map(|pair| {
            let is_label = |part: &str| !part.contains(['=', '!', ' ']);
            let labels = pair
                .split_once('=')
                .filter(|(key, value)| is_label(key) && is_label(value));
            labels.with_context(|| format!("the selector {pair:?} is unsupported"))
        });
    let metadata = json!({"name": action.get("name"), "namespace": action.get("namespace"), "labels": pairs.collect::<anyhow::Result<Value>>()?});
    Ok(assertion::selector(
        &json!({"apiVersion": action.get("apiVersion"), "kind": action.get("kind"), "metadata": metadata}),
    ))
}
