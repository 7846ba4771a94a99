//! Stores the machine states of objects in the object's status, in a ConfigMap or in the config store.
//!
//! A stored state consists of the phase and the nodes, which people and programs read, and a text that only the host reads:
//! `2.<revision>.<base>.<seal>.<engine>`. The revision counts the writes. The seal covers the base, the object's uid, the revision, the
//! phase, the nodes and the engine part, so the host detects changes by other writers.
//!
//! A seal alone does not prevent restoring an old state, or copying a state to another Configurator. The config store therefore has an entry
//! for each object and Configurator (`revisions/<name of the Configurator>/<uid>`). The entry holds the revision and the seal of one stored
//! state, the *booked* state. The base of a state is the seal of the state that was booked when it was stored. The host accepts the booked
//! state, and later states that have it as their base. A new entry starts with a random value instead of a seal, so a state of another
//! Configurator never has a matching base. Each booking invalidates all states that were stored earlier or concurrently.
//!
//! Not every step is booked. A step that must not be repeated is booked before it executes.
//!
//! A state larger than [`MAX_IN_OBJECT`] bytes is kept in the config store, under `states/<name of the Configurator>/<uid>/<revision>`. The
//! object or ConfigMap then holds only the phase and a memento without the engine part.
//!
//! A flow continues with the tree that it started with, even if the declaration changes. Before the host stores the first state, it stores
//! the trees that contain flows under `trees/<name of the Configurator>/<digest>`. They are kept as long as the other records.

use std::sync::{Arc, Mutex, PoisonError};

use configurator_core::configurator::{Configurator, StatePlace};
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::machine::memento::Memento;
use configurator_core::machine::phase::Machine;
use configurator_core::machine::state::State;
use configurator_core::machine::tree::Node;
use configurator_core::request::ObjectRef;
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject, PatchParams};
use serde_json::{Map, Value, json};
use tokio::sync::OnceCell;

use super::commands::namespace_beside;
use super::state_records::{Entry, StateRecords};
use crate::kubernetes_faults::{fault_of, is_uid_mismatch};
use crate::objects;
use crate::seal::HostKey;
use crate::sinks::configstore::{ConfigStore, Fence};

/// The maximum size of a state in an object or ConfigMap, in bytes.
const MAX_IN_OBJECT: usize = 256 * 1024;
/// The format version of the memento text.
const FORM: &str = "2";
/// The retry limit for a write that conflicts with another write to the object.
const CONFLICTS: usize = 10;

/// Stores the states of one Configurator's objects.
pub(crate) struct StateStore {
    client: Client,
    resource: ApiResource,
    /// The machine, including the trees of earlier declarations that were encountered.
    machine: Mutex<Arc<Machine>>,
    /// Set once the trees are stored.
    kept: OnceCell<()>,
    place: StatePlace,
    configurator: ObjectRef,
    books: StateRecords,
    key: Arc<HostKey>,
}

/// An object, and the metadata of its stored state.
#[derive(Debug, Clone)]
pub(crate) struct StateHandle {
    key: ObjectRef,
    uid: String,
    /// The newest observed version of the object.
    pub(crate) object: Value,
    /// The resource version of the object or ConfigMap that holds the state. Empty if that does not exist yet.
    version: String,
    revision: u64,
    /// The stored memento.
    stored: Option<String>,
    /// The seal of the stored memento.
    seal: String,
    /// A memento whose write received no response.
    attempted: Option<String>,
    /// The entry in the config store.
    booked: Option<Entry>,
    /// True if the stored state is untrusted, so that no new state may use it as its base.
    begins_anew: bool,
}

impl StateHandle {
    /// Returns whether a state is stored, and thus visible to others.
    pub(crate) const fn is_stored(&self) -> bool {
        self.stored.is_some()
    }

