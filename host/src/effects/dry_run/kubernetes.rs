//! A Kubernetes sink that sends writes as dry runs. A *sink* is the part of the host that executes requests.

mod foresight;

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use async_trait::async_trait;
use configurator_cluster::faults::{fault_of, is_immutable};
use configurator_cluster::objects::text;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::desired::hand_edits::HandEdits;
use configurator_core::desired::marks;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager::is_set_manager;
use configurator_core::graph::member::MemberKey;
use configurator_core::kubernetes_call::KubernetesCall;
use configurator_core::request::{
    KubernetesRequest, KubernetesVerb, Operation, SinkName, api_version,
};
use configurator_core::result::SinkResponse;
use configurator_core::rollout::rehearsal::Place;
use configurator_schema::builtin_defaults;
use configurator_sinks::kubernetes::{KubernetesSink, metadata};
use configurator_sinks::{Scope, Sink, misrouted};
use kube::Client;
use kube::api::ApiResource;
use serde_json::{Value, json};
use tokio::sync::Mutex;

pub(crate) use self::foresight::{OpenEnd, name_of};
use super::change::{Approximation, ChangeAction};
use super::diff::diff_objects;
use super::{Journal, Target, UnsentSink, dry_run_client};
use crate::effects::phrases::{FIELD_CONFLICT, NO_DRY_RUN};

/// The subresources that are known to honor a dry run. Other subresources may ignore it. For example, a proxy would forward the request.
const SUBRESOURCES: [&str; 2] = ["scale", "status"];
/// The resources for which the server generates addresses, labels or volume names.
const RESOURCES_WITH_GENERATED_FIELDS: [&str; 3] = ["jobs", "pods", "services"];

/// A sink that sends writes as dry runs. Later reads return the planned objects.
pub(crate) struct DryRunKubernetes {
    sink: KubernetesSink,
    client: Client,
    journal: Arc<Journal>,
    /// The planned objects and subresources.
    planned: Mutex<HashMap<Key, PlannedObject>>,
    /// The keys whose writes changed something, with each replaced value and its successor.
    changed: Mutex<HashMap<Key, Vec<(Value, Value)>>>,
    /// The objects that the plan has asked for by name, or has found in a list.
    read: Mutex<BTreeSet<Place>>,
    /// The writes of the current run, and of the earlier ones.
    requests: Mutex<(Vec<KubernetesRequest>, Vec<KubernetesRequest>)>,
}

/// The group, resource, namespace, name and subresource.
type Key = [String; 5];

#[derive(Clone)]
enum PlannedObject {
    Created(Value),
    Updated(Value),
    Deleted,
}

/// The expected effect of a write.
struct Effect {
    before: Option<Value>,
    /// The object after the write, or `None` if the write deletes it.
    after: Option<Value>,
    approximate: Option<Approximation>,
}

impl DryRunKubernetes {
    pub(crate) fn new(client: &Client, journal: Arc<Journal>) -> Self {
        let client = dry_run_client(client);
        Self {
            sink: KubernetesSink::new(&client.clone().into()),
            client,
            journal,
            planned: Mutex::default(),
            changed: Mutex::default(),
            read: Mutex::default(),
            requests: Mutex::default(),
        }
    }

    /// Treats an object as written before the preview.
    pub(crate) async fn assume_written(&self, resource: &ApiResource, object: Value, is_new: bool) {
        let key = [
            &resource.group,
            &resource.plural,
            text(&object, "/metadata/namespace"),
            text(&object, "/metadata/name"),
            "",
        ]
        .map(str::to_owned);
        let planned = if is_new {
            PlannedObject::Created(object)
        } else {
            PlannedObject::Updated(object)
        };
        self.planned.lock().await.insert(key, planned);
    }

    /// Calls `visit` with each CustomResourceDefinition that the plan has written.
    pub(crate) async fn visit_definitions(&self, visit: impl Fn(&Value)) {
        let all = self.planned.lock().await;
        for ([group, ..], planned) in &*all {
            if let PlannedObject::Created(object) | PlannedObject::Updated(object) = planned
                && group == "apiextensions.k8s.io"
            {
                visit(object);
            }
        }
    }

