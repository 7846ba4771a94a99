//! Answers a handler's reads of the members of its object's set.

use std::collections::{HashMap, HashSet};

use configurator_cluster::objects::{items, text};
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::field_manager::finalizer_of;
use configurator_core::graph::entry::OnExisting;
use configurator_core::graph::member::{Inventory, MemberKey};
use configurator_core::graph::members::Members;
use configurator_core::graph::plan::accepts;
use configurator_core::machine::action::Role;
use configurator_core::plan::{Plan, PlannedAction};
use configurator_core::request::SinkName;
use configurator_core::result::{RequestResult, ResultEntry};
use configurator_core::rounds::member_of;
use configurator_core::run::member_reads::Targets;
use configurator_core::run::{Run, RunMember, SetRequest};
use configurator_tasks::clock::SharedClock;
use serde_json::Value;

use super::abandonment::reason_of;
use super::actions::{MemberActions, object_in};
use super::compile::compile_set;
use super::context::SetContext;
use super::digests::Digests;
use super::faults::invalid;
use super::inventory::LoadError;
use super::live::LiveSet;
use super::member_cache::CachedMembers;
use super::owner::inventory_owner;
use super::registry::Sets;
use super::requests::MemberRequests;
use super::storage::SetStorage;

/// A plan with the results of its reads of members.
pub(crate) struct AnsweredReads {
    pub(crate) plan: Plan,
    /// Each entry that the plan reads, and its member.
    pub(crate) found: Vec<(String, Option<MemberKey>)>,
    pub(crate) has_inventory: bool,
}

/// An entry whose object exists, although the handler's read of its member has not shown it.
pub(crate) struct MissedMember {
    pub(crate) entry: String,
    pub(crate) key: MemberKey,
    /// The entries of the returned set whose reads must go by that set.
    pub(crate) targets: Targets,
}

/// What a set knows about the objects of some entries, without its other members.
struct Excerpt {
    set: LiveSet,
    entries: HashMap<String, Candidate>,
}

/// The object that an entry may have.
struct Candidate {
    key: MemberKey,
    on_existing: OnExisting,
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
    pub(super) async fn answer(&self, plan: &Plan) -> Result<Option<AnsweredReads>, Fault> {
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
        let targets = self.run.member_reads().targets.as_deref();
        let excerpt = self.excerpt(owner, &entries, targets).await?;
        let (mut plan, mut found) = (plan.clone(), Vec::new());
        let (mut size, limit) = (0, self.run.configurator().limits.input_size);
        for step in &mut plan.steps {
            let (Some(entry), PlannedAction::Keep(result)) =
                (member_of(&step.request), &mut step.action)
            else {
                continue;
            };
            if let Some(excerpt) = &excerpt {
                result
                    .query_objects
                    .extend(self.read_member(excerpt, entry).await?);
            }
            let candidate = excerpt.as_ref().and_then(|it| it.entries.get(entry));
            let got = candidate.filter(|_| !result.query_objects.is_empty());
            found.push((entry.to_owned(), got.map(|candidate| candidate.key.clone())));
            size += result.size();
            if size > limit {
                return Err(invalid(format!(
                    "the members have more than {limit} bytes; read fewer, or raise limits.inputSize"
                )));
            }
        }
        Ok(Some(AnsweredReads {
            plan,
            found,
            has_inventory: excerpt.is_some_and(|excerpt| excerpt.set.stored.exists()),
        }))
    }

    /// Returns the first entry of a returned set that would accept an object which exists, and which its read has not shown.
    pub(super) async fn find_missed(
        &self,
        request: &SetRequest,
    ) -> Result<Option<MissedMember>, Fault> {
        let reads = self.run.member_reads();
        let doubted = request.set.entries.iter().filter(|entry| {
            reads.lacks(entry) && (reads.has_inventory || entry.on_existing != OnExisting::Refuse)
        });
        let names = Vec::from_iter(doubted.map(|entry| entry.name.as_str()));
        let Some(owner) = self.run.members().first().filter(|_| !names.is_empty()) else {
            return Ok(None);
        };
        let digests = Digests::of(self.sets.key.get().await?, request);
        let listed = inventory_owner(self.run, owner);
        let compiled =
            match compile_set(self.run, &self.sets.kinds, &listed, request, digests).await {
                Ok(compiled) => compiled,
                Err(fault) if fault.kind.is_outage() => return Err(fault),
                // The host refuses the set later.
                Err(_) => return Ok(None),
            };
        let entries = compiled.checked.graph.entries().iter();
        let mut targets = Targets::from_iter(
            entries.map(|entry| (entry.name.clone(), (entry.key.clone(), entry.on_existing))),
        );
        let asked = names.iter().copied().collect();
        let Some(excerpt) = self.excerpt(owner, &asked, Some(&targets)).await? else {
            return Ok(None);
        };
        let mut missed = Vec::new();
        for name in names {
            let Some(Candidate { key, .. }) = excerpt.entries.get(name) else {
                continue;
            };
            if self.read_member(&excerpt, name).await?.is_some() {
                missed.push((name, key.clone()));
            }
        }
        let Some((entry, key)) = missed.first().cloned() else {
            return Ok(None);
        };
        // Any other entry still shows the member that it has, from which the handler may copy a value, unless another entry takes it.
        let others = targets.keys().map(String::as_str);
        let others = others.filter(|name| missed.iter().all(|(it, _)| it != name));
        if let Some(listed) = self.excerpt(owner, &others.collect(), None).await? {
            let taken: HashSet<&MemberKey> = missed.iter().map(|(_, key)| key).collect();
            targets.retain(|name, _| {
                (listed.entries.get(name)).is_none_or(|it| taken.contains(&it.key))
            });
        }
        Ok(Some(MissedMember {
            entry: entry.to_owned(),
            key,
            targets,
        }))
    }