    /// Returns whether this value is still valid, given the stored state `found`. That is the case if `found` is the state that this value
    /// last stored or tried to store.
    pub(crate) fn goes_on_as(&self, found: &Self) -> bool {
        self.uid == found.uid
            && (self.stored == found.stored
                || self.attempted.is_some() && self.attempted == found.stored)
    }
}

/// The result of loading a state.
pub(crate) enum Found {
    /// The object was deleted.
    Gone,
    /// The stored state, or the default state if nothing is stored yet.
    State(Box<StateHandle>, Box<State>),
    /// The stored state was not written by a host, or is an older state. The string gives the reason.
    Untrusted(Box<StateHandle>, String),
}

/// The result of storing a state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Saved {
    /// The state is stored.
    Stored,
    /// The object was deleted.
    Gone,
    /// Another writer has stored a state meanwhile.
    Foreign,
}

/// The parts of a stored state.
#[derive(Default)]
struct StoredParts {
    version: String,
    phase: Option<String>,
    nodes: Option<Value>,
    memento: Option<String>,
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
            kept: OnceCell::new(),
            place: mode.place.clone(),
            configurator: configurator.key.clone(),
            books: StateRecords::new(config, &configurator.key),
            key,
        })
    }

    /// Loads the current object and its state.
    ///
    /// # Errors
    /// Fails if a server that holds a part of the state cannot be queried.
    pub(crate) async fn load(&self, key: &ObjectRef, uid: &str) -> Result<Found, Fault> {
        let seals = self.key.get().await?;
        let Some(object) = self.object(key, uid).await? else {
            return Ok(Found::Gone);
        };
        let carried = self.carried(key, uid, &object).await?;
        let booked = self.books.entry(uid).await?;
        let mut held = Box::new(StateHandle {
            key: key.clone(),
            uid: uid.to_owned(),
            object,
            version: carried.version.clone(),
            revision: booked.as_ref().map_or(0, Entry::revision),
            stored: carried.memento.clone(),
            seal: String::new(),
            attempted: None,
            booked,
            begins_anew: false,
        });
        let untrusted = |mut held: Box<StateHandle>, why: &str| {
            held.begins_anew = true;
            Ok(Found::Untrusted(held, why.to_owned()))
        };
        let Some(text) = carried.memento else {
            let is_begun = carried
                .phase
                .is_some_and(|phase| phase != self.machine().initial && !phase.is_empty());
            return match (held.revision, is_begun || has_nodes(carried.nodes.as_ref())) {
                (0, false) => Ok(Found::State(held, Box::default())),
                (0, true) => untrusted(held, "it has a phase or nodes that no host has written"),
                _ => untrusted(held, "its memento was removed"),
            };
        };
        let Some((revision, base, seal, engine)) = parts(&text) else {
            return untrusted(
                held,
                "its memento was not written by a host of this version",
            );
        };
        let phase = carried.phase.unwrap_or_default();
        let (nodes, engine) = match engine {
            "" => match self.books.moved(uid, revision).await? {
                Some(moved) => moved,
                None => return untrusted(held, "the config store does not have the rest of it"),
            },
            engine => (
                carried.nodes.unwrap_or_else(|| json!({})),
                engine.to_owned(),
            ),
        };
        const CHANGED: &str =
            "its phase, its nodes or its memento were changed by something other than a host";
        let state = Document::parse(engine.as_str()).ok().and_then(|engine| {
            let memento = Memento {
                phase,
                nodes,
                engine,
            };
            memento.into_state().ok()
        });
        let Some(state) = state else {
            return untrusted(held, CHANGED);
        };
        let is_sealed = Memento::sealed_nodes(&state).is_ok_and(|nodes| {
            let number = revision.to_string();
            let parts = sealed(base, uid, &number, &state.phase, &nodes, &engine);
            seals.is_seal(&parts, seal)
        });
        if !is_sealed {
            return untrusted(held, CHANGED);
        }
        if let Err(why) = follows(held.booked.as_ref(), revision, base, seal) {
            return untrusted(held, &why);
        }
        let machine = self.machine();
        for (phase, root) in &state.nodes {
            let is_needed = *phase == state.phase || state.unfinished.as_ref() == Some(phase);
            if let Some(digest) = machine.missing_tree(phase, root)
                && !self.recall(digest).await?
                && is_needed
            {
                let why = format!(
                    "its phase {phase:?} began under an earlier declaration, whose tree {digest} the config store does not have as a host has stored it"
                );
                return untrusted(held, &why);
            }
        }
        held.revision = revision;
        held.seal = seal.to_owned();
        Ok(Found::State(held, Box::new(state)))
    }

    /// Returns the declared machine, including the trees of earlier declarations that were encountered.
    pub(crate) fn machine(&self) -> Arc<Machine> {
        let machine = self.machine.lock();
        machine.unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Loads a tree of an earlier declaration. Returns `false` if the tree is missing or differs from what a host stored.
    async fn recall(&self, digest: &str) -> Result<bool, Fault> {
        let tree = self.books.tree(digest).await?;
        let Some(tree) = tree.and_then(|tree| Node::restored(digest, &tree)) else {
            return Ok(false);
        };
        let mut machine = self.machine.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::make_mut(&mut machine).remember(digest.to_owned(), tree);
        Ok(true)
    }

    /// Stores the declared trees that contain flows.
    async fn keep_trees(&self, fences: &[Fence]) -> Result<(), Fault> {
        let machine = self.machine();
        let trees = machine
            .kept()
            .map(|(_, digest, tree)| (digest, tree.to_string()));
        self.books.keep_trees(trees, fences).await
    }

    /// Stores the state. On success, updates `held` to match the stored state.
    ///
    /// # Errors
    /// Fails if a request to a server fails. The state may or may not be stored then, and storing it again is safe.
    pub(crate) async fn save(
        &self,
        held: &mut StateHandle,
        state: &State,
        fences: &[Fence],
    ) -> Result<Saved, Fault> {
        let seals = self.key.get().await?;
        let revision = held.revision + 1;
        let deep = |error| {
            Fault::new(
                FaultKind::ResourceGeneric,
                format!("the state cannot be stored: {error}"),
            )
        };
        self.kept
            .get_or_try_init(|| self.keep_trees(fences))
            .await?;
        let (memento, bare) = Memento::of(&self.machine(), state).map_err(deep)?;
        let base = match &held.booked {
            Some(booked) if !held.begins_anew => booked.clone(),
            _ => self.begin(held, fences).await?,
        };
        let number = revision.to_string();
        let seal = seals.seal(&sealed(
            base.seal(),
            &held.uid,
            &number,
            &memento.phase,
            &bare,
            memento.engine.as_str(),
        ));
        let prefix = format!("{FORM}.{number}.{}.{seal}.", base.seal());
        if self.place == StatePlace::ConfigStore {
            return self.save_here(held, &memento, prefix, seal, fences).await;
        }
        let size = nodes_size(&memento.nodes) + memento.engine.size();
        let is_moved = size > MAX_IN_OBJECT;
        let (nodes, text) = if is_moved {
            self.books
                .move_out(&held.uid, revision, &memento, fences)
                .await?;
            (json!({}), prefix)
        } else {
            (memento.nodes, prefix + memento.engine.as_str())
        };
        let saved = self.write(held, &memento.phase, nodes, &text).await?;
        if saved == Saved::Stored {
            if is_moved && held.revision > 0 {
                self.books
                    .drop_moved(&held.uid, held.revision, fences)
                    .await;
            }
            held.revision = revision;
            held.seal = seal;
            held.stored = Some(text);
            held.attempted = None;
        }
        Ok(saved)
    }

    /// Stores a state whose place is the config store, and books it, all in one transaction.
    async fn save_here(
        &self,
        held: &mut StateHandle,
        memento: &Memento,
        text: String,
        seal: String,
        fences: &[Fence],
    ) -> Result<Saved, Fault> {
        let revision = held.revision + 1;
        let Some(known) = &held.booked else {
            return Ok(Saved::Foreign);
        };
        let entry = known.follow(revision, &seal);
        let pointer = json!({"phase": memento.phase, "memento": text});
        let mut writes = vec![
            self.books.moving(&held.uid, revision, memento),
            self.books.pointing(&held.uid, &pointer),
        ];
        if held.revision > 0 {
            writes.push(self.books.dropping(&held.uid, held.revision));
        }
        held.attempted = Some(text.clone());
        let booked = self
            .books
            .book(&held.uid, Some(known), &entry, writes, fences);
        if !booked.await? {
            return Ok(Saved::Foreign);
        }
        held.revision = revision;
        held.seal = seal;
        held.stored = Some(text);
        held.attempted = None;
        held.booked = Some(entry);
        Ok(Saved::Stored)
    }

    /// Books a new entry for a state that has no stored predecessor. From then on, the host detects a removal of the state.
    async fn begin(&self, held: &mut StateHandle, fences: &[Fence]) -> Result<Entry, Fault> {
        let entry = Entry::begin(&held.key, held.revision)?;
        self.replace(held, entry.clone(), fences).await?;
        held.begins_anew = false;
        Ok(entry)
    }

    /// Books the stored state.
    ///
    /// # Errors
    /// Fails if the config store cannot be written, or if another writer has booked a state of the object.
    pub(crate) async fn book(&self, held: &mut StateHandle, fences: &[Fence]) -> Result<(), Fault> {
        let Some(booked) = &held.booked else {
            return Ok(());
        };
        if booked.revision() == held.revision {
            return Ok(());
        }
        let entry = booked.follow(held.revision, &held.seal);
        self.replace(held, entry, fences).await
    }

    async fn replace(
        &self,
        held: &mut StateHandle,
        entry: Entry,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let known = held.booked.as_ref();
        let booked = self
            .books
            .book(&held.uid, known, &entry, Vec::new(), fences);
        if !booked.await? {
            let message = format!(
                "another writer has recorded a state of {} meanwhile; it is read again",
                held.key
            );
            return Err(Fault::new(FaultKind::ResourceConflict, message));
        }
        held.booked = Some(entry);
        Ok(())
    }

    /// Returns the records in the config store.
    pub(crate) const fn books(&self) -> &StateRecords {
        &self.books
    }

    /// Returns the current object, or `None` if it was deleted.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn object(&self, key: &ObjectRef, uid: &str) -> Result<Option<Value>, Fault> {
        let api = objects::of(self.client.clone(), &self.resource, &key.namespace);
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
        let api = objects::of(self.client.clone(), &self.resource, &key.namespace);
        let object = api.get_metadata_opt(&key.name).await;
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
    pub(crate) async fn refresh(&self, held: &mut StateHandle) -> Result<bool, Fault> {
        let Some(object) = self.object(&held.key, &held.uid).await? else {
            return Ok(false);
        };
        self.note_version(held, &object);
        held.object = object;
        Ok(true)
    }

    /// Adopts the resource version of a newer object, so that the next state write does not conflict. Ignores an object that holds a
    /// different state, because the write must detect that.
    pub(crate) fn note_version(&self, held: &mut StateHandle, object: &Value) {
        if let StatePlace::Status { memento, .. } = &self.place
            && at(object, memento).and_then(Value::as_str) == held.stored.as_deref()
        {
            held.version = objects::text(object, "/metadata/resourceVersion").to_owned();
        }
    }

    /// Returns whether each state write also returns the current object.
    pub(crate) fn shows_objects(&self) -> bool {
        matches!(self.place, StatePlace::Status { .. })
    }

    /// Returns the object as handlers see it: the declared fields, without the memento.
    ///
    /// # Errors
    /// Fails if the object is nested too deeply.
    pub(crate) fn shown(
        &self,
        held: &StateHandle,
        configurator: &Configurator,
    ) -> Result<Document, Fault> {
        let mut object = held.object.clone();
        if let StatePlace::Status { memento, .. } = &self.place
            && let Some((last, above)) = memento.split_last()
            && let Some(Value::Object(fields)) = at_mut(&mut object, above)
        {
            fields.remove(last);
        }
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            metadata.remove("managedFields");
        }
        configurator.watch.fields.apply(&mut object);
        Document::of(&object).map_err(|error| {
            let message = format!(
                "the object {} cannot be shown to a handler: {error}",
                held.key
            );
            Fault::new(FaultKind::ResourceGeneric, message)
        })
    }

    async fn carried(
        &self,
        key: &ObjectRef,
        uid: &str,
        object: &Value,
    ) -> Result<StoredParts, Fault> {
        match &self.place {
            StatePlace::Status { .. } => Ok(carried_by(&self.place, object)),
            StatePlace::ConfigMap => {
                let name = config_map_name(&self.configurator, uid);
                let what = format!(
                    "the ConfigMap {}/{name}, which has the state",
                    namespace_beside(&key.namespace)
                );
                let map = objects::get_json::<Value>(&self.config_maps(key), &name).await;
                let map = map.map_err(|error| fault_of(&what, false, &error))?;
                Ok(map
                    .map(|map| carried_by(&self.place, &map))
                    .unwrap_or_default())
            }
            StatePlace::ConfigStore => {
                let Some(stored) = self.books.pointer(uid).await? else {
                    return Ok(StoredParts::default());
                };
                Ok(StoredParts {
                    phase: text_of(stored.get("phase")),
                    memento: text_of(stored.get("memento")),
                    ..StoredParts::default()
                })
            }
        }
    }

    async fn write(
        &self,
        held: &mut StateHandle,
        phase: &str,
        nodes: Value,
        text: &str,
    ) -> Result<Saved, Fault> {
        let what = format!("the state of {}", held.key);
        for _ in 0..CONFLICTS {
            held.attempted = Some(text.to_owned());
            match self.send(held, phase, &nodes, text).await {
                Ok(carrier) => {
                    held.version = objects::text(&carrier, "/metadata/resourceVersion").to_owned();
                    if let StatePlace::Status { .. } = self.place {
                        held.object = carrier;
                    }
                    return Ok(Saved::Stored);
                }
                Err(kube::Error::Api(status)) if status.code == 404 || is_uid_mismatch(&status) => {
                    return Ok(Saved::Gone);
                }
                Err(kube::Error::Api(status)) if status.code == 409 => {
                    let Some(object) = self.object(&held.key, &held.uid).await? else {
                        return Ok(Saved::Gone);
                    };
                    let carried = self.carried(&held.key, &held.uid, &object).await?;
                    held.object = object;
                    held.version = carried.version;
                    if carried.memento.as_deref() == Some(text) {
                        return Ok(Saved::Stored);
                    }
                    let is_own =
                        carried.memento == held.stored || carried.memento == held.attempted;
                    if !is_own {
                        return Ok(Saved::Foreign);
                    }
                }
                Err(error) => return Err(fault_of(&what, true, &error)),
            }
        }
        let message = format!("{what}: another writer keeps changing the object");
        Err(Fault::new(FaultKind::ResourceConflict, message))
    }

    async fn send(
        &self,
        held: &StateHandle,
        phase: &str,
        nodes: &Value,
        text: &str,
    ) -> Result<Value, kube::Error> {
        let params = PatchParams::apply(&field_manager::of_states(&self.configurator)).force();
        let mut metadata = Map::new();
        if !held.version.is_empty() {
            metadata.insert("resourceVersion".into(), held.version.clone().into());
        }
        match &self.place {
            StatePlace::Status {
                phase: phase_path,
                state,
                memento,
            } => {
                metadata.insert("name".into(), held.key.name.clone().into());
                metadata.insert("uid".into(), held.uid.clone().into());
                let mut body = json!({
                    "apiVersion": self.resource.api_version,
                    "kind": self.resource.kind,
                    "metadata": metadata,
                });
                put(&mut body, phase_path, phase.into());
                put(&mut body, state, nodes.clone());
                put(&mut body, memento, text.into());
                let api = objects::of(self.client.clone(), &self.resource, &held.key.namespace);
                objects::apply_status(&api, &held.key.name, &params, &body).await
            }
            StatePlace::ConfigMap | StatePlace::ConfigStore => {
                let name = config_map_name(&self.configurator, &held.uid);
                metadata.insert("name".into(), name.clone().into());
                let owner = json!({
                    "apiVersion": self.resource.api_version,
                    "kind": self.resource.kind,
                    "name": held.key.name,
                    "uid": held.uid,
                });
                metadata.insert("ownerReferences".into(), json!([owner]));
                let body = json!({
                    "apiVersion": "v1",
                    "kind": "ConfigMap",
                    "metadata": metadata,
                    "data": {"phase": phase, "state": nodes.to_string(), "memento": text},
                });
                objects::apply_json(&self.config_maps(&held.key), &name, &params, &body).await
            }
        }
    }

    fn config_maps(&self, key: &ObjectRef) -> Api<DynamicObject> {
        let kind = ApiResource::erase::<k8s_openapi::api::core::v1::ConfigMap>(&());
        Api::namespaced_with(self.client.clone(), namespace_beside(&key.namespace), &kind)
    }
}

