//! Stores the machine states of objects in the object's status, in a ConfigMap or in the config store.
//!
//! A stored state consists of the phase, the nodes and the *memento*. People and programs read the phase and the nodes. Only the host reads
//! the memento, which has the form `2.<revision>.<base>.<seal>.<engine>`. The revision counts the writes. The engine part is the private
//! state of the machine's engine. The *seal* is a keyed checksum. It covers the base, the object's uid, the revision, the phase, the nodes
//! and the engine part, so the host detects changes by other writers.
//!
//! A seal alone does not prevent restoring an old state, or copying a state to another Configurator. The config store therefore has an
//! entry for each object and Configurator (`revisions/<name of the Configurator>/<uid>`). The entry holds the revision and the seal of one
//! stored state, the *recorded* state. When the host stores a new state, it uses the recorded seal as the *base* of that state. The host
//! accepts the recorded state, and later states whose base is the recorded seal. A new entry starts with a random value instead of a seal,
//! so a state of another Configurator never has a matching base. Each update of the record invalidates all states that a host stored
//! earlier or concurrently.
//!
//! The host does not record the state at every step. If a step must not run twice, the host records the state before it executes the step.
//!
//! A state larger than [`MAX_INLINE_SIZE`] bytes goes to the config store, under `states/<name of the Configurator>/<uid>/<revision>`. The
//! object or ConfigMap then holds only the phase and a memento without the engine part.
//!
//! A flow continues with the tree that it started with, even if the declaration changes. Before the host stores the first state, it stores
//! the trees that contain flows under `trees/<name of the Configurator>/<digest>`. It keeps these trees as long as the other records.

mod location;
mod memento;
mod reseal;
mod restore;

use std::sync::Arc;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::configurator::{Configurator, StateLocation};
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::machine::memento::Memento;
use configurator_core::machine::phase::Machine;
use configurator_core::machine::state::State;
use configurator_core::machine::tree::Node;
use configurator_core::request::ObjectRef;
use configurator_sinks::configstore::{ConfigStore, Fence};
use kube::Client;
use kube::api::ApiResource;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::OnceCell;

pub use self::location::config_map_name;
use self::location::{value_at, value_at_mut};
pub use self::memento::read_unverified;
use self::memento::{FORMAT_VERSION, check_successor, sealed_fields, split_memento};
pub(crate) use self::reseal::RefusedState;
pub(crate) use self::restore::RestoredState;
use super::state_records::{Entry, Position, StateRecords};
use crate::cache::ReadCache;
use crate::records::seal::HostKey;

/// The maximum size of a state in an object or ConfigMap, in bytes.
const MAX_INLINE_SIZE: usize = 256 * 1024;

/// Stores the states of one Configurator's objects.
pub(crate) struct StateStore {
    client: Client,
    resource: ApiResource,
    /// The machine, including the trees of earlier declarations that the host has loaded so far.
    machine: Mutex<Arc<Machine>>,
    /// A cell that is set once the host has stored the trees.
    trees_stored: OnceCell<()>,
    location: StateLocation,
    configurator: ObjectRef,
    configurator_uid: String,
    cluster: Arc<OnceCell<String>>,
    records: StateRecords,
    key: Arc<HostKey>,
    cache: ReadCache,
}

/// An object, and the metadata of its stored state.
#[derive(Debug, Clone)]
pub(crate) struct StateHandle {
    key: ObjectRef,
    uid: String,
    /// The newest observed version of the object.
    pub(crate) object: Value,
    /// The resource version of the object or ConfigMap that holds the state. Empty if the ConfigMap does not exist yet.
    version: String,
    revision: u64,
    /// The stored memento.
    stored: Option<String>,
    /// The seal of the stored memento.
    seal: String,
    /// A memento whose write received no response.
    attempted: Option<String>,
    /// The entry in the config store.
    recorded: Option<Entry>,
    /// True if the stored state is untrusted, so that no new state may use it as its base.
    needs_new_base: bool,
    position: Option<Position>,
}

impl StateHandle {
    /// Returns whether a state is stored, and thus visible to others.
    pub(crate) const fn is_stored(&self) -> bool {
        self.stored.is_some()
    }