    /// Returns the planned subresource of a request, or else the planned object.
    async fn planned(&self, request: &KubernetesRequest) -> Option<PlannedObject> {
        let planned = self.planned.lock().await;
        match planned.get(&key_of(request, None)) {
            Some(PlannedObject::Deleted) => Some(PlannedObject::Deleted),
            object => planned
                .get(&key_of(request, request.subresource.as_deref()))
                .or(object)
                .cloned(),
        }
    }

    /// Returns whether the plan changes an object of this resource whose namespace or name is `name`.
    async fn changes_object(&self, resource: &str, name: &str) -> bool {
        self.changed
            .lock()
            .await
            .keys()
            .any(|[_, plural, namespace, changed, _]| {
                plural == resource && (namespace == name || changed == name)
            })
    }

    async fn changes_schema(&self, request: &KubernetesRequest) -> bool {
        self.changes_object(
            "customresourcedefinitions",
            &format!("{}.{}", request.plural, request.group),
        )
        .await
    }

    fn learn_secrets(&self, request: &KubernetesRequest, objects: impl Iterator<Item = Value>) {
        if is_secret(request) {
            self.journal
                .learn(|redactor| objects.for_each(|secret| redactor.learn_secret(&secret)));
        }
    }

    async fn write(
        &self,
        operation: &AuthorizedOperation,
        call: &KubernetesCall,
        scope: &Scope,
        planned: Option<PlannedObject>,
    ) -> Result<SinkResponse, Fault> {
        let request = call.request();
        self.learn_secrets(request, request.body.iter().map(Document::to_value));
        if let Some(PlannedObject::Created(object) | PlannedObject::Updated(object)) = &planned
            && self.is_repeated(request).await
        {
            return response(Some(object), false);
        }
        self.requests.lock().await.0.push(request.clone());
        let is_created = matches!(planned, Some(PlannedObject::Created(_)));
        let effect = match (planned, request.verb) {
            (Some(PlannedObject::Deleted), KubernetesVerb::Delete) => {
                return Ok(SinkResponse::default());
            }
            (Some(PlannedObject::Deleted), KubernetesVerb::Patch | KubernetesVerb::Replace) => {
                return Err(deleted_fault(call));
            }
            (Some(PlannedObject::Deleted), _) => predict(call, None, Approximation::EarlierWrite),
            (
                Some(PlannedObject::Created(object) | PlannedObject::Updated(object)),
                KubernetesVerb::Create,
            ) => {
                return match request.precheck_exist {
                    true => response(Some(&object), false),
                    false => Err(Fault::new(
                        FaultKind::ResourceConflict,
                        format!("{call}: the object already exists"),
                    )),
                };
            }
            (Some(PlannedObject::Created(object)), _) => {
                predict(call, Some(object), Approximation::EarlierWrite)
            }
            // The server would refuse a precondition with that version.
            (Some(PlannedObject::Updated(object)), _) if foresight::has_planned_version(call) => {
                predict(call, Some(object), Approximation::EarlierWrite)
            }
            (Some(PlannedObject::Updated(object)), _) => {
                self.query_effect(operation, call, scope, Some(object))
                    .await?
            }
            (None, _) => self.query_effect(operation, call, scope, None).await?,
        };
        let changed = self.record(call, &effect);
        self.learn_secrets(request, effect.before.iter().chain(&effect.after).cloned());
        let planned = match effect.after.clone() {
            None => PlannedObject::Deleted,
            Some(object) if is_created || effect.before.is_none() => PlannedObject::Created(object),
            Some(object) => PlannedObject::Updated(object),
        };
        let key = key_of(request, request.subresource.as_deref());
        if changed {
            let fields = (effect.after.iter())
                .flat_map(|after| diff_objects(effect.before.as_ref(), after, is_secret(request)));
            let replaced = fields.filter_map(|field| field.before.zip(field.after));
            (self.changed.lock().await.entry(key.clone()).or_default()).extend(replaced);
        }
        self.planned.lock().await.insert(key, planned);
        response(effect.after.as_ref().or(effect.before.as_ref()), changed)
    }

