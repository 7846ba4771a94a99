//! Reads the metadata of the objects in a Namespace, or of the objects of a CustomResourceDefinition.

use std::collections::{BTreeMap, BTreeSet};

use configurator_cluster::objects::{self, items, text};
use configurator_core::desired::marks::PART_OF;
use configurator_core::graph::containers::{Contents, Fate, is_derived};
use configurator_core::graph::member::MemberKey;
use configurator_core::request::group_of;
use kube::api::{ApiResource, GroupVersionKind, ListParams, ObjectMeta};
use kube::discovery::{Discovery, Scope, verbs};
use serde_json::Value;

use super::actions::MemberActions;
use crate::watching::watched::ORPHAN;

/// The number of objects of one kind that the host lists in addition to the members.
const MAX_OBJECTS: usize = 500;
/// The maximum number of owners that the host reads one by one.
const MAX_OWNERS: usize = 100;

/// Gathers the contents of one container. A failed request is a fact like any other.
pub(super) struct ContentsReader<'a> {
    actions: MemberActions<'a>,
    /// The members that their sets are about to delete.
    leaving: BTreeSet<MemberKey>,
    contents: Contents,
    /// The owners that the objects name, by uid. Each key has the namespace of the dependent.
    owners: BTreeMap<String, MemberKey>,
}

impl<'a> ContentsReader<'a> {
    pub(super) fn new(actions: MemberActions<'a>, leaving: BTreeSet<MemberKey>) -> Self {
        Self {
            actions,
            leaving,
            contents: Contents::default(),
            owners: BTreeMap::new(),
        }
    }

    pub(super) async fn of_namespace(mut self, name: &str) -> Contents {
        let Ok(discovery) = Discovery::new(self.actions.kinds.client.clone())
            .run()
            .await
        else {
            self.contents
                .unlisted
                .insert("the discovery of an API group failed".to_owned());
            return self.contents;
        };
        let mut kinds = Vec::from_iter(
            discovery
                .groups()
                .flat_map(|group| group.resources_by_stability()),
        );
        kinds.sort_by_key(|(kind, _)| resource_name(kind));
        for (kind, served) in kinds {
            if served.scope == Scope::Namespaced
                && served.supports_operation(verbs::DELETE)
                && !is_derived((&kind.group, &kind.kind))
            {
                self.list(&kind, name).await;
            }
        }
        self.with_owners().await
    }

    pub(super) async fn of_definition(mut self, definition: &Value) -> Contents {
        let field = |pointer| text(definition, pointer);
        // The stored version needs no conversion webhook.
        let version = items(definition, "/spec/versions")
            .iter()
            .max_by_key(|version| (version["served"] == true, version["storage"] == true))
            .map_or("", |version| text(version, "/name"));
        let kind = GroupVersionKind::gvk(field("/spec/group"), version, field("/spec/names/kind"));
        let kind = ApiResource::from_gvk_with_plural(&kind, field("/spec/names/plural"));
        let was_never_served = items(definition, "/status/conditions")
            .iter()
            .any(|condition| condition["type"] == "Established" && condition["status"] == "False");
        if !was_never_served {
            self.list(&kind, "").await;
        }
        self.with_owners().await
    }

    async fn list(&mut self, kind: &ApiResource, namespace: &str) {
        let api = objects::api_for(self.actions.client.clone(), kind, namespace);
        let limit = u32::try_from(MAX_OBJECTS + self.leaving.len()).unwrap_or(u32::MAX);
        let params = ListParams::default().limit(limit);
        match api.list_metadata(&params).await {
            Ok(page) => {
                if objects::next_page(params, &page.metadata).is_some() {
                    self.contents.unlisted.insert(resource_name(kind));
                }
                for object in page {
                    let uid = object.metadata.uid.clone().unwrap_or_default();
                    let key = self.record((&kind.group, &kind.kind), object.metadata);
                    self.contents.objects.insert(uid, key);
                }
            }
            Err(kube::Error::Api(status)) if status.code == 403 => {
                self.contents.forbidden.insert(resource_name(kind));
            }
            Err(_) => {
                self.contents.unlisted.insert(resource_name(kind));
            }
        }
    }

    /// Records the fate of an object, and returns its key.
    fn record(&mut self, (group, kind): (&str, &str), object: ObjectMeta) -> MemberKey {
        let key_of = |group: &str, kind: &str, name: String| MemberKey::Kubernetes {
            group: group.to_owned(),
            kind: kind.to_owned(),
            namespace: object.namespace.clone().unwrap_or_default(),
            name,
        };
        let key = key_of(group, kind, object.name.unwrap_or_default());
        let is_pruned = self.leaving.contains(&key)
            && object
                .labels
                .is_some_and(|labels| labels.contains_key(PART_OF));
        let is_deleted = object.deletion_timestamp.is_some()
            && object
                .finalizers
                .iter()
                .flatten()
                .all(|name| name != ORPHAN);
        let fate = if is_pruned || is_deleted {
            Fate::Leaves
        } else {
            let mut uids = Vec::new();
            for owner in object.owner_references.into_iter().flatten() {
                uids.push(owner.uid.clone());
                self.owners.insert(
                    owner.uid,
                    key_of(group_of(&owner.api_version), &owner.kind, owner.name),
                );
            }
            Fate::Follows(uids)
        };
        self.contents
            .fates
            .insert(object.uid.unwrap_or_default(), fate);
        key
    }

    /// Reads the owners that no list has shown.
    async fn with_owners(mut self) -> Contents {
        let mut reads = 0;
        while reads < MAX_OWNERS
            && let Some((uid, key)) = self.owners.pop_first()
        {
            if self.contents.fates.contains_key(&uid) {
                continue;
            }
            reads += 1;
            let Ok(Some(kind)) = self.actions.kinds.preferred(&key).await else {
                continue;
            };
            let namespace = if kind.is_namespaced {
                key.namespace()
            } else {
                ""
            };
            match objects::get_metadata(&kind.api(self.actions.client, namespace), key.name()).await
            {
                Ok(Some(owner)) if owner.uid.as_ref() == Some(&uid) => {
                    self.record(key.group_kind(), owner);
                }
                Ok(_) => {
                    self.contents.fates.insert(uid, Fate::Leaves);
                }
                Err(_) => {}
            }
        }
        self.contents
    }
}

fn resource_name(kind: &ApiResource) -> String {
    match kind.group.as_str() {
        "" => kind.plural.clone(),
        group => format!("{}.{group}", kind.plural),
    }
}
