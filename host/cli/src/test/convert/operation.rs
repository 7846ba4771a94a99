//! Converts the operations of chainsaw to steps.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use configurator_host::objects::{items, text};
use jiff::SignedDuration;
use serde_json::{Map, Value, json};

use super::scope::{Scope, evaluate};
use super::{assertion, documents};

/// The operations that only print diagnostics. The converter drops them, because a failed test collects its own artifacts.
const COLLECTORS: [&str; 4] = ["describe", "events", "get", "podLogs"];
/// The fields of an operation other than its action.
const OPTIONS: [&str; 3] = ["compiler", "description", "continueOnError"];
/// Chainsaw's default timeout for an assertion, in seconds.
const DEFAULT_TIMEOUT: i64 = 30;

/// Converts the operations of one test, in their order.
pub struct Operations<'a> {
    pub folder: &'a Path,
    /// The timeouts by operation.
    pub timeouts: Map<String, Value>,
    pub has_templates: bool,
    /// The selectors of the objects that exist so far.
    pub written: BTreeSet<String>,
    /// The number of steps so far.
    pub count: usize,
}

impl Operations<'_> {
    pub fn convert(&mut self, operation: &Value, scope: &Scope) -> anyhow::Result<Vec<Value>> {
        let mut fields = operation.as_object().into_iter().flatten();
        let (name, action) = fields
            .find(|(name, _)| !OPTIONS.contains(&name.as_str()))
            .context("an operation is empty")?;
        ensure!(
            operation.get("continueOnError") != Some(&json!(true)),
            "continueOnError is unsupported"
        );
        if let Some(field) = ["outputs", "dryRun", "cluster", "clusters", "subresource"]
            .iter()
            .find(|f| action.get(f).is_some())
        {
            bail!("the field {field} of {name} is unsupported");
        }
        let scope = scope.inside(operation)?.inside(action)?;
        let steps = match name.as_str() {
            "apply" | "create" | "patch" | "update" | "delete" => {
                self.write(name, action, &scope)?
            }
            "assert" | "error" => {
                let trees = self.resources(action, &scope)?.into_iter();
                let all = trees.map(|tree| assertion::expectation(&tree, &scope, name == "error"));
                vec![json!({"expectations": {"allOf": all.collect::<anyhow::Result<Vec<_>>>()?}})]
            }
            "wait" => vec![json!({"expectations": {"allOf": [wait(&scope.render(action)?)?]}})],
            "sleep" => vec![json!({"waitSeconds": seconds(text(action, "/duration"))?})],
            name if COLLECTORS.contains(&name) => Vec::new(),
            name => bail!("the operation {name} is unsupported"),
        };
        let timeout = action
            .get("timeout")
            .or(self.timeouts.get(name))
            .and_then(Value::as_str);
        let timeout = timeout.map_or(Ok(DEFAULT_TIMEOUT), seconds)?;
        let named = steps.into_iter().map(|mut step| {
            self.count += 1;
            if let Value::Object(fields) = &mut step {
                fields.insert("name".to_owned(), json!(format!("{}-{name}", self.count)));
                fields.extend(
                    (name != "sleep").then(|| ("timeoutSeconds".to_owned(), json!(timeout))),
                );
            }
            step
        });
        Ok(named.collect())
    }

    /// Returns the documents of an action. They are either inline or in a file that the action names.
    fn resources(&self, action: &Value, scope: &Scope) -> anyhow::Result<Vec<Value>> {
        if let Some(reference) = action.get("ref") {
            ensure!(
                reference.get("name").is_some(),
                "a deletion without a name is unsupported"
            );
            let mut metadata = Map::from_iter(["name", "namespace"].map(|field| {
                (
                    field.to_owned(),
                    json!(text(reference, &format!("/{field}"))),
                )
            }));
            metadata.retain(|_, value| value != "");
            return Ok(vec![
                json!({"apiVersion": text(reference, "/apiVersion"), "kind": text(reference, "/kind"), "metadata": metadata}),
            ]);
        }
        match (action.get("resource"), action.get("file")) {
            (Some(resource), _) => Ok(vec![resource.clone()]),
            (None, Some(file)) => documents(&self.folder.join(text(&scope.render(file)?, ""))),
            (None, None) => bail!("an operation has neither a resource nor a file"),
        }
    }

    /// Returns one step for each object.
    fn write(&mut self, name: &str, action: &Value, scope: &Scope) -> anyhow::Result<Vec<Value>> {
        let has_templates = action
            .get("template")
            .and_then(Value::as_bool)
            .unwrap_or(self.has_templates);
        let mut steps = Vec::new();
        for object in self.resources(action, scope)? {
            let object = if has_templates {
                scope.render(&object)?
            } else {
                object
            };
            let refusal = expected_error(action, &object, scope)?;
            let key = assertion::selector(&object).to_string();
            let verb = match name {
                // Chainsaw applies a merge patch to an object that exists.
                "apply" if !self.written.contains(&key) => "Apply",
                "apply" | "patch" => "Patch",
                "create" => "Create",
                "update" => "Replace",
                _ => "Delete",
            };
            match (verb, &refusal) {
                (_, Some(_)) => false,
                ("Delete", None) => self.written.remove(&key),
                (_, None) => self.written.insert(key),
            };
            let resource = ("resource", json!({"action": verb, "manifest": object}));
            steps.push(
                [resource]
                    .into_iter()
                    .chain(refusal.map(|refusal| ("expectError", refusal)))
                    .collect(),
            );
        }
        Ok(steps)
    }
}

