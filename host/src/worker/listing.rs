//! Passes the events of the watched objects to the queue, and decides which objects count as deleted.
//!
//! A *listing* is the series of events with which a watch starts: `Init`, one `InitApply` for each object, and `InitDone`. Each watched
//! namespace, or *scope*, has its own. The *recorded* objects are those that a host has handled before. The ledger, the holders of the
//! finalizer or the inventories of Namespaces name them.
//!
//! # Flow
//!
//! 1. `Worker::list` reads the recorded objects, and then starts the watches.
//! 2. Each event passes four gates on its way to the queue. They are the ledger (`needs_ledger_before`), another object with the same name
//!    (`check_predecessor`), a restore (`screen_event`) and the finalizer (`follow_finalizer`). `ARCHITECTURE.md` gives the reason for each
//!    gate.
//! 3. At `InitDone`, `confirm_absence` collects the objects that the listing has omitted, although they are recorded or the queue knows
//!    them. If there are any, it looks for them in a second, consistent list.
//! 4. `complete_listing` reports those that the second list lacks too as deleted, and the queue schedules their cleanups.
//!
//! The worker handles events synchronously, so a step that needs a server stores a future in `Listing::read` and returns. `Worker::on_read`
//! continues with the result.
//!
//! # Guarantees
//!
//! - A listing alone never proves that an object is gone. It may come from a cache that lags behind, and the worker skips objects that it
//!   cannot read. Deletion phases destroy data, so each absence needs the second list.
//! - A failed read never counts as a deletion. The worker repeats the read of the recorded objects until it succeeds. After any other
//!   failed read, it lists again later.
//! - Events keep their order. At most one read is in progress, and the worker takes no event of the watched objects until it ends.
//! - A restore changes uids, but the old uid of a restored object does not count as deleted (`spare_restored`).
//! - A cleanup that ends during a listing does not become due again, although an earlier read may still name its object (`on_cleaned`).
//!
//! # Assumptions
//!
//! - The API server answers the second list from its current state, and never reuses a uid.
//! - A run records its object before its first effect. An object without a record needs no cleanup if it is deleted while no host watches.
//!
//! # Caveats
//!
//! - "Deleted" includes an object that still exists, but no longer matches `spec.watch`. Its cleanup asks the server first
//!   (`run/driver/untended.rs`).
//! - A `Delete` event needs no second list.
//! - A slow read delays the events of all scopes. The read of the recorded objects has no `READ_TIMEOUT`, and no watch starts before it
//!   succeeds.
//! - The worker cleans up only after the objects of its host's shards. It lists again when the host gains a shard.

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::pin::pin;
use std::time::Duration;

use configurator_cluster::objects::describe_error;
use configurator_core::backoff::jittered;
use configurator_core::configurator::Configurator;
use configurator_core::fault::Fault;
use configurator_core::lifecycle::LedgerEntry;
use configurator_core::request::{ObjectRef, SinkName};
use configurator_core::restore::{self, Verdict};
use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;
use futures::future::BoxFuture;
use futures::{FutureExt as _, TryStreamExt as _};
use kube::Resource as _;
use kube::runtime::watcher::Event;

use super::Worker;
use super::watch_states::WatchStates;
use crate::deletion::finalizer::finalizer_name;
use crate::machine::inbox::InboxEvent;
use crate::watching::informers::{ObjectEvent, WatchError};
use crate::watching::mailbox::take_output;
use crate::watching::watched::LazyObject;

/// The time to wait for one response. It matches the API server's default request timeout.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// The keys and uids of objects.
type Objects = Vec<(ObjectRef, String)>;

/// The key and the uid of an object that a host has handled, and its entry if the ledger has one.
type Recorded = (ObjectRef, String, Option<LedgerEntry>);

/// The progress of the listings of the watched objects.
#[derive(Default)]
pub(super) struct Listing {
    states: WatchStates,
    is_listed: bool,
    /// The previously handled objects, kept until the first listings are complete.
    recorded: Objects,
    /// The reason why the worker cannot read the previously handled objects.
    ledger_error: Option<(SinkName, String)>,
    /// The read in progress. Later events of the watched objects wait for it, so that they keep their order.
    read: Option<BoxFuture<'static, Read>>,
    /// The uids of the objects whose deletion ended during that read. Its result may still name them.
    forgotten: BTreeSet<String>,
}

