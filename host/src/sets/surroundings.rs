//! What a set must know about the rest of the cluster, from the watches that the host has anyway.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_cluster::objects::text;
use configurator_core::glob;
use configurator_core::graph::health::is_silent;
use configurator_core::request::{ObjectRef, group_of};
use configurator_resource::{Configurator, WatchSpec};
use kube::core::{Selector, SelectorExt as _};
use serde::Deserialize as _;
use serde_json::Value;
use tokio::sync::watch;

use crate::tenancy::namespaces::Namespaces;

/// The namespaces, and the Configurators that give their objects a `Ready` condition.
#[derive(Clone, Default)]
pub(crate) struct Surroundings {
    namespaces: Namespaces,
    reporters: Arc<watch::Sender<Reporters>>,
}

#[derive(Default)]
struct Reporters {
    /// The watch of each Configurator, and whether its objects get the condition.
    watches: BTreeMap<ObjectRef, (WatchSpec, bool)>,
    /// A number that each change of `watches` increases.
    version: u32,
    /// True until the host has listed the Configurators, or has failed to.
    is_pending: bool,
}

impl Surroundings {
    /// Returns the surroundings of a host that has yet to list the Configurators.
    pub(crate) fn new(namespaces: Namespaces) -> Self {
        let reporters = Reporters {
            is_pending: true,
            ..Reporters::default()
        };
        Self {
            namespaces,
            reporters: Arc::new(watch::Sender::new(reporters)),
        }
    }

    /// Notes a Configurator, whichever host runs it and whether or not it runs.
    pub(crate) fn declare(&self, configurator: &Configurator) {
        let spec = &configurator.spec;
        self.replace(
            &configurator.key(),
            Some((spec.watch.clone(), spec.status_conditions)),
        );
    }

    pub(crate) fn forget(&self, configurator: &ObjectRef) {
        self.replace(configurator, None);
    }

    fn replace(&self, key: &ObjectRef, watch: Option<(WatchSpec, bool)>) {
        self.reporters.send_modify(|reporters| {
            if reporters.watches.get(key) != watch.as_ref() {
                reporters.version = reporters.version.wrapping_add(1);
                match watch {
                    Some(watch) => reporters.watches.insert(key.clone(), watch),
                    None => reporters.watches.remove(key),
                };
            }
        });
    }

    pub(crate) fn set_listed(&self) {
        (self.reporters).send_modify(|reporters| reporters.is_pending = false);
    }

    /// Waits until the host knows the Configurators.
    pub(super) async fn listed(&self) {
        let mut reporters = self.reporters.subscribe();
        // The sender lives as long as `self`.
        let _ = reporters.wait_for(|all| !all.is_pending).await;
    }

    /// Returns a number that changes whenever [`awaited_reporter`](Self::awaited_reporter) may give another answer.
    pub(super) fn version(&self) -> u32 {
        self.reporters.borrow().version
    }

    /// Returns the Configurator that has yet to give an object its first `Ready` condition.
    pub(super) fn awaited_reporter(&self, object: &Value) -> Option<ObjectRef> {
        if !is_silent(object) {
            return None;
        }
        let reporters = self.reporters.borrow();
        let mut watches = reporters.watches.iter();
        let (key, _) =
            watches.find(|(key, (watch, reports))| *reports && self.selects(key, watch, object))?;
        Some(key.clone())
    }

    /// Returns whether the watch of a Configurator shows the changes of an object. In doubt, it does not.
    pub(super) fn is_watched(&self, configurator: &ObjectRef, object: &Value) -> bool {
        (self.reporters.borrow().watches.get(configurator))
            .is_some_and(|(watch, _)| self.selects(configurator, watch, object))
    }

