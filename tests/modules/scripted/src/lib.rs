//! A handler for host tests that runs a script from its Configurator's parameters.
//!
//! `spec.parameters` has a script for each phase, keyed by phase name. In a machine, a node's parameters may have a script under `script`,
//! or a list under `scripts` with one script per entry (invocation of the node's handler). The last script applies to all later entries. In
//! every string of a script, the handler replaces `{name}`, `{namespace}`, `{uid}`, `{event}`, `{run}`, `{attempt}`, `{entry}`, `{cause}`,
//! `{results}`, `{last}`, `{outputs}`, `{args}`, `{parameter}`, `{now}` and `{seed}` with the call's input. It replaces `{calls}` with the
//! number of earlier calls that the instance has served. `{trigger}` is the kind of the trigger, `{tick}` its time, and `{dependency}` the
//! name of its object. `{triggers}` lists the kinds for a batch. `{lastTick}` is the latest tick. `{storableResults}` has `[hidden]` in
//! place of `[redacted]`, which the host refuses to write.

mod desired;
mod misbehavior;
mod placeholders;

use std::collections::BTreeMap;
use std::time::Duration;

use configurator_sdk::configstore::{AppConf, Basic};
use configurator_sdk::extension::Extension;
use configurator_sdk::http::Http;
use configurator_sdk::kubernetes::{Kubernetes, Reads, Resource};
use configurator_sdk::secretstore::Secret;
use configurator_sdk::{
    Accepts, EventType, Handler, HandlerError, Input, ObjectKey, ObjectRef, OnError, Operation,
    Output, Request, ResultEntry, Wake, WatchedObject, log,
};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::desired::{Copies, ScriptedSet};
use crate::misbehavior::{Misbehavior, misbehave};
use crate::placeholders::{cause_of, placeholders, substitute};

