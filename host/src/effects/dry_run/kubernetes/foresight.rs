//! Shows the planned objects to the further runs of a plan, with the statuses that they may get.

use std::collections::BTreeSet;

use configurator_cluster::objects::text;
use configurator_core::document::Document;
use configurator_core::graph::data::is_custom;
use configurator_core::kubernetes_call::KubernetesCall;
use configurator_core::request::{KubernetesRequest, api_version};
use configurator_core::result::SinkResponse;
use configurator_core::rollout::outlook::{Foresight, Outlook, Written};
use configurator_core::rollout::rehearsal::Place;
use configurator_schema::labels;
use configurator_sinks::kubernetes::metadata;
use kube::api::ApiResource;
use serde_json::Value;

use super::{DryRunKubernetes, Key, PlannedObject};

/// The resource version of an object that an earlier run of the plan has changed. A dry run leaves the stored one.
const PLANNED_VERSION: &str = "999999999999999999";

pub(super) fn has_planned_version(call: &KubernetesCall) -> bool {
    call.body()
        .is_some_and(|body| body.contains(PLANNED_VERSION))
}

/// A planned object whose next status only the cluster can tell.
pub(crate) struct OpenEnd {
    key: Key,
    /// The kind, the namespace and the name.
    pub(crate) name: [String; 3],
    pub(crate) foresight: Foresight,
    /// The object if it succeeds, and if it fails.
    outlooks: [Value; 2],
}

impl OpenEnd {
    pub(crate) fn has_pods(&self) -> bool {
        let [group, plural, ..] = &self.key;
        matches!(&**group, "apps" | "batch") || plural == "pods" || is_custom(group)
    }
}

/// Returns the kind, the namespace and the name of an object.
pub(crate) fn name_of(object: &Value) -> [String; 3] {
    ["/kind", "/metadata/namespace", "/metadata/name"].map(|path| text(object, path).to_owned())
}

impl DryRunKubernetes {
    /// Starts a further run.
    pub(crate) async fn begin_run(&self) {
        let (mut planned, changed) = (self.planned.lock().await, self.changed.lock().await);
        for key in changed.keys() {
            if let Some(PlannedObject::Created(object) | PlannedObject::Updated(object)) =
                planned.get_mut(key)
                && let Some(Value::Object(metadata)) = object.get_mut("metadata")
            {
                metadata.insert("resourceVersion".to_owned(), PLANNED_VERSION.into());
            }
        }
        let (current, earlier) = &mut *self.requests.lock().await;
        earlier.append(current);
    }

    pub(super) async fn note_read(
        &self,
        request: &KubernetesRequest,
        [namespace, name]: [&String; 2],
    ) {
        let place = [&request.group, &request.plural, namespace, name];
        self.read.lock().await.insert(place.map(String::clone));
    }

    /// Returns the objects that the plan has only read, and those that it has changed.
    pub(crate) async fn places(&self) -> (BTreeSet<Place>, BTreeSet<Place>) {
        let changed = self.changed.lock().await;
        let changed = BTreeSet::from_iter(changed.keys().cloned().map(|[place @ .., _]| place));
        (&*self.read.lock().await - &changed, changed)
    }

    /// Returns whether an earlier run has sent this very write. A prediction of its effect would only show what the server adds.
    pub(super) async fn is_repeated(&self, request: &KubernetesRequest) -> bool {
        let (_, earlier) = &*self.requests.lock().await;
        earlier.contains(request)
    }

    /// Returns an object as the plan leaves it, if the plan has changed it.
    pub(crate) async fn changed_object(&self, kind: &ApiResource, object: &Value) -> Option<Value> {
        let [_, namespace, name] = name_of(object);
        let key = [
            kind.group.clone(),
            kind.plural.clone(),
            namespace,
            name,
            String::new(),
        ];
        self.changed.lock().await.get(&key)?;
        match self.planned.lock().await.get(&key)? {
            PlannedObject::Created(object) | PlannedObject::Updated(object) => Some(object.clone()),
            PlannedObject::Deleted => None,
        }
    }