/// The result of a read. Each `scope` is a watched namespace, or empty for all namespaces.
pub(super) enum Read {
    /// The previously handled objects.
    Recorded {
        then: AfterRecorded,
        failures: u64,
        result: Result<Vec<Recorded>, Fault>,
    },
    /// The objects that a listing omitted although they exist. `recorded` holds the previously handled objects that it omitted.
    Existing {
        scope: String,
        recorded: Objects,
        result: Result<Objects, String>,
    },
    /// The decision whether the object of an event was restored.
    Examined {
        scope: String,
        event: Box<Event<LazyObject>>,
        result: Result<Verdict, String>,
    },
    /// True if the known object with this key still exists, so that the event shows its predecessor.
    Predecessor {
        scope: String,
        key: ObjectRef,
        event: Box<Event<LazyObject>>,
        result: Result<bool, String>,
    },
}

/// What waits for the previously handled objects.
pub(super) enum AfterRecorded {
    /// The start of the watches.
    Watch,
    /// The first result of the listing of this scope.
    Event(String, Box<Event<LazyObject>>),
    /// The end of the listing of this scope.
    Absence(String),
}

impl Listing {
    /// Returns whether the first listing is complete.
    pub(super) fn is_listed(&self) -> bool {
        self.is_listed
    }

    /// Returns whether the queue knows all objects of the current watches.
    pub(super) fn is_complete(&self) -> bool {
        self.is_listed && self.states.are_listed()
    }

    pub(super) fn is_settled(&self) -> bool {
        self.states.are_listed() && !self.is_reading()
    }

    pub(super) fn is_reading(&self) -> bool {
        self.read.is_some()
    }

    pub(super) fn error(&self) -> Option<&WatchError> {
        self.states.error()
    }

    pub(super) fn ledger_error(&self) -> Option<(SinkName, String)> {
        self.ledger_error.clone()
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.states.next_deadline()
    }

    pub(super) async fn next(&mut self) -> Read {
        take_output(&mut self.read).await
    }

    /// Asks for a new listing, unless one is in progress.
    pub(super) fn request(&mut self, now: Timestamp) {
        if self.states.are_listed() {
            self.states.relist_now(now);
        }
    }

    pub(super) fn request_later(&mut self, now: Timestamp) {
        self.states.schedule_relist(now);
    }

    pub(super) fn cancel_read(&mut self) {
        self.read = None;
    }

    /// Prepares for new watches of these namespaces.
    pub(super) fn reset(&mut self, namespaces: Vec<String>) {
        *self = Self {
            states: WatchStates::new(namespaces),
            is_listed: self.is_listed,
            ..Self::default()
        };
    }

    /// Keeps the listing in progress from finding a deletion that has just ended.
    pub(super) fn on_cleaned(&mut self, uid: &str) {
        self.recorded.retain(|(_, recorded)| recorded != uid);
        if self.is_reading() {
            self.forgotten.insert(uid.to_owned());
        }
    }
}

impl Worker {
    /// Lists the objects again and restarts their watches.
    pub(super) fn list(&mut self) {
        if !self.parts.configurator.has_runs() {
            return;
        }
        let namespaces = self.watched_namespaces(self.parts.is_namespaced);
        self.listing.reset(namespaces);
        // Read the ledger before the first run needs it, so that the host records nothing twice.
        self.read_recorded(AfterRecorded::Watch, 0);
    }

    pub(super) fn tick_listing(&mut self, now: Timestamp) {
        if self.listing.next_deadline().is_some_and(|at| at <= now) {
            self.listing.states.expire(now);
            if self.listing.states.is_relist_due(now) {
                self.list();
            }
            self.reporting.mark_changed();
        }
    }

