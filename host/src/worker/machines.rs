//! Passes events to the machines of a worker's objects, and keeps their state between turns.

use std::sync::Arc;

use configurator_core::request::ObjectRef;
use configurator_core::run::RunMember;
use tokio::sync::Semaphore;

use super::Worker;
use crate::machine::inbox::{Inbox, InboxEvent};
use crate::run::turn::MachineMemory;

/// The maximum number of machines that keep in-memory state between turns. Further machines start their next turn from the stored state.
const MAX_MEMORIES: usize = 1024;

pub(super) struct Machines {
    memories: Arc<Semaphore>,
}

impl Default for Machines {
    fn default() -> Self {
        Self {
            memories: Arc::new(Semaphore::new(MAX_MEMORIES)),
        }
    }
}

impl Worker {
    /// Delivers an event to an object's machine, and schedules a turn unless one is running.
    pub(super) fn wake_machine(&mut self, key: &ObjectRef, event: InboxEvent) {
        let uid = match event {
            InboxEvent::Command(..) => {
                self.queue.lift_throttle(key);
                self.uid_of(key)
            }
            _ => self.machine_at(key),
        };
        if let Some(uid) = uid {
            self.open_inbox(uid).put(event);
        }
        let actions = self.queue.schedule_now(key, self.now());
        self.execute(actions);
    }

    /// Returns the uid of the machine that events for this name concern. A turn can outlast its object.
    fn machine_at(&self, key: &ObjectRef) -> Option<&str> {
        self.running_uid(key).or_else(|| self.uid_of(key))
    }

    /// Returns the mailbox of a machine that is in a turn or about to start one.
    pub(super) fn inbox_at(&self, key: &ObjectRef) -> Option<Arc<Inbox>> {
        self.parts.context.machine.as_ref()?;
        self.records()
            .update(self.machine_at(key)?, |record| record.inbox.clone())?
    }

    pub(super) fn open_inbox(&self, uid: &str) -> Arc<Inbox> {
        self.records()
            .open(uid, |record| record.inbox.get_or_insert_default().clone())
    }

    /// Schedules another turn if the machine's mailbox received events as its turn ended. Otherwise, closes the mailbox.
    pub(super) fn requeue_if_events_pending(&mut self, RunMember { key, uid, .. }: &RunMember) {
        let is_running = self.running_uid(key) == Some(uid);
        let has_events = self.records().update(uid, |record| {
            record
                .inbox
                .take_if(|inbox| inbox.is_empty() && !is_running);
            record.inbox.as_ref().is_some_and(|inbox| !inbox.is_empty())
        });
        if has_events == Some(true) && self.uid_of(key) == Some(uid) {
            let actions = self.queue.schedule_now(key, self.now());
            self.execute(actions);
        }
    }

    pub(super) fn keep_memory(&self, uid: &str, memory: Box<MachineMemory>) {
        if let Ok(permit) = self.machines.memories.clone().try_acquire_owned() {
            self.records().update(uid, |record| {
                record.memory = Some(Box::new((memory, permit)));
            });
        }
    }

    pub(super) fn take_memory(&self, uid: &str) -> Option<Box<MachineMemory>> {
        let kept = self
            .records()
            .update(uid, |record| record.memory.take())??;
        Some(kept.0)
    }
}
