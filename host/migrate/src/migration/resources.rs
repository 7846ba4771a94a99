//! Creates a ClusterConfigurator for each old Configurator, and a ClusterFlow for each old Flow.

use std::collections::BTreeMap;
use std::{fmt, slice};

use configurator_cluster::objects::{self, items, text};
use configurator_core::fault::Fault;
use configurator_core::field_manager;
use configurator_host::internal::declaration::{self, FlowSet};
use configurator_resource as resource;
use kube::Client;
use kube::api::{ObjectMeta, PatchParams};
use serde_json::{Map, Value, json};

use super::api::{Collection, MANAGER, failure, is_terminating, name_of};
use super::definitions::kind_of;
use super::{Findings, probe};
use crate::documents::upgrade_all;

/// The annotation of a new resource that holds the uid of the old one.
const MIGRATED_FROM: &str = "configurator.dev/migrated-from";
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";
/// The fields of a status that a host cannot compute again.
const ROLLOUT_FIELDS: [&str; 4] = [
    "moduleDigest",
    "previousModuleDigest",
    "canary",
    "rolledBack",
];

/// A Configurator or a Flow of 0.0.1.
pub(super) struct OldResource {
    pub(super) old: Value,
    /// The converted document.
    pub(super) new: Value,
    /// True if a user has deleted this resource, as opposed to its definition.
    is_deleted: bool,
}

/// The new resources, by the uids of the old ones.
pub(super) type Successors = BTreeMap<String, Successor>;

pub(super) struct Successor {
    kind: &'static str,
    pub(super) name: String,
    pub(super) uid: String,
}

pub(super) async fn read(
    client: &Client,
    definitions: &[Value],
    findings: &mut Findings,
) -> Result<Vec<OldResource>, Fault> {
    let mut resources = Vec::new();
    for definition in definitions {
        let kind = kind_of(definition);
        let listed = Collection::own(client, kind, "").list().await?;
        for old in listed.into_iter().filter(|old| name_of(old) != probe::NAME) {
            let (name, mut new) = (name_of(&old), old.clone());
            upgrade_all(slice::from_mut(&mut new))
                .map_err(|error| failure(format!("{error}; correct or delete it")))?;
            if let Some(fields) = new.as_object_mut() {
                fields.remove("status");
            }
            let existing = Collection::own(client, text(&new, "/kind"), "")
                .get(name)
                .await?;
            if existing
                .as_ref()
                .is_some_and(|existing| origin_of(existing) != Some(text(&old, "/metadata/uid")))
            {
                return Err(failure(format!(
                    "the Cluster{kind} {name} already exists; delete it, and apply it again after the migration"
                )));
            }
            let is_deleted = is_terminating(&old) && !is_terminating(definition);
            resources.push(OldResource {
                old,
                new,

                is_deleted,
            });
        }
    }
    let of_kind = |kind: &'static str| {
        resources
            .iter()
            .filter(move |found| text(&found.old, "/kind") == kind)
    };
    let flows: FlowSet = of_kind("Flow")
        .filter_map(|flow| resource::flow::read(flow.new.clone()).ok())
        .collect();
    for configurator in of_kind("Configurator") {
        findings.warnings.extend(configurator.warnings(&flows));
    }
    Ok(resources)
}

pub(super) async fn create(
    client: &Client,
    resources: &[OldResource],
) -> Result<Successors, Fault> {
    for resource in resources {
        resource.apply_spec(client).await?;
    }
    // The lists include the successors of resources that an earlier attempt has deleted.
    let mut successors = Successors::new();
    for kind in ["ClusterConfigurator", "ClusterFlow"] {
        for new in Collection::own(client, kind, "").list().await? {
            let successor = Successor {
                kind,
                name: name_of(&new).to_owned(),
                uid: text(&new, "/metadata/uid").to_owned(),
            };
            successors.extend(origin_of(&new).map(|old_uid| (old_uid.to_owned(), successor)));
        }
    }
    // One resource may own another, so the metadata needs all new uids.
    for resource in resources {
        resource.complete(client, &successors).await?;
    }
    Ok(successors)
}

fn origin_of(new: &Value) -> Option<&str> {
    new.pointer("/metadata/annotations")?
        .get(MIGRATED_FROM)?
        .as_str()
}

/// Points the references to old resources at their successors, so that the garbage collector keeps the object.
pub(super) fn replace_owners(metadata: &mut ObjectMeta, successors: &Successors) {
    for owner in metadata.owner_references.iter_mut().flatten() {
        if let Some(successor) = successors.get(&owner.uid) {
            successor.kind.clone_into(&mut owner.kind);
            owner.uid.clone_from(&successor.uid);
        }
    }
}

impl OldResource {
    pub(super) fn name(&self) -> &str {
        name_of(&self.old)
    }

    pub(super) fn uid(&self) -> &str {
        text(&self.old, "/metadata/uid")
    }

    pub(super) fn is_machine(&self) -> bool {
        text(&self.old, "/spec/mode") == "Machine"
    }

