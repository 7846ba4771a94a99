//! Converts the operations of chainsaw to steps.

use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use configurator_cluster::objects::text;
use serde_json::{Map, Value, json};

use super::discovery::Format;
use super::scope::{Scope, evaluate};
use super::{assertion, fields, files, wait};

/// The operations that only print diagnostics. The converter drops them, because a failed test collects its own artifacts.
const COLLECTORS: [&str; 4] = ["describe", "events", "get", "podLogs"];
/// The fields of an operation other than its action.
const OPTIONS: &str = "compiler description";
/// The default timeout, in seconds. A write gets more than chainsaw's 5 s, because its step also waits until the API serves a new kind.
const DEFAULT_TIMEOUT: u32 = 30;

/// Converts the operations of one step.
pub struct Operations<'a> {
    pub folder: &'a Path,
    pub format: Format,
    /// The fields of the step, over those of the test and of the configuration.
    pub settings: &'a Value,
    pub scope: Scope,
}

impl Operations<'_> {
    /// Returns the steps for a list of operations. Each step has the name of its operation.
    pub fn convert_all(&self, operations: &[Value]) -> anyhow::Result<Vec<Value>> {
        let mut steps: Vec<Value> = Vec::new();
        for operation in operations {
            for step in self.convert(operation)? {
                let earlier = steps
                    .last_mut()
                    .and_then(|last| last.pointer_mut("/expectations/allOf"));
                match (self.format, earlier, step.pointer("/expectations/allOf")) {
                    // In kuttl, all assertions of a step must hold at the same time.
                    (Format::Kuttl, Some(Value::Array(all)), Some(Value::Array(more))) => {
                        all.extend_from_slice(more)
                    }
                    _ => steps.push(step),
                }
            }
        }
        Ok(steps)
    }

    fn convert(&self, operation: &Value) -> anyhow::Result<Vec<Value>> {
        let mut actions = fields::others(operation, OPTIONS);
        let (name, action) = actions
            .find(|(name, _)| *name != "continueOnError")
            .context("an operation is empty")?;
        if COLLECTORS.contains(&name.as_str()) {
            fields::check(
                operation,
                "an operation",
                &format!("{OPTIONS} {name} continueOnError"),
            )?;
            return Ok(Vec::new());
        }
        fields::check(operation, "an operation", &format!("{OPTIONS} {name}"))?;
        let known = match name.as_str() {
            "apply" | "create" | "patch" | "update" => {
                "bindings expect file resource template timeout"
            }
            "delete" => "bindings deletionPropagationPolicy expect file ref template timeout",
            "assert" | "error" => "bindings file resource template timeout",
            "wait" => "apiVersion for format kind name namespace selector timeout",
            "sleep" => "duration",
            name => bail!("the operation {name} is unsupported"),
        };
        fields::check(action, name, known)?;
        let scope = self.scope.inside(operation)?.inside(action)?;
        let mut timeout = self.timeout(name, action)?;
        let mut steps = match name.as_str() {
            "assert" | "error" => {
                let trees = self.resources(action, &scope)?.into_iter();
                let steps = trees.map(|tree| Ok(json!({"expectations": {"allOf": assertion::expectations(&tree, &scope, name == "error")?}})));
                steps.collect::<anyhow::Result<_>>()?
            }
            "wait" => vec![json!({"expectations": wait::expectations(&scope.render(action)?)?})],
            "sleep" => {
                let duration =
                    fields::seconds(action, "/duration")?.context("sleep needs a duration")?;
                timeout = timeout.saturating_add(duration);
                vec![json!({"waitSeconds": duration.max(1)})]
            }
            _ => self.write(name, action, &scope)?,
        };
        for step in &mut steps {
            json_patch::merge(step, &json!({"name": name, "timeoutSeconds": timeout}));
        }
        Ok(steps)
    }

    /// Returns the timeout of an action, in seconds.
    fn timeout(&self, name: &str, action: &Value) -> anyhow::Result<u32> {
        let (class, default) = match name {
            "create" | "patch" | "update" => ("apply", DEFAULT_TIMEOUT),
            "delete" if self.format == Format::Chainsaw => (name, 15),
            "wait" => ("exec", 5),
            _ => (name, DEFAULT_TIMEOUT),
        };
        let inherited = |name: &str| fields::seconds(self.settings, &format!("/timeouts/{name}"));
        let timeout = fields::seconds(action, "/timeout")?
            .or(inherited(name)?)
            .or(inherited(class)?);
        Ok(timeout.unwrap_or(default).max(1))
    }

    /// Returns the documents of an action. They are either inline or in a file that the action names.
    fn resources(&self, action: &Value, scope: &Scope) -> anyhow::Result<Vec<Value>> {
        if let Some(reference) = action.get("ref") {
            // Both tools ignore the labels if the reference has a name.
            fields::check(
                reference,
                "a deletion",
                "apiVersion kind labels name namespace",
            )?;
            ensure!(
                !text(reference, "/name").is_empty(),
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
        match (fields::given(action, "/resource"), action.get("file")) {
            (Some(resource), _) => Ok(vec![resource.clone()]),
            (None, Some(file)) => files::matching(self.folder, text(&scope.render(file)?, "")),
            (None, None) => bail!("an operation has neither a resource nor a file"),
        }
    }

    /// Returns one step for each object.
    fn write(&self, name: &str, action: &Value, scope: &Scope) -> anyhow::Result<Vec<Value>> {
        let has_templates =
            fields::flag(action, "template")?.or(fields::flag(self.settings, "template")?);
        let verb = match name {
            "apply" => "ApplyOrPatch",
            "patch" => "Patch",
            "create" => "Create",
            "update" => "Replace",
            _ => "Delete",
        };
        let propagation = [action, self.settings]
            .into_iter()
            .find_map(|holder| fields::given(holder, "/deletionPropagationPolicy"));
        if let Some(policy) = propagation.filter(|policy| **policy != "Background") {
            bail!("the deletionPropagationPolicy {policy} is unsupported");
        }
        let grace = fields::seconds(self.settings, "/forceTerminationGracePeriod")?;
        let mut steps = Vec::new();
        for mut object in self.resources(action, scope)? {
            if has_templates != Some(false) {
                object = scope.render(&object)?;
            }
            if let Some(seconds) = grace.filter(|seconds| *seconds > 0 && verb != "Delete") {
                set_grace_period(&mut object, seconds);
            }
            let refusal = expected_error(action, &object, scope)?;
            let mut step = vec![("resource", json!({"action": verb, "manifest": object}))];
            step.extend(refusal.map(|refusal| ("expectError", refusal)));
            // Neither tool waits for the controller of an object that it has written.
            step.extend((verb != "Delete").then_some(("skipConvergence", json!(true))));
            steps.push(Value::from_iter(step));
        }
        Ok(steps)
    }
}

/// Sets the termination grace period of a Pod or of a workload's Pods.
fn set_grace_period(object: &mut Value, seconds: u32) {
    let pod = json!({"spec": {"terminationGracePeriodSeconds": seconds}});
    let workload = json!({"spec": {"template": pod}});
    let patch = match text(object, "/kind") {
        "Pod" => pod,
        "DaemonSet" | "Deployment" | "Job" | "StatefulSet" => workload,
        "CronJob" => json!({"spec": {"jobTemplate": workload}}),
        _ => return,
    };
    json_patch::merge(object, &patch);
}

/// Returns the `expectError` that is equivalent to an action's checks for an object.
fn expected_error(action: &Value, object: &Value, scope: &Scope) -> anyhow::Result<Option<Value>> {
    let mut refusals = Vec::new();
    for expect in fields::list(action, "expect")? {
        fields::check(expect, "expect", "check match")?;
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
        refusals.push(
            match (key.replace(' ', "").as_str(), &scope.render(expected)?) {
                ("($error!=null)", Value::Bool(fails)) => fails.then(|| json!({})),
                ("($error==null)", Value::Bool(passes)) => (!passes).then(|| json!({})),
                ("($error)", Value::Null) => None,
                ("($error)", Value::String(message)) => {
                    Some(json!({"message": to_apply_message(message)}))
                }
                _ => bail!("the check {key} is unsupported"),
            },
        );
    }
    refusals.dedup();
    ensure!(refusals.len() <= 1, "only one check of $error is supported");
    Ok(refusals.pop().flatten())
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
