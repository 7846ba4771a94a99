//! The webhooks that a host serves, by Configurator.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use configurator_core::request::ObjectRef;
use configurator_resource as resource;
use tokio::sync::watch;

use super::handlers::{Hook, WebhookHandlers};
use super::route::Route;
use crate::telemetry::metrics::Series;

/// The number of removed webhooks that the registry remembers.
const MAX_REMOVED: usize = 1024;

pub(super) type Entries = BTreeMap<ObjectRef, Entry>;

/// A Configurator that has webhooks.
#[derive(Clone)]
pub(crate) struct Entry {
    /// The newest generation. The handlers may belong to an earlier one.
    pub(crate) declared: Arc<resource::Configurator>,
    pub(crate) is_loading: bool,
    /// True if a denial has left only the conversion, without which writes would lose fields.
    pub(crate) is_denied: bool,
    pub(crate) handlers: Option<Arc<WebhookHandlers>>,
    pub(crate) series: Series,
}

impl Entry {
    /// Returns the generation whose webhooks apply.
    pub(super) fn effective(&self) -> &resource::Configurator {
        self.handlers
            .as_ref()
            .map_or(&self.declared, |handlers| &handlers.declared)
    }

    pub(super) fn has(&self, hook: Hook) -> bool {
        self.allows(hook) && hook.handler(self.effective()).is_some()
    }

    fn allows(&self, hook: Hook) -> bool {
        !self.is_denied || hook == Hook::Convert
    }

    fn is_same(&self, other: &Self) -> bool {
        let identity = |entry: &Self| {
            (
                Arc::as_ptr(&entry.declared),
                entry.is_loading,
                entry.is_denied,
                entry.handlers.as_ref().map(Arc::as_ptr),
            )
        };
        identity(self) == identity(other)
    }
}

#[derive(Default)]
pub(super) struct State {
    pub(super) is_listed: bool,
    has_started: bool,
    /// The entries whose first load has ended, until the start. Their retries do not delay it.
    attempted: BTreeSet<ObjectRef>,
    pub(super) entries: Entries,
    /// The webhooks that the API server may still call, because it learns of their removal later.
    removed: VecDeque<Route>,
}

impl State {
    fn entry(&self, route: &Route) -> Option<&Entry> {
        self.entries
            .get(&route.key)
            .filter(|entry| entry.declared.metadata.uid.as_ref() == Some(&route.uid))
    }

    fn update_started(&mut self) {
        if self.has_started {
            return;
        }
        let ended = self.entries.iter().filter(|(key, entry)| {
            entry.handlers.is_some() || !entry.is_loading || self.attempted.contains(key)
        });
        self.attempted = ended.map(|(key, _)| key.clone()).collect();
        self.has_started = self.is_listed && self.attempted.len() == self.entries.len();
    }
}

/// The webhooks of a host. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Registry(pub(super) watch::Sender<State>);

impl Registry {
    /// Records that every Configurator with webhooks has an entry.
    pub(crate) fn set_listed(&self) {
        self.0.send_modify(|state| {
            state.is_listed = true;
            state.update_started();
        });
    }

    /// Replaces or removes the entry of a Configurator.
    pub(crate) fn set(&self, key: &ObjectRef, entry: Option<Entry>) {
        self.0.send_if_modified(|state| {
            let before = match &entry {
                Some(entry) => state.entries.insert(key.clone(), entry.clone()),
                None => state.entries.remove(key),
            };
            match (&before, &entry) {
                (None, None) => return false,
                (Some(before), Some(entry)) if before.is_same(entry) => return false,
                _ => {}
            }
            for hook in Hook::ALL {
                let route =
                    |entry: &Entry| entry.has(hook).then(|| Route::new(hook, &entry.declared));
                if let Some(earlier) = before.as_ref().and_then(route)
                    && entry.as_ref().and_then(route).as_ref() != Some(&earlier)
                {
                    state.removed.push_front(earlier);
                }
            }
            state.removed.truncate(MAX_REMOVED);
            state.update_started();
            true
        });
    }

    /// Returns the oldest ClusterConfigurator that converts a kind. A denied one comes last.
    pub(crate) fn converter(&self, group: &str, kind: &str) -> Option<Entry> {
        let state = self.0.borrow();
        let cluster_wide = state
            .entries
            .iter()
            .filter(|(key, _)| key.namespace.is_empty())
            .map(|(_, entry)| entry);
        let converters = cluster_wide.filter(|entry| {
            let watched = entry.effective().spec.watch.group_version_kind();
            entry.has(Hook::Convert)
                && watched.is_some_and(|watched| watched.group == group && watched.kind == kind)
        });
        converters
            .min_by_key(|entry| {
                (
                    entry.is_denied,
                    entry.declared.metadata.creation_timestamp.clone(),
                )
            })
            .cloned()
    }

    /// Returns the Configurators whose webhooks this host should serve, but has not loaded.
    pub(crate) fn unloaded(&self) -> Vec<Arc<resource::Configurator>> {
        let state = self.0.borrow();
        let unloaded = state
            .entries
            .values()
            .filter(|entry| entry.handlers.is_none() && !entry.is_denied);
        unloaded.map(|entry| entry.declared.clone()).collect()
    }

    pub(crate) async fn started(&self) {
        self.wait_for(|state| state.has_started.then_some(())).await;
    }

    pub(super) async fn serving(&self, key: &ObjectRef) {
        self.wait_for(|state| state.entries.get(key)?.handlers.as_ref().map(|_| ()))
            .await;
    }

    /// Waits until this replica has seen the Configurator of a route.
    pub(super) async fn known(&self, route: &Route) {
        self.wait_for(|state| {
            (state.entry(route).is_some() || state.removed.contains(route)).then_some(())
        })
        .await;
    }

    /// Returns the metrics of a route's Configurator. No scrape sees those of a removed one.
    pub(super) fn series(&self, route: &Route) -> Series {
        self.0
            .borrow()
            .entry(route)
            .map(|entry| entry.series.clone())
            .unwrap_or_default()
    }

    /// Returns the handlers for a webhook, or `None` if it was removed. Waits for a load, which another replica may have finished first.
    pub(super) async fn find(&self, route: &Route) -> Result<Option<Arc<WebhookHandlers>>, String> {
        let (key, hook) = (&route.key, route.hook);
        self.wait_for(|state| match state.entry(route) {
            Some(entry) if entry.has(hook) && entry.handlers.is_some() => {
                Some(Ok(entry.handlers.clone()))
            }
            Some(entry) if entry.is_loading => None,
            Some(entry) if entry.allows(hook) && hook.handler(&entry.declared).is_some() => {
                Some(Err(not_running(key)))
            }
            _ => state.removed.contains(route).then_some(Ok(None)),
        })
        .await
    }

    async fn wait_for<T>(&self, found: impl Fn(&State) -> Option<T>) -> T {
        let mut changes = self.0.subscribe();
        loop {
            if let Some(found) = found(&changes.borrow_and_update()) {
                return found;
            }
            // `self` holds the sender.
            let _ = changes.changed().await;
        }
    }
}

pub(super) fn not_running(key: &ObjectRef) -> String {
    format!("the Configurator {key} is not running; see `configurator status {key}`")
}
