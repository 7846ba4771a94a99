//! Keeps a container whose deletion would take along a member that must stay.
//!
//! A *container* is a Namespace or a CustomResourceDefinition. A retained member leaves the inventory of its set, so the config store
//! remembers it under `retained/NAMESPACE/GROUP/KIND/NAME`.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_core::fault::Fault;
use configurator_core::graph::entry::OnDelete;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::removal::is_retained;
use configurator_core::layers::Write;
use kube::api::{Api, ListParams};
use serde_json::Value;

use super::actions::MemberActions;
use super::kinds::ServedKind;
use super::live::LiveSet;
use super::reconcile::{SetRun, invalid};
use super::turn::Goal;
use crate::cluster::faults::fault_of;
use crate::events::HostEvent;
use crate::objects::{self, text};
use crate::resource::object_set::{ObjectSet, OnDeleteSpec};
use crate::shards::Permit;

const PREFIX: &str = "retained/";

/// Returns the prefix of the config store keys that remember the retained members in a namespace.
pub(crate) fn retained_prefix(namespace: &str) -> String {
    format!("{PREFIX}{namespace}/")
}

fn record_of(key: &MemberKey) -> String {
    let (group, kind) = key.group_kind();
    format!(
        "{}{group}/{kind}/{}",
        retained_prefix(key.partition().unwrap_or(key.namespace())),
        key.name()
    )
}

/// The members of a set that must exist when the set has reached its goal.
pub(super) struct Survivors {
    desired: BTreeSet<MemberKey>,
    retained: Vec<MemberKey>,
}

impl Survivors {
    /// Returns `None` if the set has no container.
    pub(super) fn of(set: &LiveSet, goal: Goal<'_>) -> Option<Arc<Self>> {
        let (policy, entries) = match goal {
            Goal::Desired(policy, _, checked, _) => (policy, checked.graph.entries()),
            Goal::Empty(policy, _) => (policy, &[][..]),
        };
        set.members
            .iter()
            .any(|(key, _)| key.is_container())
            .then(|| {
                let retained = set
                    .members
                    .inventory()
                    .filter(|(key, member)| is_retained(key, member.facts.on_delete, policy));
                Arc::new(Self {
                    desired: entries.iter().map(|entry| entry.key.clone()).collect(),
                    retained: retained.map(|(key, _)| key.clone()).collect(),
                })
            })
    }
}

/// The objects that a container holds.
enum Contents<'a> {
    Namespace(&'a str),
    Kind(&'a str, &'a str),
}

impl Contents<'_> {
    fn include(&self, group_kind: (&str, &str), namespace: &str) -> bool {
        match *self {
            Self::Namespace(name) => namespace == name,
            Self::Kind(group, kind) => group_kind == (group, kind),
        }
    }

    /// A key or a secret is in the Namespace of its partition, because the host removes the partition of a deleted Namespace.
    fn include_member(&self, key: &MemberKey) -> bool {
        self.include(key.group_kind(), key.partition().unwrap_or(key.namespace()))
    }
}

