//! Writes a change of one object to the store.
//!
//! The server reads the stored object and computes the new one outside the transaction. The transaction only checks that the object is
//! unchanged, and writes it. If the object has changed, the write starts over. Writers of different objects therefore do not wait for each
//! other's computations.

use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use configurator_store::{Read, StoreError, Transaction, WriteError};
use futures::future::BoxFuture;
use serde_json::{Value, json};

use crate::history::{self, Change, ChangeKind};
use crate::object::{self, EncodedObject, LiveObject, SelectableFields};
use crate::resource::Resource;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::{self, Target};
use crate::{admission, cleanup, keys, stored_metadata};

/// The write to perform on an object.
#[derive(Debug)]
pub(crate) enum WriteAction {
    /// Leaves the object unchanged and writes nothing.
    Keep,
    Put(Value),
    /// Removes the object. The value is its last state.
    Remove(Value),
    /// Removes the object because an update removed its last finalizer. Watchers receive the previous state, and the client receives the
    /// updated one.
    Finish(Value),
}

/// A write that may have to wait for admission.
pub(crate) trait Admit {
    fn admit<'a>(self, live: Option<&'a LiveObject>) -> BoxFuture<'a, Result<WriteAction>>
    where
        Self: 'a;
}

impl Admit for WriteAction {
    fn admit<'a>(self, _: Option<&'a LiveObject>) -> BoxFuture<'a, Result<WriteAction>>
    where
        Self: 'a,
    {
        Box::pin(std::future::ready(Ok(self)))
    }
}

/// The result of a write.
#[derive(Debug)]
pub(crate) struct Outcome {
    /// The object in its stored form.
    pub(crate) object: Bytes,
    pub(crate) created: bool,
    pub(crate) removed: bool,
}

/// The maximum number of attempts for a write that conflicts with concurrent writes.
const MAX_ATTEMPTS: usize = 64;

impl Inner {
    /// Returns the current state of the object.
    pub(crate) fn live(&self, target: &Target) -> Result<Option<LiveObject>> {
        self.store
            .get(target.key().as_bytes())?
            .map(LiveObject::parse)
            .transpose()
    }

    /// Changes one object. Calls `compute` again if another writer changes the object concurrently.
    pub(crate) async fn commit<W: Admit>(
        self: &Arc<Self>,
        target: &Target,
        dry_run: bool,
        mut compute: impl FnMut(Option<&LiveObject>) -> Result<W>,
    ) -> Result<Outcome> {
        for _ in 0..MAX_ATTEMPTS {
            let live = self.live(target)?;
            let mut response_object = None;
            let converted = match &live {
                Some(live) => {
                    self.webhooks
                        .to_served(&target.resource, &live.value)?
                        .map(|value| LiveObject {
                            bytes: live.bytes.clone(),
                            value,
                        })
                }
                None => None,
            };
            let served = converted.as_ref().or(live.as_ref());
            let admitting = compute(served)?.admit(served);
            let (value, remove) = match admitting.await? {
                WriteAction::Keep => {
                    let live =
                        live.ok_or_else(|| Status::not_found(&target.resource, &target.name))?;
                    return Ok(Outcome {
                        object: live.bytes,
                        created: false,
                        removed: false,
                    });
                }
                WriteAction::Put(value) => (value, false),
                WriteAction::Remove(value) => (value, true),
                WriteAction::Finish(value) => {
                    let Some(live) = &live else {
                        return Err(Status::not_found(&target.resource, &target.name));
                    };
                    let revision = object::stored_revision(&live.bytes)
                        .and_then(|revision| revision.parse().ok())
                        .unwrap_or_default();
                    let value =
                        self.webhooks
                            .to_stored(&self.registry(), &target.resource, value)?;
                    response_object = Some(
                        EncodedObject::new(&value, &target.resource.stored_api_version)?
                            .with_revision(revision),
                    );
                    (live.value.clone(), true)
                }
            };
            let value = self
                .webhooks
                .to_stored(&self.registry(), &target.resource, value)?;
            let created = live.is_none();
            let plan = self.plan(target, live, &value, remove)?;
            if dry_run {
                let object = self.store.read(|state| plan.dry_run_write(state))??;
                return Ok(Outcome {
                    object: response_object.unwrap_or(object),
                    created,
                    removed: remove,
                });
            }
            let publisher = Publisher::new(self, target, value, remove);
            match self
                .store
                .write_then(
                    move |tx| plan.run(tx),
                    move |written| publisher.publish(written),
                )
                .await
            {
                Ok(written) => {
                    return Ok(Outcome {
                        object: response_object.unwrap_or_else(|| written.change.object.clone()),
                        created,
                        removed: remove,
                    });
                }
                Err(WriteError::Refused(Refusal::Stale)) => {}
                Err(WriteError::Refused(Refusal::Status(status))) => return Err(*status),
                Err(WriteError::Store(error)) => return Err(error.into()),
            }
        }
        Err(Status::too_many_requests(
            "the object is being changed by too many clients at once; try again",
        ))
    }

