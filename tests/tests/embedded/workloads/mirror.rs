//! A copy of all workload objects of a cluster, kept current by watches.

use std::collections::BTreeMap;

use anyhow::Result;
use configurator_cluster::objects::text;
use futures::StreamExt as _;
use kube::core::{DynamicObject, GroupVersion};
use kube::runtime::watcher::{Config, Event};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client, discovery};
use serde_json::{Value, json};
use tokio::sync::watch;

use crate::workloads::summary::{self, KINDS};

/// The objects by namespace. The label `case` assigns a cluster-scoped object to a namespace.
pub type Mirror = watch::Receiver<BTreeMap<String, Namespace>>;

#[derive(Default)]
pub struct Namespace {
    /// The objects by kind and name.
    pub objects: BTreeMap<(&'static str, String), Value>,
    /// The changes of Pods and ReplicaSets, such as `web-0 ready`. Within a kind, they are in the order in which the API reported them.
    pub changes: Vec<String>,
}

impl Namespace {
    pub fn summary(&self) -> Vec<String> {
        let mut lines: Vec<String> = self
            .objects
            .iter()
            .map(|((kind, _), object)| summary::line(kind, object))
            .collect();
        lines.sort();
        let groups = lines.chunk_by(PartialEq::eq);
        groups
            .map(|equal| format!("{} {}", equal.len(), equal[0]))
            .collect()
    }

    fn record(&mut self, kind: &'static str, object: Value, exists: bool) {
        let key = (kind, text(&object, "/metadata/name").to_owned());
        let before = self
            .objects
            .remove(&key)
            .and_then(|old| change(kind, &old, true));
        let after = change(kind, &object, exists);
        if before != after {
            self.changes.extend(after);
        }
        if exists {
            self.objects.insert(key, object);
        }
    }
}

fn change(kind: &str, object: &Value, exists: bool) -> Option<String> {
    let state = match kind {
        "ReplicaSet" => {
            return Some(format!(
                "{}={}",
                text(object, summary::TEMPLATE_IMAGE),
                object["spec"]["replicas"]
            ));
        }
        "Pod" if !exists => "deleted",
        // Unlike a kubelet, KWOK still reports a completed Pod as ready.
        "Pod" if object["status"]["phase"] == "Succeeded" => "succeeded",
        "Pod" if summary::conditions(object).contains(&"Ready=True".to_owned()) => "ready",
        "Pod" => "created",
        _ => return None,
    };
    Some(format!("{} {state}", summary::name(object)))
}

pub async fn start(client: &Client) -> Result<Mirror> {
    let (sender, mirror): (_, Mirror) = watch::channel(BTreeMap::new());
    for (api_version, kind, _) in KINDS {
        let name = api_version.parse::<GroupVersion>()?.with_kind(kind);
        let (resource, _) = discovery::pinned_kind(client, &name).await?;
        let api: Api<DynamicObject> = Api::all_with(client.clone(), &resource);
        let mut events = watcher(api, Config::default()).default_backoff().boxed();
        let sender = sender.clone();
        tokio::spawn(async move {
            while let Some(event) = events.next().await {
                let (object, exists) = match event {
                    Ok(Event::InitApply(object) | Event::Apply(object)) => (json!(object), true),
                    Ok(Event::Delete(object)) => (json!(object), false),
                    _ => continue,
                };
                let namespace = match text(&object, "/metadata/namespace") {
                    "" => text(&object, "/metadata/labels/case").to_owned(),
                    namespace => namespace.to_owned(),
                };
                sender.send_modify(|all| {
                    all.entry(namespace)
                        .or_default()
                        .record(kind, object, exists)
                });
            }
        });
    }
    Ok(mirror)
}