/// The script of a phase.
#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
struct Script {
    /// Scripts that replace this one for objects whose names start with a prefix. See [`select_by_name`].
    #[serde(rename = "ifNamed")]
    _if_named: IgnoredAny,
    requests: Vec<ScriptedRequest>,
    /// Read-only requests, for use in a pipeline.
    reads: Vec<ScriptedRequest>,
    remove_from_plan: Vec<String>,
    stop: bool,
    serial: bool,
    graph: bool,
    status: Option<Value>,
    event: Option<String>,
    log: Option<String>,
    /// The number of busy-loop iterations to run first.
    compute: u64,
    fail: Option<Failure>,
    misbehave: Option<Misbehavior>,
    again: bool,
    again_after_ms: Option<u64>,
    wait: Option<Wait>,
    next: Option<String>,
    data: Option<Value>,
    output: Option<Value>,
    details: Option<Value>,
    progress: Option<(u8, String)>,
    pass: BTreeMap<String, Value>,
    desired: Option<ScriptedSet>,
    /// A JSON pointer to a string in the object. The string holds the desired set, in the format of `desired`.
    desired_at: Option<String>,
    desired_copies: Option<Copies>,
    /// The script to run instead if a request of the previous phase failed.
    if_error: Option<Box<Script>>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
struct Wait {
    after_ms: Option<u64>,
    signals: Vec<String>,
    /// ConfigMaps of the object's namespace.
    config_maps: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct ScriptedRequest {
    name: String,
    /// The name of the object in a batch that the request is for.
    #[serde(default)]
    of: Option<String>,
    #[serde(default)]
    group_by: Option<String>,
    #[serde(default)]
    on_error: Option<ScriptedOnError>,
    #[serde(default)]
    bootstrap_dep: bool,
    #[serde(default)]
    declarative: bool,
    #[serde(default)]
    timeout_ms: Option<u64>,
    #[serde(default)]
    depends_on: Vec<String>,
    /// The readiness condition: `exists`, `observed`, `healthy` or an expression.
    #[serde(default)]
    ready_when: Option<String>,
    /// The namespace whose partition (its part of the store) the request targets.
    #[serde(default)]
    partition: Option<String>,
    #[serde(flatten)]
    operation: ScriptedOperation,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
enum ScriptedOnError {
    Fail,
    Catch,
    Drop,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
enum ScriptedOperation {
    /// Applies an object. Its type and name are in the body.
    Apply(Value),
    /// Deletes a ConfigMap of the object's namespace.
    DeleteConfigMap(String),
    /// Reads a ConfigMap of the object's namespace.
    GetConfigMap(String),
    /// Lists the ConfigMaps of a namespace.
    ListConfigMaps(String),
    /// Sends any request to Kubernetes.
    Kubernetes(Box<KubernetesSpec>),
    /// Writes a plain key.
    Put { key: String, value: String },
    /// Removes a plain key.
    Remove(String),
    /// Writes a key of the application configuration of the object.
    AppConf { key: String, value: String },
    /// Creates a secret.
    Secret(String),
    /// Reads a secret.
    ReadSecret(String),
    /// Sends an HTTP request.
    Http {
        method: String,
        url: String,
        #[serde(default)]
        headers: BTreeMap<String, String>,
        #[serde(default)]
        body: String,
    },
    /// Sends a request to an extension.
    Extension {
        extension: String,
        verb: String,
        target: String,
        #[serde(default)]
        body: Value,
    },
}

/// A fully specified Kubernetes request.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct KubernetesSpec {
    verb: String,
    #[serde(default)]
    group: String,
    #[serde(default = "v1")]
    version: String,
    plural: String,
    kind: String,
    #[serde(default)]
    namespace: String,
    #[serde(default)]
    name: String,
    subresource: Option<String>,
    labels: Option<String>,
    fields: Option<String>,
    cached: Option<bool>,
    follow: Option<Vec<String>>,
    #[serde(default)]
    metadata_only: bool,
    #[serde(default)]
    body: Value,
}

fn v1() -> String {
    "v1".to_owned()
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Failure {
    message: String,
    #[serde(default)]
    is_fatal: bool,
    /// The attempts that fail. If empty, all attempts fail.
    #[serde(default)]
    attempts: Vec<u32>,
    #[serde(default)]
    after_ms: Option<u64>,
    #[serde(default)]
    code: Option<String>,
    /// The causes for which the call fails. If empty, it fails for all causes.
    #[serde(default)]
    causes: Vec<String>,
    /// The status to report with the error.
    #[serde(default)]
    status: Option<Value>,
}

fn root(input: &Input) -> Result<Output, HandlerError> {
    let parameters: Value = input.parameters()?;
    match script_of(&parameters, input) {
        Some(script) => run_script(script, input),
        None => Ok(Output::new()),
    }
}

/// Runs the script in the parameter `remedy`.
fn remedy(input: &Input) -> Result<Output, HandlerError> {
    let parameters: Value = input.parameters()?;
    match parameters.get("remedy") {
        Some(script) => run_script(script, input),
        None => Ok(Output::new()),
    }
}

fn run_script(script: &Value, input: &Input) -> Result<Output, HandlerError> {
    let keys = keys(input)?;
    let mut filled = substitute(select_by_name(script, &keys).clone(), &placeholders(input)?);
    expand_requests(&mut filled, &keys);
    let mut script: Script = serde_json::from_value(filled)?;
    let has_failed = |entry: &ResultEntry| match entry {
        ResultEntry::One(result) => result.error.is_some(),
        ResultEntry::Group(results) => results.iter().any(|result| result.error.is_some()),
    };
    let results = &input.request_results;
    if let Some(fallback) = script.if_error.take()
        && results.iter().any(|(_, entry)| has_failed(entry))
    {
        script = *fallback;
    }
    let mut sum = 0_u64;
    for step in 0..script.compute {
        sum = std::hint::black_box(sum.wrapping_add(step));
    }
    if let Some(line) = &script.log {
        log::warn(line);
    }
    if let Some(misbehavior) = &script.misbehave {
        return Ok(misbehave(misbehavior));
    }
    if let Some(failure) = &script.fail
        && (failure.attempts.is_empty() || failure.attempts.contains(&input.context.attempt))
        && (failure.causes.is_empty() || failure.causes.contains(&cause_of(input)))
    {
        let error = if failure.is_fatal {
            HandlerError::fatal(&failure.message)
        } else {
            HandlerError::retry(&failure.message)
        };
        let error = match &failure.code {
            Some(code) => error.code(code),
            None => error,
        };
        let error = match failure.after_ms {
            Some(after) => error.after(Duration::from_millis(after)),
            None => error,
        };
        return match &failure.status {
            Some(status) => Ok(Output::new().status(status.clone()).failed(error)),
            None => Err(error),
        };
    }
    let mut output = Output::new();
    if script.serial {
        output = output.serial();
    }
    if script.graph {
        output = output.graph();
    }
    if let Some(status) = &script.status {
        output = output.status(status);
    }
    if let Some(message) = &script.event {
        output = output.event(EventType::Normal, "Scripted", message);
    }
    for request in std::mem::take(&mut script.requests) {
        output.push(build_request(request, input)?);
    }
    for read in std::mem::take(&mut script.reads) {
        output = output.read(build_request(read, input)?);
    }
    output.remove_from_plan = std::mem::take(&mut script.remove_from_plan);
    if script.stop {
        output = output.stop();
    }
    add_output_fields(output, script, input)
}

/// Returns the script under `ifNamed` whose prefix matches an object's name, or else the script itself.
fn select_by_name<'s>(script: &'s Value, keys: &[ObjectRef]) -> &'s Value {
    let overrides = script.get("ifNamed").and_then(Value::as_object);
    let mut overrides = overrides.into_iter().flatten();
    let is_named = |prefix: &str| keys.iter().any(|key| key.name.starts_with(prefix));
    let selected = overrides.find(|(prefix, _)| is_named(prefix));
    selected.map_or(script, |(_, selected)| selected)
}

/// Expands a request into several copies. `forEach` creates one copy per object and replaces `{object}` in its strings with the object's
/// name. `repeat` creates the given number of copies and replaces `{number}` with the index.
fn expand_requests(script: &mut Value, keys: &[ObjectRef]) {
    let Some(Value::Array(requests)) = script.get_mut("requests") else {
        return;
    };
    let expanded = std::mem::take(requests)
        .into_iter()
        .flat_map(|mut request| {
            let mut take = |name: &str| request.as_object_mut()?.remove(name);
            let (is_for_each, repeat) = (take("forEach").is_some(), take("repeat"));
            let placeholders: Vec<(&str, String)> = match repeat.and_then(|number| number.as_u64())
            {
                Some(number) => (0..number)
                    .map(|number| ("{number}", number.to_string()))
                    .collect(),
                None if is_for_each => keys
                    .iter()
                    .map(|key| ("{object}", key.name.clone()))
                    .collect(),
                None => return vec![request],
            };
            let expanded = placeholders
                .into_iter()
                .map(|placeholder| substitute(request.clone(), &[placeholder]));
            expanded.collect()
        });
    *requests = expanded.collect();
}

/// Returns the script of the node, or else the script of the phase.
fn script_of<'p>(parameters: &'p Value, input: &Input) -> Option<&'p Value> {
    if let Some(Value::Array(scripts)) = parameters.get("scripts") {
        let entry = usize::try_from(input.context.entry).unwrap_or(usize::MAX);
        return scripts.get(entry.saturating_sub(1)).or(scripts.last());
    }
    let node_script = parameters.get("script");
    node_script.or_else(|| parameters.get(&input.context.phase))
}

