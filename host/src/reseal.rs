//! Seals inventories and machine states again, after the state key or the host's records were lost.
//!
//! A *seal* is a keyed checksum. Without its key, nothing proves who wrote a state, so an administrator must review what hosts will trust.
//! A [`Review`] holds the content that it shows, and computes the new seals from that copy.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt::Debug;
use std::sync::Arc;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::configurator::Configurator;
use configurator_core::digest::digest_of;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ObjectRef;
use configurator_resource::flow::{ClusterFlow, Flow};
use configurator_resource::object_set::ObjectSet;
use configurator_resource::{self as resource, ClusterConfigurator, Stored, key_of};
use configurator_sinks::configstore::ConfigStore;
use configurator_sinks::secretstore::{STATE_KEY, SecretStore};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, ApiResource, ListParams};
use kube::core::GroupVersionKind;
use kube::discovery::{self, Scope};
use kube::{Client, ResourceExt as _};
use serde::de::DeserializeOwned;

use crate::declaration::{self, FlowSet};
use crate::machine::state_store::{LoadedState, RefusedState, StateStore};
use crate::records::identity::Origins;
use crate::records::seal::{Evidence, HostKey, StateKey, random};
use crate::sets::{InventoryStore, RefusedInventory, origin_of};

/// The number of objects in one page of a list.
const PAGE_SIZE: u32 = 200;

/// The inventories and states that hosts refuse.
pub struct Review {
    /// Those that can get a new seal.
    pub candidates: Vec<Candidate>,
    /// A description of each one that cannot, and of each Configurator that the review could not examine.
    pub obstacles: Vec<String>,
    /// True if the secret store has no state key.
    pub is_key_missing: bool,
    key: HostKey,
}

/// An inventory or a state that can get a new seal.
pub struct Candidate {
    /// The Configurator and the object, such as `shops:shop/books`.
    pub name: String,
    /// The content that hosts would trust.
    pub evidence: Evidence,
    refused: Refused,
}

enum Refused {
    Inventory(Arc<InventoryStore>, RefusedInventory),
    State(Arc<StateStore>, Box<RefusedState>),
}

/// A review in progress.
struct Reviewer<'a> {
    client: &'a Client,
    records: Arc<dyn ConfigStore>,
    key: Arc<HostKey>,
    is_selected: &'a (dyn Fn(&str) -> bool + Sync),
    /// The number of Configurators that trust or would trust each stored state.
    claims: HashMap<u64, usize>,
    review: Review,
}

impl Review {
    /// Examines every Configurator, and keeps the candidates whose names are selected. Writes nothing.
    ///
    /// # Errors
    /// Fails if the API or a store refuses a read.
    pub async fn read(
        client: &Client,
        records: Arc<dyn ConfigStore>,
        secrets: Arc<dyn SecretStore>,
        is_selected: &(dyn Fn(&str) -> bool + Sync),
    ) -> Result<Self, Fault> {
        // A review must not create the key. No seal is valid for a random one.
        let substitute = match secrets.get(STATE_KEY).await {
            Ok(Some(_)) => None,
            // The cluster store reports a deleted key with a generic fault, so that no host replaces it.
            Err(fault) if fault.kind != FaultKind::ResourceGeneric => return Err(fault),
            Ok(None) | Err(_) => Some(StateKey::new(random()?)),
        };
        let is_key_missing = substitute.is_some();
        let mut reviewer = Reviewer {
            client,
            records,
            key: Arc::new(HostKey::new(secrets.clone(), substitute)),
            is_selected,
            claims: HashMap::new(),
            review: Self {
                candidates: Vec::new(),
                obstacles: Vec::new(),
                is_key_missing,
                key: HostKey::new(secrets, None),
            },
        };
        let object_sets = reviewer.object_sets().await?;
        for configurator in reviewer.configurators().await? {
            reviewer
                .review_inventories(&configurator, &object_sets)
                .await?;
            reviewer.review_states(&configurator).await?;
        }
        Ok(reviewer.finish())
    }

    /// Returns a digest that changes with any content of any candidate.
    #[must_use]
    pub fn digest(&self) -> String {
        digest_of(self.candidates.iter().flat_map(|candidate| {
            let Evidence {
                summary,
                warnings,
                content,
            } = &candidate.evidence;
            [&candidate.name, content]
                .into_iter()
                .chain(summary)
                .chain(warnings)
                .map(String::as_bytes)
        }))
    }

    /// Creates the state key if the secret store has none.
    ///
    /// # Errors
    /// Fails if the secret store refuses the key.
    pub async fn create_key(&self) -> Result<(), Fault> {
        self.key.create().await.map(drop)
    }

