//! Reads the final state of a scenario from the API and the stores.

use std::collections::BTreeMap;

use configurator_cluster::objects::{self, text};
use configurator_core::desired::marks;
use configurator_core::partition::NAMESPACES;
use configurator_core::request::{ObjectRef, api_version, group_of};
use configurator_host::observer::Notice;
use configurator_resource as resource;
use configurator_resource::object_set::{MemberSpec, ObjectSet, StoreSpec};
use configurator_sinks::configstore::{ConfigStore as _, is_host_key};
use configurator_sinks::secretstore::is_host_secret;
use k8s_openapi::api::core::v1::ServiceAccount;
use k8s_openapi::api::events::v1::Event;
use kube::api::{Api, ApiResource, DynamicObject, ListParams, TypeMeta};
use serde_json::Value;

use super::{BoxError, World};
use crate::matching;
use crate::outcome::{Outcome, refusals};
use crate::rejections::RejectedMember;
use crate::scenario::{Expectation, ObjectName};

impl World<'_> {
    /// Notes what a step `expect` misses. After an injected fault, the state between two steps may differ.
    pub(super) async fn check(&self, expect: &Expectation, place: &str) -> Result<(), BoxError> {
        if !self.has_injected_faults {
            let unmet = self.outcome(expect).await?.unmet_of(expect).into_iter();
            (self.unmet_steps.lock()).extend(unmet.map(|text| format!("{place}: {text}")));
        }
        Ok(())
    }

    /// Collects the current state, with the objects that `expect` names.
    pub(super) async fn outcome(&self, expect: &Expectation) -> Result<Outcome, BoxError> {
        let seen = self.recorder.seen();
        let mut objects = Vec::new();
        for (key, kind) in &seen.objects {
            let resource = ApiResource {
                group: key.group.clone(),
                version: key.version.clone(),
                api_version: api_version(&key.group, &key.version),
                kind: kind.clone(),
                plural: key.plural.clone(),
            };
            let api = objects::api_for(self.client.clone(), &resource, &key.namespace);
            if let Some(object) = api.get_opt(&key.name).await? {
                objects.push(without_server_metadata(serde_json::to_value(object)?));
            }
        }
        for manifest in &self.manifests {
            objects.extend(self.machines(manifest).await?);
        }
        let sets: Api<ObjectSet> = Api::all(self.client.clone());
        let mut sets = sets.list(&ListParams::default()).await?.items;
        sets.retain(|set| !set.is_witness());
        for member in sets.iter().flat_map(|set| &set.spec.members) {
            objects.extend(self.member(member).await?);
        }
        let rejected = sets.iter().flat_map(RejectedMember::all_of).collect();
        let statuses = sets.into_iter().filter_map(|set| set.status);
        let sets = statuses.map(|status| {
            let mut status = serde_json::to_value(status)?;
            if let Some(fields) = status.as_object_mut() {
                fields
                    .retain(|name, _| !matches!(name.as_str(), "conditions" | "cause" | "causes"));
            }
            Ok(status)
        });
        let sets = sets.collect::<Result<_, BoxError>>()?;
        let mut keys = self.config.scan("").await?;
        keys.retain(|(key, _)| !is_host_key(key));
        let mut present = Vec::new();
        for object in &expect.objects {
            present.push(self.candidates(object).await?);
        }
        let mut absent = Vec::new();
        for name in &expect.absent {
            absent.push(self.api(name).await?.get_opt(&name.name).await?.is_none());
        }
        let events: Api<Event> = Api::all(self.client.clone());
        let mut events: Vec<String> = events
            .list(&ListParams::default())
            .await?
            .items
            .into_iter()
            .filter(|event| event.reporting_controller.as_deref() == Some("configurator"))
            // This Event comes with a status write, which a scenario does not wait for.
            .filter(|event| event.reason.as_deref() != Some("WebhookFailing"))
            .map(|event| {
                format!(
                    "{}: {}",
                    event.reason.unwrap_or_default(),
                    event.note.unwrap_or_default()
                )
            })
            .collect();
        events.sort();
        events.dedup();
        let failures = self.failures().await?;
        let effects = self.recorder.effects.lock().to_value();
        let (ignored, mut warnings): (_, Vec<_>) = self
            .ignored()
            .await?
            .into_iter()
            .partition(|_| self.is_short);
        warnings.extend(self.recorder.unfollowed.lock().iter().cloned());
        warnings.extend(self.unmet_pod_needs().await?);
        for (expected, found) in expect.objects.iter().zip(&present) {
            warnings.extend(matching::open_maps(expected, found));
        }
        let unmet_steps = self.unmet_steps.lock().clone();
        let accounts: Api<ServiceAccount> = Api::all(self.client.clone());
        let accounts = accounts.list(&ListParams::default()).await?;
        let sent = [self.definitions.lock().clone(), self.faults.members.all()].concat();
        Ok(Outcome {
            ignored,
            warnings,
            sent,
            accounts: accounts
                .iter()
                .map(|one| resource::key_of(one).to_string())
                .collect(),
            refusals: self.refusals(&seen.notices),
            unanswered: self.cluster.unanswered(),
            run_starts: seen.runs.iter().map(|run| run.start).collect(),
            effects,
            runs: seen
                .runs
                .into_iter()
                .map(|run| Value::Object(run.view))
                .collect(),
            objects,
            sets,
            config: keys
                .into_iter()
                .map(|(key, value)| (without_uid(key), value))
                .collect(),
            secrets: self
                .secrets
                .names()
                .await?
                .into_iter()
                .filter(|name| !is_host_secret(name))
                .map(without_uid)
                .collect(),
            events,
            failures,
            rejected,
            notices: seen.notices.into_iter().map(|(_, notice)| notice).collect(),
            expected_objects: present,
            expected_absences: absent,
            unmet_steps,
        })
    }

    /// Returns the objects that failed permanently, with the reason.
    async fn failures(&self) -> Result<BTreeMap<String, String>, BoxError> {
        let mut failures = BTreeMap::new();
        for configurator in &self.configurators {
            let status = resource::get(&self.client, &configurator.key())
                .await?
                .and_then(|found| found.status);
            for failure in status.into_iter().flat_map(|status| status.failures) {
                let object = ObjectRef {
                    namespace: failure.namespace,
                    name: failure.name,
                };
                failures.insert(
                    object.to_string(),
                    format!("{}: {}", failure.kind, failure.message),
                );
            }
        }
        Ok(failures)
    }

    /// Returns the reasons why Configurators do not run. If several are under test, each reason starts with the name of one.
    pub(super) fn refusals(&self, notices: &[(ObjectRef, Notice)]) -> Vec<String> {
        if self.configurators.len() == 1 {
            return refusals(notices.iter().map(|(_, notice)| notice));
        }
        let mut grouped = BTreeMap::<_, Vec<_>>::new();
        for (key, notice) in notices {
            grouped.entry(key).or_default().push(notice);
        }
        grouped
            .into_iter()
            .flat_map(|(key, notices)| {
                refusals(notices)
                    .into_iter()
                    .map(move |reason| format!("{key}: {reason}"))
            })
            .collect()
    }

    /// Returns a machine's watched objects in their current state, without the stored machine state (memento) that only the host reads.
    async fn machines(&self, declared: &Value) -> Result<Vec<Value>, BoxError> {
        if declared.pointer("/spec/machine").is_none() {
            return Ok(Vec::new());
        }
        let api = objects::api(
            &self.client,
            text(declared, "/spec/watch/apiVersion"),
            text(declared, "/spec/watch/kind"),
            "",
        )
        .await?;
        // Skip members of sets, because `outcome` collects them from the ObjectSets.
        let non_members = ListParams::default().labels(&format!("!{}", marks::PART_OF));
        let found = api.list(&non_members).await?;
        let memento = match text(declared, "/spec/machine/state/mementoPath") {
            "" => "/status/memento".to_owned(),
            path => path.replace('.', "/"),
        };
        let (parent, last) = memento.rsplit_once('/').unwrap_or_default();
        let cleaned = found.items.into_iter().map(|object| {
            let mut object = without_server_metadata(serde_json::to_value(object)?);
            if let Some(Value::Object(fields)) = object.pointer_mut(parent) {
                fields.remove(last);
            }
            Ok(object)
        });
        cleaned.collect()
    }

    /// Returns a member of a set without the set's labels and annotations, or `None` if it does not exist.
    async fn member(&self, member: &MemberSpec) -> Result<Option<Value>, BoxError> {
        // The outcome lists keys and secrets separately.
        if member.store != StoreSpec::Kubernetes {
            return Ok(None);
        }
        let kind = objects::preferred_kind(&self.client, &member.group, &member.kind);
        let Some((resource, _)) = kind.await? else {
            return Ok(None);
        };
        let api = objects::api_for(self.client.clone(), &resource, &member.namespace);
        let Some(found) = api.get_opt(&member.name).await? else {
            return Ok(None);
        };
        let mut object = without_server_metadata(serde_json::to_value(found)?);
        marks::remove(&mut object);
        Ok(Some(object))
    }

    /// Returns the object with the name of an expected one, or else all of its kind in its namespace.
    async fn candidates(&self, expected: &Value) -> Result<Vec<Value>, BoxError> {
        let name = ObjectName::of(expected);
        if !name.name.is_empty() {
            return Ok(Vec::from_iter(self.find(expected).await?));
        }
        let mut api = self.api(&name).await?;
        if name.namespace.is_empty()
            && let Some((resource, _)) =
                objects::preferred_kind(&self.client, group_of(&name.api_version), &name.kind)
                    .await?
        {
            let resource = ApiResource {
                api_version: name.api_version.clone(),
                ..resource
            };
            api = objects::api_for(self.client.clone(), &resource, "");
        }
        let listed = api.list(&ListParams::default()).await?;
        // The items of a list may lack their kind.
        let types = TypeMeta {
            api_version: name.api_version,
            kind: name.kind,
        };
        let typed = |mut object: DynamicObject| {
            object.types = Some(types.clone());
            Ok(serde_json::to_value(object)?)
        };
        listed.items.into_iter().map(typed).collect()
    }

    pub(super) async fn find(&self, object: &Value) -> Result<Option<Value>, BoxError> {
        let name = ObjectName {
            api_version: text(object, "/apiVersion").to_owned(),
            kind: text(object, "/kind").to_owned(),
            namespace: text(object, "/metadata/namespace").to_owned(),
            name: text(object, "/metadata/name").to_owned(),
        };
        let found = self.api(&name).await?.get_opt(&name.name).await?;
        Ok(found.map(serde_json::to_value).transpose()?)
    }
}

/// Returns the object without the metadata that the server manages.
fn without_server_metadata(mut object: Value) -> Value {
    configurator_core::desired::released::remove_sealed(&mut object);
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        for volatile in [
            "uid",
            "resourceVersion",
            "creationTimestamp",
            "generation",
            "managedFields",
        ] {
            metadata.remove(volatile);
        }
        if let Some(Value::Array(owners)) = metadata.get_mut("ownerReferences") {
            for owner in owners.iter_mut().filter_map(Value::as_object_mut) {
                owner.remove("uid");
            }
        }
    }
    object
}

/// Replaces the namespace uid in a partition's key or name with the `uid-of(…)` placeholder that scenarios use.
fn without_uid(key: String) -> String {
    let in_partition = key.strip_prefix(NAMESPACES).and_then(|rest| {
        let (namespace, rest) = rest.split_once('/')?;
        let (_, rest) = rest.split_once('/')?;
        Some(format!(
            "{NAMESPACES}{namespace}/uid-of(Namespace {namespace})/{rest}"
        ))
    });
    in_partition.unwrap_or(key)
}