    /// Requests the effect of a write from the server. `earlier` is the object after an earlier write in the same plan.
    async fn query_effect(
        &self,
        operation: &AuthorizedOperation,
        call: &KubernetesCall,
        scope: &Scope,
        earlier: Option<Value>,
    ) -> Result<Effect, Fault> {
        let request = call.request();
        let (before, is_unreadable) = match self.read_stored(call).await {
            Ok(object) => (Some(object), false),
            Err(kube::Error::Api(status)) if matches!(status.code, 403..=405) => {
                (None, status.code == 403)
            }
            Err(error) => return Err(fault_of(&call.to_string(), false, &error)),
        };
        let returned = match self.sink.execute(operation, scope).await {
            Ok(response) => response.query_objects.first().map(Document::to_value),
            Err(fault) => {
                let approximation = self
                    .dry_run_limitation(request, &fault, earlier.as_ref())
                    .await
                    .ok_or(fault)?;
                return Ok(predict(call, earlier.or(before), approximation));
            }
        };
        if request.verb == KubernetesVerb::Delete {
            return Ok(Effect {
                before: returned,
                after: None,
                approximate: None,
            });
        }
        // Only `precheck-exist` lets the creation of an existing object succeed.
        if request.verb == KubernetesVerb::Create && before.is_some() {
            return Ok(Effect {
                after: before.clone(),
                before,
                approximate: None,
            });
        }
        // The server applied the write to the stored object instead of the planned one.
        if let (Some(stored), Some(planned)) = (&before, &earlier)
            && stored.get("kind") == planned.get("kind")
            && (!diff_objects(Some(stored), planned, false).is_empty()
                || marks::set_of(stored).is_none()
                    && returned.as_ref().and_then(marks::set_of).is_some())
        {
            return Ok(predict(call, earlier, Approximation::EarlierWrite));
        }
        let is_generated = match (&before, &returned) {
            (Some(before), Some(after)) => {
                request.plural == "services" && allocations(before) != allocations(after)
            }
            _ => {
                call.is_name_generated()
                    || RESOURCES_WITH_GENERATED_FIELDS.contains(&request.plural.as_str())
            }
        };
        let reasons = [
            (is_unreadable, Approximation::Unreadable),
            (earlier.is_some(), Approximation::EarlierWrite),
            (
                self.changes_schema(request).await,
                Approximation::Prerequisite,
            ),
            (is_generated, Approximation::Generated),
        ];
        // An unreadable object counts as updated, and the changed fields are unknown.
        let unknown = returned
            .clone()
            .filter(|_| is_unreadable && request.verb != KubernetesVerb::Create);
        Ok(Effect {
            before: before.or(unknown),
            after: returned,
            approximate: reasons
                .into_iter()
                .find_map(|(holds, approximation)| holds.then_some(approximation)),
        })
    }

    async fn read_stored(&self, call: &KubernetesCall) -> Result<Value, kube::Error> {
        let request = http::Request::get(call.object_url()).body(Vec::new());
        self.client
            .request(request.map_err(kube::Error::HttpError)?)
            .await
    }

    /// Returns the reason why the server rejected a dry run even though the real write may succeed.
    async fn dry_run_limitation(
        &self,
        request: &KubernetesRequest,
        fault: &Fault,
        earlier: Option<&Value>,
    ) -> Option<Approximation> {
        let creates = matches!(request.verb, KubernetesVerb::Create | KubernetesVerb::Apply);
        let needs_prerequisite = match fault.status? {
            400 if fault.message.contains(NO_DRY_RUN) => {
                return Some(Approximation::NoDryRun);
            }
            409 => {
                return has_only_former_managers(fault, earlier?)
                    .then_some(Approximation::EarlierWrite);
            }
            403 if fault.message.contains("error looking up service account") => {
                self.changes_object("serviceaccounts", &request.namespace)
                    .await
            }
            404 if creates => {
                self.changes_schema(request).await
                    || self.changes_object("namespaces", &request.namespace).await
            }
            // The server has not stored the earlier write, with which a set claims this field in order to remove it.
            422 if earlier.is_some_and(|earlier| {
                marks::set_of(earlier).is_some() && !is_immutable(fault)
                    || fault.message.contains(".rollingUpdate: ")
            }) =>
            {
                return Some(Approximation::EarlierWrite);
            }
            400 | 422 | 500 => self.changes_schema(request).await,
            _ => false,
        };
        needs_prerequisite.then_some(Approximation::Prerequisite)
    }

