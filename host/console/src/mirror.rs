//! Watched copies of objects, reduced to what pages show. A mirror starts on first use, and ends when no page uses it.

use std::any::{Any, TypeId};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects;
use configurator_core::request::ObjectRef;
use configurator_host::internal::list_and_watch;
use configurator_resource::key_of;
use futures::StreamExt as _;
use kube::api::{ApiResource, DynamicObject};
use kube::runtime::watcher::Event;
use kube::{Client, Resource};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_util::task::AbortOnDropHandle;

/// The maximum number of mirrors. A further one replaces the least recently used.
const MAX_MIRRORS: usize = 4096;
/// The maximum number of objects in a mirror.
const MAX_OBJECTS: usize = 500_000;
/// The time after which an unused mirror ends.
const IDLE_TIME: Duration = Duration::from_secs(120);
/// The time for which pages wait for the first listing.
const LISTING_TIME: Duration = Duration::from_secs(10);
/// The silence after which a mirror lists again, because a stalled watch reports no error.
const MAX_SILENCE: Duration = Duration::from_secs(60);
/// The silence that each listed object adds, so that large listings stay rare.
const SILENCE_PER_OBJECT: Duration = Duration::from_millis(20);
const RETRY_DELAY: Duration = Duration::from_secs(2);
const DENIED_RETRY_DELAY: Duration = Duration::from_secs(15);

/// The objects to mirror. An empty namespace or selector selects all.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Selection {
    pub resource: ApiResource,
    pub namespace: String,
    pub labels: String,
    pub fields: String,
    /// Distinguishes mirrors that reduce the same objects to the same type in different ways.
    pub variant: String,
}

impl Selection {
    pub(crate) fn new(resource: ApiResource, namespace: &str) -> Self {
        Self {
            resource,
            namespace: namespace.to_owned(),
            labels: String::new(),
            fields: String::new(),
            variant: String::new(),
        }
    }

    pub(crate) fn of<K: Resource<DynamicType = ()>>(namespace: &str) -> Self {
        Self::new(ApiResource::erase::<K>(&()), namespace)
    }
}

/// The result of the latest listing.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Freshness {
    Loading,
    Current,
    /// The user may not list the objects. The mirror is empty.
    Denied,
    /// The server lacks the kind. The mirror is empty.
    NotServed,
    /// The mirror keeps its earlier objects.
    Failed(String),
}

pub(crate) type Items<T> = Arc<BTreeMap<ObjectRef, Arc<T>>>;
/// Reduces an object to the data to keep, or drops it.
pub(crate) type Reduce<T> = Arc<dyn Fn(DynamicObject) -> Option<T> + Send + Sync>;
type Content<T> = (Items<T>, Freshness);

/// The mirrors of a console.
pub(crate) struct Mirrors {
    client: Client,
    running: Mutex<HashMap<(Selection, TypeId), Running>>,
    changes: watch::Sender<()>,
}

struct Running {
    /// A `watch::Receiver<Content<T>>`.
    content: Box<dyn Any + Send>,
    started: Instant,
    used: Instant,
    _task: AbortOnDropHandle<()>,
}

impl Mirrors {
    pub(crate) fn new(client: Client) -> Self {
        Self {
            client,
            running: Mutex::default(),
            changes: watch::Sender::new(()),
        }
    }

    /// Returns a channel that signals each change of any mirror.
    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    /// Returns the content of a mirror, and starts the mirror if necessary.
    pub(crate) async fn read<T: Send + Sync + 'static>(
        &self,
        selection: &Selection,
        reduce: Reduce<T>,
    ) -> Content<T> {
        let (mut content, started) = self.subscribe(selection, reduce);
        let is_loading = content.borrow_and_update().1 == Freshness::Loading;
        if is_loading {
            let _ = timeout_at(started + LISTING_TIME, content.changed()).await;
        }
        content.borrow().clone()
    }

    /// Ends the idle mirrors, and returns whether others remain.
    pub(crate) fn end_idle(&self) -> bool {
        let mut all = self.running.lock();
        all.retain(|_, running| running.used.elapsed() < IDLE_TIME);
        !all.is_empty()
    }

    fn subscribe<T: Send + Sync + 'static>(
        &self,
        selection: &Selection,
        reduce: Reduce<T>,
    ) -> (watch::Receiver<Content<T>>, Instant) {
        let (key, now) = ((selection.clone(), TypeId::of::<T>()), Instant::now());
        let mut all = self.running.lock();
        if let Some(running) = all.get_mut(&key)
            && let Some(content) = running
                .content
                .downcast_ref::<watch::Receiver<Content<T>>>()
        {
            running.used = now;
            return (content.clone(), running.started);
        }
        if all.len() >= MAX_MIRRORS {
            let oldest = all.values().map(|running| running.used).min();
            all.retain(|_, running| Some(running.used) != oldest);
        }
        let (content, receiver) = watch::channel((Items::<T>::default(), Freshness::Loading));
        let mirror = Mirror {
            client: self.client.clone(),
            selection: selection.clone(),
            reduce,
            content,
            changes: self.changes.clone(),
        };
        let task = AbortOnDropHandle::new(tokio::spawn(mirror.run()));
        all.insert(
            key,
            Running {
                content: Box::new(receiver.clone()),
                started: now,
                used: now,
                _task: task,
            },
        );
        (receiver, now)
    }
}