    fn selects(&self, configurator: &ObjectRef, watch: &WatchSpec, object: &Value) -> bool {
        let namespace = text(object, "/metadata/namespace");
        let matches = |selector: Result<Selector, _>, labels: &BTreeMap<String, String>| {
            selector.is_ok_and(|selector| selector.matches(labels))
        };
        let is_in_namespace = || {
            let known = self.namespaces.known();
            let known = known.as_ref().and_then(|all| all.get(namespace));
            (watch.namespaces.is_empty() || watch.namespaces.iter().any(|name| name == namespace))
                && !(watch.exclude_namespaces.iter()).any(|name| glob::matches(name, namespace))
                && known.is_none_or(|known| {
                    matches(watch.namespace_selector.clone().try_into(), &known.labels)
                })
        };
        let labels = || {
            let labels = object.pointer("/metadata/labels");
            labels.and_then(|labels| BTreeMap::deserialize(labels).ok())
        };
        watch.kind == text(object, "/kind")
            && group_of(&watch.api_version) == group_of(text(object, "/apiVersion"))
            && (configurator.namespace.is_empty() || configurator.namespace == namespace)
            && (namespace.is_empty() || is_in_namespace())
            && matches(
                watch.label_selector.clone().try_into(),
                &labels().unwrap_or_default(),
            )
            && has_fields(object, &watch.field_selector)
    }

    pub(super) fn is_terminating(&self, namespace: &str) -> bool {
        self.namespaces.terminating().borrow().contains(namespace)
    }

    /// Returns the uid of a namespace that is being deleted.
    pub(super) fn terminating_uid(&self, namespace: &str) -> Option<String> {
        let uid = || Some(self.namespaces.known()?.get(namespace)?.uid.clone());
        (self.is_terminating(namespace)).then(|| uid().unwrap_or_default())
    }
}

/// Returns whether an object matches a field selector.
fn has_fields(object: &Value, selector: &str) -> bool {
    let has = |path: &str, expected: &str| {
        let pointer = format!("/{}", path.trim().replace('.', "/"));
        match object.pointer(&pointer) {
            None | Some(Value::Null) => expected.is_empty(),
            Some(Value::String(found)) => found == expected,
            Some(found) => serde_json::from_str::<Value>(expected).is_ok_and(|it| it == *found),
        }
    };
    selector
        .split(',')
        .all(|term| match (term.split_once("!="), term.split_once('=')) {
            (Some((path, value)), _) => !has(path, value),
            (_, Some((path, value))) => has(path, value.trim_start_matches('=')),
            (None, None) => true,
        })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_selected_object_without_a_condition_is_awaited() {
        let metadata = json!({"namespace": "shop", "name": "db", "labels": {"tier": "a"}});
        let object = json!({"apiVersion": "example.com/v2", "kind": "App", "metadata": metadata, "spec": {"size": 2}});
        for (namespace, watch, expected) in [
            ("", json!({}), true),
            (
                "shop",
                json!({"labelSelector": {"matchLabels": {"tier": "a"}}}),
                true,
            ),
            (
                "",
                json!({"fieldSelector": "spec.size=2,metadata.name!=web"}),
                true,
            ),
            ("other", json!({}), false),
            ("", json!({"kind": "Other"}), false),
            ("", json!({"namespaces": ["other"]}), false),
            ("", json!({"excludeNamespaces": ["sh*"]}), false),
            (
                "",
                json!({"labelSelector": {"matchLabels": {"tier": "b"}}}),
                false,
            ),
            ("", json!({"fieldSelector": "metadata.name==web"}), false),
        ] {
            let mut spec = json!({"apiVersion": "example.com/v1", "kind": "App"});
            json_patch::merge(&mut spec, &watch);
            let key = ObjectRef {
                namespace: namespace.into(),
                name: "apps".into(),
            };
            let surroundings = Surroundings::default();
            surroundings.replace(&key, Some((serde_json::from_value(spec).unwrap(), true)));
            assert_eq!(
                surroundings.awaited_reporter(&object).is_some(),
                expected,
                "{watch}"
            );
            let mut reported = object.clone();
            reported["status"] = json!({"conditions": [{"type": "Ready"}]});
            assert_eq!(surroundings.awaited_reporter(&reported), None);
        }
    }
}