    /// Adds the effect to the journal, and returns whether it changes anything.
    fn record(&self, call: &KubernetesCall, effect: &Effect) -> bool {
        let request = call.request();
        let fields = effect
            .after
            .as_ref()
            .map(|after| diff_objects(effect.before.as_ref(), after, is_secret(request)))
            .unwrap_or_default();
        let action = match (&effect.before, &effect.after) {
            (None, None) => return false,
            (None, Some(_)) => ChangeAction::Create,
            (Some(_), None) => ChangeAction::Delete,
            (Some(before), Some(after))
                if marks::set_of(before).is_none() && marks::set_of(after).is_some() =>
            {
                ChangeAction::Adopt
            }
            _ if fields.is_empty() && effect.approximate != Some(Approximation::Unreadable) => {
                return false;
            }
            _ => ChangeAction::Update,
        };
        let kind = if request.kind.is_empty() {
            &request.plural
        } else {
            &request.kind
        };
        let object = MemberKey::Kubernetes {
            group: request.group.clone(),
            kind: kind.clone(),
            namespace: request.namespace.clone(),
            name: request.name.clone(),
        };
        let secret = effect.after.as_ref().filter(|_| is_secret(request));
        let unredacted = secret.map(|after| diff_objects(effect.before.as_ref(), after, false));
        let target = match request.subresource.as_deref() {
            Some("status") => (Target::Bookkeeping, object.to_string()),
            _ => (Target::Object(&request.group, kind), object.to_string()),
        };
        self.journal
            .record(action, target, (fields, unredacted), effect.approximate);
        if let (Some(before), Some(after)) = (&effect.before, &effect.after)
            && object.group_kind() == ("apps", "StatefulSet")
            && sheds_claims(before, after)
        {
            let claims = (
                Target::Object("", "PersistentVolumeClaim"),
                format!("the claims of the Pods that leave {object}"),
            );
            (self.journal).record(ChangeAction::Delete, claims, (Vec::new(), None), None);
        }
        true
    }
}

/// Returns whether Kubernetes deletes claims after this change of a StatefulSet.
fn sheds_claims(before: &Value, after: &Value) -> bool {
    let replicas = |object: &Value| object.pointer("/spec/replicas").and_then(Value::as_u64);
    let policy = after.pointer("/spec/persistentVolumeClaimRetentionPolicy/whenScaled");
    policy.is_some_and(|policy| policy == "Delete")
        && after.pointer("/spec/volumeClaimTemplates/0").is_some()
        && replicas(after) < replicas(before)
}

#[async_trait]
impl Sink for DryRunKubernetes {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if let Operation::Exec(_) = operation.operation() {
            return UnsentSink(self.journal.clone())
                .execute(operation, scope)
                .await;
        }
        let call = operation
            .kubernetes()
            .ok_or_else(|| misrouted(operation, SinkName::Kubernetes))?;
        let request = call.request();
        if request.inquiry().is_some() {
            return self.sink.execute(operation, scope).await;
        }
        let subresource = request.subresource.as_deref();
        if subresource.is_some_and(|name| !SUBRESOURCES.contains(&name)) {
            return UnsentSink(self.journal.clone())
                .execute(operation, scope)
                .await;
        }
        if request.verb == KubernetesVerb::Get {
            self.note_read(request, [&request.namespace, &request.name])
                .await;
        }
        match (request.verb, self.planned(request).await) {
            (KubernetesVerb::Get, Some(PlannedObject::Deleted)) => Err(deleted_fault(call)),
            (
                KubernetesVerb::Get,
                Some(PlannedObject::Created(object) | PlannedObject::Updated(object)),
            ) if subresource.is_none() => {
                let mut response = response(Some(&object), false)?;
                if request.metadata_only {
                    let version = api_version(&request.group, &request.version);
                    let objects = response.query_objects.iter();
                    response.query_objects = objects
                        .filter_map(|object| metadata::reduce(object, &version, &request.kind))
                        .collect();
                }
                Ok(response)
            }
            (KubernetesVerb::Get | KubernetesVerb::List, _) => {
                let mut response = self.sink.execute(operation, scope).await?;
                if request.verb == KubernetesVerb::List {
                    self.show_planned(request, &mut response).await;
                }
                self.learn_secrets(
                    request,
                    response.query_objects.iter().map(Document::to_value),
                );
                Ok(response)
            }
            (_, planned) => self.write(operation, call, scope, planned).await,
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.sink.probe().await
    }
}

