//! Stores a machine's state before any action that depends on it.
//!
//! An *entry* is one invocation of a handler by a machine, including all attempts.

use configurator_core::fault::Fault;
use configurator_core::machine::action::Action;
use configurator_core::machine::apply::apply;
use configurator_core::machine::event::Event;
use configurator_core::run::Finish;

use super::memory::MachineMemory;
use super::{MachineRun, RECORD_AFTER, TurnEnd, await_while_polling_leaves};
use crate::machine::state_store::SaveOutcome;
use crate::run::sending::Sending;
use crate::shards::Permit;

impl MachineRun {
    /// Stores the state while the entries in progress keep running.
    pub(super) async fn persist(&mut self) -> Result<(), TurnEnd> {
        self.pin_module();
        let saved = self.save().await;
        match saved {
            Ok(SaveOutcome::Stored) => {}
            Ok(SaveOutcome::Gone) => return Err(Finish::Succeeded.into()),
            Ok(SaveOutcome::Conflict) => return Err(TurnEnd::Conflict),
            Err(fault) => return Err(self.end_by_fault(fault)),
        }
        self.handler_view = None;
        self.is_fresh = self.machine_context.store.writes_return_object();
        let now = self.context.clock.now();
        self.checkpoint.restart(now);
        if now >= self.record_due {
            self.record_due = now.after(RECORD_AFTER);
            self.try_record_revision().await;
        }
        Ok(())
    }

    pub(super) async fn save(&mut self) -> Result<SaveOutcome, Fault> {
        let Self {
            context,
            machine_context,
            start,
            member,
            memory,
            leaves,
            permit,
            ..
        } = self;
        let MachineMemory {
            handle,
            state,
            ended,
            status,
            ..
        } = &mut **memory;
        let saving = async {
            let fences = match permit {
                Some(permit) => {
                    permit.ready(None).await;
                    permit.fences()
                }
                None => &[],
            };
            let write = |status| context.write_status(&start.configurator, member, status);
            match status.apply(None, write).await {
                Err(fault) if fault.kind.is_outage() => return Err(fault),
                // Only log the error. The entry that returned the status has ended, and storing the state must not depend on the status.
                Err(fault) => {
                    tracing::warn!(object = %member.key, %fault, "cannot write the deferred status")
                }
                Ok(()) => {}
            }
            state.status = status.fields();
            if let Some(object) = status.take_applied() {
                machine_context.store.adopt_version(handle, &object);
            }
            machine_context.store.save(handle, state, fences).await
        };
        await_while_polling_leaves(leaves, ended, saving).await
    }

    /// Records the newest state revision in the config store.
    pub(super) async fn record_revision(&mut self) -> Result<(), Fault> {
        let fences = Permit::fences_of(self.permit.as_deref());
        self.machine_context
            .store
            .record_revision(&mut self.memory.handle, fences)
            .await
    }

    /// Records the newest state revision, and logs a failure. Without this record, the host cannot detect a restore of an older state.
    pub(super) async fn try_record_revision(&mut self) {
        if let Err(fault) = self.record_revision().await {
            tracing::warn!(object = %self.member.key, %fault, "the newest revision of the object's state could not be recorded");
        }
    }

    /// Records in the stored state that an entry is sending at-most-once requests, and then lets the entry send them.
    pub(super) async fn grant_send_permission(
        &mut self,
        Sending {
            token,
            requests,
            grant,
        }: Sending,
    ) -> Result<(), TurnEnd> {
        let before = self.memory.state.clone();
        let now = self.context.clock.now();
        let event = Event::Sending { token };
        let (state, actions) = apply(&self.machine, before.clone(), event, now);
        if !actions.contains(&Action::Persist) {
            return Ok(());
        }
        self.memory.state = state;
        self.memory.state.record_sent(token, &requests);
        let recorded = match self.persist().await {
            // After it sends a request, the host must never accept an earlier state.
            Ok(()) => self
                .record_revision()
                .await
                .map_err(|fault| self.end_by_fault(fault)),
            Err(end) => Err(end),
        };
        match recorded {
            Ok(()) => {
                // An entry that was abandoned meanwhile sends nothing.
                let _ = grant.send(());
                Ok(())
            }
            Err(end) => {
                self.memory.state = before;
                Err(end)
            }
        }
    }

    /// Reads the object again, if it may have changed.
    pub(super) async fn refresh(&mut self) -> Result<(), TurnEnd> {
        if self.is_fresh {
            return Ok(());
        }
        match self
            .machine_context
            .store
            .refresh(&mut self.memory.handle)
            .await
        {
            Ok(true) => {
                self.memory.status.take_applied();
                self.is_fresh = true;
                self.handler_view = None;
                Ok(())
            }
            Ok(false) => Err(Finish::Succeeded.into()),
            Err(fault) => Err(self.end_by_fault(fault)),
        }
    }
}
