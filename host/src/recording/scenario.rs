//! Converts a recording to a simulator scenario.
//!
//! A *partition* is the part of the config store and the secret store that belongs to one namespace, or to all ClusterConfigurators.

use std::collections::{BTreeMap, BTreeSet};

use configurator_cluster::objects::text;
use configurator_core::fault::FaultKind;
use configurator_core::handler::{ResourceObject, WatchEvent, WatchedObject};
use configurator_core::partition::Partition;
use configurator_core::request::{Operation, Request, SecretVerb};
use configurator_core::result::RequestResult;
use serde_json::{Map, Value, json};

use super::Recording;
use super::scripts::Scripts;

/// The metadata fields that the API sets. A scenario's API sets them again.
const SERVER_SET_FIELDS: [&str; 6] = [
    "uid",
    "resourceVersion",
    "creationTimestamp",
    "generation",
    "managedFields",
    "selfLink",
];

/// The namespaces that every API starts with.
const BUILT_IN_NAMESPACES: [&str; 4] = ["default", "kube-node-lease", "kube-public", "kube-system"];

/// The external state that a run observed. It becomes the scenario's initial state.
#[derive(Default)]
struct World {
    /// The namespace whose partition holds the Configurator's keys and secrets. Empty if their partition does not belong to a namespace.
    configurator: String,
    objects: Vec<Value>,
    config: Map<String, Value>,
    secrets: Map<String, Value>,
    http: Vec<Value>,
    extensions: Vec<Value>,
    scripts: Scripts,
    faults: Vec<Value>,
    /// The namespaces that the run used.
    namespaces: BTreeSet<String>,
    /// The items that the run has already read or written. A later read of them reflects the run's own changes.
    seen: BTreeSet<String>,
    /// The number of times each request occurred, by request name and object.
    occurrences: BTreeMap<(String, String), u32>,
}

impl Recording {
    /// Returns a scenario that reproduces the run: its objects, the data that its requests found, and the faults that they hit. The result
    /// is in the simulator's file format. `configurator` is the path of the Configurator's file, relative to the scenario.
    ///
    /// The scenario omits everything that the run did not request. Placeholders for secrets are unchanged.
    #[must_use]
    pub fn to_scenario(&self, configurator: &str) -> Value {
        let mut world = World {
            configurator: self.configurator.namespace.clone(),
            ..World::default()
        };
        let mut steps = Vec::new();
        let first = self.calls.first().map(|call| &call.input.resource_object);
        let watched: &[WatchedObject] = match first {
            Some(ResourceObject::One(candidate)) => std::slice::from_ref(candidate),
            Some(ResourceObject::Batch(all)) => all,
            None => &[],
        };
        for watched in watched {
            let object = world.add_object(watched.object.to_value());
            if watched.event == WatchEvent::Deleted {
                let text = |pointer: &str| object.pointer(pointer).cloned().unwrap_or_default();
                steps.push(json!({"delete": {
                    "apiVersion": text("/apiVersion"),
                    "kind": text("/kind"),
                    "namespace": text("/metadata/namespace"),
                    "name": text("/metadata/name"),
                }}));
            }
        }
        for call in &self.calls {
            // Without the placeholder of its record, the scenario installs the release.
            for result in call
                .results
                .iter()
                .filter(|result| !call.is_release_record(result))
            {
                if let Some(request) = call.request(&result.request_name) {
                    let target = request.of.as_ref().map(ToString::to_string);
                    let object = target.as_ref().or(self.objects.first());
                    world.add_result(request, result, object.map_or("*", String::as_str));
                }
            }
        }
        let description = format!(
            "Recorded from {} on {}.",
            self.objects.join(", "),
            self.time
        );
        let mut scenario = json!({
            "description": description,
            "configurator": configurator,
            "start": self.time,
        });
        let parts = [
            ("objects", Value::from(world.objects())),
            ("config", world.config.into()),
            ("secrets", world.secrets.into()),
            ("http", world.http.into()),
            ("extensions", world.extensions.into()),
            ("exec", world.scripts.exec.into()),
            ("logs", world.scripts.logs.into()),
            ("reviews", world.scripts.reviews.into()),
            ("serverVersion", world.scripts.version),
            ("faults", world.faults.into()),
            ("steps", steps.into()),
        ];
        for (name, part) in parts {
            let is_empty = match &part {
                Value::Array(items) => items.is_empty(),
                Value::Object(fields) => fields.is_empty(),
                other => other.is_null(),
            };
            if let (false, Some(scenario)) = (is_empty, scenario.as_object_mut()) {
                scenario.insert(name.to_owned(), part);
            }
        }
        scenario
    }
}