fn key_of(request: &KubernetesRequest, subresource: Option<&str>) -> Key {
    [
        &request.group,
        &request.plural,
        &request.namespace,
        &request.name,
        subresource.unwrap_or_default(),
    ]
    .map(str::to_owned)
}

fn is_secret(request: &KubernetesRequest) -> bool {
    request.group.is_empty() && request.plural == "secrets"
}

/// Returns whether a conflict involves only field managers that the planned object no longer has.
fn has_only_former_managers(conflict: &Fault, planned: &Value) -> bool {
    let mut entries = objects_at(planned, "/metadata/managedFields");
    conflict.message.contains(FIELD_CONFLICT)
        && !entries.any(|entry| {
            conflict
                .message
                .contains(&format!("with {:?}", text(entry, "/manager")))
        })
}

/// Returns the address and the ports that the server may have chosen for a Service.
fn allocations(service: &Value) -> Vec<&Value> {
    let ports = objects_at(service, "/spec/ports").map(|port| port.get("nodePort"));
    ports
        .chain(["/spec/clusterIP", "/spec/healthCheckNodePort"].map(|path| service.pointer(path)))
        .flatten()
        .collect()
}

fn objects_at<'a>(object: &'a Value, pointer: &str) -> impl Iterator<Item = &'a Value> {
    object
        .pointer(pointer)
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
}

/// Estimates the effect of a write without the server. The estimate ignores defaults, validation and field ownership.
fn predict(call: &KubernetesCall, before: Option<Value>, approximation: Approximation) -> Effect {
    let after = (call.request().verb != KubernetesVerb::Delete).then(|| {
        let mut object = before
            .clone()
            .unwrap_or_else(|| json!({"metadata": {"uid": "planned"}}));
        let body = call.body().unwrap_or_default();
        match serde_json::from_str::<json_patch::Patch>(body) {
            // An operation may depend on a server default. If the patch fails, the object stays unchanged.
            Ok(operations) => drop(json_patch::patch(&mut object, &operations)),
            Err(_) => {
                let body = serde_json::from_str(body).unwrap_or_default();
                match predict_member(call.request(), &body, &object) {
                    Some(applied) => object = applied,
                    None => json_patch::merge(&mut object, &body),
                }
            }
        }
        object
    });
    Effect {
        before,
        after,
        approximate: Some(approximation),
    }
}

/// Predicts the apply of a set's entry, which also removes the fields that the set has just taken over. Returns `None` for other writes.
fn predict_member(request: &KubernetesRequest, body: &Value, before: &Value) -> Option<Value> {
    marks::set_of(body)?;
    let mut managers =
        objects_at(before, "/metadata/managedFields").map(|entry| text(entry, "/manager"));
    let manager = managers.find(|manager| is_set_manager(manager))?;
    let mut after = HandEdits::new(body, before, manager).applied_without(&[]);
    builtin_defaults(&request.group, &request.version, &request.kind, &mut after);
    Some(after)
}

fn response(object: Option<&Value>, changed: bool) -> Result<SinkResponse, Fault> {
    let document = object.map(Document::of).transpose();
    let document =
        document.map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
    Ok(SinkResponse {
        query_objects: document.into_iter().collect(),
        changed,
        http_response: None,
    })
}

fn deleted_fault(call: &KubernetesCall) -> Fault {
    Fault::new(
        FaultKind::ResourceNotFound,
        format!("{call}: the plan has deleted the object"),
    )
}
