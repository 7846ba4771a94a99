//! One watch for several subscribers. A task forwards its events.
//!
//! Each subscriber lists the objects itself, once the watch has synced, and skips the events that its listing already includes. A watch
//! that lags behind therefore cannot show it a deleted object. A subscriber that is too slow, or whose listing fails, falls back to its own
//! watch, so that it delays no other subscriber.

use std::future::ready;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use configurator_tasks::{TaskKind, Tasks};
use futures::{StreamExt as _, future, stream};
use kube::runtime::watcher::Event;
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::{Events, ObjectEvent, Watch};
use crate::watching::watched::LazyObject;

/// The maximum number of events that a subscriber may buffer. The watch disconnects a subscriber that exceeds this limit.
const MAX_BUFFERED: usize = 128;
/// The maximum size of the objects that all subscribers may buffer together. Beyond that, the watch disconnects every subscriber with a
/// backlog.
const MAX_BUFFERED_BYTES: usize = 16 << 20;

/// A watch for several subscribers. It ends with the last reference to it.
pub(super) struct SharedWatch {
    state: Mutex<State>,
    buffered_bytes: Arc<AtomicUsize>,
    _end: DropGuard,
}

#[derive(Default)]
struct State {
    is_synced: bool,
    subscribers: Vec<mpsc::Sender<Arc<BufferedEvent>>>,
}

impl SharedWatch {
    /// Forwards the events in a task.
    pub(super) fn start(mut events: Events<LazyObject>, tasks: &Tasks) -> Arc<Self> {
        let end = CancellationToken::new();
        let watch = Arc::new(Self {
            state: Mutex::default(),
            buffered_bytes: Arc::default(),
            _end: end.clone().drop_guard(),
        });
        let weak = Arc::downgrade(&watch);
        let disconnect = DisconnectOnDrop(weak.clone());
        let forwarding = async move {
            let _disconnect = disconnect;
            while let Some(event) = events.next().await {
                let is_backlogged = weak.upgrade().is_some_and(|watch| watch.publish(event));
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

    /// Returns a listing, and then the changes. `own` lists the objects, and opens the fallback.
    pub(super) fn subscribe(
        self: Arc<Self>,
        own: Watch<LazyObject>,
        seed: u64,
    ) -> Events<LazyObject> {
        // Subscribe before listing, so that the subscriber misses no change in between.
        let (sender, mut receiver) = mpsc::channel(MAX_BUFFERED);
        let mut state = self.state.lock();
        state
            .subscribers
            .retain(|subscriber| !subscriber.is_closed());
        state.subscribers.push(sender);
        let synced = state.is_synced.then(|| self.buffer(Ok(Event::InitDone)));
        drop(state);
        let received = stream::iter(synced).chain(stream::poll_fn(move |context| {
            let _running = &self;
            receiver.poll_recv(context)
        }));
        let (lister, listed_version) = (own.clone(), Arc::new(AtomicU64::new(0)));
        // `None` stands for a failed listing.
        let shared = received.flat_map(move |buffered| {
            if matches!(buffered.event, Ok(Event::InitDone)) {
                let listed_version = listed_version.clone();
                let listing =
                    lister.listing(move |version| listed_version.store(version, Ordering::Relaxed));
                return listing
                    .map(|event| event.is_ok().then_some(event))
                    .left_stream();
            }
            let version = changed_object(&buffered.event).and_then(LazyObject::version);
            let is_new =
                version.is_none_or(|version| version > listed_version.load(Ordering::Relaxed));
            stream::iter(is_new.then(|| Some(buffered.event.clone()))).right_stream()
        });
        let fallback = future::lazy(move |_| {
            tracing::debug!(
                target: "configurator_host::informers::shared",
                "the subscriber is too slow for the shared watch, or cannot list; it opens its own watch"
            );
            own.events(seed)
        });
        let shared = shared.scan((), |_, event| ready(event));
        shared.chain(stream::once(fallback).flatten()).boxed()
    }

    /// Sends an event to the subscribers. Returns whether a subscriber has a long backlog.
    pub(super) fn publish(&self, event: ObjectEvent) -> bool {
        let mut state = self.state.lock();
        match event {
            Ok(Event::Init) => state.is_synced = false,
            Ok(Event::InitDone) => state.is_synced = true,
            _ => {}
        }
        if event.is_ok() && !state.is_synced {
            return false;
        }
        let event = self.buffer(event);
        let is_full = self.buffered_bytes.load(Ordering::Relaxed) > MAX_BUFFERED_BYTES;
        let mut is_backlogged = false;
        state.subscribers.retain(|subscriber| {
            let free = subscriber.capacity();
            is_backlogged |= free < MAX_BUFFERED / 2;
            !(is_full && free < MAX_BUFFERED) && subscriber.try_send(Arc::clone(&event)).is_ok()
        });
        is_backlogged
    }

    fn buffer(&self, event: ObjectEvent) -> Arc<BufferedEvent> {
        let size = changed_object(&event).map_or(0, LazyObject::size);
        let total = Arc::clone(&self.buffered_bytes);
        total.fetch_add(size, Ordering::Relaxed);
        Arc::new(BufferedEvent { event, size, total })
    }
}

fn changed_object(event: &ObjectEvent) -> Option<&LazyObject> {
    match event {
        Ok(Event::Apply(object) | Event::Delete(object)) => Some(object),
        _ => None,
    }
}

/// An event whose size counts as buffered until it is dropped.
struct BufferedEvent {
    event: ObjectEvent,
    size: usize,
    total: Arc<AtomicUsize>,
}

impl Drop for BufferedEvent {
    fn drop(&mut self) {
        self.total.fetch_sub(self.size, Ordering::Relaxed);
    }
}

/// Disconnects all subscribers when the task of their watch ends.
struct DisconnectOnDrop(Weak<SharedWatch>);

impl Drop for DisconnectOnDrop {
    fn drop(&mut self) {
        if let Some(watch) = self.0.upgrade() {
            watch.state.lock().subscribers.clear();
        }
    }
}