impl World {
    /// Returns the initial objects, in an order in which the simulator can create them.
    fn objects(&mut self) -> Vec<Value> {
        let mut objects = std::mem::take(&mut self.objects);
        let is_namespace = |object: &Value| text(object, "/kind") == "Namespace";
        for name in &self.namespaces {
            let is_known = objects
                .iter()
                .any(|object| is_namespace(object) && text(object, "/metadata/name") == name);
            if !is_known {
                objects.push(
                    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}),
                );
            }
        }
        objects.sort_by_key(|object| !is_namespace(object));
        owners_first(objects)
    }

    /// Adds an initial object, and returns it without the fields that the API sets.
    fn add_object(&mut self, mut object: Value) -> Value {
        let parts = [
            "/apiVersion",
            "/kind",
            "/metadata/namespace",
            "/metadata/name",
        ];
        self.require_namespace(text(&object, "/metadata/namespace"));
        let name = parts.map(|part| text(&object, part)).join(" ");
        if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.retain(|field, _| !SERVER_SET_FIELDS.contains(&field.as_str()));
        }
        if self.seen.insert(name) {
            self.objects.push(object.clone());
        }
        object
    }

    /// Records that this namespace must exist.
    fn require_namespace(&mut self, namespace: &str) {
        if !namespace.is_empty() && !BUILT_IN_NAMESPACES.contains(&namespace) {
            self.namespaces.insert(namespace.to_owned());
        }
    }

    /// Returns the prefix of a request's partition, in scenario syntax. Uses the partition that the request names, or else the
    /// Configurator's.
    fn partition(&mut self, named: Option<&str>) -> String {
        let namespace = named.unwrap_or(&self.configurator).to_owned();
        if namespace.is_empty() {
            return String::new();
        }
        self.require_namespace(&namespace);
        Partition::of_namespace(&namespace, &format!("uid-of(Namespace {namespace})"))
            .prefix()
            .to_owned()
    }

    fn add_result(&mut self, request: &Request, result: &RequestResult, object: &str) {
        let fault = result.error.as_ref();
        // A request that the host did not send needs no injected fault.
        if fault.is_some_and(|fault| fault.kind == FaultKind::NotSent) {
            return;
        }
        let counter_key = (request.name.clone(), object.to_owned());
        let count = self.occurrences.entry(counter_key).or_default();
        let after = *count;
        *count += 1;
        if let Some(fault) = fault {
            let is_scripted = match &request.operation {
                Operation::Kubernetes(sent) => sent.inquiry().is_some(),
                other => matches!(other, Operation::Exec(_)),
            };
            // A missing resource is simply absent from the scenario too.
            if fault.kind == FaultKind::ResourceNotFound && !is_scripted {
                return;
            }
            let mut injected = json!({
                "request": request.name,
                "object": object,
                "times": 1,
                "kind": fault.kind.name(),
                "message": fault.message,
            });
            let retry_after = fault.retry_after.map(kube::core::Duration::from);
            let optional_fields = [
                ("after", (after > 0).then(|| after.into())),
                ("status", fault.status.map(Value::from)),
                (
                    "retryAfter",
                    retry_after.map(|span| span.to_string().into()),
                ),
            ];
            for (name, value) in optional_fields {
                if let (Some(value), Some(fields)) = (value, injected.as_object_mut()) {
                    fields.insert(name.to_owned(), value);
                }
            }
            self.faults.push(injected);
            return;
        }
        let mut responses = result
            .query_objects
            .iter()
            .map(|returned| returned.to_value());
        match &request.operation {
            Operation::Exec(sent) => {
                responses.for_each(|result| self.scripts.add_exec(sent, result))
            }
            Operation::Kubernetes(sent) if sent.inquiry().is_some() || sent.plural.is_empty() => {
                responses.for_each(|result| self.scripts.add_inquiry(sent, result));
            }
            Operation::Kubernetes(sent) if sent.verb.is_mutating() => {
                self.require_namespace(&sent.namespace);
                for returned in responses {
                    let count_before = self.objects.len();
                    self.add_object(returned);
                    self.objects.truncate(count_before);
                }
            }
            Operation::Kubernetes(_) => {
                for returned in responses {
                    match returned.get("items").and_then(Value::as_array) {
                        Some(items) => items.iter().for_each(|item| {
                            self.add_object(item.clone());
                        }),
                        None => {
                            self.add_object(returned);
                        }
                    }
                }
            }
            Operation::Config(sent) => {
                let partition = self.partition(sent.partition.as_deref());
                let verbs = sent.operations.iter().map(|operation| operation.verb());
                for (verb, returned) in verbs.zip(responses) {
                    let Some(key) = returned.get("key").and_then(Value::as_str) else {
                        continue;
                    };
                    let location = format!("{partition}{key}");
                    let is_first = self.seen.insert(format!("config {location}"));
                    if is_first && !verb.is_mutating() {
                        self.config
                            .insert(location, stored_form(key, &returned).into());
                    }
                }
            }
            Operation::Secret(sent) => {
                let location = self.partition(sent.partition.as_deref()) + &sent.name;
                let is_first = self.seen.insert(format!("secret {location}"));
                let value = responses
                    .next_back()
                    .and_then(|returned| returned.get("value").cloned());
                if let (true, true, Some(value)) = (is_first, sent.verb == SecretVerb::Get, value) {
                    self.secrets.insert(location, value);
                }
            }
            Operation::Http(sent) => {
                if let Some(response) = &result.http_response {
                    let headers = response.headers.iter().cloned();
                    let headers: Map<String, Value> =
                        headers.map(|(name, value)| (name, value.into())).collect();
                    self.http.push(json!({
                        "method": sent.method,
                        "url": sent.url,
                        "status": response.status,
                        "headers": headers,
                        "body": String::from_utf8_lossy(&response.body),
                        "times": 1,
                    }));
                }
            }
            // The scenario's own set creates the member.
            Operation::Extension(_) if configurator_core::rounds::member_of(request).is_some() => {}
            Operation::Extension(sent) => {
                let objects: Vec<Value> = responses.collect();
                self.extensions.push(json!({
                    "extension": sent.extension,
                    "verb": sent.verb,
                    "target": sent.target,
                    "objects": objects,
                    "times": 1,
                }));
            }
        }
    }
}