    /// Precomputes everything that the transaction needs.
    fn plan(
        &self,
        target: &Target,
        live: Option<LiveObject>,
        value: &Value,
        remove: bool,
    ) -> Result<Plan> {
        let resource = &target.resource;
        let key = target.key();
        let (old, expected) = match live {
            Some(live) => (Some(live.value), Some(live.bytes)),
            None => (None, None),
        };
        // Without conversion, an object does not record the version in which the client wrote it.
        let encoded = EncodedObject::new(value, &resource.stored_api_version)?;
        let old_owners = old.as_ref().map(object::owners).unwrap_or_default();
        let new_owners = if remove {
            Vec::new()
        } else {
            object::owners(value)
        };
        let old_claims = old
            .as_ref()
            .map(|old| admission::claims(resource, old))
            .unwrap_or_default();
        let new_claims = if remove {
            Vec::new()
        } else {
            admission::claims(resource, value)
        };
        let is_new_owner =
            |owner: &object::OwnerReference| old_owners.iter().all(|old| old.uid != owner.uid);
        let registry = self.registry();
        let added_owners: Vec<_> = new_owners
            .iter()
            .filter(|owner| is_new_owner(owner))
            .cloned()
            .collect();
        let owner_keys = added_owners
            .iter()
            .map(|owner| {
                let resource = registry.by_kind(&owner.api_version, &owner.kind)?;
                let namespace = if resource.namespaced {
                    target.namespace.as_str()
                } else {
                    ""
                };
                Some((
                    keys::object(&resource.storage, namespace, &owner.name),
                    owner.uid.clone(),
                ))
            })
            .collect();
        let mut tasks = Vec::new();
        if !remove {
            tasks.extend(cleanup::tasks_for(resource, &key, value));
        }
        if self.options.namespace_defaults {
            tasks.extend(cleanup::defaults_task_for(target, old.is_none(), remove));
        }
        let selectable = SelectableFields::of(value, resource);
        let before = old.as_ref().map(|old| SelectableFields::of(old, resource));
        let previous_object = match (&old, &before) {
            (Some(old), Some(before)) if !remove && *before != selectable => {
                Some(EncodedObject::new(old, &resource.stored_api_version)?)
            }
            _ => None,
        };
        Ok(Plan {
            before,
            previous_object,
            selectable,
            index_add: added_owners
                .iter()
                .map(|owner| keys::dependent(&owner.uid, &key))
                .collect(),
            index_remove: old_owners
                .iter()
                .filter(|old| new_owners.iter().all(|owner| owner.uid != old.uid))
                .map(|owner| keys::dependent(&owner.uid, &key))
                .collect(),
            claims_add: new_claims
                .iter()
                .filter(|claim| old_claims.iter().all(|old| old.key != claim.key))
                .cloned()
                .collect(),
            claims_remove: old_claims
                .into_iter()
                .filter(|claim| new_claims.iter().all(|new| new.key != claim.key))
                .collect(),
            owner_keys,
            waiting_owners: if remove {
                target::owner_keys(&registry, &target.namespace, &old_owners)
            } else {
                Vec::new()
            },
            uid: object::uid(value).to_owned(),
            target: target.clone(),
            key,
            expected,
            encoded,
            remove,
            tasks,
        })
    }
}

