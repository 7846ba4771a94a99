//! Converts a chainsaw Test.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, bail};
use configurator_host::objects::{items, text};
use configurator_host::testplane::{API_VERSION, INTEGRATION_TEST};
use serde_json::{Value, json};

use super::documents;
use super::operation::Operations;
use super::scope::Scope;

/// The operation lists of a step.
const LISTS: [&str; 4] = ["/try", "/catch", "/finally", "/cleanup"];

/// The contents of the files that apply to all tests. A field is null if its file is absent.
pub struct Settings {
    pub config: Value,
    pub values: Value,
}

/// Returns the test's Namespace and the IntegrationTest. Omits the Namespace if it is `default`.
pub fn convert(
    test: &Value,
    name: &str,
    folder: &Path,
    settings: &Settings,
) -> anyhow::Result<Vec<Value>> {
    let spec = test.get("spec").context("the test has no spec")?;
    let steps = items(spec, "/steps")
        .iter()
        .map(|step| expand(step, folder));
    let steps = steps.collect::<anyhow::Result<Vec<_>>>()?;
    steps
        .iter()
        .map(|(step, _)| step)
        .chain([spec])
        .try_for_each(check)?;
    let mut scope = Scope::default();
    scope.set("values", &settings.values);
    scope.set("test", &json!({"metadata": test.get("metadata")}));
    let namespace = namespace(spec, name, &scope, settings)?;
    let namespace_name = text(&namespace, "/metadata/name").to_owned();
    scope.set("namespace", &json!(namespace_name));
    let scope = scope.inside(spec)?;
    let timeouts = [
        settings.config.pointer("/spec/timeouts"),
        spec.get("timeouts"),
    ];
    let mut operations = Operations {
        folder,
        timeouts: timeouts
            .into_iter()
            .flatten()
            .filter_map(Value::as_object)
            .flat_map(Clone::clone)
            .collect(),
        has_templates: spec
            .get("template")
            .and_then(Value::as_bool)
            .unwrap_or(true),
        written: BTreeSet::new(),
        count: 0,
    };
    let mut convert = |holder: &Value, list: &str, scope: &Scope| {
        let steps = items(holder, list)
            .iter()
            .map(|operation| operations.convert(operation, scope));
        anyhow::Ok(steps.collect::<anyhow::Result<Vec<_>>>()?.concat())
    };
    let (mut main, mut catch, mut finally, mut cleanup) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for (index, (step, arguments)) in steps.iter().enumerate() {
        let scope = scope.inside(step)?.inside(arguments)?;
        main.extend(convert(step, "/try", &scope)?);
        catch.extend(convert(step, "/catch", &scope)?);
        if index + 1 == steps.len() {
            finally.extend(convert(step, "/finally", &scope)?);
        } else {
            // These operations must run before the next step, and also after a failure.
            main.extend(convert(step, "/finally", &scope)?);
            catch.extend(convert(step, "/finally", &scope)?);
        }
        cleanup.splice(..0, convert(step, "/cleanup", &scope)?);
    }
    catch.extend(convert(spec, "/catch", &scope)?);
    let is_set = |field| spec.get(field) == Some(&json!(true));
    let fields = [
        ("steps", json!(main)),
        ("catch", json!(catch)),
        ("finally", json!([finally, cleanup].concat())),
        (
            "cleanup",
            json!({"policy": if is_set("skipDelete") { "Never" } else { "Always" }}),
        ),
    ];
    let skip = is_set("skip").then(|| ("skip", json!("the original test is skipped")));
    let spec: Value = fields
        .into_iter()
        .filter(|(_, value)| *value != json!([]))
        .chain(skip)
        .collect();
    let labels = test
        .pointer("/metadata/labels")
        .cloned()
        .unwrap_or(json!({}));
    let metadata = json!({"name": name, "namespace": namespace_name, "labels": labels});
    let test = json!({"apiVersion": API_VERSION, "kind": INTEGRATION_TEST.kind, "metadata": metadata, "spec": spec});
    Ok((namespace_name != "default")
        .then_some(namespace)
        .into_iter()
        .chain([test])
        .collect())
}

/// Returns the definition of a step and its arguments. If the step uses a StepTemplate, these are the template and the step's bindings.
fn expand(step: &Value, folder: &Path) -> anyhow::Result<(Value, Value)> {
    let Some(file) = step.pointer("/use/template").and_then(Value::as_str) else {
        return Ok((step.clone(), Value::Null));
    };
    let templates = documents(&folder.join(file))?;
    let spec = templates.first().and_then(|template| template.get("spec"));
    let bindings = [items(step, "/bindings"), items(step, "/use/with/bindings")].concat();
    Ok((
        spec.with_context(|| format!("{file} has no StepTemplate"))?
            .clone(),
        json!({"bindings": bindings}),
    ))
}

/// Rejects a test or a step that needs anything beyond a single Kubernetes API.
fn check(holder: &Value) -> anyhow::Result<()> {
    for operation in LISTS.into_iter().flat_map(|list| items(holder, list)) {
        if operation
            .get("script")
            .or(operation.get("command"))
            .is_some()
        {
            bail!("it runs a shell command");
        }
        if operation.get("proxy").is_some() {
            bail!("it uses the proxy of the API server");
        }
    }
    match ["cluster", "clusters", "scenarios"]
        .iter()
        .find(|field| holder.get(field).is_some())
    {
        Some(field) => bail!("the field {field} is unsupported"),
        None => Ok(()),
    }
}

/// Returns the Namespace of a test, after applying the namespace templates from the configuration and from the test.
fn namespace(
    spec: &Value,
    test: &str,
    scope: &Scope,
    settings: &Settings,
) -> anyhow::Result<Value> {
    let name = spec
        .get("namespace")
        .cloned()
        .unwrap_or_else(|| json!(format!("test-{test}")));
    let mut scope = scope.clone();
    scope.set("namespace", &name);
    let mut namespace =
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
    let configured = settings
        .config
        .pointer("/spec/namespace")
        .unwrap_or(&Value::Null);
    for (holder, field) in [(configured, "template"), (spec, "namespaceTemplate")] {
        if let Some(template) = holder.get(field) {
            let compiler = json!({"compiler": holder.get("compiler")});
            json_patch::merge(&mut namespace, &scope.inside(&compiler)?.render(template)?);
        }
    }
    Ok(namespace)
}
