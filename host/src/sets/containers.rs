//! Gathers the facts from which [`decide`] tells whether the host may delete a container, and acts on the verdict.
//!
//! A *container* is a Namespace or a CustomResourceDefinition. A retained member leaves the inventory of its set, so the config store
//! remembers it under `retained/NAMESPACE/GROUP/KIND/NAME`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::{self, text};
use configurator_core::desired::marks;
use configurator_core::fault::Fault;
use configurator_core::graph::containers::{
    Contents, Facts, Hold, Occasion, Survivor, Verdict, confirmation, decide,
};
use configurator_core::graph::data::Holding;
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::member::MemberKey;
use configurator_core::layers::Write;
use configurator_core::records::Family;
use configurator_core::run::Run;
use configurator_core::time::Timestamp;
use configurator_resource::object_set::{ObjectSet, OnDeleteSpec};
use kube::api::{Api, ListParams};
use serde_json::Value;

use super::actions::{ActionOutcome, MemberActions};
use super::contents::ContentsReader;
use super::faults::invalid;
use super::inventory::kept;
use super::kinds::ServedKind;
use super::live::LiveSet;
use super::planning::Goal;
use super::policy::policy_of;
use super::requests::MemberRequests;
use super::states::State;
use super::stores::StoreRequests;
use crate::shards::Permit;

pub(super) const PREFIX: &str = Family::Retained.prefix();

/// The interval at which the host checks a container on hold, because no watch shows its contents.
const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// The interval for a container whose lists the server refuses.
const REFUSED_CHECK_INTERVAL: Duration = Duration::from_mins(10);
/// The number of containers that share one interval. With more, the checks could keep an attempt from ending.
const CHECKS_PER_INTERVAL: usize = 10;

/// Returns the prefix of the config store keys that remember the retained members in a namespace.
fn retained_prefix(namespace: &str) -> String {
    format!("{PREFIX}{namespace}/")
}

/// Returns the config store key that remembers a retained member.
pub(super) fn record_of(key: &MemberKey) -> String {
    let (group, kind) = key.group_kind();
    format!(
        "{}{group}/{kind}/{}",
        retained_prefix(key.partition().unwrap_or(key.namespace())),
        key.name()
    )
}

/// The fate of a set's members in the current attempt.
#[derive(PartialEq)]
pub(super) struct Survivors {
    desired: BTreeSet<MemberKey>,
    retained: Vec<MemberKey>,
    /// The members that the attempt deletes.
    leaving: BTreeSet<MemberKey>,
    policy: TerminationPolicy,
    /// The name of the change, or `None` if the set ends.
    change: Option<String>,
    /// The confirmations on the owner.
    confirmed: Option<String>,
}

/// The members that other sets have in a container.
#[derive(Default)]
struct OtherMembers {
    staying: Vec<MemberKey>,
    /// The members that would go with their owners anyway.
    leaving: BTreeSet<MemberKey>,
}

/// The objects that a container holds.
enum Extent<'a> {
    Namespace(&'a str),
    Kind(&'a str, &'a str),
}