/// Returns the `expectError` that is equivalent to an action's checks for an object.
fn expected_error(action: &Value, object: &Value, scope: &Scope) -> anyhow::Result<Option<Value>> {
    for expect in items(action, "/expect") {
        let filter = expect
            .get("match")
            .map(|tree| assertion::condition(&object.to_string(), tree, scope));
        // A missing field is a mismatch.
        if filter
            .transpose()?
            .is_some_and(|cel| evaluate(&cel).ok() != Some(json!(true)))
        {
            continue;
        }
        let checks = Vec::from_iter(
            expect
                .get("check")
                .and_then(Value::as_object)
                .into_iter()
                .flatten(),
        );
        let [(key, expected)] = checks[..] else {
            bail!("only one check of $error is supported");
        };
        return Ok(match (key.replace(' ', "").as_str(), expected) {
            ("($error!=null)", Value::Bool(fails)) => fails.then(|| json!({})),
            ("($error==null)", Value::Bool(passes)) => (!passes).then(|| json!({})),
            ("($error)", Value::Null) => None,
            ("($error)", Value::String(message)) => {
                Some(json!({"message": to_apply_message(message)}))
            }
            _ => bail!("the check {key} is unsupported"),
        });
    }
    Ok(None)
}

/// Converts the expected error message of a `create` to the message of an `apply`. Chainsaw creates an object, but a step applies it, and
/// the API server reports an unknown field differently for each.
fn to_apply_message(message: &str) -> String {
    match message.split_once("strict decoding error: unknown field ") {
        Some((_, field)) => format!(
            ".{}: field not declared in schema",
            field.trim().trim_matches('"')
        ),
        None => message.trim().to_owned(),
    }
}

fn wait(action: &Value) -> anyhow::Result<Value> {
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
    let selector = assertion::selector(
        &json!({"apiVersion": action.get("apiVersion"), "kind": action.get("kind"), "metadata": metadata}),
    );
    let wait_for = |name: &str| action.get("for")?.get(name);
    let (function, params) = match (
        wait_for("deletion"),
        wait_for("condition"),
        wait_for("jsonPath"),
    ) {
        (Some(_), ..) => ("ResourceNotExists", json!({})),
        (_, Some(condition), _) => {
            let status = if text(condition, "/value").eq_ignore_ascii_case("false") {
                "False"
            } else {
                "True"
            };
            (
                "Condition",
                json!({"type": text(condition, "/name"), "status": status}),
            )
        }
        (.., Some(query)) => {
            // kubectl compares the text of a value, so "3" also matches a number.
            let number = text(query, "/value").parse::<Value>().ok();
            (
                "JSONPath",
                json!({"path": text(query, "/path"), "value": number.as_ref().or(query.get("value"))}),
            )
        }
        _ => bail!("the operation wait has no supported condition"),
    };
    Ok(json!({"function": function, "params": params, "resource": selector}))
}

/// Parses a duration such as `1m30s`, and rounds it up to whole seconds. The result is at least 1.
fn seconds(duration: &str) -> anyhow::Result<i64> {
    let parsed: SignedDuration = duration
        .parse()
        .with_context(|| format!("invalid duration {duration:?}"))?;
    Ok(parsed.as_secs_f64().ceil().max(1.0) as i64)
}
