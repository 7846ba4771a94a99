//! Tracks which objects exist, according to the watch.

use std::collections::BTreeSet;

use super::object_state::{DeletedObject, LiveObject, ObjectState, RetryState, Work};
use super::schedule::PastTicks;
use super::timers::Timer;
use super::{Action, Queue};
use crate::content::ContentDigest;
use crate::document::Document;
use crate::handler::WatchEvent;
use crate::loop_guard::LoopGuard;
use crate::request::{ObjectRef, api_version};
use crate::time::Timestamp;

/// An object as the watch shows it.
#[derive(Debug, Clone, PartialEq)]
pub struct ObjectObservation {
    /// The namespace and name of the object.
    pub key: ObjectRef,
    /// The uid of the object.
    pub uid: String,
    /// The resource version, if the server's versions are numeric.
    pub version: Option<u64>,
    /// The digest of the content, without the fields that the Configurator's own field managers wrote.
    pub content: ContentDigest,
    /// The [projected](crate::projection) object.
    pub object: Document,
    /// The `deletionTimestamp`, if the object waits for this Configurator's finalizer.
    pub deleting_since: Option<Timestamp>,
    /// The time at which the object appeared. `None` if it may have existed and matched the selection earlier.
    pub appeared_at: Option<Timestamp>,
}

impl crate::run::RunMember {
    /// Returns whether the queue knows only the name and the uid of this deleted object, because no watch has shown it.
    #[must_use]
    pub fn is_stub(&self) -> bool {
        self.content == ContentDigest::default()
    }
}

impl<R> Queue<R> {
    /// Starts a listing of a namespace, or of all namespaces if `namespace` is empty. Objects that the listing omits count as deleted.
    pub fn list(&mut self, namespace: &str) {
        self.listing.insert(namespace.to_owned(), BTreeSet::new());
        self.list_overdue_writes(namespace);
    }

    /// Returns the uids of the objects that [`listed`](Self::listed) would count as deleted.
    #[must_use]
    pub fn omitted(&self, namespace: &str, recorded: &[(ObjectRef, String)]) -> BTreeSet<String> {
        let unknown = recorded.iter().filter(|(key, uid)| !self.tracks(key, uid));
        let all = unknown.cloned().chain(self.unseen(namespace));
        all.map(|(_, uid)| uid).collect()
    }

    /// Adds an object to the listings in progress, so that it does not count as deleted.
    pub fn mark_listed(&mut self, key: &ObjectRef) {
        for scope in ["", key.namespace.as_str()] {
            if let Some(seen) = self.listing.get_mut(scope) {
                seen.insert(key.clone());
            }
        }
    }

    /// Returns the key and the uid of each live object that the listing of a namespace has not shown.
    fn unseen(&self, namespace: &str) -> Vec<(ObjectRef, String)> {
        let seen = self.listing.get(namespace);
        let in_scope = |key: &ObjectRef| namespace.is_empty() || key.namespace == namespace;
        self.objects
            .iter()
            .filter(|(key, _)| in_scope(key) && seen.is_none_or(|seen| !seen.contains(*key)))
            .filter_map(|(key, state)| Some((key.clone(), state.live.as_ref()?.uid.clone())))
            .collect()
    }

    /// Returns whether the queue knows the object as live or as deleted.
    pub(super) fn tracks(&self, key: &ObjectRef, uid: &str) -> bool {
        self.objects.get(key).is_some_and(|state| {
            state.live.as_ref().is_some_and(|live| live.uid == uid)
                || state.deleted.iter().any(|deleted| deleted.uid == uid)
        })
    }

    /// Completes the listing of a namespace. `recorded` holds objects of the namespace that the host handled earlier and that may no longer
    /// exist. `is_last` is true once the watch has listed every namespace.
    pub fn listed(
        &mut self,
        namespace: &str,
        recorded: Vec<(ObjectRef, String)>,
        is_last: bool,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        let missing = self.unseen(namespace);
        self.listing.remove(namespace);
        for (key, uid) in missing {
            self.remove(&key, &uid, now);
            self.forget_empty(&key);
        }
        for (key, uid) in recorded {
            if !self.tracks(&key, &uid) {
                self.objects
                    .entry(key.clone())
                    .or_insert_with(|| Box::new(ObjectState::empty()));
                self.record_deletion(&key, uid, None, now);
                self.forget_empty(&key);
            }
        }
        self.end_overdue_writes(namespace, now);
        if is_last && !self.is_listed {
            self.is_listed = true;
            self.unsettled = self
                .objects
                .iter()
                .filter(|(_, state)| state.work != Work::Idle)
                .map(|(key, _)| key.clone())
                .collect();
        }
        self.finish_call(now)
    }

