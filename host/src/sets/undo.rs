//! Keeps the history of each set in the secret store, because the entries of a set may contain secrets.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member. An *undo* restores an earlier revision from the history.

use std::io;
use std::sync::Arc;

use configurator_background::work::Background;
use configurator_core::configurator::Configurator;
use configurator_core::desired::history::{History, ReturnedSet, Undo, UndoOptions};
use configurator_core::desired::{DesiredSet, marks};
use configurator_core::digest::digest_of;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::restore::Identity;
use configurator_core::run::{Run, SetRequest};
use configurator_guest::owner::owner_of;
use configurator_sinks::cipher::Cipher;
use configurator_sinks::secretstore::Secret;
use flate2::Compression;
use flate2::bufread::{GzDecoder, GzEncoder};
use serde_json::{Value, json};

use super::context::SetContext;
use super::faults::invalid;
use super::live::LiveSet;
use super::registry::Sets;
use super::status::RevisionNumbers;
use super::storage::SetStorage;
use crate::effects::dry_run::Journal;
use crate::records::seal::StateKey;
use crate::telemetry::redaction::Redactor;

/// The write with which a chart stores its release.
const CHART_RECORD: &str = "the secretstore request \"record\"";

/// The bytes of a history that fit into a secret once they are sealed, with room for a hold. Only a larger history is compressed.
const MAX_STORED: usize = 760 << 10;

/// A history, with its location in the secret store.
pub(crate) struct StoredHistory {
    pub(crate) history: History,
    name: String,
    /// The name that the encryption and the tokens cover. It stays when a restore moves the secret.
    purpose: String,
    /// The version of the secret, or 0 if it does not exist.
    version: u64,
}

impl StoredHistory {
    /// Returns the value of the annotation that requests this undo: `FROM:TO:TOKEN`.
    pub(crate) fn annotation(&self, key: &StateKey, undo: Undo) -> String {
        let request = undo.to_string();
        format!("{request}:{}", key.seal(&self.token_parts(&request)))
    }

    /// Returns the request in the owner's annotation, if its token is valid. Without the token, a tenant could revert the operator's module
    /// or parameters.
    fn requested(&self, key: &StateKey, owner: &Value) -> Option<Undo> {
        let (request, token) = marks::annotation(owner, marks::UNDO)?.rsplit_once(':')?;
        // An empty history has nothing to restore, so the request needs no token. The history uses the request only to skip the revision
        // numbers of a leftover annotation.
        let is_empty = self.history.latest() == 0;
        Undo::parse(request).filter(|_| is_empty || key.verify(&self.token_parts(request), token))
    }

    /// Returns the parts that a token covers. The name binds the token to the Configurator and the owner. The digest invalidates the token
    /// in a new history that reuses the revision numbers.
    fn token_parts<'a>(&'a self, request: &'a str) -> [&'a [u8]; 4] {
        [
            "undo",
            self.purpose.as_str(),
            self.history.latest_digest(),
            request,
        ]
        .map(str::as_bytes)
    }

    /// Returns the request with the entries of the revision that an undo restored. Keeps the current termination policy, so that an undo
    /// cannot remove the set's protection from deletion.
    pub(super) fn restored(&self, request: &SetRequest) -> Option<SetRequest> {
        let (_, held) = self.history.held()?;
        let set = DesiredSet {
            termination_policy: request.set.termination_policy.clone(),
            pre_terminate: request.set.pre_terminate.clone(),
            ..held.clone()
        };
        Some(SetRequest {
            set,
            taken_names: request.taken_names.clone(),
            ..*request
        })
    }
}

impl Sets {
    /// Reads the history of the owner with this uid. A history that was tampered with counts as empty.
    pub(crate) async fn history(
        &self,
        configurator: &Configurator,
        owner: &str,
    ) -> Result<StoredHistory, Fault> {
        let mut stored = self.empty_history(configurator, owner);
        let name = &stored.name;
        let Some(secret) = self.stores.secrets.get(name).await? else {
            return Ok(stored);
        };
        match open_history(self.key.get().await?, &stored.purpose, &secret) {
            Some(history) => stored.history = history,
            None => {
                tracing::warn!(
                    secret = name,
                    "the history of a set is damaged; the host starts a new one"
                );
            }
        }
        stored.version = secret.version;
        Ok(stored)
    }

