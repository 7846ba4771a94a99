//! Divides the memory of the read caches among tenants.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use configurator_background::memory::Share;
use configurator_core::request::ObjectRef;
use parking_lot::Mutex;

use crate::watching::informers::Budget;

/// The default memory of all read caches: an eighth of the process's memory limit.
pub(crate) const READ_CACHE_MEMORY: Share = Share::new(8, 32 << 20);

/// The memory of a host's read caches. A *tenant* is a namespace, or one ClusterConfigurator.
pub(crate) struct CacheBudgets {
    limit: u64,
    total: Budget,
    tenants: Mutex<HashMap<ObjectRef, Weak<Budget>>>,
}

impl CacheBudgets {
    pub(crate) fn new(limit: u64) -> Self {
        Self {
            limit,
            total: Budget::new(limit),
            tenants: Mutex::default(),
        }
    }

    /// Returns the budget that all tenants share.
    pub(crate) fn total(&self) -> Budget {
        self.total.clone()
    }

    /// Returns the memory for the dependencies of one Configurator, in bytes.
    pub(super) fn for_dependencies(&self) -> usize {
        usize::try_from(Share::new(4, 16 << 20).of(self.limit)).unwrap_or(usize::MAX)
    }

    /// Returns the share of a Configurator's tenant.
    pub(super) fn of(&self, configurator: &ObjectRef) -> Arc<Budget> {
        let mut tenant = configurator.clone();
        if !tenant.namespace.is_empty() {
            tenant.name.clear();
        }
        let mut tenants = self.tenants.lock();
        tenants.retain(|_, share| share.strong_count() > 0);
        let slot = tenants.entry(tenant).or_default();
        let share = slot
            .upgrade()
            .unwrap_or_else(|| Arc::new(self.total.share()));
        *slot = Arc::downgrade(&share);
        share
    }
}
