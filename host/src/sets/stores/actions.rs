//! Executes the actions of members that are in a store.
//!
//! Such a *member* is a key or secret that belongs to a desired set. Its *mark* is a config store key that names the set.

use std::fmt::Display;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::desired::Content;
use configurator_core::desired::store_mark::StoreMark;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::MemberKey;
use configurator_core::request::{ConfigOperation, ConfigVerb};
use configurator_sinks::configstore::Companion;
use serde_json::{Value, json};

use super::{StoreRequests, StoredMark, if_found};
use crate::sets::actions::{ActionOutcome, Entry, MemberActions, PreparedAction, PreparedStep};
use crate::sets::snapshot::ReadSource;
use crate::shards::Permit;

/// A member that the host wrote.
struct WrittenMember {
    /// The store's response.
    value: Value,
    is_changed: bool,
}

impl MemberActions<'_> {
    /// Executes an action for a member in a store. If the member has changed since the last read, reads it instead.
    pub(in crate::sets) async fn attempt_in_store(
        self,
        prepared: &PreparedAction,
    ) -> Result<ActionOutcome, Fault> {
        if let PreparedStep::Delete { farewell, .. } = &prepared.step
            && let Some(kept) = self.check_key(&prepared.key, farewell.as_deref()).await?
        {
            return Ok(kept);
        }
        let fences = Permit::fences_of(self.permit);
        let Some(mut stored) = self.stores.locate_mark(&prepared.key).await? else {
            return without_partition(prepared);
        };
        self.stores.last_reads.forget(&stored);
        let skips_reads = self.can_create_unread(prepared, &stored);
        if !skips_reads {
            self.stores
                .read_mark(&prepared.key, &mut stored, fences)
                .await?;
        }
        let outcome = match &prepared.step {
            PreparedStep::Observe => Ok(None),
            PreparedStep::Create(_)
                if !skips_reads
                    && (stored.get().is_some() || self.value(&prepared.key).await?.is_some()) =>
            {
                Ok(None)
            }
            PreparedStep::Create(entry) => self.create(prepared, entry, &mut stored).await,
            PreparedStep::Update { uid, .. } | PreparedStep::Delete { uid, .. }
                if stored.get().map_or("", |mark| &mark.nonce) != uid =>
            {
                Ok(None)
            }
            PreparedStep::Update {
                entry, is_drift, ..
            } => {
                self.update(&prepared.key, entry, *is_drift, &mut stored)
                    .await
            }
            PreparedStep::Delete {
                is_marked_for_pruning,
                ..
            } => {
                let is_pruning = stored.get().is_some_and(|mark| mark.pruning.is_some());
                match *is_marked_for_pruning == is_pruning {
                    true => self.delete(&prepared.key, &mut stored).await,
                    false => Ok(None),
                }
            }
            PreparedStep::Mark(version) => {
                let mark = stored.get().map(|mark| StoreMark {
                    pruning: Some(*version),
                    ..mark.clone()
                });
                self.replace_mark(&mut stored, mark).await
            }
            PreparedStep::Release(_) => self.replace_mark(&mut stored, None).await,
        };
        match outcome {
            Ok(Some(outcome)) => return Ok(outcome),
            Ok(None) => {}
            // Another writer has changed the member meanwhile.
            Err(fault) if fault.kind == FaultKind::ResourceConflict => {
                self.stores
                    .read_mark(&prepared.key, &mut stored, fences)
                    .await?;
            }
            Err(fault) => return Err(fault),
        }
        self.observe_in_store(prepared, stored).await
    }

    /// Returns whether an action may create a secret without reading it and its mark first. Both writes are conditional. If the name is
    /// taken, the host must withdraw its mark even after a crash. That needs an unconfirmed member, and a value that no other secret has.
    fn can_create_unread(self, prepared: &PreparedAction, stored: &StoredMark) -> bool {
        let PreparedStep::Create(entry) = &prepared.step else {
            return false;
        };
        let content = entry.declared().map(|declared| &declared.content);
        matches!(content, Some(Content::Secret(secret)) if secret.value.is_none())
            && prepared.unconfirmed.is_some()
            && self
                .stores
                .seems_absent(&stored.partition.secret(prepared.key.name()))
    }

    /// Reads a member whose mark the caller has already read.
    async fn observe_in_store(
        self,
        prepared: &PreparedAction,
        mut stored: StoredMark,
    ) -> Result<ActionOutcome, Fault> {
        let key = &prepared.key;
        let value = self.value(key).await?;
        if let (MemberKey::Secret { .. }, Some(value), Some(mark)) = (key, &value, stored.get())
            && prepared.unconfirmed.as_ref() == Some(&mark.nonce)
            && self.stores.digest(&stored, value).await? != mark.value
        {
            // Another writer created the secret after this host wrote the mark, but before this host could create the secret.
            self.put_mark(&mut stored, None).await?;
        }
        let is_unmarked =
            matches!(key, MemberKey::Secret { .. }) && value.is_some() && stored.get().is_none();
        let mut object = self.stores.object(key, &stored, value).await?;
        if let Some(object) = object.as_mut().filter(|_| is_unmarked)
            && self.has_left(key).await?
        {
            configurator_core::desired::released::add(object, "");
        }
        Ok(ActionOutcome::Observed(
            object.map(Box::new),
            ReadSource::Read,
        ))
    }

    /// Reads the value of a member, in the format of the store's response. Returns `None` if it has no value.
    pub(in crate::sets) async fn value(self, key: &MemberKey) -> Result<Option<Value>, Fault> {
        let operation = StoreRequests { run: self.run }.get(key)?;
        let response = if_found(self.request(key, &operation, Companion::default()).await)?;
        let document = response.and_then(|response| response.query_objects.into_iter().next());
        Ok(document.map(|document| document.to_value()))
    }

    /// Creates a member. Fails with a conflict if it already exists.
    async fn create(
        self,
        prepared: &PreparedAction,
        entry: &Entry,
        stored: &mut StoredMark,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let key = &prepared.key;
        let written = self.write_member(key, entry, stored, None).await?;
        self.written_outcome(key, stored, written.value)
            .await
            .map(Some)
    }

    async fn update(
        self,
        key: &MemberKey,
        entry: &Entry,
        is_drift: bool,
        stored: &mut StoredMark,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let before = self.value(key).await?;
        let written = self.write_member(key, entry, stored, before).await?;
        let outcome = self.written_outcome(key, stored, written.value).await?;
        Ok(Some(match outcome {
            ActionOutcome::Observed(Some(object), _) if is_drift && written.is_changed => {
                ActionOutcome::Repaired(object, None)
            }
            outcome => outcome,
        }))
    }

    async fn written_outcome(
        self,
        key: &MemberKey,
        stored: &StoredMark,
        value: Value,
    ) -> Result<ActionOutcome, Fault> {
        let object = self.stores.object(key, stored, Some(value)).await?;
        Ok(ActionOutcome::Observed(
            object.map(Box::new),
            ReadSource::Write,
        ))
    }

    /// Writes a member and its mark. `before` is the current value in the store.
    async fn write_member(
        self,
        key: &MemberKey,
        entry: &Entry,
        stored: &mut StoredMark,
        before: Option<Value>,
    ) -> Result<WrittenMember, Fault> {
        match entry.declared().map(|declared| &declared.content) {
            Some(Content::Config(content)) => {
                self.write_config((key, &content.write), entry, stored, before)
                    .await
            }
            Some(Content::Secret(content)) => {
                let value = content.value.clone();
                self.write_secret((key, value), entry, stored, before).await
            }
            Some(Content::Kubernetes(_)) | None => {
                let message = format!("{key}: the set has no such entry");
                Err(Fault::new(FaultKind::ResourceGeneric, message))
            }
        }
    }

    fn mark_of(self, entry: &Entry, value: String) -> StoreMark {
        StoreMark {
            set: entry.set.to_string(),
            object_set: entry.object_set.to_string(),
            nonce: entry.nonce.clone(),
            digest: entry.digest.clone(),
            value,
            pruning: None,
        }
    }

    async fn write_config(
        self,
        (key, write): (&MemberKey, &ConfigOperation),
        entry: &Entry,
        stored: &mut StoredMark,
        before: Option<Value>,
    ) -> Result<WrittenMember, Fault> {
        let uid = match write {
            ConfigOperation::Resource(resource) => resource.uid.clone().map(Value::String),
            _ => None,
        };
        let uid = uid.or_else(|| before.as_ref()?.get("uid").cloned());
        let value = json!({"uid": uid, "value": write.value()});
        let mark = self.mark_of(entry, self.stores.digest(stored, &value).await?);
        let is_new = stored.get().is_none() && before.is_none();
        let verb = match is_new {
            true => ConfigVerb::Create,
            false => ConfigVerb::Update,
        };
        let requests = StoreRequests { run: self.run };
        let operation = requests.write_config(key, write.clone(), verb)?;
        let companion = Companion {
            conditions: vec![stored.is_unchanged()],
            writes: vec![stored.write(Some(&mark))],
            needs_change: is_new,
        };
        let written = self.write_value(key, &operation, companion).await?;
        stored.set(Some(mark));
        Ok(written)
    }

    async fn write_secret(
        self,
        (key, declared): (&MemberKey, Option<Document>),
        entry: &Entry,
        stored: &mut StoredMark,
        before: Option<Value>,
    ) -> Result<WrittenMember, Fault> {
        let requests = StoreRequests { run: self.run };
        let current = before.as_ref().and_then(|before| before.get("value"));
        let value = match (declared, current) {
            (Some(declared), _) => declared,
            (None, Some(current)) => document(current)?,
            (None, None) => self.stores.generator.generate(key.name())?,
        };
        let digest = self.stores.digest(stored, &json!({"value": value})).await?;
        let mark = self.mark_of(entry, digest);
        let is_claimed = stored.get().is_some();
        // Write the mark before the value, so that a host can recognize the value after a crash.
        let writes_mark_first = !is_claimed || before.is_none();
        if writes_mark_first {
            self.put_mark(stored, Some(mark.clone())).await?;
        }
        let written = match before {
            Some(before) if before.get("value") == Some(&value.to_value()) => WrittenMember {
                value: before,
                is_changed: false,
            },
            Some(before) => {
                let version = before.get("version").and_then(Value::as_u64);
                let version = version.unwrap_or_default();
                let operation = requests.update_secret(key, value, version)?;
                self.write_value(key, &operation, Companion::default())
                    .await?
            }
            None => {
                let operation = requests.create_secret(key, value)?;
                let written = self
                    .write_value(key, &operation, Companion::default())
                    .await?;
                let digest = self.stores.digest(stored, &written.value).await?;
                if !written.is_changed && digest != mark.value {
                    if !is_claimed {
                        self.put_mark(stored, None).await?;
                    }
                    return Err(conflict(key));
                }
                written
            }
        };
        if !writes_mark_first {
            self.put_mark(stored, Some(mark)).await?;
        }
        Ok(written)
    }

    async fn write_value(
        self,
        key: &MemberKey,
        operation: &AuthorizedOperation,
        companion: Companion,
    ) -> Result<WrittenMember, Fault> {
        let response = self.request(key, operation, companion).await?;
        let value = response.query_objects.into_iter().next();
        Ok(WrittenMember {
            value: value.map(|value| value.to_value()).unwrap_or_default(),
            is_changed: response.changed,
        })
    }

    async fn delete(
        self,
        key: &MemberKey,
        stored: &mut StoredMark,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let operation = StoreRequests { run: self.run }.delete(key)?;
        match key {
            MemberKey::Config { .. } => {
                let companion = Companion {
                    conditions: vec![stored.is_unchanged()],
                    writes: vec![stored.write(None)],
                    needs_change: false,
                };
                self.request(key, &operation, companion).await?;
                stored.set(None);
            }
            MemberKey::Secret { .. } | MemberKey::Kubernetes { .. } => {
                self.request(key, &operation, Companion::default()).await?;
                self.put_mark(stored, None).await?;
            }
        }
        Ok(None)
    }

    /// Replaces or deletes a member's mark. Does nothing if the member has no mark.
    async fn replace_mark(
        self,
        stored: &mut StoredMark,
        mark: Option<StoreMark>,
    ) -> Result<Option<ActionOutcome>, Fault> {
        if stored.get().is_some() {
            self.put_mark(stored, mark).await?;
        }
        Ok(None)
    }

    /// Writes or deletes a mark.
    ///
    /// # Errors
    /// Fails with [`FaultKind::ResourceConflict`] if the mark has changed since the host read it.
    async fn put_mark(self, stored: &mut StoredMark, mark: Option<StoreMark>) -> Result<(), Fault> {
        if let Some(permit) = self.permit {
            permit.ready(None).await;
        }
        let write = stored.write(mark.as_ref());
        let conditions = [stored.is_unchanged()];
        let fences = Permit::fences_of(self.permit);
        let config = &self.stores.config;
        if !config.write_if(vec![write], &conditions, fences).await? {
            return Err(conflict(&stored.key));
        }
        stored.set(mark);
        Ok(())
    }
}

/// Returns the outcome of an action for a member whose partition belongs to a missing namespace.
fn without_partition(prepared: &PreparedAction) -> Result<ActionOutcome, Fault> {
    match &prepared.step {
        PreparedStep::Create(_) | PreparedStep::Update { .. } => Err(Fault::new(
            FaultKind::ResourceNotFound,
            format!("{}: there is no such namespace", prepared.key),
        )),
        _ => Ok(ActionOutcome::Observed(None, ReadSource::Read)),
    }
}

fn conflict(subject: &(impl Display + ?Sized)) -> Fault {
    Fault::new(
        FaultKind::ResourceConflict,
        format!("{subject} was changed by another writer"),
    )
}

fn document(value: &Value) -> Result<Document, Fault> {
    Document::of(value).map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))
}