    pub(super) fn on_event(&mut self, scope: &str, event: ObjectEvent) {
        let event = match event {
            // `Init` only announces an attempt to list, so it does not clear the error.
            Ok(Event::Init) => Event::Init,
            Ok(event) => {
                self.listing.states.on_success(scope);
                event
            }
            Err(error) if self.listing.states.excuse(scope, &error) => return,
            Err(error) => {
                tracing::warn!(
                    configurator = %self.parts.configurator.key,
                    error = error.message,
                    "the watch failed; the host retries"
                );
                self.listing.states.on_error(scope, error, self.now());
                return;
            }
        };
        if self.needs_ledger_before(scope, &event) {
            let then = AfterRecorded::Event(scope.to_owned(), Box::new(event));
            return self.read_recorded(then, 0);
        }
        if let Event::InitApply(object) | Event::Apply(object) | Event::Delete(object) = &event {
            if self.excludes(object) {
                return;
            }
            let key = object.key();
            if let Some((known, _)) = self.queue.known(&key)
                && known != object.uid()
            {
                let known = known.to_owned();
                return self.check_predecessor(scope.to_owned(), key, known, Box::new(event));
            }
        }
        self.screen_event(scope, event);
    }

    /// Applies an event, unless its object may have been restored.
    fn screen_event(&mut self, scope: &str, event: Event<LazyObject>) {
        self.follow_predecessors(&event);
        match &event {
            Event::Init => {
                if let Some(detector) = &self.parts.context.restores {
                    detector.forget_namesakes();
                }
                self.holds.begin_listing(scope);
            }
            Event::InitDone => self.holds.end_listing(scope),
            Event::Delete(object) => self.holds.on_deleted(&object.key()),
            Event::InitApply(object) | Event::Apply(object) => {
                if self.queue.known(&object.key()).is_none() {
                    self.parts.context.arrivals.observe(object);
                }
                let Some(verdict) = self.examine(object) else {
                    return self.admit(scope, event, false);
                };
                let (scope, clock) = (scope.to_owned(), self.parts.context.clock.clone());
                self.listing.read = Some(Box::pin(async move {
                    let result = bounded(&clock, verdict.map(Ok))
                        .await
                        .and_then(|read| read.map_err(|fault| fault.message));
                    Read::Examined {
                        scope,
                        event: Box::new(event),
                        result,
                    }
                }));
                return;
            }
        }
        self.apply_event(scope, event);
    }

    fn admit(&mut self, scope: &str, event: Event<LazyObject>, was_examined: bool) {
        let was_held = matches!(&event, Event::InitApply(object) | Event::Apply(object) if self.clear(object, was_examined));
        if was_held {
            self.parts.context.arrivals.advance();
        }
        // The ledger has a new record of the object, or one of a predecessor whose cleanup is now due.
        if was_held && self.parts.context.ledger.is_some() && matches!(event, Event::Apply(_)) {
            return self.list();
        }

        self.apply_event(scope, event);
    }

    fn on_examined(
        &mut self,
        scope: &str,
        event: Event<LazyObject>,
        result: Result<Verdict, String>,
    ) {
        let (Event::InitApply(object) | Event::Apply(object)) = &event else {
            return;
        };
        match result {
            Ok(Verdict::Run) => self.admit(scope, event, true),
            Ok(Verdict::Hold(_)) => {
                let context = &self.parts.context;
                // An object that is held only for its name shows nothing new.
                if context
                    .restores
                    .as_ref()
                    .is_some_and(|detector| detector.signs(object).need_records())
                {
                    context.arrivals.advance();
                }
                if self.hold(object) {
                    self.listing.request_later(self.now());
                }
            }
            Err(error) => {
                self.holds.hold_undecided(object);
                self.queue.mark_listed(&object.key());
                self.on_unconfirmed(
                    scope,
                    format!("cannot tell whether {} was restored: {error}", object.key()),
                );
            }
        }
    }

