//! A Kubernetes sink that sends writes as dry runs.

use std::collections::HashMap;
use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::desired::marks;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::MemberKey;
use configurator_core::kubernetes_call::KubernetesCall;
use configurator_core::request::{KubernetesRequest, KubernetesVerb, SinkName};
use configurator_core::result::Answer;
use kube::Client;
use kube::api::ApiResource;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use super::change::{Approximation, ChangeAction};
use super::diff::diff_objects;
use super::{Journal, Unsent, dry_run_client};
use crate::kubernetes_faults::fault_of;
use crate::objects::text;
use crate::sinks::kubernetes::KubernetesSink;
use crate::sinks::{Scope, Sink, misrouted};

/// The subresources that are known to honor a dry run. A proxy, for example, would pass the request on.
const SUBRESOURCES: [&str; 2] = ["scale", "status"];
/// The resources in which the server generates addresses, labels or names of volumes.
const GENERATING: [&str; 3] = ["jobs", "pods", "services"];

/// Sends writes as dry runs. A later `get` returns the planned object, but a `list` shows only stored ones.
pub(crate) struct DryRunKubernetes {
    sink: KubernetesSink,
    client: Client,
    journal: Arc<Journal>,
    /// The planned objects by group, resource, namespace and name.
    planned: Mutex<HashMap<[String; 4], Planned>>,
}

#[derive(Clone)]
enum Planned {
    Created(Value),
    Updated(Value),
    Deleted,
}

/// The expected effect of a write.
struct Effect {
    before: Option<Value>,
    /// `None`: the object is deleted.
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
        }
    }

    /// Treats an object as written before the preview.
    pub(crate) async fn assume(&self, resource: &ApiResource, object: Value, is_new: bool) {
        let key = [
            &resource.group,
            &resource.plural,
            text(&object, "/metadata/namespace"),
            text(&object, "/metadata/name"),
        ]
        .map(str::to_owned);
        let planned = if is_new {
            Planned::Created(object)
        } else {
            Planned::Updated(object)
        };
        self.planned.lock().await.insert(key, planned);
    }

    async fn planned(&self, key: [&str; 4]) -> Option<Planned> {
        self.planned
            .lock()
            .await
            .get(&key.map(str::to_owned))
            .cloned()
    }

    async fn write(
        &self,
        operation: &AuthorizedOperation,
        call: &KubernetesCall,
        scope: &Scope,
        planned: Option<Planned>,
    ) -> Result<Answer, Fault> {
        let request = call.request();
        let is_created = matches!(planned, Some(Planned::Created(_)));
        let effect = match (planned, request.verb) {
            (Some(Planned::Deleted), KubernetesVerb::Delete) => return Ok(Answer::default()),
            (Some(Planned::Deleted), KubernetesVerb::Patch | KubernetesVerb::Replace) => {
                return Err(deleted(call));
            }
            (Some(Planned::Deleted), _) => predict(call, None, Approximation::EarlierWrite),
            (Some(Planned::Created(object) | Planned::Updated(object)), KubernetesVerb::Create) => {
                return match request.precheck_exist {
                    true => answer(Some(&object), false),
                    false => Err(Fault::new(
                        FaultKind::ResourceConflict,
                        format!("{call}: the object already exists"),
                    )),
                };
            }
            (Some(Planned::Created(object)), _) => {
                predict(call, Some(object), Approximation::EarlierWrite)
            }
            (Some(Planned::Updated(object)), _) => {
                self.ask(operation, call, scope, Some(object)).await?
            }
            (None, _) => self.ask(operation, call, scope, None).await?,
        };
        let changed = self.record(call, &effect);
        if request.subresource.is_none() {
            let planned = match effect.after.clone() {
                None => Planned::Deleted,
                Some(object) if is_created || effect.before.is_none() => Planned::Created(object),
                Some(object) => Planned::Updated(object),
            };
            self.planned
                .lock()
                .await
                .insert(key_of(request).map(str::to_owned), planned);
        }
        answer(effect.after.as_ref().or(effect.before.as_ref()), changed)
    }

    /// Asks the server for the effect of a write. `earlier` is the object after an earlier write of the same plan.
    async fn ask(
        &self,
        operation: &AuthorizedOperation,
        call: &KubernetesCall,
        scope: &Scope,
        earlier: Option<Value>,
    ) -> Result<Effect, Fault> {
        let request = call.request();
        let (before, is_unreadable) = match self.stored(call).await {
            Ok(object) => (Some(object), false),
            Err(kube::Error::Api(status)) if matches!(status.code, 403..=405) => {
                (None, status.code == 403)
            }
            Err(error) => return Err(fault_of(&call.to_string(), false, &error)),
        };
        let answered = match self.sink.execute(operation, scope).await {
            Ok(answer) => answer.query_objects.first().map(Document::to_value),
            Err(fault) => {
                let why = self
                    .excuse(request, &fault, earlier.is_some())
                    .await
                    .ok_or(fault)?;
                return Ok(predict(call, earlier.or(before), why));
            }
        };
        if request.verb == KubernetesVerb::Delete {
            return Ok(Effect {
                before: answered,
                after: None,
                approximate: None,
            });
        }
        let is_generated = before.is_none()
            && (call.is_name_generated() || GENERATING.contains(&request.plural.as_str()));
        let reasons = [
            (is_unreadable, Approximation::Unreadable),
            (earlier.is_some(), Approximation::EarlierWrite),
            (is_generated, Approximation::Generated),
        ];
        // An unreadable object counts as updated, in unknown fields.
        let unknown = answered
            .clone()
            .filter(|_| is_unreadable && request.verb != KubernetesVerb::Create);
        Ok(Effect {
            before: before.or(unknown),
            after: answered,
            approximate: reasons
                .into_iter()
                .find_map(|(holds, why)| holds.then_some(why)),
        })
    }

    async fn stored(&self, call: &KubernetesCall) -> Result<Value, kube::Error> {
        let request = http::Request::get(call.object_url()).body(Vec::new());
        self.client
            .request(request.map_err(kube::Error::HttpError)?)
            .await
    }

    /// Returns why the server refuses a dry run although the real write may succeed.
    async fn excuse(
        &self,
        request: &KubernetesRequest,
        fault: &Fault,
        is_second: bool,
    ) -> Option<Approximation> {
        match fault.status? {
            400 if fault.message.contains("does not support dry run") => {
                Some(Approximation::NoDryRun)
            }
            409 if is_second => Some(Approximation::EarlierWrite),
            404 if matches!(request.verb, KubernetesVerb::Create | KubernetesVerb::Apply) => {
                let definition = format!("{}.{}", request.plural, request.group);
                let definition = self
                    .planned([
                        "apiextensions.k8s.io",
                        "customresourcedefinitions",
                        "",
                        &definition,
                    ])
                    .await;
                let namespace = self
                    .planned(["", "namespaces", "", &request.namespace])
                    .await;
                let is_planned =
                    matches!(definition, Some(Planned::Created(_) | Planned::Updated(_)))
                        || matches!(namespace, Some(Planned::Created(_)));
                is_planned.then_some(Approximation::Prerequisite)
            }
            _ => None,
        }
    }

    /// Adds the effect to the journal, and returns whether it changes anything.
    fn record(&self, call: &KubernetesCall, effect: &Effect) -> bool {
        let request = call.request();
        let is_secret = request.group.is_empty() && request.plural == "secrets";
        let fields = effect
            .after
            .as_ref()
            .map(|after| diff_objects(effect.before.as_ref(), after, is_secret))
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
        let object = MemberKey::Kubernetes {
            group: request.group.clone(),
            kind: if request.kind.is_empty() {
                &request.plural
            } else {
                &request.kind
            }
            .clone(),
            namespace: request.namespace.clone(),
            name: request.name.clone(),
        };
        self.journal
            .record(action, object.to_string(), fields, effect.approximate);
        true
    }
}