impl MemberActions<'_> {
    /// Remembers a member that the host is about to release.
    pub(super) async fn record_retained(self, key: &MemberKey) -> Result<(), Fault> {
        let value = serde_json::to_string(key).map_err(|error| invalid(error.to_string()))?;
        self.stores
            .config
            .write(
                vec![Write::Put(record_of(key), value)],
                Permit::fences_of(self.permit),
            )
            .await
    }

    /// Returns why the host must not delete this container, or `None` if it may.
    pub(super) async fn reason_to_keep(
        self,
        (container, kind): (&MemberKey, &ServedKind),
        survivors: &Survivors,
    ) -> Result<Option<String>, Fault> {
        let live = objects::get_json::<Value>(&kind.api(self.client, ""), container.name()).await;
        let Some(live) = live.map_err(|error| fault_of(&container.to_string(), false, &error))?
        else {
            return Ok(None);
        };
        let (contents, prefix) = match kind.kind.as_str() {
            "Namespace" => (
                Contents::Namespace(container.name()),
                retained_prefix(container.name()),
            ),
            _ => (
                Contents::Kind(text(&live, "/spec/group"), text(&live, "/spec/names/kind")),
                PREFIX.to_owned(),
            ),
        };
        let reason = |key: &MemberKey, state: &str| {
            Ok(Some(format!(
                "{container} is kept, because deleting it would delete {key}, which is {state}"
            )))
        };
        let is_recreated = survivors.desired.contains(container);
        for key in &survivors.desired {
            if contents.include_member(key) && (!is_recreated || self.may_exist(key).await?) {
                return reason(key, "still desired");
            }
        }
        // Read the other sets first, because a set records a retained member before it drops that member.
        for key in &self.survivors_of_other_sets(&contents).await? {
            if self.may_exist(key).await? {
                return reason(key, "a member of another set");
            }
        }
        let mut retained = survivors.retained.clone();
        for (_, key) in self.stores.config.scan(&prefix).await? {
            retained.extend(serde_json::from_str::<MemberKey>(&key).ok());
        }
        for key in &retained {
            if contents.include_member(key) && self.may_exist(key).await? {
                return reason(key, "retained");
            }
        }
        Ok(None)
    }

    /// Returns the members that other sets have in a container, except those that would go with their owners anyway.
    async fn survivors_of_other_sets(
        self,
        contents: &Contents<'_>,
    ) -> Result<Vec<MemberKey>, Fault> {
        let api: Api<ObjectSet> = Api::all(self.kinds.client.clone());
        let mut survivors = Vec::new();
        let mut next = Some(ListParams::default().limit(100));
        while let Some(params) = next {
            let page = api
                .list(&params)
                .await
                .map_err(|error| fault_of("the ObjectSets", false, &error))?;
            next = objects::next_page(params, &page.metadata);
            for ObjectSet { spec, status, .. } in page {
                let owner = &spec.owner;
                if spec.configurator.uid == self.run.configurator().uid
                    && self.run.members().iter().any(|own| own.uid == owner.uid)
                {
                    continue;
                }
                let (group, _) = owner.api_version.split_once('/').unwrap_or_default();
                let is_ending = contents.include((group, &owner.kind), &owner.namespace)
                    || status.is_some_and(|status| status.state == "Deleting");
                // A policy that the owner's field decides may be `KeepVolumes`.
                let keeps_volumes = !matches!(&*spec.termination_policy, "Delete" | "WipeOut");
                let keeps_all = !is_ending || spec.termination_policy == "DoNotTerminate";
                for member in &spec.members {
                    let key = member.key();
                    if contents.include_member(&key)
                        && (keeps_all
                            || member.on_delete != OnDeleteSpec::WithOwner
                            || keeps_volumes && key.is_volume())
                    {
                        survivors.push(key);
                    }
                }
            }
        }
        Ok(survivors)
    }

    /// Returns false only if the API shows that the member is gone or going.
    async fn may_exist(self, key: &MemberKey) -> Result<bool, Fault> {
        let (group, kind) = key.group_kind();
        self.kinds.forget(group, kind);
        let Some(kind) = self.kinds.preferred(key).await? else {
            return Ok(key.partition().is_some());
        };
        match objects::get_metadata(&kind.api(self.client, key.namespace()), key.name()).await {
            Ok(found) => Ok(found.is_some_and(|found| found.deletion_timestamp.is_none())),
            Err(kube::Error::Api(status)) if status.code == 403 => Ok(true),
            Err(error) => Err(fault_of(&key.to_string(), false, &error)),
        }
    }
}

impl SetRun<'_> {
    /// Makes the next plan release a container instead of deleting it. Returns a fault if the set wanted to recreate the container.
    pub(super) fn keep_container(
        self,
        set: &mut LiveSet,
        key: &MemberKey,
        reason: String,
    ) -> Option<Fault> {
        if set.survivors.as_ref()?.desired.contains(key) {
            return Some(invalid(format!(
                "{reason}; revert the change of its immutable field"
            )));
        }
        set.members.get_mut(key).member.as_mut()?.facts.on_delete = OnDelete::Retain;
        match self.journal {
            Some(journal) => journal.note(reason),
            None => {
                let subject = self.subject(self.run.members().first()?);
                self.publisher
                    .publish(HostEvent::warning(subject, "ContainerKept", reason).distinct());
            }
        }
        None
    }
}
