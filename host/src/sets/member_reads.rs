//! Answers a handler's reads of the members of its object's set.

use std::collections::{HashMap, HashSet};

use configurator_core::desired::marks::SetId;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::MemberOwner;
use configurator_core::machine::action::Role;
use configurator_core::plan::{Failure, Plan, PlannedAction};
use configurator_core::rounds::member_of;

use super::actions::object_in;
use super::live::LiveSet;
use super::reconcile::{SetRun, invalid};
use super::requests::MemberRequests;
use crate::objects::text;

/// A member as the inventory lists it.
struct ListedMember {
    set: SetId,
    key: MemberKey,
    uid: Option<String>,
    /// The newest version that the set has seen.
    seen: Option<u64>,
}

impl SetRun<'_> {
    /// Returns the plan with the results of its reads of members, or `None` if it has no such read.
    pub(crate) async fn read_members(self, plan: &Plan) -> Result<Option<Plan>, Failure> {
        self.try_read_members(plan).await.map_err(|fault| Failure {
            request_name: "member".to_owned(),
            ..self.failure(fault)
        })
    }

    async fn try_read_members(self, plan: &Plan) -> Result<Option<Plan>, Fault> {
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
                // This registers the owner, so that `load` subscribes it before the first read.
                self.sets.take(&owner.key, &owner.uid);
            }
        }
        let members = match self.sets.peek(&owner.uid, |set| find(set, &entries)) {
            Some(members) => members,
            None => {
                let set = self.load(&self.owner_of(owner)).await?;
                find(&set, &entries)
            }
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

    /// Returns `None` if the member is absent, or if a foreign object has its name.
    async fn read_member(self, member: &ListedMember) -> Result<Option<Document>, Fault> {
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
            None => self.actions().read((key, &kind)).await?,
        };
        let Some(mut object) = object.filter(|object| {
            member.uid.as_deref() == Some(text(object, "/metadata/uid"))
                || matches!(member.set.owner_of(object), MemberOwner::ThisSet { .. })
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
                seen: set.seen.get(key).and_then(|seen| seen.version),
            };
            found.insert(member.facts.entry.clone(), listed);
        }
    }
    found
}