    /// Returns the changed objects whose status the cluster will change in turn.
    pub(crate) async fn open_ends(&self) -> Vec<OpenEnd> {
        let (planned, changed) = (self.planned.lock().await, self.changed.lock().await);
        let mut all = Vec::from_iter(changed.iter().filter_map(|(key, replaced)| {
            let (object, is_new) = match planned.get(key)? {
                PlannedObject::Created(object) => (object, true),
                PlannedObject::Updated(object) => (object, false),
                PlannedObject::Deleted => return None,
            };
            let [group, .., subresource] = key;
            let written = Written {
                group,
                object,
                is_new,
                replaced,
            };
            let foresight = written.foresight();
            (foresight != Foresight::Unaffected && subresource.is_empty()).then(|| OpenEnd {
                key: key.clone(),
                name: name_of(object),
                foresight,
                outlooks: [Outlook::Succeeds, Outlook::Fails].map(|it| written.with(it)),
            })
        }));
        all.sort_by(|one, other| one.key.cmp(&other.key));
        all
    }

    /// Gives a planned object the status of an outlook.
    pub(crate) async fn assume(&self, end: &OpenEnd, outlook: Outlook) {
        let ([good, bad], mut planned) = (&end.outlooks, self.planned.lock().await);
        let assumed = if outlook == Outlook::Succeeds {
            good
        } else {
            bad
        };
        if let Some(PlannedObject::Created(object) | PlannedObject::Updated(object)) =
            planned.get_mut(&end.key)
            && let Some(fields) = object.as_object_mut()
        {
            // Kubernetes binds a claim in its spec.
            let is_claim = text(assumed, "/kind") == "PersistentVolumeClaim";
            for name in ["status"].into_iter().chain(is_claim.then_some("spec")) {
                fields.extend(assumed.get(name).map(|it| (name.to_owned(), it.clone())));
            }
        }
    }

    /// Replaces the stored objects in the answer to a list with the planned ones. A field selector admits no new object.
    pub(super) async fn show_planned(
        &self,
        request: &KubernetesRequest,
        answer: &mut SinkResponse,
    ) {
        for object in &answer.query_objects {
            let [_, namespace, name] = name_of(&object.to_value());
            self.note_read(request, [&namespace, &name]).await;
        }
        let (planned, changed) = (self.planned.lock().await, self.changed.lock().await);
        let mut keys =
            Vec::from_iter(changed.keys().filter(|[group, plural, namespace, _, sub]| {
                (group, plural) == (&request.group, &request.plural)
                    && ["", namespace].contains(&&*request.namespace)
                    && sub.is_empty()
            }));
        if keys.is_empty() {
            return;
        }
        keys.sort();
        let selector = labels::parse(request.label_selector.as_deref().unwrap_or_default());
        let selector = selector.unwrap_or_default();
        let place = |object: &Document| {
            let [_, namespace, name] = name_of(&object.to_value());
            (namespace, name)
        };
        let stored = std::mem::take(&mut answer.query_objects).into_iter();
        let mut all = std::collections::BTreeMap::from_iter(stored.map(|it| (place(&it), it)));
        for key @ [_, _, namespace, name, _] in keys {
            let place = (namespace.clone(), name.clone());
            let may_show = all.remove(&place).is_some() || request.field_selector.is_none();
            let Some(PlannedObject::Created(object) | PlannedObject::Updated(object)) =
                planned.get(key)
            else {
                continue;
            };
            let label = |name: &str| object.pointer("/metadata/labels")?.get(name)?.as_str();
            let is_selected = may_show && selector.iter().all(|it| it.matches(label));
            let shown = Document::of(object).ok().filter(|_| is_selected);
            let shown = shown.and_then(|object| match request.metadata_only {
                true => {
                    let version = api_version(&request.group, &request.version);
                    metadata::reduce(&object, &version, &request.kind)
                }
                false => Some(object),
            });
            all.extend(shown.map(|object| (place, object)));
        }
        answer.query_objects = all.into_values().collect();
    }
}
