//! Executes the actions that a machine returns.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done.

use configurator_core::machine::action::{Action, MachineNotice};

use super::{MachineRun, TurnEnd};
use crate::machine::commands::{self, CommandOutcome};
use crate::machine::notices;

impl MachineRun {
    pub(super) async fn execute(&mut self, action: Action) -> Result<(), TurnEnd> {
        match action {
            Action::Abandon { token } => self.abandon(token),
            Action::Persist => {
                if let Err(end) = self.persist().await {
                    // The next turn retries storing the state.
                    self.memory.pending.push_front(Action::Persist);
                    return Err(end);
                }
            }
            Action::Notify(notice) => self.publish_notice(&notice).await,
            // The turn is stopping, so it only finishes work in progress. The next turn treats these actions as interrupted and starts with
            // them.
            Action::Enter(_) | Action::Check { .. } if self.stop.is_cancelled() => {}
            Action::Enter(entry) => {
                self.abort_upkeep();
                if let Err(end) = self.refresh().await {
                    self.memory.pending.push_front(Action::Enter(entry));
                    return Err(end);
                }
                match self.module_of_entry().await {
                    Ok(module) => self.enter(*entry, module)?,
                    Err(reason) => self.fail_entry(&entry, reason, false),
                }
            }
            Action::Check { token, index } => {
                if let Err(end) = self.refresh().await {
                    self.memory
                        .pending
                        .push_front(Action::Check { token, index });
                    return Err(end);
                }
                self.check(token, index)?;
            }
        }
        Ok(())
    }

    async fn publish_notice(&mut self, notice: &MachineNotice) {
        if let MachineNotice::PhaseEntered { from, .. } = notice {
            self.leave_phase(from);
        }
        // A turn can be long, so do not wait for its end.
        if let MachineNotice::PhaseEntered { .. } | MachineNotice::CommandDone { .. } = notice {
            self.context
                .record_position(&self.member.uid, &self.memory.state);
        }
        let configurator = &self.start.configurator.key;
        self.context.series.count_notice(notice, &self.memory.state);
        self.context
            .observer
            .on_machine_notice(configurator, &self.member.key, notice);
        if let Some(event) = notices::event_of(&self.start.configurator, &self.member, notice) {
            self.context.publisher.publish(event);
        }
        let (uid, outcome) = match notice {
            MachineNotice::CommandDone { uid } => (uid, CommandOutcome::Done),
            MachineNotice::CommandRefused { uid, reason } => (uid, CommandOutcome::Refused(reason)),
            _ => return,
        };
        if let Some(resource) = self.memory.commands.remove(uid) {
            let now = self.context.clock.now();
            commands::report_outcome(
                &self.context.host_client,
                &self.context.series,
                &resource,
                outcome,
                now,
            )
            .await;
        }
    }
}
