//! Passes the events of an informer on to its *followers*, as the server would send them to their narrower watches.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use configurator_schema::labels::LabelRequirement;
use futures::{StreamExt as _, stream};
use kube::Resource as _;
use kube::runtime::watcher::Event;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use super::{CachedObject, Events, Store};
use crate::watching::watched::LazyObject;

/// The limits of a follower's backlog. The informer disconnects a follower that exceeds one.
pub(super) const MAX_BUFFERED: usize = 512;
const MAX_BUFFERED_BYTES: usize = 4 << 20;

#[derive(Default)]
pub(super) struct Followers {
    all: Vec<Follower>,
    /// The version from which the informer's watch would resume. A streamed listing does not tell it, and leaves 0.
    position: u64,
}

struct Follower {
    selection: Selection,
    events: mpsc::Sender<Box<(Event<LazyObject>, OwnedSemaphorePermit)>>,
    free_bytes: Arc<Semaphore>,
    position: Arc<AtomicU64>,
}

/// The objects that a follower gets.
#[derive(Clone)]
pub(super) struct Selection {
    /// Empty means all namespaces.
    pub namespace: String,
    pub labels: Vec<LabelRequirement>,
}

/// The follower's end of the connection.
pub(super) struct Feed {
    /// Only changes. The stream ends when the informer disconnects the follower.
    pub events: Events<LazyObject>,
    /// The version from which a watch continues after the end of the stream, or 0 if it is unknown.
    pub position: Arc<AtomicU64>,
}

impl Selection {
    fn contains(&self, object: &CachedObject) -> bool {
        (self.namespace.is_empty() || self.namespace == object.key.namespace)
            && self
                .labels
                .iter()
                .all(|label| label.matches(|name| object.labels.get(name)))
    }

    pub(super) fn objects_in(&self, store: &Store) -> Vec<Arc<CachedObject>> {
        let mut objects = store.list(&self.namespace, None);
        objects.retain(|object| self.contains(object));
        objects
    }
}

impl Followers {
    pub(super) fn add(&mut self, selection: Selection) -> Feed {
        let (events, mut receiver) = mpsc::channel(MAX_BUFFERED);
        let position = Arc::new(AtomicU64::new(self.position));
        self.all.retain(|follower| !follower.events.is_closed());
        self.all.push(Follower {
            selection,
            events,
            free_bytes: Arc::new(Semaphore::new(MAX_BUFFERED_BYTES)),
            position: position.clone(),
        });
        let events = stream::poll_fn(move |context| receiver.poll_recv(context));
        Feed {
            events: events.map(|buffered| Ok(buffered.0)).boxed(),
            position,
        }
    }

    /// Disconnects all followers.
    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// Sends the event about `object`, which has replaced `old` with `new` in the store.
    pub(super) fn publish(
        &mut self,
        object: &LazyObject,
        old: Option<&CachedObject>,
        new: Option<&CachedObject>,
    ) {
        self.all.retain(|follower| {
            let is_selected = |object: &&CachedObject| follower.selection.contains(object);
            match (old.filter(is_selected), new.filter(is_selected)) {
                (_, Some(_)) => follower.send(Event::Apply, object.clone()),
                (Some(_), None) if new.is_none() => follower.send(Event::Delete, object.clone()),
                // The object has left the selection. A server sends its last selected state with the new version.
                (Some(old), None) => old.to_lazy().is_some_and(|mut old| {
                    old.meta_mut()
                        .resource_version
                        .clone_from(&object.meta().resource_version);
                    follower.send(Event::Delete, old)
                }),
                (None, None) => true,
            }
        });
        self.advance(object.version());
    }

    /// Records that the followers have all events up to this version.
    pub(super) fn advance(&mut self, version: Option<u64>) {
        self.position = version.unwrap_or_default();
        for follower in &self.all {
            follower.position.store(self.position, Ordering::SeqCst);
        }
    }
}

impl Follower {
    /// Returns false if the follower has left, or is too slow.
    fn send(&self, event: fn(LazyObject) -> Event<LazyObject>, object: LazyObject) -> bool {
        let size = u32::try_from(object.size()).unwrap_or(u32::MAX);
        let permit = self.free_bytes.clone().try_acquire_many_owned(size);
        permit.is_ok_and(|permit| {
            self.events
                .try_send(Box::new((event(object), permit)))
                .is_ok()
        })
    }
}