/// Adds the output fields for machines, the pass-through arguments and the desired set.
fn add_output_fields(
    mut output: Output,
    script: Script,
    input: &Input,
) -> Result<Output, HandlerError> {
    if script.again {
        output = output.again();
    }
    if let Some(after) = script.again_after_ms {
        output = output.again_after(Duration::from_millis(after));
    }
    if let Some(wait) = script.wait {
        let [_, namespace] = name_and_namespace(input)?;
        let object = |name| ObjectKey {
            group: String::new(),
            version: "v1".into(),
            plural: "configmaps".into(),
            namespace: namespace.clone(),
            name,
        };
        output = output.wait(Wake {
            after: wait.after_ms,
            signals: wait.signals,
            objects: wait.config_maps.into_iter().map(object).collect(),
        });
    }
    if let Some(next) = script.next {
        output = output.next_phase(next);
    }
    if let Some(data) = script.data {
        output = output.data(data);
    }
    if let Some(step_output) = script.output {
        output = output.output(step_output);
    }
    if let Some(details) = script.details {
        output = output.details(details);
    }
    if let Some((percent, message)) = script.progress {
        output = output.progress(percent, message);
    }
    for (name, value) in &script.pass {
        output = output.pass(name, value)?;
    }
    if let Some(set) = script.desired {
        output = output.desired(set.build(input)?);
    }
    if let Some(copies) = script.desired_copies {
        output = output.desired(copies.to_set(input)?);
    }
    if let Some(pointer) = script.desired_at {
        let object: Value = input.object()?;
        let text = object.pointer(&pointer).and_then(Value::as_str);
        if let Some(text) = text {
            let set: ScriptedSet = serde_json::from_str(text)?;
            output = output.desired(set.build(input)?);
        }
    }
    Ok(output)
}