    /// Returns whether the config store holds the nodes and the engine part of the stored state.
    fn is_offloaded(&self) -> bool {
        let parts = self.stored.as_deref().and_then(split_memento);
        parts.is_some_and(|(.., engine)| engine.is_empty())
    }

    /// Returns whether this handle is still valid, given the stored state `found`. It is valid if `found` is the state that this handle
    /// last stored or tried to store.
    pub(crate) fn is_valid_for(&self, found: &Self) -> bool {
        self.uid == found.uid
            && (self.stored == found.stored
                || self.attempted.is_some() && self.attempted == found.stored)
    }
}

/// The result of loading a state.
pub(crate) enum LoadedState {
    /// The object was deleted.
    Gone,
    /// The stored state, or the default state if nothing is stored yet.
    State(Box<StateHandle>, Box<State>),
    /// The stored state is outdated, is incomplete, or comes from a writer other than a host. The string gives the reason.
    Untrusted(Box<StateHandle>, String),
}

/// The states with a valid seal that a read accepts.
#[derive(Clone, Copy, PartialEq)]
enum Lineage {
    /// The recorded state and its successors.
    Recorded,
    /// Also any state with a higher revision.
    Newer,
}

/// The result of storing a state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SaveOutcome {
    /// The state is stored.
    Stored,
    /// The object was deleted.
    Gone,
    /// Another writer has stored a state meanwhile.
    Conflict,
}

impl StateStore {
    pub(crate) fn new(
        client: Client,
        resource: ApiResource,
        configurator: &Configurator,
        config: Arc<dyn ConfigStore>,
        key: Arc<HostKey>,
    ) -> Option<Self> {
        let mode = configurator.machine.as_ref()?;
        Some(Self {
            client,
            resource,
            machine: Mutex::new(mode.machine.clone()),
            trees_stored: OnceCell::new(),
            location: mode.location.clone(),
            configurator: configurator.key.clone(),
            configurator_uid: configurator.uid.clone(),
            cluster: Arc::default(),
            records: StateRecords::new(config, &configurator.key),
            key,
            cache: ReadCache::default(),
        })
    }

    /// Makes the records name this cluster, once it is known.
    pub(crate) fn with_cluster(self, cluster: Arc<OnceCell<String>>) -> Self {
        Self { cluster, ..self }
    }

    /// Makes the writes of states visible to the reads of this cache.
    pub(crate) fn with_cache(self, cache: ReadCache) -> Self {
        Self { cache, ..self }
    }

    /// Loads the current object and its state, after stamping its records with `fences`.
    ///
    /// # Errors
    /// Fails if a request for any part of the state fails.
    pub(crate) async fn load(
        &self,
        key: &ObjectRef,
        uid: &str,
        fences: &[Fence],
    ) -> Result<LoadedState, Fault> {
        self.key.get().await?;
        self.records.stamp(uid, fences).await?;
        let Some(object) = self.object(key, uid).await? else {
            return Ok(LoadedState::Gone);
        };
        self.read_state(key, uid, object, Lineage::Recorded).await
    }

