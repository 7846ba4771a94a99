//! Finds the owners of a preview, in the state that the preview assumes.

use configurator_cluster::objects::{self, apply_patch, text};
use configurator_core::handler::WatchEvent;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::key_of;
use kube::api::{
    Api, DynamicObject, ListParams, Patch, PatchParams, TypeMeta, ValidationDirective,
};
use kube::core::SelectorExt as _;
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use super::PreviewConfigurator;
use super::{PreviewError, Subject};
use crate::effects::dry_run::dry_run_client;

const PAGE_SIZE: u32 = 100;
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// An object for which the preview calls the handlers.
#[derive(Clone)]
pub(crate) struct Owner {
    pub(crate) object: Value,
    /// The stored object, if a manifest has changed it.
    pub(crate) replaced: Option<Value>,
    pub(crate) event: WatchEvent,
    pub(crate) origin: Origin,
}

/// The origin of an owner's state.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    Stored,
    /// A dry run of a manifest changed the owner.
    Changed,
    /// A manifest changed the owner, but the real result may differ, or the watch may not select it.
    Unchecked,
    /// The owner does not exist yet.
    New,
}

impl Owner {
    /// Returns an object as the cluster has it.
    pub(super) const fn stored(object: Value, event: WatchEvent) -> Self {
        Self {
            object,
            replaced: None,
            event,
            origin: Origin::Stored,
        }
    }

    pub(crate) fn key(&self) -> ObjectRef {
        key_in(&self.object)
    }

    pub(crate) fn uid(&self) -> &str {
        text(&self.object, "/metadata/uid")
    }
}

pub(crate) struct OwnerFinder<'a> {
    pub(crate) loaded: &'a PreviewConfigurator,
    pub(crate) client: &'a Client,
    pub(crate) now: Timestamp,
    /// True if the declaration changed. Handlers then see every object as added.
    pub(crate) is_restarted: bool,
}

impl OwnerFinder<'_> {
    /// Returns the owners. Stops listing after `limit` owners.
    pub(crate) async fn find(
        &self,
        subject: &Subject,
        limit: usize,
    ) -> Result<Vec<Owner>, PreviewError> {
        let mut owners = Vec::new();
        match subject {
            Subject::All => return self.list_all(limit, Some).await,
            Subject::Undone { owner, .. } | Subject::Released(owner) => {
                owners.push(self.get_by_name(owner).await?)
            }
            Subject::Stored(keys) => {
                for key in keys {
                    owners.push(self.get_by_name(key).await?);
                }
            }
            Subject::Applied(manifests) => {
                for manifest in manifests {
                    owners.push(self.dry_run_apply(manifest).await?);
                }
            }
            Subject::Deleted(keys) => {
                for key in keys {
                    let mut owner = self.get_by_name(key).await?;
                    json_patch::merge(
                        &mut owner.object,
                        &json!({"metadata": {"deletionTimestamp": self.now.to_string()}}),
                    );
                    owners.push(Owner {
                        event: WatchEvent::Deleted,
                        ..owner
                    });
                }
            }
        }
        Ok(owners)
    }

    /// Returns what `keep` makes of each watched object. Stops listing after `limit` of those.
    pub(super) async fn list_all<T>(
        &self,
        limit: usize,
        keep: impl Fn(Owner) -> Option<T>,
    ) -> Result<Vec<T>, PreviewError> {
        let watch = &self.loaded.configurator.watch;
        let namespaces = match self.loaded.is_namespaced && !watch.namespaces.is_empty() {
            true => watch.namespaces.clone(),
            false => vec![String::new()],
        };
        let mut owners = Vec::new();
        for namespace in namespaces {
            let mut next = Some(
                ListParams::default()
                    .labels(&watch.label_selector)
                    .fields(&watch.field_selector)
                    .limit(PAGE_SIZE),
            );
            while let Some(params) = next.filter(|_| owners.len() < limit) {
                let page = self.api(&namespace).list(&params).await?;
                next = objects::next_page(params, &page.metadata);
                owners.extend(
                    page.into_iter()
                        .filter(|object| self.selects(object))
                        .filter_map(|object| keep(self.owner(object, Origin::Stored))),
                );
            }
        }
        Ok(owners)
    }

    async fn get_by_name(&self, key: &ObjectRef) -> Result<Owner, PreviewError> {
        let key = self.resolve(key);
        let found = self
            .get(&key, &self.loaded.configurator.watch.field_selector)
            .await?;
        let found = found
            .filter(|object| self.selects(object))
            .ok_or_else(|| self.unwatched_error(&key))?;
        Ok(self.owner(found, Origin::Stored))
    }

    /// Returns the object as `kubectl apply` would leave it.
    async fn dry_run_apply(&self, manifest: &Value) -> Result<Owner, PreviewError> {
        let resource = &self.loaded.resource;
        let (api_version, kind) = (text(manifest, "/apiVersion"), text(manifest, "/kind"));
        if api_version != resource.api_version || kind != resource.kind {
            return Err(PreviewError::Invalid(format!(
                "cannot plan a {kind} ({api_version}): the Configurator watches the kind {} ({})",
                resource.kind, resource.api_version
            )));
        }
        let key = self.resolve(&key_in(manifest));
        let stored = self.get(&key, "").await?;
        let (mut params, merge) = patch_for(stored.as_ref(), manifest);
        let body = merge.as_ref().unwrap_or(manifest);
        params.field_validation = Some(ValidationDirective::Strict);
        let api = objects::api_for(dry_run_client(self.client), resource, &key.namespace);
        // For built-in kinds, kubectl merges lists, but a merge patch replaces them.
        let is_strategic = merge.is_some()
            && (!resource.group.contains('.') || resource.group.ends_with(".k8s.io"));
        let is_exact = !is_strategic && self.loaded.configurator.watch.field_selector.is_empty();
        let patched = match merge {
            Some(_) => api.patch(&key.name, &params, &Patch::Merge(body)).await,
            None => api.patch(&key.name, &params, &apply_patch(body)).await,
        };
        let (object, origin) = match patched {
            Ok(object) if is_exact => (object, Origin::Changed),
            Ok(object) => (object, Origin::Unchecked),
            // A Configurator rarely has permission to create the objects that it watches.
            Err(kube::Error::Api(status))
                if status.code == 403 && status.message.contains(" cannot ") =>
            {
                let mut object = stored.as_ref().map_or_else(
                    || json!({"metadata": {"uid": "planned", "namespace": key.namespace}}),
                    |stored| json!(stored),
                );
                json_patch::merge(&mut object, body);
                (serde_json::from_value(object)?, Origin::Unchecked)
            }
            Err(error) => return Err(error.into()),
        };
        match self.selects(&object) {
            true => Ok(Owner {
                replaced: stored.as_ref().map(|stored| json!(stored)),
                ..self.owner(object, stored.as_ref().map_or(Origin::New, |_| origin))
            }),
            false => Err(self.unwatched_error(&key)),
        }
    }

    /// Fetches one object with a list request, because a Configurator might not have permission to get its objects.
    async fn get(
        &self,
        key: &ObjectRef,
        fields: &str,
    ) -> Result<Option<DynamicObject>, PreviewError> {
        let fields = format!("metadata.name={},{fields}", key.name);
        let params = ListParams::default().fields(fields.trim_end_matches(','));
        Ok(self.api(&key.namespace).list(&params).await?.items.pop())
    }

    fn selects(&self, object: &DynamicObject) -> bool {
        let PreviewConfigurator {
            configurator,
            namespaces,
            labels,
            ..
        } = self.loaded;
        let (watch, namespace) = (&configurator.watch, key_of(object).namespace);
        let is_in_scope = (watch.namespaces.is_empty() || watch.namespaces.contains(&namespace))
            && !watch.excludes(&namespace)
            && namespaces
                .as_ref()
                .is_none_or(|selected| selected.contains(&namespace));
        (namespace.is_empty() || is_in_scope) && labels.matches(object.labels())
    }

    fn owner(&self, mut object: DynamicObject, origin: Origin) -> Owner {
        let resource = &self.loaded.resource;
        object.types = Some(TypeMeta {
            api_version: resource.api_version.clone(),
            kind: resource.kind.clone(),
        });
        let event = match origin {
            Origin::Stored if !self.is_restarted => WatchEvent::Resync,
            Origin::Stored | Origin::New => WatchEvent::Added,
            Origin::Changed | Origin::Unchecked => WatchEvent::Modified,
        };
        Owner {
            object: json!(object),
            replaced: None,
            event,
            origin,
        }
    }

    fn resolve(&self, key: &ObjectRef) -> ObjectRef {
        let namespace = match (
            key.namespace.as_str(),
            self.loaded.configurator.key.namespace.as_str(),
        ) {
            _ if !self.loaded.is_namespaced => "",
            ("", "") => "default",
            ("", namespace) | (namespace, _) => namespace,
        };
        ObjectRef {
            namespace: namespace.to_owned(),
            name: key.name.clone(),
        }
    }

    fn unwatched_error(&self, key: &ObjectRef) -> PreviewError {
        PreviewError::Invalid(format!(
            "spec.watch selects no {} {key}; check its name, namespace and labels",
            self.loaded.resource.kind
        ))
    }

    fn api(&self, namespace: &str) -> Api<DynamicObject> {
        objects::api_for(self.client.clone(), &self.loaded.resource, namespace)
    }
}