/// Returns the name of the ConfigMap that holds an object's state, in the object's namespace. The name identifies the Configurator and its
/// kind, because other Configurators may keep a state for the same object.
pub fn config_map_name(configurator: &ObjectRef, uid: &str) -> String {
    let kind = match configurator.namespace.as_str() {
        "" => "ccfgr",
        _ => "cfgr",
    };
    format!("{kind}-{}-{uid}", configurator.name)
}

/// Returns the state in an object or its ConfigMap without verifying who wrote it. Use this only for inspection.
///
/// # Errors
/// Fails if the content is not a valid state, or if the state is kept in the config store.
pub fn read_unverified(place: &StatePlace, carrier: &Value) -> Result<State, String> {
    let carried = carried_by(place, carrier);
    let Some(text) = carried.memento else {
        return Ok(State::default());
    };
    let (_, _, _, engine) =
        parts(&text).ok_or("its memento was not written by a host of this version")?;
    if engine.is_empty() {
        return Err("it is so large that it is kept in the config store".to_owned());
    }
    let document = |text: String| Document::parse(text).map_err(|error| error.to_string());
    let memento = Memento {
        phase: carried.phase.unwrap_or_default(),
        nodes: carried.nodes.unwrap_or_else(|| json!({})),
        engine: document(engine.to_owned())?,
    };
    memento.into_state().map_err(|error| error.to_string())
}