    /// Reads and verifies the state that an object has under this uid.
    async fn read_state(
        &self,
        key: &ObjectRef,
        uid: &str,
        object: Value,
        lineage: Lineage,
    ) -> Result<LoadedState, Fault> {
        let seals = self.key.get().await?;
        let stored_parts = self.read_parts(key, uid, &object).await?;
        let recorded = self.records.entry(uid).await?;
        let mut handle = Box::new(StateHandle {
            key: key.clone(),
            uid: uid.to_owned(),
            object,
            version: stored_parts.version.clone(),
            revision: recorded.as_ref().map_or(0, Entry::revision),
            stored: stored_parts.memento.clone(),
            seal: String::new(),
            attempted: None,
            recorded,
            needs_new_base: false,
            position: None,
        });
        let untrusted = |mut handle: Box<StateHandle>, reason: &str| {
            handle.needs_new_base = true;
            Ok(LoadedState::Untrusted(handle, reason.to_owned()))
        };
        let Some(text) = stored_parts.memento else {
            let has_started = stored_parts
                .phase
                .is_some_and(|phase| phase != self.machine().initial && !phase.is_empty());
            return match (
                handle.revision,
                has_started || has_nodes(stored_parts.nodes.as_ref()),
            ) {
                (0, false) => Ok(LoadedState::State(handle, Box::default())),
                (0, true) => untrusted(handle, "it has a phase or nodes that no host has written"),
                _ => untrusted(handle, "its memento was removed"),
            };
        };
        let Some((revision, base, seal, engine)) = split_memento(&text) else {
            return untrusted(
                handle,
                "its memento was not written by a host of this version",
            );
        };
        let phase = stored_parts.phase.unwrap_or_default();
        let (nodes, engine) = match engine {
            "" => match self.records.offloaded(uid, revision).await? {
                Some(offloaded) => offloaded,
                None => return untrusted(handle, "its nodes are missing from the config store"),
            },
            engine => (
                stored_parts.nodes.unwrap_or_else(|| json!({})),
                engine.to_owned(),
            ),
        };
        const CHANGED: &str = "its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`";
        let state = Document::parse(engine.as_str()).ok().and_then(|engine| {
            let memento = Memento {
                phase,
                nodes,
                engine,
            };
            memento.into_state().ok()
        });
        let Some(state) = state else {
            return untrusted(handle, CHANGED);
        };
        let is_sealed = Memento::sealed_nodes(&state).is_ok_and(|nodes| {
            let number = revision.to_string();
            let parts = sealed_fields(base, uid, &number, &state.phase, &nodes, &engine);
            seals.verify(&parts, seal)
        });
        if !is_sealed {
            return untrusted(handle, CHANGED);
        }
        if let Err(reason) = check_successor(handle.recorded.as_ref(), revision, base, seal)
            && !(lineage == Lineage::Newer && revision > handle.revision)
        {
            return untrusted(handle, &reason);
        }
        if let Some(reason) = self.load_trees(&state).await? {
            return untrusted(handle, &reason);
        }
        handle.revision = revision;
        handle.seal = seal.to_owned();
        handle.position = Some(Position {
            phase: state.phase.clone(),
            visit: state.visit,
        });
        Ok(LoadedState::State(handle, Box::new(state)))
    }

    /// Returns the declared machine, including the trees of earlier declarations that the host has loaded so far.
    pub(crate) fn machine(&self) -> Arc<Machine> {
        self.machine.lock().clone()
    }

    /// Loads the trees that the phases of a state began with. Returns the reason if the state cannot continue without a missing one.
    async fn load_trees(&self, state: &State) -> Result<Option<String>, Fault> {
        let machine = self.machine();
        for (phase, root) in &state.nodes {
            let is_needed = *phase == state.phase || state.unfinished.as_ref() == Some(phase);
            if let Some(digest) = machine.missing_tree(phase, root)
                && !self.load_tree(digest).await?
                && is_needed
            {
                let reason = format!(
                    "its phase {phase:?} began under an earlier declaration, whose tree {digest} is missing from the config store or was modified"
                );
                return Ok(Some(reason));
            }
        }
        Ok(None)
    }

    /// Loads a tree of an earlier declaration. Returns `false` if the tree is missing or differs from what a host stored.
    async fn load_tree(&self, digest: &str) -> Result<bool, Fault> {
        let tree = self.records.tree(digest).await?;
        let Some(tree) = tree.and_then(|tree| Node::restored(digest, &tree)) else {
            return Ok(false);
        };
        let mut machine = self.machine.lock();
        Arc::make_mut(&mut machine).register_tree(digest.to_owned(), tree);
        Ok(true)
    }

    /// Stores the declared trees that contain flows.
    async fn store_trees(&self, fences: &[Fence]) -> Result<(), Fault> {
        let machine = self.machine();
        let trees = machine
            .flow_trees()
            .map(|(_, digest, tree)| (digest, tree.to_string()));
        self.records.store_trees(trees, fences).await
    }