    /// Records an observed object. `ticks` is set if the object is new to a queue with a schedule.
    pub fn observe(
        &mut self,
        observed: ObjectObservation,
        ticks: Option<PastTicks>,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        self.mark_listed(&observed.key);
        let key = observed.key.clone();
        let known = self
            .objects
            .get(&key)
            .and_then(|state| state.live.as_ref())
            .map(|live| live.uid.clone());
        if let Some(uid) = known
            && uid != observed.uid
        {
            self.remove(&key, &uid, now);
        }
        let deleting = (observed.deleting_since).map(|since| (since, observed.uid.clone()));
        if self
            .known(&key)
            .is_some_and(|(_, content)| content != observed.content)
        {
            self.change_guard(&key, |guard| guard.on_change(now));
        }
        let was_deleting = self.live_mut(&key).is_some_and(|live| live.is_deleting);
        // The event of a status that a waiting run has written shows nothing that the run has not seen.
        let is_covered = self
            .known(&key)
            .is_some_and(|(_, content)| content == observed.content)
            && (self.objects.get(&key))
                .is_some_and(|state| matches!(state.work, Work::Running(_) | Work::Paused(_)));
        let event = self.update(observed);
        self.drop_needless_cleanup(&key);
        if let Some((since, uid)) = deleting
            && self
                .live_mut(&key)
                .is_some_and(|live| !std::mem::replace(&mut live.is_deleting, true))
        {
            // With sets, the deletion has no timeout, because the host never abandons the members of a set.
            if self.configurator.sets.is_none()
                && self.configurator.deletion.timeout != std::time::Duration::MAX
            {
                let at = since.after(self.configurator.deletion.timeout);
                self.timer(at, Timer::Overdue(key.clone(), uid));
            }
        }
        if let Some((ticks, live)) = ticks.zip(self.live_mut(&key)) {
            live.exists_since = ticks.exists_since;
            if let Some(tick) = ticks.missed.filter(|_| !live.is_deleting) {
                live.request_tick(tick);
            }
        }
        let starts = self.configurator.watch.starts_run(event);
        let has_failed = (self.objects.get(&key)).is_some_and(|state| state.is_failed);
        if let Some(live) = self.live_mut(&key) {
            if live.is_deleting {
                // The event of the status that reports a failed cleanup must not cut its backoff short.
                if !(was_deleting && has_failed && live.completed == Some(live.content)) {
                    live.request_run();
                }
            } else if !starts {
                live.completed.get_or_insert(live.content);
            } else if live.completed != Some(live.content) && !is_covered {
                let is_first = live.completed.is_none() && live.pending == Some(WatchEvent::Added);
                live.pending = Some(if is_first { WatchEvent::Added } else { event });
            }
        }
        self.wake(&key, now);
        self.finish_call(now)
    }

    /// Records that an object was deleted.
    pub fn gone(&mut self, key: &ObjectRef, uid: &str, now: Timestamp) -> Vec<Action<R>> {
        self.remove(key, uid, now);
        self.forget_empty(key);
        self.finish_call(now)
    }

    /// Records that this name now belongs to an object that this queue does not handle. The previous object with the name counts as
    /// deleted.
    pub fn record_replaced(
        &mut self,
        key: &ObjectRef,
        uid: &str,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        let known = self.objects.get(key).and_then(|state| state.live.as_ref());
        match known.map(|live| live.uid.clone()) {
            Some(known) if known != uid => self.gone(key, &known, now),
            _ => Vec::new(),
        }
    }

    /// Releases the objects with matching uids to another host, and forgets them. The queue ignores the results of their runs in progress.
    pub fn release_objects(
        &mut self,
        is_released: impl Fn(&str) -> bool,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        let names = self.objects.keys();
        let failed = names.filter(|key| self.failed_cleanup(key).is_some_and(&is_released));
        for key in Vec::from_iter(failed.cloned()) {
            self.dismiss(&key);
            self.wake(&key, now);
        }
        let keys: Vec<ObjectRef> = self
            .objects
            .iter()
            .filter(|(_, state)| {
                state
                    .live
                    .as_ref()
                    .is_some_and(|live| is_released(&live.uid))
                    || state
                        .deleted
                        .iter()
                        .any(|deleted| is_released(&deleted.uid))
            })
            .map(|(key, _)| key.clone())
            .collect();
        for key in keys {
            let Some(state) = self.objects.get_mut(&key) else {
                continue;
            };
            state.deleted.retain(|deleted| !is_released(&deleted.uid));
            let live = state.live.take_if(|live| is_released(&live.uid));
            if live.is_some()
                && state.failed_cleanup().is_none()
                && std::mem::take(&mut state.is_failed)
            {
                self.actions.push(Action::Recover { key: key.clone() });
            }
            if !matches!(state.work, Work::Running(_)) {
                self.abandon(&key, now);
            }
            if let Some(live) = live {
                self.stop_tracking(&key, &live);
            }
            self.settle(&key, false);
            self.wake(&key, now);
        }
        self.finish_call(now)
    }

    /// Returns the uids of existing objects, and of objects whose deletion the host has not handled yet.
    #[must_use]
    pub fn uids(&self) -> BTreeSet<&str> {
        let objects = self.objects.values();
        let uids = objects.flat_map(|state| {
            let deleted = state.deleted.iter().map(|deleted| deleted.uid.as_str());
            deleted.chain(state.live.as_ref().map(|live| live.uid.as_str()))
        });
        uids.collect()
    }