/// A change that the server has written to the store.
struct StoredChange {
    change: Arc<Change>,
    has_tasks: bool,
}

/// Publishes a change once it is durable. The store runs publishers in revision order.
struct Publisher {
    server: Arc<Inner>,
    /// The new CRD, if the change wrote one.
    definition: Option<Value>,
}

impl Publisher {
    fn new(server: &Arc<Inner>, target: &Target, value: Value, remove: bool) -> Self {
        let is_definition = &*target.resource.storage == crate::crd::STORAGE;
        Self {
            server: Arc::clone(server),
            definition: (is_definition && !remove).then_some(value),
        }
    }

    fn publish(self, written: &StoredChange) {
        let change = &written.change;
        // Update the registry first, so that any client that sees the CRD can use it.
        if &*change.storage == crate::crd::STORAGE {
            self.server
                .change_registry(|registry| match &self.definition {
                    Some(definition) => registry.with_definition(definition),
                    None => registry.without_definition(&change.name),
                });
        }
        let too_many_events = change.kind == ChangeKind::Added
            && &*change.storage == crate::event::STORAGE
            && self.server.events.add(&change.name, &change.namespace);
        self.server.history.publish(Arc::clone(change));
        if written.has_tasks || too_many_events {
            self.server.collector.notify_one();
        }
    }
}

/// The reason why a transaction did not commit.
#[derive(Debug)]
enum Refusal {
    /// The object has changed since the server read it.
    Stale,
    Status(Box<Status>),
}

impl From<StoreError> for Refusal {
    fn from(error: StoreError) -> Self {
        Self::Status(Box::new(error.into()))
    }
}

impl From<Status> for Refusal {
    fn from(status: Status) -> Self {
        Self::Status(Box::new(status))
    }
}

/// The transaction of one change, ready to run.
struct Plan {
    target: Target,
    key: String,
    expected: Option<Bytes>,
    encoded: EncodedObject,
    remove: bool,
    uid: String,
    selectable: SelectableFields,
    before: Option<SelectableFields>,
    previous_object: Option<EncodedObject>,
    index_add: Vec<String>,
    index_remove: Vec<String>,
    claims_add: Vec<admission::Claim>,
    claims_remove: Vec<admission::Claim>,
    /// The expected keys and uids of the added owners. `None` for an owner whose kind the API does not serve.
    owner_keys: Vec<Option<(String, String)>>,
    /// The owners of a removed object. Any of them may be waiting for its removal.
    waiting_owners: Vec<String>,
    tasks: Vec<String>,
}

impl Plan {
    /// Performs a dry run. Returns the object as the server would store it.
    fn dry_run_write(&self, state: &dyn Read) -> Result<Bytes> {
        self.check(state)?;
        Ok(match &self.expected {
            Some(live) => {
                let revision =
                    object::stored_revision(live).and_then(|revision| revision.parse().ok());
                self.encoded.with_revision(revision.unwrap_or(0))
            }
            None => self.encoded.without_revision(),
        })
    }

    /// Runs the checks that depend on other objects in the store.
    fn check(&self, state: &dyn Read) -> Result<()> {
        let resource = &self.target.resource;
        if self.expected.is_none() && resource.namespaced {
            let namespace =
                state.get(keys::object("/namespaces", "", &self.target.namespace).as_bytes())?;
            match namespace {
                None => return Err(Status::namespace_not_found(&self.target.namespace)),
                Some(bytes) if stored_metadata::is_terminating(&bytes) => {
                    return Err(namespace_terminating(
                        resource,
                        &self.target.name,
                        &self.target.namespace,
                    ));
                }
                Some(_) => {}
            }
        }
        for claim in &self.claims_add {
            if let Some(holder) = state.get(claim.key.as_bytes())?
                && holder != self.key.as_bytes()
            {
                return Err(claim.refusal(resource, &self.target.name));
            }
        }
        Ok(())
    }