    pub(super) fn should_have_records(&self) -> bool {
        let has_ledger = text(&self.old, "/spec/deletion/by") == "Ledger"
            && !items(&self.old, "/spec/deletion/phases").is_empty();
        (has_ledger || self.is_machine())
            && self
                .old
                .pointer("/status/counts/objects")
                .and_then(Value::as_u64)
                != Some(0)
    }

    fn warnings(&self, flows: &FlowSet) -> Vec<String> {
        let error = match resource::read(self.new.clone()) {
            Ok(found) => declaration::check(&found, flows)
                .err()
                .map(|error| error.to_string()),
            Err(error) => Some(error.to_string()),
        };
        let mut warnings = Vec::from_iter(
            error.map(|error| format!("hosts will refuse {self} until you correct it: {error}")),
        );
        let has = |pointer: &str| self.old.pointer(pointer).is_some();
        let is_pinned = text(&self.old, "/spec/moduleUpgrade") == "Pinned"
            && has("/status/previousModuleDigest");
        if !has("/spec/module/file")
            && (is_pinned || has("/status/canary") || has("/status/rolledBack"))
        {
            warnings.push(format!("{self} may still use an earlier module, whose local copy new hosts ignore; finish its rollout first"));
        }
        warnings
    }

    fn successors(&self, client: &Client) -> Collection {
        Collection::own(client, text(&self.new, "/kind"), "")
    }

    /// Creates the new resource for the manager that applied the old spec, whose next apply can thus remove a field such as a capability.
    async fn apply_spec(&self, client: &Client) -> Result<(), Fault> {
        let owns = |entry: &Value, field: &str| {
            entry
                .pointer(&format!("/fieldsV1/f:spec/f:{field}"))
                .is_some()
        };
        let mut entries = items(&self.old, "/metadata/managedFields").iter();
        let author = entries.find(|entry| {
            ["watch", "steps", "serial"]
                .into_iter()
                .any(|field| owns(entry, field))
        });
        let mut spec = self
            .new
            .get("spec")
            .and_then(Value::as_object)
            .cloned()
            .unwrap_or_default();
        // That apply must not resume a Configurator that someone else has suspended.
        spec.retain(|field, _| {
            field != "suspend" || author.is_some_and(|entry| owns(entry, field))
        });
        let mut object = self.with("spec", spec);
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            metadata.insert("annotations".into(), json!({MIGRATED_FROM: self.uid()}));
        }
        self.successors(client)
            .apply(
                author.map_or(MANAGER, |entry| text(entry, "/manager")),
                &object,
            )
            .await
            .map(drop)
    }

    /// Copies the metadata, the suspension, the state of a rollout, and a pending deletion.
    async fn complete(&self, client: &Client, successors: &Successors) -> Result<(), Fault> {
        let (api, name) = (self.successors(client), self.name());
        let stored = serde_json::from_value::<ObjectMeta>(json!(self.new.get("metadata")));
        let ObjectMeta {
            labels,
            annotations,
            finalizers,
            owner_references,
            ..
        } = stored.map_err(|error| failure(format!("{self}: {error}")))?;
        let mut metadata = ObjectMeta {
            labels,
            annotations,
            finalizers,
            owner_references,
            ..ObjectMeta::default()
        };
        replace_owners(&mut metadata, successors);
        if let Some(annotations) = &mut metadata.annotations
            && let Some(Ok(mut applied)) = annotations
                .remove(LAST_APPLIED)
                .map(|applied| applied.parse::<Value>())
            && upgrade_all(slice::from_mut(&mut applied)).is_ok()
        {
            annotations.insert(LAST_APPLIED.to_owned(), applied.to_string());
        }
        let spec = match self.old.pointer("/spec/suspend") {
            Some(Value::Bool(true)) => json!({"suspend": true}),
            _ => json!({}),
        };
        api.merge(name, &json!({"metadata": metadata, "spec": spec}))
            .await?;
        let mut status = self
            .old
            .get("status")
            .and_then(Value::as_object)
            .cloned()
            .unwrap_or_default();
        status.retain(|field, _| ROLLOUT_FIELDS.contains(&field.as_str()));
        if !status.is_empty() {
            let params = PatchParams::apply(field_manager::HOST).force();
            let applied =
                objects::apply_status(&api.0, name, &params, &self.with("status", status)).await;
            applied.map_err(|error| api.fault("apply the status of", name, &error))?;
        }
        if self.is_deleted {
            api.delete(name).await?;
        }
        Ok(())
    }

    /// Returns the new resource with only its name and one field.
    fn with(&self, field: &str, content: Map<String, Value>) -> Value {
        json!({"apiVersion": self.new.get("apiVersion"), "kind": self.new.get("kind"), "metadata": {"name": self.name()}, field: content})
    }

    /// Lets the old resource go without a cleanup. The new one has its finalizers.
    pub(super) async fn remove_finalizers(&self, client: &Client) -> Result<(), Fault> {
        if items(&self.old, "/metadata/finalizers").is_empty() {
            return Ok(());
        }
        let api = Collection::own(client, text(&self.old, "/kind"), "");
        api.merge(self.name(), &json!({"metadata": {"finalizers": null}}))
            .await
    }
}

impl fmt::Display for OldResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} {}", text(&self.old, "/kind"), self.name())
    }
}
