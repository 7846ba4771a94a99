//! Converts machine states from format 1 to format 2.
//!
//! | | format 1 | format 2 |
//! |---|---|---|
//! | memento | `1.REVISION.SEAL.ENGINE` | `2.REVISION.BASE.SEAL.ENGINE` |
//! | keys of records | by the Configurator's uid | by its name |
//! | record of a revision | a number | the object, the number and the seal |
//! | ConfigMap | `NAME-UID` | `ccfgr-NAME-UID` |
//!
//! Only a state that the old host would trust gets a new seal. The old seal becomes the base, so every attempt writes the same text.

mod container;

use std::collections::BTreeSet;

use configurator_cluster::objects::text;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::machine::memento::Memento;
use configurator_core::machine::state::NodeState;
use configurator_host::seal::StateKey;
use kube::Client;
use serde_json::{Value, json};

use self::container::{Container, StoredState};
use super::api::concurrently;
use super::resources::OldResource;
use super::{Findings, Records, below};

/// The converted states of all Configurators.
#[derive(Default)]
pub(super) struct States {
    /// The new records.
    pub(super) records: Records,
    /// The number of states that get a new seal.
    pub(super) converted: usize,
    /// The states in the API, each with its new memento.
    writes: Vec<(StoredState, String)>,
}

/// A verified state in format 2.
struct Resealed {
    revision: u64,
    seal: String,
    memento: String,
    /// The record with the nodes and the engine part, if the memento lacks them.
    offloaded: Option<String>,
    is_running: bool,
}

impl States {
    pub(super) async fn read(
        client: &Client,
        resources: &[OldResource],
        records: &Records,
        key: Option<&StateKey>,
        findings: &mut Findings,
    ) -> Result<Self, Fault> {
        let revisions = resources
            .iter()
            .flat_map(|resource| below(records, format!("revisions/{}/", resource.uid())));
        let recorded_uids = BTreeSet::from_iter(revisions.map(|(uid, _)| uid));
        let mut states = Self::default();
        let mut has_untrusted = false;
        for resource in resources.iter().filter(|resource| resource.is_machine()) {
            for stored in container::read(client, resource, records).await? {
                let recorded = records
                    .get(&format!("revisions/{}/{}", resource.uid(), stored.uid))
                    .and_then(|number| number.parse::<u64>().ok());
                // An old seal does not name its Configurator, so the records decide whose state it is.
                let is_own = recorded.is_some()
                    || (stored.names_configurator && !recorded_uids.contains(stored.uid.as_str()));
                if !is_own {
                    continue;
                }
                let subject = format!("{}:{}", resource.name(), stored.object);
                let resealed = key.and_then(|key| reseal(&stored, resource, records, key));
                match resealed.filter(|resealed| Some(resealed.revision) >= recorded) {
                    Some(resealed) => {
                        if resealed.is_running {
                            findings.warnings.push(format!("{subject} was stopped within a step, whose HTTP requests get new idempotency keys"));
                        }
                        states.add(stored, resealed);
                    }
                    None => {
                        has_untrusted = true;
                        findings.warnings.push(format!(
                            "the state of {subject} is missing, outdated or has an invalid seal, so hosts will refuse it; use `configurator flow restart`"
                        ));
                        // Without a record, a host would start the machine from the beginning.
                        states.record_revision(&stored, recorded.unwrap_or(1), "untrusted");
                    }
                }
            }
        }
        if has_untrusted && states.converted == 0 {
            findings
                .mismatches
                .push("the secret store lacks the key that sealed the machine states".to_owned());
        }
        Ok(states)
    }

    fn add(&mut self, stored: StoredState, resealed: Resealed) {
        let Resealed {
            revision,
            seal,
            memento,
            offloaded,
            ..
        } = resealed;
        self.converted += 1;
        self.record_revision(&stored, revision, &seal);
        let prefix = stored.record("states");
        self.records
            .extend(offloaded.map(|record| (format!("{prefix}/{revision}"), record)));
        if matches!(stored.container, Container::ConfigStore) {
            self.records.insert(
                format!("{prefix}/phase"),
                json!({"phase": stored.phase, "memento": memento}).to_string(),
            );
        } else if stored.memento != memento {
            self.writes.push((stored, memento));
        }
    }

    fn record_revision(&mut self, stored: &StoredState, revision: u64, seal: &str) {
        let entry = json!({"namespace": stored.object.namespace, "name": stored.object.name, "revision": revision, "seal": seal});
        self.records
            .insert(stored.record("revisions"), entry.to_string());
    }

    /// Returns the statuses and ConfigMaps that change, as they were.
    pub(super) fn containers(&self) -> impl Iterator<Item = Value> {
        self.writes.iter().map(|(stored, _)| stored.backup())
    }

    pub(super) async fn write(&self, client: &Client) -> Result<(), Fault> {
        concurrently(
            self.writes
                .iter()
                .map(|(stored, memento)| stored.write(client, memento)),
        )
        .await
        .map(drop)
    }
}

/// Returns `None` unless the state is complete and has a valid seal of format 1. Also accepts a state that an earlier attempt has
/// converted, because an old host that ran meanwhile has removed its new records.
fn reseal(
    stored: &StoredState,
    resource: &OldResource,
    records: &Records,
    key: &StateKey,
) -> Option<Resealed> {
    let (format, rest) = stored.memento.split_once('.')?;
    let (number, rest) = rest.split_once('.')?;
    let (base, rest) = rest.split_once('.')?;
    let inline_engine = match format {
        "1" => rest,
        _ => rest.split_once('.')?.1,
    };
    let (uid, phase) = (stored.uid.as_str(), stored.phase.as_str());
    let (offloaded, content): (_, Value) = match inline_engine {
        "" => {
            let record = records.get(&format!("states/{}/{uid}/{number}", resource.uid()))?;
            (Some(record.clone()), record.parse().ok()?)
        }
        engine => (None, json!({"nodes": stored.nodes, "engine": engine})),
    };
    let engine = text(&content, "/engine");
    let memento = Memento {
        phase: phase.to_owned(),
        nodes: content.get("nodes")?.clone(),
        engine: Document::parse(engine).ok()?,
    };
    let state = memento.into_state().ok()?;
    let nodes = Memento::sealed_nodes(&state).ok()?;
    if !key.verify(
        &["1", uid, number, phase, nodes.as_str(), engine].map(str::as_bytes),
        base,
    ) {
        return None;
    }
    let seal =
        key.seal(&["2", base, uid, number, phase, nodes.as_str(), engine].map(str::as_bytes));
    Some(Resealed {
        revision: number.parse().ok()?,
        memento: format!("2.{number}.{base}.{seal}.{inline_engine}"),
        seal,
        offloaded,
        is_running: state.root().is_some_and(NodeState::is_running),
    })
}