    /// Returns the uid and content digest of the object with this name, or `None` if it is unknown.
    #[must_use]
    pub fn known(&self, key: &ObjectRef) -> Option<(&str, ContentDigest)> {
        let live = self.objects.get(key)?.live.as_ref()?;
        Some((&live.uid, live.content))
    }

    /// Stores an observed object, and returns the kind of event.
    pub(super) fn update(&mut self, observed: ObjectObservation) -> WatchEvent {
        let canary = self.canary.as_ref();
        let state = self
            .objects
            .entry(observed.key)
            .or_insert_with(|| Box::new(ObjectState::empty()));
        // An early resync stays due if the change starts no run.
        let starts_run = self.configurator.watch.starts_run(WatchEvent::Modified)
            || observed.deleting_since.is_some();
        if (state.live.as_ref()).is_none_or(|live| starts_run && live.content != observed.content) {
            state.end_live_recovery();
        }
        match &mut state.live {
            Some(live) => {
                if live.content != observed.content {
                    live.retry_state = RetryState::default();
                    live.health.is_edited = true;
                }
                live.awaited
                    .take_if(|awaited| observed.version.is_none_or(|seen| seen >= awaited.version));
                live.version = observed.version;
                live.content = observed.content;
                live.object = observed.object;
                WatchEvent::Modified
            }
            vacant => {
                let is_canary = canary.is_some_and(|canary| canary.contains(&observed.uid));
                *vacant = Some(LiveObject {
                    is_canary,
                    awaits_canary_run: is_canary,
                    health: super::health::Health::default(),
                    uid: observed.uid,
                    version: observed.version,
                    content: observed.content,
                    object: observed.object,
                    is_deleting: false,
                    pending: Some(WatchEvent::Added),
                    completed: None,
                    retry_state: RetryState::default(),
                    awaited: None,
                    guard: LoopGuard::default(),
                    resync: None,
                    requeue: None,
                    goes_on_after: None,
                    scheduled_at: observed.appeared_at,
                    deferred_tick: None,
                    due_tick: None,
                    exists_since: Timestamp::default(),
                    deletion_done: false,
                    needs_rerun: false,
                    cancellations: 0,
                });
                if !self.configurator.watch.starts_run(WatchEvent::Added)
                    && let Some(live) = vacant
                {
                    live.pending = None;
                }
                WatchEvent::Added
            }
        }
    }

    pub(super) fn remove(&mut self, key: &ObjectRef, uid: &str, now: Timestamp) {
        let Some(state) = self.objects.get_mut(key) else {
            return;
        };
        let Some(live) = state.live.take_if(|live| live.uid == uid) else {
            return;
        };
        if state.failed_cleanup().is_none() && std::mem::take(&mut state.is_failed) {
            self.actions.push(Action::Recover { key: key.clone() });
        }
        let was_running = matches!(state.work, Work::Running(_));
        self.stop_tracking(key, &live);
        if !was_running {
            self.abandon(key, now);
        }
        if live.deletion_done {
            self.actions.push(Action::Forget {
                key: key.clone(),
                uid: live.uid,
            });
        } else {
            self.record_deletion(key, live.uid, Some((live.object, live.content)), now);
        }
        self.settle(key, false);
    }

    /// Cancels the timers of an object that has left the queue, and ends its hot loop.
    fn stop_tracking(&mut self, key: &ObjectRef, live: &LiveObject) {
        if live.guard.is_looping() {
            self.actions.push(Action::Loop {
                key: key.clone(),
                is_looping: false,
            });
        }
        for timer in live.resync.iter().chain(&live.requeue) {
            self.timers.remove(timer);
        }
    }

    /// Remembers a deleted object until the host has handled its deletion.
    pub(super) fn record_deletion(
        &mut self,
        key: &ObjectRef,
        uid: String,
        last: Option<(Document, ContentDigest)>,
        now: Timestamp,
    ) {
        if self.deletion_chain().is_none() {
            self.actions.push(Action::Forget {
                key: key.clone(),
                uid,
            });
            return;
        }
        let (object, content) =
            last.unwrap_or_else(|| (self.identity_of(key, &uid), ContentDigest::default()));
        let state = self
            .objects
            .entry(key.clone())
            .or_insert_with(|| Box::new(ObjectState::empty()));
        state.end_live_recovery();
        state.deleted.push_back(DeletedObject {
            uid,
            object,
            content,
            retry_state: RetryState::default(),
        });
        self.drop_needless_cleanup(key);
        self.wake(key, now);
    }

    /// Returns a stub with only the identity of an object that was deleted while no host was watching.
    pub(super) fn identity_of(&self, key: &ObjectRef, uid: &str) -> Document {
        let watch = &self.configurator.watch;
        let api_version = api_version(&watch.group, &watch.version);
        let mut metadata = serde_json::json!({"name": key.name, "uid": uid});
        if let (false, Some(metadata)) = (key.namespace.is_empty(), metadata.as_object_mut()) {
            metadata.insert("namespace".into(), key.namespace.clone().into());
        }
        let object = serde_json::json!({"apiVersion": api_version, "kind": watch.kind, "metadata": metadata});
        Document::of(&object).unwrap_or_else(|_| Document::empty_object())
    }
}