/// Sorts the objects so that each comes after its owners.
fn owners_first(mut waiting: Vec<Value>) -> Vec<Value> {
    let mut sorted: Vec<Value> = Vec::new();
    while !waiting.is_empty() {
        let is_ready = |object: &Value| {
            let namespace = text(object, "/metadata/namespace");
            let mut owners = owners(object).iter();
            !owners.any(|owner| {
                waiting
                    .iter()
                    .any(|candidate| is_owner(candidate, owner, namespace))
            })
        };
        let (mut ready, mut rest): (Vec<Value>, Vec<Value>) =
            waiting.iter().cloned().partition(is_ready);
        if ready.is_empty() {
            std::mem::swap(&mut ready, &mut rest);
        }
        for mut object in ready {
            drop_missing_owners(&mut object, &sorted);
            sorted.push(object);
        }
        waiting = rest;
    }
    sorted
}

/// Rewrites the uids in owner references to scenario syntax. Removes references to missing owners, because the API would delete an object
/// whose owners are all missing.
fn drop_missing_owners(object: &mut Value, sorted: &[Value]) {
    let namespace = text(object, "/metadata/namespace").to_owned();
    let Some(Value::Object(metadata)) = object.get_mut("metadata") else {
        return;
    };
    let Some(Value::Array(owners)) = metadata.get_mut("ownerReferences") else {
        return;
    };
    owners.retain_mut(|owner| {
        let found = sorted
            .iter()
            .find(|candidate| is_owner(candidate, owner, &namespace));
        if let (Some(found), Some(owner)) = (found, owner.as_object_mut()) {
            let name = ["/metadata/namespace", "/metadata/name"].map(|part| text(found, part));
            let name = name.join("/");
            let uid = format!(
                "uid-of({} {})",
                text(found, "/kind"),
                name.trim_start_matches('/')
            );
            owner.insert("uid".to_owned(), uid.into());
        }
        found.is_some()
    });
    if owners.is_empty() {
        metadata.remove("ownerReferences");
    }
}