    fn apply_event(&mut self, scope: &str, event: Event<LazyObject>) {
        let now = self.now();
        if let Event::Apply(object) | Event::Delete(object) = &event
            && self.listing.states.was_omitted(object.uid())
            && (matches!(event, Event::Delete(_)) || object.is_deleting())
        {
            // The queue may not know the object, and then ignores this event.
            self.listing.states.schedule_relist(now);
        }
        let (object, appeared_at) = match event {
            Event::Init => return self.queue.list(scope),
            Event::InitDone if self.listing.states.are_listed() => {
                return self.read_recorded(AfterRecorded::Absence(scope.to_owned()), 0);
            }
            Event::InitDone => return self.confirm_absence(scope.to_owned()),
            Event::Delete(object) => {
                if let Some(inbox) = self.inbox_at(&object.key()) {
                    inbox.put(InboxEvent::Deleted);
                }
                if self.follow_finalizer(&object, true)
                    && self.parts.context.sets.is_some()
                    && self.queue.is_running(&object.key())
                {
                    // The run may be about to wait for members.
                    self.on_members(object.key());
                }
                let actions = self.queue.gone(&object.key(), object.uid(), now);
                return self.execute(actions);
            }
            Event::InitApply(object) => {
                // If hosts share the objects, another host may have handled this object before.
                let is_known_new = self.listing.is_listed && self.parts.claim.is_none();
                (object, is_known_new.then_some(now))
            }
            Event::Apply(object) => (object, Some(now)),
        };
        let key = object.key();
        let is_lost = self.follow_finalizer(&object, false);
        let actions = self.observe(object, appeared_at);
        self.execute(actions);
        self.check_failed_cleanup(&key);
        if is_lost {
            self.on_members(key.clone());
        }
        self.restore_own_fields(&key);
        if self.listing.is_complete() {
            self.deliver(&key);
        }
    }

    pub(super) fn on_read(&mut self, read: Read) {
        let mut forgotten = std::mem::take(&mut self.listing.forgotten);
        match read {
            Read::Examined {
                scope,
                event,
                result,
            } => self.on_examined(&scope, *event, result),
            Read::Recorded {
                then,
                failures,
                result,
            } => match result {
                Ok(mut recorded) => {
                    recorded.retain(|(_, uid, _)| !forgotten.contains(uid));
                    self.recall_last_tick();
                    self.on_recorded(recorded, then);
                }
                Err(fault) => {
                    tracing::warn!(configurator = %self.parts.configurator.key, %fault, "the ledger cannot be read; the host retries");
                    let sink = fault.kind.sink().unwrap_or(SinkName::Kubernetes);
                    self.listing.ledger_error = Some((sink, fault.message));
                    self.read_recorded(then, failures + 1);
                    self.report();
                }
            },
            Read::Existing {
                scope,
                mut recorded,
                result,
            } => match result {
                Ok(existing) => {
                    for (key, uid) in existing {
                        self.on_omitted(&key, &uid);
                        forgotten.insert(uid);
                    }
                    recorded.retain(|(_, uid)| !forgotten.contains(uid));
                    self.complete_listing(&scope, recorded);
                }
                Err(error) => self.on_unconfirmed(&scope, error),
            },
            Read::Predecessor {
                scope,
                key,
                event,
                result,
            } => {
                match result {
                    Ok(false) => return self.screen_event(&scope, *event),
                    Ok(true) => {}
                    Err(error) => self.on_unconfirmed(&scope, error),
                }
                self.queue.mark_listed(&key);
            }
        }
    }

    fn on_recorded(&mut self, recorded: Vec<Recorded>, then: AfterRecorded) {
        (self.listing.recorded, self.listing.ledger_error) = (self.adopt(recorded), None);
        match then {
            AfterRecorded::Watch => {
                if self.cleans_up_by_ledger() {
                    self.predecessors.replace("", &self.listing.recorded);
                }
                self.watch_objects();
            }
            AfterRecorded::Event(scope, event) => {
                self.predecessors.replace(&scope, &self.listing.recorded);
                self.on_event(&scope, Ok(*event));
            }
            AfterRecorded::Absence(scope) => self.confirm_absence(scope),
        }
    }

    /// Remembers the entries of the ledger that this host is responsible for, and returns all objects once.
    fn adopt(&self, recorded: Vec<Recorded>) -> Objects {
        let mut seen = BTreeSet::new();
        let objects = recorded.into_iter().filter_map(|(key, uid, entry)| {
            if entry.is_some() && self.is_responsible_for(&uid) {
                self.records().open(&uid, |record| record.ledger = entry);
            }
            seen.insert(uid.clone()).then_some((key, uid))
        });
        objects.collect()
    }