    /// Seals a candidate as it was read. Call [`create_key`](Self::create_key) first.
    ///
    /// # Errors
    /// Fails if a write fails, or if the candidate has changed. A new review then lists what remains.
    pub async fn seal(&self, candidate: &Candidate) -> Result<(), Fault> {
        let key = self.key.get().await?;
        match &candidate.refused {
            Refused::Inventory(store, inventory) => store.reseal(inventory, key).await,
            Refused::State(store, state) => store.reseal(state, key).await,
        }
    }
}

impl Reviewer<'_> {
    async fn configurators(&mut self) -> Result<Vec<Configurator>, Fault> {
        let mut valid = Vec::new();
        for (found, checked) in configurators(self.client).await? {
            match checked {
                _ if found.spec.sets.is_none() && found.spec.machine.is_none() => {}
                Ok(configurator) => valid.push(configurator),
                Err(problem) => self.report(&format!("{}:*", found.key()), &problem),
            }
        }
        Ok(valid)
    }

    async fn object_sets(&mut self) -> Result<BTreeMap<ObjectRef, ObjectSet>, Fault> {
        let api = objects::api_for(
            self.client.clone(),
            &ApiResource::erase::<ObjectSet>(&()),
            "",
        );
        let mut object_sets = BTreeMap::new();
        for object in list(&api, ListParams::default()).await? {
            let key = key_of(&object);
            match serde_json::to_value(object).and_then(serde_json::from_value::<ObjectSet>) {
                Ok(object_set) if object_set.is_witness() => {}
                Ok(object_set) => drop(object_sets.insert(key, object_set)),
                Err(error) => self.report(
                    &key.to_string(),
                    &format!("the ObjectSet cannot be read: {error}"),
                ),
            }
        }
        Ok(object_sets)
    }

    async fn review_inventories(
        &mut self,
        configurator: &Configurator,
        all: &BTreeMap<ObjectRef, ObjectSet>,
    ) -> Result<(), Fault> {
        let store = Arc::new(InventoryStore::new(
            self.client.clone(),
            self.records.clone(),
            self.key.clone(),
            configurator,
            Origins::new(self.records.clone(), &configurator.uid),
        ));
        for head in all.values() {
            let owner = &head.spec.owner;
            let Some(origin) =
                origin_of(head).filter(|_| head.spec.configurator.uid == configurator.uid)
            else {
                continue;
            };
            let object = ObjectRef {
                namespace: owner.namespace.clone(),
                name: owner.name.clone(),
            };
            let name = format!("{}:{object}", configurator.key);
            if !(self.is_selected)(&name) {
                continue;
            }
            match store.review(&head.spec, &origin, all).await? {
                None => {}
                Some(Ok((evidence, inventory))) => {
                    let refused = Refused::Inventory(store.clone(), inventory);
                    self.review.candidates.push(Candidate {
                        name,
                        evidence,
                        refused,
                    });
                }
                Some(Err(reason)) => self.report(&name, &format!("{reason}; abandon the set")),
            }
        }
        Ok(())
    }

    async fn review_states(&mut self, configurator: &Configurator) -> Result<(), Fault> {
        if configurator.machine.is_none() {
            return Ok(());
        }
        let watch = &configurator.watch;
        let kind = GroupVersionKind::gvk(&watch.group, &watch.version, &watch.kind);
        let (resource, capabilities) = match discovery::pinned_kind(self.client, &kind).await {
            Ok(found) => found,
            Err(error) if objects::is_missing(&error) => return Ok(()),
            Err(error) => return Err(fault_of(&format!("the kind {}", watch.kind), false, &error)),
        };
        let watched = match self
            .watched(configurator, &resource, capabilities.scope)
            .await
        {
            Ok(watched) => watched,
            // A selector of one tenant must not block the recovery of the others.
            Err(fault) if fault.status == Some(400) => {
                self.report(&format!("{}:*", configurator.key), &fault.message);
                return Ok(());
            }
            Err(fault) => return Err(fault),
        };
        let store = StateStore::new(
            self.client.clone(),
            resource,
            configurator,
            self.records.clone(),
            self.key.clone(),
        );
        let Some(store) = store.map(Arc::new) else {
            return Ok(());
        };
        for (object, uid) in watched {
            let name = format!("{}:{object}", configurator.key);
            match store.load(&object, &uid, &[]).await? {
                LoadedState::State(handle, _) => {
                    *self.claims.entry(handle.identity()).or_default() += 1
                }
                LoadedState::Untrusted(handle, _) if (self.is_selected)(&name) => {
                    match store.review(*handle).await? {
                        Ok((evidence, state)) => {
                            *self.claims.entry(state.handle.identity()).or_default() += 1;
                            let refused = Refused::State(store.clone(), Box::new(state));
                            self.review.candidates.push(Candidate {
                                name,
                                evidence,
                                refused,
                            });
                        }
                        Err(reason) => self
                            .report(&name, &format!("{reason}; use `configurator flow restart`")),
                    }
                }
                LoadedState::Untrusted(..) | LoadedState::Gone => {}
            }
        }
        Ok(())
    }

    /// Returns the objects that a Configurator selects, with their uids.
    async fn watched(
        &self,
        configurator: &Configurator,
        resource: &ApiResource,
        scope: Scope,
    ) -> Result<Vec<(ObjectRef, String)>, Fault> {
        let (watch, own_namespace) = (&configurator.watch, &configurator.key.namespace);
        if scope == Scope::Cluster && !own_namespace.is_empty() {
            return Ok(Vec::new());
        }
        let params = ListParams::default().labels(&watch.namespace_selector);
        let namespaces = list(&Api::<Namespace>::all(self.client.clone()), params).await?;
        let mut namespaces =
            BTreeSet::from_iter(namespaces.iter().map(|namespace| namespace.name_any()));
        namespaces.retain(|name| {
            (watch.namespaces.is_empty() || watch.namespaces.contains(name))
                && !watch.excludes(name)
        });
        let api = objects::api_for(self.client.clone(), resource, own_namespace);
        let params = ListParams::default()
            .labels(&watch.label_selector)
            .fields(&watch.field_selector);
        let found = list(&api, params).await?.into_iter();
        let found = found.map(|object| (key_of(&object), object.uid().unwrap_or_default()));
        Ok(found
            .filter(|(key, _)| scope == Scope::Cluster || namespaces.contains(&key.namespace))
            .collect())
    }

    fn report(&mut self, name: &str, problem: &str) {
        if (self.is_selected)(name) {
            self.review.obstacles.push(format!("{name}: {problem}"));
        }
    }

    /// Excludes the states that several Configurators read, because a new seal for one would take the state from the others.
    fn finish(mut self) -> Review {
        for candidate in std::mem::take(&mut self.review.candidates) {
            match &candidate.refused {
                Refused::State(_, state)
                    if self.claims.get(&state.handle.identity()) != Some(&1) =>
                {
                    self.report(&candidate.name, "another Configurator uses the same state; skip the one that did not write it");
                }
                _ => self.review.candidates.push(candidate),
            }
        }
        self.review
    }
}