fn key_in(object: &Value) -> ObjectRef {
    ObjectRef {
        namespace: text(object, "/metadata/namespace").to_owned(),
        name: text(object, "/metadata/name").to_owned(),
    }
}

/// Returns a patch that uses the same method as the object's last apply: client-side or server-side. With the other method, fields that the
/// manifest drops would remain. The result has a merge patch only for a client-side apply.
fn patch_for(stored: Option<&DynamicObject>, manifest: &Value) -> (PatchParams, Option<Value>) {
    let last_applied = stored.and_then(|stored| {
        serde_json::from_str::<Value>(stored.annotations().get(LAST_APPLIED)?).ok()
    });
    if let Some(mut last_applied) = last_applied {
        // kubectl adds the namespace to its copy.
        json_patch::merge(&mut last_applied, &json!({"metadata": {"namespace": null}}));
        let mut patch = manifest.clone();
        remove_dropped(&last_applied, &mut patch);
        return (PatchParams::default(), Some(patch));
    }
    let entries = stored.iter().flat_map(|stored| stored.managed_fields());
    let appliers = entries
        .filter(|entry| entry.operation.as_deref() == Some("Apply") && entry.subresource.is_none());
    let main = appliers.max_by_key(|entry| json!(entry.fields_v1).to_string().len());
    let manager = main
        .and_then(|entry| entry.manager.as_deref())
        .unwrap_or("kubectl");
    (PatchParams::apply(manager).force(), None)
}

/// Writes `null` into a merge patch for each field that is only in the earlier manifest. Keeps labels and annotations from other writers.
fn remove_dropped(earlier: &Value, patch: &mut Value) {
    let (Value::Object(earlier), Value::Object(patch)) = (earlier, patch) else {
        return;
    };
    for (name, value) in earlier {
        let absent = if name == "annotations" || name == "labels" {
            json!({})
        } else {
            Value::Null
        };
        remove_dropped(value, patch.entry(name).or_insert(absent));
    }
}
