//! Instances that have served a call and may serve another.
//!
//! The *owner* of a call is its Configurator.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use wasmtime::Store;

use crate::module::Module;
use crate::state::CallState;
use crate::v0_1::LiveInstance;

/// An instance, with its host state.
pub(crate) struct Instance {
    pub(crate) store: Store<CallState>,
    pub(crate) live: LiveInstance,
    /// The number of calls that the instance has served.
    pub(crate) calls: u32,
}

/// A bounded pool of instances that wait for their next call. The pool first evicts the instance that has been idle the longest.
pub(crate) struct IdleInstances {
    capacity: usize,
    idle: Mutex<VecDeque<IdleEntry>>,
}

struct IdleEntry {
    module: Weak<Module>,
    /// The owner whose calls the instance has served. No other owner may see the data that those calls left in memory.
    owner: u128,
    /// The memory limit of the instance's first call, which still applies to it.
    memory_limit: u64,
    instance: Instance,
}

impl IdleInstances {
    pub(crate) const fn new(capacity: usize) -> Self {
        Self {
            capacity,
            idle: Mutex::new(VecDeque::new()),
        }
    }

    /// Takes the most recently used instance for this module, owner and limit, because its memory may still be in the CPU caches.
    pub(crate) fn take(
        &self,
        module: &Arc<Module>,
        owner: u128,
        memory_limit: u64,
    ) -> Option<Instance> {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let matches = |entry: &IdleEntry| {
            entry.memory_limit == memory_limit
                && entry.owner == owner
                && entry.module.as_ptr() == Arc::as_ptr(module)
        };
        let index = idle.iter().rposition(matches)?;
        idle.remove(index).map(|entry| entry.instance)
    }

    /// Keeps an instance for the next call of its owner, and returns its unused memory to the budget. Drops the oldest instances if the
    /// pool exceeds its capacity.
    pub(crate) fn put(&self, module: &Arc<Module>, owner: u128, mut instance: Instance) {
        instance.store.data_mut().limiter.return_unused();
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        idle.push_back(IdleEntry {
            module: Arc::downgrade(module),
            owner,
            memory_limit: instance.store.data().limiter.limit(),
            instance,
        });
        let surplus = idle.len().saturating_sub(self.capacity);
        let removed: Vec<IdleEntry> = idle.drain(..surplus).collect();
        drop(idle);
        // Release their memory outside the lock.
        drop(removed);
    }

    /// Drops the instance that has been idle the longest. Returns whether there was one.
    pub(crate) fn evict(&self) -> bool {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let oldest = idle.pop_front();
        // Release its memory outside the lock.
        drop(idle);
        oldest.is_some()
    }

    /// Drops the instances whose module has been unloaded, which releases their memory.
    pub(crate) fn purge(&self) {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let is_unloaded = |entry: &IdleEntry| entry.module.strong_count() == 0;
        let (removed, remaining): (VecDeque<IdleEntry>, VecDeque<IdleEntry>) =
            std::mem::take(&mut *idle)
                .into_iter()
                .partition(is_unloaded);
        *idle = remaining;
        drop(idle);
        drop(removed);
    }

    /// Returns the number of idle instances.
    pub(crate) fn len(&self) -> usize {
        let idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        idle.len()
    }
}