/// Returns all Configurators, each with its checked form or the reason why it has none.
pub(crate) async fn configurators(
    client: &Client,
) -> Result<Vec<(resource::Configurator, Result<Configurator, String>)>, Fault> {
    let shared = all::<Stored<ClusterFlow>>(client)
        .await?
        .into_iter()
        .map(|flow| -> Flow { flow.0.into() });
    let own = all::<Stored<Flow>>(client)
        .await?
        .into_iter()
        .map(|flow| flow.0);
    let flows: FlowSet = shared.chain(own).collect();
    let shared = all::<Stored<ClusterConfigurator>>(client)
        .await?
        .into_iter();
    let shared = shared.map(|found| -> resource::Configurator { found.0.into() });
    let own = all::<Stored<resource::Configurator>>(client)
        .await?
        .into_iter()
        .map(|found| found.0);
    let check = |found| {
        let checked = declaration::check(&found, &flows);
        (
            found,
            checked.map_err(|error| format!("the Configurator is invalid: {error}")),
        )
    };
    Ok(shared.chain(own).map(check).collect())
}

async fn all<K>(client: &Client) -> Result<Vec<K>, Fault>
where
    K: kube::Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned,
{
    list(&Api::all(client.clone()), ListParams::default()).await
}

async fn list<K>(api: &Api<K>, params: ListParams) -> Result<Vec<K>, Fault>
where
    K: kube::Resource + Clone + Debug + DeserializeOwned,
{
    let mut found = Vec::new();
    let mut next = Some(params.limit(PAGE_SIZE));
    while let Some(params) = next {
        let page = api.list(&params).await;
        let page =
            page.map_err(|error| fault_of(&format!("list {}", api.resource_url()), false, &error))?;
        next = objects::next_page(params, &page.metadata);
        found.extend(page.items);
    }
    Ok(found)
}
