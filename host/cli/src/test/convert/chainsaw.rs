//! Converts a chainsaw Test.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use configurator_cluster::objects::{items, text};
use configurator_host::internal::testplane::{API_VERSION, INTEGRATION_TEST};
use serde_json::{Map, Value, json};

use super::discovery::Format;
use super::fields::{self, given, list};
use super::operation::Operations;
use super::scope::Scope;
use crate::input::{documents, warn};

const TEST_FIELDS: &str = "bindings catch compiler concurrent delayBeforeCleanup deletionPropagationPolicy description failFast \
                           fastNamespaceDeletion forceTerminationGracePeriod namespace namespaceTemplate namespaceTemplateCompiler skip \
                           skipDelete steps template timeouts";
const STEP_FIELDS: &str = "bindings catch cleanup compiler deletionPropagationPolicy description finally name skipDelete template \
                           timeouts try use";
const TEMPLATE_FIELDS: &str = "bindings catch cleanup finally try";
/// The prefixes that start a reference to a variable in an IntegrationTest, after `${`.
const VARIABLE_SCOPES: [&str; 5] = ["bindings.", "load.", "matrix.", "steps.", "test."];
/// The longest timeout of a cleanup, in seconds.
const MAX_CLEANUP_TIMEOUT: u32 = 86_400;

/// Returns the test's Namespace, unless it is `default`, and the IntegrationTest.
pub fn convert(
    test: &Value,
    name: &str,
    folder: &Path,
    format: Format,
    defaults: &Value,
    values: &Value,
) -> anyhow::Result<(Option<Value>, Value)> {
    let spec = test.get("spec").context("the test has no spec")?;
    let steps = list(spec, "steps")?.iter().map(|step| expand(step, folder));
    let steps = steps.collect::<anyhow::Result<Vec<_>>>()?;
    steps.iter().try_for_each(check_operations)?;
    fields::check(test, "the test", "apiVersion kind metadata spec")?;
    fields::check(spec, "the test", TEST_FIELDS)?;
    let settings = inherit(defaults, spec);
    let mut scope = Scope::default();
    scope.set("values", values);
    scope.set("test", &json!({"metadata": test.get("metadata")}));
    let namespace = namespace(spec, defaults, name, &scope)?;
    let namespace_name = text(&namespace, "/metadata/name").to_owned();
    scope.set("namespace", &json!(namespace_name));
    let outer = Operations {
        folder,
        format,
        settings: &settings,
        scope: scope.inside(&settings)?,
    };
    let mut plan = Plan::default();
    plan.add_catch(defaults, &outer)?;
    plan.add_catch(spec, &outer)?;
    for (index, step) in steps.iter().enumerate() {
        fields::check(step, "a step", STEP_FIELDS)?;
        let operations = Operations {
            folder,
            format,
            settings: &inherit(&settings, step),
            scope: outer.scope.inside(step)?,
        };
        plan.add_step(step, &operations, index + 1 == steps.len())?;
    }
    if plan.omits_shell {
        warn(format_args!(
            "{name}: the converted test omits the shell commands that run only after a failure"
        ));
    }
    let labels = given(test, "/metadata/labels")
        .cloned()
        .unwrap_or(json!({}));
    let metadata = json!({"name": name, "namespace": namespace_name, "labels": labels});
    let test = json!({"apiVersion": API_VERSION, "kind": INTEGRATION_TEST.kind, "metadata": metadata, "spec": plan.into_spec(&settings)?});
    Ok(((namespace_name != "default").then_some(namespace), test))
}

/// The parts of an IntegrationTest.
#[derive(Default)]
struct Plan {
    main: Vec<Value>,
    catch: Vec<Value>,
    finally: Vec<Value>,
    cleanup: Vec<Value>,
    /// The values of `skipDelete` in the steps that can create objects.
    skips_delete: BTreeSet<bool>,
    /// The sum of the cleanup timeouts of these steps, in seconds. Chainsaw cleans up one step at a time.
    cleanup_timeout: u32,
    omits_shell: bool,
}