    fn run(self, tx: &mut Transaction<'_>) -> Result<StoredChange, Refusal> {
        if tx.get(self.key.as_bytes())? != self.expected {
            return Err(Refusal::Stale);
        }
        self.check(tx)?;
        let tasks = self.all_tasks(tx)?;
        for key in self.index_remove {
            tx.delete(key);
        }
        for key in self.index_add {
            tx.put(key, Bytes::new());
        }
        for claim in self.claims_remove {
            tx.delete(claim.key);
        }
        for claim in self.claims_add {
            tx.put(claim.key, self.key.clone());
        }
        let has_tasks = !tasks.is_empty();
        for task in &tasks {
            cleanup::put(tx, task);
        }
        let kind = match (&self.expected, self.remove) {
            (_, true) => ChangeKind::Deleted,
            (Some(_), false) => ChangeKind::Modified,
            (None, false) => ChangeKind::Added,
        };
        let (line, object) =
            history::line_and_object(kind, &self.encoded.with_revision(tx.revision()));
        if self.remove {
            tx.delete(self.key);
        } else {
            tx.put(self.key, object.clone());
        }
        let change = Arc::new(Change {
            kind,
            storage: Arc::clone(&self.target.resource.storage),
            namespace: self.target.namespace,
            name: self.target.name,
            revision: tx.revision(),
            object,
            selectable: self.selectable,
            before: self.before,
            previous_object: self
                .previous_object
                .map(|previous_object| previous_object.with_revision(tx.revision())),
            line,
        });
        Ok(StoredChange { change, has_tasks })
    }

    /// Returns the garbage collector's cleanup tasks for this change.
    fn all_tasks(&self, tx: &Transaction<'_>) -> Result<Vec<String>, StoreError> {
        let mut tasks = self.tasks.clone();
        if !self.owner_keys.is_empty() {
            let mut has_absent_owner = false;
            for (key, uid) in self.owner_keys.iter().flatten() {
                has_absent_owner |= !tx
                    .get(key.as_bytes())?
                    .is_some_and(|owner| stored_metadata::has_uid(&owner, uid));
            }
            // The API may serve an owner's kind later. Queue the task only if the API serves the kinds of all added owners.
            if has_absent_owner && self.owner_keys.iter().all(Option::is_some) {
                tasks.push(cleanup::absent_owner_task(&self.key));
            }
        }
        if !self.remove {
            return Ok(tasks);
        }
        let mut has_dependents = false;
        tx.scan(
            keys::dependents_prefix(&self.uid).as_bytes(),
            None,
            &mut |_, _| {
                has_dependents = true;
                ControlFlow::Break(())
            },
        )?;
        if has_dependents {
            tasks.push(cleanup::dependents_task(&self.uid));
        }
        for owner in &self.waiting_owners {
            if tx
                .get(owner.as_bytes())?
                .is_some_and(|owner| stored_metadata::is_terminating(&owner))
            {
                tasks.push(cleanup::foreground_task(owner));
            }
        }
        let resource = &self.target.resource;
        if resource.namespaced {
            let namespace = keys::object("/namespaces", "", &self.target.namespace);
            if tx
                .get(namespace.as_bytes())?
                .is_some_and(|namespace| stored_metadata::is_terminating(&namespace))
            {
                tasks.push(cleanup::namespace_task(&self.target.namespace));
            }
        }
        if resource.custom.is_some() {
            let name = resource.qualified();
            let definition = keys::object(crate::crd::STORAGE, "", &name);
            if tx
                .get(definition.as_bytes())?
                .is_some_and(|definition| stored_metadata::is_terminating(&definition))
            {
                tasks.push(cleanup::definition_task(&name));
            }
        }
        Ok(tasks)
    }
}

/// Returns the error for creating an object in a terminating namespace.
fn namespace_terminating(resource: &Resource, name: &str, namespace: &str) -> Status {
    let reason = format!(
        "unable to create new content in namespace {namespace} because it is being terminated"
    );
    let mut status = Status::forbidden(resource, name, &reason);
    if let Some(details) = &mut status.details {
        let cause = json!({"reason": "NamespaceTerminating", "message": format!("namespace {namespace} is being terminated"), "field": "metadata.namespace"});
        object::set_field(details, "causes", Some(json!([cause])));
    }
    status
}
