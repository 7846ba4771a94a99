//! Verifies a restored state under the object's previous uid, and stores it under the current one.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::configurator::StateLocation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::machine::state::State;
use configurator_core::request::ObjectRef;
use kube::api::DeleteParams;

use super::{Lineage, LoadedState, SaveOutcome, StateStore, config_map_name};
use crate::machine::state_records::Position;

/// The state that a backup has for an object.
pub(crate) enum RestoredState {
    /// The state already has the current uid, or the object is gone.
    Current,
    Verified(Box<State>),
    /// The seal is valid, but the state is ahead of the record. Only the record shows which Configurator wrote it.
    Unrecorded(Box<State>),
    /// The state is missing, altered, or older than its record.
    Lost,
}

impl StateStore {
    /// Returns whether the record with this uid belongs to an object of this name.
    pub(crate) async fn is_recorded_for(&self, key: &ObjectRef, uid: &str) -> Result<bool, Fault> {
        Ok(self
            .records
            .entry(uid)
            .await?
            .is_some_and(|entry| entry.object() == *key))
    }

    /// Reads a restored state, and the last position on record.
    pub(crate) async fn read_restored(
        &self,
        key: &ObjectRef,
        previous: &str,
        uid: &str,
    ) -> Result<(RestoredState, Option<Position>), Fault> {
        let object = match self.load(key, uid, &[]).await? {
            LoadedState::State(handle, _) if !handle.is_stored() => handle.object,
            LoadedState::Untrusted(handle, _) => handle.object,
            LoadedState::State(..) | LoadedState::Gone => {
                return Ok((RestoredState::Current, None));
            }
        };
        let read = |lineage| self.read_state(key, previous, object.clone(), lineage);
        let state = match read(Lineage::Recorded).await? {
            LoadedState::State(handle, state) if handle.is_stored() => {
                RestoredState::Verified(state)
            }
            _ => match read(Lineage::Newer).await? {
                LoadedState::State(handle, state) if handle.is_stored() => {
                    RestoredState::Unrecorded(state)
                }
                _ => RestoredState::Lost,
            },
        };
        let entry = self.records.entry(previous).await?;
        Ok((state, entry.and_then(|entry| entry.position)))
    }

    /// Stores a state under the current uid, and deletes the restored ConfigMap, which has lost its owner.
    pub(crate) async fn carry(
        &self,
        key: &ObjectRef,
        previous: &str,
        uid: &str,
        state: Option<State>,
    ) -> Result<(), Fault> {
        let (LoadedState::State(mut handle, _) | LoadedState::Untrusted(mut handle, _)) =
            self.load(key, uid, &[]).await?
        else {
            return Ok(());
        };
        if let Some(state) = state
            && self.save(&mut handle, &state, &[]).await? != SaveOutcome::Stored
        {
            return Err(Fault::new(
                FaultKind::ResourceConflict,
                "the state has changed meanwhile",
            ));
        }
        self.record_revision(&mut handle, &[]).await?;
        if self.location == StateLocation::ConfigMap && previous != uid {
            let name = config_map_name(&self.configurator, previous);
            objects::if_exists(
                self.config_maps(key)
                    .delete(&name, &DeleteParams::default())
                    .await,
            )
            .map_err(|error| fault_of(&format!("the ConfigMap {name}"), true, &error))?;
        }
        Ok(())
    }
}