impl Plan {
    fn add_step(
        &mut self,
        step: &Value,
        operations: &Operations<'_>,
        is_last: bool,
    ) -> anyhow::Result<()> {
        let main = operations.convert_all(list(step, "try")?)?;
        if main
            .iter()
            .any(|step| matches!(text(step, "/name"), "apply" | "create"))
        {
            self.skips_delete
                .insert(fields::flag(operations.settings, "skipDelete")? == Some(true));
            let timeout = fields::seconds(operations.settings, "/timeouts/cleanup")?;
            self.cleanup_timeout = self.cleanup_timeout.saturating_add(timeout.unwrap_or(0));
        }
        ensure!(
            self.skips_delete.len() <= 1,
            "skipDelete for only some of the steps is unsupported"
        );
        self.main.extend(main);
        self.add_catch(step, operations)?;
        let finally = operations.convert_all(list(step, "finally")?)?;
        if is_last {
            self.finally = finally;
        } else {
            // These operations must run before the next step, and also after a failure.
            self.main.extend_from_slice(&finally);
            self.catch.extend(finally);
        }
        let cleanup = operations.convert_all(list(step, "cleanup")?)?;
        // Chainsaw deletes the objects of a step before its `cleanup`. An IntegrationTest deletes them last.
        let first = cleanup
            .iter()
            .map(|step| text(step, "/name"))
            .find(|name| *name != "sleep");
        ensure!(
            first != Some("wait"),
            "a cleanup that starts with a wait is unsupported"
        );
        self.cleanup.splice(..0, cleanup);
        Ok(())
    }

    /// Adds the operations that follow a failure. Omits shell commands, because they cannot change the verdict.
    fn add_catch(&mut self, holder: &Value, operations: &Operations<'_>) -> anyhow::Result<()> {
        let (shell, others): (Vec<_>, Vec<_>) =
            list(holder, "catch")?.iter().cloned().partition(is_shell);
        self.omits_shell |= !shell.is_empty();
        self.catch.extend(operations.convert_all(&others)?);
        Ok(())
    }

    fn into_spec(mut self, settings: &Value) -> anyhow::Result<Value> {
        let skips_delete = self
            .skips_delete
            .first()
            .copied()
            .or(fields::flag(settings, "skipDelete")?)
            == Some(true);
        if let Some(delay @ 1..) = fields::seconds(settings, "/delayBeforeCleanup")?
            && !skips_delete
        {
            self.finally
                .push(json!({"name": "sleep", "waitSeconds": delay, "timeoutSeconds": delay}));
        }
        self.finally.extend(self.cleanup);
        for (number, step) in (1..).zip(
            self.main
                .iter_mut()
                .chain(&mut self.catch)
                .chain(&mut self.finally),
        ) {
            let name = format!("{number}-{}", text(step, "/name"));
            json_patch::merge(step, &json!({"name": name}));
        }
        let lists = [
            ("steps", self.main),
            ("catch", self.catch),
            ("finally", self.finally),
        ];
        let mut spec = Value::from_iter(lists.into_iter().filter(|(_, steps)| !steps.is_empty()));
        let policy = if skips_delete { "Never" } else { "Always" };
        let timeout =
            (self.cleanup_timeout > 0).then_some(self.cleanup_timeout.min(MAX_CLEANUP_TIMEOUT));
        let bindings = escape_references(&mut spec).then(|| json!({"dollar": "$"}));
        let skip = (fields::flag(settings, "skip")? == Some(true))
            .then_some("the original test is skipped");
        // The merge omits null fields.
        json_patch::merge(
            &mut spec,
            &json!({"bindings": bindings, "cleanup": {"policy": policy, "timeoutSeconds": timeout}, "skip": skip}),
        );
        Ok(spec)
    }
}