struct Mirror<T> {
    client: Client,
    selection: Selection,
    reduce: Reduce<T>,
    content: watch::Sender<Content<T>>,
    changes: watch::Sender<()>,
}

impl<T: Send + Sync + 'static> Mirror<T> {
    async fn run(self) {
        loop {
            let delay = self.follow().await;
            sleep(delay).await;
        }
    }

    /// Lists and watches until the first error, and returns the delay before the next listing. Only a listing changes the freshness, so an
    /// expired watch raises no alarm, and a user who may list but not watch gets polling.
    async fn follow(&self) -> Duration {
        let Selection {
            resource,
            namespace,
            labels,
            fields,
            ..
        } = &self.selection;
        let mut events = list_and_watch(
            objects::api_for(self.client.clone(), resource, namespace),
            labels,
            fields,
        );
        let (mut listing, mut is_listed) = (BTreeMap::new(), false);
        let mut patience = MAX_SILENCE;
        loop {
            let event = match timeout(patience, events.next()).await {
                Ok(Some(event)) => event,
                Err(_) if !is_listed => {
                    self.change(|content| content.1 = Freshness::Failed("no response".to_owned()));
                    break;
                }
                Ok(None) => break,
                Err(_) => return Duration::ZERO,
            };
            match event {
                Ok(Event::Init) => listing.clear(),
                Ok(Event::InitApply(object)) => {
                    patience += SILENCE_PER_OBJECT;
                    let key = key_of(&object);
                    listing.extend((self.reduce)(object).map(|item| (key, Arc::new(item))));
                }
                Ok(Event::InitDone) => {
                    is_listed = true;
                    self.change(|content| {
                        *content = (Arc::new(std::mem::take(&mut listing)), Freshness::Current)
                    });
                }
                Ok(Event::Apply(object)) => self.set(key_of(&object), (self.reduce)(object)),
                Ok(Event::Delete(object)) => self.set(key_of(&object), None),
                Err(error) => {
                    match error.status {
                        _ if is_listed => {}
                        Some(403) => self.clear(Freshness::Denied),
                        Some(404) => self.clear(Freshness::NotServed),
                        // An outage lifts no denial.
                        _ if self.content.borrow().1 == Freshness::Denied => {}
                        _ => self
                            .change(|content| content.1 = Freshness::Failed(error.message.clone())),
                    }
                    return if error.status == Some(403) {
                        DENIED_RETRY_DELAY
                    } else {
                        RETRY_DELAY
                    };
                }
            }
            let count = listing.len().max(self.content.borrow().0.len());
            if count > MAX_OBJECTS {
                self.clear(Freshness::Failed(format!(
                    "there are more than {MAX_OBJECTS}; pass --namespace"
                )));
                return IDLE_TIME;
            }
        }
        RETRY_DELAY
    }

    fn set(&self, key: ObjectRef, item: Option<T>) {
        self.change(|(items, _)| {
            match item {
                Some(item) => Arc::make_mut(items).insert(key, Arc::new(item)),
                None => Arc::make_mut(items).remove(&key),
            };
        });
    }

    fn clear(&self, freshness: Freshness) {
        self.change(|content| *content = (Items::<T>::default(), freshness));
    }

    fn change(&self, change: impl FnOnce(&mut Content<T>)) {
        self.content.send_modify(change);
        self.changes.send_replace(());
    }
}