fn carried_by(place: &StatePlace, carrier: &Value) -> StoredParts {
    let version = objects::text(carrier, "/metadata/resourceVersion").to_owned();
    match place {
        StatePlace::Status {
            phase,
            state,
            memento,
        } => StoredParts {
            version,
            phase: text_of(at(carrier, phase)),
            nodes: at(carrier, state).cloned(),
            memento: text_of(at(carrier, memento)),
        },
        StatePlace::ConfigMap => {
            let field = |name: &str| text_of(carrier.get("data").and_then(|data| data.get(name)));
            StoredParts {
                version,
                phase: field("phase"),
                nodes: field("state").and_then(|text| serde_json::from_str(&text).ok()),
                memento: field("memento"),
            }
        }
        StatePlace::ConfigStore => StoredParts::default(),
    }
}

fn text_of(value: Option<&Value>) -> Option<String> {
    value.and_then(Value::as_str).map(str::to_owned)
}

/// Returns the fields that a seal covers.
fn sealed<'a>(
    base: &'a str,
    uid: &'a str,
    revision: &'a str,
    phase: &'a str,
    nodes: &'a Document,
    engine: &'a str,
) -> [&'a [u8]; 7] {
    [FORM, base, uid, revision, phase, nodes.as_str(), engine].map(str::as_bytes)
}

