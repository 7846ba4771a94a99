//! Opens, relists and shares the watches of a host. No other module opens a watch.
//!
//! | to | use |
//! |---|---|
//! | follow objects that nobody else needs | [`Watch::events`] |
//! | follow objects that other Configurators may follow too | [`Informers::subscribe`] |
//! | look objects up without a request | [`Informers::informer`] |
//! | let an informer replace a watch | [`Informers::share`] |
//! | learn what each listing contained | [`updates`] |
//!
//! Only an [`Informer`] keeps objects in memory. The account is part of a [`Subject`], so accounts share nothing. The server ends each watch
//! request within five minutes, and authorizes the next one again. [`Revocations`] shortens that time to seconds.
//!
//! - A subscriber's listing is at least as recent as its subscription. As an exception, a Configurator with a cache that has never run may
//!   take its listing from a store.
//! - A store answers only while its watch is open, and for at most five minutes after the server last authorized that watch.
//! - A subscriber switches to an informer only when the store holds exactly what it has seen. A store answers a cache only once it shows
//!   that Configurator's changes, which `history` tracks.

mod connection;
mod followers;
mod history;
mod informer;
pub(crate) mod namespace_changes;
mod revocations;
mod shared;
mod store;
mod subscription;
mod unlisted;
pub(crate) mod updates;
mod watch;

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use configurator_cluster::objects;
use configurator_core::service_account::ServiceAccount;
use configurator_sinks::kubernetes::metadata;
use configurator_tasks::Tasks;
use futures::StreamExt as _;
use kube::api::{Api, ApiResource};
use kube::core::DynamicResourceScope;
use kube::{Client, Resource};
use parking_lot::Mutex;

pub(crate) use self::connection::{relisting_after_denial, reporting_acceptance};
pub(crate) use self::history::{History, Mark};
pub(crate) use self::informer::{Change, Informer, Listener, SyncState};
pub(crate) use self::revocations::{RBAC_DELAY, Revocations};
use self::shared::SharedWatch;
pub(crate) use self::store::{Budget, CachedObject, Store};
pub(crate) use self::subscription::Sharing;
pub(crate) use self::watch::{Events, RESTARTS, Watch, WatchError, WatchEvent, try_map};
use crate::watching::watched::LazyObject;

/// An event of a watch of any kind.
pub(crate) type ObjectEvent = WatchEvent<LazyObject>;

/// The objects to watch, and the account that watches them.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Subject {
    /// The account whose permissions apply. `None` means the host's account.
    pub account: Option<ServiceAccount>,
    pub resource: ApiResource,
    /// The namespace to watch. Empty means all namespaces.
    pub namespace: String,
    /// The label selector. Empty selects all objects.
    pub label_selector: String,
    /// The field selector. Empty selects all objects.
    pub field_selector: String,
    /// True if the watch asks only for metadata.
    pub metadata_only: bool,
}

impl Subject {
    /// Selects all objects of a kind in a namespace.
    pub(crate) fn new(
        account: Option<ServiceAccount>,
        resource: ApiResource,
        namespace: &str,
    ) -> Self {
        Self {
            account,
            resource,
            namespace: namespace.to_owned(),
            label_selector: String::new(),
            field_selector: String::new(),
            metadata_only: false,
        }
    }

    /// Selects only the object with this name.
    pub(crate) fn named(mut self, name: &str) -> Self {
        self.field_selector = objects::name_selector(name);
        self
    }

    /// Describes the watch of these objects. `client` must act as the account.
    pub(crate) fn watch(&self, client: &Client, revocations: &Revocations) -> Watch<LazyObject> {
        let client = match self.metadata_only {
            true => metadata::client(client.clone()),
            false => client.clone(),
        };
        Watch::new(api(&client, &self.resource, &self.namespace))
            .labels(&self.label_selector)
            .fields(&self.field_selector)
            .streamed()
            .revocable(revocations, &self.resource, &self.namespace)
    }
}