    fn empty_history(&self, configurator: &Configurator, owner: &str) -> StoredHistory {
        let name = self.secret_name(configurator, owner);
        let moved = self
            .inventories
            .origins
            .get(owner)
            .and_then(|record| record.history);
        StoredHistory {
            history: History::default(),
            purpose: moved.unwrap_or_else(|| name.clone()),
            name,
            version: 0,
        }
    }

    fn secret_name(&self, configurator: &Configurator, owner: &str) -> String {
        configurator
            .partition
            .secret(&history_name(&self.inventories.origins.of(owner)))
    }

    async fn history_cipher(&self) -> Result<Cipher, Fault> {
        Ok(self.key.get().await?.cipher(b"undo"))
    }
}

/// The access of one run to the histories of sets.
pub(super) struct Histories<'a> {
    run: &'a Run,
    sets: &'a Sets,
    background: &'a Background,
    redactor: &'a Arc<Redactor>,
    journal: Option<&'a Journal>,
    storage: SetStorage<'a>,
}

impl<'a> Histories<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            sets: context.sets,
            background: context.background,
            redactor: context.redactor,
            journal: context.journal,
            storage: SetStorage::new(context),
        }
    }

    /// Updates the history before any member changes. Deletes it if undo is disabled.
    pub(super) async fn advance(
        &self,
        set: &mut LiveSet,
        owner: &Value,
        request: &SetRequest,
        is_new: bool,
    ) -> Result<Option<StoredHistory>, Fault> {
        let configurator = self.run.configurator();
        let options = configurator.undo();
        // Set the flag before the history exists and clear it after the history is gone, so that a deletion never misses a history.
        if set.stored.has_history != options.is_some() {
            if options.is_none() {
                self.delete(&set.stored.owner.uid).await?;
            }
            set.stored.has_history = options.is_some();
            self.storage.save(set).await?;
        }
        let Some(options) = options else {
            return Ok(None);
        };
        let uid = &set.stored.owner.uid;
        let mut stored = self.sets.empty_history(configurator, uid);
        // The first revision creates the history. If one exists after all, the conflict repeats the attempt without `is_new`.
        if !is_new || request.is_partial || !self.sets.stores.seems_absent(&stored.name) {
            stored = self.sets.history(configurator, uid).await?;
        }
        let requests = self
            .run
            .writes()
            .iter()
            // The record of a release outlasts an undo by design.
            .filter(|request| !(*request == CHART_RECORD && super::is_chart(self.run)))
            .map(|request| self.redactor.redact(request))
            .collect();
        if let Some(journal) = self.journal {
            journal.learn(|redactor| redactor.learn_needles(stored.history.secrets()));
        }
        let undo = stored.requested(self.sets.key.get().await?, owner);
        let text = serde_json::to_string(&request.set.entries)
            .ok()
            .filter(|text| text.len() <= options.max_bytes);
        let secrets = self.redactor.needles_in(&text.unwrap_or_default());
        let lasting = super::transient::lasting_set(&request.set);
        let returned = ReturnedSet {
            set: (!request.is_partial).then_some(lasting.as_ref().unwrap_or(&request.set)),
            requests: &requests,
            secrets: &secrets,
            inputs: &inputs_digest(self.run, owner),
            undo,
        };
        self.store_advanced(&mut stored, returned, options).await?;
        set.revisions = Some(RevisionNumbers {
            latest: stored.history.latest(),
            held: stored.history.held().map(|(number, _)| number),
        });
        Ok(Some(stored))
    }

    /// Advances the history, and writes it if it has changed. Lowers the size limit until the result fits into a secret.
    async fn store_advanced(
        &self,
        stored: &mut StoredHistory,
        returned: ReturnedSet<'_>,
        mut options: UndoOptions,
    ) -> Result<(), Fault> {
        loop {
            let mut history = stored.history.clone();
            history.advance(returned, options);
            if history == stored.history {
                return Ok(());
            }
            let (bytes, json_size) = self.encode(&history).await?;
            if bytes.len() <= MAX_STORED || options.max_bytes <= MAX_STORED {
                stored.history = history;
                return self.write(stored, &bytes).await;
            }
            options.max_bytes = options.max_bytes.min(json_size) / 4 * 3;
        }
    }

    /// Edits the history, and writes it if it has changed.
    pub(super) async fn update(
        &self,
        stored: &mut StoredHistory,
        edit: impl FnOnce(&mut History),
    ) -> Result<(), Fault> {
        let before = stored.history.clone();
        edit(&mut stored.history);
        if stored.history == before {
            return Ok(());
        }
        let (bytes, _) = self.encode(&stored.history).await?;
        self.write(stored, &bytes).await
    }

    /// Returns the bytes to store, and the size of the JSON.
    async fn encode(&self, history: &History) -> Result<(Vec<u8>, usize), Fault> {
        let json = serde_json::to_vec(history).map_err(|error| invalid(error.to_string()))?;
        let size = json.len();
        if size <= MAX_STORED {
            return Ok((json, size));
        }
        let owner = owner_of(&self.run.configurator().limits);
        let compress = move || read_all(GzEncoder::new(&*json, Compression::default()));
        let compressed = self.background.run(owner, compress).await;
        match compressed.unwrap_or_else(|error| Err(io::Error::other(error))) {
            Ok(bytes) => Ok((bytes, size)),
            Err(error) => Err(invalid(format!("cannot compress the history: {error}"))),
        }
    }

    async fn write(&self, stored: &mut StoredHistory, bytes: &[u8]) -> Result<(), Fault> {
        let sealed = self
            .sets
            .history_cipher()
            .await?
            .seal(&stored.purpose, bytes)
            .map_err(invalid)?;
        let value = Document::of(&sealed).map_err(|error| invalid(error.to_string()))?;
        self.storage.wait_for_permit().await;
        let (secret, _) = self
            .sets
            .stores
            .secrets
            .update(&stored.name, stored.version, value)
            .await?;
        stored.version = secret.version;
        Ok(())
    }

    pub(super) async fn delete(&self, owner: &str) -> Result<(), Fault> {
        self.storage.wait_for_permit().await;
        let name = self.sets.secret_name(self.run.configurator(), owner);
        self.sets.stores.secrets.delete(&name).await.map(drop)
    }
}