/// Splits a memento text into revision, base, seal and engine part.
fn parts(text: &str) -> Option<(u64, &str, &str, &str)> {
    let mut parts = text.splitn(5, '.');
    let form = parts.next()?;
    let revision = parts.next()?.parse().ok()?;
    let (base, seal, engine) = (parts.next()?, parts.next()?, parts.next()?);
    (form == FORM).then_some((revision, base, seal, engine))
}

/// Checks that a sealed state is the booked state or a successor of it. Otherwise returns the reason for rejecting it.
fn follows(booked: Option<&Entry>, revision: u64, base: &str, seal: &str) -> Result<(), String> {
    let Some(booked) = booked else {
        return Err("the config store has no record of it: it is a state of another Configurator, or the record was removed".to_owned());
    };
    let newest = booked.revision();
    if (revision == newest && seal == booked.seal()) || (revision > newest && base == booked.seal())
    {
        return Ok(());
    }
    Err(match revision < newest {
        true => {
            format!("an older state was put back: revision {revision}, after {newest} was stored")
        }
        false => format!(
            "it does not follow revision {newest}, the newest on record: it is a state of another Configurator, or one that was replaced"
        ),
    })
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

fn at<'v>(object: &'v Value, path: &[String]) -> Option<&'v Value> {
    path.iter().try_fold(object, |value, name| value.get(name))
}

