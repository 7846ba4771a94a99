//! Keeps restored objects out of the queue until `configurator restore` has carried their state over.
//!
//! Each host tracks the held objects of all shards, because the records of an object's previous uid can belong to any shard.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use configurator_cluster::objects;
use configurator_core::content::ContentDigest;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::handler::WatchEvent;
use configurator_core::lifecycle::Occasion;
use configurator_core::request::ObjectRef;
use configurator_core::restore::{self, Claim, Keeps, Verdict};
use configurator_core::run::RunMember;
use configurator_resource::FailureStatus;
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::Worker;
use crate::run::progress::Progress;
use crate::telemetry::redaction::Redacted;
use crate::telemetry::report::RESTORED;
use crate::watching::watched::LazyObject;

#[derive(Default)]
pub(super) struct Holds {
    held: BTreeMap<ObjectRef, Hold>,
    /// The uids of the objects of other shards that may run.
    cleared: HashMap<ObjectRef, String>,
}

struct Hold {
    uid: String,
    /// The report, or `None` if another host makes it or the records are unavailable.
    status: Option<FailureStatus>,
    /// The annotation that the object had when it was held.
    mark: String,
    /// False until the listing in progress shows the object.
    is_listed: bool,
}

impl Holds {
    pub(super) fn contains(&self, key: &ObjectRef) -> bool {
        self.held.contains_key(key)
    }

    pub(super) fn begin_listing(&mut self, scope: &str) {
        self.cleared.retain(|key, _| !is_in(scope, key));
        for (key, hold) in &mut self.held {
            hold.is_listed &= !is_in(scope, key);
        }
    }

    pub(super) fn end_listing(&mut self, scope: &str) {
        self.held
            .retain(|key, hold| hold.is_listed || !is_in(scope, key));
    }

    /// Holds an object without a report, until its records can be read.
    pub(super) fn hold_undecided(&mut self, object: &LazyObject) {
        let hold = self.held.entry(object.key()).or_insert_with(|| Hold {
            uid: object.uid().to_owned(),
            status: None,
            mark: String::new(),
            is_listed: true,
        });
        hold.is_listed = true;
    }

    pub(super) fn on_deleted(&mut self, key: &ObjectRef) {
        self.cleared.remove(key);
        self.held.remove(key);
    }
}

/// Returns whether the watch of a namespace, or of all if `scope` is empty, shows the object.
fn is_in(scope: &str, key: &ObjectRef) -> bool {
    scope.is_empty() || key.namespace == scope
}

