//! `validate`, `run`, the CRDs and the host agree on which manifests are valid.

use anyhow::Result;
use configurator_cluster::objects::{self, items, text};
use configurator_host::internal::declaration::policy::{Policy, selector};
use configurator_host::internal::declaration::{self, FlowSet};
use configurator_resource::command::Command;
use configurator_resource::policy::ConfiguratorPolicy;
use configurator_resource::{self as resource, flow};
use configurator_tests::world::World;
use configurator_tiers::cases;
use kube::api::PatchParams;
use serde_json::{Value, json};

use crate::sandbox::Sandbox;

fn manifest(kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": "configurator.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
}

/// Returns a valid spec in which `field` may be set.
fn valid_spec(kind: &str, field: &str) -> Value {
    let mode = if field == "machine" { field } else { "chain" };
    match kind {
        "Configurator" => json!({
            "watch": {"apiVersion": "v1", "kind": "Secret"},
            "module": {"oci": {"reference": "127.0.0.1:1/a:1"}},
            mode: {"phases": [{"name": "a", "handler": "a"}]},
        }),
        "Flow" if field == "steps" => json!({"steps": [{"stepName": "a"}]}),
        "Flow" => json!({"serial": [{"handler": "a"}]}),
        "Command" => {
            json!({"configurator": {"name": "a"}, "target": {"kind": "A", "name": "a"}, "verb": "Cancel", "requestedBy": "a"})
        }
        _ => json!({}),
    }
}

/// Returns a small value that fits a schema.
fn example(schema: &Value) -> Value {
    match text(schema, "/type") {
        _ if schema["enum"].is_array() => schema["enum"][0].clone(),
        "object" => {
            let required = items(schema, "/required").iter().filter_map(Value::as_str);
            required
                .map(|name| (name, example(&schema["properties"][name])))
                .collect()
        }
        "array" => json!([example(&schema["items"])]),
        "integer" => json!(1),
        _ => json!("a"),
    }
}

/// Returns copies of `valid`, each with one field, item or entry replaced.
fn mutations(schema: &Value, valid: Option<&Value>) -> Vec<Value> {
    let replacements = match text(schema, "/type") {
        "string" => json!([
            null,
            "1d",
            "99999999999999999999h",
            "1h-5m",
            "",
            "-1s",
            "5 m",
            1
        ]),
        "integer" => json!([null, 1_u64 << 32, 0, -1, 256, 1.5, "1"]),
        "array" => json!([null, [], {}]),
        "object" => json!([null, {}, {"unknown": 1}, []]),
        "boolean" => json!([null, true, "true"]),
        _ => json!([null, 1 << 20, "1.5Mi", "1MB", "64m", 0, 1.5, true]),
    };
    let mut all = items(&replacements, "").to_vec();
    all.truncate(cases(2, 8));
    let valid = valid.cloned().unwrap_or_else(|| example(schema));
    if let Some(item) = schema.get("items") {
        all.extend(
            mutations(item, valid.get(0))
                .iter()
                .map(|item| json!([item])),
        );
    }
    let entry = schema.get("additionalProperties").map(|entry| ("a", entry));
    for (name, field) in fields(schema).chain(entry) {
        all.extend(field_mutations(&valid, name, field));
    }
    all
}

fn fields(schema: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let fields = schema["properties"].as_object().into_iter().flatten();
    fields.map(|(name, field)| (name.as_str(), field))
}

fn field_mutations(valid: &Value, name: &str, schema: &Value) -> Vec<Value> {
    let replace = |value| {
        let mut object = valid.clone();
        object[name] = value;
        object
    };
    mutations(schema, valid.get(name))
        .into_iter()
        .map(replace)
        .collect()
}