    /// Stores the state. On success, updates `handle` to match the stored state.
    ///
    /// # Errors
    /// Fails if a request to a server fails. The state may or may not be stored then, and storing it again is safe.
    pub(crate) async fn save(
        &self,
        handle: &mut StateHandle,
        state: &State,
        fences: &[Fence],
    ) -> Result<SaveOutcome, Fault> {
        let seals = self.key.get().await?;
        let revision = handle.revision + 1;
        let to_fault = |error| {
            Fault::new(
                FaultKind::ResourceGeneric,
                format!("cannot store the state: {error}"),
            )
        };
        self.trees_stored
            .get_or_try_init(|| self.store_trees(fences))
            .await?;
        let (memento, sealed_nodes) = Memento::of(&self.machine(), state).map_err(to_fault)?;
        handle.position = Some(Position {
            phase: state.phase.clone(),
            visit: state.visit,
        });
        let base = match &handle.recorded {
            Some(recorded) if !handle.needs_new_base => recorded.clone(),
            _ => self.record_new_base(handle, fences).await?,
        };
        let number = revision.to_string();
        let seal = seals.seal(&sealed_fields(
            base.seal(),
            &handle.uid,
            &number,
            &memento.phase,
            &sealed_nodes,
            memento.engine.as_str(),
        ));
        let prefix = format!("{FORMAT_VERSION}.{number}.{}.{seal}.", base.seal());
        if self.location == StateLocation::ConfigStore {
            return self
                .save_to_config_store(handle, &memento, prefix, seal, fences)
                .await;
        }
        let size = nodes_size(&memento.nodes) + memento.engine.size();
        let is_offloaded = size > MAX_INLINE_SIZE;
        let (nodes, text) = if is_offloaded {
            self.records
                .offload(&handle.uid, revision, &memento, fences)
                .await?;
            (json!({}), prefix)
        } else {
            (memento.nodes, prefix + memento.engine.as_str())
        };
        let saved = self.write(handle, &memento.phase, nodes, &text).await?;
        if saved == SaveOutcome::Stored {
            if handle.revision > 0 && (is_offloaded || handle.is_offloaded()) {
                self.records
                    .delete_offloaded(&handle.uid, handle.revision, fences)
                    .await;
            }
            handle.revision = revision;
            handle.seal = seal;
            handle.stored = Some(text);
            handle.attempted = None;
        }
        Ok(saved)
    }

    /// Stores a state whose location is the config store, and records it, all in one transaction.
    async fn save_to_config_store(
        &self,
        handle: &mut StateHandle,
        memento: &Memento,
        text: String,
        seal: String,
        fences: &[Fence],
    ) -> Result<SaveOutcome, Fault> {
        let revision = handle.revision + 1;
        let Some(current) = &handle.recorded else {
            return Ok(SaveOutcome::Conflict);
        };
        let entry = current.successor(revision, &seal).written_by(
            &self.configurator_uid,
            self.cluster.get(),
            handle.position.clone(),
        );
        let current_state = json!({"phase": memento.phase, "memento": text});
        let mut writes = vec![
            self.records.offload_write(&handle.uid, revision, memento),
            self.records
                .current_state_write(&handle.uid, &current_state),
        ];
        if handle.revision > 0 {
            writes.push(self.records.delete_write(&handle.uid, handle.revision));
        }
        handle.attempted = Some(text.clone());
        let is_written =
            self.records
                .record_revision(&handle.uid, Some(current), &entry, writes, fences);
        if !is_written.await? {
            return Ok(SaveOutcome::Conflict);
        }
        handle.revision = revision;
        handle.seal = seal;
        handle.stored = Some(text);
        handle.attempted = None;
        handle.recorded = Some(entry);
        Ok(SaveOutcome::Stored)
    }

    /// Records a new entry for a state that has no stored predecessor. From then on, the host detects a removal of the state.
    async fn record_new_base(
        &self,
        handle: &mut StateHandle,
        fences: &[Fence],
    ) -> Result<Entry, Fault> {
        let entry = Entry::initial(&handle.key, handle.revision)?.written_by(
            &self.configurator_uid,
            self.cluster.get(),
            None,
        );
        self.replace_entry(handle, entry.clone(), fences).await?;
        handle.needs_new_base = false;
        Ok(entry)
    }

    /// Records the stored state.
    ///
    /// # Errors
    /// Fails if the write to the config store fails, or if another writer has recorded a state of the object.
    pub(crate) async fn record_revision(
        &self,
        handle: &mut StateHandle,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let Some(recorded) = &handle.recorded else {
            return Ok(());
        };
        if recorded.revision() == handle.revision {
            return Ok(());
        }
        let entry = recorded
            .successor(handle.revision, &handle.seal)
            .written_by(
                &self.configurator_uid,
                self.cluster.get(),
                handle.position.clone(),
            );
        self.replace_entry(handle, entry, fences).await
    }