/// Keeps text such as `${steps.a.b}` literal, by taking its dollar sign from a binding. Returns whether the value had such text.
fn escape_references(value: &mut Value) -> bool {
    let escape = |found: bool, inner: &mut Value| escape_references(inner) | found;
    match value {
        Value::String(text) => {
            let length = text.len();
            // The scope `bindings` comes first, because each replacement adds a reference to it.
            for scope in VARIABLE_SCOPES {
                *text = text.replace(
                    &["${", scope].concat(),
                    &["${bindings.dollar}{", scope].concat(),
                );
            }
            text.len() != length
        }
        Value::Array(items) => items.iter_mut().fold(false, escape),
        Value::Object(fields) => fields.values_mut().fold(false, escape),
        _ => false,
    }
}

/// Returns the settings of a test or a step, over those that it inherits.
fn inherit(outer: &Value, holder: &Value) -> Value {
    let mut settings = outer.as_object().cloned().unwrap_or_default();
    for (name, value) in holder.as_object().into_iter().flatten() {
        if name != "steps" && !value.is_null() {
            json_patch::merge(settings.entry(name).or_insert(Value::Null), value);
        }
    }
    settings.into()
}

/// Adds the operations and the bindings of its StepTemplate to a step.
fn expand(step: &Value, folder: &Path) -> anyhow::Result<Value> {
    let Some(usage) = given(step, "/use") else {
        return Ok(step.clone());
    };
    let arguments = usage.get("with").unwrap_or(&Value::Null);
    fields::check(usage, "use", "template with")?;
    fields::check(arguments, "with", "bindings")?;
    let file = text(usage, "/template");
    let templates = documents(&folder.join(file))?;
    let spec = templates
        .first()
        .filter(|_| templates.len() == 1)
        .and_then(|template| template.get("spec"));
    let spec = spec.with_context(|| format!("{file} must have exactly one StepTemplate"))?;
    fields::check(spec, "a StepTemplate", TEMPLATE_FIELDS)?;
    let mut expanded: Map<String, Value> = step.as_object().cloned().unwrap_or_default();
    for field in TEMPLATE_FIELDS.split(' ') {
        let joined = [
            list(step, field)?,
            list(spec, field)?,
            list(arguments, field)?,
        ]
        .concat();
        expanded.insert(field.to_owned(), joined.into());
    }
    Ok(expanded.into())
}

fn is_shell(operation: &Value) -> bool {
    operation
        .get("script")
        .or(operation.get("command"))
        .is_some()
}

/// Rejects a step that needs anything beyond the Kubernetes API.
fn check_operations(step: &Value) -> anyhow::Result<()> {
    for operation in ["/try", "/finally", "/cleanup"]
        .into_iter()
        .flat_map(|list| items(step, list))
    {
        if is_shell(operation) {
            bail!("it runs a shell command");
        }
        if operation.get("proxy").is_some() {
            bail!("it uses the proxy of the API server");
        }
    }
    Ok(())
}

/// Returns the Namespace of a test, after applying the namespace template of the test, or else that of the configuration.
fn namespace(spec: &Value, defaults: &Value, test: &str, scope: &Scope) -> anyhow::Result<Value> {
    let name = [spec, defaults]
        .map(|holder| text(holder, "/namespace"))
        .into_iter()
        .find(|name| !name.is_empty());
    let name = scope.render(&json!(name.unwrap_or(&format!("test-{test}"))))?;
    let mut scope = scope.clone();
    scope.set("namespace", &name);
    let mut namespace =
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
    for holder in [spec, defaults] {
        if let Some(template) = given(holder, "/namespaceTemplate") {
            let compiler = json!({"compiler": holder.get("namespaceTemplateCompiler").or(holder.get("compiler"))});
            json_patch::merge(&mut namespace, &scope.inside(&compiler)?.render(template)?);
            break;
        }
    }
    Ok(namespace)
}