fn owners(object: &Value) -> &[Value] {
    let owners = object.pointer("/metadata/ownerReferences");
    owners.and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

/// Returns whether `object` is the target of an owner reference from this namespace.
fn is_owner(object: &Value, owner: &Value, namespace: &str) -> bool {
    let is_same =
        |object_path: &str, owner_path: &str| text(object, object_path) == text(owner, owner_path);
    let object_namespace = text(object, "/metadata/namespace");
    is_same("/apiVersion", "/apiVersion")
        && is_same("/kind", "/kind")
        && is_same("/metadata/name", "/name")
        && (object_namespace.is_empty() || object_namespace == namespace)
}

/// Returns a config store entry in its stored form.
fn stored_form(key: &str, response: &Value) -> String {
    let value = response.get("value").and_then(Value::as_str);
    if !key.starts_with("resources/") {
        return value.unwrap_or_default().to_owned();
    }
    let mut entry = Map::new();
    for field in ["uid", "value"] {
        if let Some(value) = response.get(field) {
            entry.insert(field.to_owned(), value.clone());
        }
    }
    Value::Object(entry).to_string()
}

#[cfg(test)]
mod tests {
    use configurator_core::fault::Fault;
    use configurator_core::request::{HttpRequest, ObjectRef};
    use configurator_core::time::Timestamp;

    use super::*;

    #[test]
    fn each_recorded_fault_is_injected_once_at_the_same_attempt() {
        let mut request = Request::new(
            "ask",
            Operation::Http(HttpRequest {
                method: "GET".into(),
                url: "https://api.example/".into(),
                headers: Vec::new(),
                body: None,
            }),
        );
        request.of = Some(ObjectRef {
            namespace: "shop".into(),
            name: "web".into(),
        });
        let result = |fault: Option<Fault>| RequestResult {
            request_name: "ask".into(),
            sink: request.operation.sink(),
            is_declarative: false,
            query_objects: Vec::new(),
            created: Timestamp::default(),
            finished: None,
            error: fault,
            http_response: None,
        };
        let unavailable = Fault::new(FaultKind::HttpUnavailable, "unavailable")
            .with_status(503)
            .with_retry_after(Some(std::time::Duration::from_secs(90)));
        let mut world = World::default();
        let faults = [
            None,
            Some(Fault::new(FaultKind::NotSent, "not sent")),
            Some(unavailable),
            Some(Fault::new(FaultKind::ResourceGeneric, "strange")),
        ];
        for fault in faults {
            world.add_result(&request, &result(fault), "shop/web");
        }
        assert_eq!(
            Value::from(world.faults),
            json!([
                {"request": "ask", "object": "shop/web", "after": 1, "times": 1, "kind": "HttpUnavailable", "message": "unavailable", "status": 503, "retryAfter": "90s"},
                {"request": "ask", "object": "shop/web", "after": 2, "times": 1, "kind": "ResourceGeneric", "message": "strange"},
            ])
        );
    }

    #[test]
    fn an_object_keeps_only_owners_that_exist() {
        let object = |kind: &str, name: &str, owners: Value| {
            json!({
                "apiVersion": "v1", "kind": kind,
                "metadata": {"namespace": "shop", "name": name, "ownerReferences": owners},
            })
        };
        let owner = |kind: &str, name: &str| json!({"apiVersion": "v1", "kind": kind, "name": name, "uid": "1-2"});
        let sorted = owners_first(vec![
            object(
                "Pod",
                "web-0",
                json!([owner("ReplicaSet", "web"), owner("Node", "one")]),
            ),
            object("Pod", "alone", json!([owner("Job", "gone")])),
            object("ReplicaSet", "web", json!([])),
        ]);
        let names: Vec<&str> = sorted
            .iter()
            .map(|candidate| text(candidate, "/metadata/name"))
            .collect();
        assert_eq!(names, ["alone", "web", "web-0"]);
        assert_eq!(sorted[0].pointer("/metadata/ownerReferences"), None);
        let remaining = &owners(&sorted[2])[0];
        assert_eq!(owners(&sorted[2]).len(), 1);
        assert_eq!(text(remaining, "/uid"), "uid-of(ReplicaSet shop/web)");
    }
}