/// Returns whether the host accepts an object that the API has stored. Fails if the host cannot read it.
fn host_accepts(stored: &Value) -> serde_json::Result<bool> {
    let flows = FlowSet::default();
    Ok(match text(stored, "/kind") {
        "Configurator" => {
            let mut stored = stored.clone();
            if resource::short_form::expand(&mut stored).is_err() {
                return Ok(false);
            }
            let resource: resource::Configurator = resource::parse(&stored)?;
            // No mutant names a file that exists.
            let has_files = resource
                .spec
                .all_modules()
                .any(|module| module.spec.file.is_some());
            // Nor is any mutant's text a program.
            let has_text = resource
                .spec
                .all_modules()
                .filter_map(|module| module.spec.source.as_ref())
                .any(|source| source.inline.is_some());
            !has_files && !has_text && declaration::check(&resource.resolved(), &flows).is_ok()
        }
        "Flow" => declaration::check_flow(resource::parse::<flow::Flow>(stored)?, &flows)
            .err()
            .is_none_or(|error| error.is_missing_flow()),
        "Command" => resource::parse::<Command>(stored).map(|_| true)?,
        _ => {
            let spec = resource::parse::<ConfiguratorPolicy>(stored)?.spec;
            selector(&spec.namespace_selector).is_ok() && Policy::check("a", &spec).is_ok()
        }
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn validate_agrees_with_the_api_and_the_host_on_every_mutated_field() -> Result<()> {
    let (world, sandbox) = (World::start().await?, Sandbox::new()?);
    let params = PatchParams::apply("test").dry_run();
    let mut disagreements = Vec::new();
    for definition in resource::definitions() {
        let kind = text(&definition, "/spec/names/kind");
        if kind.starts_with("Cluster") || kind == "ObjectSet" {
            continue;
        }
        let schema =
            &definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"];
        let specs = fields(schema)
            .flat_map(|(name, field)| field_mutations(&valid_spec(kind, name), name, field));
        let mutants = Vec::from_iter(specs.map(|spec| manifest(kind, "mutant", &spec)));
        sandbox.write(
            "all.json",
            &json!({"apiVersion": "v1", "kind": "List", "items": mutants}).to_string(),
        )?;
        let printed = sandbox.program("validate", "all.json").fails()?;
        let verdicts = Vec::from_iter(printed.matches(['✓', '✗']));
        assert!(
            verdicts.len() == mutants.len() && verdicts.contains(&"✓"),
            "{printed}"
        );
        let api = world.objects("configurator.dev/v1alpha1", kind, "").await?;
        for (mutant, verdict) in mutants.iter().zip(verdicts) {
            let stored = objects::apply_json(&api, "mutant", &params, mutant).await;
            match stored.as_ref().map_or(Ok(false), host_accepts) {
                Ok(is_accepted) if is_accepted == (verdict == "✓") => {}
                other => disagreements.push(format!("{verdict} {other:?} {mutant}")),
            }
        }
    }
    assert!(disagreements.is_empty(), "{}", disagreements.join("\n"));
    world.stop().await
}

#[test]
fn run_and_validate_refuse_the_same_files_for_the_same_reason() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let spec = json!({"watch": {"apiVersion": "v1", "kind": "Pod"}, "module": {"file": "rust_hello.wasm"}, "chain": {"phases": [{"name": "root"}]}});
    let with = |field: &str, value: Value| {
        let mut object = manifest("ClusterConfigurator", "a", &spec);
        object["spec"][field] = value;
        object
    };
    for (object, reason) in [
        (
            with(
                "limits",
                json!({"memory": 1 << 26, "inputSize": "1.5M", "outputSize": null}),
            ),
            None,
        ),
        (
            json!({"flowName": "Create", "steps": [{"stepName": "a"}]}),
            None,
        ),
        (
            json!({"flowName": "Create", "steps": []}),
            Some("spec.steps"),
        ),
        (
            with("retry", json!({"maxDelay": "1d"})),
            Some("spec.retry.maxDelay: Invalid value: \"1d\": must be a duration"),
        ),
        (
            with("limits", json!({"deadline": "0s"})),
            Some("spec.limits.deadline"),
        ),
        (
            with("chain", json!({"phases": [{"name": "rot"}]})),
            Some("which the module lacks"),
        ),
        (
            manifest("Configurator", "My_Name", &spec),
            Some("metadata.name"),
        ),
        (
            manifest("Clusterconfigurator", "a", &spec),
            Some("no kind Clusterconfigurator"),
        ),
    ] {
        sandbox.write("a.json", &object.to_string())?;
        for (command, arguments) in [("validate", "a.json"), ("run", "--until-settled -f a.json")] {
            let program = sandbox
                .program(command, arguments)
                .args("--modules modules");
            match reason {
                None => drop(program.succeeds()?),
                Some(reason) => {
                    let printed = program.fails()?;
                    assert!(printed.contains(reason), "{command}: {printed}");
                }
            }
        }
    }
    Ok(())
}

#[test]
fn run_and_validate_refuse_the_same_settings() -> Result<()> {
    let sandbox = Sandbox::new()?;
    for text in [
        "log = 'info,='",
        "otlp_endpoint = 'no url'",
        "parallel_calls = 0",
        "guest_memory = '1k'",
        "policy = 'shop.yaml'",
        "etcd = {endpoints = 'https://127.0.0.1:1', cert = 'a.pem'}",
        "vault = {address = 'no url', auth = {method = 'token', token = 'a'}}",
    ] {
        sandbox.write("a.toml", text)?;
        let validated = sandbox.program("validate", "--config a.toml").fails()?;
        let ran = sandbox
            .program("run", "--config a.toml --until-settled")
            .fails()?;
        assert!(
            ran.contains(validated.lines().nth(1).unwrap().trim()),
            "{ran}{validated}"
        );
    }
    Ok(())
}
