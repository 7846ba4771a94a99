//! Describes a state that the host refuses, and gives it a new seal.

use std::collections::BTreeMap;

use configurator_cluster::objects;
use configurator_core::configurator::StateLocation;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::machine::memento::Memento;
use configurator_core::machine::state::NodeState;
use serde_json::{Value, json};

use super::memento::{FORMAT_VERSION, check_successor, sealed_fields, split_memento};
use super::{SaveOutcome, StateHandle, StateStore};
use crate::machine::state_records::Entry;
use crate::records::seal::{Evidence, StateKey};

/// A complete state that the host refuses.
pub(crate) struct RefusedState {
    pub(crate) handle: StateHandle,
    phase: String,
    engine: String,
    sealed_nodes: Document,
    /// The nodes as the object or the ConfigMap has them.
    inline_nodes: Value,
}

impl StateHandle {
    /// Returns a hash that is equal for Configurators that read the same stored state.
    pub(crate) fn identity(&self) -> u64 {
        objects::hash((&self.uid, &self.stored))
    }
}

impl StateStore {
    /// Reads an untrusted state. Returns the reason instead if a new seal would not make the state usable.
    pub(crate) async fn review(
        &self,
        mut handle: StateHandle,
    ) -> Result<Result<(Evidence, RefusedState), String>, Fault> {
        let parts = self
            .read_parts(&handle.key, &handle.uid, &handle.object)
            .await?;
        let Some((revision, base, seal, engine)) = parts.memento.as_deref().and_then(split_memento)
        else {
            return Ok(Err(
                "its memento is missing or has another format".to_owned()
            ));
        };
        let inline_nodes = parts.nodes.unwrap_or_else(|| json!({}));
        let complete = match engine {
            "" => self.records.offloaded(&handle.uid, revision).await?,
            engine => Some((inline_nodes.clone(), engine.to_owned())),
        };
        let Some((nodes, engine)) = complete else {
            return Ok(Err(
                "its nodes are missing from the host's records".to_owned()
            ));
        };
        let phase = parts.phase.unwrap_or_default();
        let state = Document::parse(engine.as_str()).ok().and_then(|engine| {
            let state = Memento {
                phase,
                nodes,
                engine,
            }
            .into_state()
            .ok()?;
            Some((Memento::sealed_nodes(&state).ok()?, state))
        });
        // No host has counted beyond `i64::MAX`, and the next write must not overflow.
        let Some((sealed_nodes, state)) = state.filter(|_| i64::try_from(revision).is_ok()) else {
            return Ok(Err("its state cannot be read".to_owned()));
        };
        if let Some(reason) = self.load_trees(&state).await? {
            return Ok(Err(reason));
        }
        let mut evidence = Evidence {
            summary: vec![format!(
                "machine of a {} in the phase {:?}, revision {revision}",
                self.kind(),
                state.phase
            )],
            warnings: Vec::new(),
            content: format!(
                r#"{{"uid":{:?},"nodes":{sealed_nodes},"engine":{engine}}}"#,
                handle.uid
            ),
        };
        describe(&state.nodes, "", &mut evidence.summary);
        evidence.summary.extend(
            state
                .signals
                .iter()
                .map(|signal| format!("  has received the signal {:?}", signal.name)),
        );
        evidence.warnings.extend(match &handle.recorded {
            None => Some(Evidence::NO_RECORD.to_owned()),
            Some(recorded) => check_successor(Some(recorded), revision, base, seal).err(),
        });
        handle.revision = revision;
        handle.version = parts.version;
        handle.stored = parts.memento;
        Ok(Ok((
            evidence,
            RefusedState {
                handle,
                phase: state.phase,
                engine,
                sealed_nodes,
                inline_nodes,
            },
        )))
    }

    /// Stores and records the reviewed state with a new seal. Its new base invalidates every other state of the object.
    pub(crate) async fn reseal(&self, state: &RefusedState, key: &StateKey) -> Result<(), Fault> {
        let RefusedState {
            handle,
            phase,
            engine,
            sealed_nodes,
            inline_nodes,
        } = state;
        let changed = || {
            Fault::new(
                FaultKind::ResourceConflict,
                "the state has changed since the review",
            )
        };
        let base = Entry::initial(&handle.key, handle.revision)?;
        let number = handle.revision.to_string();
        let seal = key.seal(&sealed_fields(
            base.seal(),
            &handle.uid,
            &number,
            phase,
            sealed_nodes,
            engine,
        ));
        let inline_engine = if handle.is_offloaded() {
            ""
        } else {
            engine.as_str()
        };
        let text = format!(
            "{FORMAT_VERSION}.{number}.{}.{seal}.{inline_engine}",
            base.seal()
        );
        self.trees_stored
            .get_or_try_init(|| self.store_trees(&[]))
            .await?;
        let mut writes = Vec::new();
        if self.location == StateLocation::ConfigStore {
            writes.push(
                self.records
                    .current_state_write(&handle.uid, &json!({"phase": phase, "memento": text})),
            );
        } else if self
            .write(&mut handle.clone(), phase, inline_nodes.clone(), &text)
            .await?
            != SaveOutcome::Stored
        {
            return Err(changed());
        }
        let entry = base.successor(handle.revision, &seal);
        let recording = self.records.record_revision(
            &handle.uid,
            handle.recorded.as_ref(),
            &entry,
            writes,
            &[],
        );
        recording.await?.then_some(()).ok_or_else(changed)
    }
}

/// Adds a line for each step that has started.
fn describe(nodes: &BTreeMap<String, NodeState>, parent: &str, lines: &mut Vec<String>) {
    for (name, node) in nodes {
        let progress = match (node.skipped.is_some(), node.failed, node.done) {
            (true, ..) => "skipped",
            (_, true, _) => "failed",
            (.., true) => "done",
            _ => "not done",
        };
        lines.push(format!("  {parent}{name}: {progress}"));
        describe(&node.children, &format!("{parent}{name}/"), lines);
    }
}