impl Extent<'_> {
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

    /// Returns whether a set has retained an object with this name.
    pub(super) async fn was_retained(self, key: &MemberKey) -> Result<bool, Fault> {
        Ok(self.stores.config.get(&record_of(key)).await?.is_some())
    }

    /// Forgets a retained member that its set is about to take back.
    pub(super) async fn forget_retained(self, key: &MemberKey) -> Result<(), Fault> {
        let writes = [record_of(key), self.left_record(key)].map(Write::Delete);
        (self
            .stores
            .config
            .write(writes.into(), Permit::fences_of(self.permit)))
        .await
    }

    /// Returns the outcome that takes the place of a container's deletion, or `None` if the host may delete it.
    pub(super) async fn check_container(
        self,
        (container, kind): (&MemberKey, &ServedKind),
        survivors: &Survivors,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let live = objects::get_json::<Value>(&kind.api(self.client, ""), container.name()).await;
        let Some(live) = live.map_err(|error| fault_of(&container.to_string(), false, &error))?
        else {
            return Ok(None);
        };
        let extent = match kind.kind.as_str() {
            "Namespace" => Extent::Namespace(container.name()),
            _ => Extent::Kind(text(&live, "/spec/group"), text(&live, "/spec/names/kind")),
        };
        let (occasion, change) = match survivors.change.as_deref() {
            None => (Occasion::Termination(survivors.policy), ""),
            Some(change) if survivors.desired.contains(container) => (Occasion::Recreation, change),
            Some(change) => (Occasion::Prune, change),
        };
        let (owner, value) = (
            owner_in(self.run),
            confirmation(change, text(&live, "/metadata/uid")),
        );
        // Read the other sets first, because a set records a retained member before it drops that member.
        let others = self.members_of_other_sets(&extent).await?;
        let mut facts = Facts {
            is_hurried: (self.run.members().iter())
                .any(|owner| self.surroundings.is_terminating(&owner.key.namespace)),
            occasion,
            is_confirmed: marks::confirms(&owner, &value),
            survivor: self
                .find_survivor(&extent, occasion, survivors, &others)
                .await?,
            contents: Contents::default(),
        };
        if facts.needs_contents() {
            let reader = ContentsReader::new(self, &survivors.leaving | &others.leaving);
            facts.contents = match extent {
                Extent::Namespace(name) => Box::pin(reader.of_namespace(name)).await,
                Extent::Kind(..) => Box::pin(reader.of_definition(&live)).await,
            };
        }
        let reason = |obstacle| format!("{container} is kept, because {obstacle}");
        Ok(Some(match decide(&facts) {
            Verdict::Delete => return Ok(None),
            Verdict::Release(obstacle) => ActionOutcome::Kept(reason(obstacle)),
            Verdict::Hold(obstacle) => {
                // The new annotation must not withdraw the confirmation of a large prune.
                let earlier = marks::confirms(&owner, change).then(|| change.to_owned());
                ActionOutcome::Held(Hold {
                    lacks_permission: !facts.contents.forbidden.is_empty(),
                    reason: reason(obstacle),
                    values: earlier.into_iter().chain([value]).collect(),
                })
            }
            Verdict::Fail(obstacle) => {
                let remedy = match occasion {
                    Occasion::Recreation => "revert the change of its immutable field",
                    Occasion::Prune | Occasion::Termination(_) => {
                        "repair that API, or abandon the set"
                    }
                };
                ActionOutcome::Rejected(invalid(format!("{}; {remedy}", reason(obstacle))))
            }
        }))
    }

    /// Returns the first member of any set that is in a container and must stay.
    async fn find_survivor(
        self,
        extent: &Extent<'_>,
        occasion: Occasion,
        survivors: &Survivors,
        others: &OtherMembers,
    ) -> Result<Option<Survivor>, Fault> {
        for key in &survivors.desired {
            if extent.include_member(key)
                && (occasion != Occasion::Recreation || self.may_exist(key).await?)
            {
                return Ok(Some(Survivor::Desired(key.clone())));
            }
        }
        for key in &others.staying {
            if self.may_exist(key).await? {
                return Ok(Some(Survivor::OfOtherSet(self.if_readable(key).await)));
            }
        }
        let prefixes = match extent {
            Extent::Namespace(name) => vec![retained_prefix(name), retained_prefix(kept::SEGMENT)],
            Extent::Kind(..) => vec![PREFIX.to_owned()],
        };
        let mut retained = survivors.retained.clone();
        for prefix in prefixes {
            for (_, record) in self.stores.config.scan(&prefix).await? {
                match serde_json::from_str::<MemberKey>(&record) {
                    Ok(key) => retained.push(key),
                    Err(_) => retained.extend(kept::members_of(&record)),
                }
            }
        }
        for key in &retained {
            if extent.include_member(key) && self.may_exist(key).await? {
                return Ok(Some(Survivor::Retained(self.if_readable(key).await)));
            }
        }
        Ok(None)
    }

    /// Returns the key if the capabilities cover the member, so that a message may name it.
    async fn if_readable(self, key: &MemberKey) -> Option<MemberKey> {
        let run = self.run;
        let is_readable = match self.kinds.preferred(key).await.ok()? {
            Some(kind) => MemberRequests { run }.get(key, &kind).is_ok(),
            None => StoreRequests { run }
                .check_verbs(key)
                .iter()
                .any(|(_, checked)| checked.is_ok()),
        };
        is_readable.then(|| key.clone())
    }

    async fn members_of_other_sets(self, extent: &Extent<'_>) -> Result<OtherMembers, Fault> {
        let api: Api<ObjectSet> = Api::all(self.kinds.client.clone());
        let mut members = OtherMembers::default();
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
                let namespace = match (group, &*owner.kind) {
                    ("", "Namespace") => &owner.name,
                    _ => &owner.namespace,
                };
                let is_ending = extent.include((group, &owner.kind), namespace)
                    || status.is_some_and(|status| State::of(&status) == Some(State::Deleting));
                // A policy that the owner's field decides may be any.
                let keeps_data = !matches!(
                    super::policy::by_name(&spec.termination_policy),
                    Some(TerminationPolicy::Delete | TerminationPolicy::WipeOut)
                );
                let keeps_all = !is_ending
                    || policy_of(&spec.termination_policy, &Value::Null)
                        == TerminationPolicy::DoNotTerminate;
                for member in &spec.members {
                    let key = member.key();
                    if !extent.include_member(&key) {
                        continue;
                    }
                    if keeps_all
                        || member.on_delete != OnDeleteSpec::WithOwner
                        || keeps_data && Holding::of(&key) != Holding::Nothing
                        || member.removed_in.is_some() && key.is_volume()
                    {
                        members.staying.push(key);
                    } else {
                        members.leaving.insert(key);
                    }
                }
            }
        }
        Ok(members)
    }

    /// Returns false only if the API shows that the member is gone or going.
    pub(super) async fn may_exist(self, key: &MemberKey) -> Result<bool, Fault> {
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

/// Notes what an attempt keeps and deletes, if the set has a container. Any difference from the last attempt ends the holds.
pub(super) fn prepare_containers(run: &Run, set: &mut LiveSet, goal: Goal<'_>) {
    let (policy, entries, change) = match goal {
        Goal::Desired(policy, _, checked, change) => {
            (policy, checked.graph.entries(), Some(change))
        }
        Goal::Empty(policy, _) => (policy, &[][..], None),
    };
    let has_container = set.members.iter().any(|(key, _)| key.is_container());
    let survivors = has_container.then(|| {
        let desired = BTreeSet::from_iter(entries.iter().map(|entry| entry.key.clone()));
        let (mut retained, mut leaving) = (Vec::new(), BTreeSet::new());
        for (key, member) in set.members.inventory() {
            let is_pruned = change.is_some() && !desired.contains(key);
            if set.members.retains(key, member, policy) || is_pruned && key.is_volume() {
                retained.push(key.clone());
            } else if !desired.contains(key) {
                leaving.insert(key.clone());
            }
        }
        Arc::new(Survivors {
            desired,
            retained,
            leaving,
            policy,
            change: change.map(str::to_owned),
            confirmed: marks::annotation(&owner_in(run), marks::CONFIRM_PRUNE).map(str::to_owned),
        })
    });
    if set.survivors != survivors {
        set.members.clear_holds();
        set.survivors = survivors;
    }
}

/// Leaves a container alone until its next check.
pub(super) fn hold_container(set: &mut LiveSet, key: &MemberKey, hold: Hold, now: Timestamp) {
    set.attempts.remove(key);
    set.end_action(key, None);
    let containers = set
        .members
        .iter()
        .filter(|(key, _)| key.is_container())
        .count();
    let interval = match hold.lacks_permission {
        true => REFUSED_CHECK_INTERVAL,
        false => CHECK_INTERVAL,
    };
    let intervals = u32::try_from(containers.div_ceil(CHECKS_PER_INTERVAL)).unwrap_or(1);
    set.members
        .set_hold(key, hold, now.after(interval * intervals));
}

fn owner_in(run: &Run) -> Value {
    run.members()
        .first()
        .map(|owner| owner.object.to_value())
        .unwrap_or_default()
}