    async fn replace_entry(
        &self,
        handle: &mut StateHandle,
        entry: Entry,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let current = handle.recorded.as_ref();
        let is_written =
            self.records
                .record_revision(&handle.uid, current, &entry, Vec::new(), fences);
        if !is_written.await? {
            let message = format!(
                "another writer has recorded a state of {} meanwhile; the host reads it again",
                handle.key
            );
            return Err(Fault::new(FaultKind::ResourceConflict, message));
        }
        handle.recorded = Some(entry);
        Ok(())
    }

    /// Returns the records in the config store.
    pub(crate) const fn records(&self) -> &StateRecords {
        &self.records
    }

    /// Returns the current object, or `None` if it was deleted.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn object(&self, key: &ObjectRef, uid: &str) -> Result<Option<Value>, Fault> {
        let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
        let object = objects::get_json::<Value>(&api, &key.name).await;
        let object =
            object.map_err(|error| fault_of(&format!("the object {key}"), false, &error))?;
        Ok(object.filter(|object| objects::text(object, "/metadata/uid") == uid))
    }

    /// Returns the uid of the object with this name, or `None` if it does not exist.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn uid(&self, key: &ObjectRef) -> Result<Option<String>, Fault> {
        let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
        let object = objects::if_exists(api.get_metadata(&key.name).await);
        let object =
            object.map_err(|error| fault_of(&format!("the object {key}"), false, &error))?;
        Ok(object.and_then(|object| object.metadata.uid))
    }

    /// Returns the kind of the objects.
    pub(crate) fn kind(&self) -> &str {
        &self.resource.kind
    }

    /// Reads the object again. Returns `false` if it was deleted.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn refresh(&self, handle: &mut StateHandle) -> Result<bool, Fault> {
        let Some(object) = self.object(&handle.key, &handle.uid).await? else {
            return Ok(false);
        };
        self.adopt_version(handle, &object);
        handle.object = object;
        Ok(true)
    }

    /// Adopts the resource version of a newer object, so that the next state write does not conflict. Ignores an object that holds a
    /// different state, because the write must detect that.
    pub(crate) fn adopt_version(&self, handle: &mut StateHandle, object: &Value) {
        if let StateLocation::Status { memento, .. } = &self.location
            && value_at(object, memento).and_then(Value::as_str) == handle.stored.as_deref()
        {
            handle.version = objects::text(object, "/metadata/resourceVersion").to_owned();
        }
    }

    /// Returns whether each state write also returns the current object.
    pub(crate) fn writes_return_object(&self) -> bool {
        matches!(self.location, StateLocation::Status { .. })
    }

    /// Returns the object as handlers see it: the declared fields, without the memento.
    ///
    /// # Errors
    /// Fails if the object is nested too deeply.
    pub(crate) fn handler_view(
        &self,
        handle: &StateHandle,
        configurator: &Configurator,
    ) -> Result<Document, Fault> {
        let mut object = handle.object.clone();
        if let StateLocation::Status { memento, .. } = &self.location
            && let Some((last, parents)) = memento.split_last()
            && let Some(Value::Object(fields)) = value_at_mut(&mut object, parents)
        {
            fields.remove(last);
        }
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            metadata.remove("managedFields");
        }
        if let Some(metadata) = object.get_mut("metadata") {
            configurator_core::restore::hide_marks(metadata, &configurator.key);
        }
        let controls = (object
            .get("metadata")
            .filter(|_| configurator.sets.is_some()))
        .and_then(configurator_core::desired::marks::controls_in);
        configurator.watch.fields.apply(&mut object);
        if let Some(controls) = &controls {
            json_patch::merge(&mut object, controls);
        }
        Document::of(&object).map_err(|error| {
            let message = format!(
                "the object {} cannot be passed to a handler: {error}",
                handle.key
            );
            Fault::new(FaultKind::ResourceGeneric, message)
        })
    }
}

/// Returns the serialized size of the nodes, in bytes.
fn nodes_size(nodes: &Value) -> usize {
    serde_json::to_vec(nodes).map_or(usize::MAX, |text| text.len())
}

fn has_nodes(nodes: Option<&Value>) -> bool {
    match nodes {
        None | Some(Value::Null) => false,
        Some(Value::Object(nodes)) => !nodes.is_empty(),
        Some(_) => true,
    }
}
