//! Answers a handler's reads of the members of its object's set.

use std::collections::{HashMap, HashSet};

use configurator_core::desired::marks::SetId;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::MemberOwner;
use configurator_core::machine::action::Role;
use configurator_core::plan::{Plan, PlannedAction};
use configurator_core::request::SinkName;
use configurator_core::result::{RequestResult, ResultEntry};
use configurator_core::rounds::member_of;
use configurator_core::run::{Run, RunMember};
use serde_json::Value;

use super::abandonment::reason_of;
use super::actions::{MemberActions, object_in};
use super::context::SetContext;
use super::faults::invalid;
use super::inventory::LoadError;
use super::inventory::kept::is_unmarked;
use super::live::LiveSet;
use super::member_cache::CachedMembers;
use super::owner::inventory_owner;
use super::registry::Sets;
use super::requests::MemberRequests;
use super::storage::SetStorage;
use crate::clock::SharedClock;
use crate::objects::text;

/// A member as the inventory lists it.
struct ListedMember {
    set: SetId,
    key: MemberKey,
    uid: Option<String>,
    /// True if an earlier Configurator has kept the member, and the set has yet to take it back or to adopt its replacement.
    is_kept: bool,
    /// The newest version that the set has seen.
    seen: Option<u64>,
}

/// The reader of members on behalf of handlers.
pub(super) struct MemberReader<'a> {
    run: &'a Run,
    sets: &'a Sets,
    clock: &'a SharedClock,
    storage: SetStorage<'a>,
    actions: MemberActions<'a>,
    cached: CachedMembers<'a>,
}

