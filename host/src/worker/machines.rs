//! The state that a worker keeps for the machines of its objects.

use std::collections::HashMap;
use std::sync::Arc;

use configurator_core::request::ObjectRef;

use crate::machine::inbox::Inbox;
use crate::run::turn::MachineMemory;

/// The maximum number of machines that keep in-memory state between turns. Further machines start their next turn from the stored state.
const MAX_MEMORIES: usize = 1024;

#[derive(Default)]
pub(super) struct Machines {
    /// The mailboxes of the machines that are in a run or about to start one.
    inboxes: HashMap<ObjectRef, Arc<Inbox>>,
    memories: HashMap<ObjectRef, Box<MachineMemory>>,
}

impl Machines {
    pub(super) fn inbox(&self, key: &ObjectRef) -> Option<&Arc<Inbox>> {
        self.inboxes.get(key)
    }

    pub(super) fn open_inbox(&mut self, key: &ObjectRef) -> &Arc<Inbox> {
        self.inboxes.entry(key.clone()).or_default()
    }

    pub(super) fn close_inbox(&mut self, key: &ObjectRef) {
        self.inboxes.remove(key);
    }

    pub(super) fn keep_memory(&mut self, key: &ObjectRef, memory: Box<MachineMemory>) {
        if self.memories.len() < MAX_MEMORIES {
            self.memories.insert(key.clone(), memory);
        }
    }

    pub(super) fn take_memory(&mut self, key: &ObjectRef) -> Option<Box<MachineMemory>> {
        self.memories.remove(key)
    }
}
