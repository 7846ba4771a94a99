//! Collects each listing of a watch. An object that a listing lacks may have been deleted without an event.

use std::future::ready;

use futures::StreamExt as _;
use futures::stream::BoxStream;
use kube::runtime::watcher::Event;

use super::{Events, WatchError};

/// A change of the watched objects. `L` is the collection that describes a listing.
pub(crate) enum Update<K, L> {
    /// An object was added or modified.
    Applied(K),
    Deleted(K),
    /// A listing is complete. Only these objects exist.
    Listed(L),
    /// The watch failed, and retries.
    Failed(WatchError),
}

pub(crate) type Updates<K, L> = BoxStream<'static, Update<K, L>>;

/// Reports the objects of a listing together, when it is complete. `keep` extracts the data to collect.
pub(crate) fn atomic<K, T, L>(
    events: Events<K>,
    keep: impl Fn(K) -> T + Send + 'static,
) -> Updates<K, L>
where
    K: Send + 'static,
    L: Default + Extend<T> + Send + 'static,
{
    collect(events, move |listing: &mut L, object| {
        listing.extend([keep(object)]);
        None
    })
}

/// Reports each object of a listing as applied when it arrives, and collects only its key.
pub(crate) fn incremental<K, T, L>(
    events: Events<K>,
    key: impl Fn(&K) -> T + Send + 'static,
) -> Updates<K, L>
where
    K: Send + 'static,
    L: Default + Extend<T> + Send + 'static,
{
    collect(events, move |listing: &mut L, object| {
        listing.extend([key(&object)]);
        Some(object)
    })
}

fn collect<K: Send + 'static, L: Default + Send + 'static>(
    events: Events<K>,
    add: impl Fn(&mut L, K) -> Option<K> + Send + 'static,
) -> Updates<K, L> {
    let mut listing = L::default();
    let updates = events.filter_map(move |event| {
        ready(match event {
            Ok(Event::Init) => {
                listing = L::default();
                None
            }
            Ok(Event::InitApply(object)) => add(&mut listing, object).map(Update::Applied),
            Ok(Event::InitDone) => Some(Update::Listed(std::mem::take(&mut listing))),
            Ok(Event::Apply(object)) => Some(Update::Applied(object)),
            Ok(Event::Delete(object)) => Some(Update::Deleted(object)),
            Err(error) => Some(Update::Failed(error)),
        })
    });
    updates.boxed()
}