fn build_request(scripted: ScriptedRequest, input: &Input) -> Result<Request, HandlerError> {
    let mut request = Request::new(scripted.name, operation(scripted.operation, input)?);
    request.is_declarative = scripted.declarative;
    request.group_by = scripted.group_by;
    if let Some(name) = scripted.of {
        request.of = keys(input)?.into_iter().find(|key| key.name == name);
    }
    request.bootstrap_dep = scripted.bootstrap_dep;
    request.partition = scripted.partition;
    if let Some(on_error) = scripted.on_error {
        request = request.on_error(match on_error {
            ScriptedOnError::Fail => OnError::Fail,
            ScriptedOnError::Catch => OnError::CatchError,
            ScriptedOnError::Drop => OnError::DropError,
        });
    }
    if let Some(timeout) = scripted.timeout_ms {
        request = request.timeout(Duration::from_millis(timeout));
    }
    for name in scripted.depends_on {
        request = request.depends_on(name);
    }
    if let Some(readiness) = scripted.ready_when {
        request = request.ready_when(desired::readiness(readiness));
    }
    Ok(request)
}

fn operation(scripted: ScriptedOperation, input: &Input) -> Result<Operation, HandlerError> {
    const CONFIG_MAP: Resource = configurator_sdk::kubernetes::CONFIG_MAP;
    let [name, namespace] = name_and_namespace(input)?;
    Ok(match scripted {
        ScriptedOperation::Apply(body) => {
            let text = |pointer: &str| {
                let found = body.pointer(pointer).and_then(Value::as_str);
                found.unwrap_or_default().to_owned()
            };
            let location = (text("/metadata/namespace"), text("/metadata/name"));
            resource_of(&text("/kind"))?.apply(location, &body).into()
        }
        ScriptedOperation::DeleteConfigMap(config_map) => {
            CONFIG_MAP.delete((namespace, config_map)).into()
        }
        ScriptedOperation::GetConfigMap(config_map) => {
            CONFIG_MAP.get((namespace, config_map)).into()
        }
        ScriptedOperation::ListConfigMaps(namespace) => CONFIG_MAP.list(namespace).into(),
        ScriptedOperation::Kubernetes(spec) => kubernetes_operation(*spec)?,
        ScriptedOperation::Put { key, value } => Basic::new(key).put(value).into(),
        ScriptedOperation::Remove(key) => Basic::new(key).delete().into(),
        ScriptedOperation::AppConf { key, value } => AppConf::new(name, key)
            .namespace(namespace)
            .create(value)
            .into(),
        ScriptedOperation::Secret(name) => Secret::new(name).create().into(),
        ScriptedOperation::ReadSecret(name) => Secret::new(name).get().into(),
        ScriptedOperation::Http {
            method,
            url,
            headers,
            body,
        } => {
            let request = Http::new(method, url).body(body);
            headers
                .into_iter()
                .fold(request, |request, (name, value)| {
                    request.header(name, value)
                })
                .into()
        }
        ScriptedOperation::Extension {
            extension,
            verb,
            target,
            body,
        } => Extension::new(extension)
            .request_with(verb, target, body)
            .into(),
    })
}

