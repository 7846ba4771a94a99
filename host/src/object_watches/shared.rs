//! One watch for several subscribers. A task forwards its events.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use configurator_core::request::ObjectRef;
use futures::StreamExt as _;
use kube::runtime::watcher::Event;
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::ObjectEvent;
use super::own::OwnWatch;
use crate::tasks::{TaskKind, Tasks};
use crate::watched::LazyObject;

/// The maximum number of notifications that a subscriber may buffer. The watch disconnects a subscriber that exceeds this limit.
const MAX_BUFFERED: usize = 128;
/// The maximum size of the objects that all subscribers may buffer together. Beyond that, the watch disconnects every subscriber with a
/// backlog.
const MAX_BUFFERED_BYTES: usize = 16 << 20;
/// The maximum size of the objects to cache for later subscribers. Beyond that, each subscriber lists the objects itself.
const MAX_CACHED_BYTES: usize = 256 << 10;

/// A message to the subscribers.
pub(super) enum Notification {
    /// The watch is synced. From now on, it reports every change.
    Synced,
    /// The watch has restarted and may have missed changes. [`Notification::Synced`] follows.
    Desynced,
    /// An object was added or modified.
    Applied(BufferedObject),
    /// An object was deleted.
    Deleted(BufferedObject),
    /// The watch failed and retries.
    Failed(String),
}

/// An object that counts as buffered until it is dropped.
pub(super) struct BufferedObject {
    object: LazyObject,
    size: usize,
    buffered_bytes: Arc<AtomicUsize>,
}

impl BufferedObject {
    fn new(object: LazyObject, buffered_bytes: &Arc<AtomicUsize>) -> Self {
        let size = object.size();
        buffered_bytes.fetch_add(size, Ordering::Relaxed);
        Self {
            object,
            size,
            buffered_bytes: Arc::clone(buffered_bytes),
        }
    }

    pub(super) const fn object(&self) -> &LazyObject {
        &self.object
    }
}

impl Drop for BufferedObject {
    fn drop(&mut self) {
        self.buffered_bytes.fetch_sub(self.size, Ordering::Relaxed);
    }
}

/// A watch for several subscribers. It ends with the last reference to it.
pub(super) struct SharedWatch {
    state: Mutex<State>,
    buffered_bytes: Arc<AtomicUsize>,
    _end: DropGuard,
}

/// The objects at the time of a subscription.
pub(super) enum InitialState {
    /// The objects are unknown until [`Notification::Synced`].
    Pending,
    /// All objects.
    Objects(Vec<LazyObject>),
    /// The objects are too large for the cache.
    TooLarge,
}

#[derive(Default)]
struct State {
    is_synced: bool,
    subscribers: Vec<mpsc::Sender<Arc<Notification>>>,
    cache: Cache,
}

/// All objects of the watch, up to a size limit.
struct Cache {
    /// The cached objects. `None` once they exceed the size limit.
    objects: Option<BTreeMap<ObjectRef, LazyObject>>,
    bytes: usize,
}

impl Default for Cache {
    fn default() -> Self {
        Self {
            objects: Some(BTreeMap::new()),
            bytes: 0,
        }
    }
}

impl Cache {
    fn insert(&mut self, object: &LazyObject) {
        let Some(objects) = &mut self.objects else {
            return;
        };
        let replaced = objects.insert(object.key(), object.clone());
        self.bytes += object.size();
        self.bytes -= replaced.map_or(0, |replaced| replaced.size());
        if self.bytes > MAX_CACHED_BYTES {
            self.objects = None;
        }
    }

    fn remove(&mut self, object: &LazyObject) {
        let objects = self.objects.as_mut();
        let removed = objects.and_then(|objects| objects.remove(&object.key()));
        self.bytes -= removed.map_or(0, |removed| removed.size());
    }
}

impl SharedWatch {
    /// Starts the watch in a task.
    pub(super) fn start(own: &OwnWatch, tasks: &Tasks) -> Arc<Self> {
        let end = CancellationToken::new();
        let watch = Arc::new(Self {
            state: Mutex::default(),
            buffered_bytes: Arc::default(),
            _end: end.clone().drop_guard(),
        });
        let weak = Arc::downgrade(&watch);
        let mut events = own.events();
        let disconnect = DisconnectOnDrop(weak.clone());
        let forwarding = async move {
            let _disconnect = disconnect;
            while let Some(event) = events.next().await {
                let Some(watch) = weak.upgrade() else { return };
                let is_backlogged = watch.publish(event);
                drop(watch);
                if is_backlogged {
                    tokio::task::yield_now().await;
                }
            }
        };
        tasks.spawn_until_drained(TaskKind::Watch, async move {
            end.run_until_cancelled_owned(forwarding).await;
        });
        watch
    }

    /// Returns the objects, and a receiver of all later changes.
    pub(super) fn subscribe(&self) -> (mpsc::Receiver<Arc<Notification>>, InitialState) {
        let (sender, receiver) = mpsc::channel(MAX_BUFFERED);
        let mut state = self.lock();
        state.subscribers.push(sender);
        let initial = match &state.cache.objects {
            _ if !state.is_synced => InitialState::Pending,
            Some(objects) => InitialState::Objects(objects.values().cloned().collect()),
            None => InitialState::TooLarge,
        };
        (receiver, initial)
    }

    /// Sends an event to the subscribers. Returns whether a subscriber has a long backlog.
    pub(super) fn publish(&self, event: ObjectEvent) -> bool {
        let mut state = self.lock();
        let notification = match event {
            Ok(Event::Init) => {
                state.cache = Cache::default();
                match std::mem::take(&mut state.is_synced) {
                    true => Notification::Desynced,
                    false => return false,
                }
            }
            Ok(Event::InitApply(object)) => {
                state.cache.insert(&object);
                return false;
            }
            Ok(Event::InitDone) => {
                state.is_synced = true;
                Notification::Synced
            }
            Ok(Event::Apply(object)) => {
                state.cache.insert(&object);
                Notification::Applied(BufferedObject::new(object, &self.buffered_bytes))
            }
            Ok(Event::Delete(object)) => {
                state.cache.remove(&object);
                Notification::Deleted(BufferedObject::new(object, &self.buffered_bytes))
            }
            Err(error) => Notification::Failed(error),
        };
        let notification = Arc::new(notification);
        let is_full = self.buffered_bytes.load(Ordering::Relaxed) > MAX_BUFFERED_BYTES;
        let mut is_backlogged = false;
        state.subscribers.retain(|subscriber| {
            let free = subscriber.capacity();
            is_backlogged |= free < MAX_BUFFERED / 2;
            !(is_full && free < MAX_BUFFERED)
                && subscriber.try_send(Arc::clone(&notification)).is_ok()
        });
        is_backlogged
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Disconnects all subscribers when the task of their watch ends.
struct DisconnectOnDrop(Weak<SharedWatch>);

impl Drop for DisconnectOnDrop {
    fn drop(&mut self) {
        if let Some(watch) = self.0.upgrade() {
            watch.lock().subscribers.clear();
        }
    }
}