impl<'a> MemberReader<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            sets: context.sets,
            clock: context.clock,
            storage: SetStorage::new(context),
            actions: MemberActions::new(context),
            cached: CachedMembers::new(context),
        }
    }

    /// Returns the plan with the results of its reads of members, or `None` if it has no such read.
    pub(super) async fn answer(&self, plan: &Plan) -> Result<Option<Plan>, Fault> {
        let entries: HashSet<&str> = plan
            .steps
            .iter()
            .filter_map(|step| member_of(&step.request))
            .collect();
        let Some(owner) = self.run.members().first().filter(|_| !entries.is_empty()) else {
            return Ok(None);
        };
        // A node of a machine names the objects that it waits for.
        if self.run.role() != Some(Role::Node) {
            self.sets.report_every_change();
            if !self.sets.contains(&owner.uid) {
                // This registers the owner, so that its set subscribes before the first read.
                self.sets.take(&owner.key, &owner.uid);
            }
        }
        let members = match self.sets.peek(&owner.uid, |set| find(set, &entries)) {
            Some(members) => members,
            None => match Box::pin(self.find_stored(owner, &entries)).await {
                // The host abandons a set only after the handler has returned, so a damaged inventory must not stop the handler.
                Err(LoadError::Damaged(_)) if reason_of(&owner.object.to_value()).is_some() => {
                    HashMap::new()
                }
                found => found.map_err(LoadError::into_fault)?,
            },
        };
        let mut plan = plan.clone();
        let (mut size, limit) = (0, self.run.configurator().limits.input_size);
        for step in &mut plan.steps {
            let member = member_of(&step.request).and_then(|entry| members.get(entry));
            if let (Some(member), PlannedAction::Keep(result)) = (member, &mut step.action) {
                result.query_objects.extend(self.read_member(member).await?);
                size += result.size();
                if size > limit {
                    return Err(invalid(format!(
                        "the members have more than {limit} bytes; read fewer, or raise limits.inputSize"
                    )));
                }
            }
        }
        Ok(Some(plan))
    }

    /// Returns the members of these entries in a set that is not in memory as a whole.
    async fn find_stored(
        &self,
        owner: &RunMember,
        entries: &HashSet<&str>,
    ) -> Result<HashMap<String, ListedMember>, LoadError> {
        if let Some(inventory) = self.sets.idle_inventory(&owner.uid) {
            return Ok(find(&self.storage.reopen(inventory), entries));
        }
        let owner = inventory_owner(self.run, owner);
        if let Some(listed) = self.sets.inventories.peek_listed(&owner).await {
            let found = find(&self.storage.reopen(listed), entries);
            // An earlier holder of the shard may have added a member since the list, so the list proves no absence.
            if found.len() == entries.len() {
                return Ok(found);
            }
        }
        Ok(find(&*self.storage.try_load(&owner).await?, entries))
    }

    /// Returns `None` if the member is absent, or if a foreign object has its name.
    async fn read_member(&self, member: &ListedMember) -> Result<Option<Document>, Fault> {
        let key = &member.key;
        if key.partition().is_some() {
            return Err(invalid(format!(
                "{key} is not a Kubernetes object; read it from its store"
            )));
        }
        let Some(kind) = self.sets.kinds.preferred(key).await? else {
            return Ok(None);
        };
        // The capabilities also apply to an answer from the cache.
        MemberRequests { run: self.run }.get(key, &kind)?;
        let cached = self
            .sets
            .cache
            .as_ref()
            .and_then(|cache| cache.get((key, &kind), member.seen));
        let object = match cached {
            Some(cached) => object_in(&cached),
            None => self.actions.read((key, &kind)).await?,
        };
        let releaser = MemberRequests { run: self.run }.releaser();
        let Some(mut object) = object.filter(|object| {
            member.uid.as_deref() == Some(text(object, "/metadata/uid"))
                || matches!(member.set.owner_of(object), MemberOwner::ThisSet { .. })
                || releaser.is_some_and(|set| {
                    set.has_released(object)
                        || member.is_kept
                            && member.set.owner_for(object, set.owner) == MemberOwner::Unowned
                })
        }) else {
            return Ok(None);
        };
        if let Some(serde_json::Value::Object(metadata)) = object.get_mut("metadata") {
            metadata.remove("managedFields");
        }
        Document::of(&object)
            .map(Some)
            .map_err(|error| invalid(error.to_string()))
    }

    /// Reads the members for the next handler. Omits the values of secrets.
    pub(super) async fn results(&self, set: &LiveSet) -> Result<Vec<(String, ResultEntry)>, Fault> {
        let actions = self.actions;
        let Some(desired) = &set.desired else {
            return Ok(Vec::new());
        };
        let mut results = Vec::new();
        for (entry, key, kind) in desired.members() {
            let created = self.clock.now();
            let (sink, object) = match (key, kind) {
                (MemberKey::Kubernetes { .. }, None) => continue,
                (MemberKey::Kubernetes { .. }, Some(kind)) => {
                    let object = match self.cached.get(set, (key, kind)) {
                        Some(cached) => Some(cached.to_value()),
                        None => actions.read((key, kind)).await?,
                    };
                    (SinkName::Kubernetes, object)
                }
                (MemberKey::Config { .. }, _) => (SinkName::Configstore, actions.value(key).await?),
                (MemberKey::Secret { .. }, _) => {
                    let mut secret = actions.value(key).await?;
                    if let Some(Value::Object(fields)) = &mut secret {
                        fields.remove("value");
                    }
                    (SinkName::Secretstore, secret)
                }
            };
            let document = object.map(|object| Document::of(&object));
            let document = document
                .transpose()
                .map_err(|error| invalid(error.to_string()))?;
            let result = RequestResult {
                request_name: entry.name.clone(),
                sink,
                is_declarative: false,
                query_objects: document.into_iter().collect(),
                created,
                finished: Some(self.clock.now()),
                error: None,
                http_response: None,
            };
            results.push((entry.name.clone(), ResultEntry::One(result)));
        }
        Ok(results)
    }
}

/// Returns the current members of these entries.
fn find(set: &LiveSet, entries: &HashSet<&str>) -> HashMap<String, ListedMember> {
    let mut found = HashMap::new();
    for (key, member) in set.members.inventory() {
        if member.removed_in.is_none() && entries.contains(member.facts.entry.as_str()) {
            let listed = ListedMember {
                set: set.id.clone(),
                key: key.clone(),
                uid: member.uid.clone(),
                is_kept: is_unmarked(Some(member)),
                seen: set.seen.get(key).and_then(|seen| seen.version),
            };
            found.insert(member.facts.entry.clone(), listed);
        }
    }
    found
}