impl Worker {
    /// Returns the read that decides whether an object is held, or `None` if it runs. Most objects need no read.
    pub(super) fn examine(
        &self,
        object: &LazyObject,
    ) -> Option<BoxFuture<'static, Result<Verdict, Fault>>> {
        let context = &self.parts.context;
        let (detector, key, uid) = (context.restores.clone()?, object.key(), object.uid());
        if self
            .queue
            .known(&key)
            .is_some_and(|(known, _)| known == uid)
            || self
                .holds
                .cleared
                .get(&key)
                .is_some_and(|known| known == uid)
        {
            return None;
        }
        if self.lost_mark(object).is_some() {
            return Some(Box::pin(std::future::ready(Ok(Verdict::Hold(None)))));
        }
        let signs = detector.signs(object);
        let is_held = self.holds.contains(&key);
        if !is_held && (!detector.may_hold(&key, &signs) || context.origins.get(uid).is_some())
            || signs.claim == Claim::New
        {
            return None;
        }
        let (origins, is_sealed) = (
            context.origins.clone(),
            restore::is_sealed(&self.parts.configurator),
        );
        if self.listing.is_complete() {
            detector.forget_namesakes();
        }
        Some(Box::pin(async move {
            let verdict = detector.verdict(&key, &signs).await?;
            if is_sealed && origins.get(&signs.own.uid).is_some() {
                origins.refresh_key(&detector.key).await?;
            }
            Ok(verdict)
        }))
    }

    /// Returns the annotation that a held object no longer has. `kubectl apply` removes it from an object that kubectl has restored.
    fn lost_mark(&self, object: &LazyObject) -> Option<&str> {
        let hold = self.holds.held.get(&object.key())?;
        let is_lost =
            hold.uid == object.uid() && !hold.mark.is_empty() && self.mark_of(object).is_empty();
        is_lost.then_some(&hold.mark)
    }

    fn mark_of<'a>(&self, object: &'a LazyObject) -> &'a str {
        let restores = self.parts.context.restores.as_ref();
        restores.map_or("", |restores| object.annotation(&restores.marks.annotation))
    }

    /// Puts a lost annotation back, because `configurator restore` and the next host need it. The finalizer was lost with it.
    fn put_mark_back(&mut self, key: ObjectRef, uid: String, mark: String) {
        let context = self.parts.context.clone();
        self.lookups.push(Box::pin(async move {
            let api = objects::api_for(context.client.clone(), &context.resource, &key.namespace);
            let marks = &context.restores.as_ref()?.marks;
            if let Some(finalizer) = &context.finalizer
                && let Err(fault) = finalizer.place(&key, &uid, &Document::null()).await
            {
                tracing::warn!(object = %key, %fault, "cannot put the finalizer back on a restored object; the host retries at its next event");
                return None;
            }
            if let Err(error) = marks.write(&api, &key.name, &uid, &mark).await {
                tracing::warn!(object = %key, error = objects::describe_error(&error), "cannot put the annotation back on a restored object; the host retries at its next event");
            }
            None
        }));
    }

    /// Ends the hold of an object, and returns whether it had one.
    pub(super) fn clear(&mut self, object: &LazyObject, was_examined: bool) -> bool {
        if was_examined && !self.is_responsible_for(object.uid()) {
            self.holds
                .cleared
                .insert(object.key(), object.uid().to_owned());
        }
        let was_held =
            !self.holds.held.is_empty() && self.holds.held.remove(&object.key()).is_some();
        if was_held {
            self.reread_commands(&object.key());
        }
        was_held
    }

    /// Holds an object, and returns whether the hold may end by itself because its predecessor's cleanup is still in progress.
    pub(super) fn hold(&mut self, object: &LazyObject) -> bool {
        let (key, uid, now) = (object.key(), object.uid().to_owned(), self.now());
        // The watch has missed the replacement, which must not count as a deletion.
        if let Some(known) = self.uid_of(&key).map(str::to_owned) {
            self.release(Occasion::Restore, |uid| uid == known);
        }
        self.remains.on_restored(&key);
        let message = match object.is_deleting() {
            true => "the object was restored from a backup, so its deletion waits; run `configurator restore` to clean up, or remove its finalizer to keep what it created".to_owned(),
            false => format!(
                "the object was restored from a backup, and waits for its state; run `configurator restore`. To start it as a new object, set its annotation {} to `{}`",
                restore::annotation(&self.parts.configurator.key), restore::NEW
            ),
        };
        let lost = self.lost_mark(object).map(str::to_owned);
        if let Some(mark) = lost.clone().filter(|_| self.is_responsible_for(&uid)) {
            self.put_mark_back(key.clone(), uid.clone(), mark);
        }
        let mark = lost.unwrap_or_else(|| self.mark_of(object).to_owned());
        let before = self.holds.held.remove(&key).filter(|hold| hold.uid == uid);
        let is_new = before.is_none();
        let mut status = before
            .and_then(|hold| hold.status)
            .filter(|status| status.message == message);
        if status.is_none() && self.is_responsible_for(&uid) {
            self.announce_hold(object, &message);
            status = Some(FailureStatus {
                namespace: key.namespace.clone(),
                name: key.name.clone(),
                uid: uid.clone(),
                request: String::new(),
                kind: RESTORED.to_owned(),
                cause: Some(configurator_resource::Cause::Restored),
                message,
                attempts: 0,
                time: now.to_string(),
            });
        }
        let hold = Hold {
            uid,
            status,
            mark,
            is_listed: true,
        };
        self.holds.held.insert(key, hold);
        let signs = self
            .parts
            .context
            .restores
            .as_ref()
            .map(|detector| detector.signs(object));
        is_new
            && signs.is_some_and(|signs| {
                signs.keeps == Keeps::Records && matches!(signs.claim, Claim::Marked(_))
            })
    }

    fn announce_hold(&mut self, object: &LazyObject, message: &str) {
        let key = object.key();
        tracing::warn!(configurator = %self.parts.configurator.key, object = %key, "{message}");
        self.warn_about(&key, object.uid(), RESTORED, message.to_owned());
        let generation = object
            .to_value()
            .pointer("/metadata/generation")
            .and_then(Value::as_i64);
        let progress = Progress::Restored(message.to_owned());
        self.write_conditions(&key, object.uid(), generation, progress);
    }

    /// Writes the conditions of an object that may not run.
    pub(super) fn write_conditions(
        &mut self,
        key: &ObjectRef,
        uid: &str,
        generation: Option<i64>,
        progress: Progress,
    ) {
        let (configurator, context) = (self.parts.configurator.clone(), self.parts.context.clone());
        if !configurator.status_conditions {
            return;
        }
        let generation = json!({"metadata": {"generation": generation}});
        let member = RunMember {
            key: key.clone(),
            uid: uid.to_owned(),
            object: Document::of(&generation).unwrap_or_else(|_| Document::null()),
            event: WatchEvent::Resync,
            content: ContentDigest::default(),
            scheduled_at: None,
        };
        let progress = Redacted::outside_run(progress);
        self.lookups.push(Box::pin(async move {
            (context.report_outside_run(&configurator, &member, &progress)).await;
            None
        }));
    }

    /// Returns the held objects of this host.
    pub(super) fn held(&self) -> impl Iterator<Item = &FailureStatus> {
        let statuses = self.holds.held.values().flat_map(|hold| &hold.status);
        statuses.filter(|status| self.is_responsible_for(&status.uid))
    }

    /// Removes the objects that only seem deleted, because a restore has changed their uids, and ends their records.
    pub(super) fn spare_restored(&mut self, deleted: &mut Vec<(ObjectRef, String)>) {
        let carried = self.parts.context.origins.collect(|uid, record| {
            (record.previous.uid != uid)
                .then(|| (record.object.clone(), record.previous.uid.clone()))
        });
        let restored = deleted.extract_if(.., |object| {
            self.holds.contains(&object.0) || carried.contains(&Some(object.clone()))
        });
        let restored = BTreeSet::from_iter(restored.map(|(_, uid)| uid));
        if !restored.is_empty() {
            self.release(Occasion::Restore, |uid| restored.contains(uid));
        }
    }
}
