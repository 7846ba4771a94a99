//! Watches of objects, shared between Configurators.
//!
//! The first Configurator that watches a [`Subject`] opens its own watch. All further Configurators share a second watch. A subscriber that
//! is too slow, or whose listing fails, falls back to its own watch, so that no Configurator delays another.

mod own;
mod shared;
mod subscription;

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use configurator_core::service_account::ServiceAccount;
use futures::stream::BoxStream;
use futures::{Stream, StreamExt as _};
use kube::runtime::watcher::Event;

pub(crate) use self::own::OwnWatch;
use self::shared::SharedWatch;
use self::subscription::Subscription;
use crate::tasks::Tasks;
use crate::watched::LazyObject;

/// An event of a watch. An error describes why the watch failed. The watch then retries.
pub(crate) type ObjectEvent = Result<Event<LazyObject>, String>;

/// The objects to watch, and the account that watches them.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Subject {
    /// The account whose permissions apply. `None` means the host's account.
    pub account: Option<ServiceAccount>,
    pub api_version: String,
    pub plural: String,
    /// The namespace to watch. Empty means all namespaces.
    pub namespace: String,
    /// The label selector. Empty selects all objects.
    pub label_selector: String,
    /// The field selector. Empty selects all objects.
    pub field_selector: String,
}

/// The watches of a host. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct ObjectWatches(Arc<Mutex<HashMap<Arc<Subject>, Watchers>>>);

/// The watchers of one subject.
#[derive(Default)]
struct Watchers {
    count: usize,
    shared: Weak<SharedWatch>,
}

impl ObjectWatches {
    /// Watches the subject of `own`. Shares a watch if another watcher has the same subject.
    pub(crate) fn watch(&self, own: OwnWatch, tasks: &Tasks) -> BoxStream<'static, ObjectEvent> {
        let mut all = self.lock();
        let watchers = all.entry(own.subject.clone()).or_default();
        watchers.count += 1;
        let registration = Registration {
            watches: self.clone(),
            subject: own.subject.clone(),
        };
        if watchers.count == 1 {
            return registration.attach(own.events());
        }
        let shared = watchers.shared.upgrade().unwrap_or_else(|| {
            let shared = SharedWatch::start(&own, tasks);
            watchers.shared = Arc::downgrade(&shared);
            shared
        });
        registration.attach(Subscription::new(shared, own))
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Arc<Subject>, Watchers>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Counts one watcher of a subject until it is dropped.
struct Registration {
    watches: ObjectWatches,
    subject: Arc<Subject>,
}

impl Registration {
    /// Wraps the stream, so that the registration lasts as long as the stream.
    fn attach(
        self,
        events: impl Stream<Item = ObjectEvent> + Send + 'static,
    ) -> BoxStream<'static, ObjectEvent> {
        events
            .map(move |event| {
                let _ = &self;
                event
            })
            .boxed()
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        let mut all = self.watches.lock();
        if let Entry::Occupied(mut watchers) = all.entry(self.subject.clone()) {
            watchers.get_mut().count -= 1;
            if watchers.get().count == 0 {
                watchers.remove();
            }
        }
    }
}

#[cfg(test)]
mod tests;
