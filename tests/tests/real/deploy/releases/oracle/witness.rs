//! Records every change of a drawn object, and ends each Job and Pod.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use configurator_cluster::objects::{self, text};
use configurator_tests::polling::until;
use futures::StreamExt as _;
use kube::api::{Api, DynamicObject, ListParams, Patch, PatchParams};
use kube::runtime::watcher::{self, Event};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use super::chart::{KINDS, Kind};

/// A version of a drawn object.
#[derive(Debug, Clone)]
pub struct Change {
    pub kind: Kind,
    /// The name in the case, and that in the cluster.
    pub drawn: String,
    pub name: String,
    pub uid: String,
    pub value: String,
    pub is_running: bool,
    pub is_gone: bool,
}

#[derive(Default)]
struct Namespace {
    /// The changes by their versions, which one etcd orders across kinds.
    changes: BTreeMap<u64, Change>,
    failing: Option<String>,
}

#[derive(Clone)]
pub struct Witness {
    client: Client,
    namespaces: Arc<Mutex<BTreeMap<String, Namespace>>>,
}

impl Witness {
    /// Starts tasks that run until the cluster stops.
    pub async fn start(client: &Client) -> Result<Self> {
        let witness = Self {
            client: client.clone(),
            namespaces: Arc::default(),
        };
        for (_, kind) in KINDS {
            let mut events =
                watcher::watcher(witness.api(kind, ""), watcher::Config::default()).boxed();
            while !matches!(events.next().await, Some(Ok(Event::InitDone))) {}
            let witness = witness.clone();
            tokio::spawn(async move {
                while let Some(Ok(event)) = events.next().await {
                    match event {
                        Event::Apply(object) => witness.record(kind, &object, false),
                        Event::Delete(object) => witness.record(kind, &object, true),
                        Event::Init | Event::InitApply(_) | Event::InitDone => break,
                    }
                }
            });
        }
        Ok(witness)
    }

    pub fn api(&self, kind: Kind, namespace: &str) -> Api<DynamicObject> {
        let (api_version, _) = KINDS.iter().find(|(_, other)| *other == kind).unwrap();
        let (group, version) = api_version.rsplit_once('/').unwrap_or(("", api_version));
        let kind = kube::core::GroupVersionKind::gvk(group, version, &format!("{kind:?}"));
        objects::api_for(
            self.client.clone(),
            &kube::api::ApiResource::from_gvk(&kind),
            namespace,
        )
    }

    /// Lets the task of this name fail from now on.
    pub fn fail(&self, namespace: &str, drawn: Option<String>) {
        self.namespaces
            .lock()
            .unwrap()
            .entry(namespace.to_owned())
            .or_default()
            .failing = drawn;
    }

    fn record(&self, kind: Kind, object: &DynamicObject, is_gone: bool) {
        let Some(drawn) = object.annotations().get("drawn") else {
            return;
        };
        let (content, namespace) = (json!(object), object.namespace().unwrap());
        let value = match kind {
            Kind::Secret => String::from_utf8(
                BASE64_STANDARD
                    .decode(text(&content, "/data/value"))
                    .unwrap(),
            )
            .unwrap(),
            Kind::ConfigMap => text(&content, "/data/value").to_owned(),
            _ => text(&content, "/metadata/annotations/value").to_owned(),
        };
        let is_running =
            matches!(kind, Kind::Job | Kind::Pod) && content["status"]["startTime"].is_null();
        let change = Change {
            kind,
            drawn: drawn.clone(),
            name: object.name_any(),
            uid: object.uid().unwrap(),
            value,
            is_running,
            is_gone,
        };
        let mut namespaces = self.namespaces.lock().unwrap();
        let known = namespaces.entry(namespace.clone()).or_default();
        if is_running && !known.changes.values().any(|other| other.uid == change.uid) {
            let (witness, name, status) = (
                self.clone(),
                object.name_any(),
                end_of(kind, known.failing.as_ref() == Some(drawn)),
            );
            tokio::spawn(async move {
                // Whatever does not wait for the task gets its chance.
                tokio::time::sleep(Duration::from_millis(100)).await;
                let (api, patch) = (
                    witness.api(kind, &namespace),
                    Patch::Merge(json!({"status": status})),
                );
                objects::if_exists(
                    api.patch_status(&name, &PatchParams::default(), &patch)
                        .await,
                )
                .unwrap();
            });
        }
        if kind == Kind::Run && object.metadata.deletion_timestamp.is_some() && !is_gone {
            let (api, name) = (
                self.api(kind, &object.namespace().unwrap()),
                object.name_any(),
            );
            let patch = Patch::Merge(json!({"metadata": {"uid": change.uid, "finalizers": null}}));
            tokio::spawn(async move {
                tokio::time::sleep(Duration::from_millis(300)).await;
                // Another change of the object may have led to the same patch.
                let _ = api.patch(&name, &PatchParams::default(), &patch).await;
            });
        }
        known
            .changes
            .insert(object.resource_version().unwrap().parse().unwrap(), change);
    }

    pub fn changes(&self, namespace: &str) -> Vec<Change> {
        let namespaces = self.namespaces.lock().unwrap();
        namespaces.get(namespace).map_or(Vec::new(), |known| {
            known.changes.values().cloned().collect()
        })
    }

    /// Waits until the record has caught up with a namespace in which nothing runs, terminates or changes.
    pub async fn until_quiet(&self, namespace: &str, pause: Duration) -> Result<()> {
        until("a quiet namespace", Duration::from_secs(120), async || {
            let before = self.changes(namespace);
            tokio::time::sleep(pause).await;
            let (mut listed, known) = (Vec::new(), existing(&before));
            for (_, kind) in KINDS {
                listed.extend(
                    self.api(kind, namespace)
                        .list(&ListParams::default())
                        .await?,
                );
            }
            listed.retain(|object| object.annotations().contains_key("drawn"));
            let is_settled = |object: &DynamicObject| {
                object.metadata.deletion_timestamp.is_none()
                    && known
                        .iter()
                        .any(|known| !known.is_running && Some(&known.uid) == object.uid().as_ref())
            };
            Ok(listed.len() == known.len()
                && listed.iter().all(is_settled)
                && self.changes(namespace).len() == before.len())
        })
        .await
    }
}

/// Returns the objects that exist after these changes.
pub fn existing(changes: &[Change]) -> Vec<&Change> {
    let latest = BTreeMap::from_iter(
        changes
            .iter()
            .map(|change| ((&change.name, &change.uid), change)),
    );
    latest
        .into_values()
        .filter(|change| !change.is_gone)
        .collect()
}

fn end_of(kind: Kind, fails: bool) -> Value {
    const TIME: &str = "2026-01-01T00:00:00Z";
    // Only a step lets a Job expire.
    const LATER: &str = "2126-01-01T00:00:00Z";
    let conditions = |names: [&str; 2]| {
        names.map(|name| json!({"type": name, "status": "True", "lastTransitionTime": LATER}))
    };
    match (kind, fails) {
        (Kind::Job, false) => {
            json!({"startTime": TIME, "completionTime": LATER, "succeeded": 1, "conditions": conditions(["SuccessCriteriaMet", "Complete"])})
        }
        (Kind::Job, true) => {
            json!({"startTime": TIME, "failed": 1, "conditions": conditions(["FailureTarget", "Failed"])})
        }
        (_, false) => json!({"startTime": TIME, "phase": "Succeeded"}),
        (_, true) => json!({"startTime": TIME, "phase": "Failed"}),
    }
}
