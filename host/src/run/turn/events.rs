//! Waits for changes during a turn, and converts them into events for the machine.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done.

use configurator_core::machine::action::{Action, MachineNotice};
use configurator_core::machine::apply::deadline;
use configurator_core::machine::command::Verb;
use configurator_core::machine::event::Event;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::sleep_until;
use futures::StreamExt as _;

use super::upkeep::UPKEEP;
use super::{LeafEnd, MachineRun, TurnEnd};
use crate::machine::inbox::InboxEvent;

impl MachineRun {
    /// Returns the next event that the machine has not received yet.
    pub(super) fn next_event(&mut self, now: Timestamp) -> Result<Option<Event>, TurnEnd> {
        if let Some(event) = self.events.pop_front() {
            return Ok(Some(event));
        }
        while let Some(end) = self.memory.ended.pop_front() {
            let event = match end {
                LeafEnd::Entry(outcome) => self.on_entry_ended(*outcome),
                LeafEnd::Check(token, outcome) => Some(self.on_check_ended(token, *outcome)?),
                LeafEnd::Upkeep(outcome) => {
                    self.on_upkeep_ended(*outcome)?;
                    None
                }
                LeafEnd::Inspected(failure) => {
                    if let (Some(_), Some(failure)) = (self.aborts.remove(&UPKEEP), failure) {
                        return Err(self.end_by_upkeep_failure(*failure));
                    }
                    None
                }
            };
            if event.is_some() {
                return Ok(event);
            }
        }
        // A handler invocation that has just paused may be stale, which queues an event.
        if let Some(event) = self.events.pop_front() {
            return Ok(Some(event));
        }
        while let Some(event) = self.inbox.take() {
            return Ok(Some(match event {
                InboxEvent::Observed { is_canceled } => {
                    self.is_fresh = false;
                    self.abort_upkeep();
                    self.memory.stale_below = self.memory.state.token;
                    self.restart_outdated();
                    Event::Observed {
                        is_changed: true,
                        is_canceled,
                    }
                }
                InboxEvent::Dependency => {
                    self.abort_upkeep();
                    Event::Observed {
                        is_changed: false,
                        is_canceled: self.memory.state.has_seen_cancellation,
                    }
                }
                InboxEvent::Deleted => {
                    self.is_being_deleted = true;
                    self.abort_upkeep();
                    Event::Deleted
                }
                InboxEvent::Changed(seen) => {
                    if !self.leaves.is_empty() {
                        seen.clone().replace_in(&mut self.changed);
                    }
                    Event::Changed(seen)
                }
                InboxEvent::Command(resource, command) => {
                    let uid = command.uid.clone();
                    self.memory.commands.insert(uid.clone(), resource);
                    if self.memory.state.commands.contains(&uid) {
                        let notice = MachineNotice::CommandDone { uid };
                        self.memory.pending.push_back(Action::Notify(notice));
                        continue;
                    }
                    if let Verb::Resume(_) | Verb::Restart = command.verb {
                        self.context.effects.note_resume(&self.member.uid);
                    }
                    Event::Command(command)
                }
            }));
        }
        if !self.memory.pending.is_empty() {
            return Ok(None);
        }
        let due = deadline(&self.machine, &self.memory.state);
        Ok(due.filter(|due| *due <= now).map(|_| Event::Tick))
    }

    /// Waits until the turn may have new work.
    pub(super) async fn wait(&mut self, now: Timestamp) -> Result<(), TurnEnd> {
        let due = deadline(&self.machine, &self.memory.state);
        let due = due.filter(|due| *due > now).into_iter();
        let tick = sleep_until(
            self.context.clock.clone(),
            due.chain(self.checkpoint.deadline()).min(),
        );
        tokio::select! {
            biased;
            Some(sending) = self.sending.recv() => self.grant_send_permission(sending).await?,
            Some(end) = self.leaves.next() => self.memory.ended.extend(end),
            () = self.inbox.wait() => {}
            () = tick => {}
        }
        Ok(())
    }
}