/// Returns the API of a kind in one namespace, or in all namespaces if `namespace` is empty.
pub(crate) fn api<K>(client: &Client, resource: &ApiResource, namespace: &str) -> Api<K>
where
    K: Resource<DynamicType = ApiResource, Scope = DynamicResourceScope>,
{
    match namespace {
        "" => Api::all_with(client.clone(), resource),
        _ => Api::namespaced_with(client.clone(), namespace, resource),
    }
}

/// Lists and watches objects for a reader outside a host, such as the console. An empty selector selects all objects.
pub fn list_and_watch(
    api: Api<kube::api::DynamicObject>,
    labels: &str,
    fields: &str,
) -> Events<kube::api::DynamicObject> {
    Watch::new(api).labels(labels).fields(fields).events(0)
}

/// The shared watches of a host. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Informers {
    users: Arc<Mutex<HashMap<Subject, Users>>>,
    /// Signals that an informer of more than one name has synced.
    synced: tokio::sync::watch::Sender<()>,
    pub(crate) revocations: Revocations,
    pub(crate) history: Arc<History>,
}

/// The users of one subject.
#[derive(Default)]
struct Users {
    subscribers: usize,
    shared: Weak<SharedWatch>,
    informer: Weak<Informer>,
}

impl Informers {
    /// Returns a registry that shares no watch with this one.
    pub(crate) fn separate(&self) -> Self {
        Self {
            users: Arc::default(),
            ..self.clone()
        }
    }

    /// Lists and then watches the objects. The listing is at least as recent as this call. `client` must act as the subject's account.
    ///
    /// The first subscriber reads its own watch at its own pace, without a task or a buffer. All further subscribers share a second watch.
    pub(crate) fn subscribe(
        &self,
        subject: Subject,
        client: &Client,
        tasks: &Tasks,
        seed: u64,
    ) -> Events<LazyObject> {
        let watch = subject.watch(client, &self.revocations);
        let mut all = self.users.lock();
        let users = all.entry(subject.clone()).or_default();
        users.subscribers += 1;
        let events = if users.subscribers == 1 {
            watch.events(seed)
        } else {
            let start = || {
                SharedWatch::start(
                    unlisted::from_now(&subject, client, &self.revocations, seed),
                    tasks,
                )
            };
            get_or_start(&mut users.shared, start).subscribe(watch, seed)
        };
        let registration = self.registration(subject, true);
        events
            .inspect(move |_| {
                let _registered = &registration;
            })
            .boxed()
    }

    /// Returns the informer of these objects, and starts it if necessary. `client` must act as the subject's account.
    pub(crate) fn informer(
        &self,
        subject: Subject,
        client: &Client,
        budget: &Budget,
        tasks: &Tasks,
        seed: u64,
    ) -> Arc<Informer> {
        let mut all = self.users.lock();
        let users = all.entry(subject.clone()).or_default();
        get_or_start(&mut users.informer, || {
            Informer::start(
                self.registration(subject, false),
                client,
                budget,
                tasks,
                seed,
            )
        })
    }

    /// Returns the informer of these objects, if one is running.
    pub(crate) fn running(&self, subject: &Subject) -> Option<Arc<Informer>> {
        self.users.lock().get(subject)?.informer.upgrade()
    }

    fn registration(&self, subject: Subject, is_subscriber: bool) -> Registration {
        Registration {
            informers: self.clone(),
            subject,
            is_subscriber,
        }
    }
}

fn get_or_start<T>(slot: &mut Weak<T>, start: impl FnOnce() -> Arc<T>) -> Arc<T> {
    let running = slot.upgrade().unwrap_or_else(start);
    *slot = Arc::downgrade(&running);
    running
}

/// Removes a subject from the registry when its last user is dropped.
struct Registration {
    informers: Informers,
    subject: Subject,
    is_subscriber: bool,
}

impl Drop for Registration {
    fn drop(&mut self) {
        let mut all = self.informers.users.lock();
        if let Some(users) = all.get_mut(&self.subject) {
            users.subscribers -= usize::from(self.is_subscriber);
            if users.subscribers == 0 && users.informer.strong_count() == 0 {
                all.remove(&self.subject);
            }
        }
    }
}

#[cfg(test)]
mod tests;