/// Returns the name of the history's secret within its partition. The prefix is reserved, so no handler can access the secret.
pub(crate) fn history_name(Identity { configurator, uid }: &Identity) -> String {
    format!("configurator.dev/undo/{configurator}/{uid}")
}

/// Decrypts a history. Returns `None` unless a host wrote it for this name.
pub(crate) fn open_history(key: &StateKey, name: &str, secret: &Secret) -> Option<History> {
    let sealed: String = secret.value.read().ok()?;
    let mut bytes = key.cipher(b"undo").open(name, &sealed)?;
    if !bytes.starts_with(b"{") {
        bytes = read_all(GzDecoder::new(&*bytes)).ok()?;
    }
    serde_json::from_slice(&bytes).ok()
}

fn read_all(mut reader: impl io::Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Returns the digest of a run's inputs. It uses the owner's content instead of its generation, because some kinds have no generation and
/// others increment it when an annotation changes.
fn inputs_digest(run: &Run, owner: &Value) -> String {
    let mut content = owner.clone();
    if let Some(fields) = content.as_object_mut() {
        fields.retain(|name, _| name != "metadata" && name != "status");
    }
    let configurator = run.configurator();
    let modules: Vec<&str> = configurator
        .modules
        .values()
        .chain([run.module()])
        .map(|module| module.digest())
        .collect();
    let mut inputs = json!([content, run.parameters().to_value(), modules]);
    inputs.sort_all_objects();
    digest_of([inputs.to_string().as_bytes()])
}