fn kubernetes_operation(spec: KubernetesSpec) -> Result<Operation, HandlerError> {
    fn with_subresource<V>(request: Kubernetes<V>, subresource: Option<String>) -> Operation {
        match subresource {
            Some(name) => request.subresource(name).into(),
            None => request.into(),
        }
    }
    fn read<V: Reads>(
        mut request: Kubernetes<V>,
        follow: Option<Vec<String>>,
        metadata_only: bool,
    ) -> Kubernetes<V> {
        if let Some(fields) = follow {
            request = request.follow(&Vec::from_iter(fields.iter().map(String::as_str)));
        }
        if metadata_only {
            request.metadata_only()
        } else {
            request
        }
    }
    let KubernetesSpec {
        follow,
        metadata_only,
        verb,
        namespace,
        name,
        subresource,
        body,
        ..
    } = spec;
    // Leaking is fine, because a test sends few requests.
    let resource = Resource::new(
        spec.group.leak(),
        spec.version.leak(),
        spec.plural.leak(),
        spec.kind.leak(),
    );
    let target = (namespace.clone(), name);
    let mut operation = match verb.as_str() {
        "get" => with_subresource(
            read(resource.get(target), follow, metadata_only),
            subresource,
        ),
        "list" => with_subresource(
            read(resource.list(namespace), follow, metadata_only),
            subresource,
        ),
        "create" => with_subresource(resource.create(target, &body), subresource),
        "apply" => with_subresource(resource.apply(target, &body), subresource),
        "patch" => with_subresource(resource.patch(target, &body), subresource),
        "replace" => with_subresource(resource.replace(target, &body), subresource),
        "delete" => with_subresource(resource.delete(target), subresource),
        _ => return Err(HandlerError::fatal(format!("unknown verb {verb:?}"))),
    };
    if let Operation::Kubernetes(request) = &mut operation {
        request.label_selector = spec.labels;
        request.field_selector = spec.fields;
        request.cached = spec.cached;
    }
    Ok(operation)
}

fn resource_of(kind: &str) -> Result<Resource, HandlerError> {
    use configurator_sdk::kubernetes::{CONFIG_MAP, NAMESPACE, POD};
    let known = [CONFIG_MAP, NAMESPACE, POD];
    let found = known.into_iter().find(|resource| resource.kind == kind);
    found.ok_or_else(|| {
        HandlerError::fatal(format!(
            "a script cannot apply a {kind}; use `kubernetes` instead"
        ))
    })
}

fn keys(input: &Input) -> Result<Vec<ObjectRef>, HandlerError> {
    let key = |object: &WatchedObject| {
        let object: Value = object.parse()?;
        let [namespace, name] = ["namespace", "name"].map(|field| {
            let found = object.pointer(&format!("/metadata/{field}"));
            found.and_then(Value::as_str).unwrap_or_default().to_owned()
        });
        Ok(ObjectRef { namespace, name })
    };
    input.objects().iter().map(key).collect()
}

fn name_and_namespace(input: &Input) -> Result<[String; 2], HandlerError> {
    let mut keys = keys(input)?;
    Ok(match (keys.pop(), keys.is_empty()) {
        (Some(key), true) => [key.name, key.namespace],
        _ => [String::new(), String::new()],
    })
}

configurator_sdk::module! {
    handlers: [
        Handler::new("root", root).accepts(Accepts::Either).description("Runs the script in the parameters."),
        Handler::new("remedy", remedy).description("Runs the script in the parameter `remedy`."),
    ],
}
