//! Watches the namespaces of the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, PartialObjectMeta};
use kube::core::{Selector, SelectorExt as _};
use kube::{Client, ResourceExt as _};
use tokio::sync::watch;

use super::Tenancy;
use crate::watching::informers::Watch;
use crate::watching::informers::updates::{self, Update};

/// The longest wait for the first listing.
const LIST_TIMEOUT: Duration = Duration::from_secs(5);

/// The identity and labels of a namespace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct KnownNamespace {
    pub(crate) uid: String,
    pub(crate) labels: BTreeMap<String, String>,
}

/// Namespaces by their names.
pub(crate) type NamespaceSet = BTreeMap<String, KnownNamespace>;

/// All namespaces. `None` until the first listing completes.
#[derive(Debug, Clone)]
pub(crate) struct Namespaces {
    known: watch::Sender<Option<Arc<NamespaceSet>>>,
    /// The names of the namespaces that are being deleted.
    terminating: watch::Sender<BTreeSet<String>>,
}

impl Default for Namespaces {
    fn default() -> Self {
        Self {
            known: watch::Sender::new(None),
            terminating: watch::Sender::default(),
        }
    }
}

impl Namespaces {
    /// Subscribes to the names of the namespaces that are being deleted.
    pub(crate) fn terminating(&self) -> watch::Receiver<BTreeSet<String>> {
        self.terminating.subscribe()
    }

    /// Subscribes to the namespaces.
    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<Arc<NamespaceSet>>> {
        self.known.subscribe()
    }

    /// Returns the namespaces, or `None` until the first listing completes.
    pub(crate) fn known(&self) -> Option<Arc<NamespaceSet>> {
        self.known.borrow().clone()
    }

    /// Evaluates a selector, now and at each change. Returns `None` if the first listing does not complete within 5 s.
    pub(crate) async fn selected(
        &self,
        client: Client,
        selector: Selector,
    ) -> Option<SelectedNamespaces> {
        let mut all = self.subscribe();
        let listed = tokio::time::timeout(LIST_TIMEOUT, all.wait_for(Option::is_some)).await;
        listed.ok()?.ok()?;
        let mut selected = SelectedNamespaces {
            api: Api::all(client),
            selector,
            all,
            names: BTreeSet::new(),
        };
        selected.select();
        Some(selected)
    }
}

/// The namespaces that a selector selects.
#[derive(Debug, Clone)]
pub struct SelectedNamespaces {
    api: Api<Namespace>,
    selector: Selector,
    all: watch::Receiver<Option<Arc<NamespaceSet>>>,
    names: BTreeSet<String>,
}

impl SelectedNamespaces {
    /// Returns whether the selector selects this namespace.
    pub(crate) fn contains(&self, name: &str) -> bool {
        self.names.contains(name)
    }

    /// Reads a namespace from the API, and returns whether the selector selects it. Unlike [`contains`](Self::contains), this does not
    /// depend on a watch that may lag behind.
    pub(crate) async fn read_is_selected(&self, name: &str) -> kube::Result<bool> {
        let namespace = self.api.get_metadata_opt(name).await?;
        Ok(namespace.is_some_and(|namespace| self.selector.matches(namespace.labels())))
    }

    /// Waits until the selected namespaces change.
    pub(crate) async fn changed(&mut self) {
        loop {
            if self.all.changed().await.is_err() {
                return std::future::pending().await;
            }
            if self.select() {
                return;
            }
        }
    }

    /// Evaluates the selector. Returns whether the selected namespaces have changed.
    fn select(&mut self) -> bool {
        let all = self.all.borrow_and_update().clone().unwrap_or_default();
        let selected = all
            .iter()
            .filter(|(_, namespace)| self.selector.matches(&namespace.labels));
        let names: BTreeSet<String> = selected.map(|(name, _)| name.clone()).collect();
        let is_changed = names != self.names;
        self.names = names;
        is_changed
    }
}

/// Watches the namespaces.
pub(crate) async fn run(tenancy: Arc<Tenancy>, client: Client, seed: u64) {
    let api: Api<PartialObjectMeta<Namespace>> = Api::all(client);
    let mut updates = updates::atomic::<_, _, Vec<_>>(Watch::new(api).events(seed), |namespace| {
        (
            namespace.metadata.deletion_timestamp.is_some(),
            into_entry(namespace),
        )
    });
    let Namespaces { known, terminating } = &tenancy.namespaces;
    let mut has_failed = false;
    while let Some(update) = updates.next().await {
        match update {
            Update::Listed(listed) => {
                has_failed = false;
                let deleted = listed.iter().filter(|(is_terminating, _)| *is_terminating);
                let deleted = BTreeSet::from_iter(deleted.map(|(_, (name, _))| name.clone()));
                terminating.send_if_modified(|names| std::mem::replace(names, deleted) != *names);
                let listed = Arc::new(NamespaceSet::from_iter(
                    listed.into_iter().map(|(_, entry)| entry),
                ));
                known.send_if_modified(|known| {
                    let is_changed = known.as_ref() != Some(&listed);
                    *known = Some(listed);
                    is_changed
                });
            }
            Update::Applied(namespace) => {
                terminating.send_if_modified(|names| match namespace.metadata.deletion_timestamp {
                    Some(_) => names.insert(namespace.name_any()),
                    None => names.remove(&namespace.name_any()),
                });
                let (name, namespace) = into_entry(namespace);
                known.send_if_modified(|known| {
                    let known = Arc::make_mut(known.get_or_insert_default());
                    known.insert(name, namespace.clone()) != Some(namespace)
                });
            }
            Update::Deleted(namespace) => {
                let name = namespace.name_any();
                terminating.send_if_modified(|names| names.remove(&name));
                known.send_if_modified(|known| {
                    let known = Arc::make_mut(known.get_or_insert_default());
                    known.remove(&name).is_some()
                });
            }
            Update::Failed(error) => {
                if !std::mem::replace(&mut has_failed, true) {
                    let error = error.message;
                    tracing::warn!(error, "the Namespaces cannot be watched; the host retries");
                }
            }
        }
    }
}

fn into_entry(namespace: PartialObjectMeta<Namespace>) -> (String, KnownNamespace) {
    let metadata = namespace.metadata;
    let known = KnownNamespace {
        uid: metadata.uid.unwrap_or_default(),
        labels: metadata.labels.unwrap_or_default(),
    };
    (metadata.name.unwrap_or_default(), known)
}