    /// Starts to read the previously handled objects, which may since have been deleted or deselected. The worker retries until the read
    /// succeeds, because it cannot detect missing objects without this list.
    fn read_recorded(&mut self, then: AfterRecorded, failures: u64) {
        let is_first = matches!(then, AfterRecorded::Watch);
        let name = format!("the worker of {}", self.parts.configurator.key);
        let heartbeat = self.parts.tasks.liveness().heartbeat(name);
        let configurator = self.parts.configurator.clone();
        let (context, seed) = (self.parts.context.clone(), self.parts.seed);
        self.listing.read = Some(Box::pin(async move {
            if failures > 0 {
                let wait = jittered(Duration::from_secs(1 << failures.min(3)), seed ^ failures);
                context.clock.sleep(wait).await;
            }
            let read = async {
                if let Some(detector) = context.restores.as_ref().filter(|_| is_first) {
                    let is_sealed = restore::is_sealed(&configurator);
                    // The ledger reports deleted objects, whose origins nothing else would read.
                    if is_sealed || context.ledger.is_some() {
                        context.origins.load().await?;
                    }
                    if is_sealed {
                        context.origins.refresh_key(&detector.key).await?;
                    }
                }
                if let Some(detector) = &context.restores {
                    detector.search_unclaimed().await?;
                }
                if let Some(ledger) = context.ledger.as_ref().filter(|_| is_first) {
                    ledger
                        .prepare(&configurator, (&context.client, &context.resource))
                        .await?;
                }
                if let Some(ticks) = context.ticks.as_ref().filter(|_| is_first) {
                    ticks.load(context.clock.now()).await?;
                }
                let holders = match (&context.sets, &context.ledger, &context.finalizer) {
                    (Some(sets), ..) if configurator.has_namespace_sets() => {
                        Vec::from_iter(sets.namespace_owners(&configurator.uid).await?)
                    }
                    (_, None, Some(finalizer)) => finalizer.list_own_holders().await?,
                    _ => Vec::new(),
                };
                let mut recorded =
                    Vec::from_iter(holders.into_iter().map(|(key, uid)| (key, uid, None)));
                if let Some(ledger) = &context.ledger {
                    let entries = ledger.scan().await?.into_iter();
                    recorded.extend(entries.map(|(key, uid, entry)| (key, uid, Some(entry))));
                }
                Ok(recorded)
            };
            let result = heartbeat.step(read).await;
            Read::Recorded {
                then,
                failures,
                result,
            }
        }));
    }

    /// Starts to look for the objects that a listing omitted, but that still exist and match the selection.
    fn confirm_absence(&mut self, scope: String) {
        let in_scope =
            |(key, _): &mut (ObjectRef, String)| scope.is_empty() || key.namespace == scope;
        let mut recorded = Vec::from_iter(self.listing.recorded.extract_if(.., in_scope));
        recorded.retain(|(_, uid)| self.is_responsible_for(uid));
        let mut absent = self.queue.omitted(&scope, &recorded);
        if absent.is_empty() {
            return self.complete_listing(&scope, Vec::new());
        }
        recorded.retain(|(_, uid)| absent.contains(uid));

        let (configurator, context) = (self.parts.configurator.clone(), &self.parts.context);
        let (clock, namespaces) = (context.clock.clone(), self.parts.namespaces.clone());
        let watch = &configurator.watch;
        let selectors = (&*watch.label_selector, &*watch.field_selector);
        let pages = self.own_watch(&context.resource, &scope, selectors).pages();
        let read = async move {
            let mut pages = pin!(pages);
            let (mut existing, mut selected) = (Vec::new(), BTreeMap::new());
            while !absent.is_empty()
                && let Some(page) = bounded(&clock, pages.try_next()).await?
            {
                for object in page.items {
                    if !absent.contains(object.uid()) || is_leaving(&configurator, &object) {
                        continue;
                    }
                    let key = object.key();
                    let is_selected = match (&namespaces, selected.get(&key.namespace).copied()) {
                        (None, _) => true,
                        (Some(_), Some(is_selected)) => is_selected,
                        (Some(namespaces), None) => {
                            bounded(&clock, namespaces.read_is_selected(&key.namespace)).await?
                        }
                    };
                    selected.insert(key.namespace.clone(), is_selected);
                    if is_selected {
                        existing.extend(absent.take(object.uid()).map(|uid| (key, uid)));
                    }
                }
            }
            Ok::<Objects, String>(existing)
        };
        self.listing.read = Some(Box::pin(read.map(move |result| Read::Existing {
            scope,
            recorded,
            result,
        })));
    }

