//! Reads the inventories that a host takes over and their sequence numbers with two lists, instead of two requests each.
//!
//! Only the host that handles an owner writes its inventory. A list that starts after the takeover therefore stays current for each
//! inventory until this host first uses it.

use std::collections::HashSet;
use std::sync::Arc;

use configurator_core::desired::marks::CONFIGURATOR;
use configurator_core::request::ObjectRef;
use configurator_resource::object_set::{ObjectSet, SetOwner};
use futures::StreamExt as _;
use kube::api::ApiResource;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::InventoryStore;
use super::loading::Numbers;
use crate::watching::informers::{self, Budget, CachedObject, Store, Watch};
use crate::watching::watched::LazyObject;

/// The number of inventories in use at which a list that has not completed is given up.
const MAX_USED: usize = 65_536;

/// The list of one takeover. It starts with the first read.
pub(super) struct Prefetch {
    budget: Budget,
    listed: OnceCell<()>,
    state: Mutex<State>,
    /// The sequence numbers that the host has not used.
    numbers: Mutex<Numbers>,
}

/// The first page of an inventory, as the list has shown it.
pub(super) struct ListedPage {
    pub(super) page: ObjectSet,
    /// The sequence number that the config store had after the list.
    pub(super) recorded: Option<u64>,
}

impl ListedPage {
    fn of(object: &CachedObject, recorded: Option<u64>) -> Option<Box<Self>> {
        let page = object.json.as_ref()?.read().ok()?;
        Some(Box::new(Self { page, recorded }))
    }

    /// Returns whether this is the only page, and has the recorded number.
    pub(super) fn is_whole(&self) -> bool {
        self.page.spec.pages <= 1 && self.recorded == Some(self.page.spec.sequence)
    }
}

enum State {
    /// The list has not completed. The host has used these inventories.
    Pending(HashSet<ObjectRef>),
    /// The listed inventories that the host has not used.
    Listed(Store),
}

impl Prefetch {
    /// Removes an inventory from the list, because the host may write it from now on.
    fn take(&self, name: &ObjectRef) -> Option<Arc<CachedObject>> {
        let state = &mut *self.state.lock();
        match state {
            State::Listed(unused) => return unused.remove(name),
            State::Pending(used) if used.len() < MAX_USED => {
                used.insert(name.clone());
            }
            State::Pending(_) => *state = State::Listed(Store::new(self.budget.clone())),
        }
        None
    }
}

impl InventoryStore {
    /// Discards any earlier list, because the host has taken over owners. The inventories of the owners `known` are already in use.
    pub(in crate::sets) fn take_over(&self, budget: Budget, known: impl Iterator<Item = SetOwner>) {
        let used = known.map(|owner| self.name_of(&owner)).collect();
        let prefetch = Prefetch {
            budget,
            listed: OnceCell::new(),
            state: Mutex::new(State::Pending(used)),
            numbers: Mutex::default(),
        };
        *self.prefetch.lock() = Some(Arc::new(prefetch));
    }

    pub(super) fn mark_used(&self, name: &ObjectRef) {
        if let Some(prefetch) = &*self.prefetch.lock() {
            prefetch.take(name);
        }
    }

    /// Returns the first page of an inventory at its first use. `None` does not mean that it is absent.
    pub(super) async fn prefetched(&self, owner: &SetOwner) -> Option<Box<ListedPage>> {
        let prefetch = self.completed_list().await?;
        let recorded = prefetch.numbers.lock().remove(&self.sequence_key(owner, 0));
        ListedPage::of(&*prefetch.take(&self.name_of(owner))?, recorded)
    }

    /// Works like [`prefetched`](Self::prefetched), but does not count as a use.
    pub(super) async fn peek_prefetched(&self, owner: &SetOwner) -> Option<Box<ListedPage>> {
        let prefetch = self.completed_list().await?;
        let object = match &*prefetch.state.lock() {
            State::Listed(unused) => unused.get(&self.name_of(owner))?.clone(),
            State::Pending(_) => return None,
        };
        let numbers = prefetch.numbers.lock();
        ListedPage::of(&object, numbers.get(&self.sequence_key(owner, 0)).copied())
    }

    async fn completed_list(&self) -> Option<Arc<Prefetch>> {
        let prefetch = self.prefetch.lock().clone()?;
        prefetch
            .listed
            .get_or_init(|| Box::pin(self.list(&prefetch)))
            .await;
        Some(prefetch)
    }

    /// Lists until a request fails or the budget is full.
    async fn list(&self, prefetch: &Prefetch) {
        let resource = ApiResource::erase::<ObjectSet>(&());
        let api = informers::api(&self.client, &resource, &self.configurator.namespace);
        let selector = format!("{CONFIGURATOR}={}", self.configurator.uid);
        let mut pages = Watch::<LazyObject>::new(api).labels(&selector).pages();
        let mut unused = Store::new(prefetch.budget.clone());
        let mut count = 0;
        'listing: while let Some(Ok(page)) = pages.next().await {
            for object in page.items {
                if !prefetch.budget.has_room_for(object.size()) {
                    break 'listing;
                }
                unused.insert(Arc::new(CachedObject::new(object, &resource)));
                count += 1;
            }
        }
        if count > 0 {
            // After a failure, each set reads its own number, and reports the fault.
            let numbers = self.numbers(&self.prefix).await.unwrap_or_default();
            *prefetch.numbers.lock() = numbers;
        }
        let mut state = prefetch.state.lock();
        if let State::Pending(used) = &*state {
            for name in used {
                unused.remove(name);
            }
            *state = State::Listed(unused);
        }
    }
}