#[async_trait]
impl Sink for DryRunKubernetes {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<Answer, Fault> {
        let call = operation
            .kubernetes()
            .ok_or_else(|| misrouted(operation, SinkName::Kubernetes))?;
        let request = call.request();
        let subresource = request.subresource.as_deref();
        if subresource.is_some_and(|name| !SUBRESOURCES.contains(&name)) {
            return Unsent(self.journal.clone()).execute(operation, scope).await;
        }
        match (request.verb, self.planned(key_of(request)).await) {
            (KubernetesVerb::Get, Some(Planned::Deleted)) => Err(deleted(call)),
            (KubernetesVerb::Get, Some(Planned::Created(object) | Planned::Updated(object)))
                if subresource.is_none() =>
            {
                answer(Some(&object), false)
            }
            (KubernetesVerb::Get | KubernetesVerb::List, _) => {
                self.sink.execute(operation, scope).await
            }
            (_, planned) => self.write(operation, call, scope, planned).await,
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.sink.probe().await
    }
}

fn key_of(request: &KubernetesRequest) -> [&str; 4] {
    [
        &request.group,
        &request.plural,
        &request.namespace,
        &request.name,
    ]
}

/// Estimates the effect of a write without the server, so without defaults, validation or field ownership.
fn predict(call: &KubernetesCall, before: Option<Value>, why: Approximation) -> Effect {
    let after = (call.request().verb != KubernetesVerb::Delete).then(|| {
        let mut object = before
            .clone()
            .unwrap_or_else(|| json!({"metadata": {"uid": "planned"}}));
        let body = call.body().unwrap_or_default();
        match serde_json::from_str::<json_patch::Patch>(body) {
            // An operation may rely on a default of the server. Then the object stays as it was.
            Ok(operations) => drop(json_patch::patch(&mut object, &operations)),
            Err(_) => {
                json_patch::merge(&mut object, &serde_json::from_str(body).unwrap_or_default())
            }
        }
        object
    });
    Effect {
        before,
        after,
        approximate: Some(why),
    }
}

fn answer(object: Option<&Value>, changed: bool) -> Result<Answer, Fault> {
    let document = object.map(Document::of).transpose();
    let document =
        document.map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
    Ok(Answer {
        query_objects: document.into_iter().collect(),
        changed,
        http_response: None,
    })
}

fn deleted(call: &KubernetesCall) -> Fault {
    Fault::new(
        FaultKind::ResourceNotFound,
        format!("{call}: the plan has deleted the object"),
    )
}