fn at_mut<'v>(object: &'v mut Value, path: &[String]) -> Option<&'v mut Value> {
    path.iter()
        .try_fold(object, |value, name| value.get_mut(name))
}

fn put(object: &mut Value, path: &[String], value: Value) {
    let mut place = object;
    for name in path {
        if !place.is_object() {
            *place = json!({});
        }
        place = &mut place[name.as_str()];
    }
    *place = value;
}

#[cfg(test)]
mod tests {
    use configurator_core::request::ObjectRef;
    use expect_test::expect;

    use super::*;

    #[test]
    fn a_state_is_accepted_only_where_it_follows_the_booked_one() {
        let object = ObjectRef {
            namespace: "shop".into(),
            name: "web".into(),
        };
        let begun = Entry::begin(&object, 0).unwrap();
        let booked = begun.follow(7, "seal-7");
        let states = [
            ("booked", 7, "seal-4", "seal-7"),
            ("later", 8, "seal-7", "seal-8"),
            ("much later", 11, "seal-7", "seal-11"),
            ("older", 3, "seal-2", "seal-3"),
            ("of another branch", 7, "seal-4", "other"),
            ("later, of another branch", 9, "seal-4", "seal-9"),
        ];
        let told = states.map(|(what, revision, base, seal)| {
            let follows = follows(Some(&booked), revision, base, seal);
            format!(
                "{what}: {}\n",
                follows.err().as_deref().unwrap_or("accepted")
            )
        });
        expect![[r#"
            booked: accepted
            later: accepted
            much later: accepted
            older: an older state was put back: revision 3, after 7 was stored
            of another branch: it does not follow revision 7, the newest on record: it is a state of another Configurator, or one that was replaced
            later, of another branch: it does not follow revision 7, the newest on record: it is a state of another Configurator, or one that was replaced
        "#]]
        .assert_eq(&told.concat());
        assert!(follows(Some(&begun), 1, begun.seal(), "seal-1").is_ok());
        assert!(follows(Some(&begun), 1, "", "seal-1").is_err());
        assert!(follows(None, 1, "", "seal-1").is_err());
    }
}