    /// Returns `None` for a damaged inventory that is about to be abandoned. That happens only after the handler has returned.
    async fn excerpt(
        &self,
        owner: &RunMember,
        entries: &HashSet<&str>,
        targets: Option<&Targets>,
    ) -> Result<Option<Excerpt>, Fault> {
        let find = |set: &LiveSet| Excerpt::of(set, entries, targets);
        if let Some(excerpt) = self.sets.peek(&owner.uid, find) {
            return Ok(Some(excerpt));
        }
        if let Some(inventory) = self.sets.idle_inventory(&owner.uid) {
            return Ok(Some(find(&self.storage.reopen(inventory))));
        }
        let named = inventory_owner(self.run, owner);
        if let Some(listed) = Box::pin(self.sets.inventories.peek_listed(&named)).await {
            let found = find(&self.storage.reopen(listed));
            // An earlier holder of the shard may have added a member since the list, so the list proves no absence.
            if found.set.members.len() == entries.len() {
                return Ok(Some(found));
            }
        }
        // One read shows that a new owner has no members. Only the loss of an inventory needs its sequence number.
        if self.is_new(owner) && !self.sets.inventories.exists(&named).await? {
            return Ok(Some(find(&self.storage.unsaved(&named))));
        }
        match Box::pin(self.storage.try_load(&named)).await {
            Ok(set) => Ok(Some(find(&set))),
            Err(LoadError::Damaged(_)) if reason_of(&owner.object.to_value()).is_some() => Ok(None),
            Err(error) => Err(error.into_fault()),
        }
    }

    /// Returns whether an owner shows that it has had no set yet.
    fn is_new(&self, owner: &RunMember) -> bool {
        let configurator = self.run.configurator();
        let finalizer = finalizer_of(&configurator.key);
        configurator.watch.fields.keeps_all()
            && !configurator.has_namespace_sets()
            && !(items(&owner.object.to_value(), "/metadata/finalizers").iter())
                .any(|name| *name == finalizer)
    }

    /// Returns `None` if the entry has no object, or would refuse it.
    async fn read_member(&self, excerpt: &Excerpt, entry: &str) -> Result<Option<Document>, Fault> {
        let (set, Some(candidate)) = (&excerpt.set, excerpt.entries.get(entry)) else {
            return Ok(None);
        };
        let key = &candidate.key;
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
            .and_then(|cache| cache.get((key, &kind), candidate.seen));
        let object = match cached {
            Some(cached) => object_in(&cached),
            None => self.actions.read((key, &kind)).await?,
        };
        let seal = self.sets.key.get().await?;
        let Some(mut object) = object.filter(|object| {
            let on_existing = match set.has_released(key, object, Some(seal)) {
                true => OnExisting::Adopt,
                false => candidate.on_existing,
            };
            let member = set.members.get(key).and_then(|known| known.member.as_ref());
            let owner = set.id.owner_for(object, &set.stored.owner.uid);
            accepts(
                (key, on_existing),
                member,
                (text(object, "/metadata/uid"), &owner),
            )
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

impl Excerpt {
    /// Takes the object of each entry from the `targets` of a returned set, or else from the inventory.
    fn of(set: &LiveSet, names: &HashSet<&str>, targets: Option<&Targets>) -> Self {
        let listed = (set.members.inventory())
            .filter(|(_, member)| member.removed_in.is_none())
            .map(|(key, member)| (&member.facts.entry, key, OnExisting::Refuse));
        let returned = (targets.into_iter().flatten())
            .map(|(name, (key, on_existing))| (name, key, *on_existing));
        let (mut entries, mut inventory) = (HashMap::new(), Inventory::new());
        for (name, key, on_existing) in listed.chain(returned) {
            if !names.contains(name.as_str()) {
                continue;
            }
            let member = set.members.get(key).and_then(|known| known.member.clone());
            inventory.extend(member.map(|member| (key.clone(), member)));
            let candidate = Candidate {
                key: key.clone(),
                on_existing,
                seen: set.seen.get(key).and_then(|seen| seen.version),
            };
            entries.insert(name.clone(), candidate);
        }
        let stored = set.stored.excerpt(inventory.values());
        Self {
            set: LiveSet::new(stored, Members::new(inventory, HashMap::new())),
            entries,
        }
    }
}