    /// Adds an existing object to the listing that omitted it.
    fn on_omitted(&mut self, key: &ObjectRef, uid: &str) {
        self.listing.states.on_omitted(uid);
        self.queue.mark_listed(key);
        // The worker ignores the events of this object until the watch of Namespaces catches up.
        let selected = self.parts.namespaces.as_ref();
        if selected.is_some_and(|selected| !selected.contains(&key.namespace)) {
            self.listing.states.schedule_relist(self.now());
        }
    }

    /// Completes a listing. `deleted` holds the previously handled objects whose absence is confirmed.
    fn complete_listing(&mut self, scope: &str, mut deleted: Objects) {
        self.listing.states.on_listed(scope);
        let is_last = self.listing.states.are_listed();
        if is_last {
            // The last listing also covers the objects that the host handled in namespaces that it no longer watches.
            let watched = self.watched_namespaces(self.parts.is_namespaced);
            let remaining = std::mem::take(&mut self.listing.recorded).into_iter();
            deleted.extend(remaining.filter(|(key, _)| !watched.contains(&key.namespace)));
        }
        deleted.retain(|(_, uid)| self.is_responsible_for(uid));
        self.spare_restored(&mut deleted);
        if let Some(finalizer) = &self.parts.context.finalizer {
            for (_, uid) in &deleted {
                finalizer.record_due(uid);
            }
        }
        let actions = self.queue.listed(scope, deleted, is_last, self.now());
        self.execute(actions);
        if is_last {
            if !std::mem::replace(&mut self.listing.is_listed, true) {
                self.sweep();
            }
            self.search_ownerless();
            self.deliver_all();
        }
    }

    /// Starts to check whether the object with the uid `known` still exists. The worker then ignores the event, because a lagging cache can
    /// show a deleted predecessor. If the check fails, the worker also ignores the event, and lists again later.
    fn check_predecessor(
        &mut self,
        scope: String,
        key: ObjectRef,
        known: String,
        event: Box<Event<LazyObject>>,
    ) {
        // Use a list, because the ServiceAccount may lack the verb `get`.
        let by_name = configurator_cluster::objects::name_selector(&key.name);
        let watch = self.own_watch(&self.parts.context.resource, &key.namespace, ("", &by_name));
        let exists = watch
            .pages()
            .try_any(move |page| ready(page.iter().any(|found| found.uid() == known)));
        let clock = self.parts.context.clock.clone();
        self.listing.read = Some(Box::pin(async move {
            let result = bounded(&clock, exists).await;
            Read::Predecessor {
                scope,
                key,
                event,
                result,
            }
        }));
    }

    /// Reports that the worker could not confirm a deletion, and schedules a new listing.
    fn on_unconfirmed(&mut self, scope: &str, error: String) {
        tracing::warn!(configurator = %self.parts.configurator.key, error, "cannot confirm deletions; the host retries");
        self.listing.states.on_unconfirmed(scope, error, self.now());
    }
}

/// Makes a read fail when [`READ_TIMEOUT`] expires.
pub(super) async fn bounded<T>(
    clock: &SharedClock,
    read: impl Future<Output = kube::Result<T>>,
) -> Result<T, String> {
    tokio::select! {
        biased;
        result = read => result.map_err(|error| describe_error(&error)),
        () = clock.sleep(READ_TIMEOUT) => Err(format!("the API did not respond within {READ_TIMEOUT:?}")),
    }
}

/// Returns whether the deletion phases are due although the object still exists.
fn is_leaving(configurator: &Configurator, object: &LazyObject) -> bool {
    let awaits_finalizer =
        object.is_deleting() && object.has_finalizer(&finalizer_name(&configurator.key));
    let namespace = object.meta().namespace.as_deref();
    let is_excluded = namespace.is_some_and(|namespace| configurator.watch.excludes(namespace));
    awaits_finalizer || is_excluded || configurator.teardown().is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deletion_that_ends_during_a_listing_is_not_due_again() {
        let object = |name: &str| {
            let key = ObjectRef {
                namespace: "shop".into(),
                name: name.into(),
            };
            (key, format!("uid-{name}"))
        };
        let mut listing = Listing {
            recorded: vec![object("a"), object("b")],
            ..Listing::default()
        };
        listing.on_cleaned("uid-a");
        assert_eq!(listing.recorded, [object("b")]);
    }
}
